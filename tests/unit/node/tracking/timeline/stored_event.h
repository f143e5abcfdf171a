/* tests/unit/node/tracking/timeline/stored_event.h: steps a timeline with an event that has only
 * the fields and the wording of an old boot history. */
#ifndef TESTS_UNIT_NODE_TRACKING_TIMELINE_STORED_EVENT_H
#define TESTS_UNIT_NODE_TRACKING_TIMELINE_STORED_EVENT_H

#include "node/events/event_stored.h"
#include "node/tracking/timeline/timeline.h"

static inline const struct timeline_boot *stored_event_step(
	struct timeline *timeline, const Pxe__Event *event, unsigned traits)
{
	struct event_facts facts;
	const Pxe__Event current = event_stored_convert(event, &facts);

	return timeline_step(timeline, &current, traits);
}

#endif
