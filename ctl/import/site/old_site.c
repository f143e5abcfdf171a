#include "ctl/import/site/old_site.h"

#include "proto/base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define INSIDE_MAX 8 /* scopes around one */

/* Returns the global domain name, or NULL. It is set on each subnet, because DNS updates and the hosts
 * file do not read options, and the cluster's domain: would also reach DHCPv6 clients. */
static const struct old_value *find_domain(const struct old *old)
{
	const struct old_value *domain = NULL;

	for (const struct old_value *at = old->global->first; at != NULL; at = at->next)
		if (at->when == NULL && at->option.space == IMPORT_DHCP && at->option.code == 15)
			domain = at;
	return domain != NULL && !domain->option.always && old->first[OLD_SUBNET] != NULL ? domain
											  : NULL;
}

static void put_all(struct old_site *site, const struct old_scope *scope, struct yaml_node *node)
{
	for (const struct old_value *value = scope->first; value != NULL; value = value->next)
		if (value->when == NULL && (site->domain == NULL || scope != site->domain->scope ||
						   !old_is_about_same(value, site->domain)))
			old_put(site, node, value);
}

/* ---- subnets */

static void write_subnet(struct old_site *site, struct old_scope *scope)
{
	const struct old_scope *around[INSIDE_MAX], *at = scope->inside;
	size_t count = 0;

	if (ip_is_loopback(scope->network)) {
		import_remark(site->im, IMPORT_LEFT_OUT, scope->at, NULL,
			"subnet for a relay with the address %s: " OLD_LOOPBACK,
			TEXT_IP(scope->network));
		return;
	}
	old_node_subnet(site, scope);
	for (; at != NULL && count < INSIDE_MAX; at = at->inside)
		around[count++] = at;
	if (scope->is_proxy)
		yaml_set(site->tree, scope->node, "dhcp", "proxy");
	if (site->domain != NULL)
		old_put(site, scope->node, site->domain);
	while (count > 0)
		put_all(site, around[--count], scope->node);
	put_all(site, scope, scope->node);
	old_put_timers(site, scope);
	old_put_todos(site, scope, scope->node);
}

/* ---- pools that are not for every client: their conditions as `only` and `except` */

static void name_group(struct old_site *site, struct yaml_node *pool, const char *key,
	const struct old_cond *cond, struct import_at at)
{
	const struct old_scope *class =
		cond->test == OLD_IN_CLASS ? old_class(site->old, cond->text) : NULL;
	struct old_group *group =
		old_group_of(site, class != NULL ? class : site->old->global, cond, at);

	group->is_needed = true;
	for (size_t i = 0; i < group->count; i++)
		yaml_add(site->tree, pool, key, group->name[i]);
}

static void guard(struct old_site *site, struct yaml_node *pool, const struct old_cond *cond,
	bool is_not, struct import_at at);

/* Machines but for some, which no group can match: these are the pool's `except`. */
static bool guard_by_terms(struct old_site *site, struct yaml_node *pool,
	const struct old_cond *cond, struct import_at at)
{
	struct old_ways ways = old_ways_of(site->old, cond);
	struct old_cond *rest = NULL;
	size_t count = 0;

	for (size_t i = 0; ways.count == 1 && i < ways.way->count; i++) {
		const struct old_term *term = &ways.way->term[i];
		struct old_cond *copy = old_copy(site->old, term->cond);

		if (term->is_not && copy->test != OLD_KNOWN) {
			name_group(site, pool, "except", copy, at);
			count++;
		} else {
			rest = old_all(
				site->old, rest, term->is_not ? old_not(site->old, copy) : copy);
		}
	}
	if (count > 0 && rest != NULL)
		guard(site, pool, rest, false, at);
	return count > 0;
}

/* A pool admits any of the groups that it names, so several conditions become one group. */
static void guard_all(struct old_site *site, struct yaml_node *pool, const struct old_cond *cond,
	struct import_at at)
{
	struct old_cond *all = NULL;

	for (const struct old_cond *part = cond->first; part != NULL; part = part->next)
		if (part->test == OLD_NOT && part->first != NULL && part->first->test != OLD_KNOWN)
			guard(site, pool, part, false, at);
		else
			all = old_all(site->old, all, old_copy(site->old, part));
	if (all != NULL && all->test != OLD_ALL)
		guard(site, pool, all, false, at);
	else if (all != NULL && !guard_by_terms(site, pool, all, at))
		name_group(site, pool, "only", all, at);
}

