/* Subnets, pools, groups, hosts, and the cluster's settings. */
#include "proto/rule/rule.h"

#include "proto/base/text.h"
#include "proto/msg/msg_circuit.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/bmc.h"
#include "proto/template/template_names.h"
#include "proto/wire/dhcp4_names.h"

#include <stdio.h>
#include <string.h>

#define RULE_IDENTITY_MAX 128 /* bytes of a client identifier, and of a circuit */
#define RULE_EXCLUDES_MAX 256
#define RULE_PATTERNS_MAX 64
#define RULE_PATTERN_MAX  255  /* bytes */
#define RULE_MTU6_MIN     1280 /* RFC 8200 §5 */

#define RULE_WHAT_BYTES (RULE_NAME_MAX + 8)

static bool rule_is_same(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

/* What groups, hosts, subnets, pools and the cluster say alike. A field that a kind has not is 0.
 */
struct rule_level {
	const char *what;
	uint32_t lease_s, lease_min_s, lease_max_s;
	Pxe__Option *const *options;
	size_t option_count;
	const Pxe__Quirks *quirks;
	const char *profile;
	Pxe__ArchProfile *const *profiles;
	size_t profile_count;
	Pxe__Variable *const *vars;
	size_t var_count;
};

#define RULE_LEVEL(object, whose)                                                                  \
	{                                                                                          \
		.what = (whose), .lease_s = (object)->lease_s,                                     \
		.lease_min_s = (object)->lease_min_s, .lease_max_s = (object)->lease_max_s,        \
		.options = (object)->options, .option_count = (object)->n_options,                 \
		.quirks = (object)->quirks, .profile = (object)->profile,                          \
		.profiles = (object)->profiles, .profile_count = (object)->n_profiles,             \
		.vars = (object)->vars, .var_count = (object)->n_vars                              \
	}

static void rule_level(struct rule *rule, const struct rule_level *level)
{
	rule_lease_times(rule_at(rule, "lease_s", 0), level->what, level->lease_s,
		level->lease_min_s, level->lease_max_s);
	rule_options(rule_at(rule, "options", 0), level->what, level->options, level->option_count);
	rule_quirks(rule_at(rule, "quirks", 0), level->what, level->quirks);
	rule_boot(rule, level->what, level->profile, level->profiles, level->profile_count);
	rule_vars(rule_at(rule, "vars", 0), level->what, level->vars, level->var_count);
}

/* At the first level nodes of 0.1.0 carry fields along that they do not know, whatever they say. */
static bool rule_reads_later_fields(const struct rule *rule)
{
	return rule->level != 1;
}

static bool rule_knows_ip6(const struct rule *rule)
{
	return rule->level == 0 || rule->level >= RULE_LEVEL_IP6;
}

/* What came after the first level, whose refusals are stored with words of their own. Fields above
 * the state's level are not checked: older nodes do not read them, and all must reach one verdict. */
static void rule_later_fields(
	struct rule *rule, const char *what, unsigned of, const ProtobufCMessage *message)
{
	const struct field *field = NULL;
	while (rule_reads_later_fields(rule) && (field = field_next(of, field)) != NULL)
		if (field->level > 1 && (rule->level == 0 || field->level <= rule->level))
			rule_field(rule, what, message, field);
}

/* ---- subnets and pools ---- */

static const char *rule_family_name(bool is6)
{
	return is6 ? "IPv6" : "IPv4";
}

/* An option of the other protocol would never be sent. */
static void rule_option_family(
	struct rule *rule, const char *what, bool is6, Pxe__Option *const *options, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (rule_option_is6(options[i]) != is6)
			rule_refuse(rule_at(rule, "options", i),
				"option %u of %s is a %s option, and its addresses are %s: leave it "
				"out",
				options[i]->code, what, is6 ? "DHCPv4" : "DHCPv6",
				rule_family_name(is6));
}

static bool rule_network(struct rule *rule, const Pxe__Subnet *subnet)
{
	rule_at(rule, "network_ip", 0);
	if (!rule_ip(rule, "network", subnet->network_ip))
		return false;
	ipaddr ip = msg_ip_get(subnet->network_ip), network = ip_network(ip, subnet->prefix_len);
	if (ip_is6(ip) &&
		(subnet->prefix_len < RULE_PREFIX6_MIN || subnet->prefix_len > RULE_PREFIX6_MAX))
		return rule_refuse(rule,
			"subnet %s has the prefix length %u: use the /64 of one link, or a longer "
			"prefix up to /%d with a pool",
			subnet->name, subnet->prefix_len, RULE_PREFIX6_MAX);
	if (!ip_is6(ip) && (subnet->prefix_len < 8 || subnet->prefix_len > 30))
		return rule_refuse(rule, "subnet %s has the prefix length %u: use 8 to 30",
			subnet->name, subnet->prefix_len);
	if (ip == network)
		return true;
	return rule_refuse(rule, "network %s of subnet %s has host bits set: did you mean %s?",
		TEXT_CIDR(ip, subnet->prefix_len), subnet->name,
		TEXT_CIDR(network, subnet->prefix_len));
}

static bool rule_gateway(struct rule *rule, const Pxe__Subnet *subnet, ProtobufCBinaryData gateway)
{
	if (msg_subnet_is6(subnet))
		return rule_refuse(rule,
			"IPv6 subnet %s cannot have a gateway: machines learn their routers from "
			"router advertisements",
			subnet->name);
	if (!rule_ip4(rule, "gateway", gateway))
		return false;
	ipaddr first = msg_ip_get(subnet->network_ip), ip = msg_ip_get(gateway);
	ipaddr last = ip_last(first, subnet->prefix_len);
	if (ip > first && ip < last)
		return true;
	if (ip != first && ip != last &&
		rule_has_level(rule, RULE_LEVEL_OTHER_SERVERS, "a gateway outside its subnet"))
		return true;
	return rule_refuse(rule, "gateway %s is not a host address of %s: correct one of them",
		TEXT_IP(ip), TEXT_CIDR(first, subnet->prefix_len));
}

static void rule_gateways(struct rule *rule, const Pxe__Subnet *subnet)
{
	if (subnet->gateway_ip.len > 0)
		rule_gateway(rule_at(rule, "gateway_ip", 0), subnet, subnet->gateway_ip);
	if (subnet->n_more_gateway_ip == 0 ||
		!rule_has_level(rule, RULE_LEVEL_OTHER_SERVERS, "more-gateways"))
		return;
	if (subnet->gateway_ip.len == 0)
		rule_refuse(rule_at(rule, "more_gateway_ip", 0),
			"subnet %s has further gateways but no gateway: set both, or neither",
			subnet->name);
	for (size_t i = 0; i < subnet->n_more_gateway_ip && i < RULE_SERVERS_MAX; i++) {
		ProtobufCBinaryData ip = subnet->more_gateway_ip[i];
		bool is_repeated = rule_is_same(ip, subnet->gateway_ip);
		for (size_t j = 0; j < i; j++)
			is_repeated = is_repeated || rule_is_same(ip, subnet->more_gateway_ip[j]);
		if (rule_gateway(rule_at(rule, "more_gateway_ip", i), subnet, ip) && is_repeated)
			rule_refuse(rule, "gateway %s is given twice: keep one",
				TEXT_IP(msg_ip_get(ip)));
	}
}

static void rule_subnet_interface(struct rule *rule, const Pxe__Subnet *subnet)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	const char *name = subnet->interface;

	if (strlen(name) >= MSG_INTERFACE_BYTES || name[strspn(name, allowed)] != '\0' ||
		name[0] == '.')
		rule_refuse(rule_at(rule, "interface", 0),
			"the interface of subnet %s is not valid: use one name of up to 15 letters, "
			"digits, '-', '_' and '.', such as eth1.30",
			subnet->name);
	else if (subnet->shared_network[0] != '\0')
		rule_refuse(rule_at(rule, "interface", 0),
			"subnet %s has both an interface and a shared network: remove the shared "
			"network, because the subnets of one interface already share a link",
			subnet->name);
}

