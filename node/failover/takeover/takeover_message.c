#include "node/failover/takeover/takeover_message.h"

#include "proto/msg/msg_ip.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define SCALE_MAX 14 /* RFC 7323 §2.3 */

void takeover_message_confirm(const struct takeover_record *record, struct takeover_message *ret)
{
	Pxe__Continuation *message = &ret->message;

	pxe__continuation__init(message);
	message->client_ip = msg_ip_field(record->ends.client_ip, ret->client_ip);
	message->local_ip = msg_ip_field(record->ends.local_ip, ret->local_ip);
	message->client_port = record->ends.client_port;
	message->local_port = record->ends.local_port;
	message->id = record->id;
	message->ended = record->is_ended;
	message->position = record->position;
}

static void encode_event(const struct event *event, struct takeover_message *ret)
{
	Pxe__Event *message = ret->message.event = &ret->event_message;

	ret->event = *event;
	pxe__event__init(message);
	message->mac = (ProtobufCBinaryData){event->mac_bytes, ret->event.mac};
	message->host = ret->event.host;
	message->facts = event_facts_of(&ret->event, &ret->facts);
	message->profile = ret->event.profile;
	message->stage = event->stage;
}

void takeover_message_encode(const struct takeover_record *record, const struct event *event,
	int64_t now_ms, struct takeover_message *ret)
{
	Pxe__Continuation *message = &ret->message;

	takeover_message_confirm(record, ret);
	memcpy(ret->sha256, record->sha256, sizeof ret->sha256);
	message->sha256 = (ProtobufCBinaryData){sizeof ret->sha256, ret->sha256};
	message->generation = record->generation;
	message->owner = record->owner;
	message->age_ms = (uint64_t)MAX(now_ms - record->seen_ms, 0);
	message->file_bytes = record->file_bytes;
	message->first = record->first;
	message->end = record->end;
	message->limit = record->limit;
	message->closes = record->closes;
	message->sequence = record->sequence;
	message->client_sequence = record->client_sequence;
	message->timestamp = record->timestamp;
	message->window = record->window;
	message->mss = record->mss;
	message->has_timestamps = record->has_timestamps;
	message->has_sack = record->has_sack;
	message->client_scale = record->client_scale;
	message->local_scale = record->local_scale;
	if (event != NULL && event->kind != PXE__EVENT_KIND__EVENT_NONE)
		encode_event(event, ret);
}

struct tcp_connection takeover_message_ends(const Pxe__Continuation *message)
{
	return (struct tcp_connection){.local_ip = msg_ip_get(message->local_ip),
		.client_ip = msg_ip_get(message->client_ip),
		.local_port = (uint16_t)message->local_port,
		.client_port = (uint16_t)message->client_port};
}

static bool is_u16(uint32_t number)
{
	return number > 0 && number <= UINT16_MAX;
}

static bool is_valid(const Pxe__Continuation *message)
{
	return msg_ip_get(message->local_ip) != 0 && msg_ip_get(message->client_ip) != 0 &&
	       message->local_ip.len == message->client_ip.len && is_u16(message->local_port) &&
	       is_u16(message->client_port) && is_u16(message->mss) && message->sha256.len == 32 &&
	       message->first <= message->position && message->position <= message->end &&
	       message->end <= message->file_bytes && message->file_bytes <= INT64_MAX &&
	       message->client_scale <= SCALE_MAX && message->local_scale <= SCALE_MAX &&
	       message->age_ms <= UINT32_MAX;
}

bool takeover_message_decode(
	const Pxe__Continuation *message, int64_t sent_ms, struct takeover_record *ret_record)
{
	if (!is_valid(message))
		return false;
	*ret_record = (struct takeover_record){.ends = takeover_message_ends(message),
		.id = message->id,
		.owner = message->owner,
		.generation = message->generation,
		.is_ended = message->ended,
		.closes = message->closes,
		.file_bytes = message->file_bytes,
		.first = message->first,
		.end = message->end,
		.position = message->position,
		.limit = message->limit,
		.seen_ms = sent_ms - (int64_t)message->age_ms,
		.sequence = message->sequence,
		.client_sequence = message->client_sequence,
		.timestamp = message->timestamp,
		.window = message->window,
		.mss = (uint16_t)message->mss,
		.client_scale = (uint8_t)message->client_scale,
		.local_scale = (uint8_t)message->local_scale,
		.has_timestamps = message->has_timestamps,
		.has_sack = message->has_sack};
	memcpy(ret_record->sha256, message->sha256.data, sizeof ret_record->sha256);
	return true;
}

struct event takeover_message_event(const Pxe__Continuation *message)
{
	const Pxe__Event *from = message->event;
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_NONE};

	if (from == NULL || from->facts == NULL || from->mac.len > sizeof event.mac)
		return event;
	event.kind = PXE__EVENT_KIND__EVENT_HTTP_START;
	event.ip = msg_ip_get(message->client_ip);
	event.stage = from->stage;
	event.is_part = from->facts->is_part;
	event.mac_bytes = (uint8_t)from->mac.len;
	if (from->mac.len > 0)
		memcpy(event.mac, from->mac.data, from->mac.len);
	snprintf(event.host, sizeof event.host, "%s", from->host);
	event_facts_set_file(&event, from->facts->file);
	snprintf(event.profile, sizeof event.profile, "%s", from->profile);
	return event;
}
