/* dnsmasq's directives. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include "ctl/import/common/import_boot.h"
#include "proto/base/array.h"
#include "proto/base/text.h"

#include <string.h>

#define OF_PROCESS "directives about dnsmasq's own process and interfaces ignored"

typedef void on_line(struct dnsmasq *dn, const struct dnsmasq_line *line);

/* Lines may name tags that lines below them set: so their order alone does not do. */
enum pass {
	PASS_SERVER, /* dnsmasq itself */
	PASS_RANGES,
	PASS_TAGS,    /* hosts and others that set them */
	PASS_TAG_IF,  /* tags made of these */
	PASS_OPTIONS, /* and dhcp-boot, which pxe-service overrides */
	PASS_REST,
	PASSES
};

struct dnsmasq_directive {
	const char *key;
	on_line *run;
	enum pass pass;
	const char *text;  /* what those below say */
	enum old_key said; /* by on_tags() */
	enum { FOR_IP4, FOR_BOTH, FOR_IP6 } family;
};

/* --- for machines with tags --- */

/* KEY=TAG,TAG with or without "tag:" in front; KEY alone: all machines. */
static void on_tags(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct dnsmasq_tags tags = {.text = ""};

	for (size_t i = 0; i < line->count; i++)
		dnsmasq_add_tag(dn, line->words[i], &tags);
	dnsmasq_once(dn, line, line->key, &tags);
	if (tags.is_of_range)
		dnsmasq_left_out(dn, line,
			"%s: dnsmasq does not apply the tag of a dhcp-range to this directive",
			line->key);
	else
		old_say_number(dn->old, dn->old->global, line->at, tags.when, line->directive->said,
			line->directive->said == OLD_OVERLOAD ? 0 : 1);
}

static void on_reply_delay(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	struct dnsmasq_tags tags = dnsmasq_tags(dn, line);
	uint64_t seconds;

	if (line->count != tags.count + 1 ||
		text_u64_parse(line->words[tags.count], 3600, &seconds) != 0)
		dnsmasq_left_out(dn, line, "dhcp-reply-delay: expected a number of seconds");
	else
		old_say_number(dn->old, dn->old->global, line->at, tags.when, OLD_REPLY_DELAY,
			(uint32_t)seconds * 1000);
	dnsmasq_once(dn, line, line->key, &tags);
}

/* --- dnsmasq itself --- */

static void on_interface(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	for (size_t i = 0; i < line->count; i++)
		if (strcmp(line->words[i], "lo") != 0)
			old_add_name(dn->old, &dn->interfaces, line->words[i]);
	import_ignore(dn->im, OF_PROCESS);
}

static void on_listen_address(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	uint32_t ip;

	for (size_t i = 0; i < line->count && dn->own_count < DNSMASQ_OWN_MAX; i++)
		if (text_ip4_parse(line->words[i], &ip) == 0 && ip >> 24 != 127) {
			dn->own_ip[dn->own_count++] = ip;
			old_add_name(dn->old, &dn->old->own, line->words[i]);
		}
	import_ignore(dn->im, OF_PROCESS);
}

static void on_port(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dn->no_dns = line->count != 1 || strcmp(line->words[0], "53") != 0;
	import_ignore(dn->im, OF_PROCESS);
}

static void on_enable_tftp(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dn->old->has_no_tftp = false;
	if (import_boot_has_directory(dn->im, dn->old->tftp_root))
		import_boot_need_image(dn->im, line->at, dn->old->tftp_root);
	else
		dn->old->tftp_at = line->at;
	dnsmasq_note(dn, line, "enable-tftp: the cluster does this %s",
		line->count > 0 ? "on all of its networks" : "by default");
}

static void on_ignore_clid(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dn->ignores_client_id = true;
	dnsmasq_note(dn, line, "dhcp-ignore-clid: the cluster does this by default");
}

static void on_dns(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	if (dn->first_dns == NULL)
		dn->first_dns = line;
	import_ignore(dn->im, "DNS options ignored");
}

static void on_no_ping(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	(void)line;
	yaml_set_plain(import_tree(dn->im), import_cluster(dn->im), "probe", "false");
}

