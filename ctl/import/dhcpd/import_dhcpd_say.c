/* dhcpd's statements: what they tell machines, and who may have an address of a pool. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include "proto/base/array.h"
#include "proto/base/text.h"

#include <string.h>

static void say_number(struct dhcpd *dd, enum old_key key, uint32_t number)
{
	old_say_number(dd->old, dd->block->scope, dd->statement.at, dd->block->when, key, number);
}

static bool is_yes(const struct dhcpd *dd)
{
	return dhcpd_is(dd, 1, "on") || dhcpd_is(dd, 1, "true") || dhcpd_is(dd, 1, "1");
}

/* Reports a statement that has no effect on a DHCPOFFER, so that it does not fail a comparison. */
static void report_harmless(struct dhcpd *dd, const char *why)
{
	dhcpd_left_out(dd, "%s%s", dhcpd_text(dd, 0), why);
	import_mark_harmless(dd->im);
}

/* ---- addresses */

static void add_range(struct dhcpd *dd, ipaddr first, ipaddr last)
{
	struct dhcpd_block *block = dd->block;

	if (block->kind == DHCPD_SUBNET && block->pool == NULL)
		block->pool = old_scope(dd->old, OLD_POOL, "", dd->statement.at, block->scope);
	old_add_range(dd->old, block->kind == DHCPD_POOL ? block->scope : block->pool,
		first < last ? first : last, first < last ? last : first);
}

/* range [dynamic-bootp] FIRST [LAST]; */
static void on_range(struct dhcpd *dd)
{
	struct dhcpd_block *block = dd->block;
	size_t at = dhcpd_is(dd, 1, "dynamic-bootp") ? 2 : 1;
	uint32_t first, last;

	if ((block->kind != DHCPD_POOL && block->kind != DHCPD_SUBNET) ||
		text_ip4_parse(dhcpd_word(dd, at), &first) != 0 ||
		text_ip4_parse(dhcpd_word(dd, at + 1 < dd->statement.count ? at + 1 : at), &last) !=
			0) {
		dhcpd_left_out(dd, "range: expected FIRST [LAST] inside a subnet or pool");
		return;
	}
	add_range(dd, first, last);
}

/* range6 FIRST LAST; range6 PREFIX/LENGTH; either followed by "temporary" */
static void on_range6(struct dhcpd *dd)
{
	ipaddr first = import_ip6(dd->im, dhcpd_word(dd, 1)),
	       last = import_ip6(dd->im, dhcpd_word(dd, 2));
	unsigned prefix;

	if (text_cidr_parse(dhcpd_word(dd, 1), &first, &prefix) == 0) {
		first = ip_network(first, prefix);
		last = ip_last(first, prefix);
	}
	if (dhcpd_is(dd, dd->statement.count - 1, "temporary"))
		dhcpd_left_out(dd, "range6: the cluster does not assign temporary addresses");
	else if ((dd->block->kind != DHCPD_POOL && dd->block->kind != DHCPD_SUBNET) ||
		 !ip_is6(first) || !ip_is6(last))
		dhcpd_left_out(
			dd, "range6: expected FIRST LAST or a prefix inside a subnet6 or pool6");
	else
		add_range(dd, first, last);
}

static void on_prefix6(struct dhcpd *dd)
{
	dhcpd_left_out(dd, "%s: " OLD_NO_PREFIXES, dhcpd_word(dd, 0));
}

static void on_preferred(struct dhcpd *dd)
{
	dhcpd_left_out(dd, "preferred-lifetime: " OLD_PREFERRED);
}

/* fixed-address IP, IP; fixed-address6 IP; */
static void on_fixed_address(struct dhcpd *dd)
{
	ipaddr ip;

	if (dd->block->kind != DHCPD_HOST) {
		dhcpd_left_out(dd, "%s outside of a host", dhcpd_word(dd, 0));
		return;
	}
	for (size_t i = 1; i < dd->statement.count; i++) {
		if (text_ip_parse(dhcpd_word(dd, i), &ip) == 0 && ip_is6(ip) == dd->old->is_ip6)
			old_add_range(dd->old, dd->block->scope, ip, ip);
		else if (!dhcpd_is(dd, i, ",")) {
			old_mark_unevaluated(
				dd->old, dd->statement.at, "dhcpd looked up this address by name");
			old_look(dd->old, dd->block->scope, dd->statement.at,
				"set ip: to the address of %s", dhcpd_word(dd, i));
		}
	}
}

