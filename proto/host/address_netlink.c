#include "proto/host/address_netlink.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"

#include <assert.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if_addr.h>
#include <linux/ipv6.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/time.h>

#define NETLINK_BUFFER_BYTES 32768 /* what the kernel fills one message of a dump up to */
#define NETLINK_ANSWER_S     1     /* it answers at once, or never */
#define ROUTE_PROTOCOL       80    /* not assigned in rt_protos */
#define ROUTE_METRIC                                                                               \
	4096 /* behind the kernel's 256, and the 1024 of static and advertised routes */

struct address_netlink {
	struct mnl_socket *socket;
	char interface[IF_NAMESIZE];
	unsigned interface_index;
	unsigned port, sequence;
	_Alignas(struct nlmsghdr) uint8_t buffer[NETLINK_BUFFER_BYTES];
};

int address_netlink_socket(int bus, struct mnl_socket **ret_socket)
{
	const struct timeval answer = {.tv_sec = NETLINK_ANSWER_S};
	struct mnl_socket *socket = mnl_socket_open2(bus, SOCK_CLOEXEC);
	if (socket == NULL)
		return -errno;
	if (mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) == 0 &&
		setsockopt(mnl_socket_get_fd(socket), SOL_SOCKET, SO_RCVTIMEO, &answer,
			sizeof answer) == 0) {
		*ret_socket = socket;
		return 0;
	}
	int error = errno;
	mnl_socket_close(socket);
	return -error;
}

int address_netlink_open(const char *interface, struct address_netlink **ret_netlink)
{
	assert(interface != NULL && ret_netlink != NULL);
	struct mnl_socket *socket = NULL;
	unsigned index = if_nametoindex(interface);
	int result = index == 0 ? -ENODEV : address_netlink_socket(NETLINK_ROUTE, &socket);
	if (result < 0)
		return result;
	struct address_netlink *netlink = mem_calloc(1, sizeof *netlink);
	snprintf(netlink->interface, sizeof netlink->interface, "%s", interface);
	netlink->interface_index = index;
	netlink->socket = socket;
	netlink->port = mnl_socket_get_portid(socket);
	*ret_netlink = netlink;
	return 0;
}

void address_netlink_close(struct address_netlink *netlink)
{
	if (netlink == NULL)
		return;
	mnl_socket_close(netlink->socket);
	free(netlink);
}

static struct nlmsghdr *begin(struct address_netlink *netlink, uint16_t type, uint16_t flags)
{
	struct nlmsghdr *message = mnl_nlmsg_put_header(netlink->buffer);
	message->nlmsg_type = type;
	message->nlmsg_flags = (uint16_t)(NLM_F_REQUEST | flags);
	message->nlmsg_seq = ++netlink->sequence;
	return message;
}

/* Send, and read until the kernel says that this is all. An answer to an earlier request whose
 * answer came too late is passed over. */
static int ask(
	struct address_netlink *netlink, const struct nlmsghdr *message, mnl_cb_t visit, void *ctx)
{
	if (mnl_socket_sendto(netlink->socket, message, message->nlmsg_len) < 0)
		return -errno;
	for (;;) {
		ssize_t bytes = mnl_socket_recvfrom(
			netlink->socket, netlink->buffer, sizeof netlink->buffer);
		if (bytes < 0 && errno == EINTR)
			continue;
		if (bytes < 0)
			return errno == EAGAIN ? -ETIMEDOUT : -errno;
		int result = mnl_cb_run(netlink->buffer, (size_t)bytes, netlink->sequence,
			netlink->port, visit, ctx);
		if (result < 0 && errno == EPROTO) /* another sequence number */
			continue;
		if (result <= 0)
			return result < 0 ? -errno : 0;
	}
}

static void put_ip(struct nlmsghdr *message, uint16_t type, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	mnl_attr_put(message, type, ip_write(ip, bytes), bytes);
}

/* ---- addresses */

struct each {
	unsigned interface_index;
	void (*visit)(void *ctx, const struct address_found *found);
	void *ctx;
};