static void rule_subnet_link(struct rule *rule, const char *what, const Pxe__Subnet *subnet)
{
	if (subnet->dhcp < PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER ||
		subnet->dhcp > PXE__SUBNET_DHCP__SUBNET_DHCP_OFF)
		rule_refuse(rule_at(rule, "dhcp", 0),
			"dhcp mode %d of subnet %s is not known: use on, proxy, off or default",
			(int)subnet->dhcp, subnet->name);
	if (subnet->shared_network[0] != '\0')
		rule_name(rule_at(rule, "shared_network", 0), "shared network",
			subnet->shared_network);
	if (subnet->interface[0] != '\0')
		rule_subnet_interface(rule, subnet);
	rule_field(rule, what, &subnet->base, field_by_json(OF(SUBNET), "mtu"));
}

/* T1 < T2 < the lease (RFC 2131 §4.4.5). */
static void rule_renewal(struct rule *rule, const Pxe__Subnet *subnet)
{
	if (!rule_reads_later_fields(rule))
		return;
	uint32_t last = subnet->rebind_s != 0 ? subnet->rebind_s : subnet->renew_s;
	if (subnet->renew_s != 0 && subnet->rebind_s != 0 && subnet->renew_s >= subnet->rebind_s)
		rule_refuse(rule_at(rule, "renew_s", 0),
			"subnet %s: clients renew after %u s and rebind after %u s: "
			"the first must be less",
			subnet->name, subnet->renew_s, subnet->rebind_s);
	else if (subnet->lease_s != 0 && last >= subnet->lease_s)
		rule_refuse(rule_at(rule, subnet->rebind_s != 0 ? "rebind_s" : "renew_s", 0),
			"subnet %s: clients would %s after %u s, when their lease of %u s has "
			"expired: use a shorter time",
			subnet->name, subnet->rebind_s != 0 ? "rebind" : "renew", last,
			subnet->lease_s);
}

