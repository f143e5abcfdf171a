/* node/link/packet/packet_neighbour.h: a packet socket for ARP, or for the neighbour discovery of IPv6,
 * on one Ethernet interface (proto/wire/packet/neighbour.h). Nothing blocks. */
#ifndef NODE_LINK_PACKET_PACKET_NEIGHBOUR_H
#define NODE_LINK_PACKET_PACKET_NEIGHBOUR_H

#include "node/link/packet/packet.h"
#include "proto/wire/packet/neighbour.h"

struct packet_neighbour {
	bool is6; /* set by the caller, before anything else */
	int fd, interface_index;
	uint8_t mac[ARP_MAC_BYTES]; /* of the interface */
};

/* Passes replies only. Pure. */
void packet_neighbour_filter_replies(bool is6, struct packet_filter *ret_filter);
/* The beginning of a filter: it loads the last 32 bits of a message's sender_ip or, if it is a
 * probe, of its target_ip. It drops other packets. Pure. */
void packet_neighbour_filter_load(bool is6, struct packet_filter *ret_filter);

/* Opens the socket and initializes `poll` for it; the caller closes both. 0 or a negative errno:
 * -EPERM without CAP_NET_RAW, -ENODEV if there is no such Ethernet interface. */
int packet_neighbour_open(struct packet_neighbour *socket, const char *interface,
	const struct packet_filter *filter, uv_loop_t *loop, uv_poll_t *poll);
/* The interface as it is now: one that was created again has another index. */
void packet_neighbour_follow(
	struct packet_neighbour *socket, int interface_index, const uint8_t mac[ARP_MAC_BYTES]);
/* `to` is a MAC address, or NULL for all hosts that the message concerns. 0 or a negative errno. */
int packet_neighbour_send(const struct packet_neighbour *socket, const uint8_t *to,
	const struct neighbour_message *message);
/* The ARP packets that this thread has sent on the interface in the last second, counted up to 32.
 * Switches limit their rate, so a sender that can wait leaves room for those that cannot. */
unsigned packet_neighbour_recent_arp(int interface_index);
/* Reads at most `max_frames`, and calls `visit` for each valid message. */
void packet_neighbour_receive(const struct packet_neighbour *socket, unsigned max_frames,
	void (*visit)(void *ctx, const struct neighbour_message *message), void *ctx);

#endif
