#include "node/failover/service_ip/address_neighbour.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/wire/packet/node_frame.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define NEIGHBOUR_FRAMES_MAX 64 /* read in one iteration of the loop */

static const uint8_t claim_magic[2] = {0x52, 0x50};

struct family {
	struct address_neighbour *owner;
	struct packet_neighbour socket;
	uv_poll_t poll;
};

struct address_neighbour {
	struct address_neighbour_config config;
	struct family family[2]; /* by ip_is6() */
	unsigned open_count;     /* of poll handles: those of the families, then copy_poll */
	int copy_fd;             /* for the copies of probes */
	uv_poll_t copy_poll;
	int group_fd; /* member of the multicast groups of IPv6 probes; -1: none */
	ipaddr watched[ADDRESS_NEIGHBOUR_WATCHED_MAX];
	size_t watched_count;
};

static size_t count_of_family(bool is6, const ipaddr *ips, size_t count)
{
	size_t found = 0;
	for (size_t i = 0; i < count; i++)
		found += ip_is6(ips[i]) == is6;
	return found;
}

void address_neighbour_filter(
	bool is6, const ipaddr *ips, size_t count, struct packet_filter *ret_filter)
{
	size_t left = count_of_family(is6, ips, count);
	struct sock_filter *code = ret_filter->code;
	packet_neighbour_filter_load(is6, ret_filter);
	unsigned short at = ret_filter->count;
	assert(at + left + 2 <= PACKET_FILTER_MAX);
	for (size_t i = 0; i < count; i++)
		if (ip_is6(ips[i]) == is6)
			code[at++] = (struct sock_filter)BPF_JUMP(
				BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)ips[i], (uint8_t)left--, 0);
	code[at++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	code[at++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, UINT16_MAX);
	ret_filter->count = at;
}

/* ---- receiving */

static void on_probe(struct address_neighbour *neighbour, const struct neighbour_message *message)
{
	const uint8_t *tag = message->tag;
	const struct hold_claim claim = {.holding = tag[2] == 1,
		.rank = (uint32_t)tag[3] << 16 | (uint32_t)tag[4] << 8 | tag[5]};
	bool has_claim = memcmp(tag, claim_magic, sizeof claim_magic) == 0;
	neighbour->config.on_probe(neighbour->config.ctx, message->target_ip, message->sender_mac,
		has_claim ? &claim : NULL);
}

static void on_message(void *ctx, const struct neighbour_message *message)
{
	const struct family *family = ctx;
	struct address_neighbour *neighbour = family->owner;
	if (memcmp(message->sender_mac, family->socket.mac, ARP_MAC_BYTES) == 0)
		return; /* our own, from a bridge that gives it back */
	for (size_t i = 0; i < neighbour->watched_count; i++) {
		if (neighbour->watched[i] == message->sender_ip) {
			neighbour->config.on_claim(
				neighbour->config.ctx, message->sender_ip, message->sender_mac);
			return;
		}
		if (!message->is_reply && message->sender_ip == 0 &&
			neighbour->watched[i] == message->target_ip) {
			on_probe(neighbour, message);
			return;
		}
	}
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct family *family = poll->data;
	(void)events;
	if (status < 0)
		packet_watch_on(poll, on_readable);
	else
		packet_neighbour_receive(&family->socket, NEIGHBOUR_FRAMES_MAX, on_message, family);
}

static void on_copy_readable(uv_poll_t *poll, int status, int events)
{
	struct family *family = poll->data;
	uint8_t body[NODE_FRAME_BYTES];
	struct packet_frame frame;
	struct node_probe probe;
	bool more = status >= 0;
	(void)events;
	if (status < 0)
		packet_watch_on(poll, on_copy_readable);
	for (unsigned i = 0; i < NEIGHBOUR_FRAMES_MAX && more; i++) {
		if (packet_receive(family->owner->copy_fd, body, sizeof body, &frame, &more) <= 0 ||
			!node_probe_decode(body, frame.bytes, &probe))
			continue;
		struct neighbour_message message = neighbour_probe(frame.mac, probe.ip);
		memcpy(message.tag, probe.tag, sizeof message.tag);
		on_message(family, &message);
	}
}

/* Network cards, and switches with MLD snooping, deliver IPv6 probes only to members of the
 * address's solicited-node group. The kernel joins it only while it has the address. Errors are
 * ignored: two addresses may share a group, and a host without IPv6 owns none of them. */
static void join_groups(struct address_neighbour *neighbour)
{
	int fd = count_of_family(true, neighbour->watched, neighbour->watched_count) == 0
			 ? -1
			 : socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	for (size_t i = 0; fd >= 0 && i < neighbour->watched_count; i++) {
		if (!ip_is6(neighbour->watched[i]))
			continue;
		const struct ipv6_mreq request = {
			net_address(ip6_solicited_node(neighbour->watched[i]), 0).v6.sin6_addr,
			(unsigned)neighbour->family[true].socket.interface_index};
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &request, sizeof request);
	}
	if (neighbour->group_fd >= 0)
		close(neighbour->group_fd);
	neighbour->group_fd = fd;
}

static int watch_family(struct family *family, const ipaddr *ips, size_t count)
{
	struct packet_filter filter;
	address_neighbour_filter(family->socket.is6, ips, count, &filter);
	struct sock_fprog program = {filter.count, filter.code};
	if (setsockopt(family->socket.fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) <
		0)
		return -errno;
	return count_of_family(family->socket.is6, ips, count) == 0
		       ? uv_poll_stop(&family->poll)
		       : uv_poll_start(&family->poll, UV_READABLE, on_readable);
}

