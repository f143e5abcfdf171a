/* Port 547 of one interface, with packets in batches. Each packet arrives once:
 *
 *   packet socket   to ff02::1:2, and from clients to our link-local address, with the sender's MAC
 *                   address; sends the replies to these
 *   UDP socket      all else that is sent to one of our addresses or to ff05::1:3; sends all other replies
 *   a third socket  only joins ff02::1:2, so that cards and switches let it through
 */
#include "node/lease/dhcp6/dhcp6_server.h"

#include "node/lease/dhcp/protocol/dhcp_reply.h"
#include "node/lease/dhcp/protocol/dhcp_view.h"
#include "node/lease/dhcp6/dhcp6_protocol.h"
#include "node/link/packet/packet.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/host/port_holder.h"
#include "proto/wire/dhcp/dhcp6.h"
#include "store/model/lookup/lookup_ip6.h"
#include <errno.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#define FOLLOW_EVERY_MS 1000

#define BATCH PACKET_BATCH
/* One byte more than is accepted tells a longer packet. */
#define PACKET_BYTES  (UDP6_HEADERS_BYTES + DHCP_INPUT_MAX + 1)
#define CONTROL_BYTES (CMSG_SPACE(sizeof(struct in6_pktinfo)) + CMSG_SPACE(sizeof(struct timespec)))

struct dhcp6_server {
	struct dhcp6_server_config config;
	struct dhcp6_socket *socket; /* NULL: not wanted, or see `error` */
	bool is_wanted;
	int interface_index;
	int error; /* of the last attempt to open it */
	uint64_t followed_ms;
	uint64_t failed; /* replies */
	int failed_errno;
};

enum way { WAY_FRAME, WAY_UDP, WAYS };

/* The system's form of one datagram. */
struct envelope {
	union {
		struct sockaddr_in6 ip;
		struct sockaddr_ll link;
	} peer;
	struct iovec part;
	_Alignas(struct cmsghdr) uint8_t control[CONTROL_BYTES];
};

struct outbox {
	size_t count;
	struct dhcp_reply reply[BATCH];
};

struct dhcp6_socket {
	struct dhcp6_server *server;
	int interface_index;
	int fd[WAYS];
	int member; /* of ff02::1:2 */
	uv_poll_t poll[WAYS];
	unsigned handles_open;
	ipaddr link_local; /* 0: none yet */
	struct outbox outbox[WAYS];
	uint8_t frame[BATCH][IP6_MTU_MIN];
	struct dhcp_input input[BATCH];
	uint8_t packet[BATCH][PACKET_BYTES];
};

/* ---- receiving */

static uint64_t received_ms(uint64_t age_ms)
{
	uint64_t now_ms = clock_read_us(CLOCK_BOOTTIME) / 1000;
	return age_ms < now_ms ? now_ms - age_ms : now_ms;
}

/* Is the message taken from the packet socket, and not from the UDP socket? A client that sends to our
 * link-local address is on the link, so its frame shows its MAC address. */
static bool is_read_as_frame(ipaddr destination, const uint8_t *message, size_t bytes)
{
	return destination == DHCP6_ALL_AGENTS ||
	       (ip_is_link_local(destination) && bytes > 0 && message[0] != DHCP6_RELAY_FORW);
}

