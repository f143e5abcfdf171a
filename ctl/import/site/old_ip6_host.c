/* A host of the old server's IPv6 part. It joins the IPv4 part's host of the same machine, which is
 * found by MAC address, client identifier or name. */
#include "ctl/import/site/old_site.h"

#include "proto/base/text.h"

#include <string.h>

#define MAC_BYTES 6

struct visit {
	struct old_site *site;
	bool is_shared; /* the host has the IPv4 part's settings, too */
};

/* ---- which machine it is */

/* The MAC address that the identifier is or contains; NULL: none. */
static const char *mac_of(struct old_site *site, const struct old_cond *is)
{
	const uint8_t *mac = is->field.code == 0 ? is->data : import_duid_mac(is->data, is->size);

	return mac == NULL ? NULL
			   : import_text(site->im, "%s",
				     TEXT_HWADDR(mac, is->field.code == 0 ? is->size : MAC_BYTES));
}

static const char *hex_of(struct old_site *site, const struct old_cond *is)
{
	char *hex = import_alloc(site->im, 2 * is->size + 1);

	return text_hex_format(is->data, is->size, hex, 2 * is->size + 1);
}

static struct yaml_node *find_by_identifier(struct old_site *site, const struct old_scope *host)
{
	struct yaml_node *node = NULL;

	for (const struct old_cond *at = NULL;
		node == NULL && (at = old_next(host->when, at)) != NULL;) {
		if (mac_of(site, at) != NULL)
			node = import_recall(site->im, "mac", mac_of(site, at));
		if (node == NULL && at->field.code != 0)
			node = import_recall(site->im, "client_id", hex_of(site, at));
	}
	return node;
}

/* Two hosts of the IPv6 part with one name are not taken for one machine. */
static struct yaml_node *find_by_name(struct old_site *site, const struct old_scope *host)
{
	const char *name = import_clean_name(site->im, host->name);
	struct yaml_node *node = import_recall(site->im, "hosts", name);

	if (host->name[0] == '\0' || node == NULL ||
		import_recall(site->im, "old ip6 host", name) != NULL)
		return NULL;
	import_remark(site->im, IMPORT_TODO, host->at, node,
		"this was merged into the IPv4 host of the same name, %s, although their identifiers "
		"differ. If it is another machine, declare a separate host",
		name);
	return node;
}

static const char *first_mac(struct old_site *site, const struct old_scope *host)
{
	const char *mac = NULL;

	for (const struct old_cond *at = NULL;
		mac == NULL && (at = old_next(host->when, at)) != NULL;)
		mac = mac_of(site, at);
	return mac;
}

static void put_identifiers(struct old_site *site, const struct old_scope *host)
{
	for (const struct old_cond *at = NULL; (at = old_next(host->when, at)) != NULL;) {
		const char *mac = mac_of(site, at);

		if (mac != NULL && at->field.code != 0 &&
			import_recall(site->im, "mac", mac) != host->node)
			import_remark(site->im, IMPORT_TODO, host->at, host->node,
				"the MAC address %s was taken from the DUID. A machine with several "
				"interfaces may use another one on this segment; check mac:",
				mac);
		if (mac != NULL)
			old_node_identity(site, host->node, "mac", mac, host->at);
		else if (yaml_child(host->node, "mac") == NULL)
			import_remark(site->im, IMPORT_TODO, host->at, host->node,
				"the cluster does not recognise a host by its DUID; set mac:");
	}
}

/* ---- what it is told */

static const struct old_value *find_put(
	const struct old_site *site, const struct yaml_node *node, enum old_key key)
{
	const struct old_value *found = NULL;

	for (const struct old_said *at = old_put_values(site, node); at != NULL; at = at->next)
		found = at->value->key == key ? at->value : found;
	return found;
}

static void report(struct old_site *site, const struct old_scope *host, const char *text)
{
	if (import_is_first(site->im, host->at, text))
		import_remark(site->im, IMPORT_TODO, host->at, host->node,
			"%s. If that matters, use a group with match: mac: and subnet:", text);
}

/* What the host has set itself in the site file, else what the pool gives to any client. */
static const struct old_value *find_result(const struct old_site *site,
	const struct old_scope *host, const struct old_answer *of_pool,
	const struct old_value *like)
{
	const struct old_value *found =
		like->key == OLD_OPTION ? old_option_like(of_pool, like) : of_pool->said[like->key];

	for (const struct old_said *at = old_put_values(site, host->node); at != NULL;
		at = at->next)
		found = old_is_about_same(at->value, like) ? at->value : found;
	return found;
}

/* A host without an address leases from a pool. There, its own settings override the pool's, which
 * override the subnet's; the old server may have had another order. */
static void check_pool(struct old_site *site, const struct old_asker *asker)
{
	struct old_answer answer, of_pool;

	old_ask(site->old, asker, &answer);
	old_ask(site->old,
		&(struct old_asker){
			.subnet = asker->subnet, .pool = asker->pool, .is_no_host = true},
		&of_pool);
	for (size_t i = 0; i <= answer.option_count; i++) {
		const struct old_value *value =
			i < answer.option_count ? answer.option[i] : answer.said[OLD_LEASE];
		const struct old_value *result = find_result(site, asker->host, &of_pool, value);

		if (!old_is_derived(value) && (result == NULL || !old_says_same(value, result)))
			report(site, asker->host,
				import_text(site->im,
					"in the range of line %u, this host had another %s than here",
					asker->pool->at.line, old_put_name(site, value)));
	}
}

static void check_pools(struct old_site *site, struct old_asker asker)
{
	for (asker.pool = site->old->first[OLD_POOL]; asker.pool != NULL;
		asker.pool = asker.pool->next)
		if (asker.pool->inside == asker.subnet && asker.pool != asker.subnet->derived &&
			old_holds(site->old, &asker, asker.pool->when))
			check_pool(site, &asker);
}

