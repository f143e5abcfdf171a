/* node/events/event_bytes.h: a sequence of packed events (varint length, Event), as in the history
 * files and in the messages between nodes. Pure but for the heap.
 */
#ifndef NODE_EVENTS_EVENT_BYTES_H
#define NODE_EVENTS_EVENT_BYTES_H

#include "proto/msg/event.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EVENT_BYTES_MAX 4096 /* of one event */

/* All zero is an empty sequence. */
struct event_bytes {
	uint8_t *data;
	size_t bytes;
};

/* False: the event is longer than EVENT_BYTES_MAX, and was not added. */
bool event_bytes_add(struct event_bytes *bytes, const Pxe__Event *event);
void event_bytes_fini(struct event_bytes *bytes);
/* Returns false if a packed event need not be unpacked and visited. */
typedef bool event_bytes_filter_fn(void *ctx, const uint8_t *packed, size_t bytes);
/* Visits the events in order, until `visit` returns false. It and `filter` may be NULL. Returns the bytes of
 * whole events. */
size_t event_bytes_each(const uint8_t *data, size_t bytes, event_bytes_filter_fn *filter,
	bool (*visit)(void *ctx, const Pxe__Event *event), void *ctx);
/* The number of whole events, which are not unpacked. */
size_t event_bytes_count(const uint8_t *data, size_t bytes);

#endif
