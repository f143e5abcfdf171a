/* Kea's shared networks, subnets and pools. */
#include "ctl/import/kea/import_kea.h"

#include "proto/base/text.h"

#include <stdlib.h>
#include <string.h>

struct kea_relay {
	struct old_scope *scope; /* what its machines have addresses of */
	struct yaml_node *value;
	ipaddr ip;
	struct kea_relay *next;
};

/* ---- pools */

/* "192.0.2.1 - 192.0.2.200", "192.0.2.0/26" */
static bool add_range(struct kea *kea, struct old_scope *pool, const char *text)
{
	char *bare = import_copy(kea->im, text, strlen(text)), *dash;
	ipaddr from, to;
	unsigned prefix;
	size_t used = 0;

	for (const char *at = text; *at != '\0'; at++)
		if (strchr(" \t", *at) == NULL)
			bare[used++] = *at;
	bare[used] = '\0';
	dash = strchr(bare, '-');
	if (dash == NULL && text_cidr_parse(bare, &from, &prefix) == 0) {
		from = ip_network(from, prefix);
		to = ip_last(from, prefix);
	} else {
		if (dash == NULL)
			return false;
		*dash = '\0';
		if (text_ip_parse(bare, &from) != 0 || text_ip_parse(dash + 1, &to) != 0 ||
			from > to)
			return false;
	}
	if (ip_is6(from) != kea->old->is_ip6 || !ip_same_family(from, to))
		return false;
	old_add_range(kea->old, pool, from, to);
	return true;
}

static void read_pool(struct kea *kea, struct yaml_node *map, struct old_scope *subnet)
{
	const char *range = import_json_text(map, "pool");
	struct old_scope *pool = old_scope(kea->old, OLD_POOL, "", import_json_at(map), subnet);

	map->mark = true;
	if (range == NULL || !add_range(kea, pool, range))
		kea_left_out(kea, map, "a pool without a range of IPv%d addresses",
			kea->old->is_ip6 ? 6 : 4);
	pool->when = kea_guard(kea, map);
	kea_ask_classes(kea, map, pool);
	kea_say(kea, map, pool);
}

/* ---- subnets */

static void read_timers(struct yaml_node *map, struct kea_outer *own)
{
	static const char *const timers[] = {"renew-timer", "rebind-timer"};
	static const char *const shares[] = {"t1-percent", "t2-percent"};

	own->has_shares = import_json_flag(map, "calculate-tee-times", own->has_shares);
	for (size_t i = 0; i < 2; i++) {
		if (import_json_text(map, timers[i]) != NULL)
			own->timer[i] = import_json_take(map, timers[i]);
		if (import_json_text(map, shares[i]) != NULL)
			own->share[i] = import_json_take(map, shares[i]);
	}
}

/* It is the default, so only a configuration that asks for it gets a TODO. */
static void read_identity(struct kea *kea, struct yaml_node *map, struct kea_outer *own)
{
	const struct yaml_node *match = import_json_take(map, "match-client-id");

	own->ignores_client_id = !import_json_flag(map, "match-client-id", !own->ignores_client_id);
	if (match != NULL && !own->ignores_client_id && !kea->has_identity_remark) {
		old_remark_identity(kea->old, IMPORT_TODO, import_json_at(match));
		kea->has_identity_remark = true;
	}
}

static struct kea_outer read_outer(
	struct kea *kea, struct yaml_node *map, const struct kea_outer *outer)
{
	const char *mode = import_json_text(map, "reservation-mode"); /* until Kea 1.9 */
	struct kea_outer own = *outer;

	if (mode != NULL) {
		own.is_global = strcmp(mode, "global") == 0;
		own.in_subnet = !own.is_global && strcmp(mode, "disabled") != 0;
		own.in_pool = strcmp(mode, "out-of-pool") != 0;
	}
	own.is_global = import_json_flag(map, "reservations-global", own.is_global);
	own.in_subnet = import_json_flag(map, "reservations-in-subnet", own.in_subnet);
	own.in_pool = !import_json_flag(map, "reservations-out-of-pool", !own.in_pool);
	read_timers(map, &own);
	read_identity(kea, map, &own);
	return own;
}

