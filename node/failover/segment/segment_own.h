/* node/failover/segment/segment_own.h: which address of an interface a node publishes
 * (segment_publish.h), and when.
 *
 * Pure. It is a stable address in a subnet of the cluster. The published address stays while
 * the interface has it, and for SEGMENT_OWN_GRACE_MS longer: a network manager may be adding it
 * again.
 */
#ifndef NODE_FAILOVER_SEGMENT_SEGMENT_OWN_H
#define NODE_FAILOVER_SEGMENT_SEGMENT_OWN_H

#include "proto/host/address_netlink.h"
#include "store/model/model.h"

#define SEGMENT_OWN_GRACE_MS 5000u

/* One pass over the host's addresses. The caller sets the first three fields. */
struct segment_own_choice {
	const struct model *model;
	ipaddr published;
	bool is4;
	ipaddr best; /* 0: none */
	unsigned merit;
};

/* Starts as zeros. */
struct segment_own {
	ipaddr wanted;
	uint64_t since_ms;
	/* The cluster has decided on this address at this revision. If it refused, it would again. */
	bool is_decided;
	ipaddr decided;
	uint64_t decided_revision;
};

/* For address_netlink_each(); ctx is a struct segment_own_choice. */
void segment_own_consider(void *ctx, const struct address_found *found);
/* True: choice->best is to be proposed. */
bool segment_own_step(
	struct segment_own *own, const struct segment_own_choice *choice, uint64_t now_ms);

#endif
