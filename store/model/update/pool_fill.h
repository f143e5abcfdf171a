/* store/model/update/pool_fill.h: keeps the pool map consistent with the records. Pure.
 *
 * When a pool or its subnet changes, the use of all its addresses is computed again. A pool may have
 * a million addresses and no request is served meanwhile, so most are handled 64 at a time, and only
 * those that some record names are handled one by one.
 */
#ifndef STORE_MODEL_UPDATE_POOL_FILL_H
#define STORE_MODEL_UPDATE_POOL_FILL_H

#include "proto/base/ip.h"
#include "store/model/state/pool_map.h"

/* Follow a change of records that has been made: the message before and after, NULL for none. */
void pool_fill_on_subnet(struct model *model, const Pxe__Subnet *old, const Pxe__Subnet *now);
void pool_fill_on_pool(struct model *model, const Pxe__Pool *old, const Pxe__Pool *now);
/* The address's lease, reservation, block, holds, or use by the cluster itself changed. */
void pool_fill_on_ip(struct model *model, ipaddr ip);
/* The agreement may have changed. When a server fails or returns, this visits every ended lease. */
void pool_fill_on_agreement(struct model *model);
/* A lease is added (1), or is replaced or removed (-1). */
void pool_fill_count_lease(struct model *model, const struct lease_record *record, int change);
/* To be called before an ended lease is replaced or removed. */
void pool_fill_dequeue(struct model *model, struct lease_record *ended);
/* Set the use of an address of the span as the records have it. subnet: its pool's, NULL: none. */
void pool_fill_one(
	struct model *model, struct pool_span *span, const Pxe__Subnet *subnet, ipaddr ip);

#endif