/* IFA_ADDRESS is that of the peer if there is an IFA_LOCAL. */
static int on_address_attribute(const struct nlattr *attribute, void *data)
{
	ipaddr *ip = data;
	uint16_t type = mnl_attr_get_type(attribute);
	if (type == IFA_LOCAL || (type == IFA_ADDRESS && *ip == 0))
		*ip = ip_read(mnl_attr_get_payload(attribute), mnl_attr_get_payload_len(attribute));
	return MNL_CB_OK;
}

static int on_address(const struct nlmsghdr *message, void *data)
{
	const struct each *each = data;
	const struct ifaddrmsg *address = mnl_nlmsg_get_payload(message);
	struct address_found found = {0};
	if (message->nlmsg_type != RTM_NEWADDR ||
		(address->ifa_family != AF_INET && address->ifa_family != AF_INET6))
		return MNL_CB_OK;
	found.prefix_bits = address->ifa_prefixlen;
	found.interface_index = address->ifa_index;
	found.is_here = address->ifa_index == each->interface_index;
	if (address->ifa_family == AF_INET6) {
		found.is_tentative =
			(address->ifa_flags & (IFA_F_TENTATIVE | IFA_F_DADFAILED)) != 0;
		found.is_transient =
			(address->ifa_flags & (IFA_F_TEMPORARY | IFA_F_DEPRECATED)) != 0;
	}
	found.is_dynamic = (address->ifa_flags & IFA_F_PERMANENT) == 0;
	if (mnl_attr_parse(message, sizeof *address, on_address_attribute, &found.ip) >= 0 &&
		found.ip != 0)
		each->visit(each->ctx, &found);
	return MNL_CB_OK;
}

int address_netlink_each(struct address_netlink *netlink,
	void (*visit)(void *ctx, const struct address_found *found), void *ctx)
{
	assert(netlink != NULL && visit != NULL);
	struct each each = {netlink->interface_index, visit, ctx};
	struct nlmsghdr *message = begin(netlink, RTM_GETADDR, NLM_F_DUMP);
	struct ifaddrmsg *any = mnl_nlmsg_put_extra_header(message, sizeof *any);
	any->ifa_family = AF_UNSPEC;
	return ask(netlink, message, on_address, &each);
}

static struct nlmsghdr *begin_address(
	struct address_netlink *netlink, uint16_t type, uint16_t flags, ipaddr ip)
{
	struct nlmsghdr *message = begin(netlink, type, (uint16_t)(NLM_F_ACK | flags));
	struct ifaddrmsg *address = mnl_nlmsg_put_extra_header(message, sizeof *address);
	*address = (struct ifaddrmsg){.ifa_family = (uint8_t)net_family(ip),
		.ifa_prefixlen = (uint8_t)ip_bits(ip),
		.ifa_scope = RT_SCOPE_UNIVERSE,
		.ifa_index = netlink->interface_index};
	put_ip(message, IFA_LOCAL, ip);
	put_ip(message, IFA_ADDRESS, ip);
	return message;
}

static void on_present(void *ctx, const struct address_found *found)
{
	*(struct address_found *)ctx = *found;
}

/* An interface has an IPv6 address only once, whatever the prefix length, so NLM_F_REPLACE would
 * change one that an operator has configured. 0: it may be put; 1: the interface has it by other
 * means; or negative errno. */
static int prepare_ip6(struct address_netlink *netlink, ipaddr ip)
{
	struct address_found found = {0};
	struct each each = {netlink->interface_index, on_present, &found};
	int result = ask(netlink, begin_address(netlink, RTM_GETADDR, 0, ip), on_address, &each);
	if (result < 0)
		return result == -EADDRNOTAVAIL ? 0 : result;
	if (found.prefix_bits != ip_bits(ip))
		return found.is_tentative ? -EADDRINUSE : 1;
	return found.is_tentative ? address_netlink_remove(netlink, ip) : 0;
}

