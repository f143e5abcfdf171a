#include "node/service_ip/address_netlink.h"
#include "proto/base/mem.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/time.h>

#define NETLINK_BUFFER_BYTES 32768 /* what the kernel fills one message of a dump up to */
#define NETLINK_ANSWER_S     1     /* it answers at once, or never */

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

/* ---- addresses */

static struct nlmsghdr *begin_address(
	struct address_netlink *netlink, uint16_t type, uint16_t flags, ipaddr ip)
{
	struct nlmsghdr *message = begin(netlink, type, (uint16_t)(NLM_F_ACK | flags));
	struct ifaddrmsg *address = mnl_nlmsg_put_extra_header(message, sizeof *address);
	*address = (struct ifaddrmsg){.ifa_family = AF_INET,
		.ifa_prefixlen = 32,
		.ifa_scope = RT_SCOPE_UNIVERSE,
		.ifa_index = netlink->interface_index};
	mnl_attr_put_u32(message, IFA_LOCAL, htonl(ip_v4(ip)));
	mnl_attr_put_u32(message, IFA_ADDRESS, htonl(ip_v4(ip)));
	return message;
}

int address_netlink_put(struct address_netlink *netlink, ipaddr ip, unsigned lifetime_s)
{
	assert(netlink != NULL && ip != 0 && lifetime_s > 0);
	const struct ifa_cacheinfo life = {.ifa_prefered = lifetime_s, .ifa_valid = lifetime_s};
	struct nlmsghdr *message =
		begin_address(netlink, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, ip);
	mnl_attr_put_u32(message, IFA_FLAGS, IFA_F_NOPREFIXROUTE);
	mnl_attr_put(message, IFA_CACHEINFO, sizeof life, &life);
	return ask(netlink, message, NULL, NULL);
}

int address_netlink_remove(struct address_netlink *netlink, ipaddr ip)
{
	assert(netlink != NULL);
	int result = ask(netlink, begin_address(netlink, RTM_DELADDR, 0, ip), NULL, NULL);
	return result == -EADDRNOTAVAIL || result == -ENODEV ? 0 : result;
}

struct each {
	unsigned interface_index;
	void (*visit)(void *ctx, const struct address_found *found);
	void *ctx;
};

static int on_address_attribute(const struct nlattr *attribute, void *data)
{
	ipaddr *ip = data;
	if (mnl_attr_get_type(attribute) == IFA_LOCAL && mnl_attr_get_payload_len(attribute) == 4)
		*ip = ntohl(mnl_attr_get_u32(attribute));
	return MNL_CB_OK;
}

static int on_address(const struct nlmsghdr *message, void *data)
{
	const struct each *each = data;
	const struct ifaddrmsg *address = mnl_nlmsg_get_payload(message);
	struct address_found found = {0};
	if (message->nlmsg_type != RTM_NEWADDR || address->ifa_family != AF_INET)
		return MNL_CB_OK;
	found.prefix_bits = address->ifa_prefixlen;
	found.is_here = address->ifa_index == each->interface_index;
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
	any->ifa_family = AF_INET;
	return ask(netlink, message, on_address, &each);
}

/* ---- the link */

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
	if (ioctl(fd, SIOCGIFHWADDR, &request) < 0)
		return -errno;
	link.has_mac = request.ifr_hwaddr.sa_family == ARPHRD_ETHER;
	if (link.has_mac)
		memcpy(link.mac, request.ifr_hwaddr.sa_data, sizeof link.mac);
	netlink->interface_index = (unsigned)link.index;
	*ret_link = link;
	return 0;
}
