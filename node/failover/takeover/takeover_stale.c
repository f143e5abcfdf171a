#include "node/failover/takeover/takeover_stale.h"

#include "node/failover/service_ip/address_filter.h"
#include "node/link/netlink/address_netlink.h"
#include "proto/base/net.h"

#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <unistd.h>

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

enum takeover_orphan takeover_stale_remove_orphan(
	struct takeover_stale *stale, const struct tcp_connection *ends, bool is_current)
{
	struct inet_diag_req_v2 request = {.sdiag_family = (uint8_t)net_family(ends->local_ip),
		.sdiag_protocol = IPPROTO_TCP,
		.id = {.idiag_sport = htons(ends->local_port),
			.idiag_dport = htons(ends->client_port),
			.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
	struct buffer buffer;
	struct nlmsghdr *message = begin(&buffer, SOCK_DIAG_BY_FAMILY, 0);
	const struct inet_diag_msg *found = mnl_nlmsg_get_payload(message);

	ip_write(ends->local_ip, (uint8_t *)request.id.idiag_src);
	ip_write(ends->client_ip, (uint8_t *)request.id.idiag_dst);
	if (!ask_diag(stale, message, &request) || !is_orphan(found))
		return TAKEOVER_ORPHAN_STAYS;
	if (is_current && !is_marked(message))
		return TAKEOVER_ORPHAN_FINISHES;
	request.id = found->id; /* its cookie names this socket and no other */
	return ask_diag(stale, begin(&buffer, SOCK_DESTROY, NLM_F_ACK), &request)
		       ? TAKEOVER_ORPHAN_REMOVED
		       : TAKEOVER_ORPHAN_STAYS;
}

struct listing {
	struct tcp_connection *list;
	size_t count, max;
};

static int on_socket(const struct nlmsghdr *message, void *ctx)
{
	const struct inet_diag_msg *found = mnl_nlmsg_get_payload(message);
	size_t bytes = found->idiag_family == AF_INET6 ? IP_BYTES_MAX : sizeof(uint32_t);
	struct listing *listing = ctx;

	if (listing->count < listing->max && is_orphan(found) && is_marked(message))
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
