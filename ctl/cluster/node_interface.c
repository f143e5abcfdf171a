#include "ctl/cluster/node_interface.h"

#include "proto/base/net.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <string.h>
#include <unistd.h>

/* After netinet/in.h, with which it conflicts otherwise. */
#include <linux/in6.h>

struct choice {
	const char *wanted_name; /* NULL: any */
	ipaddr wanted_ip;        /* 0: any */
	bool wants_ip6;
	char name[IF_NAMESIZE];
	ipaddr ip;
	unsigned count; /* addresses that fit */
	bool exists;
	char known[512]; /* "eth0 (10.20.0.11), lo (127.0.0.1)" */
};

/* Other nodes can connect to neither link-local nor loopback IPv6 addresses. */
static bool is_candidate(ipaddr ip)
{
	return ip != 0 && (!ip_is6(ip) || !(ip_is_link_local(ip) || ip_is_loopback(ip)));
}

static void look_at(struct choice *choice, const struct ifaddrs *entry)
{
	struct strbuf known = strbuf_resume(choice->known, sizeof choice->known);
	ipaddr ip = entry->ifa_addr == NULL ? 0 : net_address_ip(entry->ifa_addr);
	bool name_fits =
		choice->wanted_name == NULL || strcmp(entry->ifa_name, choice->wanted_name) == 0;

	choice->exists = choice->exists || name_fits;
	if (!is_candidate(ip))
		return;
	strbuf_item(&known, ", ", "%s (%s)", entry->ifa_name, TEXT_IP(ip));
	if (name_fits && ip_is6(ip) == choice->wants_ip6 &&
		(choice->wanted_ip == 0 || choice->wanted_ip == ip)) {
		choice->count++;
		choice->ip = ip;
		snprintf(choice->name, sizeof choice->name, "%s", entry->ifa_name);
	}
}

static void look_at_all(struct choice *choice, const struct ifaddrs *all, bool wants_ip6)
{
	choice->wants_ip6 = wants_ip6;
	choice->known[0] = '\0';
	for (const struct ifaddrs *entry = all; entry != NULL; entry = entry->ifa_next)
		look_at(choice, entry);
}

ipaddr node_interface_towards(ipaddr ip)
{
	const int public = IPV6_PREFER_SRC_PUBLIC; /* a temporary address expires (RFC 8981) */
	union net_address to = net_address(ip, 9), own = {.v6 = {0}};
	socklen_t bytes = sizeof own;
	int fd = socket(net_family(ip), SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return 0;
	if (ip_is6(ip))
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &public, sizeof public);
	bool has_route = connect(fd, &to.any, net_address_bytes(&to)) == 0 &&
			 getsockname(fd, &own.any, &bytes) == 0;

	close(fd);
	return has_route && is_candidate(net_address_ip(&own.any)) ? net_address_ip(&own.any) : 0;
}

static int explain_choice(
	const struct ctl *ctl, const struct choice *choice, const char *address, ipaddr towards)
{
	const char *name = choice->wanted_name;

	if (!choice->exists && name != NULL) {
		return ctl_fail(ctl, CTL_USAGE, "there is no interface '%s'; this host has: %s",
			name, choice->known);
	}
	if (choice->count == 0 && address != NULL) {
		return ctl_fail(ctl, CTL_USAGE,
			"no interface%s%s has the address %s; this host has: %s",
			name != NULL ? " " : "", name != NULL ? name : "", address, choice->known);
	}
	if (name == NULL) {
		return ctl_fail(ctl, CTL_USAGE,
			"cannot choose an interface; name one with --interface. This host has: %s",
			choice->known);
	}
	if (choice->count == 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"interface %s has no %s; give it one first (ip address add)", name,
			towards == 0      ? "IPv4 address and no global IPv6 address"
			: ip_is6(towards) ? "global IPv6 address, and the cluster's nodes use IPv6"
					  : "IPv4 address, and the cluster's nodes use IPv4");
	}
	return ctl_fail(ctl, CTL_USAGE,
		"interface %s has %u addresses; choose one with --address (%s)", name,
		choice->count, choice->known);
}

int node_interface_find(const struct ctl *ctl, const char *name, const char *address,
	ipaddr towards, struct node_conf *conf)
{
	struct choice choice = {.wanted_name = name};
	struct ifaddrs *all;

	if (address != NULL &&
		(text_ip_parse(address, &choice.wanted_ip) != 0 ||
			(choice.wanted_ip != 0 && !is_candidate(choice.wanted_ip)))) {
		return ctl_fail_field(ctl, "address", CTL_USAGE,
			"--address '%s': write an IPv4 address, such as 10.20.0.11, or a global IPv6 "
			"address",
			address);
	}
	if (name == NULL && address == NULL)
		choice.wanted_ip = node_interface_towards(towards);
	if (name == NULL && choice.wanted_ip == 0 && towards != 0) {
		return ctl_fail(ctl, CTL_USAGE,
			"the cluster's nodes use IPv%d, and this host has no route to %s; give it an "
			"address in their network first (ip address add)",
			ip_is6(towards) ? 6 : 4, TEXT_IP(towards));
	}
	if (getifaddrs(&all) != 0) {
		return ctl_fail(ctl, CTL_REFUSED, "cannot list the network interfaces: %s",
			strerror(errno));
	}
	ipaddr example = choice.wanted_ip != 0 ? choice.wanted_ip : towards;

	look_at_all(&choice, all, ip_is6(example));
	if (choice.count == 0 && example == 0)
		look_at_all(&choice, all, true);
	freeifaddrs(all);
	if (choice.count != 1)
		return explain_choice(ctl, &choice, address, towards);
	snprintf(conf->interface, sizeof conf->interface, "%s", choice.name);
	conf->serve_ip = choice.ip;
	return CTL_OK;
}

bool node_interface_mac(const char *name, uint8_t ret_mac[6])
{
	struct ifaddrs *all;
	struct sockaddr_ll link = {0};

	if (getifaddrs(&all) != 0)
		return false;
	for (const struct ifaddrs *at = all; at != NULL; at = at->ifa_next)
		if (at->ifa_addr != NULL && at->ifa_addr->sa_family == AF_PACKET &&
			strcmp(at->ifa_name, name) == 0)
			memcpy(&link, at->ifa_addr, sizeof link);
	freeifaddrs(all);
	memcpy(ret_mac, link.sll_addr, 6);
	return link.sll_halen == 6;
}
