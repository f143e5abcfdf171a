#include "node/files/request/common/request.h"

#include "node/events/event_facts.h"
#include "node/files/request/common/content_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct content_want content_want_of(
	const struct content_request *request, const struct content_path *path)
{
	return (struct content_want){.image = path->image,
		.pin = path->pin,
		.file = path->file,
		.client_ip = request->client_ip,
		.local_ip = request->local_ip,
		.by_https = request->by_https,
		.takes_bytes = request->takes_bytes,
		.list_awaited = request->list_awaited};
}

void content_follow_file(struct content *content)
{
	switch (content->file.location) {
	case CONTENT_AT_DISK: content->kind = CONTENT_FILE; break;
	case CONTENT_AT_RELAY: content->kind = CONTENT_RELAY; break;
	case CONTENT_AT_OTHER_NODE: content->kind = CONTENT_ELSEWHERE; break;
	case CONTENT_AT_UNKNOWN: content->kind = CONTENT_AWAITED; break;
	}
	content->bytes = content->file.bytes;
	memcpy(content->sha256, content->file.sha256, sizeof content->sha256);
}

void content_fini(struct content *content)
{
	content_file_fini(&content->file);
	if (content->is_secret && content->text != NULL)
		explicit_bzero(content->text, (size_t)content->bytes);
	free(content->text);
	content->text = NULL;
	pxe__command__free_unpacked(content->claim.command, NULL);
	content->claim.command = NULL;
}

struct event content_event(const struct content *content, Pxe__EventKind kind, ipaddr client_ip)
{
	struct event event = {.kind = kind,
		.mac_bytes = content->mac_bytes,
		.ip = client_ip,
		.code = content->code,
		.stage = content->stage,
		.ticket = content->ticket};

	memcpy(event.mac, content->mac, sizeof event.mac);
	memcpy(event.host, content->host, strnlen(content->host, sizeof event.host - 1));
	memcpy(event.profile, content->profile,
		strnlen(content->profile, sizeof event.profile - 1));
	if (content->kind == CONTENT_UNSOUND)
		snprintf(event.text, sizeof event.text, "%.*s", (int)strcspn(content->text, "\n"),
			content->text);
	return event;
}

struct event content_missing_event(const char *path, ipaddr client_ip)
{
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_FILE_MISSING, .ip = client_ip};

	event_facts_set_file(&event, path);
	return event;
}
