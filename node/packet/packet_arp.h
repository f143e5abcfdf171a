/* node/packet/packet_arp.h: a packet socket for ARP on one Ethernet interface. Nothing blocks. */
#ifndef NODE_PACKET_PACKET_ARP_H
#define NODE_PACKET_PACKET_ARP_H

#include "node/packet/packet.h"
#include "proto/wire/arp.h"

extern const uint8_t packet_arp_broadcast[ARP_MAC_BYTES];

struct packet_arp {
	int fd, interface_index;
	uint8_t mac[ARP_MAC_BYTES]; /* of the interface */
};

/* Opens the socket and initializes `poll` for it; the caller closes both. 0 or a negative errno:
 * -EPERM without CAP_NET_RAW, -ENODEV if there is no such Ethernet interface. */
int packet_arp_open(struct packet_arp *arp, const char *interface,
	const struct packet_filter *filter, uv_loop_t *loop, uv_poll_t *poll);
/* 0 or a negative errno. */
int packet_arp_send(const struct packet_arp *arp, const uint8_t to[ARP_MAC_BYTES],
	const struct arp_packet *packet);
/* Reads at most `max_frames`, and calls `visit` for each valid packet. */
void packet_arp_receive(const struct packet_arp *arp, unsigned max_frames,
	void (*visit)(void *ctx, const struct arp_packet *packet), void *ctx);

#endif
