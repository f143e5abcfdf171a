/* node/manage/admin/cluster/admin_segment.h: what the nodes report about their segment (node/failover/segment), in words
 * for an operator. Pure. */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_SEGMENT_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_SEGMENT_H

#include "proto/diag/diag.h"
#include "proto/msg/admin.pb-c.h"
#include "store/replica/replica.h"

enum admin_segment {
	ADMIN_SEGMENT_OK = PXE__SEGMENT_SEVERITY__SEGMENT_OK,
	ADMIN_SEGMENT_NOTE = PXE__SEGMENT_SEVERITY__SEGMENT_NOTE,
	ADMIN_SEGMENT_WARNING = PXE__SEGMENT_SEVERITY__SEGMENT_WARNING,
	ADMIN_SEGMENT_PROBLEM = PXE__SEGMENT_SEVERITY__SEGMENT_PROBLEM,
};

/* ret_fault names the member and says what is wrong and what to do. It has no code, and is empty for
 * ADMIN_SEGMENT_OK, which is also the result for a witness and for a member that is down. */
enum admin_segment admin_segment_describe(const struct model *model,
	const struct replica_view *view, uint64_t id, struct diag *ret_fault);
/* The same for what keeps the member from serving IPv6 (node/failover/segment/segment_ip6.h).
 * ADMIN_SEGMENT_OK leaves ret_fault as it is. */
enum admin_segment admin_segment_describe_ip6(const struct model *model,
	const struct replica_view *view, uint64_t id, struct diag *ret_fault);
/* Has the member's firewall or switch port a fault (node/failover/reach) on an additional interface,
 * or on the boot interface ("")? Then ret_fault describes it. A member that is down may have one too. */
bool admin_segment_describe_reach(const struct model *model, const struct replica_view *view,
	uint64_t id, const char *interface, struct diag *ret_fault);
/* The member that this one is separated from; 0: none. Both sides notice a split, and it is
 * reported for the side that loses. A node that notices nothing itself is reported by the others.
 * `status` is its report on the interface. */
uint64_t admin_segment_separated_from(const struct replica_view *view, uint64_t id,
	const char *interface, const Pxe__PeerStatus *status);
/* Has the boot segment service addresses, and is the member barred from all of them? */
bool admin_segment_is_off(const struct model *model, const Pxe__PeerStatus *status);
/* Returns false unless the member waits for a port that another program has. */
bool admin_segment_describe_ports(const struct model *model, const struct replica_view *view,
	uint64_t id, struct diag *ret_fault);

#endif