static void say_timers(struct kea *kea, struct old_scope *subnet, const struct kea_outer *own)
{
	for (unsigned i = 0; i < 2; i++) {
		const struct yaml_node *timer = own->timer[i], *share = own->share[i];
		double part = share != NULL ? strtod(share->text, NULL) : 0;
		uint64_t seconds;

		if (timer != NULL && text_u64_parse(timer->text, UINT32_MAX, &seconds) == 0)
			old_say_u32(kea->old, subnet, import_json_at(timer), NULL, 58 + i,
				(uint32_t)seconds);
		else if (timer != NULL)
			kea_left_out(kea, timer, "'%s' is not a time", timer->text);
		else if (own->has_shares && part > 0 && part < 1)
			old_say_number(kea->old, subnet, import_json_at(share), NULL,
				i == 0 ? OLD_RENEW_SHARE : OLD_REBIND_SHARE,
				(uint32_t)(part * 1e6 + 0.5));
		else if (own->has_shares && share != NULL)
			kea_left_out(kea, share, "'%s' is not between 0 and 1", share->text);
		if (kea->old->is_ip6 && own->has_shares && timer == NULL && share != NULL &&
			import_is_first(kea->im, import_json_at(share), share->key->text))
			old_look(kea->old, subnet, import_json_at(share),
				"%s was a share of the preferred lifetime, and here is one of the lease "
				"time; check renew: and rebind:",
				share->key->text);
	}
}

struct link {
	struct old_scope *first, *network; /* network: when there are several subnets */
	struct old_cond *others;           /* whom no subnet so far is for; NULL: nobody is left */
};

/* Of several subnets at one interface the first one serves all machines, or those that it is for;
 * then the next one serves the others on that link. */
static void find_link(struct kea *kea, struct yaml_node *map, struct old_scope *subnet)
{
	const char *name = import_json_text(map, "interface");
	struct old_cond *guard = subnet->when;
	struct link *link;

	if (name == NULL || name[0] == '\0' || subnet->inside != NULL)
		return;
	link = import_recall(kea->im, "kea link", name);
	if (link != NULL && link->others == NULL)
		return;
	if (link == NULL) {
		link = import_alloc(kea->im, sizeof *link);
		link->first = subnet;
		import_remember(kea->im, "kea link", name, link);
	} else if (link->network == NULL) {
		link->network = old_scope(kea->old, OLD_NETWORK, name, link->first->at, NULL);
		link->first->inside = link->network;
	}
	subnet->inside = link->network;
	subnet->when = old_all(kea->old, guard, link->others);
	link->others =
		guard == NULL ? NULL : old_all(kea->old, link->others, old_not(kea->old, guard));
}

static void read_relays(struct kea *kea, struct yaml_node *map, struct old_scope *scope)
{
	struct yaml_node *relay = import_json_take(map, "relay"), *at = NULL;

	if (relay != NULL && (at = import_json_first(relay, "ip-addresses")) == NULL)
		at = import_json_take(relay, "ip-address");
	for (; at != NULL; at = at->next) {
		struct kea_relay *made = import_alloc(kea->im, sizeof *made);

		at->mark = true;
		*made = (struct kea_relay){scope, at, 0, kea->relays};
		if (at->text != NULL && text_ip_parse(at->text, &made->ip) == 0 && made->ip != 0)
			kea->relays = made;
	}
}

