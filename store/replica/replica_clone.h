/* store/replica/replica_clone.h: what the replica does when its host has proof that a second server
 * runs as this node, with the same address. */
#ifndef STORE_REPLICA_REPLICA_CLONE_H
#define STORE_REPLICA_REPLICA_CLONE_H

#include "store/replica/replica.h"

/* The arguments are the three fields of PeerStatus about copies, and all zero if there is no copy. A
 * fenced copy sends nothing to its peers, proposes nothing and answers no client. */
void replica_set_copies(
	struct replica *replica, uint64_t serving_mac, uint64_t fenced_mac, bool is_fenced);

#endif
