/* The IPv6 part of the old server, added to the site file of its IPv4 part.
 *
 * The cluster's settings and the groups are the IPv4 part's. So each IPv6 subnet gets all that the
 * old server told an unknown client there, and pools and hosts get what differs from that. Whatever
 * depended on the contents of a request is reported, as are boot file URLs. */
#include "ctl/import/site/old_site.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/rule/machine/derived_ip.h"

#include <string.h>

#define POOL_MAX (1u << 20) /* addresses */
#define POOL_CUT (1u << 16) /* addresses that are kept of a larger range */

/* What is known of a subnet before it is written. */
struct facts {
	size_t ranges;
	bool has_reservations;
};

static struct facts *facts_of(const struct old_site *site, const struct old_scope *subnet)
{
	char key[16];

	snprintf(key, sizeof key, "%u", subnet->order);
	return import_get(site->im, "old ip6 subnet", key, sizeof(struct facts));
}

/* Does it test what a client sends? */
static bool is_of_request(struct old *old, const struct old_cond *cond)
{
	struct old_ways ways = old_ways_of(old, cond);

	for (size_t i = 0; i < ways.count; i++) {
		for (size_t j = 0; j < ways.way[i].count; j++) {
			enum old_test test = old_next(ways.way[i].term[j].cond, NULL)->test;

			if (test != OLD_KNOWN && test != OLD_IN_CLASS && test != OLD_INSIDE)
				return true;
		}
	}
	return ways.is_cut;
}

/* The clients that may get an address of the pool, or of the subnet if there is no pool. */
static struct old_cond *guard_of(
	struct old *old, const struct old_scope *subnet, const struct old_scope *pool)
{
	struct old_cond *when = pool != NULL ? pool->when : NULL;

	for (; subnet != NULL; subnet = subnet->inside)
		when = old_all(old, subnet->when, when);
	return when;
}

/* ---- subnets */

static struct yaml_node *add_group(
	struct old_site *site, const struct yaml_node *object, const char *suffix)
{
	const char *name = import_text(site->im, "%.48s-%s", yaml_get(object, "name"), suffix);

	return import_named(site->im, "groups", import_free_name(site->im, "groups", name));
}

static void put_mode(struct old_site *site, const struct old_scope *subnet)
{
	const struct facts *facts = facts_of(site, subnet);
	bool is_stateless = facts->ranges == 0 && !facts->has_reservations &&
			    subnet->has_slaac == subnet->is_advertised;
	struct yaml_node *node = subnet->node;

	/* The cluster's dhcp=off does not keep it from answering beside the old server. */
	yaml_set(site->tree, node, "dhcpv6", "off");
	import_remark(site->im, IMPORT_TODO, subnet->at, node,
		"set dhcpv6: %s when the old server has stopped and its leases are imported",
		is_stateless ? "stateless" : "stateful");
	yaml_set(site->tree, node, "adverts", subnet->is_advertised ? "auto" : "off");
	if (is_stateless)
		import_remark(site->im, IMPORT_NOTE, subnet->at, NULL,
			"this subnet assigns no addresses, so it is stateless: clients get options, "
			"and only boot firmware gets a lease");
	else if (facts->ranges == 0)
		import_remark(site->im, IMPORT_TODO, subnet->at, node,
			"only reservations got an address here; now other clients get a derived "
			"address. To exclude unknown clients, add a group with match: subnet: and "
			"known: false, and ignore: true");
	if (subnet->has_slaac && !is_stateless)
		import_remark(site->im, IMPORT_TODO, subnet->at, node,
			"clients also made their own addresses (SLAAC); the cluster does not "
			"advertise that in a stateful subnet. If they need them, let a router do so");
	if (subnet->is_advertised)
		import_remark(site->im, IMPORT_TODO, subnet->at, node,
			"%s advertised its host as a default router, unless ra-param disabled that. "
			"The nodes never do, and their prefixes are valid for 24 h whatever the lease "
			"time: let the segment's router send advertisements",
			site->old->server);
}

/* A ban of declared hosts is put on each of them. */
static void put_ban(struct old_site *site, const struct old_scope *subnet)
{
	const struct old_asker known = {.subnet = subnet, .is_no_host = true, .is_known = true};
	struct yaml_node *group = add_group(site, subnet->node, "ignored");
	struct yaml_node *match = yaml_map(site->tree, group, "match");
	struct old_answer answer;

	old_ask(site->old, &known, &answer);
	yaml_add(site->tree, match, "subnet", yaml_get(subnet->node, "name"));
	if (!old_is_silent(&answer))
		yaml_set_plain(site->tree, match, "known", "false");
	yaml_set_plain(site->tree, group, "ignore", "true");
}

