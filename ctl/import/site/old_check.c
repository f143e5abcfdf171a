/* The check of an import: every client is queried as every kind, once by the old server's rules and
 * once by the cluster's, with the values that went into the site file. Each value that comes out
 * differently is reported. What clients boot is checked in old_boot.c. */
#include "ctl/import/site/old_site.h"

#include "ctl/import/common/import_boot.h"
#include "proto/base/text.h"

#include <arpa/inet.h>
#include <string.h>

struct check {
	struct old_site *site;
	const struct old_client *client;
	uint16_t arch;
	bool is_ipxe;
	struct old_answer before, after;
};

/* ---- by the cluster's rules */

/* Later values override earlier ones, but no value ends silence. */
static void hear(struct old_answer *answer, const struct old_said *said)
{
	for (; said != NULL; said = said->next) {
		const struct old_value **place = old_answer_place(answer, said->value);

		if (place != NULL && (said->value->key != OLD_SILENT || said->value->number != 0))
			*place = said->value;
	}
}

static void hear_scope(
	const struct old_site *site, struct old_answer *answer, const struct old_scope *scope)
{
	if (scope != NULL && scope->node != NULL)
		hear(answer, old_put_values(site, scope->node));
}

static void ask_site(
	const struct old_site *site, const struct old_asker *asker, struct old_answer *ret_answer)
{
	memset(ret_answer, 0, sizeof *ret_answer);
	hear_scope(site, ret_answer, site->old->global);
	hear_scope(site, ret_answer, asker->subnet);
	hear_scope(site, ret_answer, asker->pool);
	for (size_t i = 0; i < site->written_count; i++)
		if (site->written[i]->first != NULL &&
			old_holds(site->old, asker, site->written[i]->when))
			hear(ret_answer, site->written[i]->first);
	hear_scope(site, ret_answer, asker->host);
}

/* ---- differences */

static void report(const struct check *check, const struct old_value *value, const char *outcome)
{
	struct old *old = check->site->old;

	if (!old_put_is_unreported(check->site, value))
		return;
	import_remark(old->im, IMPORT_TODO, value->at,
		value->scope->node != NULL ? value->scope->node : old->global->node,
		"%s: %.150s (%s) %s", old_put_name(check->site, value),
		old_client_name(old, check->client),
		old_kind_name(old, check->arch, check->is_ipxe), outcome);
}

static void compare(
	const struct check *check, const struct old_value *before, const struct old_value *after)
{
	if (before == after || (before != NULL && after != NULL && old_says_same(before, after)))
		return;
	if (before == NULL)
		report(check, after,
			"did not get this, but does here. If that matters, move it to a group of "
			"the clients that need it");
	else if (after == NULL)
		report(check, before,
			"got this, but does not here. Set it in a group or on the host");
	else
		report(check, before,
			import_text(check->site->im,
				"got this, but here the value of line %u overrides it. Set it in "
				"a later group or on the host",
				after->at.line));
}

static bool is_address(const struct old_value *value, uint32_t ip)
{
	uint32_t wire = htonl(ip);

	return value == NULL || (value->size == 4 && memcmp(value->data, &wire, 4) == 0);
}

/* lease_s: what the old server granted, within its limits. */
static void compare_lease(const struct check *check, uint32_t lease_s)
{
	const struct old_value *lease = check->before.said[OLD_LEASE];
	const struct old_value *least = check->before.said[OLD_LEASE_MIN];
	const struct old_value *after = check->after.said[OLD_LEASE];

	if (lease == NULL || lease->number == lease_s)
		compare(check, lease, after);
	else if (after == NULL || after->number == lease_s)
		return;
	else if (lease_s < lease->number)
		report(check, check->before.said[OLD_LEASE_MAX],
			"had its lease time limited by this, but here lease: overrides "
			"lease_max:. Set lease: in a group or on the host");
	else
		report(check, least != NULL ? least : lease,
			import_text(check->site->im,
				"got a lease of %u s because of min-lease-time, and gets %u s "
				"here. Set lease: in a group or on the host",
				lease_s, after->number));
}

static void compare_derived(const struct check *check)
{
	const struct old *old = check->site->old;
	const struct old_scope *subnet = check->client->subnet;
	const struct old_value *netmask = old_option_of(&check->before, 1);
	const struct old_value *broadcast = old_option_of(&check->before, 28);
	uint32_t mask = text_ip4_mask(subnet->prefix), lease_s = old_lease_s(old, &check->before);
	struct old_timers before = old_timers_of(&check->before, lease_s);
	struct old_timers after = old_timers_of(&check->after, lease_s);

	if (!is_address(netmask, mask))
		report(check, netmask, "got a netmask that is not the subnet's. Check cidr:");
	if (!is_address(broadcast, ip_v4(subnet->network) | ~mask))
		report(check, broadcast,
			"got a broadcast address that is not the subnet's last address. Check "
			"cidr:");
	compare_lease(check, lease_s);
	for (size_t i = 0; i < 2; i++)
		if (before.seconds[i] != after.seconds[i])
			report(check, before.value[i] != NULL ? before.value[i] : after.value[i],
				import_text(check->site->im,
					"had a timer of %u s, and has %u s here: renew: and rebind: "
					"are fixed times for a whole subnet",
					before.seconds[i], after.seconds[i]));
}