static void on_tftp_root(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	if (line->count != 1 || line->words[0][0] == '\0') {
		dnsmasq_left_out(dn, line,
			"tftp-root for a single interface is not supported. Push the "
			"directory as an image, and use it in the profiles of that interface's subnet");
		return;
	}
	dn->old->tftp_root = line->words[0];
	dn->tftp_root = line;
}

/* --- the rest --- */

static bool is_domain6(const struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	return line->count > 1 && import_ip6(dn->im, import_copy(dn->im, line->words[1],
							     strcspn(line->words[1], "/"))) != 0;
}

/* A subnet's domain: would also be sent as a search list, which dnsmasq did not do. */
static void on_domain6(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	if (is_domain6(dn, line) || (line->count == 1 && dn->old->first[OLD_SUBNET] != NULL))
		dnsmasq_left_out(dn, line,
			"domain: DHCPv6 clients got it as a part of their name (option 39). To keep that, "
			"set domain: on the IPv6 subnets, which also send it as a search list");
}

/* domain=NAME[,SUBNET|FIRST,LAST]: dnsmasq tells it unless a dhcp-option says another. */
static void on_domain(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	const struct import_option option = {.code = 15};
	struct import_bytes bytes = {.size = 0};
	const struct old_scope *subnet = NULL;
	uint32_t ip;
	unsigned prefix = 0;

	if (dn->old->is_ip6 || is_domain6(dn, line)) {
		on_domain6(dn, line);
		return;
	}
	if (line->count > 1 && (text_cidr4_parse(line->words[1], &ip, &prefix) == 0 ||
				       text_ip4_parse(line->words[1], &ip) == 0))
		subnet = old_subnet_of(dn->old, ip);
	if (line->count == 0 || line->words[0][0] == '\0' || line->words[0][0] == '#') {
		dnsmasq_left_out(dn, line, "domain: expected a domain name");
	} else if (line->count > 1 && subnet == NULL) {
		dnsmasq_left_out(dn, line, "domain: no dhcp-range covers these addresses");
	} else {
		if (subnet != NULL &&
			(strchr(line->words[1], '/') == NULL || prefix > subnet->prefix)) {
			old_mark_unevaluated(
				dn->old, line->at, "the domain is for only a part of a subnet");
			old_look(dn->old, dn->old->global, line->at,
				"this domain was for some addresses of a subnet; here all of the subnet "
				"gets it. If that matters, set domain-name in a pool's options");
		}
		bytes.size = strnlen(line->words[0], 255);
		memcpy(bytes.data, line->words[0], bytes.size);
		if (line->count == 1)
			dnsmasq_once(dn, line, "option 15", &(struct dnsmasq_tags){.text = ""});
		old_say_own(dn->old, dn->old->global, line->at,
			subnet == NULL ? NULL : old_inside(dn->old, subnet), &option, &bytes);
	}
}

static void on_leases(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dnsmasq_note(dn, line, "import its leases with: pxectl lease import --from dnsmasq %s",
		line->count > 0 ? line->words[0] : "FILE");
}

/* --- all of them --- */

static void on_left_out(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dnsmasq_left_out(dn, line, "%.80s%s", line->key, line->directive->text);
	if (import_is_among(dn->im, line->key,
		    " bootp-dynamic dhcp-luascript dhcp-script dhcp-sequential-ip ra-param"
		    " tftp-mtu tftp-no-blocksize tftp-port-range tftp-single-port "))
		import_mark_harmless(dn->im);
}

static void on_ignored(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	import_ignore(dn->im, line->directive->text);
}

static void on_note(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dnsmasq_note(dn, line, "%s%s", line->key, line->directive->text);
}

static void on_tftp_lowercase(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dn->old->tftp_lowers_case = true;
	on_note(dn, line);
}

static void on_tftp_secure(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dn->old->tftp_needs_owner = true;
	on_note(dn, line);
}

static void on_user(struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	dn->old->tftp_user = line->count == 1 ? line->words[0] : NULL;
	import_ignore(dn->im, OF_PROCESS);
}