static void write_subnet(struct old_site *site, struct old_scope *subnet, bool has_boot)
{
	const struct old_answer none = {.host = NULL};
	struct old_answer answer;

	if (ip_is_link_local(subnet->network)) {
		import_remark(site->im, IMPORT_LEFT_OUT, subnet->at, NULL,
			"a link-local prefix is not a subnet that the cluster can serve");
		return;
	}
	old_node_subnet(site, subnet);
	put_mode(site, subnet);
	old_ip6_ask(site, subnet, &answer);
	old_put(site, subnet->node, answer.said[OLD_LEASE]);
	old_put_timers(site, subnet);
	old_ip6_put_options(site, subnet->node, &none, &answer);
	if (answer.said[OLD_RAPID_COMMIT] != NULL)
		old_put(site, subnet->node, answer.said[OLD_RAPID_COMMIT]);
	if (old_is_silent(&answer))
		put_ban(site, subnet);
	if (facts_of(site, subnet)->ranges == 0 && guard_of(site->old, subnet, NULL) != NULL)
		import_remark(site->im, IMPORT_TODO, subnet->at, subnet->node,
			"this subnet was for clients matching: %.200s. Here it serves all; to exclude "
			"the others, add a group with ignore: true",
			old_cond_text(site->old, guard_of(site->old, subnet, NULL)));
	if (!has_boot && yaml_child(import_cluster(site->im), "boot") != NULL)
		yaml_set(site->tree, subnet->node, "boot", "none");
	for (const struct old_scope *at = subnet; at != NULL; at = at->inside)
		old_put_todos(site, at, subnet->node);
}

/* ---- pools */

static bool names_given_class(struct old *old, const struct old_cond *cond)
{
	struct old_ways ways = old_ways_of(old, cond);

	for (size_t i = 0; i < ways.count; i++)
		for (size_t j = 0; j < ways.way[i].count; j++)
			if (ways.way[i].term[j].cond->test == OLD_IN_CLASS &&
				!old_is_empty_class(old, ways.way[i].term[j].cond))
				return true;
	return false;
}

static void put_guard(struct old_site *site, struct yaml_node *node, const struct old_scope *subnet,
	const struct old_scope *pool)
{
	const struct old_cond *when = guard_of(site->old, subnet, pool);
	struct old_asker asker = {.subnet = subnet, .is_no_host = true};
	bool admits_unknown = old_holds(site->old, &asker, when);

	asker.is_known = true;
	bool admits_known = old_holds(site->old, &asker, when);
	if (admits_known != admits_unknown)
		yaml_add(site->tree, node, "only", admits_known ? "known" : "unknown");
	else if (!admits_known)
		yaml_add(site->tree, node, "only",
			yaml_get(add_group(site, node, "clients"), "name"));
	if (is_of_request(site->old, when) || names_given_class(site->old, when) ||
		(!admits_known && !admits_unknown))
		import_remark(site->im, IMPORT_TODO, pool->at, node,
			"this range was for clients matching: %.200s. Classes are not imported for "
			"IPv6; name a group of these clients in only: or except:",
			old_cond_text(site->old, when));
}

static void write_range(struct old_site *site, const struct old_scope *pool, struct old_range range)
{
	const struct old_scope *subnet = old_node_subnet_of(site, pool, &range);
	struct old_answer base, answer;

	if (subnet == NULL)
		return;
	if (subnet->derived == pool) {
		import_remark(site->im, IMPORT_NOTE, pool->at, NULL,
			"this range is too large for a pool, so clients get derived addresses "
			"anywhere in %s. To confine them, add a smaller pool",
			TEXT_CIDR(subnet->network, subnet->prefix));
		old_put_todos(site, pool, subnet->node);
		return;
	}
	if (range.first == subnet->network && range.first < range.last)
		range.first++; /* the anycast address of the routers */
	if (range.last - range.first >= POOL_MAX) {
		range.last = range.first + POOL_CUT - 1;
		import_remark(site->im, IMPORT_NOTE, pool->at, NULL,
			"this range is too large for a pool, which gets its first %u addresses",
			POOL_CUT);
	}
	struct yaml_node *node = old_node_pool(site, subnet, pool->at, &range);
	old_ip6_ask(site, subnet, &base);
	old_ask(site->old, &(struct old_asker){.subnet = subnet, .pool = pool, .is_no_host = true},
		&answer);
	if (answer.said[OLD_LEASE]->number != base.said[OLD_LEASE]->number)
		old_put(site, node, answer.said[OLD_LEASE]);
	old_ip6_put_options(site, node, &base, &answer);
	put_guard(site, node, subnet, pool);
	old_put_todos(site, pool, node);
}