/* "All but these, or those": no list of a pool says it. */
static bool is_or_not(const struct old_cond *any)
{
	for (const struct old_cond *at = any->first; at != NULL; at = at->next)
		if (at->test == OLD_NOT && at->first != NULL && at->first->test != OLD_KNOWN)
			return any->first != any->last;
	return false;
}

static void guard(struct old_site *site, struct yaml_node *pool, const struct old_cond *cond,
	bool is_not, struct import_at at)
{
	const char *key = is_not ? "except" : "only";
	bool is_list = cond->test == OLD_ANY && (is_not || !is_or_not(cond));
	const struct old_ways ways = old_ways_of(site->old, cond);

	if (old_ways_are_none(&ways) || old_ways_are_all(&ways))
		return;
	if (cond->test == OLD_NOT && cond->first != NULL && cond->first->test == OLD_KNOWN)
		yaml_add(site->tree, pool, key, "unknown");
	else if (cond->test == OLD_NOT && cond->first != NULL)
		guard(site, pool, cond->first, !is_not, at);
	else if (cond->test == OLD_KNOWN)
		yaml_add(site->tree, pool, key, "known");
	else if (is_list)
		for (const struct old_cond *part = cond->first; part != NULL; part = part->next)
			guard(site, pool, part, is_not, at);
	else if (cond->test == OLD_ALL && !is_not)
		guard_all(site, pool, cond, at);
	else if (is_not || cond->test == OLD_ANY || !guard_by_terms(site, pool, cond, at))
		name_group(site, pool, key, cond, at);
}

/* Converts the pool's condition into group names in its `only` and `except`. The condition must admit at least one client. */
static void old_group_guard(struct old_site *site, struct yaml_node *pool,
	const struct old_cond *when, struct import_at at)
{
	if (when != NULL)
		guard(site, pool, when, false, at);
}

/* ---- pools */

static void write_range(
	struct old_site *site, struct old_scope *scope, const struct old_range *range)
{
	const struct old_scope *subnet = old_node_subnet_of(site, scope, range);
	struct old_cond *when = scope->when;

	if (subnet == NULL)
		return;
	for (const struct old_scope *at = subnet; at != NULL; at = at->inside)
		when = old_all(site->old, at->when, when);
	const struct old_ways ways = old_ways_of(site->old, when);
	if (old_ways_are_none(&ways)) {
		import_remark(site->im, IMPORT_NOTE, scope->at, NULL,
			"this pool admitted no DHCP client, so it is not imported");
		return;
	}
	struct yaml_node *pool = old_node_pool(site, subnet, scope->at, range);
	if (scope->node == NULL)
		scope->node = pool;
	put_all(site, scope, pool);
	old_group_guard(site, pool, when, scope->at);
	old_put_todos(site, scope, pool);
}

/* ---- hosts */

/* What a host is known by, as the site file has it. */
static const char *identity_of(
	struct old_site *site, const struct old_cond *is, const char **ret_key)
{
	char hex[2 * 255 + 1], uuid[TEXT_UUID_BYTES];
	uint8_t code = is->field.code, swapped[16];

	*ret_key = code == 0    ? "mac"
		   : code == 61 ? "client_id"
		   : code == 82 ? "circuit_id"
				: "uuid";
	if (is->test != OLD_IS || is->size > 255 || (code == 0 && is->size > 16) ||
		(code == 97 && is->size != 17))
		return NULL;
	if (code == 97) /* the site file has the order of dmidecode, not that of the wire */
		text_uuid_swap(is->data + 1, swapped);
	return import_text(site->im, "%s",
		code == 0    ? TEXT_HWADDR(is->data, is->size)
		: code == 97 ? text_uuid_format(swapped, uuid)
			     : text_hex_format(is->data, is->size, hex, sizeof hex));
}

/* The machine that has one of the identities already, by a line before; else a new one. */
static struct yaml_node *host_node(struct old_site *site, const struct old_scope *host)
{
	const struct old_cond *at = NULL;
	const char *key, *text = "", *name = "";

