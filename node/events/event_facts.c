#include "node/events/event_facts.h"

#include "node/events/events.h"
#include "proto/base/text_copy.h"
#include "proto/msg/msg_ip.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static_assert(sizeof(((struct event *)NULL)->text) <= UINT8_MAX + 1, "a byte holds every offset");

void event_facts_set_file(struct event *event, const char *path)
{
	text_copy(event->text, sizeof event->text, path);
	boot_ticket_redact(event->text); /* before the length is taken */
	event->file_bytes = (uint8_t)strlen(event->text);
}

void event_facts_add_remark(struct event *event, size_t keep_bytes, const char *format, ...)
{
	const size_t at = strnlen(event->text, keep_bytes);
	va_list args;

	if (event->file_bytes > at)
		event->file_bytes = (uint8_t)at;
	va_start(args, format);
	vsnprintf(event->text + at, sizeof event->text - at, format, args);
	va_end(args);
}

void event_facts_set_detail(struct event *event, size_t bytes)
{
	const size_t all = strlen(event->text);

	event->detail_at = (uint8_t)(all > bytes ? all - bytes : 0);
}

Pxe__EventFacts *event_facts_of(struct event *event, struct event_facts *room)
{
	Pxe__EventFacts *facts = &room->message;

	pxe__event_facts__init(facts);
	text_copy(room->file, event->file_bytes + 1u, event->text);
	facts->file = room->file;
	if (event->cause != PXE__BOOT_CAUSE__BOOT_CAUSE_NONE || event->failed)
		facts->detail = event->text + strnlen(event->text, event->detail_at);
	facts->by_ipxe = event->is_ipxe;
	facts->taken_over = event->taken_over;
	facts->is_part = event->is_part;
	facts->to_other_server = event->to_other_server;
	if (event->link_ip != 0)
		facts->link_ip = msg_ip_field(event->link_ip, room->link_ip);
	return facts;
}