static const struct dnsmasq_directive directives[] = {
	{"interface", on_interface, .pass = PASS_SERVER},
	{"except-interface", dnsmasq_on_unserved, .pass = PASS_REST, .family = FOR_BOTH},
	{"no-dhcp-interface", dnsmasq_on_unserved, .pass = PASS_REST, .family = FOR_BOTH},
	{"no-dhcpv4-interface", dnsmasq_on_unserved, .pass = PASS_REST, .family = FOR_IP4},
	{"no-dhcpv6-interface", dnsmasq_on_unserved, .pass = PASS_REST, .family = FOR_IP6},
	{"listen-address", on_listen_address, .pass = PASS_SERVER},
	{"port", on_port, .pass = PASS_SERVER},
	{"tftp-root", on_tftp_root, .pass = PASS_SERVER},
	{"dhcp-range", dnsmasq_on_range, .pass = PASS_RANGES, .family = FOR_BOTH},
	{"dhcp-match", dnsmasq_on_match, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-mac", dnsmasq_on_class, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-vendorclass", dnsmasq_on_class, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-userclass", dnsmasq_on_class, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-circuitid", dnsmasq_on_class, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-remoteid", dnsmasq_on_class, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-subscrid", dnsmasq_on_class, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-name-match", dnsmasq_on_class, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"dhcp-host", dnsmasq_on_host, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"shared-network", on_left_out, .pass = PASS_REST,
		.text = ": set shared_network: NAME on the subnets of the link"},
	{"domain", on_domain, .pass = PASS_TAGS, .family = FOR_BOTH},
	{"tag-if", dnsmasq_on_tag_if, .pass = PASS_TAG_IF, .family = FOR_BOTH},
	{"dhcp-option", dnsmasq_on_option, .pass = PASS_OPTIONS, .family = FOR_BOTH},
	{"dhcp-option-force", dnsmasq_on_option, .pass = PASS_OPTIONS, .family = FOR_BOTH},
	{"dhcp-option-pxe", dnsmasq_on_option, .pass = PASS_OPTIONS, .family = FOR_BOTH},
	{"dhcp-boot", dnsmasq_on_boot, .pass = PASS_OPTIONS},
	{"pxe-service", dnsmasq_on_pxe_service, .pass = PASS_REST},
	{"pxe-prompt", dnsmasq_on_pxe_prompt, .pass = PASS_REST},
	{"dhcp-ignore", on_tags, .pass = PASS_REST, .said = OLD_SILENT, .family = FOR_BOTH},
	{"dhcp-broadcast", on_tags, .pass = PASS_REST, .said = OLD_BROADCAST},
	{"dhcp-rapid-commit", on_tags, .pass = PASS_REST, .said = OLD_RAPID_COMMIT},
	{"dhcp-no-override", on_tags, .pass = PASS_REST, .said = OLD_OVERLOAD},
	{"dhcp-reply-delay", on_reply_delay, .pass = PASS_REST},
	{"no-ping", on_no_ping, .pass = PASS_REST},
	{"dhcp-leasefile", on_leases, .pass = PASS_REST},
	{"dhcp-authoritative", on_note, .pass = PASS_REST,
		.text = ": the cluster does this by default"},
	{"dhcp-ignore-clid", on_ignore_clid, .pass = PASS_SERVER},
	{"enable-tftp", on_enable_tftp, .pass = PASS_REST},
	{"tftp-no-fail", on_note, .pass = PASS_REST, .text = ": the cluster does this by default"},
	{"user", on_user, .pass = PASS_REST},
	{"tftp-lowercase", on_tftp_lowercase, .pass = PASS_REST,
		.text = ": the cluster ignores the letter case if only one file matches"},
	{"tftp-secure", on_tftp_secure, .pass = PASS_REST,
		.text = ": the cluster serves every file of the image, whoever owned it"},
	{"tftp-unique-root", on_left_out, .pass = PASS_REST,
		.text = ": push each machine's directory as an image, and use it in that host's profile"},
	{"enable-ra", dnsmasq_on_enable_ra, .pass = PASS_REST, .family = FOR_IP6},
	{"ra-param", on_left_out, .pass = PASS_REST,
		.text = ": the interval and lifetime of advertisements are fixed; for the MTU, set mtu: on the subnet"},
	{"dhcp-duid", on_note, .pass = PASS_REST, .text = ": the cluster has its own DUID"},
};

