/* tests/client_packets.h: packets and options that only the tests' clients send. */
#ifndef TESTS_CLIENT_PACKETS_H
#define TESTS_CLIENT_PACKETS_H

#include "proto/wire/dhcp/dhcp6_build.h"
#include "proto/wire/packet/arp.h"

#include <string.h>

/* RFC 5227 §2.1.1 */
static inline struct arp_packet arp_probe(const uint8_t mac[ARP_MAC_BYTES], uint32_t address)
{
	struct arp_packet packet = {.op = ARP_REQUEST, .target_ip = address};
	memcpy(packet.sender_mac, mac, ARP_MAC_BYTES);
	return packet;
}

/* The reply of the owner of the target address. */
static inline struct arp_packet arp_reply(
	const struct arp_packet *request, const uint8_t mac[ARP_MAC_BYTES])
{
	struct arp_packet packet = {
		.op = ARP_REPLY, .sender_ip = request->target_ip, .target_ip = request->sender_ip};
	memcpy(packet.sender_mac, mac, ARP_MAC_BYTES);
	memcpy(packet.target_mac, request->sender_mac, ARP_MAC_BYTES);
	return packet;
}

static inline void dhcp6_build_u16(struct dhcp6_builder *builder, uint16_t code, uint16_t value)
{
	dhcp6_build_u16_list(builder, code, &value, 1);
}

static inline void dhcp6_build_user_class(struct dhcp6_builder *builder, const char *text)
{
	dhcp6_build_open(builder, DHCP6_USER_CLASS);
	cursor_put_u16(&builder->writer, (uint16_t)strlen(text));
	cursor_put_bytes(&builder->writer, text, strlen(text));
	dhcp6_build_close(builder);
}

#endif
