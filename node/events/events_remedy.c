/* This is apart from events.c, so that the simulator can replace events_post(). */
#include "node/events/events.h"

#include "proto/base/remedy.h"

#include <string.h>

void event_split_remedy(struct event *event)
{
	const size_t at = remedy_unmark(event->text);

	event->remedy_bytes = (uint8_t)(at > 0 ? strlen(event->text + at) : 0);
}