/* The cluster finds the subnet, or another one on that link, by the relay's address. */
static void look_at_relays(struct kea *kea)
{
	for (const struct kea_relay *relay = kea->relays; relay != NULL; relay = relay->next) {
		const struct old_scope *found = old_subnet_of(kea->old, relay->ip);
		const struct old_scope *scope = relay->scope;
		struct old_scope *subnet = kea->old->first[OLD_SUBNET]; /* the first of a network */

		while (subnet != NULL && subnet != scope && subnet->inside != scope)
			subnet = subnet->next;
		if (subnet == NULL || found == scope ||
			(found != NULL && found->inside != NULL &&
				(found->inside == scope->inside || found->inside == scope)))
			continue;
		old_look(kea->old, subnet, import_json_at(relay->value),
			ip_is_loopback(relay->ip)
				? "the relay's address is %s: " OLD_LOOPBACK
				: "the relay's address %s is in another subnet. Add that "
				  "subnet, and set the same shared_network: NAME on both",
			relay->value->text);
	}
}

static void read_subnet(struct kea *kea, struct yaml_node *map, struct old_scope *network,
	const struct kea_outer *outer)
{
	const char *cidr = import_json_text(map, "subnet");
	struct old_scope *subnet;
	bool is_ip6 = kea->old->is_ip6;
	ipaddr ip;
	unsigned prefix;

	map->mark = true;
	if (cidr == NULL || text_cidr_parse(cidr, &ip, &prefix) != 0 || ip_is6(ip) != is_ip6 ||
		prefix < 8 || prefix > ip_bits(ip) - 2) {
		kea_left_out(kea, map, "a subnet needs an %s",
			is_ip6 ? "IPv6 prefix of /8 to /126" : "IPv4 network of /8 to /30");
		import_json_done(map);
		return;
	}
	subnet = old_scope(kea->old, OLD_SUBNET, "", import_json_at(map), network);
	subnet->network = ip_network(ip, prefix);
	subnet->prefix = prefix;
	subnet->when = kea_guard(kea, map);
	find_link(kea, map, subnet);
	read_relays(kea, map, subnet);
	kea_ask_classes(kea, map, subnet);
	kea_say(kea, map, subnet);
	for (struct yaml_node *at = import_json_first(map, "pools"); at != NULL; at = at->next)
		read_pool(kea, at, subnet);
	struct kea_outer own = read_outer(kea, map, outer);
	kea->is_global_used |= own.is_global;
	say_timers(kea, subnet, &own);
	kea_hosts(kea, map, subnet, &own);
}

static void read_subnets(struct kea *kea, struct yaml_node *map, struct old_scope *network,
	const struct kea_outer *outer)
{
	for (struct yaml_node *at = import_json_first(map, KEA_SUBNETS(kea)); at != NULL;
		at = at->next)
		read_subnet(kea, at, network, outer);
}

static void read_network(struct kea *kea, struct yaml_node *map, const struct kea_outer *outer)
{
	const char *name = import_json_text(map, "name");
	struct old_scope *network = old_scope(
		kea->old, OLD_NETWORK, name != NULL ? name : "network", import_json_at(map), NULL);
	struct kea_outer own = read_outer(kea, map, outer);

	map->mark = true;
	network->when = kea_guard(kea, map);
	read_relays(kea, map, network);
	kea_ask_classes(kea, map, network);
	kea_say(kea, map, network);
	read_subnets(kea, map, network, &own);
}

void kea_subnets(struct kea *kea, struct yaml_node *map)
{
	const struct kea_outer usual = {
		.in_subnet = true, .in_pool = true, .has_shares = kea->old->is_ip6};
	struct kea_outer own = read_outer(kea, map, &usual);

	read_subnets(kea, map, NULL, &own);
	for (struct yaml_node *at = import_json_first(map, "shared-networks"); at != NULL;
		at = at->next)
		read_network(kea, at, &own);
	own.is_global = kea->is_global_used;
	kea_hosts(kea, map, NULL, &own);
	look_at_relays(kea);
	if (!own.ignores_client_id && !kea->has_identity_remark && !kea->old->is_ip6 &&
		kea->old->first[OLD_POOL] != NULL)
		old_remark_identity(kea->old, IMPORT_NOTE, import_json_at(map));
}
