/* node/events/event_stored.h: supplies the facts of an event in a boot history that a release before
 * 0.6.0 has stored. Pure.
 *
 * Such an event has them only in its text, whose wording is that of those releases.
 */
#ifndef NODE_EVENTS_EVENT_STORED_H
#define NODE_EVENTS_EVENT_STORED_H

#include "node/events/event_facts.h"

/* Returns a copy that has facts, and that borrows from both arguments. */
Pxe__Event event_stored_convert(const Pxe__Event *event, struct event_facts *room);

#endif