static void compare_options(const struct check *check)
{
	struct old_load load;

	old_load_of(check->site->old, &check->before, check->arch, &load);
	bool boots = old_kind_is_pxe(check->arch) && (load.file != NULL || load.menu != NULL);
	for (size_t i = 0; i < check->before.option_count; i++) {
		const struct old_value *value = check->before.option[i];

		if (old_is_derived(value) || value->text != NULL)
			continue;
		if (!boots || !old_load_replaces(value))
			compare(check, value, old_option_like(&check->after, value));
		else if (old_load_needs(&load, value))
			report(check, value,
				"got this with its boot file. The cluster sends PXE clients its own "
				"options 43, 60, 66 and 67; check that the client boots without it");
	}
	for (size_t i = 0; i < check->after.option_count; i++) {
		const struct old_value *value = check->after.option[i];

		if (!old_is_derived(value) && !(boots && old_load_replaces(value)) &&
			old_option_like(&check->before, value) == NULL)
			compare(check, NULL, value);
	}
}

/* In the cluster, hostname: overrides option 12 of a group, a subnet or the cluster. */
static void compare_name(const struct check *check)
{
	const struct old_scope *host = check->client->host;
	const struct old_value *option = old_option_of(&check->before, 12);

	if (!check->site->old->rules.name_option_wins || option == NULL || host == NULL ||
		host->node == NULL || yaml_child(host->node, "hostname") == NULL)
		return;
	const char *name = yaml_get(host->node, "hostname");
	if (option->size != strlen(name) || memcmp(option->data, name, option->size) != 0)
		report(check, option,
			"got this instead of its host name, but here hostname: overrides it. "
			"Remove hostname: from the hosts that need the option");
}

static void compare_answers(const struct check *check)
{
	const struct old_value *before = check->before.said[OLD_SILENT];
	const struct old_value *after = check->after.said[OLD_SILENT];
	bool was_silent = old_is_silent(&check->before);

	if (was_silent && after == NULL)
		report(check, before, "got no reply, but gets one here. Set ignore: on its host");
	else if (!was_silent && after != NULL)
		report(check, after,
			"got a reply despite this, but gets none here: no setting overrides "
			"ignore: or dhcp: off. Restrict it to the intended clients");
	if (was_silent || after != NULL || check->client->subnet->is_proxy)
		return;
	compare_derived(check);
	compare_options(check);
	compare_name(check);
}

static bool check_client(void *ctx, const struct old_client *client)
{
	struct check *check = ctx;
	const struct old *old = check->site->old;
	struct old_asker asker;

	if (client->subnet == NULL || (client->host != NULL && client->host->is_twin))
		return true;
	check->client = client;
	for (size_t i = 0; i < 2 * old->arch_count; i++) {
		check->arch = old->arch[i / 2];
		check->is_ipxe = i % 2 != 0;
		if ((check->is_ipxe && !old_kind_has_ipxe(check->arch)) ||
			!old_client_asker(old, client, check->arch, check->is_ipxe, &asker) ||
			(asker.pool == NULL && old_client_address(client) == 0 &&
				!client->subnet->is_proxy))
			continue;
		old_ask(old, &asker, &check->before);
		ask_site(check->site, &asker, &check->after);
		compare_answers(check);
	}
	return true;
}

void old_check(struct old_site *site)
{
	struct check check = {.site = site};
	const struct old_traits traits = old_traits_of_all(site->old);

	old_client_each(site->old, &traits, check_client, &check);
	if (traits.is_cut)
		import_remark(site->im, IMPORT_TODO, traits.trait[traits.count - 1].at,
			site->old->global->node,
			"the conditions name more than %d kinds of clients. The others were not "
			"checked, and their boot files may be missing",
			OLD_TRAITS_MAX);
}

/* ---- values that lead clients to a TFTP server without being a profile's file
 *
 * Options and URLs are imported as they are, because the importer does not know the cluster's address. */

