/* proto/wire/packet/nd.h: neighbour discovery over Ethernet (RFC 4861): router and neighbour solicitations
 * and advertisements.
 *
 * Pure. A packet here begins with its IPv6 header (ip6.h). To send options other than the
 * link-layer address, write them with nd_put_*() and point `options` at them.
 */
#ifndef PROTO_WIRE_ND_H
#define PROTO_WIRE_ND_H

#include "proto/wire/packet/ip6.h"

#define ND_PACKET_MAX IP6_MTU_MIN /* what every link carries; the decoder accepts more */

/* The ICMPv6 types. The names avoid those of <netinet/icmp6.h>. */
enum nd_type { ND_RS = 133, ND_RA = 134, ND_NS = 135, ND_NA = 136 };

enum nd_flag {
	ND_RA_MANAGED = 0x80, /* M: addresses come from DHCPv6 */
	ND_RA_OTHER = 0x40,   /* O: other settings come from DHCPv6 */
	ND_NA_ROUTER = 0x80,
	ND_NA_SOLICITED = 0x40,
	ND_NA_OVERRIDE = 0x20,
	ND_PREFIX_ON_LINK = 0x80,
	ND_PREFIX_AUTONOMOUS = 0x40,
};

enum nd_code {
	ND_SOURCE_MAC = 1,
	ND_TARGET_MAC = 2,
	ND_PREFIX = 3,
	ND_MTU = 5,
	ND_NONCE = 14, /* RFC 7527 */
	ND_RDNSS = 25,
	ND_DNSSL = 31,
	ND_PRIVATE = 253, /* for experiments (RFC 4727); other hosts ignore it */
};

enum nd_reason {
	ND_OK = 0,
	ND_BAD_PACKET, /* refused by ip6_decode() */
	ND_OTHER_TYPE, /* ICMPv6, but none of the four messages */
	ND_SHORT,
	ND_FORWARDED, /* the hop limit is not 255, so it may come from another link */
	ND_BAD_CODE,
	ND_BAD_OPTION,  /* of length 0, or longer than the packet */
	ND_BAD_ADDRESS, /* a source, destination or target that the message may not have */
};

struct nd_message {
	enum nd_type type;
	ipaddr source; /* 0: "::" */
	ipaddr destination;
	ipaddr target;           /* ND_NS, ND_NA */
	uint8_t flags;           /* ND_RA, ND_NA */
	uint16_t router_seconds; /* ND_RA; 0: the sender is not a default router */
	/* The link-layer address option: the target's in ND_NA, otherwise the source's. */
	bool has_mac;
	uint8_t mac[IP6_MAC_BYTES];
	const uint8_t *options; /* borrowed; a decoded message has all of its options here */
	size_t options_bytes;
};

struct nd_prefix {
	ipaddr network;
	uint8_t length;
	uint8_t flags;
	uint32_t valid_seconds;
	uint32_t preferred_seconds;
};

/* Applies the validity checks of RFC 4861 §6.1 and §7.1. `check_sum` is as in ip6_decode().
 * *ret_message borrows from the packet, and is untouched on failure. */
__attribute__((warn_unused_result)) enum nd_reason nd_decode(
	const void *packet, size_t size, bool check_sum, struct nd_message *ret_message);

/* Returns the size of the packet, or 0 if it exceeds `capacity`. */
size_t nd_encode(const struct nd_message *message, uint8_t *ret_packet, size_t capacity);

/* Finds the next option with `code`; *at starts at 0. *ret_value reads what follows the type and
 * length, with any padding. */
bool nd_next_option(const struct nd_message *message, enum nd_code code, size_t *at,
	struct cursor_reader *ret_value);
/* The same for prefix options; skips malformed ones. */
bool nd_next_prefix(const struct nd_message *message, size_t *at, struct nd_prefix *ret_prefix);

/* Pads the value with zeros, so 6, 14, 22, ... bytes are read back unchanged. */
void nd_put_option(struct cursor_writer *writer, enum nd_code code, const void *value, size_t size);
void nd_put_prefix(struct cursor_writer *writer, const struct nd_prefix *prefix);
void nd_put_mtu(struct cursor_writer *writer, uint32_t mtu);
/* ND_RDNSS or ND_DNSSL (RFC 8106). The list is that of DHCPv6 option 23 or 24: addresses of 16
 * bytes, or uncompressed domain names. */
void nd_put_dns(struct cursor_writer *writer, enum nd_code code, uint32_t lifetime_seconds,
	const void *list, size_t size);

#endif