static size_t receive_frames(struct dhcp6_socket *sock)
{
	struct packet_frame frame[BATCH];
	struct udp6_datagram datagram;
	size_t count = 0;
	size_t received = packet_receive_batch(sock->fd[WAY_FRAME], sock->interface_index,
		(uint8_t *)sock->packet, PACKET_BYTES, frame);
	for (size_t i = 0; i < received; i++) {
		if (frame[i].bytes == 0) /* of another VLAN, or for another host */
			continue;
		/* The engine counts a damaged frame as a malformed, empty message. */
		if (udp6_decode(sock->packet[i], frame[i].bytes, frame[i].has_checksum,
			    &datagram) != IP6_OK)
			datagram = (struct udp6_datagram){.payload = sock->packet[i]};
		else if (!is_read_as_frame(datagram.flow.destination, datagram.payload,
				 datagram.payload_bytes))
			continue;
		struct dhcp_input *input = &sock->input[count++];
		*input = (struct dhcp_input){.protocol = &dhcp6_protocol,
			.packet = datagram.payload,
			.packet_bytes = datagram.payload_bytes,
			.received_ms = received_ms(frame[i].age_ms),
			.source_ip = datagram.flow.source,
			.destination_ip = datagram.flow.destination,
			.unicast = ip_is_link_local(datagram.flow.destination),
			.source_port = datagram.flow.source_port,
			.has_mac = frame[i].has_mac};
		memcpy(input->mac, frame[i].mac, sizeof input->mac);
	}
	return count;
}

static ipaddr destination_of(struct msghdr *message)
{
	struct in6_pktinfo info = {0};
	for (struct cmsghdr *part = CMSG_FIRSTHDR(message); part != NULL;
		part = CMSG_NXTHDR(message, part))
		if (part->cmsg_level == IPPROTO_IPV6 && part->cmsg_type == IPV6_PKTINFO)
			memcpy(&info, CMSG_DATA(part), sizeof info);
	return ip_read(info.ipi6_addr.s6_addr, sizeof info.ipi6_addr);
}

static struct msghdr header_of(
	struct envelope *envelope, socklen_t peer_bytes, size_t control_bytes)
{
	return (struct msghdr){.msg_name = &envelope->peer,
		.msg_namelen = peer_bytes,
		.msg_iov = &envelope->part,
		.msg_iovlen = 1,
		.msg_control = envelope->control,
		.msg_controllen = control_bytes};
}

static size_t receive_udp(struct dhcp6_socket *sock)
{
	struct envelope envelope[BATCH];
	struct mmsghdr message[BATCH];
	size_t count = 0;
	for (size_t i = 0; i < BATCH; i++) {
		envelope[i].part = (struct iovec){sock->packet[i], PACKET_BYTES};
		message[i].msg_hdr =
			header_of(&envelope[i], sizeof envelope[i].peer.ip, CONTROL_BYTES);
	}
	int received = recvmmsg(sock->fd[WAY_UDP], message, BATCH, MSG_DONTWAIT, NULL);
	for (int i = 0; i < received; i++) {
		const struct sockaddr *from = (const struct sockaddr *)&envelope[i].peer.ip;
		ipaddr to = destination_of(&message[i].msg_hdr);
		/* Kernels before 4.20 lack IPV6_MULTICAST_ALL, and deliver ff02::1:2 here, too. */
		if (is_read_as_frame(to, sock->packet[i], message[i].msg_len))
			continue;
		sock->input[count++] = (struct dhcp_input){.protocol = &dhcp6_protocol,
			.packet = sock->packet[i],
			.packet_bytes = message[i].msg_len,
			.received_ms = received_ms(packet_age_ms(&message[i].msg_hdr)),
			.source_ip = net_address_ip(from),
			.destination_ip = to,
			.source_port = net_address_port(from),
			.unicast = !ip_is_multicast(to)};
	}
	return count;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct dhcp6_socket *sock = poll->data;
	(void)events;
	if (status < 0) {
		packet_watch_on(poll, on_readable);
		return;
	}
	size_t count = poll == &sock->poll[WAY_FRAME] ? receive_frames(sock) : receive_udp(sock);
	if (count > 0)
		dhcp_link_on_packets(sock->server->config.dhcp, sock->input, count);
}

/* ---- sending */

