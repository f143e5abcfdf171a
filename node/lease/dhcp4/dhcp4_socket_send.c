/* Sends the queued replies in batches: by UDP, as raw IP or as Ethernet frames. */
#include "node/lease/dhcp4/dhcp4_socket_impl.h"

#include "node/link/packet/packet.h"
#include "proto/wire/packet/udp4.h"
#include <assert.h>
#include <errno.h>
#include <net/ethernet.h>
#include <netpacket/packet.h>
#include <string.h>

#define FRAME_BYTES 576 /* so much fits every link (RFC 791) */

/* The system's form of one answer. */
struct dhcp4_send {
	union {
		struct sockaddr_in ip;
		struct sockaddr_ll link;
	} to;
	uint8_t headers[UDP4_HEADERS_BYTES];
	struct iovec part[2];
	_Alignas(struct cmsghdr) uint8_t control[CONTROL_BYTES];
};

void dhcp4_socket_queue(struct dhcp4_socket *sock, const struct dhcp_reply *reply)
{
	assert(reply->size <= DHCP_REPLY_MAX);
	if (sock->queued == DHCP4_SOCKET_QUEUE)
		dhcp4_socket_flush(sock);
	struct dhcp_reply *slot = &sock->queue[sock->queued++];
	memcpy(slot, reply, offsetof(struct dhcp_reply, data) + reply->size);
}

static void prepare_udp(const struct dhcp4_socket *sock, struct dhcp_reply *reply,
	struct dhcp4_send *send, struct msghdr *message)
{
	send->to.ip = net_address4(ip_v4(reply->ip), reply->port);
	send->part[0] = (struct iovec){reply->data, reply->size};
	*message = (struct msghdr){
		.msg_name = &send->to.ip,
		.msg_namelen = sizeof send->to.ip,
		.msg_iov = send->part,
		.msg_iovlen = 1,
		.msg_control = send->control,
		.msg_controllen = CMSG_SPACE(sizeof(struct in_pktinfo)),
	};
	struct in_pktinfo info = {
		.ipi_ifindex = sock->interface_index,
		.ipi_spec_dst.s_addr = htonl(ip_v4(reply->source_ip)),
	};
	struct cmsghdr *part = CMSG_FIRSTHDR(message);
	part->cmsg_level = IPPROTO_IP;
	part->cmsg_type = IP_PKTINFO;
	part->cmsg_len = CMSG_LEN(sizeof info);
	memcpy(CMSG_DATA(part), &info, sizeof info);
}

static uint16_t source_port(const struct dhcp_reply *reply)
{
	return reply->source_port == 0 ? DHCP4_SERVER_PORT : reply->source_port;
}

/* For the two raw sockets: the IP and UDP headers precede the reply. send->to is filled already. */
static void prepare_headers(struct dhcp4_socket *sock, struct dhcp_reply *reply,
	struct dhcp4_send *send, socklen_t to_bytes, struct msghdr *message)
{
	struct udp4_flow flow = {
		.source = reply->source_ip != 0 ? ip_v4(reply->source_ip) : sock->own_ip,
		.destination = ip_v4(reply->ip),
		.source_port = source_port(reply),
		.destination_port = reply->port,
	};
	udp4_headers_encode(&flow, sock->identification++, reply->data, reply->size, send->headers);
	send->part[0] = (struct iovec){send->headers, sizeof send->headers};
	send->part[1] = (struct iovec){reply->data, reply->size};
	*message = (struct msghdr){
		.msg_name = &send->to,
		.msg_namelen = to_bytes,
		.msg_iov = send->part,
		.msg_iovlen = 2,
	};
}

/* As a UDP socket would send it, but from a port that another server has bound. The kernel routes it
 * and resolves the MAC address. */
static void prepare_ip(struct dhcp4_socket *sock, struct dhcp_reply *reply, struct dhcp4_send *send,
	struct msghdr *message)
{
	send->to.ip = net_address4(ip_v4(reply->ip), 0);
	prepare_headers(sock, reply, send, sizeof send->to.ip, message);
}

