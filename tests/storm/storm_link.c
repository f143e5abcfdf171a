#include "tests/storm/storm_link.h"

#include "proto/wire/packet/udp4.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_addr.h>
#include <linux/if_packet.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define LINK_QUEUE_BYTES (16 << 20)
#define LINK_BATCH       256 /* packets in one turn */

struct storm_link {
	struct storm_link_config config;
	uv_poll_t poll;
	int packet_fd, netlink_fd;
	int index; /* of the interface */
	uint16_t identification;
	struct dhcp4_message message;
	uint8_t buffer[2048];
};

/* IPv4, UDP, to port 68. */
static int set_filter(int fd)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 9),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 17, 0, 4),
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, DHCP4_CLIENT_PORT, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 65535),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog program = {.len = sizeof code / sizeof code[0], .filter = code};

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

static void on_frame6(struct storm_link *link, size_t size)
{
	struct udp6_datagram datagram;
	struct dhcp6_message message;

	if (size > ETH_HLEN &&
		udp6_decode(link->buffer + ETH_HLEN, size - ETH_HLEN, false, &datagram) == IP6_OK &&
		datagram.flow.destination_port == DHCP6_CLIENT_PORT &&
		dhcp6_decode(datagram.payload, datagram.payload_bytes, &message) == DHCP6_OK)
		link->config.on_message6(link->config.ctx, &message);
}

static void on_packet(uv_poll_t *poll, int status, int events)
{
	struct storm_link *link = poll->data;
	struct sockaddr_ll from;
	socklen_t from_bytes;
	struct udp4_datagram datagram;

	(void)status;
	(void)events;
	for (unsigned i = 0; i < LINK_BATCH; i++) {
		from_bytes = sizeof from;
		ssize_t size = recvfrom(link->packet_fd, link->buffer, sizeof link->buffer,
			MSG_DONTWAIT, (struct sockaddr *)&from, &from_bytes);
		if (size < 0)
			return;
		if (link->config.on_message6 != NULL)
			on_frame6(link, (size_t)size);
		else if (from.sll_pkttype != PACKET_OUTGOING &&
			 udp4_decode(link->buffer, (size_t)size, false, &datagram) == UDP4_OK &&
			 dhcp4_decode(datagram.payload, datagram.payload_bytes, &link->message) ==
				 DHCP4_OK)
			link->config.on_message(link->config.ctx, &link->message);
	}
}

static int open_sockets(struct storm_link *link)
{
	bool is6 = link->config.on_message6 != NULL;
	struct sockaddr_ll own = {.sll_family = AF_PACKET,
		.sll_protocol = htons(is6 ? ETH_P_IPV6 : ETH_P_IP),
		.sll_ifindex = link->index};
	int queue_bytes = LINK_QUEUE_BYTES;

	link->packet_fd = socket(AF_PACKET, (is6 ? SOCK_RAW : SOCK_DGRAM) | SOCK_CLOEXEC, 0);
	link->netlink_fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	if (link->packet_fd < 0 || link->netlink_fd < 0)
		return -errno;
	if ((!is6 && set_filter(link->packet_fd) != 0) ||
		setsockopt(link->packet_fd, SOL_SOCKET, SO_RCVBUFFORCE, &queue_bytes,
			sizeof queue_bytes) != 0 ||
		bind(link->packet_fd, (struct sockaddr *)&own, sizeof own) != 0)
		return -errno;
	return 0;
}

static void close_sockets(struct storm_link *link)
{
	if (link->packet_fd >= 0)
		close(link->packet_fd);
	if (link->netlink_fd >= 0)
		close(link->netlink_fd);
}

int storm_link_open(const struct storm_link_config *config, struct storm_link **ret_link)
{
	struct storm_link *link = calloc(1, sizeof *link);
	int err;

	assert(config != NULL && (config->on_message == NULL) != (config->on_message6 == NULL) &&
		ret_link != NULL);
	if (link == NULL)
		return -ENOMEM;
	link->config = *config;
	link->packet_fd = link->netlink_fd = -1;
	link->index = (int)if_nametoindex(config->interface);
	err = link->index == 0 ? -errno : open_sockets(link);
	if (err == 0)
		err = uv_poll_init(config->loop, &link->poll, link->packet_fd);
	if (err != 0) {
		close_sockets(link);
		free(link);
		return err;
	}
	link->poll.data = link;
	err = uv_poll_start(&link->poll, UV_READABLE, on_packet);
	assert(err == 0);
	*ret_link = link;
	return 0;
}

void storm_link_broadcast(struct storm_link *link, const uint8_t *message, size_t bytes)
{
	struct sockaddr_ll to = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_IP),
		.sll_ifindex = link->index,
		.sll_halen = 6,
		.sll_addr = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
	struct udp4_flow flow = {.destination = INADDR_BROADCAST,
		.source_port = DHCP4_CLIENT_PORT,
		.destination_port = DHCP4_SERVER_PORT};
	uint8_t packet[UDP4_HEADERS_BYTES + 2048];

	assert(bytes <= 2048);
	udp4_headers_encode(&flow, link->identification++, message, bytes, packet);
	memcpy(packet + UDP4_HEADERS_BYTES, message, bytes);
	(void)sendto(link->packet_fd, packet, UDP4_HEADERS_BYTES + bytes, 0, (struct sockaddr *)&to,
		sizeof to);
}

void storm_link_multicast(
	struct storm_link *link, const uint8_t mac[6], const uint8_t *message, size_t bytes)
{
	const struct udp6_flow flow = {
		STORM_LINK_IP6, DHCP6_ALL_AGENTS, DHCP6_CLIENT_PORT, DHCP6_SERVER_PORT};
	uint8_t frame[ETH_FRAME_LEN];
	size_t size = udp6_encode(&flow, message, bytes, frame + ETH_HLEN, ETH_DATA_LEN);

	assert(size > 0);
	ip6_multicast_mac(flow.destination, frame);
	memcpy(frame + ETH_ALEN, mac, ETH_ALEN);
	frame[ETH_HLEN - 2] = ETH_P_IPV6 >> 8;
	frame[ETH_HLEN - 1] = ETH_P_IPV6 & 0xff;
	(void)send(link->packet_fd, frame, ETH_HLEN + size, 0);
}

struct link_address_request {
	struct nlmsghdr head;
	struct ifaddrmsg address;
	struct rtattr local_head;
	uint32_t local;
	struct rtattr flags_head;
	uint32_t flags;
};

int storm_link_add_address(struct storm_link *link, uint32_t ip)
{
	struct link_address_request request = {
		.head = {.nlmsg_len = sizeof request,
			.nlmsg_type = RTM_NEWADDR,
			.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE},
		.address = {.ifa_family = AF_INET,
			.ifa_prefixlen = 32,
			.ifa_index = (unsigned)link->index},
		.local_head = {.rta_len = RTA_LENGTH(4), .rta_type = IFA_LOCAL},
		.local = htonl(ip),
		.flags_head = {.rta_len = RTA_LENGTH(4), .rta_type = IFA_FLAGS},
		.flags = IFA_F_NOPREFIXROUTE};
	struct {
		struct nlmsghdr head;
		struct nlmsgerr error;
	} answer;

	if (send(link->netlink_fd, &request, sizeof request, 0) < 0 ||
		recv(link->netlink_fd, &answer, sizeof answer, 0) < (ssize_t)sizeof answer.head)
		return -errno;
	return answer.head.nlmsg_type == NLMSG_ERROR ? answer.error.error : -EPROTO;
}