int address_netlink_put(struct address_netlink *netlink, ipaddr ip, unsigned lifetime_s)
{
	assert(netlink != NULL && ip != 0 && lifetime_s > 0);
	bool is6 = ip_is6(ip);
	int result = is6 ? prepare_ip6(netlink, ip) : 0;
	if (result != 0)
		return result < 0 ? result : 0;
	const struct ifa_cacheinfo life = {
		.ifa_prefered = is6 ? 0 : lifetime_s, .ifa_valid = lifetime_s};
	struct nlmsghdr *message =
		begin_address(netlink, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, ip);
	mnl_attr_put_u32(message, IFA_FLAGS, IFA_F_NOPREFIXROUTE | (is6 ? IFA_F_NODAD : 0));
	mnl_attr_put(message, IFA_CACHEINFO, sizeof life, &life);
	return ask(netlink, message, NULL, NULL);
}

int address_netlink_remove(struct address_netlink *netlink, ipaddr ip)
{
	assert(netlink != NULL);
	int result = ask(netlink, begin_address(netlink, RTM_DELADDR, 0, ip), NULL, NULL);
	return result == -EADDRNOTAVAIL || result == -ENODEV ? 0 : result;
}

/* ---- routes */

static struct nlmsghdr *begin_route(struct address_netlink *netlink, uint16_t type, uint16_t flags,
	ipaddr network, unsigned prefix_bits)
{
	assert(netlink != NULL && prefix_bits <= ip_bits(network));
	struct nlmsghdr *message = begin(netlink, type, (uint16_t)(NLM_F_ACK | flags));
	struct rtmsg *route = mnl_nlmsg_put_extra_header(message, sizeof *route);
	*route = (struct rtmsg){
		.rtm_family = (uint8_t)net_family(network), .rtm_dst_len = (uint8_t)prefix_bits};
	put_ip(message, RTA_DST, network);
	if (type != RTM_GETROUTE) {
		route->rtm_table = RT_TABLE_MAIN;
		route->rtm_protocol = ROUTE_PROTOCOL;
		route->rtm_type = RTN_UNICAST;
		mnl_attr_put_u32(message, RTA_OIF, netlink->interface_index);
		mnl_attr_put_u32(message, RTA_PRIORITY, ROUTE_METRIC);
	}
	return message;
}

/* Without NLM_F_EXCL and NLM_F_REPLACE, the kernel renews the lifetime of an equal route, and
 * returns EEXIST. */
int address_netlink_put_route(
	struct address_netlink *netlink, ipaddr network, unsigned prefix_bits, unsigned lifetime_s)
{
	struct nlmsghdr *message =
		begin_route(netlink, RTM_NEWROUTE, NLM_F_CREATE, network, prefix_bits);
	mnl_attr_put_u32(message, RTA_EXPIRES, lifetime_s);
	int result = ask(netlink, message, NULL, NULL);
	return result == -EEXIST ? 0 : result;
}

int address_netlink_remove_route(
	struct address_netlink *netlink, ipaddr network, unsigned prefix_bits)
{
	int result = ask(
		netlink, begin_route(netlink, RTM_DELROUTE, 0, network, prefix_bits), NULL, NULL);
	return result == -ESRCH ? 0 : result;
}

static struct nlmsghdr *begin_lookup(struct address_netlink *netlink, ipaddr from, ipaddr to)
{
	struct nlmsghdr *message = begin_route(netlink, RTM_GETROUTE, 0, to, ip_bits(to));
	struct rtmsg *route = mnl_nlmsg_get_payload(message);
	if (from != 0) {
		route->rtm_src_len = (uint8_t)ip_bits(from);
		put_ip(message, RTA_SRC, from);
	}
	return message;
}

static int on_route(const struct nlmsghdr *message, void *ret_is_unicast)
{
	const struct rtmsg *route = mnl_nlmsg_get_payload(message);
	*(bool *)ret_is_unicast = route->rtm_type == RTN_UNICAST;
	return MNL_CB_OK;
}