/* ---- who the machine is */

static void on_hardware(struct dhcpd *dd)
{
	if (dhcpd_is(dd, 1, "ethernet"))
		dhcpd_on_identity(dd, "hardware", 2);
	else
		dhcpd_left_out(dd, "hardware type %s is not supported", dhcpd_word(dd, 1));
}

static void on_uid(struct dhcpd *dd)
{
	dhcpd_on_identity(dd, "dhcp-client-identifier", 1);
}

/* host-identifier option agent.circuit-id "port7"; */
static void on_host_identifier(struct dhcpd *dd)
{
	dhcpd_on_identity(dd, dhcpd_word(dd, 2), 3);
}

static void match_by(struct dhcpd *dd, struct dhcpd_class *class, const char *what)
{
	class->match = what;
	if (strcasestr(what, "pick-first-value") != NULL && strcasestr(what, "hardware") != NULL)
		dhcpd_note(dd, "the cluster matches these clients by MAC address, whatever client "
			       "identifier they send");
}

static void on_match(struct dhcpd *dd)
{
	struct dhcpd_class *class =
		dd->block->kind != DHCPD_CLASS
			? NULL
			: import_recall(dd->im, "dhcpd class", dd->block->scope->name);

	if (class == NULL)
		dhcpd_left_out(dd, "%s outside of a class", dhcpd_word(dd, 0));
	else if (dhcpd_is(dd, 0, "match") && dhcpd_is(dd, 1, "if"))
		class->when = import_expression(&dd->language, dhcpd_text(dd, 2));
	else if (dhcpd_is(dd, 0, "match"))
		match_by(dd, class, dhcpd_text(dd, 1));
	else /* spawn with: a class for each value, for all that have one */
		class->members = import_expression(
			&dd->language, import_text(dd->im, "exists %s",
					       dhcpd_text(dd, dhcpd_is(dd, 2, "option") ? 3 : 2)));
}

/* group NAME; of a host */
static void on_group(struct dhcpd *dd)
{
	struct old_scope *group = import_recall(dd->im, "dhcpd group", dhcpd_word(dd, 1));

	if (dhcpd_omapi_join_group(dd))
		return;
	if (group == NULL || dd->block->kind != DHCPD_HOST)
		dhcpd_left_out(dd, "unknown group '%s'", dhcpd_word(dd, 1));
	else
		dd->block->scope->inside = group;
}

/* ---- who may */

/* "members of CLASS", or a set of clients that dhcpd defines; false: something else. dhcpd authenticates
 * no client, and the cluster gives BOOTP clients only reserved addresses. */
static bool read_permit(struct dhcpd *dd, struct old_cond **ret_who)
{
	bool is_known = dhcpd_is(dd, 1, "known-clients") || dhcpd_is(dd, 1, "known");
	struct dhcpd_class *class = import_recall(dd->im, "dhcpd class", dhcpd_word(dd, 3));

	if (dhcpd_is(dd, 1, "members") && class != NULL) {
		class->is_used = true;
		*ret_who = old_in_class(dd->old, class->scope->name);
	} else if (is_known || dhcpd_is(dd, 1, "unknown-clients") || dhcpd_is(dd, 1, "unknown")) {
		*ret_who = is_known ? old_known(dd->old) : old_not(dd->old, old_known(dd->old));
	} else if (dhcpd_is(dd, 1, "all") || dhcpd_is(dd, 1, "unauthenticated")) {
		*ret_who = old_everybody(dd->old);
	} else if (dhcpd_is(dd, 1, "authenticated") || dhcpd_is(dd, 1, "dynamic")) {
		*ret_who = old_not(dd->old, NULL);
		if (dhcpd_is(dd, 0, "allow") && dhcpd_is(dd, 1, "dynamic"))
			report_harmless(dd, ": BOOTP clients need a reserved address here");
	} else {
		return false;
	}
	return true;
}