/* With a blank around each. */
static const char dns_keys[] =
	" add-cpe-id add-mac add-subnet addn-hosts address alias all-servers auth-peer"
	" auth-sec-servers auth-server auth-soa auth-ttl auth-zone bogus-nxdomain bogus-priv"
	" caa-record cache-rr cache-size clear-on-reload cname connmark-allowlist"
	" connmark-allowlist-enable dhcp-client-update dhcp-fqdn dhcp-ignore-names"
	" dhcp-ttl dns-forward-max dns-loop-detect dns-rr dnssec"
	" dnssec-check-unsigned dnssec-debug dnssec-limits dnssec-no-timecheck"
	" dnssec-timestamp domain-needed dumpfile dumpmask dynamic-host edns-packet-max"
	" expand-hosts fast-dns-retry filter-A filter-AAAA filter-rr filterwin2k host-record"
	" hostsdir ignore-address interface-name ipset local local-service local-ttl"
	" localise-queries localmx log-queries max-cache-ttl max-port max-tcp-connections"
	" max-ttl min-cache-ttl min-port mx-host mx-target naptr-record neg-ttl nftset"
	" no-0x20-encode no-hosts no-ident no-negcache no-poll no-resolv no-round-robin"
	" port-limit proxy-dnssec ptr-record query-port rebind-domain-ok rebind-localhost-ok"
	" resolv-file rev-server selfmx server servers-file srv-host stop-dns-rebind"
	" strict-order strip-mac strip-subnet synth-domain trust-anchor txt-record umbrella"
	" use-stale-cache ";

static const char server_keys[] =
	" bind-dynamic bind-interfaces conntrack dhcp-lease-max"
	" dhcp-scriptuser enable-dbus enable-ubus group keep-in-foreground"
	" leasefile-ro log-async log-debug log-dhcp log-facility no-daemon"
	" pid-file quiet-dhcp"
	" quiet-dhcp6 quiet-ra quiet-tftp script-arp script-on-renewal tftp-max ";

static const struct dnsmasq_directive *directive_of(struct import *im, const char *key)
{
	static const struct dnsmasq_directive others[] = {{"", on_dns, .pass = PASS_REST},
		{"", on_ignored, .pass = PASS_REST, .text = OF_PROCESS},
		{"", on_left_out, .pass = PASS_REST, .text = " has no equivalent"}};

	for (size_t i = 0; i < ARRAY_COUNT(directives); i++)
		if (strcmp(directives[i].key, key) == 0)
			return &directives[i];
	return &others[import_is_among(im, key, dns_keys)      ? 0
		       : import_is_among(im, key, server_keys) ? 1
							       : 2];
}

static void run_pass(struct dnsmasq *dn, enum pass pass)
{
	for (size_t i = 0; i < dn->line_count && !old_is_too_large(dn->old); i++)
		if (dn->lines[i]->directive->pass == pass &&
			dn->lines[i]->directive->family != (dn->old->is_ip6 ? FOR_IP4 : FOR_IP6))
			dn->lines[i]->directive->run(dn, dn->lines[i]);
	if (pass == PASS_RANGES)
		dnsmasq_end_ranges(dn);
	if (pass == PASS_OPTIONS) {
		dnsmasq_tell_itself(dn);
		dnsmasq_end_options(dn);
	}
}

static void end_all(struct dnsmasq *dn, struct import_at start)
{
	dnsmasq_end_menus(dn);
	if (dn->tftp_root != NULL && dn->old->has_no_tftp)
		dnsmasq_note(dn, dn->tftp_root,
			"tftp-root had no effect without enable-tftp; the directory is imported only "
			"if a boot file needs it");
	dnsmasq_check_ranges(dn);
	dnsmasq_move_private_values(dn->old);
	if (dn->first_dns != NULL && !dn->no_dns) {
		dnsmasq_left_out(dn, dn->first_dns,
			"%s and other DNS options: the cluster is not a DNS server. If clients "
			"use dnsmasq for DNS, run it with these options on every node, and set "
			"hosts_file: true; see pxectl help dns status",
			dn->first_dns->key);
		import_mark_harmless(dn->im);
	}
	if (!dn->ignores_client_id && dn->old->first[OLD_POOL] != NULL)
		old_remark_identity(dn->old, IMPORT_NOTE, start);
}

