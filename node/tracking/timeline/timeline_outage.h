/* node/tracking/timeline/timeline_outage.h: the steps at which all machines of a link stop, whichever
 * node serves them [P11]. The result is derived from the boots on request, without a clock or I/O. */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_OUTAGE_H
#define NODE_TRACKING_TIMELINE_TIMELINE_OUTAGE_H

#include "node/tracking/timeline/timeline.h"

#define OUTAGE_MACHINES_NEEDED 3

/* These machines have each failed TRIES_NEEDED times since any machine of the link passed the step. */
struct timeline_outage {
	ipaddr link_ip; /* as in EventFacts */
	enum tries_step step;
	unsigned machines;
	const struct timeline_boot *example; /* the newest of their boots */
};

/* Calls `visit` for each outage. It must not change the timeline. */
void timeline_outage_each(const struct timeline *timeline, uint64_t now_ms,
	void (*visit)(void *ctx, const struct timeline_outage *outage), void *ctx);

#endif
