#include "node/failover/takeover/takeover_stale.h"

#include "node/failover/reset/tcp_probe.h"
#include "node/failover/service_ip/address_filter.h"
#include "node/failover/takeover/takeover_socket.h"
#include "proto/base/net.h"
#include "proto/host/address_netlink.h"
#include "proto/host/tcp_list.h"
#include "proto/msg/peer.pb-c.h"

#include <libmnl/libmnl.h>
#include <linux/filter.h>
#include <linux/inet_diag.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#define LOOPBACK_MS 100 /* a busy kernel may defer the delivery of a packet */

struct buffer {
	_Alignas(struct nlmsghdr) uint8_t data[2048];
};

static struct nlmsghdr *begin(struct buffer *buffer, uint16_t type, uint16_t flags)
{
	*buffer = (struct buffer){{0}};
	struct nlmsghdr *message = mnl_nlmsg_put_header(buffer->data);

	message->nlmsg_type = type;
	message->nlmsg_flags = NLM_F_REQUEST | flags;
	return message;
}

/* The reply replaces the request in its buffer. Returns false for an error. */
static bool exchange(struct mnl_socket **socket, int bus, struct nlmsghdr *message)
{
	if ((*socket == NULL && address_netlink_socket(bus, socket) != 0) ||
		mnl_socket_sendto(*socket, message, message->nlmsg_len) < 0 ||
		mnl_socket_recvfrom(*socket, message, sizeof(struct buffer)) < 0)
		return false;
	return message->nlmsg_type != NLMSG_ERROR ||
	       ((const struct nlmsgerr *)mnl_nlmsg_get_payload(message))->error == 0;
}

static bool ask_diag(struct takeover_stale *stale, struct nlmsghdr *message,
	const struct inet_diag_req_v2 *request)
{
	*(struct inet_diag_req_v2 *)mnl_nlmsg_put_extra_header(message, sizeof *request) = *request;
	return exchange(&stale->diag, NETLINK_SOCK_DIAG, message);
}

static int find_mark(const struct nlattr *attribute, void *ret_mark)
{
	if (mnl_attr_get_type(attribute) == INET_DIAG_MARK)
		*(uint32_t *)ret_mark = mnl_attr_get_u32(attribute);
	return MNL_CB_OK;
}

static bool is_marked(const struct nlmsghdr *message)
{
	uint32_t mark = 0;

	(void)mnl_attr_parse(message, sizeof(struct inet_diag_msg), find_mark, &mark);
	return mark == ADDRESS_FILTER_MARK;
}

/* A connection that has yet to be accepted has no inode either. */
static bool is_orphan(const struct inet_diag_msg *socket)
{
	const unsigned closed = 1u << TCP_FIN_WAIT1 | 1u << TCP_FIN_WAIT2 | 1u << TCP_CLOSING |
				1u << TCP_LAST_ACK | 1u << TCP_TIME_WAIT;

	return socket->idiag_inode == 0 && (closed >> socket->idiag_state & 1) != 0;
}

