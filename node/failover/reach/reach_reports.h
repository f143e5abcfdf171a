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
	bool loses_probes; /* its port is full or it is stalled, so its own probes may fail anywhere */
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
/* Fills what the reports say; this node must take part. */
struct reach_evidence reach_reports_sum(const struct reach_reports *reports);

#endif
