#include "node/packet/packet_arp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <string.h>
#include <unistd.h>

const uint8_t packet_arp_broadcast[ARP_MAC_BYTES] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

int packet_arp_open(struct packet_arp *arp, const char *interface,
	const struct packet_filter *filter, uv_loop_t *loop, uv_poll_t *poll)
{
	arp->interface_index = (int)if_nametoindex(interface);
	int result = arp->interface_index == 0 ? -ENODEV : packet_mac(interface, arp->mac);
	if (result < 0)
		return result;
	arp->fd = packet_open(arp->interface_index, ARP_ETHERTYPE, filter);
	if (arp->fd < 0)
		return arp->fd;
	result = uv_poll_init(loop, poll, arp->fd);
	if (result < 0)
		close(arp->fd);
	return result;
}

int packet_arp_send(const struct packet_arp *arp, const uint8_t to[ARP_MAC_BYTES],
	const struct arp_packet *packet)
{
	struct sockaddr_ll address = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ARP_ETHERTYPE),
		.sll_ifindex = arp->interface_index,
		.sll_halen = ARP_MAC_BYTES};
	uint8_t body[ARP_BYTES];
	memcpy(address.sll_addr, to, ARP_MAC_BYTES);
	arp_encode(packet, body);
	ssize_t sent = sendto(arp->fd, body, sizeof body, MSG_DONTWAIT,
		(const struct sockaddr *)&address, sizeof address);
	return sent == (ssize_t)sizeof body ? 0 : sent < 0 ? -errno : -EIO;
}

void packet_arp_receive(const struct packet_arp *arp, unsigned max_frames,
	void (*visit)(void *ctx, const struct arp_packet *packet), void *ctx)
{
	uint8_t body[ARP_BYTES];
	struct packet_frame frame;
	struct arp_packet packet;
	bool more = true;
	for (unsigned i = 0; i < max_frames && more; i++)
		if (packet_receive(arp->fd, body, sizeof body, &frame, &more) > 0 &&
			arp_decode(body, frame.bytes, &packet) == ARP_OK)
			visit(ctx, &packet);
}