static void on_permit(struct dhcpd *dd)
{
	static const char allowed[] = " bootp duplicates declines known-clients client-updates ";
	static const char denied[] = " duplicates client-updates leasequery ";
	struct dhcpd_block *block = dd->block;
	bool allows = dhcpd_is(dd, 0, "allow"), is_in_pool = block->kind == DHCPD_POOL;
	struct old_cond **list = allows ? &block->allow : &block->deny, *who;

	if (is_in_pool && !block->is_if && read_permit(dd, &who))
		old_also(dd->old, list, who);
	else if (!is_in_pool && dd->old->is_ip6 &&
		 dhcpd_is_among(dd, 1, " booting unknown-clients "))
		dhcpd_note(dd,
			"%s: dhcpd -6 does not apply this outside a pool6, so it is not imported",
			dhcpd_text(dd, 0));
	else if (!is_in_pool && dhcpd_is(dd, 1, "booting"))
		say_number(dd, OLD_SILENT, allows ? 0 : 1);
	else if (!is_in_pool && dhcpd_is(dd, 1, "unknown-clients"))
		old_say_number(dd->old, block->scope, dd->statement.at,
			old_all(dd->old, block->when, old_not(dd->old, old_known(dd->old))),
			OLD_SILENT, allows ? 0 : 1);
	else if (!is_in_pool && dhcpd_is_among(dd, 1, allows ? allowed : denied))
		dhcpd_note(dd, "%s: the cluster does this by default", dhcpd_text(dd, 0));
	else if (import_is_among(dd->im, dhcpd_word(dd, 1), " bootp declines leasequery "))
		report_harmless(dd, " has no equivalent");
	else
		dhcpd_left_out(dd, "%s has no equivalent", dhcpd_text(dd, 0));
}

/* ---- what machines are told */

static void on_boot(struct dhcpd *dd)
{
	enum old_key key = dhcpd_is(dd, 0, "filename")      ? OLD_BOOT_FILE
			   : dhcpd_is(dd, 0, "server-name") ? OLD_BOOT_NAME
							    : OLD_BOOT_SERVER;
	const struct dhcpd_term *terms = dhcpd_is_token(dd, 1, "=") && key != OLD_BOOT_SERVER
						 ? dhcpd_parse_expression(dd, 2)
						 : NULL;

	if (dd->statement.count == 2) {
		old_say_text(dd->old, dd->block->scope, dd->statement.at, dd->block->when, key,
			dhcpd_word(dd, 1));
	} else if (terms != NULL) {
		dhcpd_evaluate_later(dd, terms, key, 0);
	} else {
		old_mark_unevaluated(
			dd->old, dd->statement.at, "the importer cannot evaluate this expression");
		import_remark(dd->im, IMPORT_TODO, dd->statement.at, import_cluster(dd->im),
			"dhcpd computed what to boot: %.300s. Set boot: to a profile",
			dhcpd_text(dd, 0));
	}
}

static void on_seconds(struct dhcpd *dd)
{
	bool is_endless = dhcpd_is(dd, 1, "infinite") || dhcpd_is(dd, 1, "-1");
	const bool is_octal = dhcpd_word(dd, 1)[0] == '0' && !dhcpd_is(dd, 1, "0");
	uint64_t seconds = UINT32_MAX;

	if (!is_endless && (dd->statement.count != 2 || is_octal ||
				   text_u64_parse(dhcpd_word(dd, 1), UINT32_MAX, &seconds) != 0))
		dhcpd_left_out(dd, "%s: not a number of seconds", dhcpd_word(dd, 0));
	else if (dhcpd_is(dd, 0, "abandon-lease-time"))
		import_set_lease(dd->im, import_cluster(dd->im), "decline", seconds);
	else
		say_number(dd,
			dhcpd_is(dd, 0, "default-lease-time") ? OLD_LEASE
			: dhcpd_is(dd, 0, "max-lease-time")   ? OLD_LEASE_MAX
							      : OLD_LEASE_MIN,
			(uint32_t)seconds);
}

