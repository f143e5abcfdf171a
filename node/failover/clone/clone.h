/* node/failover/clone/clone.h: finds a running copy of this node, and decides which of the two serves.
 *
 * Two servers that start from one disk with one IP address are a single member to their peers, and a
 * message to that address reaches only one of them. ARP cannot tell them apart either: a proxy, a
 * switch's cache, a bond and a second card all answer with another MAC address, and a copy may have
 * the same one. So each node multicasts a frame that only a copy of it can verify or produce.
 *
 * Every frame has a new random challenge, and repeats the last challenge that its sender received.
 * The only evidence of a copy is a frame that this process did not send and that repeats one of its
 * recent challenges. A reflected or replayed frame cannot do that.
 *
 * The copy with the lower rank is fenced, and stays so, because its disk falls behind from then on.
 * A rank never falls and a fenced copy outranks none, so late frames cannot fence both.
 *
 * Pure.
 */
#ifndef NODE_FAILOVER_CLONE_CLONE_H
#define NODE_FAILOVER_CLONE_CLONE_H

#include "proto/wire/packet/node_frame.h"

#define CLONE_KEY_BYTES  32
#define CLONE_CHALLENGES 64
#define CLONE_REPLY_MS   20   /* the least time between two frames */
#define CLONE_GONE_MS    5000 /* without evidence, the other copy counts as stopped */

/* The first three fields are the rank, by falling weight. */
struct clone_claim {
	bool has_recorded_card; /* true wins */
	uint64_t incarnation;   /* of the process; the lower one wins */
	uint32_t lot;           /* the higher one wins; 0 until a foreign frame arrives */
	bool is_fenced;
	uint8_t mac[6];
};

/* The caller sets `key` and `own`, apart from the lot, and zeroes the rest. */
struct clone {
	uint8_t key[CLONE_KEY_BYTES];
	struct clone_claim own, other;
	uint64_t other_ms; /* of the last evidence; 0: there was none */
	uint64_t challenge[CLONE_CHALLENGES], sent_count, sent_ms;
	uint64_t echo;
	bool owes_reply;
};

/* When the next frame is to be sent. */
uint64_t clone_due_ms(const struct clone *clone);
/* Builds the next frame. Here and below, `now_ms` is monotonic and above 0. */
void clone_send(
	struct clone *clone, uint64_t random, uint64_t now_ms, uint8_t ret_body[NODE_FRAME_BYTES]);
/* Accepts any bytes. Returns true if they prove that a copy runs, and may then set own.is_fenced. */
bool clone_receive(struct clone *clone, const uint8_t *body, size_t bytes, uint64_t now_ms);
bool clone_is_heard(const struct clone *clone, uint64_t within_ms, uint64_t now_ms);

#endif