static bool rule_is_own_option(const Pxe__Option *option)
{
	/* Name servers, and both forms of time servers. */
	if (option->space == PXE__OPTION_SPACE__OPTION_DHCP6)
		return option->code == 23 || option->code == 31 || option->code == 56;
	/* 12 is the host's name. */
	return option->space == PXE__OPTION_SPACE__OPTION_DHCP &&
	       (option->code == 12 || field_by_dhcp(OF(SUBNET), option->code) != NULL);
}

static bool rule_no_own_options(struct rule *rule, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; i < subnet->n_options; i++) {
		const Pxe__Option *option = subnet->options[i];
		if (!rule_is_own_option(option) ||
			(rule_option_is6(option) && !rule_knows_ip6(rule)))
			continue;
		return rule_refuse(rule_at(rule, "options", i),
			"option %u of subnet %s is set by the server itself, from the subnet's own "
			"field or the host's name: leave it out",
			option->code, subnet->name);
	}
	return true;
}

static void rule_server_family(struct rule *rule, const char *what, const Pxe__Subnet *subnet,
	const ProtobufCBinaryData *ips, size_t count)
{
	bool is6 = msg_subnet_is6(subnet);
	for (size_t i = 0; i < count; i++)
		if (ip_is6(msg_ip_get(ips[i])) != is6)
			rule_refuse(rule_at(rule, rule->field, i),
				"%s %s cannot be sent to the clients of %s subnet %s: give an %s "
				"address",
				what, TEXT_IP(msg_ip_get(ips[i])), rule_family_name(is6),
				subnet->name, rule_family_name(is6));
}

static void rule_subnet4(struct rule *rule, const Pxe__Subnet *subnet)
{
	const char *field = subnet->dhcpv6 != PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL ? "dhcpv6"
			    : subnet->adverts != PXE__SUBNET_ADVERTS__SUBNET_ADVERTS_AUTO
				    ? "adverts"
				    : NULL;
	if (field != NULL)
		rule_refuse(rule_at(rule, field, 0),
			"%s applies only to IPv6 subnets, and subnet %s is IPv4: leave it out",
			field, subnet->name);
}

static void rule_subnet6(struct rule *rule, const Pxe__Subnet *subnet)
{
	const Pxe__Quirks *quirks = subnet->quirks;
	if (subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_PROXY)
		rule_refuse(rule_at(rule, "dhcp", 0),
			"IPv6 subnet %s cannot use proxy mode: turn dhcpv6 off, and let the other "
			"server send the boot file URL (option 59)",
			subnet->name);
	if (subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS &&
		subnet->prefix_len != RULE_PREFIX6_MIN)
		rule_refuse(rule_at(rule, "dhcpv6", 0),
			"subnet %s cannot be stateless, because SLAAC needs a /64: use stateful",
			subnet->name);
	if (subnet->mtu != 0 && subnet->mtu < RULE_MTU6_MIN)
		rule_refuse(rule_at(rule, "mtu", 0), "mtu %u of IPv6 subnet %s: use at least %d",
			subnet->mtu, subnet->name, RULE_MTU6_MIN);
	if (quirks != NULL && (quirks->overload != PXE__TOGGLE__TOGGLE_UNSET ||
				      quirks->broadcast != PXE__TOGGLE__TOGGLE_UNSET ||
				      quirks->echo_client_id != PXE__TOGGLE__TOGGLE_UNSET))
		rule_refuse(rule_at(rule, "quirks", 0),
			"the quirks overload, broadcast and echo-client-id apply only to DHCPv4, and "
			"subnet %s is IPv6: leave them out",
			subnet->name);
}

/* Settings that make no sense for the subnet's address family. Each value is valid by itself. */
static void rule_subnet_family(struct rule *rule, const char *what, const Pxe__Subnet *subnet)
{
	rule_server_family(
		rule_at(rule, "dns_ip", 0), "DNS server", subnet, subnet->dns_ip, subnet->n_dns_ip);
	rule_server_family(
		rule_at(rule, "ntp_ip", 0), "NTP server", subnet, subnet->ntp_ip, subnet->n_ntp_ip);
	rule_option_family(rule, what, msg_subnet_is6(subnet), subnet->options, subnet->n_options);
	if (msg_subnet_is6(subnet))
		rule_subnet6(rule, subnet);
	else
		rule_subnet4(rule, subnet);
}

