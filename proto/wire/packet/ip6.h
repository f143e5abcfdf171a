/* proto/wire/packet/ip6.h: IPv6 and UDP headers for packet sockets, and the MAC addresses that go with
 * IPv6 addresses.
 *
 * Pure. A packet here begins with its IPv6 header, as an AF_PACKET SOCK_DGRAM socket carries it;
 * the kernel adds the Ethernet header. The address 0 stands for the unspecified address "::".
 */
#ifndef PROTO_WIRE_IP6_H
#define PROTO_WIRE_IP6_H

#include "proto/base/ip.h"
#include "proto/wire/cursor.h"

#define IP6_ETHERTYPE      0x86dd
#define IP6_MAC_BYTES      6
#define IP6_ADDRESS_BYTES  16
#define IP6_HEADER_BYTES   40
#define IP6_MTU_MIN        1280
#define UDP6_HEADERS_BYTES 48 /* 40 of IPv6, 8 of UDP */

#define IP6_ALL_ROUTERS IP6(0xff02000000000000, 2)

enum ip6_protocol { IP6_TCP = 6, IP6_UDP = 17, IP6_ICMP = 58 };

enum ip6_reason {
	IP6_OK = 0,
	IP6_SHORT, /* fewer bytes than the headers or their lengths say */
	IP6_NOT_IP6,
	IP6_BAD_ADDRESS,    /* a multicast source, no destination, or an IPv4-mapped address */
	IP6_OTHER_PROTOCOL, /* also a fragment, or any other extension header */
	IP6_CHECKSUM,
};

struct ip6_header {
	ipaddr source;
	ipaddr destination;
	enum ip6_protocol protocol;
	uint8_t hop_limit;
};

struct udp6_flow {
	ipaddr source;
	ipaddr destination;
	uint16_t source_port;
	uint16_t destination_port;
};

struct udp6_datagram {
	struct udp6_flow flow;
	const uint8_t *payload; /* borrowed */
	size_t payload_bytes;
};

/* Always 16 bytes. ip6_get() returns 0 for "::" and for an IPv4-mapped address. ip6_put() requires
 * an IPv6 address or 0 (asserted). */
ipaddr ip6_get(struct cursor_reader *reader);
void ip6_put(struct cursor_writer *writer, ipaddr ip);

/* Completes a packet of `size` bytes whose message begins at IP6_HEADER_BYTES: writes the IPv6
 * header before the message, and the checksum into it. */
void ip6_seal(const struct ip6_header *header, uint8_t *packet, size_t size);

/* Validates a packet of `protocol`, and sets *ret_message to read what follows the IPv6 header,
 * without Ethernet padding. `check_sum` is false for TP_STATUS_CSUMNOTREADY, as in udp4_decode().
 * The outputs are untouched on failure. */
__attribute__((warn_unused_result)) enum ip6_reason ip6_decode(const void *packet, size_t size,
	enum ip6_protocol protocol, bool check_sum, struct ip6_header *ret_header,
	struct cursor_reader *ret_message);

/* A whole packet with hop limit 64. Returns its size, or 0 if it exceeds `capacity`. */
size_t udp6_encode(const struct udp6_flow *flow, const void *payload, size_t payload_bytes,
	uint8_t *ret_packet, size_t capacity);
__attribute__((warn_unused_result)) enum ip6_reason udp6_decode(
	const void *packet, size_t size, bool check_sum, struct udp6_datagram *ret_datagram);

/* The group that receives neighbour solicitations for `ip` (RFC 4291 §2.7.1). */
ipaddr ip6_solicited_node(ipaddr ip);
/* The MAC address of a multicast group (RFC 2464 §7). */
void ip6_multicast_mac(ipaddr group, uint8_t ret_mac[IP6_MAC_BYTES]);
/* The link-local address with the modified EUI-64 of `mac` (RFC 2464 §5). */
ipaddr ip6_link_local(const uint8_t mac[IP6_MAC_BYTES]);
/* The MAC address in a modified EUI-64. False if the interface identifier has another form. */
bool ip6_eui64_mac(ipaddr ip, uint8_t ret_mac[IP6_MAC_BYTES]);

#endif