static struct msghdr prepare_frame(const struct dhcp6_socket *sock, const struct dhcp_reply *reply,
	uint8_t frame[IP6_MTU_MIN], struct envelope *envelope)
{
	const struct udp6_flow flow = {sock->link_local, reply->ip, DHCP6_SERVER_PORT, reply->port};
	envelope->part = (struct iovec){
		frame, udp6_encode(&flow, reply->data, reply->size, frame, IP6_MTU_MIN)};
	envelope->peer.link = packet_address(sock->interface_index, IP6_ETHERTYPE, reply->mac);
	return header_of(envelope, sizeof envelope->peer.link, 0);
}

static struct msghdr prepare_udp(
	const struct dhcp6_socket *sock, struct dhcp_reply *reply, struct envelope *envelope)
{
	struct in6_pktinfo info = {.ipi6_ifindex = (unsigned)sock->interface_index};
	struct msghdr message =
		header_of(envelope, sizeof envelope->peer.ip, CMSG_SPACE(sizeof info));
	envelope->part = (struct iovec){reply->data, reply->size};
	envelope->peer.ip = net_address(reply->ip, reply->port).v6;
	envelope->peer.ip.sin6_scope_id = info.ipi6_ifindex;
	if (reply->source_ip != 0)
		ip_write(reply->source_ip, info.ipi6_addr.s6_addr);
	memset(envelope->control, 0, sizeof envelope->control);
	struct cmsghdr *part = CMSG_FIRSTHDR(&message);
	part->cmsg_level = IPPROTO_IPV6;
	part->cmsg_type = IPV6_PKTINFO;
	part->cmsg_len = CMSG_LEN(sizeof info);
	memcpy(CMSG_DATA(part), &info, sizeof info);
	return message;
}

/* After each reply was given to the kernel; `error` is 0 or an errno. */
static void on_sent(struct dhcp6_server *server, const struct dhcp_reply *reply, int error)
{
	if (error != 0) {
		server->failed++;
		server->failed_errno = error;
	} else if (reply->wants_route && server->config.on_firmware_reply != NULL) {
		server->config.on_firmware_reply(server->config.ctx, reply->mac);
	}
}

/* A reply that fails is skipped, so that a bad address does not hold up the others. */
static void flush_outbox(struct dhcp6_socket *sock, enum way way)
{
	struct outbox *outbox = &sock->outbox[way];
	struct envelope envelope[BATCH];
	struct mmsghdr message[BATCH];
	for (size_t i = 0; i < outbox->count; i++)
		message[i].msg_hdr = way == WAY_FRAME
					     ? prepare_frame(sock, &outbox->reply[i],
						       sock->frame[i], &envelope[i])
					     : prepare_udp(sock, &outbox->reply[i], &envelope[i]);
	for (size_t at = 0; at < outbox->count;) {
		int sent = sendmmsg(
			sock->fd[way], message + at, (unsigned)(outbox->count - at), MSG_DONTWAIT);
		if (sent <= 0)
			on_sent(sock->server, &outbox->reply[at++], errno);
		for (; sent > 0; sent--)
			on_sent(sock->server, &outbox->reply[at++], 0);
	}
	outbox->count = 0;
}

/* Sends the queue. What the kernel does not take is lost: clients retransmit. */
static void dhcp6_socket_flush(struct dhcp6_socket *sock)
{
	flush_outbox(sock, WAY_FRAME);
	flush_outbox(sock, WAY_UDP);
}

/* Queues a copy; sends the queue first if it is full. */
static void dhcp6_socket_queue(struct dhcp6_socket *sock, const struct dhcp_reply *reply)
{
	/* A frame cannot be cut into fragments. */
	bool is_frame = reply->where == DHCP_TO_HARDWARE && sock->link_local != 0 &&
			UDP6_HEADERS_BYTES + reply->size <= IP6_MTU_MIN;
	enum way way = is_frame ? WAY_FRAME : WAY_UDP;
	struct outbox *outbox = &sock->outbox[way];
	if (outbox->count == BATCH)
		flush_outbox(sock, way);
	memcpy(&outbox->reply[outbox->count++], reply,
		offsetof(struct dhcp_reply, data) + reply->size);
}

/* ---- open and close */

