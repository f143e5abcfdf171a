#include "node/events/events_printf.h"

#include "proto/base/strbuf.h"

void events_printf(struct events *events, Pxe__EventKind kind, ipaddr ip, const char *format, ...)
{
	struct event event = {.kind = kind, .ip = ip};
	struct strbuf text = strbuf_over(event.text, sizeof event.text);
	va_list args;

	va_start(args, format);
	strbuf_vprintf(&text, format, args);
	va_end(args);
	if (events != NULL)
		events_post(events, &event);
}
