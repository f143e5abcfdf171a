/* proto/wire/packet/neighbour.h: "who has this address?" and its reply, in one form for ARP (arp.h) and
 * for the neighbour solicitations and advertisements of IPv6 (nd.h).
 *
 * Pure. A body is what follows the Ethernet header.
 */
#ifndef PROTO_WIRE_NEIGHBOUR_H
#define PROTO_WIRE_NEIGHBOUR_H

#include "proto/base/ip.h"
#include "proto/wire/packet/arp.h"
#include "proto/wire/packet/nd.h"

#define NEIGHBOUR_BYTES_MAX ND_PACKET_MAX

struct neighbour_message {
	ipaddr sender_ip; /* the sender says that it has this address; 0: the request is a probe */
	/* The address that a request asks for. In an ARP reply: that of the requester, or 0 if it
	 * sent a probe. In any other reply, sender_ip. */
	ipaddr target_ip;
	bool is_reply;
	uint8_t sender_mac[ARP_MAC_BYTES];
	/* In a probe, six bytes that the owner of the address ignores: ARP's target hardware address
	 * (RFC 826), or the Nonce option (RFC 7527). In an ARP reply, the requester's MAC address. */
	uint8_t tag[ARP_MAC_BYTES];
};

uint16_t neighbour_ethertype(bool is6);
/* For messages: "ARP" or "neighbour discovery". */
const char *neighbour_protocol(ipaddr ip);

/* "Is this address in use?" It changes no neighbour cache (RFC 5227 §2.1.1, RFC 4862 §5.4). The
 * owner of an IPv6 address replies to all nodes. */
struct neighbour_message neighbour_probe(const uint8_t mac[ARP_MAC_BYTES], ipaddr ip);

/* The family is that of target_ip. An IPv6 reply is always an announcement: it goes to all nodes,
 * with the Override flag. ret_to is the broadcast or multicast address for the frame. Returns the
 * size of the body. */
size_t neighbour_encode(const struct neighbour_message *message,
	uint8_t ret_body[NEIGHBOUR_BYTES_MAX], uint8_t ret_to[ARP_MAC_BYTES]);
/* `from` is the source address of the frame. False if the body is no valid message of this kind. */
__attribute__((warn_unused_result)) bool neighbour_decode(bool is6, const uint8_t *body,
	size_t bytes, const uint8_t from[ARP_MAC_BYTES], struct neighbour_message *ret_message);

#endif