static bool has_ip4(const struct old_site *site)
{
	return old_of(site->im)->first[OLD_SUBNET] != NULL;
}

static bool put_values(void *ctx, const struct old_client *client)
{
	const struct visit *visit = ctx;
	struct old_site *site = visit->site;
	const struct old_scope *host = client->host;
	const struct old_asker asker = {.subnet = client->subnet, .host = host};
	struct old_answer base, answer;

	if (client->subnet == NULL || client->subnet->node == NULL)
		return true;
	old_ip6_ask(site, client->subnet, &base);
	old_ask(site->old, &asker, &answer);
	old_ip6_put_options(site, host->node, &base, &answer);

	const struct old_value *own = find_put(site, host->node, OLD_LEASE);
	if (answer.said[OLD_LEASE]->number != (own != NULL ? own : base.said[OLD_LEASE])->number) {
		const bool is_put = own == NULL && !visit->is_shared;

		if (is_put)
			old_put(site, host->node, answer.said[OLD_LEASE]);
		if (!is_put || has_ip4(site))
			report(site, host,
				"this host had another lease time for IPv6, but its lease: applies "
				"to all of its addresses");
	}
	bool is_ignored = find_put(site, host->node, OLD_SILENT) != NULL;
	if (old_is_silent(&answer) && !is_ignored && !has_ip4(site))
		old_put(site, host->node, answer.said[OLD_SILENT]);
	else if (old_is_silent(&answer) != is_ignored)
		report(site, host,
			"this host was ignored in only one address family, but ignore: applies to both");
	if (host->range == NULL)
		check_pools(site, asker);
	return true;
}

/* ---- its name */

/* The name that the cluster sends to the host's machine; NULL: it keeps its own. */
static const char *name_of(const struct old_site *site, const struct yaml_node *node)
{
	const bool is_withheld = yaml_child(node, "quirks") != NULL &&
				 yaml_child(yaml_child(node, "quirks"), "tell_name") != NULL;

	if (yaml_child(node, "hostname") != NULL)
		return yaml_get(node, "hostname");
	return site->has_nameless || is_withheld ? NULL : yaml_get(node, "name");
}

/* For a host that the IPv4 part does not have. Its name in the site file may be an invented one. */
static void put_name(struct old_site *site, const struct old_scope *host)
{
	if (host->hostname != NULL)
		yaml_set(site->tree, host->node, "hostname", host->hostname);
	else if (!site->has_nameless)
		yaml_set_plain(site->tree, yaml_map(site->tree, host->node, "quirks"), "tell_name",
			"false");
}

static void check_lost_name(struct old_site *site, const struct old_scope *host)
{
	const char *name = name_of(site, host->node);

	if (host->hostname != NULL && (name == NULL || strcasecmp(name, host->hostname) != 0))
		import_remark(site->im, IMPORT_TODO, host->at, host->node,
			"the host name %s is not imported: a host has one name for all its addresses, "
			"and this one has %s. To change that, set hostname:",
			host->hostname, name != NULL ? name : "none");
}

void old_ip6_check_names(struct old_site *site)
{
	struct yaml_node *node = yaml_list(site->tree, import_root(site->im), "hosts")->first;

	for (; node != NULL; node = node->next) {
		const char *key = yaml_get(node, "name");
		const bool is_named6 = import_recall(site->im, "old ip6 name", key) != NULL;
		const bool is_of_ip4 = import_recall(site->im, "old twin", key) != NULL;

		if (name_of(site, node) == NULL || (is_named6 && (is_of_ip4 || !has_ip4(site))))
			continue;
		import_remark(site->im, IMPORT_TODO, (struct import_at){node->file, node->line},
			node,
			"hosts such as %s got their name from %s only by DHCPv%d; here they get it in "
			"both address families",
			key, site->old->server, is_named6 ? 6 : 4);
		return;
	}
}

/* ---- its addresses */

static void drop_strange_addresses(struct old_site *site, struct old_scope *host)
{
	for (struct old_range **at = &host->range; *at != NULL;) {
		const struct old_scope *subnet = old_subnet_of(site->old, (*at)->first);

		if (subnet != NULL && subnet->node != NULL && !subnet->is_stateless) {
			at = &(*at)->next;
			continue;
		}
		import_remark(site->im, IMPORT_LEFT_OUT, host->at, NULL,
			"%s is not in any imported IPv6 subnet that assigns addresses",
			TEXT_IP((*at)->first));
		*at = (*at)->next;
	}
}

void old_ip6_host(struct old_site *site, struct old_scope *host)
{
	const char *mac = first_mac(site, host);

	drop_strange_addresses(site, host);
	if (site->old->first[OLD_SUBNET] == NULL)
		return;
	host->node = find_by_identifier(site, host);
	if (host->node == NULL)
		host->node = find_by_name(site, host);
	struct visit visit = {site, host->node != NULL};
	if (host->node == NULL && mac == NULL) {
		import_remark(site->im, IMPORT_LEFT_OUT, host->at, NULL,
			"this host has no MAC address, nor a DUID that contains one; add the machine's "
			"MAC address and import again");
		return;
	}
	if (host->node == NULL) {
		host->node = old_node_host(site, host, mac);
		put_name(site, host);
	}
	check_lost_name(site, host);
	if (host->hostname != NULL)
		import_remember(site->im, "old ip6 name", yaml_get(host->node, "name"), host->node);
	import_remember(site->im, "old ip6 host", yaml_get(host->node, "name"), host->node);
	put_identifiers(site, host);
	old_node_addresses(site, host);
	old_client_each_of_host(site->old, host, put_values, &visit);
	old_put_todos(site, host, host->node);
}
