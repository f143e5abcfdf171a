/* node/failover/segment/segment_publish.h: keeps the addresses in this node's member record equal to those of
 * its host: Member.serve_ip6 for the boot interface, and Member.interface_addresses.
 *
 * Edge. segment_own.h chooses each address. One change is proposed at a time.
 */
#ifndef NODE_FAILOVER_SEGMENT_SEGMENT_PUBLISH_H
#define NODE_FAILOVER_SEGMENT_SEGMENT_PUBLISH_H

#include "proto/host/address_netlink.h"
#include "store/replica/replica.h"

struct segment_publish;

/* Both are borrowed until it is freed. `netlink` is that of the boot interface. */
struct segment_publish *segment_publish_new(
	struct replica *replica, struct address_netlink *netlink);
/* Call often, but not from a callback of the replica. */
void segment_publish_step(struct segment_publish *publish, uint64_t now_ms);
/* The memory is released with the outcome of a pending proposal. NULL is allowed. */
void segment_publish_free(struct segment_publish *publish);

#endif
