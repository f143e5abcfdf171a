/* proto/wire/packet/node_frame.h: Ethernet frames that the nodes send to each other. They have an EtherType
 * of their own, so neither a switch's ARP cache nor a host's IP firewall intercepts them.
 *
 * Pure. A body is what follows the Ethernet header: the bytes "pxec", the kind, and the fields below
 * in network order. Receivers ignore further bytes, and kinds that they do not know.
 */
#ifndef PROTO_WIRE_NODE_FRAME_H
#define PROTO_WIRE_NODE_FRAME_H

#include "proto/base/ip.h"
#include "proto/wire/cursor.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NODE_FRAME_ETHERTYPE 0x88b5 /* IEEE 802 local experimental */
#define NODE_FRAME_KIND_AT   4
#define NODE_FRAME_BYTES     64 /* of any body without padding */
#define NODE_FRAME_TAG_BYTES 6

enum node_frame_kind { NODE_FRAME_PROBE = 1, NODE_FRAME_BEACON = 2, NODE_FRAME_CLONE = 3 };

/* A copy of a node's probe for a service address (neighbour.h). */
struct node_probe {
	ipaddr ip;
	uint8_t tag[NODE_FRAME_TAG_BYTES];
};

/* The sizes that beacons test: 1500 bytes, and the MTU if that is larger. */
enum node_size { NODE_SIZE_STANDARD, NODE_SIZE_JUMBO, NODE_SIZES };

/* In each round a node sends a peer one padded beacon for each size, and then a small one. */
struct node_beacon {
	uint64_t cluster;  /* the beginning of the cluster's id */
	uint64_t from, to; /* members */
	uint8_t size;      /* enum node_size; NODE_SIZES: the small one */
	uint8_t rank; /* enum fitness_rank of the sender; UINT8_MAX: it only says that it is not fit */
	uint16_t mtu;
	uint16_t proven_bytes; /* frames of this size pass the sender's port in both directions */
	uint16_t sent_bytes[NODE_SIZES]; /* in this round; 0: none */
	uint8_t missed[NODE_SIZES];      /* rounds since the sender received one from `to` */
};

/* These write and read the start of a body. The cursor is then at the first field. */
struct cursor_writer node_frame_begin(enum node_frame_kind kind, uint8_t body[NODE_FRAME_BYTES]);
bool node_frame_is_kind(enum node_frame_kind kind, const uint8_t *body, size_t bytes,
	struct cursor_reader *ret_rest);

void node_probe_encode(const struct node_probe *probe, uint8_t ret_body[NODE_FRAME_BYTES]);
void node_beacon_encode(const struct node_beacon *beacon, uint8_t ret_body[NODE_FRAME_BYTES]);
/* False if the body is no valid frame of this kind. */
__attribute__((warn_unused_result)) bool node_probe_decode(
	const uint8_t *body, size_t bytes, struct node_probe *ret_probe);
__attribute__((warn_unused_result)) bool node_beacon_decode(
	const uint8_t *body, size_t bytes, struct node_beacon *ret_beacon);

#endif
