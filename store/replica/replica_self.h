/* store/replica/replica_self.h: what a node knows of itself, even while it has lost its state. */
#ifndef STORE_REPLICA_REPLICA_SELF_H
#define STORE_REPLICA_REPLICA_SELF_H

#include "store/replica/replica.h"

/* Returns this node's member record, or NULL. Until a damaged node has a state again, the record comes
 * from its rescue file, and has only the id, name, role, peer address and key. */
const Pxe__Member *replica_self(const struct replica *replica);

#endif