enum address_path address_netlink_path(struct address_netlink *netlink, ipaddr own_ip, ipaddr ip)
{
	bool is_unicast = false;
	int result = ask(netlink, begin_lookup(netlink, own_ip, ip), on_route, &is_unicast);
	/* The errors are those of no route, and of the route types unreachable, prohibit and blackhole. */
	if (result == -ENETUNREACH || result == -EHOSTUNREACH || result == -EACCES ||
		result == -EINVAL)
		return ADDRESS_PATH_NO_ROUTE;
	if (!is_unicast || own_ip == 0 || ip_is6(ip))
		return ADDRESS_PATH_OPEN;
	struct nlmsghdr *message = begin_lookup(netlink, ip, own_ip);
	mnl_attr_put_u32(message, RTA_IIF, netlink->interface_index);
	result = ask(netlink, message, NULL, NULL);
	return result == -EXDEV || result == -EINVAL ? ADDRESS_PATH_FILTERED : ADDRESS_PATH_OPEN;
}

/* ---- the link */

/* NULL if the attributes in `payload` have none of this type. */
static const struct nlattr *find_attribute(const void *payload, size_t bytes, uint16_t type)
{
	const uint8_t *end = (const uint8_t *)payload + bytes;
	for (const struct nlattr *attribute = payload;
		mnl_attr_ok(attribute, (int)(end - (const uint8_t *)attribute));
		attribute = mnl_attr_next(attribute))
		if (mnl_attr_get_type(attribute) == type)
			return attribute;
	return NULL;
}

static int on_link_settings(const struct nlmsghdr *message, void *data)
{
	static const uint16_t path[] = {IFLA_AF_SPEC, AF_INET6, IFLA_INET6_CONF};
	const uint8_t *payload = mnl_nlmsg_get_payload_offset(message, sizeof(struct ifinfomsg));
	size_t bytes = mnl_nlmsg_get_payload_len(message) - sizeof(struct ifinfomsg);
	int32_t is_disabled = 1;
	for (size_t i = 0; i < ARRAY_COUNT(path); i++) {
		const struct nlattr *attribute = find_attribute(payload, bytes, path[i]);
		if (attribute == NULL)
			return MNL_CB_OK;
		payload = mnl_attr_get_payload(attribute);
		bytes = mnl_attr_get_payload_len(attribute);
	}
	if (bytes / sizeof is_disabled > DEVCONF_DISABLE_IPV6)
		memcpy(&is_disabled, payload + DEVCONF_DISABLE_IPV6 * sizeof is_disabled,
			sizeof is_disabled);
	*(bool *)data = is_disabled == 0;
	return MNL_CB_OK;
}