static void on_quirk(struct dhcpd *dd)
{
	say_number(dd, dhcpd_is(dd, 0, "always-broadcast") ? OLD_BROADCAST : OLD_ECHO_CLIENT_ID,
		is_yes(dd) ? 1 : 0);
}

static void on_names(struct dhcpd *dd)
{
	dd->block->tells_names = is_yes(dd) ? 1 : 0;
	import_remember(dd->im, "dhcpd names", import_text(dd->im, "%p", (void *)dd->block->scope),
		dd->block);
	if (dd->block->kind == DHCPD_CLASS || dd->block->when != NULL)
		old_mark_unevaluated(
			dd->old, dd->statement.at, "whether a name is sent depends on the request");
	if (dd->block->kind == DHCPD_ROOT ||
		(is_yes(dd) && dd->block->kind != DHCPD_GROUP && dd->block->kind != DHCPD_HOST))
		dd->tells_names = is_yes(dd);
	dhcpd_note(dd, "declared hosts are sent their host names");
}

static void on_ping_check(struct dhcpd *dd)
{
	if (dd->block->kind != DHCPD_ROOT && is_yes(dd))
		dhcpd_note(dd, "ping-check: the cluster does this by default");
	else if (dd->block->kind != DHCPD_ROOT)
		report_harmless(dd, ": can only be set for the whole cluster");
	else
		yaml_set_plain(import_tree(dd->im), import_cluster(dd->im), "probe",
			is_yes(dd) ? "true" : "false");
}

/* ---- the rest */

static void on_include(struct dhcpd *dd)
{
	dhcpd_push(dd, dhcpd_word(dd, 1), NULL, dd->statement.at);
}

static void on_process(struct dhcpd *dd)
{
	import_ignore(dd->im, "statements ignored because they do not affect replies");
}

static void on_omapi_port(struct dhcpd *dd)
{
	if (dd->has_lease_file || dd->old->is_ip6) {
		on_process(dd);
		return;
	}
	old_mark_unevaluated(dd->old, dd->statement.at,
		"hosts that were added by OMAPI are in dhcpd's lease file; name that file, too");
	import_remark(dd->im, IMPORT_TODO, dd->statement.at, import_cluster(dd->im),
		"omapi-port: hosts that were added by OMAPI are in dhcpd's lease file. Import "
		"again, and also name that file, such as /var/lib/dhcp/dhcpd.leases");
}

static void on_own_address(struct dhcpd *dd)
{
	old_add_name(dd->old, &dd->old->own, dhcpd_word(dd, 1));
	dhcpd_note(dd, "%s: the cluster uses its own addresses", dhcpd_text(dd, 0));
}

static void on_client_uids(struct dhcpd *dd)
{
	dd->ignores_client_id |= is_yes(dd) && dd->block->kind == DHCPD_ROOT;
	if (is_yes(dd))
		dhcpd_note(dd, "%s: the cluster does this by default", dhcpd_text(dd, 0));
	else
		old_remark_identity(dd->old, IMPORT_TODO, dd->statement.at);
}

/* The other statements about DNS updates do nothing without this one. */
static void on_update_style(struct dhcpd *dd)
{
	if (dhcpd_is(dd, 1, "none"))
		on_process(dd);
	else
		report_harmless(dd, ": DNS updates are not imported; see pxectl help dns");
}

static void on_harmless_if_off(struct dhcpd *dd)
{
	if (is_yes(dd))
		dhcpd_left_out(dd, "%s has no equivalent", dhcpd_text(dd, 0));
	else
		on_process(dd);
}

static void on_not(struct dhcpd *dd)
{
	report_harmless(dd, ": the cluster is always authoritative for its subnets");
}

static void on_anyway(struct dhcpd *dd)
{
	dhcpd_note(dd, "%s: the cluster handles this automatically", dhcpd_text(dd, 0));
}

