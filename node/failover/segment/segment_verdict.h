/* node/failover/segment/segment_verdict.h: which service addresses would machines not reach on this node?
 *
 * Pure. The serving nodes probe each other on their boot interfaces. A node and the peers
 * that answer it form a *side*. While a peer is silent there are two sides, and a service address
 * belongs on one of them only. The other side is *barred* from it. The side with the better
 * evidence wins (enum segment_evidence). If the evidence is equal, the side with the greater weight
 * wins: it has, in this order,
 *
 *   a node that is not drained; more nodes; a link that did not just come up; the oldest member.
 *
 * Each node publishes its own evidence and weight and decides for itself. It yields only to a peer
 * that has noticed the split as well and is not barred, so the best side always keeps an address.
 * It yields after SEGMENT_BEATEN_MS: while a split begins or ends, the nodes' reports disagree. An
 * address that has just been configured is yielded at once, before the node can take it.
 *
 * A node remembers a loss on evidence, and stays barred while the winner is down. A loss on weight
 * is a guess, and ends with the winner.
 *
 * A node that joined with --other-segment, and is in another IP network than the others, is *remote*.
 * It is barred from every address outside its own networks, whichever nodes run. The others do not
 * probe it or report a split, and yield to it only the addresses in its networks.
 */
#ifndef NODE_FAILOVER_SEGMENT_SEGMENT_VERDICT_H
#define NODE_FAILOVER_SEGMENT_SEGMENT_VERDICT_H

#include "store/model/model.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bits; a greater sum is better. The gateway counts less because a router may answer ARP for its
 * address on other segments too, as Linux does. */
enum segment_evidence {
	SEGMENT_GATEWAY = 1, /* the gateway of the address's subnet answers on the interface */
	SEGMENT_ON_LINK = 2, /* the address is in a network of the interface */
};
#define SEGMENT_EVIDENCE_BITS 2u
#define SEGMENT_BEATEN_MS     1500u  /* three rounds of probes */
#define SEGMENT_LINK_NEW_MS   60000u /* spanning tree may block a port for 50 s */

/* What a node publishes in its PeerStatus. */
struct segment_report {
	uint64_t weight;       /* 0: it has no link */
	uint32_t evidence;     /* SEGMENT_EVIDENCE_BITS for each slot */
	uint64_t unheard;      /* the member that it yields to, else a silent one; 0: none */
	uint32_t barred_slots; /* bit: Place.slot */
	bool lacks_address;    /* its own address is not on its host, so probes for it fail */
	bool is_remote;
};

enum segment_contact {
	SEGMENT_UNKNOWN, /* down, without a link, or not probed for long enough */
	SEGMENT_ANSWERS,
	SEGMENT_SILENT,
	SEGMENT_APART, /* not probed: one of the two nodes is remote from the other */
};

/* Another serving member, whether it runs or not. */
struct segment_peer {
	uint64_t id;
	enum segment_contact contact;
	struct segment_report report; /* all zero: it is down */
};

struct segment_input {
	uint64_t now_ms; /* monotonic, above 0 */
	uint64_t self;
	uint64_t remote_from; /* a member from which this node is remote; 0: it is not */
	bool has_link, is_drained, lacks_address;
	ipaddr service_ip[MODEL_SERVICE_MAX]; /* by slot; 0: the slot is free */
	uint32_t evidence;
	struct segment_peer peer[MODEL_MEMBERS_MAX];
	size_t peer_count;
};

/* A loss on evidence. */
struct segment_loss {
	uint64_t winner; /* 0: none */
	ipaddr ip;
	uint32_t evidence; /* of the winner */
};

/* The arrays are by slot. Starts as zeros. */
struct segment_memory {
	uint64_t link_since_ms; /* 0: no link. A link found at startup is new, as after a reboot */
	struct segment_loss loss[MODEL_SERVICE_MAX];
	/* The slot's address at the last call, and since when. */
	ipaddr listed_ip[MODEL_SERVICE_MAX];
	uint64_t listed_ms[MODEL_SERVICE_MAX];
	uint64_t beaten_since_ms[MODEL_SERVICE_MAX]; /* 0: no silent peer has a better claim */
};

struct segment_report segment_verdict(
	const struct segment_input *input, struct segment_memory *memory);

#endif