/* The unit hides /proc/sys from the daemon. */
int address_netlink_has_ip6(struct address_netlink *netlink)
{
	assert(netlink != NULL);
	bool has_ip6 = false;
	struct nlmsghdr *message = begin(netlink, RTM_GETLINK, NLM_F_ACK);
	struct ifinfomsg *link = mnl_nlmsg_put_extra_header(message, sizeof *link);
	link->ifi_index = (int)netlink->interface_index;
	mnl_attr_put_u32(message, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
	int result = ask(netlink, message, on_link_settings, &has_ip6);
	return result < 0 ? result : has_ip6;
}

static int on_link_usage(const struct nlmsghdr *message, void *data)
{
	const void *payload = mnl_nlmsg_get_payload_offset(message, sizeof(struct ifinfomsg));
	const size_t bytes = mnl_nlmsg_get_payload_len(message) - sizeof(struct ifinfomsg);
	const size_t sent_at = offsetof(struct rtnl_link_stats64, tx_bytes);
	const struct nlattr *stats = find_attribute(payload, bytes, IFLA_STATS64);
	const struct nlattr *info = find_attribute(payload, bytes, IFLA_LINKINFO);
	const struct nlattr *master =
		info == NULL ? NULL
			     : find_attribute(mnl_attr_get_payload(info),
				       mnl_attr_get_payload_len(info), IFLA_INFO_SLAVE_KIND);
	struct address_usage *usage = data;
	if (stats != NULL && mnl_attr_get_payload_len(stats) >= sent_at + sizeof usage->sent_bytes)
		memcpy(&usage->sent_bytes, (const uint8_t *)mnl_attr_get_payload(stats) + sent_at,
			sizeof usage->sent_bytes);
	usage->is_enslaved = master != NULL && strcmp(mnl_attr_get_str(master), "vrf") != 0;
	return MNL_CB_OK;
}

int address_netlink_usage(struct address_netlink *netlink, struct address_usage *ret_usage)
{
	struct nlmsghdr *message = begin(netlink, RTM_GETLINK, NLM_F_ACK);
	struct ifinfomsg *link = mnl_nlmsg_put_extra_header(message, sizeof *link);
	link->ifi_index = (int)netlink->interface_index;
	return ask(netlink, message, on_link_usage, ret_usage);
}

/* Asked many times a second, so not by rtnetlink: that waits for whoever configures any interface
 * of the machine, and a card that starts anew takes long. */
int address_netlink_link(struct address_netlink *netlink, struct address_link *ret_link)
{
	assert(netlink != NULL && ret_link != NULL);
	int fd = mnl_socket_get_fd(netlink->socket);
	struct ifreq request = {0};
	struct address_link link = {0};
	snprintf(request.ifr_name, sizeof request.ifr_name, "%s", netlink->interface);
	if (ioctl(fd, SIOCGIFINDEX, &request) < 0)
		return -errno;
	link.index = request.ifr_ifindex;
	if (ioctl(fd, SIOCGIFFLAGS, &request) < 0)
		return -errno;
	link.is_up = (request.ifr_flags & IFF_UP) != 0 && (request.ifr_flags & IFF_RUNNING) != 0;
	if (ioctl(fd, SIOCGIFMTU, &request) < 0)
		return -errno;
	link.mtu = (unsigned)request.ifr_mtu;
	if (ioctl(fd, SIOCGIFHWADDR, &request) < 0)
		return -errno;
	link.has_mac = request.ifr_hwaddr.sa_family == ARPHRD_ETHER;
	if (link.has_mac)
		memcpy(link.mac, request.ifr_hwaddr.sa_data, sizeof link.mac);
	netlink->interface_index = (unsigned)link.index;
	*ret_link = link;
	return 0;
}

/* ---- neighbours */

struct neighbour {
	ipaddr ip;
	bool has_mac;
	uint8_t mac[6];
};

static int on_neighbour(const struct nlmsghdr *message, void *data)
{
	const void *payload = mnl_nlmsg_get_payload_offset(message, sizeof(struct ndmsg));
	const size_t bytes = mnl_nlmsg_get_payload_len(message) - sizeof(struct ndmsg);
	const struct nlattr *ip = find_attribute(payload, bytes, NDA_DST),
			    *mac = find_attribute(payload, bytes, NDA_LLADDR);
	struct neighbour *wanted = data;

	if (ip == NULL || mac == NULL || mnl_attr_get_payload_len(mac) != sizeof wanted->mac ||
		ip_read(mnl_attr_get_payload(ip), mnl_attr_get_payload_len(ip)) != wanted->ip)
		return MNL_CB_OK;
	wanted->has_mac = true;
	memcpy(wanted->mac, mnl_attr_get_payload(mac), sizeof wanted->mac);
	return MNL_CB_STOP;
}

bool address_netlink_neighbour(ipaddr ip, uint8_t ret_mac[6])
{
	struct address_netlink *netlink = mem_calloc(1, sizeof *netlink);
	struct neighbour wanted = {.ip = ip};

	if (address_netlink_socket(NETLINK_ROUTE, &netlink->socket) == 0) {
		struct nlmsghdr *message = begin(netlink, RTM_GETNEIGH, NLM_F_DUMP);
		struct ndmsg *table = mnl_nlmsg_put_extra_header(message, sizeof *table);

		table->ndm_family = (uint8_t)net_family(ip);
		(void)ask(netlink, message, on_neighbour, &wanted);
		mnl_socket_close(netlink->socket);
	}
	free(netlink);
	memcpy(ret_mac, wanted.mac, sizeof wanted.mac);
	return wanted.has_mac;
}
