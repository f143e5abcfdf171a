/* node/failover/reach/reach_reports.h: what the nodes report about their probes of each other, on one
 * interface. Pure. */
#ifndef NODE_FAILOVER_REACH_REACH_REPORTS_H
#define NODE_FAILOVER_REACH_REACH_REPORTS_H

#include "node/failover/reach/reach_outcome.h"
#include "store/replica/replica.h"

#define REACH_KIND_BITS 4u /* for each member in PeerStatus */

struct reach_member {
	const Pxe__Member *record;
	/* NULL unless it takes part: it runs, serves files, and is on the others' segment. */
	const Pxe__PeerStatus *status;
	bool can_take_over; /* as far as it knows itself */
	bool is_saturated;  /* its full port may lose its own probes */
	struct reach_seen seen;
};

/* It borrows from the model and the view. Members are in the order of their ids. */
struct reach_reports {
	struct reach_member member[MODEL_MEMBERS_MAX];
	size_t count;
	size_t self;       /* `count` if this node does not take part */
	bool is_separated; /* it does not, because another node does not answer its ARP requests */
};

void reach_reports_read(const struct model *model, const struct replica_view *view,
	const char *additional, struct reach_reports *ret_reports);
/* Would machines fare well at this member, by its own status? */
bool reach_reports_can_take_over(
	const struct replica_member_view *member, const char *additional, bool needs_addresses);
/* Fills what the reports say; this node must take part. */
struct reach_evidence reach_reports_sum(const struct reach_reports *reports);

#endif