static const struct {
	const char *word;
	void (*run)(struct dhcpd *dd);
} statements[] = {{"option", dhcpd_on_option}, {"supersede", dhcpd_on_option}, {"range", on_range},
	{"filename", on_boot}, {"next-server", on_boot}, {"hardware", on_hardware}, {"uid", on_uid},
	{"fixed-address", on_fixed_address}, {"host-identifier", on_host_identifier},
	{"group", on_group}, {"match", on_match}, {"spawn", on_match}, {"allow", on_permit},
	{"deny", on_permit}, {"ignore", on_permit}, {"default-lease-time", on_seconds},
	{"max-lease-time", on_seconds}, {"min-lease-time", on_seconds},
	{"abandon-lease-time", on_seconds}, {"always-broadcast", on_quirk},
	{"echo-client-id", on_quirk}, {"use-host-decl-names", on_names},
	{"ping-check", on_ping_check}, {"include", on_include}, {"server-name", on_boot},
	{"failover", on_anyway}, {"authoritative", on_anyway}, {"not", on_not},
	{"one-lease-per-client", on_anyway}, {"interface", on_anyway},
	{"server-identifier", on_own_address}, {"local-address", on_own_address},
	{"ignore-client-uids", on_client_uids}, {"site-option-space", dhcpd_on_space},
	{"vendor-option-space", dhcpd_on_space}, {"ddns-update-style", on_update_style},
	{"get-lease-hostnames", on_harmless_if_off}, {"range6", on_range6},
	{"fixed-address6", on_fixed_address}, {"prefix6", on_prefix6},
	{"fixed-prefix6", on_prefix6}, {"preferred-lifetime", on_preferred},
	{"omapi-port", on_omapi_port}};

/* About dhcpd's process, files and probes, and the details of DNS updates. */
static const char harmless[] =
	" db-time-format ddns-domainname ddns-dual-stack-mixed-mode ddns-guard-id-must-match"
	" ddns-hostname ddns-local-address4 ddns-local-address6 ddns-other-guard-is-dynamic"
	" ddns-rev-domainname ddns-ttl ddns-updates delayed-ack dhcp-cache-threshold"
	" dhcpv6-lease-file-name dhcpv6-pid-file-name do-forward-updates do-reverse-updates"
	" lease-file-name lease-id-format log log-facility log-threshold-high log-threshold-low"
	" max-ack-delay omapi-key pid-file-name ping-cltt-secs ping-timeout ping-timeout-ms"
	" server-duid set update-conflict-detection update-optimization update-static-leases ";

/* Rewrites "ping-check = 1" as "ping-check 1". Reports any other expression, and returns false. */
static bool unwrap_constant(struct dhcpd *dd)
{
	if (!dhcpd_is_token(dd, 1, "="))
		return true;
	/* Such a constant is one byte, and dhcpd ignores a time that does not have four. */
	if (dd->statement.count != 3 || strstr(dhcpd_word(dd, 0), "-time") != NULL ||
		!import_is_among(dd->im, dhcpd_word(dd, 2), " 0 1 ")) {
		dhcpd_left_out(dd,
			"%s: an expression is not supported here; write the value without '='",
			dhcpd_word(dd, 0));
		return false;
	}
	dd->statement.word[1] = dd->statement.word[--dd->statement.count];
	return true;
}

void dhcpd_on_statement(struct dhcpd *dd)
{
	if (dd->is_in_lease_file && !dhcpd_omapi_translate(dd))
		return;
	for (size_t i = 0; i < ARRAY_COUNT(statements); i++) {
		if (dhcpd_is(dd, 0, statements[i].word)) {
			if (statements[i].run == on_boot || unwrap_constant(dd))
				statements[i].run(dd);
			return;
		}
	}
	if (dhcpd_is_among(dd, 0, harmless))
		on_process(dd);
	else if (dhcpd_is(dd, 0, "execute"))
		report_harmless(dd, " has no equivalent");
	else
		dhcpd_left_out(dd, "%.80s has no equivalent", dhcpd_word(dd, 0));
}
