/* node/failover/reach/reach_paths.h: compares the two paths to each peer, beacons and replication.
 *
 * Pure. Beacons need no reply, so they show that a peer runs although TCP fails in either direction.
 * Replication without beacons shows that the switch blocks the nodes' EtherType.
 */
#ifndef NODE_FAILOVER_REACH_REACH_PATHS_H
#define NODE_FAILOVER_REACH_REACH_PATHS_H

#include "node/failover/reach/reach_peers.h"
#include "store/replica/replica.h"

struct reach_sign {
	uint64_t peer;   /* 0: none */
	unsigned rounds; /* in a row */
};

/* All zero at the start. */
struct reach_paths {
	struct reach_sign only_beacons, no_beacons;
	bool is_deaf;         /* the peer of `only_beacons` receives none from this node */
	uint32_t beacon_rank; /* as in PeerStatus */
};

/* Call it in each round. */
void reach_paths_step(struct reach_paths *paths, const struct reach_peers *peers,
	const struct replica_view *view, uint64_t now_ms);
/* Fills unconnected_*, beacon_rank and beacons_unheard. */
void reach_paths_fill_status(const struct reach_paths *paths, Pxe__PeerStatus *status);

#endif