	while ((at = old_next(host->when, at)) != NULL) {
		struct yaml_node *node;

		text = identity_of(site, at, &key);
		node = text == NULL ? NULL : import_recall(site->im, key, text);
		if (node != NULL)
			return node;
		name = name[0] == '\0' && text != NULL ? text : name;
	}
	if (host->range != NULL) {
		char ip[TEXT_IP_BYTES];
		struct yaml_node *node =
			import_recall(site->im, "ip", text_ip_format(host->range->first, ip));

		if (node != NULL) {
			import_remark(site->im, IMPORT_TODO, host->at, node,
				"%s has the same address, %s, so it was imported as another "
				"interface of this machine. If it is a different machine, declare "
				"a separate host",
				host->name[0] != '\0' ? host->name : name, ip);
			return node;
		}
	}
	return old_node_host(site, host, name);
}

/* What only `one` says, or says differently, behind `words`. */
static const char *add_differences(struct old_site *site, const char *words,
	const struct old_scope *one, const struct old_scope *other)
{
	for (const struct old_value *value = one->first; value != NULL; value = value->next) {
		const struct old_value *at = other->first;
		const char *word = old_put_name(site, value);

		while (at != NULL && !old_says_same(at, value))
			at = at->next;
		if (at == NULL && strstr(words, word) == NULL)
			words = import_text(
				site->im, "%s%s%s", words, words[0] != '\0' ? ", " : "", word);
	}
	return words;
}

static bool is_given_same(const struct old_scope *one, const struct old_scope *other)
{
	const struct old_names *at = one->given, *same = other->given;

	for (; at != NULL && same != NULL && strcmp(at->name, same->name) == 0; at = at->next)
		same = same->next;
	return at == NULL && same == NULL &&
	       (one->inside == other->inside || one->inside == NULL || other->inside == NULL ||
		       one->inside->level != OLD_GROUP);
}

/* A machine may be declared for each of its subnets, with settings of their own: a host has one set. */
static void compare_twin(struct old_site *site, struct old_scope *host)
{
	const char *name = yaml_get(host->node, "name");
	struct old_scope *twin = import_recall(site->im, "old twin", name);

	import_remember(site->im, "old twin", name, host);
	if (twin == NULL)
		return;
	host->is_twin = twin->is_twin = true;
	const char *const words[] = {
		add_differences(site, add_differences(site, "", host, twin), twin, host),
		is_given_same(host, twin) ? "" : "groups",
		host->hostname == NULL || twin->hostname == NULL ||
				strcmp(host->hostname, twin->hostname) == 0
			? ""
			: "hostname"};
	old_look_twin(site->old, host, host->at, twin->at, words, 3);
}

/* Options 66 and 67 may depend on the kind of client. PXE clients get theirs from the host's `boot`, so
 * the options are those of a client without PXE. */
static void put_host_values(struct old_site *site, const struct old_scope *host)
{
	const struct old_asker asker = {.host = host};

	for (const struct old_value *at = host->first; at != NULL; at = at->next)
		if (at->when == NULL ||
			(old_decides_boot(at) && old_holds(site->old, &asker, at->when)))
			old_put(site, host->node, at);
}

static void write_host(struct old_site *site, struct old_scope *host)
{
	const struct old_cond *at = NULL;
	const char *key, *text;

	if (host->when == NULL) {
		import_remark(site->im, IMPORT_LEFT_OUT, host->at, NULL,
			"host %s has no MAC address or other identifier", host->name);
		return;
	}
	host->node = host_node(site, host);
	compare_twin(site, host);
	while ((at = old_next(host->when, at)) != NULL) {
		text = identity_of(site, at, &key);
		if (text != NULL)
			old_node_identity(site, host->node, key, text, host->at);
	}
	old_node_addresses(site, host);
	if (host->hostname != NULL &&
		(site->has_nameless || strcmp(host->hostname, yaml_get(host->node, "name")) != 0))
		yaml_set(site->tree, host->node, "hostname", host->hostname);
	old_group_of_host(site, host, host->node);
	put_host_values(site, host);
	old_put_todos(site, host, host->node);
}

static bool has_mac(const struct old_scope *host)
{
	const struct old_cond *at = old_next(host->when, NULL);

	while (at != NULL && at->field.code != 0)
		at = old_next(host->when, at);
	return at != NULL;
}

/* Reports a client identifier that may select this host for a client with another host's hardware
 * address. It is likely to if it is made of that address; else one note stands for all. */
