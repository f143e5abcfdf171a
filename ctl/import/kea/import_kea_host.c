/* Kea's reservations. */
#include "ctl/import/kea/import_kea.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <string.h>

static bool know(struct kea *kea, struct old_scope *host, struct old_field field, const char *text)
{
	struct import_bytes bytes;
	const char *why;

	bytes.size = 0; /* the rest is large */
	if (kea_encode_binary(kea, text, &bytes, &why) != 0 || bytes.size == 0 ||
		bytes.size > (field.code == 0 ? 16 : 255))
		return false;
	old_know(kea->old, host, field, bytes.data, bytes.size);
	return true;
}

static const struct old_scope *pool_of(
	const struct old *old, const struct old_scope *subnet, ipaddr ip)
{
	for (const struct old_scope *pool = old->first[OLD_POOL]; pool != NULL; pool = pool->next)
		if (pool->inside == subnet && pool->range != NULL && pool->range->first <= ip &&
			ip <= pool->range->last)
			return pool;
	return NULL;
}

static void reserve(struct kea *kea, struct yaml_node *map, struct old_scope *host,
	const struct kea_outer *outer, const char *text)
{
	const struct old_scope *subnet;
	ipaddr ip;

	if (text == NULL || text[0] == '\0' || strcmp(text, "0.0.0.0") == 0)
		return;
	if (text_ip_parse(text, &ip) != 0 || ip_is6(ip) != kea->old->is_ip6) {
		kea_left_out(
			kea, map, "'%s' is not an IPv%d address", text, kea->old->is_ip6 ? 6 : 4);
		return;
	}
	subnet = host->inside != NULL ? host->inside : old_subnet_of(kea->old, ip);
	const struct old_scope *pool = pool_of(kea->old, subnet, ip);
	if (pool != NULL && pool->first != NULL && outer->in_pool)
		old_look(kea->old, host, import_json_at(map),
			"%s is in a pool, whose options Kea also sent to this host; here they do "
			"not apply to reservations. Copy those that the host needs",
			text);
	if (subnet == NULL || !old_is_in(subnet, ip))
		kea_left_out(kea, map, "%s is not in the reservation's subnet", text);
	else if (!outer->in_pool && pool != NULL)
		import_remark(kea->im, IMPORT_NOTE, import_json_at(map), NULL,
			"%s is not reserved: it is in a pool, and reservations-out-of-pool is true",
			text);
	else
		old_add_range(kea->old, host, ip, ip);
}

static bool is_looked_up(const struct kea *kea, const struct kea_outer *outer, const char *key)
{
	const struct yaml_node *at = kea->identifiers;

	while (at != NULL && (at->text == NULL || strcmp(at->text, key) != 0))
		at = at->next;
	return (kea->identifiers == NULL || at != NULL) &&
	       !(outer->ignores_client_id && strcmp(key, "client-id") == 0);
}

/* NULL: no client gets the reservation, and a remark says why. */
static struct old_scope *make_host(struct kea *kea, struct yaml_node *map, struct old_scope *subnet,
	const struct kea_outer *outer)
{
	static const struct {
		const char *key;
		struct old_field field;
		bool is_ip6;
	} identities[] = {{"hw-address", {0, 0}, false}, {"client-id", {61, 0}, false},
		{"circuit-id", {82, 1}, false}, {"hw-address", {0, 0}, true},
		{"duid", {61, 0}, true}};
	const char *hostname = import_json_text(map, "hostname");
	const char *name =
		hostname == NULL ? "" : import_copy(kea->im, hostname, strcspn(hostname, ". "));

	for (size_t i = 0; i < ARRAY_COUNT(identities); i++) {
		const char *key = identities[i].key, *text;

		if (identities[i].is_ip6 != kea->old->is_ip6 ||
			(text = import_json_text(map, key)) == NULL)
			continue;
		if (!is_looked_up(kea, outer, key)) {
			kea_left_out(kea, map,
				"Kea did not use this reservation by %s: see "
				"host-reservation-identifiers and match-client-id",
				key);
			return NULL;
		}
		struct old_scope *host =
			old_scope(kea->old, OLD_HOST, name, import_json_at(map), subnet);
		if (!know(kea, host, identities[i].field, text))
			kea_left_out(kea, map, "%s: '%s' is not valid", key, text);
		return host;
	}
	kea_left_out(kea, map, "a reservation without %s; add one",
		kea->old->is_ip6 ? "hw-address or duid" : "hw-address, client-id or circuit-id");
	return NULL;
}

static void give_classes(struct kea *kea, struct yaml_node *map, struct old_scope *host)
{
	for (struct yaml_node *class = import_json_first(map, "client-classes"); class != NULL;
		class = class->next) {
		class->mark = class->quoted;
		if (class->quoted)
			old_give(kea->old, host, class->text);
		if (class->quoted && strcmp(class->text, "DROP") == 0)
			old_say_number(kea->old, host, host->at, NULL, OLD_SILENT, 1);
	}
}

static void read_host(struct kea *kea, struct yaml_node *map, struct old_scope *subnet,
	const struct kea_outer *outer)
{
	struct old_scope *host = make_host(kea, map, subnet, outer);
	const char *hostname = import_json_text(map, "hostname");

	map->mark = true;
	if (host != NULL)
		give_classes(kea, map, host);
	/* An early lookup takes only the classes. */
	if (host == NULL || (subnet == NULL && !outer->is_global)) {
		import_json_done(map);
		return;
	}
	reserve(kea, map, host, outer, import_json_text(map, "ip-address"));
	for (struct yaml_node *at = import_json_first(map, "ip-addresses"); at != NULL;
		at = at->next) {
		at->mark = at->text != NULL;
		reserve(kea, map, host, outer, at->text);
	}
	if (hostname != NULL) /* Kea sends host names in lower case */
		old_hostname(kea->old, host, host->at, import_lower(kea->im, hostname));
	kea_say(kea, map, host);
}

void kea_hosts(struct kea *kea, struct yaml_node *map, struct old_scope *subnet,
	const struct kea_outer *outer)
{
	bool is_used = subnet == NULL ? outer->is_global || kea->is_global_early : outer->in_subnet;

	for (struct yaml_node *at = import_json_first(map, "reservations");
		at != NULL && !old_is_too_large(kea->old); at = at->next) {
		if (is_used) {
			read_host(kea, at, subnet, outer);
			continue;
		}
		import_ignore(kea->im,
			"reservations ignored because Kea ignored them (reservations-global, "
			"reservations-in-subnet)");
		import_json_done(at);
	}
}