/* Derived addresses are for all clients of a /64 that has no pool. */
static void find_facts(struct old_site *site)
{
	struct old *old = site->old;
	struct old_scope *subnet;

	for (const struct old_scope *pool = old->first[OLD_POOL]; pool != NULL; pool = pool->next) {
		for (const struct old_range *at = pool->range; at != NULL; at = at->next) {
			if ((subnet = old_subnet_of(old, at->first)) == NULL)
				continue;
			struct facts *facts = facts_of(site, subnet);
			bool is_derived = facts->ranges++ == 0 &&
					  at->last - at->first >= POOL_MAX &&
					  subnet->prefix == DERIVED_IP_PREFIX &&
					  guard_of(old, subnet, pool) == NULL;
			subnet->derived = is_derived ? pool : NULL;
		}
	}
	for (const struct old_scope *host = old->first[OLD_HOST]; host != NULL; host = host->next)
		for (const struct old_range *at = host->range; at != NULL; at = at->next)
			if ((subnet = old_subnet_of(old, at->first)) != NULL)
				facts_of(site, subnet)->has_reservations = !subnet->is_stateless;
}

/* ---- what is not carried over */

static void check_value(struct old_site *site, const struct old_value *value)
{
	struct old *old = site->old;
	const struct old_cond *when = old_whole(old, value->scope, value->when);
	const char *name = old_put_name(site, value);
	bool is_heard = old->heard[value->order];

	/* dnsmasq has lines for both families, which say nothing of IPv6 without such a subnet. */
	if (value->at.line == 0 || (old->first[OLD_SUBNET] == NULL && value->key != OLD_OPTION &&
					   !old_is_of_boot(value->key)))
		return;
	if (old_is_of_boot(value->key))
		import_remark(site->im, IMPORT_LEFT_OUT, value->at, NULL,
			"boot file URL %.200s: the cluster sends the URL of the client's profile. Add "
			"a profile for this file, and set boot: on the subnet, a group or a host",
			value->text);
	else if (value->key == OLD_LEASE_MIN || value->key == OLD_LEASE_MAX)
		import_remark(site->im, IMPORT_NOTE, value->at, NULL,
			"%s: DHCPv6 clients get the configured lease time, whatever they request",
			name);
	else if (value->key == OLD_RAPID_COMMIT && value->scope->level > OLD_SUBNET &&
		 !value->scope->has_subnets)
		import_remark(site->im, IMPORT_LEFT_OUT, value->at, NULL,
			"%s is imported only for whole IPv6 subnets; set the quirk in a group or host",
			name);
	else if (is_of_request(old, when))
		import_remark(site->im, is_heard ? IMPORT_TODO : IMPORT_LEFT_OUT, value->at,
			old->global->node,
			"%s was for DHCPv6 clients matching: %.200s. Conditions on requests are not "
			"imported for IPv6; set it in a group of these clients",
			name, old_cond_text(old, when));
	else if (!is_heard)
		import_remark(site->im, IMPORT_LEFT_OUT, value->at, NULL,
			"%s applies to no IPv6 subnet or host that is imported", name);
}

/* The first group or host of the IPv4 part that has the setting stands for all. */
static void check_shared(struct old_site *site, const char *kind, const char *key)
{
	struct yaml_node *at = yaml_list(site->tree, import_root(site->im), kind)->first;

	for (; at != NULL; at = at->next) {
		const struct yaml_node *match = yaml_child(at, "match");
		bool is_checked =
			strcmp(key, "boot") != 0 &&
			import_recall(site->im, "old ip6 host", yaml_get(at, "name")) == at;

		if (yaml_child(at, key) != NULL && !is_checked &&
			(match == NULL || yaml_child(match, "subnet") == NULL))
			break;
	}
	if (at != NULL)
		import_remark(site->im, IMPORT_TODO, site->old->first[OLD_SUBNET]->at, at,
			"%s: of %s such as %s also applies in IPv6 subnets here. If that matters, "
			"move it to a group with match: subnet:",
			key, kind, yaml_get(at, "name"));
}

