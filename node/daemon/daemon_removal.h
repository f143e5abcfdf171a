/* node/daemon/daemon_removal.h: was this node removed from the cluster?
 *
 * Pure. A removed node may have heard of it: its record says so, or is gone. Or it was away: then
 * the others refuse its key, as they do that of a new member which not all know yet. From the first
 * refusal on it answers nobody while it has no quorum: its own addresses may be others' by now
 * [R7]. A node that was rolled back also refuses keys, so no result justifies the advice to wipe.
 */
#ifndef NODE_DAEMON_DAEMON_REMOVAL_H
#define NODE_DAEMON_DAEMON_REMOVAL_H

#include "store/replica/replica.h"

#include <stdbool.h>
#include <stdint.h>

enum daemon_removal {
	DAEMON_REMOVAL_NONE,
	DAEMON_REMOVAL_MAYBE, /* somebody refuses our key: silent, without the quorum */
	DAEMON_REMOVAL_SURE,  /* and people are told */
};

/* dials_refused: of struct transport_stats. *refused_before: what it was when we last had the
 * quorum; 0 at first, then only this function's. */
enum daemon_removal daemon_removal_look(const struct replica_view *view, const struct model *model,
	uint64_t dials_refused, uint64_t *refused_before);
uint64_t daemon_removal_conditions(enum daemon_removal removal);
/* Are members that are silent to be dialed anew at this look? A connection of before our removal
 * stands, and leads nowhere: a new one tells. */
bool daemon_removal_dials(const struct replica_view *view);

#endif