static void check_server(struct old_site *site, const struct old_value *value)
{
	const struct old *old = site->old;
	const char *server = old_load_server_of(old, value), *text = old_load_text(value);

	if (server == NULL || text == NULL || !import_boot_is_tftp(text) ||
		strcmp(server, "0.0.0.0") == 0 || strcmp(server, OLD_NEXT_SERVER) == 0)
		return;
	/* With the cluster's iPXE, the cluster gets none of that server's files. */
	bool is_replaced = old_load_is_replaced(old, server) && !old->replaces_ipxe;
	bool may_be_replaced =
		!old->is_server_known && old->replaced == NULL && import_boot_has_image(site->im);

	if (is_replaced && !old->has_no_tftp)
		import_boot_need_image(site->im, value->at, old->tftp_root);
	/* One remark stands for all hosts that have the same option and server. */
	const struct import_at place = value->scope->level == OLD_HOST
					       ? (struct import_at){"hosts", value->option.code}
					       : value->at;
	if (value->key == OLD_BOOT_SERVER || !import_is_first(site->im, place, server))
		return;
	import_remark(site->im, is_replaced || may_be_replaced ? IMPORT_TODO : IMPORT_NOTE,
		value->at, old->global->node,
		"%s%s still leads clients to the TFTP server %.100s%s",
		value->key == OLD_OPTION ? old_put_name(site, value) : "this URL",
		value->scope->level == OLD_HOST ? ", here and in any other host that has it," : "",
		server,
		is_replaced       ? ", which the cluster replaces. Write a service address instead"
		: may_be_replaced ? ". If the cluster replaces it, write a service address instead"
				  : ", which must keep running");
}

/* dnsmasq accepts an absolute path that begins with its root. The cluster does not know that root. */
static void check_path(struct old_site *site, const struct old_value *value)
{
	const char *root = site->old->tftp_root, *path = old_load_text(value);

	if (path != NULL && import_boot_path(root, path) != import_boot_path(NULL, path))
		import_remark(site->im, IMPORT_TODO, value->at, site->old->global->node,
			"%s begins with %.150s. Remove that part, because the cluster's file names "
			"are relative to the TFTP root",
			old_put_name(site, value), root);
}

void old_tftp_check(struct old_site *site)
{
	for (const struct old_value *at = NULL; (at = old_next_value(site->old, at)) != NULL;) {
		const unsigned code = old_code_of(at);

		check_server(site, at);
		if (code == 67 || code == OLD_PXELINUX_CONFIG || code == OLD_PXELINUX_PREFIX)
			check_path(site, at);
	}
}

/* ---- what no query can check */

/* In the cluster, a host is known everywhere. Reports the first condition for which that matters. */
static void check_known(struct old *old, const struct old_scope *scope, struct import_at at)
{
	bool *is_reported = import_get(old->im, "old note", "known", sizeof *is_reported);

	for (const struct old_scope *pool = old->first[OLD_POOL]; pool != NULL && !*is_reported;
		pool = pool->next) {
		const struct old_scope *host = old->first[OLD_HOST];

		if (scope != old->global && scope->level != OLD_CLASS &&
			!old_is_within(pool, scope))
			continue;
		while (host != NULL && !old_is_away(old, host, pool->inside))
			host = host->next;
		if (host == NULL)
			continue;
		*is_reported = true;
		import_remark(old->im, IMPORT_TODO, at, import_cluster(old->im),
			"a host with a reservation in another subnet (line %u) was unknown in %s; "
			"here it is known everywhere. If that matters, use a group of the subnet's "
			"hosts instead",
			host->at.line, TEXT_CIDR(pool->inside->network, pool->inside->prefix));
	}
}

static void check_condition(struct old *old, const struct old_scope *scope, struct import_at at,
	const struct old_cond *cond)
{
	if (cond == NULL)
		return;
	const bool is_class = cond->test == OLD_IN_CLASS;
	const struct old_scope *class = is_class ? old_class(old, cond->text) : NULL;
	const struct old_cond *test = class != NULL ? old_next(class->when, NULL) : cond;
	const char *why = is_class ? old_why_implicit(old, cond->text) : NULL;

	if (cond->test == OLD_STRANGE)
		old_mark_unevaluated(old, at, "the importer cannot evaluate its condition");
	if (why != NULL && import_is_first(old->im, at, cond->text)) {
		old_mark_unevaluated(old, at, why);
		import_remark(old->im, IMPORT_TODO, at, import_cluster(old->im), "%s", why);
	}
	if (test != NULL && test->test == OLD_KNOWN && at.line > 0 &&
		old->rules.known != OLD_KNOWN_EVERYWHERE)
		check_known(old, scope, at);
	for (const struct old_cond *part = cond->first; part != NULL; part = part->next)
		check_condition(old, scope, at, part);
}

void old_check_unevaluated(struct old *old)
{
	for (size_t i = 0; i < import_remark_count(old->im); i++) {
		const struct import_remark *remark = import_remark_at(old->im, i);

		if (remark->kind == IMPORT_LEFT_OUT && !remark->is_harmless)
			old_mark_unevaluated(old, remark->at, remark->text);
	}
	for (size_t level = 0; level < OLD_LEVELS; level++)
		for (const struct old_scope *at = old->first[level]; at != NULL; at = at->next)
			check_condition(old, at, at->at, at->when);
	for (const struct old_value *at = NULL; (at = old_next_value(old, at)) != NULL;) {
		check_condition(old, at->scope, at->at, at->when);
		if (at->scope->level == OLD_HOST && at->when != NULL &&
			!old_kind_decides(old, at->when))
			old_mark_unevaluated(
				old, at->at, "a condition inside a host is not evaluated");
	}
}
