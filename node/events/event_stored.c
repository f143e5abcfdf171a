#include "node/events/event_stored.h"

#include "proto/base/array.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#define KIND(name)  PXE__EVENT_KIND__EVENT_##name
#define CAUSE(name) PXE__BOOT_CAUSE__BOOT_CAUSE_##name
#define UNBOOTABLE  "cannot boot: "
#define REFUSED     "refused "
#define NO_OFFER    "none"

/* Returns the length of the label if the text begins with it, or else 0. */
static size_t measure_label(const char *text, const char *label)
{
	return strncmp(text, label, strlen(label)) == 0 ? strlen(label) : 0;
}

static size_t measure_path(const char *text)
{
	static const char *const remarks[] = {": *", " by HTTPS*", " and [1-9]* more file*"};

	for (const char *at = text; (at = strpbrk(at, ": ")) != NULL; at++)
		for (size_t i = 0; i < ARRAY_COUNT(remarks); i++)
			if (fnmatch(remarks[i], at, 0) == 0)
				return (size_t)(at - text);
	return strlen(text);
}

static size_t measure_file(const Pxe__Event *event)
{
	const Pxe__EventKind kind = event->kind;
	const char *text = event->text;

	if (event->cause != CAUSE(NONE) || event->failed || measure_label(text, REFUSED) > 0)
		return 0;
	if (kind == KIND(FILE_MISSING))
		return strlen(text);
	/* Before 0.5.0, a reply without a file has no cause, but a sentence or the proxy's "none". */
	if (kind == KIND(DHCP_OFFER) || kind == KIND(DHCP_ACK) || kind == KIND(DHCP_PROXY) ||
		kind == KIND(DHCP_INFORM))
		return strchr(text, ' ') == NULL && strcmp(text, NO_OFFER) != 0 ? strlen(text) : 0;
	return kind >= KIND(TFTP_START) && kind <= KIND(SCRIPT) ? measure_path(text) : 0;
}

/* A report has "failed, REASON", and a one-time boot has "failed PROFILE: REASON". */
static size_t find_reason(const Pxe__Event *event)
{
	const char *text = event->text;
	size_t at = measure_label(text, "failed");

	if (at == 0)
		return 0;
	if (event->kind == KIND(BOOT_ONCE))
		at += strcspn(text + at, ":");
	else if (text[at] != ',' && text[at] != '\0')
		return 0;
	return at + strspn(text + at, ",: ");
}

static size_t find_detail(const Pxe__Event *event)
{
	if (event->kind == KIND(DHCP_PROXY) && strcmp(event->text, NO_OFFER) == 0)
		return strlen(NO_OFFER);
	if (event->cause == CAUSE(ERASURE_BARRED))
		return measure_label(event->text, "not erased: ");
	if (event->cause == CAUSE(REQUEST_REFUSED))
		return measure_label(event->text, REFUSED);
	if (event->cause == CAUSE(SCRIPT_ERROR))
		return measure_label(event->text, UNBOOTABLE);
	return event->failed ? find_reason(event) : 0;
}

Pxe__Event event_stored_convert(const Pxe__Event *event, struct event_facts *room)
{
	Pxe__Event copy = *event;

	if (event->facts != NULL)
		return copy;
	if (copy.cause == CAUSE(NONE) && measure_label(copy.text, UNBOOTABLE) > 0 &&
		(copy.kind == KIND(TFTP_FAILED) || copy.kind == KIND(HTTP_FAILED)))
		copy.cause = CAUSE(SCRIPT_ERROR);
	copy.facts = &room->message;
	pxe__event_facts__init(copy.facts);
	snprintf(room->file, sizeof room->file, "%.*s", (int)measure_file(&copy), copy.text);
	copy.facts->file = room->file;
	/* timeline_event_cause() may still give a reply its cause. */
	if (copy.cause != CAUSE(NONE) || copy.failed ||
		(room->file[0] == '\0' &&
			(copy.kind == KIND(DHCP_OFFER) || copy.kind == KIND(DHCP_ACK) ||
				copy.kind == KIND(DHCP_PROXY))))
		copy.facts->detail = copy.text + find_detail(&copy);
	copy.facts->by_ipxe = copy.kind == KIND(DHCP_DISCOVER) && strcmp(copy.text, "iPXE") == 0;
	return copy;
}
