#include "proto/wire/packet/neighbour.h"

#include <string.h>

#define NONCE_OPTION_BYTES 8

uint16_t neighbour_ethertype(bool is6)
{
	return is6 ? IP6_ETHERTYPE : ARP_ETHERTYPE;
}

const char *neighbour_protocol(ipaddr ip)
{
	return ip_is6(ip) ? "neighbour discovery" : "ARP";
}

struct neighbour_message neighbour_probe(const uint8_t mac[ARP_MAC_BYTES], ipaddr ip)
{
	struct neighbour_message message = {.target_ip = ip};

	memcpy(message.sender_mac, mac, ARP_MAC_BYTES);
	return message;
}

/* ---- ARP */

static size_t encode_arp(
	const struct neighbour_message *message, uint8_t *ret_body, uint8_t ret_to[ARP_MAC_BYTES])
{
	struct arp_packet packet = {.op = message->is_reply ? ARP_REPLY : ARP_REQUEST,
		.sender_ip = ip_v4(message->sender_ip),
		.target_ip = ip_v4(message->target_ip)};

	memcpy(packet.sender_mac, message->sender_mac, ARP_MAC_BYTES);
	memcpy(packet.target_mac, message->tag, ARP_MAC_BYTES);
	arp_encode(&packet, ret_body);
	memset(ret_to, 0xff, ARP_MAC_BYTES);
	return ARP_BYTES;
}

static bool decode_arp(const uint8_t *body, size_t bytes, struct neighbour_message *ret_message)
{
	struct arp_packet packet;

	if (arp_decode(body, bytes, &packet) != ARP_OK)
		return false;
	*ret_message = neighbour_probe(packet.sender_mac, packet.target_ip);
	ret_message->sender_ip = packet.sender_ip;
	ret_message->is_reply = packet.op == ARP_REPLY;
	memcpy(ret_message->tag, packet.target_mac, ARP_MAC_BYTES);
	return true;
}

/* ---- neighbour discovery */

static size_t encode_nd(
	const struct neighbour_message *message, uint8_t *ret_body, uint8_t ret_to[ARP_MAC_BYTES])
{
	static const uint8_t no_tag[ARP_MAC_BYTES] = {0};
	uint8_t nonce[NONCE_OPTION_BYTES];
	struct cursor_writer options;
	struct nd_message nd = {.type = ND_NS,
		.source = message->sender_ip,
		.destination = ip6_solicited_node(message->target_ip),
		.target = message->target_ip,
		.has_mac = message->sender_ip != 0,
		.options = nonce};

	memcpy(nd.mac, message->sender_mac, ARP_MAC_BYTES);
	cursor_writer_init(&options, nonce, sizeof nonce);
	if (message->is_reply) {
		nd.type = ND_NA;
		nd.destination = IP6_ALL_NODES;
		nd.target = message->sender_ip;
		nd.flags = ND_NA_OVERRIDE;
	} else if (memcmp(message->tag, no_tag, sizeof no_tag) != 0) {
		nd_put_option(&options, ND_NONCE, message->tag, sizeof message->tag);
	}
	nd.options_bytes = options.size;
	ip6_multicast_mac(nd.destination, ret_to);
	return nd_encode(&nd, ret_body, NEIGHBOUR_BYTES_MAX);
}

/* The checksum is not verified, as ARP has none: a local sender may leave it to the network card. */
static bool decode_nd(const uint8_t *body, size_t bytes, const uint8_t from[ARP_MAC_BYTES],
	struct neighbour_message *ret_message)
{
	struct nd_message nd;
	struct cursor_reader nonce;
	size_t at = 0;

	if (nd_decode(body, bytes, false, &nd) != ND_OK || (nd.type != ND_NS && nd.type != ND_NA))
		return false;
	*ret_message = neighbour_probe(nd.has_mac ? nd.mac : from, nd.target);
	ret_message->is_reply = nd.type == ND_NA;
	ret_message->sender_ip = nd.type == ND_NA ? nd.target : nd.source;
	if (nd.type == ND_NS && nd_next_option(&nd, ND_NONCE, &at, &nonce))
		for (size_t i = 0; i < sizeof ret_message->tag; i++)
			ret_message->tag[i] = cursor_u8(&nonce);
	return true;
}

/* ---- */

size_t neighbour_encode(const struct neighbour_message *message,
	uint8_t ret_body[NEIGHBOUR_BYTES_MAX], uint8_t ret_to[ARP_MAC_BYTES])
{
	return ip_is6(message->target_ip) ? encode_nd(message, ret_body, ret_to)
					  : encode_arp(message, ret_body, ret_to);
}

bool neighbour_decode(bool is6, const uint8_t *body, size_t bytes,
	const uint8_t from[ARP_MAC_BYTES], struct neighbour_message *ret_message)
{
	return is6 ? decode_nd(body, bytes, from, ret_message)
		   : decode_arp(body, bytes, ret_message);
}