bool rule_subnet(struct rule *rule, const void *object)
{
	const Pxe__Subnet *subnet = object;
	size_t before = rule->flaws;
	char what[RULE_WHAT_BYTES];
	if (!rule_name(rule_at(rule, "name", 0), "subnet name", subnet->name))
		return false;
	snprintf(what, sizeof(what), "subnet %s", subnet->name);
	const struct rule_level level = RULE_LEVEL(subnet, what);
	if (rule_network(rule, subnet))
		rule_gateways(rule, subnet);
	rule_ips(rule_at(rule, "dns_ip", 0), "DNS server", subnet->dns_ip, subnet->n_dns_ip,
		RULE_SERVERS_MAX);
	rule_ips(rule_at(rule, "ntp_ip", 0), "NTP server", subnet->ntp_ip, subnet->n_ntp_ip,
		RULE_SERVERS_MAX);
	rule_domain(rule_at(rule, "domain", 0), what, subnet->domain);
	rule_subnet_link(rule, what, subnet);
	rule_later_fields(rule, what, OF(SUBNET), &subnet->base);
	rule_renewal(rule, subnet);
	rule_args(rule_at(rule, "more_args", 0), subnet->more_args);
	rule_no_own_options(rule, subnet);
	rule_level(rule, &level);
	rule_owner(rule_at(rule, "owner", 0), subnet->owner);
	if (rule->flaws == before && rule_knows_ip6(rule))
		rule_subnet_family(rule, what, subnet);
	return rule->flaws == before;
}

static bool rule_range(struct rule *rule, const Pxe__Pool *pool)
{
	rule_at(rule, "first_ip", 0);
	if (!rule_ip(rule, "first address", pool->first_ip) ||
		!rule_ip(rule, "last address", pool->last_ip))
		return false;
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	if (!ip_same_family(first, last))
		return rule_refuse(rule,
			"pool %s begins with %s and ends with %s: use one address "
			"family",
			pool->name, TEXT_IP(first), TEXT_IP(last));
	return first <= last ||
	       rule_refuse(rule, "pool %s begins with %s, after its end %s: swap them", pool->name,
		       TEXT_IP(first), TEXT_IP(last));
}

static bool rule_excludes(struct rule *rule, const Pxe__Pool *pool)
{
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	rule_at(rule, "exclude", 0);
	if (pool->n_exclude > RULE_EXCLUDES_MAX)
		return rule_refuse(rule, "pool %s excludes %zu ranges: use at most %d", pool->name,
			pool->n_exclude, RULE_EXCLUDES_MAX);
	for (size_t i = 0; i < pool->n_exclude; i++) {
		const Pxe__AddressRange *range = pool->exclude[i];
		rule->index = i;
		if (!rule_ip(rule, "first excluded address", range->first_ip) ||
			!rule_ip(rule, "last excluded address", range->last_ip))
			return false;
		ipaddr begin = msg_ip_get(range->first_ip), end = msg_ip_get(range->last_ip);
		if (begin <= end && begin >= first && end <= last)
			continue;
		return rule_refuse(rule, "%s-%s is not a range inside pool %s: it excludes nothing",
			TEXT_IP(begin), TEXT_IP(end), pool->name);
	}
	return true;
}

bool rule_pool(struct rule *rule, const void *object)
{
	const Pxe__Pool *pool = object;
	size_t before = rule->flaws;
	char what[RULE_WHAT_BYTES];
	if (!rule_name(rule_at(rule, "name", 0), "pool name", pool->name) ||
		!rule_name(rule_at(rule, "subnet", 0), "subnet of the pool", pool->subnet))
		return false;
	snprintf(what, sizeof(what), "pool %s", pool->name);
	if (rule_range(rule, pool))
		rule_excludes(rule, pool);
	rule_groups(rule_at(rule, "only", 0), what, pool->only, pool->n_only);
	rule_groups(rule_at(rule, "except", 0), what, pool->except, pool->n_except);
	rule_lease_times(rule_at(rule, "lease_s", 0), what, pool->lease_s, pool->lease_min_s,
		pool->lease_max_s);
	rule_options(rule_at(rule, "options", 0), what, pool->options, pool->n_options);
	rule_owner(rule_at(rule, "owner", 0), pool->owner);
	if (rule->flaws == before)
		rule_option_family(rule, what, ip_is6(msg_ip_get(pool->first_ip)), pool->options,
			pool->n_options);
	return rule->flaws == before;
}

