/* node/events/event_facts.h: keeps the text of an event and its facts consistent. Pure. */
#ifndef NODE_EVENTS_EVENT_FACTS_H
#define NODE_EVENTS_EVENT_FACTS_H

#include "proto/base/ip.h"
#include "proto/msg/event.pb-c.h"

struct event;

/* The message points to `file`, so this must not be copied. */
struct event_facts {
	Pxe__EventFacts message;
	char file[UINT8_MAX + 1];
	uint8_t link_ip[IP_BYTES_MAX];
};

/* Makes `path` the event's file and its text. */
void event_facts_set_file(struct event *event, const char *path);
/* Shortens the text to `keep_bytes` at most, and appends a remark. */
void event_facts_add_remark(struct event *event, size_t keep_bytes, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Makes the last `bytes` of the text its detail. */
void event_facts_set_detail(struct event *event, size_t bytes);
/* Returns the message in `room`, which borrows from the event. */
Pxe__EventFacts *event_facts_of(struct event *event, struct event_facts *room);

#endif
