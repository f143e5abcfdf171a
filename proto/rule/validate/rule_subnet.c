/* Validates subnets and pools. */
#include "proto/rule/validate/rule_object.h"

#include "proto/base/text.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_ip.h"

#include <stdio.h>
#include <string.h>

#define RULE_EXCLUDES_MAX 256
#define RULE_MTU6_MIN     1280 /* RFC 8200 §5 */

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
	if (ip != first && ip != last)
		return true;
	return rule_refuse(rule, "gateway %s is not a host address of %s: correct one of them",
		TEXT_IP(ip), TEXT_CIDR(first, subnet->prefix_len));
}

static void rule_gateways(struct rule *rule, const Pxe__Subnet *subnet)
{
	if (subnet->gateway_ip.len > 0)
		rule_gateway(rule_at(rule, "gateway_ip", 0), subnet, subnet->gateway_ip);
	if (subnet->n_more_gateway_ip == 0)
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

static bool rule_card_name(
	struct rule *rule, const Pxe__Subnet *subnet, const char *field, const char *name)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";

	return (strlen(name) < MSG_INTERFACE_BYTES && name[strspn(name, allowed)] == '\0' &&
		       name[0] != '.') ||
	       rule_refuse(rule_at(rule, field, 0),
		       "the %s of subnet %s is not valid: use one name of up to 15 letters, "
		       "digits, '-', '_' and '.', such as eth1.30",
		       field, subnet->name);
}

static void rule_subnet_interface(struct rule *rule, const Pxe__Subnet *subnet)
{
	if (!rule_card_name(rule, subnet, "interface", subnet->interface))
		return;
	if (subnet->shared_network[0] != '\0')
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
	if (subnet->device[0] != '\0' && rule_card_name(rule, subnet, "device", subnet->device) &&
		(subnet->vlan != 0 || subnet->interface[0] != '\0' ||
			subnet->shared_network[0] != '\0'))
		rule_refuse(rule_at(rule, "device", 0),
			"subnet %s has a device, so it is a link of its own on which no machine boots: "
			"remove its vlan, interface and shared network",
			subnet->name);
	rule_field(rule, what, &subnet->base, field_by_json(OF(SUBNET), "mtu"));
}

/* T1 < T2 < the lease (RFC 2131 §4.4.5). */
static void rule_renewal(struct rule *rule, const Pxe__Subnet *subnet)
{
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
		if (!rule_is_own_option(option))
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
	rule_plain_fields(rule, what, OF(SUBNET), &subnet->base);
	rule_renewal(rule, subnet);
	rule_args(rule_at(rule, "more_args", 0), subnet->more_args);
	rule_no_own_options(rule, subnet);
	rule_level(rule, &level);
	rule_owner(rule_at(rule, "owner", 0), subnet->owner);
	if (rule->flaws == before)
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