/* ---- groups ---- */

/* A list of globs. */
static bool rule_patterns(
	struct rule *rule, const char *what, const char *group, char *const *patterns, size_t count)
{
	if (count > RULE_PATTERNS_MAX)
		return rule_refuse(rule, "group %s has %zu patterns for the %s: use at most %d",
			group, count, what, RULE_PATTERNS_MAX);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (!rule_text(rule, what, patterns[i], RULE_PATTERN_MAX, false))
			return false;
		if (patterns[i][0] == '\0')
			return rule_refuse(rule,
				"group %s has an empty pattern for the %s: \"*\" matches anything",
				group, what);
	}
	return true;
}

/* Over aa:bb:cc text nothing else can match. */
static bool rule_hex_patterns(
	struct rule *rule, const char *what, const char *group, char *const *patterns, size_t count)
{
	if (!rule_patterns(rule, what, group, patterns, count))
		return false;
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (strspn(patterns[i], "0123456789abcdefABCDEF:*?") != strlen(patterns[i]))
			return rule_refuse(rule,
				"group %s: \"%s\" cannot match any %s: write it as aa:bb:cc, with "
				"* and ?",
				group, patterns[i], what);
	}
	return true;
}

static bool rule_match_archs(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	rule_at(rule, "match.arch", 0);
	if (!rule_patterns(rule, "architecture", group->name, match->arch, match->n_arch))
		return false;
	for (size_t i = 0; i < match->n_arch; i++) {
		rule->index = i;
		if (strpbrk(match->arch[i], "*?") == NULL && dhcp4_arch_parse(match->arch[i]) < 0)
			return rule_refuse(rule,
				"group %s: architecture \"%s\" is not known: use bios, uefi-x64, "
				"uefi-arm64, ... or its number",
				group->name, match->arch[i]);
	}
	return true;
}

static bool rule_match_uuids(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	rule_at(rule, "match.uuid", 0);
	if (match->n_uuid > RULE_PATTERNS_MAX)
		return rule_refuse(rule, "group %s has %zu uuids: use at most %d", group->name,
			match->n_uuid, RULE_PATTERNS_MAX);
	for (size_t i = 0; i < match->n_uuid; i++) {
		rule->index = i;
		if (match->uuid[i].len != 16)
			return rule_refuse(rule, "group %s: a uuid has %zu bytes, not 16",
				group->name, match->uuid[i].len);
	}
	return true;
}

static void rule_match_hardware(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	char name[64];

	if (!rule_patterns(rule_at(rule, "match.hardware", 0), "hardware", group->name,
		    match->hardware, match->n_hardware))
		return;
	for (size_t i = 0; i < match->n_hardware; i++) {
		const char *condition = match->hardware[i];

		snprintf(name, sizeof name, "hw.%.*s", (int)strcspn(condition, "="), condition);
		if (strchr(condition, '=') == NULL || !template_name_is_known(name))
			rule_refuse(rule_at(rule, "match.hardware", i),
				"group %s: \"%.60s\" is not FACT=PATTERN with a fact such as vendor, model, "
				"serial, memory_gib, disks or switch",
				group->name, condition);
	}
}

static void rule_match(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	const char *name = group->name;
	if (match == NULL)
		return;
	if (match->known < PXE__KNOWN__KNOWN_ANY || match->known > PXE__KNOWN__KNOWN_NO)
		rule_refuse(rule_at(rule, "match.known", 0),
			"group %s: known must be yes, no or unset", name);
	rule_match_uuids(rule, group);
	rule_match_archs(rule, group);
	rule_match_hardware(rule, group);
	rule_hex_patterns(rule_at(rule, "match.mac", 0), rule_wording(rule, "MAC address"), name,
		match->mac, match->n_mac);
	rule_hex_patterns(rule_at(rule, "match.client_id", 0), "client identifier", name,
		match->client_id, match->n_client_id);
	rule_patterns(rule_at(rule, "match.vendor_class", 0), "vendor class", name,
		match->vendor_class, match->n_vendor_class);
	rule_patterns(rule_at(rule, "match.user_class", 0), "user class", name, match->user_class,
		match->n_user_class);
	rule_patterns(
		rule_at(rule, "match.subnet", 0), "subnet", name, match->subnet, match->n_subnet);
	rule_patterns(rule_at(rule, "match.circuit_id", 0), "circuit", name, match->circuit_id,
		match->n_circuit_id);
	rule_patterns(rule_at(rule, "match.remote_id", 0), "remote id", name, match->remote_id,
		match->n_remote_id);
}

