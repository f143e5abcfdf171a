/* node/failover/reach/reach_peers.h: do full-size frames pass between this node and the other serving
 * nodes, and if not, whose switch port drops them?
 *
 * Pure. The nodes exchange beacons (proto/wire/packet/node_frame.h). A size is *lost* if its beacons are
 * missing in either direction for several rounds in which the small one arrived, so a dead peer or a
 * network that drops all beacons causes no finding. A size is *proven* for a node if it passes to any
 * peer or to the gateway. If only one of the two nodes has proven a lost size, the other is the suspect.
 */
#ifndef NODE_FAILOVER_REACH_REACH_PEERS_H
#define NODE_FAILOVER_REACH_REACH_PEERS_H

#include "proto/wire/packet/node_frame.h"
#include "store/model/model.h"

#define REACH_ROUND_MS  500u
#define REACH_SILENT_MS 3000u /* after which a peer's last beacon no longer counts */
#define REACH_BYTES_MAX 9216u /* the largest frame that is tested */
/* A test must find its fault within these rounds, so that `health` names it within 15 s [P11]. */
#define REACH_NOTICE_ROUNDS (10000u / REACH_ROUND_MS)

struct reach_peer {
	uint64_t id;
	uint64_t heard_ms; /* 0: never */
	uint8_t mac[6];
	struct node_beacon said;    /* its newest */
	uint8_t missed[NODE_SIZES]; /* rounds since its last beacon of each size */
};

/* All zero at the start. */
struct reach_peers {
	struct reach_peer peer[MODEL_MEMBERS_MAX];
	size_t count;
};

struct reach_verdict {
	uint16_t proven_bytes;
	uint16_t doubted_bytes;      /* the smallest size that is lost, or may soon be; 0: none */
	uint16_t lost_bytes;         /* 0: none */
	uint64_t lost_peer, suspect; /* members; 0: none, or not known */
};

/* These are the other serving members from now on. */
void reach_peers_set(struct reach_peers *peers, const uint64_t *ids, size_t count);
/* For each round in which the peer's port is saturated: a full queue has room only for small frames. */
void reach_peers_excuse(struct reach_peers *peers, uint64_t id);
void reach_peers_on_beacon(struct reach_peers *peers, const struct node_beacon *beacon,
	const uint8_t mac[6], uint64_t now_ms);
/* NULL if it is not one of them. */
const struct reach_peer *reach_peers_find(const struct reach_peers *peers, uint64_t id);
bool reach_peer_is_heard(const struct reach_peer *peer, uint64_t now_ms);
/* Completes this round's beacon for a peer: sets `to`, `sent_bytes` and `missed`. */
void reach_peer_address(const struct reach_peer *peer, uint64_t now_ms, struct node_beacon *beacon);
/* gateway_bytes: the gateway has just echoed a packet of this size; or 0. */
struct reach_verdict reach_peers_judge(
	const struct reach_peers *peers, uint64_t self, uint16_t gateway_bytes, uint64_t now_ms);

#endif