/* Looks up the link-local address that frames are sent from; call it now and then. Until there is
 * one, replies leave by UDP. */
static void dhcp6_socket_refresh(struct dhcp6_socket *sock)
{
	union net_address address = net_address(IP6_ALL_NODES, DHCP6_CLIENT_PORT);
	socklen_t bytes = sizeof address.v6;
	int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return;
	/* Connecting sends nothing, but makes the kernel choose the source address. */
	address.v6.sin6_scope_id = (uint32_t)sock->interface_index;
	if (connect(fd, &address.any, bytes) == 0 && getsockname(fd, &address.any, &bytes) == 0)
		sock->link_local = net_address_ip(&address.any);
	close(fd);
}

static int set_option(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof value);
}

static int join(int fd, ipaddr group, int interface_index)
{
	struct ipv6_mreq request = {.ipv6mr_interface = (unsigned)interface_index};
	ip_write(group, request.ipv6mr_multiaddr.s6_addr);
	return setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &request, sizeof request);
}

/* No SO_REUSEADDR: two servers on one port would each get a part of the packets. */
static int open_udp(struct dhcp6_socket *sock)
{
	const union net_address any = net_address(IP6_ANY, DHCP6_SERVER_PORT);
	int index = sock->interface_index;
	char name[IF_NAMESIZE];
	int fd = sock->fd[WAY_UDP] = socket(AF_INET6, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || if_indextoname((unsigned)index, name) == NULL ||
		setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, name, (socklen_t)strlen(name)) < 0 ||
		set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1) < 0 ||
		set_option(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1) < 0 ||
		set_option(fd, SOL_SOCKET, SO_TIMESTAMPNS, 1) < 0 ||
		bind(fd, &any.any, sizeof any.v6) < 0 || join(fd, DHCP6_ALL_SERVERS, index) < 0)
		return -errno;
	(void)set_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0);
	packet_priority_raise(fd);
	sock->member = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return sock->member < 0 || join(sock->member, DHCP6_ALL_AGENTS, index) < 0 ? -errno : 0;
}

static int open_all(struct dhcp6_socket *sock, uv_loop_t *loop)
{
	struct packet_filter filter;
	int result = open_udp(sock);
	if (result < 0)
		return result;
	packet_filter_udp6_on_link(DHCP6_SERVER_PORT, &filter);
	result = sock->fd[WAY_FRAME] = packet_open(sock->interface_index, IP6_ETHERTYPE, &filter);
	for (size_t way = 0; way < WAYS && result >= 0; way++) {
		packet_buffer_enlarge(sock->fd[way]);
		result = uv_poll_init(loop, &sock->poll[way], sock->fd[way]);
		if (result < 0)
			break;
		sock->poll[way].data = sock;
		sock->handles_open++;
		result = uv_poll_start(&sock->poll[way], UV_READABLE, on_readable);
	}
	return result;
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct dhcp6_socket *sock = handle->data;
	if (--sock->handles_open == 0)
		free(sock);
}

/* Sends the queue. The port is free on return; memory goes when the loop has run once more. NULL is
 * allowed. */
static void dhcp6_socket_close(struct dhcp6_socket *sock)
{
	if (sock == NULL)
		return;
	dhcp6_socket_flush(sock);
	for (size_t way = 0; way < WAYS; way++) {
		if (way < sock->handles_open)
			uv_close((uv_handle_t *)&sock->poll[way], on_handle_closed);
		if (sock->fd[way] >= 0)
			close(sock->fd[way]);
	}
	if (sock->member >= 0)
		close(sock->member);
	if (sock->handles_open == 0)
		free(sock);
}