static void check_client_id(
	struct old_site *site, const struct old_scope *host, const struct old_cond *id)
{
	const struct old *old = site->old;
	const struct old_scope *other =
		id->size == 7 && id->data[0] == 1
			? old_host_of(old, (struct old_field){0, 0}, id->data + 1, 6)
			: NULL;

	if (other != NULL && other->node != host->node) {
		import_remark(site->im, IMPORT_TODO, host->at, host->node,
			"this client identifier contains the MAC address of host %s. %s preferred "
			"this host; the cluster prefers that one. Merge the two, or remove one",
			yaml_get(other->node, "name"), old->server);
		return;
	}
	if (import_recall(site->im, "old note", "client id") != NULL)
		return;
	other = old->first[OLD_HOST];
	while (other != NULL && (other->node == host->node || !has_mac(other)))
		other = other->next;
	if (other == NULL)
		return;
	import_remember(site->im, "old note", "client id", host->node);
	import_remark(site->im, IMPORT_NOTE, host->at, NULL,
		"if a client matches one host by client identifier and another by MAC address, %s "
		"preferred the first; the cluster prefers the second",
		old->server);
}

static void check_client_ids(struct old_site *site)
{
	for (const struct old_scope *host = site->old->first[OLD_HOST]; host != NULL;
		host = host->next)
		for (const struct old_cond *at = old_next(host->when, NULL); at != NULL;
			at = old_next(host->when, at))
			if (at->field.code == 61)
				check_client_id(site, host, at);
}

/* Hosts that stand in a group belong to it by name; one of subnets alone is none of the cluster's.
 */
static void name_groups(struct old_site *site)
{
	unsigned count = 0;

	for (const struct old_scope *host = site->old->first[OLD_HOST]; host != NULL;
		host = host->next) {
		for (struct old_scope *at = host->inside; at != NULL; at = at->inside) {
			if (at->level != OLD_GROUP || at->has_subnets || at->given != NULL)
				continue;
			if (at->name[0] == '\0')
				at->name = import_text(site->im, "group-%u", ++count);
			old_give(site->old, at, at->name);
		}
	}
}

/* Who was told no name keeps the one that it has. */
static void keep_nameless(struct old_site *site)
{
	const struct old_scope *host = site->old->first[OLD_HOST];

	while (host != NULL && host->hostname != NULL)
		host = host->next;
	site->has_nameless = host != NULL;
	if (host != NULL)
		yaml_set_plain(site->tree, yaml_map(site->tree, site->old->global->node, "quirks"),
			"tell_name", "false");
}

int old_site(struct old *old)
{
	struct old_site site = {.old = old, .im = old->im, .tree = import_tree(old->im)};

	if (old_is_too_large(old))
		return -E2BIG;
	site.domain = find_domain(old);
	old_join_vendor_parts(old);
	old_kind_find(old);
	old_check_unevaluated(old);
	if (old->ip6 != NULL)
		old_check_unevaluated(old->ip6);
	old->global->node = import_cluster(old->im);
	put_all(&site, old->global, old->global->node);
	old_put_todos(&site, old->global, old->global->node);
	name_groups(&site);
	keep_nameless(&site);
	for (struct old_scope *at = old->first[OLD_SUBNET]; at != NULL; at = at->next)
		write_subnet(&site, at);
	for (struct old_scope *at = old->first[OLD_POOL]; at != NULL; at = at->next)
		for (const struct old_range *range = at->range; range != NULL; range = range->next)
			write_range(&site, at, range);
	old_group_collect(&site);
	old_boot(&site);
	old_group_write(&site);
	for (struct old_scope *at = old->first[OLD_HOST]; at != NULL; at = at->next)
		write_host(&site, at);
	for (struct old_scope *at = old->first[OLD_HOST]; at != NULL; at = at->next)
		if (at->node != NULL)
			old_boot_host(&site, at);
	if (old->rules.client_id_wins)
		check_client_ids(&site);
	old_boot_check(&site);
	old_tftp_check(&site);
	old_check(&site);
	if (old->ip6 != NULL)
		old_ip6_site(&(struct old_site){.old = old->ip6,
			.im = old->im,
			.tree = site.tree,
			.has_nameless = site.has_nameless});
	free(site.groups);
	free(site.written);
	return 0;
}