static void prepare_raw(struct dhcp4_socket *sock, struct dhcp_reply *reply,
	struct dhcp4_send *send, struct msghdr *message)
{
	send->to.link = packet_address(sock->interface_index, ETHERTYPE_IP,
		reply->where == DHCP_TO_EVERYBODY ? NULL : reply->mac);
	prepare_headers(sock, reply, send, sizeof send->to.link, message);
}

/* Send all; one that fails is skipped, so that a bad address does not hold up the others. */
static void send_all(struct dhcp4_socket *sock, int fd, struct mmsghdr *message, size_t count)
{
	size_t at = 0;
	while (at < count) {
		int sent = sendmmsg(fd, message + at, (unsigned)(count - at), MSG_DONTWAIT);
		if (sent > 0) {
			at += (size_t)sent;
		} else if (sent == 0 || errno != EINTR) {
			sock->failed++;
			sock->failed_errno = errno;
			at++;
		}
	}
}

/* Answers by the socket that they leave from. */
struct dhcp4_outbox {
	int fd;
	size_t count;
	struct mmsghdr message[DHCP4_SOCKET_BATCH];
};

enum { OUTBOX_SERVER, OUTBOX_PXE, OUTBOX_RAW, OUTBOX_IP, OUTBOXES };

/* A broadcast is cheaper as a frame: no route is looked for, and this machine gets no copy. But a
 * frame cannot be cut into fragments. */
static bool leaves_as_frame(const struct dhcp4_socket *sock, const struct dhcp_reply *reply)
{
	return reply->where == DHCP_TO_HARDWARE ||
	       (reply->where == DHCP_TO_EVERYBODY && reply->is_for_link && sock->is_ethernet &&
		       sock->own_ip != 0 && UDP4_HEADERS_BYTES + reply->size <= FRAME_BYTES);
}

static void put_into_outbox(struct dhcp4_socket *sock, struct dhcp_reply *reply,
	struct dhcp4_send *send, struct dhcp4_outbox outbox[OUTBOXES])
{
	unsigned door = source_port(reply) == DHCP4_PXE_PORT ? OUTBOX_PXE : OUTBOX_SERVER;
	unsigned way = leaves_as_frame(sock, reply) ? OUTBOX_RAW
		       : outbox[door].fd < 0        ? OUTBOX_IP
						    : door;
	struct msghdr *message = &outbox[way].message[outbox[way].count++].msg_hdr;
	memset(send->control, 0, sizeof send->control);
	if (way == OUTBOX_RAW)
		prepare_raw(sock, reply, send, message);
	else if (way == OUTBOX_IP)
		prepare_ip(sock, reply, send, message);
	else
		prepare_udp(sock, reply, send, message);
}

void dhcp4_socket_flush(struct dhcp4_socket *sock)
{
	struct dhcp4_send send[DHCP4_SOCKET_BATCH];
	struct dhcp4_outbox outbox[OUTBOXES];
	outbox[OUTBOX_SERVER].fd = sock->udp[DHCP4_DOOR_SERVER];
	outbox[OUTBOX_PXE].fd = sock->udp[DHCP4_DOOR_PXE];
	outbox[OUTBOX_RAW].fd = sock->raw;
	outbox[OUTBOX_IP].fd = sock->ip;
	for (size_t first = 0; first < sock->queued; first += DHCP4_SOCKET_BATCH) {
		for (unsigned way = 0; way < OUTBOXES; way++)
			outbox[way].count = 0;
		for (size_t i = 0; i < DHCP4_SOCKET_BATCH && first + i < sock->queued; i++)
			put_into_outbox(sock, &sock->queue[first + i], &send[i], outbox);
		for (unsigned way = 0; way < OUTBOXES; way++)
			send_all(sock, outbox[way].fd, outbox[way].message, outbox[way].count);
	}
	sock->queued = 0;
}

uint64_t dhcp4_socket_failed(const struct dhcp4_socket *sock, int *ret_errno)
{
	if (ret_errno != NULL)
		*ret_errno = sock->failed_errno;
	return sock->failed;
}