/* Does a pool or group at or below the node tell known clients from unknown ones? */
static bool tests_known(const struct yaml_node *node)
{
	const char *text = node->text != NULL ? node->text : "";

	for (const struct yaml_node *at = node->first; at != NULL; at = at->next)
		if (tests_known(at))
			return true;
	return strcmp(text, "known") == 0 || strcmp(text, "unknown") == 0 ||
	       (node->key != NULL && strcmp(node->key->text, "known") == 0);
}

static void check_known(struct old_site *site)
{
	struct yaml_node *root = import_root(site->im);

	if (old_of(site->im)->first[OLD_SUBNET] != NULL &&
		(tests_known(yaml_child(root, "subnets")) ||
			tests_known(yaml_child(root, "groups"))))
		import_remark(site->im, IMPORT_TODO, site->old->first[OLD_SUBNET]->at,
			site->old->global->node,
			"a host that was declared for one address family is known in both here; check "
			"the pools and groups that are for known or unknown clients");
}

/* The IPv4 part's delay is in the cluster's settings or in a group, which are for both families. */
static void check_delay(struct old_site *site)
{
	const struct old *old4 = old_of(site->im);

	for (const struct old_value *at = NULL; (at = old_next_value(old4, at)) != NULL;)
		if (at->key == OLD_REPLY_DELAY && at->number > 0)
			import_remark(site->im, IMPORT_TODO, at->at, site->old->global->node,
				"this delay was only for DHCPv4, and here also applies to DHCPv6. If that "
				"matters, move the quirk reply_delay_ms to the IPv4 subnets");
}

/* What differs whatever the configuration says. */
static void note_defaults(struct old_site *site)
{
	const struct old *old = site->old;
	const struct import_at at = old->first[OLD_SUBNET]->at;

	import_remark(site->im, IMPORT_NOTE, at, NULL,
		"%s identified DHCPv6 clients by DUID; the cluster uses the MAC address. For the "
		"nodes' own segment, add an IPv6 service address or set the same shared_network: on "
		"its IPv4 and IPv6 subnets",
		old->server);
	if (old->first[OLD_HOST] != NULL)
		import_remark(site->im, IMPORT_NOTE, at, NULL,
			"behind a DHCPv6 relay, hosts may lose their reservations and settings unless "
			"the relay sends their MAC address (option 79)");
	import_remark(site->im, IMPORT_NOTE, at, NULL,
		"DHCPv6 defaults differ from %s's: the preferred lifetime and the refresh time (option "
		"32) are the lease time, T1 and T2 are 50 and 80 %% of it, and a client gets one "
		"address and no temporary ones",
		old->server);
}

void old_ip6_site(struct old_site *site)
{
	static const char *const shared[] = {"ignore", "lease", "boot"};
	struct old *old = site->old;
	bool has_boot = false;

	old->global->node = import_cluster(site->im);
	old->heard = import_alloc(old->im, old->said + 1);
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		has_boot |= old_is_of_boot(at->key);
	find_facts(site);
	for (struct old_scope *at = old->first[OLD_SUBNET]; at != NULL; at = at->next)
		write_subnet(site, at, has_boot);
	for (const struct old_scope *at = old->first[OLD_POOL]; at != NULL; at = at->next)
		for (const struct old_range *range = at->range; range != NULL; range = range->next)
			write_range(site, at, *range);
	for (struct old_scope *at = old->first[OLD_HOST]; at != NULL; at = at->next)
		old_ip6_host(site, at);
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;)
		check_value(site, at);
	for (const struct old_scope *at = old->first[OLD_CLASS]; at != NULL; at = at->next)
		old_put_todos(site, at, old->global->node);
	for (const struct old_todo *at = old->global->todo; at != NULL; at = at->next)
		import_remark(old->im, IMPORT_TODO, at->at, old->global->node, "%s", at->text);
	if (old->first[OLD_SUBNET] == NULL)
		return;
	check_known(site);
	for (size_t i = 0; i < ARRAY_COUNT(shared); i++) {
		check_shared(site, "groups", shared[i]);
		check_shared(site, "hosts", shared[i]);
	}
	old_ip6_check_names(site);
	check_delay(site);
	note_defaults(site);
}