/* The cluster does not store these DHCP options, so it could not enforce the lock. */
static void rule_group_lock(struct rule *rule, const Pxe__Group *group)
{
	const Pxe__Match *match = group->match;
	if (group->locked && match != NULL &&
		match->n_user_class + match->n_client_id + match->n_circuit_id +
				match->n_remote_id >
			0)
		rule_refuse(rule_at(rule, "locked", 0),
			"group %s cannot be locked, because it matches by user class, client identifier "
			"or relay information: lock a group that its hosts name",
			group->name);
}

bool rule_group(struct rule *rule, const void *object)
{
	const Pxe__Group *group = object;
	size_t before = rule->flaws;
	char what[RULE_WHAT_BYTES];
	if (!rule_name(rule_at(rule, "name", 0), "group name", group->name))
		return false;
	snprintf(what, sizeof(what), "group %s", group->name);
	const struct rule_level level = RULE_LEVEL(group, what);
	rule_match(rule, group);
	rule_group_lock(rule, group);
	rule_args(rule_at(rule, "more_args", 0), group->more_args);
	rule_level(rule, &level);
	rule_owner(rule_at(rule, "owner", 0), group->owner);
	return rule->flaws == before;
}

/* ---- hosts ---- */

static bool rule_is_filled(ProtobufCBinaryData data, uint8_t byte)
{
	for (size_t i = 0; i < data.len; i++)
		if (data.data[i] != byte)
			return false;
	return true;
}

static bool rule_mac(struct rule *rule, const Pxe__Host *host, size_t index)
{
	char text[TEXT_HWADDR_BYTES];
	ProtobufCBinaryData mac = host->mac[index];
	if (mac.len == 0 || mac.len > 16)
		return rule_refuse(
			rule, "a mac of host %s has %zu bytes: give 1 to 16", host->name, mac.len);
	text_hwaddr_format(mac.data, mac.len, text);
	if (rule_is_filled(mac, 0) || (mac.len == 6 && (mac.data[0] & 1) != 0))
		return rule_refuse(rule, "mac %s of host %s cannot identify a machine: %s", text,
			host->name,
			(mac.data[0] & 1) != 0 ? "it is a group address" : "it is zero");
	for (size_t i = 0; i < index; i++) {
		if (rule_is_same(host->mac[i], mac))
			return rule_refuse(rule, "mac %s is given twice for host %s: keep one",
				text, host->name);
	}
	return true;
}

static bool rule_ids(struct rule *rule, const Pxe__Host *host, const char *what,
	const ProtobufCBinaryData *ids, size_t count)
{
	if (count > RULE_MACS_MAX)
		return rule_refuse(rule, "host %s has %zu values for %s: use at most %d",
			host->name, count, what, RULE_MACS_MAX);
	for (size_t i = 0; i < count; i++) {
		rule->index = i;
		if (ids[i].len == 0 || ids[i].len > RULE_IDENTITY_MAX)
			return rule_refuse(rule, "a %s of host %s has %zu bytes: give 1 to %d",
				what, host->name, ids[i].len, RULE_IDENTITY_MAX);
		for (size_t j = 0; j < i; j++) {
			if (rule_is_same(ids[j], ids[i]))
				return rule_refuse(rule,
					"a %s is given twice for host %s: keep one", what,
					host->name);
		}
	}
	return true;
}

static void rule_remote_ids(struct rule *rule, const Pxe__Host *host)
{
	if (host->n_remote_id > 0 && host->n_circuit_id == 0)
		rule_refuse(rule,
			"host %s has a remote id, which names only a switch: set its circuit, too",
			host->name);
	if (host->n_remote_id > RULE_REMOTE_IDS_MAX)
		rule_refuse(rule, "host %s has %zu remote ids: use at most %d", host->name,
			host->n_remote_id, RULE_REMOTE_IDS_MAX);
	if (!rule_ids(rule, host, "remote id", host->remote_id, host->n_remote_id))
		return;
	for (size_t i = 0; i < host->n_remote_id; i++)
		for (size_t k = 0; k < host->n_circuit_id; k++)
			if (host->remote_id[i].len + host->circuit_id[k].len > MSG_CIRCUIT_IDS_MAX)
				rule_refuse(rule,
					"a circuit and a remote id of host %s are too long: use at most "
					"%d bytes for both",
					host->name, MSG_CIRCUIT_IDS_MAX);
}