/* Returns the kernel's description of the connection's socket, or NULL unless that is an orphan. */
static const struct nlmsghdr *find_orphan(
	struct takeover_stale *stale, const struct tcp_connection *ends, struct buffer *buffer)
{
	struct inet_diag_req_v2 request = {.sdiag_family = (uint8_t)net_family(ends->local_ip),
		.sdiag_protocol = IPPROTO_TCP,
		.id = {.idiag_sport = htons(ends->local_port),
			.idiag_dport = htons(ends->client_port),
			.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
	struct nlmsghdr *message = begin(buffer, SOCK_DIAG_BY_FAMILY, 0);

	ip_write(ends->local_ip, (uint8_t *)request.id.idiag_src);
	ip_write(ends->client_ip, (uint8_t *)request.id.idiag_dst);
	return ask_diag(stale, message, &request) && is_orphan(mnl_nlmsg_get_payload(message))
		       ? message
		       : NULL;
}

/* Before August 2024, Linux reported success but only stopped the timers of an orphan, which then stayed
 * for ever. The cookie in the id names this socket and no other. */
static void destroy_orphan(struct takeover_stale *stale, const struct nlmsghdr *orphan)
{
	const struct inet_diag_msg *found = mnl_nlmsg_get_payload(orphan);
	const struct inet_diag_req_v2 request = {.sdiag_family = found->idiag_family,
		.sdiag_protocol = IPPROTO_TCP,
		.id = found->id};
	struct buffer buffer;

	(void)ask_diag(stale, begin(&buffer, SOCK_DESTROY, NLM_F_ACK), &request);
}

/* Delivers the reset that the client would send. It is routed to the loopback address, so it never leaves
 * this host, and arrives even if the service address is elsewhere. Linux also accepts this sequence
 * number after the client's FIN. */
static void reset_orphan(const struct tcp_connection *ends, uint32_t client_sequence)
{
	const struct tcp_segment reset = {.ends = {.local_ip = ends->client_ip,
						  .client_ip = ends->local_ip,
						  .local_port = ends->client_port,
						  .client_port = ends->local_port},
		.sequence = client_sequence,
		.flags = TCP_SEGMENT_RST};

	tcp_probe_send_unowned(&reset, ip_is6(ends->local_ip) ? IP6_LOOPBACK : INADDR_LOOPBACK);
}

enum takeover_orphan takeover_stale_remove_orphan(struct takeover_stale *stale,
	const struct tcp_connection *ends, bool is_current, const uint32_t *client_sequence)
{
	struct buffer buffer;
	const struct nlmsghdr *orphan = find_orphan(stale, ends, &buffer);

	if (orphan == NULL)
		return TAKEOVER_ORPHAN_STAYS;
	if (is_current && !is_marked(orphan))
		return TAKEOVER_ORPHAN_FINISHES;
	if (stale->can_destroy)
		destroy_orphan(stale, orphan);
	else if (client_sequence != NULL)
		reset_orphan(ends, *client_sequence);
	return find_orphan(stale, ends, &buffer) == NULL ? TAKEOVER_ORPHAN_REMOVED
							 : TAKEOVER_ORPHAN_STAYS;
}

/* ---- the test of the kernel */

/* Returns the other end of the new connection of `client`, or -1. */
static int connect_loopback(int client)
{
	uint16_t port = 0;
	struct pollfd listener = {
		.fd = net_listen_tcp(INADDR_LOOPBACK, &port, 0, 1), .events = POLLIN};
	const union net_address address = net_address(INADDR_LOOPBACK, port);

	if (listener.fd < 0)
		return -1;
	(void)connect(client, &address.any, net_address_bytes(&address));
	const int server = poll(&listener, 1, LOOPBACK_MS) == 1
				   ? accept4(listener.fd, NULL, NULL, SOCK_CLOEXEC)
				   : -1;

	close(listener.fd);
	return server;
}

/* The client receives nothing, so the closed end waits in FIN-WAIT-1. Closing the client resets that end,
 * if the test has failed to remove it. */
static bool make_orphan(int client, struct tcp_connection *ret_ends, uint32_t *ret_sequence)
{
	struct sock_filter drop = BPF_STMT(BPF_RET, 0);
	const struct sock_fprog filter = {.len = 1, .filter = &drop};
	const struct linger reset = {.l_onoff = 1};
	const int server = connect_loopback(client);

	if (server < 0)
		return false;
	const bool is_made =
		tcp_ends_get(server, ret_ends) &&
		setsockopt(client, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0 &&
		setsockopt(client, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0;

	(void)takeover_socket_client_sequence(server, ret_sequence);
	close(server);
	return is_made;
}

static uint32_t try_removal(struct takeover_stale *stale, int client)
{
	const uint32_t both = PXE__KERNEL_LACK__KERNEL_LACK_SOCK_DESTROY |
			      PXE__KERNEL_LACK__KERNEL_LACK_LOOPBACK_RESET;
	struct tcp_connection ends;
	struct buffer buffer;
	uint32_t sequence = 0;
	const struct nlmsghdr *orphan = client >= 0 && make_orphan(client, &ends, &sequence)
						? find_orphan(stale, &ends, &buffer)
						: NULL;

	if (orphan == NULL)
		return both;
	destroy_orphan(stale, orphan);
	if (find_orphan(stale, &ends, &buffer) == NULL)
		return 0;
	reset_orphan(&ends, sequence);
	for (unsigned ms = 0; ms < LOOPBACK_MS; ms++) {
		if (find_orphan(stale, &ends, &buffer) == NULL)
			return PXE__KERNEL_LACK__KERNEL_LACK_SOCK_DESTROY;
		usleep(1000);
	}
	return both;
}

uint32_t takeover_stale_test(struct takeover_stale *stale)
{
	const int client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	const uint32_t lacks = try_removal(stale, client);

	if (client >= 0)
		close(client);
	stale->can_destroy = lacks == 0;
	return lacks;
}

/* ---- listing the orphans */

struct listing {
	struct tcp_connection *list;
	size_t count, max;
};

static int on_socket(const struct nlmsghdr *message, void *ctx)
{
	const struct inet_diag_msg *found = mnl_nlmsg_get_payload(message);
	size_t bytes = found->idiag_family == AF_INET6 ? IP_BYTES_MAX : sizeof(uint32_t);
	struct listing *listing = ctx;

	if (listing->count < listing->max && is_orphan(found))
		listing->list[listing->count++] = (struct tcp_connection){
			.local_ip = ip_read((const uint8_t *)found->id.idiag_src, bytes),
			.client_ip = ip_read((const uint8_t *)found->id.idiag_dst, bytes),
			.local_port = ntohs(found->id.idiag_sport),
			.client_port = ntohs(found->id.idiag_dport)};
	return MNL_CB_OK;
}

static void list_family(struct listing *listing, uint8_t family)
{
	struct buffer buffer;
	struct nlmsghdr *message = begin(&buffer, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP);
	struct inet_diag_req_v2 *request = mnl_nlmsg_put_extra_header(message, sizeof *request);
	_Alignas(struct nlmsghdr) uint8_t reply[8192];
	struct mnl_socket *socket = NULL;

	request->sdiag_family = family;
	request->sdiag_protocol = IPPROTO_TCP;
	request->idiag_states = 1u << TCP_FIN_WAIT1 | 1u << TCP_CLOSING | 1u << TCP_LAST_ACK;
	if (address_netlink_socket(NETLINK_SOCK_DIAG, &socket) != 0)
		return;
	for (bool has_more = mnl_socket_sendto(socket, message, message->nlmsg_len) > 0;
		has_more;) {
		ssize_t got = mnl_socket_recvfrom(socket, reply, sizeof reply);
		has_more = got > 0 &&
			   mnl_cb_run(reply, (size_t)got, 0, 0, on_socket, listing) == MNL_CB_OK;
	}
	mnl_socket_close(socket);
}

size_t takeover_stale_list_orphans(struct tcp_connection *ret_list, size_t max)
{
	struct listing listing = {.list = ret_list, .max = max};

	list_family(&listing, AF_INET);
	list_family(&listing, AF_INET6);
	return listing.count;
}

static void put_ip(struct nlmsghdr *message, uint16_t type4, uint16_t type6, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];

	mnl_attr_put(message, ip_is6(ip) ? type6 : type4, ip_write(ip, bytes), bytes);
}

void takeover_stale_remove_tracking(struct takeover_stale *stale, const struct tcp_connection *ends)
{
	struct buffer buffer;

	/* The request would load the module on a host that tracks nothing. */
	if (stale->conntrack == NULL &&
		access("/proc/sys/net/netfilter/nf_conntrack_count", F_OK) != 0)
		return;
	struct nlmsghdr *message =
		begin(&buffer, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, NLM_F_ACK);
	struct nfgenmsg *head = mnl_nlmsg_put_extra_header(message, sizeof *head);
	struct nlattr *tuple = mnl_attr_nest_start(message, CTA_TUPLE_ORIG);
	struct nlattr *part = mnl_attr_nest_start(message, CTA_TUPLE_IP);

	head->nfgen_family = (uint8_t)net_family(ends->local_ip);
	put_ip(message, CTA_IP_V4_SRC, CTA_IP_V6_SRC, ends->client_ip);
	put_ip(message, CTA_IP_V4_DST, CTA_IP_V6_DST, ends->local_ip);
	mnl_attr_nest_end(message, part);
	part = mnl_attr_nest_start(message, CTA_TUPLE_PROTO);
	mnl_attr_put_u8(message, CTA_PROTO_NUM, IPPROTO_TCP);
	mnl_attr_put_u16(message, CTA_PROTO_SRC_PORT, htons(ends->client_port));
	mnl_attr_put_u16(message, CTA_PROTO_DST_PORT, htons(ends->local_port));
	mnl_attr_nest_end(message, part);
	mnl_attr_nest_end(message, tuple);
	(void)exchange(&stale->conntrack, NETLINK_NETFILTER, message);
}

void takeover_stale_fini(struct takeover_stale *stale)
{
	if (stale->diag != NULL)
		mnl_socket_close(stale->diag);
	if (stale->conntrack != NULL)
		mnl_socket_close(stale->conntrack);
}