/* 0, or a negative errno: -EAFNOSUPPORT on a host without IPv6, -EADDRINUSE. */
static int dhcp6_socket_open(struct dhcp6_server *server, uv_loop_t *loop, int interface_index)
{
	struct dhcp6_socket *sock = mem_calloc(1, sizeof *sock);
	sock->server = server;
	sock->interface_index = interface_index;
	sock->fd[WAY_FRAME] = sock->fd[WAY_UDP] = sock->member = -1;
	int result = open_all(sock, loop);
	if (result < 0) {
		dhcp6_socket_close(sock);
		return result;
	}
	dhcp6_socket_refresh(sock);
	server->socket = sock;
	return 0;
}

/* ---- the listener */

static void on_send(void *ctx, const struct dhcp_reply *reply)
{
	struct dhcp6_server *server = ctx;
	if (server->socket != NULL)
		dhcp6_socket_queue(server->socket, reply);
}

static void on_flush(void *ctx)
{
	struct dhcp6_server *server = ctx;
	if (server->socket != NULL)
		dhcp6_socket_flush(server->socket);
}

static uint64_t count_failed(void *ctx, int *ret_errno)
{
	const struct dhcp6_server *server = ctx;
	*ret_errno = server->failed_errno;
	return server->failed;
}

static void log_failure(const char *interface, int error)
{
	char holder[128];
	if (error == -EADDRINUSE &&
		port_holder(IPPROTO_UDP, DHCP6_SERVER_PORT, holder, sizeof holder) == 0)
		log_warn(
			"cannot serve DHCPv6: port 547 on %s is in use by %s. Stop that process, or "
			"move it to another interface",
			interface, holder);
	else
		log_warn("cannot serve DHCPv6 on %s: %s. Check that IPv6 is enabled there and that "
			 "port 547 is free",
			interface, strerror(-error));
}

static void open_socket(struct dhcp6_server *server, int interface_index)
{
	const struct dhcp_server_config *node = dhcp_link_config(server->config.dhcp);
	int error = dhcp6_socket_open(server, node->loop, interface_index);
	if (error == 0)
		log_info("serving DHCPv6 on %s", node->interface);
	else if (error != server->error)
		log_failure(node->interface, error);
	dhcp_link_set_probing(server->config.dhcp, true, error == 0);
	server->error = error;
	server->interface_index = interface_index;
}

static void close_socket(struct dhcp6_server *server)
{
	dhcp6_socket_close(server->socket);
	server->socket = NULL;
	dhcp_link_set_probing(server->config.dhcp, true, false);
}

/* A bond, bridge or VLAN that is recreated is another interface by the same name. */
static void on_tick(void *ctx, uint64_t now_ms)
{
	struct dhcp6_server *server = ctx;
	const struct dhcp_server_config *node = dhcp_link_config(server->config.dhcp);
	bool is_wanted = model_subnet_on(replica_model(node->replica), server->config.additional,
				 true) != NULL;
	if (is_wanted == server->is_wanted &&
		(!is_wanted || now_ms - server->followed_ms < FOLLOW_EVERY_MS))
		return;
	server->is_wanted = is_wanted;
	server->followed_ms = now_ms;
	int index = (int)if_nametoindex(node->interface);
	if (!is_wanted || index != server->interface_index)
		close_socket(server);
	if (!is_wanted)
		server->error = 0;
	else if (server->socket == NULL)
		open_socket(server, index);
	else
		dhcp6_socket_refresh(server->socket);
}

struct dhcp6_server *dhcp6_server_open(const struct dhcp6_server_config *config)
{
	struct dhcp6_server *server = mem_calloc(1, sizeof *server);
	const struct dhcp_listener listener = {.ctx = server,
		.send = on_send,
		.flush = on_flush,
		.tick = on_tick,
		.failed = count_failed};
	server->config = *config;
	dhcp_link_listen(config->dhcp, true, &listener);
	on_tick(server, 0);
	return server;
}

void dhcp6_server_close(struct dhcp6_server *server)
{
	if (server == NULL)
		return;
	close_socket(server);
	dhcp_link_listen(server->config.dhcp, true, NULL);
	free(server);
}

bool dhcp6_server_is_failing(const struct dhcp6_server *server)
{
	return server->error != 0;
}
