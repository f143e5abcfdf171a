/* node/lease/dhcp/protocol/dhcp_answer.h: which node answers a client, when all nodes hear it.
 *
 * Pure. Rendezvous hash: each live full member has a score for the client, the highest answers. So
 * every node comes to the same choice without talking, and when a member goes only its own clients
 * move. Some requests are one member's first of all: what the log has to decide is the leader's. A
 * client that asks again is answered by everyone, and by the log, so that all say the same.
 */
#ifndef NODE_LEASE_DHCP_DHCP_ANSWER_H
#define NODE_LEASE_DHCP_DHCP_ANSWER_H

#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "node/lease/dhcp/protocol/dhcp_view.h"

#define DHCP_REPEAT_MS 10000 /* a packet like an earlier one is a repeat within this time */
/* A power of two; clients that collide forget each other, no more. */
#define DHCP_REPEAT_SLOTS 8192

/* Is the member live, and can it be relied on to reach the DHCPv4 clients of this interface? */
bool dhcp_answer_is_live(const struct dhcp_view *view, uint64_t member, const char *interface);

/* How many live members come before us for this client; 0: we answer. Also 0 if we are not among
 * the live ones: whoever asks has no reason to wait then. first: the member whose turn it is
 * before all others; 0: none. */
unsigned dhcp_answer_rank(const struct dhcp_view *view, const char *interface, bool is6,
	const uint8_t *client, size_t client_bytes, uint64_t first);

/* What each client sent last, by type of message. Zero-initialise it. */
struct dhcp_repeats {
	struct dhcp_repeat {
		uint64_t hash; /* of client and type; 0: empty */
		uint64_t first_ms;
		uint32_t xid;
		uint16_t secs;
	} slot[DHCP_REPEAT_SLOTS];
};

/* Note the request. true: the client asks again (same xid, or `secs` grown, within DHCP_REPEAT_MS
 * of the first). */
bool dhcp_answer_is_repeat(
	struct dhcp_repeats *repeats, const struct dhcp_request *request, uint64_t boot_ms);

#endif
