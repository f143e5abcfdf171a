/* store/replica/replica_date.h: the best date that a node knows, for what it sends to other systems. */
#ifndef STORE_REPLICA_REPLICA_DATE_H
#define STORE_REPLICA_REPLICA_DATE_H

#include "store/replica/replica.h"

/* The cluster's real time, which follows most clocks. This node's own clock if the node has not
 * learned the time since it started. */
uint64_t replica_date_ms(const struct replica *replica);

#endif