static void rule_identity(struct rule *rule, const Pxe__Host *host)
{
	if (host->n_mac == 0 && host->uuid.len == 0 && host->n_client_id == 0 &&
		host->n_circuit_id == 0)
		rule_refuse(rule_at(rule, NULL, 0),
			"host %s has no mac, uuid, client id or circuit: set one, so that its "
			"machine can be identified",
			host->name);
	if (host->n_mac > RULE_MACS_MAX)
		rule_refuse(rule_at(rule, "mac", 0), "host %s has %zu macs: use at most %d",
			host->name, host->n_mac, RULE_MACS_MAX);
	for (size_t i = 0; i < host->n_mac && i < RULE_MACS_MAX; i++)
		rule_mac(rule_at(rule, "mac", i), host, i);
	rule_ids(rule_at(rule, "client_id", 0), host, "client id", host->client_id,
		host->n_client_id);
	rule_ids(rule_at(rule, "circuit_id", 0), host, "circuit", host->circuit_id,
		host->n_circuit_id);
	rule_remote_ids(rule_at(rule, "remote_id", 0), host);
	if (host->uuid.len != 0 && (host->uuid.len != 16 || rule_is_filled(host->uuid, 0) ||
					   rule_is_filled(host->uuid, 0xff)))
		rule_refuse(rule_at(rule, "uuid", 0),
			"the uuid of host %s cannot identify a machine: use 16 bytes that are not "
			"all 00 or ff",
			host->name);
}

/* Scripts read Host.ip, and expect the IPv4 address there. */
static void rule_ip4_first(struct rule *rule, const Pxe__Host *host)
{
	for (size_t i = 0; ip_is6(msg_ip_get(host->ip)) && i < host->n_more_ip; i++)
		if (!ip_is6(msg_ip_get(host->more_ip[i])))
			rule_refuse(rule_at(rule, "more_ip", i),
				"host %s lists %s after an IPv6 address: list IPv4 addresses first",
				host->name, TEXT_IP(msg_ip_get(host->more_ip[i])));
}

static void rule_reservations(struct rule *rule, const Pxe__Host *host)
{
	size_t count = host->n_more_ip + 1, before = rule->flaws;
	if (host->ip.len != 0)
		rule_ip(rule_at(rule, "ip", 0), "reserved address", host->ip);
	rule_at(rule, "more_ip", 0);
	if (count > RULE_IPS_MAX)
		rule_refuse(rule, "host %s reserves %zu addresses: use at most %d", host->name,
			count, RULE_IPS_MAX);
	else
		rule_ips(
			rule, "reserved address", host->more_ip, host->n_more_ip, RULE_IPS_MAX - 1);
	if (rule->flaws == before)
		rule_ip4_first(rule, host);
}

static void rule_bmc(struct rule *rule, const Pxe__Host *host)
{
	struct bmc bmc = {.ip6 = 0};
	const char *flaw = rule_reads_later_fields(rule) ? bmc_parse(host->bmc, &bmc) : NULL;
	if (bmc.ip6 != 0 && !rule_has_level(rule, RULE_LEVEL_IP6, "a BMC with an IPv6 address"))
		flaw = "has an IPv6 address: upgrade all nodes, then run pxectl cluster upgrade";
	if (flaw != NULL)
		rule_refuse(rule_at(rule, "bmc", 0), "bmc of host %s %s", host->name, flaw);
}

bool rule_host(struct rule *rule, const void *object)
{
	const Pxe__Host *host = object;
	size_t before = rule->flaws;
	char what[RULE_WHAT_BYTES];
	if (!rule_name(rule_at(rule, "name", 0), "host name", host->name))
		return false;
	snprintf(what, sizeof(what), "host %s", host->name);
	const struct rule_level level = RULE_LEVEL(host, what);
	rule_identity(rule, host);
	rule_reservations(rule, host);
	if (host->hostname[0] != '\0')
		rule_name(rule_at(rule, "hostname", 0), "hostname", host->hostname);
	rule_bmc(rule, host);
	rule_groups(rule_at(rule, "groups", 0), what, host->groups, host->n_groups);
	rule_args(rule_at(rule, "more_args", 0), host->more_args);
	rule_level(rule, &level);
	rule_owner(rule_at(rule, "owner", 0), host->owner);
	return rule->flaws == before;
}

/* ---- settings ---- */

static bool rule_service(struct rule *rule, const Pxe__Settings *settings)
{
	rule_at(rule, "service_ip", 0);
	if (settings->n_service_ip > RULE_SERVICE_MAX)
		return rule_refuse(rule, "%zu service addresses: use at most %d",
			settings->n_service_ip, RULE_SERVICE_MAX);
	for (size_t i = 0; i < settings->n_service_ip; i++) {
		rule->index = i;
		if (!rule_ip(rule, "service address", settings->service_ip[i]))
			return false;
		for (size_t j = 0; j < i; j++) {
			if (rule_is_same(settings->service_ip[i], settings->service_ip[j]))
				return rule_refuse(rule, "service address %s is given twice",
					TEXT_IP(msg_ip_get(settings->service_ip[i])));
		}
	}
	return true;
}

