#include "node/link/packet/packet_neighbour.h"

#include "proto/base/array.h"
#include "proto/base/clock.h"

#include <errno.h>
#include <net/if.h>
#include <string.h>
#include <unistd.h>

/* Offsets in the body of a frame. */
#define ARP_OP_AT        6
#define ARP_SENDER_IP_AT 14
#define ARP_TARGET_IP_AT 24
#define IP6_NEXT_AT      6
#define IP6_SOURCE_AT    8
#define ICMP6_TYPE_AT    40
#define ND_TARGET_AT     48
#define IP6_LAST_WORD    12

#define LOAD(size, at)           BPF_STMT(BPF_LD | (size) | BPF_ABS, at)
#define IF_EQUAL(value, yes, no) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, yes, no)
#define DROP                     BPF_STMT(BPF_RET | BPF_K, 0)
#define PASS                     BPF_STMT(BPF_RET | BPF_K, UINT16_MAX)

void packet_neighbour_filter_replies(bool is6, struct packet_filter *ret_filter)
{
	static const struct packet_filter arp = {.count = 4,
		.code = {LOAD(BPF_H, ARP_OP_AT), IF_EQUAL(ARP_REPLY, 0, 1), PASS, DROP}};
	static const struct packet_filter nd = {.count = 6,
		.code = {LOAD(BPF_B, IP6_NEXT_AT), IF_EQUAL(IP6_ICMP, 0, 3),
			LOAD(BPF_B, ICMP6_TYPE_AT), IF_EQUAL(ND_NA, 0, 1), PASS, DROP}};

	*ret_filter = is6 ? nd : arp;
}

void packet_neighbour_filter_load(bool is6, struct packet_filter *ret_filter)
{
	static const struct packet_filter arp = {.count = 3,
		.code = {LOAD(BPF_W, ARP_SENDER_IP_AT), IF_EQUAL(0, 0, 1),
			LOAD(BPF_W, ARP_TARGET_IP_AT)}};
	/* The target of an advertisement is the sender's address. */
	static const struct packet_filter nd = {.count = 11,
		.code = {LOAD(BPF_B, IP6_NEXT_AT), IF_EQUAL(IP6_ICMP, 0, 3),
			LOAD(BPF_B, ICMP6_TYPE_AT), IF_EQUAL(ND_NA, 6, 0), IF_EQUAL(ND_NS, 1, 0),
			DROP, LOAD(BPF_W, IP6_SOURCE_AT), IF_EQUAL(0, 2, 0),
			LOAD(BPF_W, IP6_SOURCE_AT + IP6_LAST_WORD), BPF_STMT(BPF_JMP | BPF_JA, 1),
			LOAD(BPF_W, ND_TARGET_AT + IP6_LAST_WORD)}};

	*ret_filter = is6 ? nd : arp;
}

int packet_neighbour_open(struct packet_neighbour *socket, const char *interface,
	const struct packet_filter *filter, uv_loop_t *loop, uv_poll_t *poll)
{
	socket->interface_index = (int)if_nametoindex(interface);
	int result = socket->interface_index == 0 ? -ENODEV : packet_mac(interface, socket->mac);
	if (result < 0)
		return result;
	socket->fd = packet_open(socket->interface_index, neighbour_ethertype(socket->is6), filter);
	if (socket->fd < 0)
		return socket->fd;
	result = uv_poll_init(loop, poll, socket->fd);
	if (result < 0)
		close(socket->fd);
	return result;
}

void packet_neighbour_follow(
	struct packet_neighbour *socket, int interface_index, const uint8_t mac[ARP_MAC_BYTES])
{
	memcpy(socket->mac, mac, sizeof socket->mac);
	if (interface_index != socket->interface_index &&
		packet_bind(socket->fd, interface_index, neighbour_ethertype(socket->is6)) == 0)
		socket->interface_index = interface_index;
}

static _Thread_local struct {
	struct {
		int interface_index;
		uint64_t at_ms;
	} packet[32];
	size_t count;
} sent_arp;

unsigned packet_neighbour_recent_arp(int interface_index)
{
	const uint64_t now_ms = clock_now_ms();
	unsigned count = 0;

	for (size_t i = 0; i < ARRAY_COUNT(sent_arp.packet); i++)
		count += sent_arp.packet[i].interface_index == interface_index &&
			 now_ms - sent_arp.packet[i].at_ms < 1000;
	return count;
}

int packet_neighbour_send(const struct packet_neighbour *socket, const uint8_t *to,
	const struct neighbour_message *message)
{
	uint8_t body[NEIGHBOUR_BYTES_MAX], group[ARP_MAC_BYTES];
	size_t bytes = neighbour_encode(message, body, group);
	if (!socket->is6) {
		size_t at = sent_arp.count++ % ARRAY_COUNT(sent_arp.packet);
		sent_arp.packet[at].interface_index = socket->interface_index;
		sent_arp.packet[at].at_ms = clock_now_ms();
	}
	return packet_send(socket->fd, socket->interface_index, neighbour_ethertype(socket->is6),
		to != NULL ? to : group, body, bytes);
}

void packet_neighbour_receive(const struct packet_neighbour *socket, unsigned max_frames,
	void (*visit)(void *ctx, const struct neighbour_message *message), void *ctx)
{
	uint8_t body[NEIGHBOUR_BYTES_MAX];
	struct packet_frame frame;
	struct neighbour_message message;
	bool more = true;
	for (unsigned i = 0; i < max_frames && more; i++)
		if (packet_receive(socket->fd, body, sizeof body, &frame, &more) > 0 &&
			neighbour_decode(socket->is6, body, frame.bytes, frame.mac, &message))
			visit(ctx, &message);
}