static bool is_of_ip6(const struct dnsmasq *dn, const struct dnsmasq_line *line)
{
	on_line *run = line->directive->run;

	for (size_t i = 0; i < line->count && line->directive->family == FOR_BOTH; i++)
		if (dnsmasq_is_option6(line->words[i]) ||
			(run == dnsmasq_on_host && line->words[i][0] == '[') ||
			(run == dnsmasq_on_range && import_ip6(dn->im, line->words[i]) != 0))
			return true;
	return run == dnsmasq_on_enable_ra;
}

/* Reads the lines of `dn` again, if any of them is about IPv6. */
static void read_ip6(const struct dnsmasq *dn, struct import_at start)
{
	size_t at = 0;

	while (at < dn->line_count && !is_of_ip6(dn, dn->lines[at]))
		at++;
	if (at == dn->line_count)
		return;
	struct old *old = old_ip6(dn->old);
	struct dnsmasq six = {.im = old->im,
		.old = old,
		.lines = dn->lines,
		.line_count = dn->line_count,
		.interfaces = dn->interfaces,
		.own_count = dn->own_count,
		.no_dns = dn->no_dns,
		.lease_s = DNSMASQ_LEASE6_S};

	dnsmasq_set(&six, start, DNSMASQ_KNOWN, old_known(old));
	old_say_number(old, old->global, start, NULL, OLD_LEASE, six.lease_s);
	old_say_number(old, old->global, start, NULL, OLD_RAPID_COMMIT, 1);
	for (enum pass pass = PASS_SERVER; pass < PASSES; pass++)
		run_pass(&six, pass);
	dnsmasq_check_ranges(&six);
	free(six.options);
}

struct old *dnsmasq_old(
	struct import *im, const struct import_source *sources, size_t count, int *ret_result)
{
	static const struct old_rules rules = {.of_options = {0, 0, 1, 2, 3, 0, 4},
		.of_boot = {[OLD_HOST] = 1},
		.conditions_win = true,
		.known = OLD_KNOWN_BY_ADDRESS,
		.client_id_wins = true,
		.echoes_vendor_class = true,
		.links_are_implicit = true,
		.name_option_wins = true};
	const struct import_at start = {count > 0 ? sources[0].path : "", 0};
	struct dnsmasq dn = {
		.im = im, .old = old_new(im, "dnsmasq", &rules), .lease_s = DNSMASQ_LEASE_S};

	dnsmasq_set(&dn, start, DNSMASQ_KNOWN, old_known(dn.old));
	dn.old->has_no_tftp = true;
	*ret_result = dnsmasq_read(&dn, sources, count);
	old_say_number(dn.old, dn.old->global, start, NULL, OLD_LEASE, DNSMASQ_LEASE_S);
	for (size_t i = 0; i < dn.line_count; i++) {
		dn.lines[i]->directive = directive_of(im, dn.lines[i]->key);
		dn.has_boot_line |= dn.lines[i]->directive->run == dnsmasq_on_boot;
	}
	for (enum pass pass = PASS_SERVER; pass < PASSES; pass++)
		run_pass(&dn, pass);
	end_all(&dn, start);
	read_ip6(&dn, start);
	for (size_t i = 0; i < dn.line_count; i++) {
		on_line *run = dn.lines[i]->directive->run;
		if (run == dnsmasq_on_match || run == dnsmasq_on_class || run == dnsmasq_on_tag_if)
			dnsmasq_note_unused(&dn, dn.lines[i]);
	}
	free(dn.lines);
	free(dn.options);
	free(dn.services);
	return dn.old;
}

int import_dnsmasq(struct import *im, const struct import_source *sources, size_t count)
{
	int error;
	const int result = old_site(dnsmasq_old(im, sources, count, &error));

	return error != 0 ? error : result;
}