int address_neighbour_watch(struct address_neighbour *neighbour, const ipaddr *ips, size_t count)
{
	assert(neighbour != NULL && count <= ADDRESS_NEIGHBOUR_WATCHED_MAX);
	int result = 0;
	memcpy(neighbour->watched, ips, count * sizeof *ips);
	neighbour->watched_count = count;
	join_groups(neighbour);
	for (size_t i = 0; i < ARRAY_COUNT(neighbour->family) && result == 0; i++)
		result = watch_family(&neighbour->family[i], ips, count);
	if (result < 0)
		return result;
	return count == 0 ? uv_poll_stop(&neighbour->copy_poll)
			  : uv_poll_start(&neighbour->copy_poll, UV_READABLE, on_copy_readable);
}

/* ---- sending */

void address_neighbour_set_interface(
	struct address_neighbour *neighbour, int interface_index, const uint8_t mac[ARP_MAC_BYTES])
{
	bool is_new = interface_index != neighbour->family[true].socket.interface_index;
	for (size_t i = 0; i < ARRAY_COUNT(neighbour->family); i++)
		packet_neighbour_follow(&neighbour->family[i].socket, interface_index, mac);
	if (!is_new)
		return;
	join_groups(neighbour);
	(void)packet_bind(neighbour->copy_fd, interface_index, NODE_FRAME_ETHERTYPE);
}

void address_neighbour_probe(
	struct address_neighbour *neighbour, ipaddr ip, struct hold_claim claim, bool is_claim_only)
{
	const struct packet_neighbour *socket = &neighbour->family[ip_is6(ip)].socket;
	struct neighbour_message message = neighbour_probe(socket->mac, ip);
	const uint8_t tag[ARP_MAC_BYTES] = {claim_magic[0], claim_magic[1], claim.holding,
		(uint8_t)(claim.rank >> 16), (uint8_t)(claim.rank >> 8), (uint8_t)claim.rank};
	struct node_probe copy = {.ip = ip};
	uint8_t body[NODE_FRAME_BYTES];
	memcpy(message.tag, tag, sizeof tag);
	memcpy(copy.tag, tag, sizeof tag);
	node_probe_encode(&copy, body);
	if (!is_claim_only)
		(void)packet_neighbour_send(socket, NULL, &message);
	(void)packet_send(neighbour->copy_fd, socket->interface_index, NODE_FRAME_ETHERTYPE, NULL,
		body, sizeof body);
}

void address_neighbour_announce(struct address_neighbour *neighbour, ipaddr ip, bool is_reply)
{
	const struct packet_neighbour *socket = &neighbour->family[ip_is6(ip)].socket;
	struct neighbour_message message = neighbour_probe(socket->mac, ip);
	message.sender_ip = ip;
	message.is_reply = is_reply || ip_is6(ip);
	if (message.is_reply)
		memset(message.tag, 0xff, sizeof message.tag);
	(void)packet_neighbour_send(socket, NULL, &message);
}

/* ---- */

/* After the sockets of the families. */
static int open_copies(struct address_neighbour *neighbour)
{
	int index = neighbour->family[false].socket.interface_index;
	struct packet_filter filter;
	packet_filter_node_frames(NODE_FRAME_PROBE, &filter);
	neighbour->copy_fd = packet_open(index, NODE_FRAME_ETHERTYPE, &filter);
	if (neighbour->copy_fd < 0)
		return neighbour->copy_fd;
	int result =
		uv_poll_init(neighbour->config.loop, &neighbour->copy_poll, neighbour->copy_fd);
	neighbour->copy_poll.data = &neighbour->family[false];
	neighbour->open_count += result == 0;
	return result;
}

int address_neighbour_open(
	const struct address_neighbour_config *config, struct address_neighbour **ret_neighbour)
{
	assert(config->loop != NULL && config->interface != NULL && config->on_claim != NULL &&
		config->on_probe != NULL);
	struct address_neighbour *neighbour = mem_calloc(1, sizeof *neighbour);
	neighbour->config = *config;
	neighbour->config.interface = NULL; /* not ours, and not needed any more */
	neighbour->group_fd = neighbour->copy_fd = -1;
	for (size_t i = 0; i < ARRAY_COUNT(neighbour->family); i++) {
		struct family *family = &neighbour->family[i];
		struct packet_filter nothing;
		address_neighbour_filter(i == 1, NULL, 0, &nothing);
		family->socket.is6 = i == 1;
		int result = packet_neighbour_open(
			&family->socket, config->interface, &nothing, config->loop, &family->poll);
		if (result < 0) {
			address_neighbour_close(neighbour);
			return result;
		}
		family->owner = neighbour;
		family->poll.data = family;
		neighbour->open_count++;
	}
	int result = open_copies(neighbour);
	if (result < 0)
		address_neighbour_close(neighbour);
	else
		*ret_neighbour = neighbour;
	return result;
}

static void on_closed(uv_handle_t *handle)
{
	const struct family *family = handle->data;
	if (--family->owner->open_count == 0)
		free(family->owner);
}

void address_neighbour_close(struct address_neighbour *neighbour)
{
	if (neighbour == NULL)
		return;
	const int fds[] = {neighbour->group_fd, neighbour->copy_fd};
	if (neighbour->open_count > ARRAY_COUNT(neighbour->family))
		uv_close((uv_handle_t *)&neighbour->copy_poll, on_closed);
	for (size_t i = 0; i < ARRAY_COUNT(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	for (unsigned i = 0; i < neighbour->open_count && i < ARRAY_COUNT(neighbour->family); i++) {
		uv_close((uv_handle_t *)&neighbour->family[i].poll, on_closed);
		close(neighbour->family[i].socket.fd);
	}
	if (neighbour->open_count == 0)
		free(neighbour);
}