/* The nodes take less than operators are let to write: of old, any time but none. */
static void rule_setting_time(
	struct rule *rule, const Pxe__Settings *settings, const char *json, const char *what)
{
	const uint32_t *value = field_at(&settings->base, json, NULL);
	rule_seconds(
		rule_at(rule, json, 0), what, *value, 1, field_by_json(OF(SETTINGS), json)->max);
}

static void rule_dhcp(struct rule *rule, const Pxe__Settings *settings)
{
	if (settings->dhcp != PXE__DHCP_MODE__DHCP_OFF &&
		settings->dhcp != PXE__DHCP_MODE__DHCP_ON &&
		settings->dhcp != PXE__DHCP_MODE__DHCP_PROXY)
		rule_refuse(rule_at(rule, "dhcp", 0),
			"dhcp mode %d is not known: use on, proxy or off", (int)settings->dhcp);
	if (settings->known_percent > RULE_PERCENT_MAX)
		rule_refuse(rule_at(rule, "known_percent", 0),
			"%u %% kept for declared hosts: use at most %d", settings->known_percent,
			RULE_PERCENT_MAX);
	if (settings->reserve_percent > RULE_PERCENT_MAX)
		rule_refuse(rule_at(rule, "reserve_percent", 0),
			"reserve is %u %% of the free addresses: use 1 to %d, or 0 for the default",
			settings->reserve_percent, RULE_PERCENT_MAX);
	rule_setting_time(rule, settings, "mclt_s", "mclt");
	rule_setting_time(rule, settings, "offer_s", "offer time");
	rule_setting_time(rule, settings, "decline_s", "decline time");
}

static const char *rule_port_user(const Pxe__Settings *settings, uint32_t port)
{
	if (port == (settings->api_port != 0 ? settings->api_port : DEFAULT_API_PORT))
		return "the HTTP API";
	if (port >= 7440 && port <= DEFAULT_API_PORT)
		return "the nodes and pxectl (7440 to 7443)";
	return port == 80 ? "HTTP" : port == 111 || port == 2049 ? "NFS" : NULL;
}

/* The API may have port 443 for as long as HTTPS for machines is off. */
static void rule_https_port(struct rule *rule, const Pxe__Settings *settings)
{
	uint32_t port = settings->https_port != 0 ? settings->https_port : DEFAULT_HTTPS_PORT;
	const char *user = rule_port_user(settings, port);
	if (rule->level != 0 && rule->level < RULE_LEVEL_TRUST)
		return;
	if (user != NULL &&
		(settings->https_port != 0 || toggle_is_on(settings->https, DEFAULT_HTTPS)))
		rule_refuse(rule_at(rule, "https_port", 0),
			"https-port %u is used by %s: choose another port", port, user);
}

static void rule_builtin_menu(struct rule *rule, const Pxe__Settings *settings)
{
	const char *name = settings->menu_default;

	if (rule->level != 0 && rule->level < RULE_LEVEL_MENU)
		return;
	if (rule_is_builtin_profile(name) && strcmp(name, "local") != 0)
		rule_refuse(rule_at(rule, "menu_default", 0),
			"menu-default %s is not an item of the menu: use local or a profile", name);
}

bool rule_settings(struct rule *rule, const void *object)
{
	const Pxe__Settings *settings = object;
	static const char what[] = "the cluster";
	const struct rule_level level = RULE_LEVEL(settings, what);
	size_t before = rule->flaws;
	rule_name(rule_at(rule, "cluster", 0), "cluster name", settings->cluster);
	if (settings->server_ip.len != 0)
		rule_ip4(rule_at(rule, "server_ip", 0), "server address", settings->server_ip);
	rule_service(rule, settings);
	rule_dhcp(rule, settings);
	if (settings->syslog < PXE__TOGGLE__TOGGLE_UNSET ||
		settings->syslog > PXE__TOGGLE__TOGGLE_YES)
		rule_refuse(rule_at(rule, "syslog", 0), "syslog is neither yes, no nor default");
	rule_later_fields(rule, what, OF(SETTINGS), &settings->base);
	rule_https_port(rule, settings);
	rule_builtin_menu(rule, settings);
	rule_ips(rule_at(rule, "dns_ip", 0), "DNS server", settings->dns_ip, settings->n_dns_ip,
		RULE_SERVERS_MAX);
	rule_domain(rule_at(rule, "domain", 0), what, settings->domain);
	rule_loaders(rule_at(rule, "loaders", 0), NULL, settings->loaders, settings->n_loaders);
	rule_level(rule, &level);
	return rule->flaws == before;
}
