#include "node/manage/api/route/api_reply.h"

#include "proto/codec/msg_wire.h"

#include <stdlib.h>
#include <string.h>

bool api_part_read(const uint8_t *data, size_t bytes, struct api_part *ret_part)
{
	struct msg_wire in = {data, data + bytes};
	struct msg_wire_field field;

	*ret_part = (struct api_part){0};
	while (in.at < in.end) {
		if (!msg_wire_next(&in, &field))
			return false;
		if (field.number == 2) {
			ret_part->status = (Pxe__AdminStatus)field.value;
		} else if (field.number == 3) {
			ret_part->message = field.data;
			ret_part->message_bytes = field.bytes;
		} else if (field.number == 4) {
			ret_part->more = field.value != 0;
		} else if (field.number == 90) {
			ret_part->refusal = field.data;
			ret_part->refusal_bytes = field.bytes;
		} else if (field.number >= PXE__ADMIN_REPLY__BODY_STATE) {
			ret_part->body_case = (Pxe__AdminReply__BodyCase)field.number;
			ret_part->body = field.data;
			ret_part->body_bytes = field.bytes;
		}
	}
	return true;
}

/* ---- all of them */

bool api_replies_add(struct api_replies *replies, const void *data, size_t bytes)
{
	size_t needed = replies->bytes + sizeof bytes + bytes;

	if (needed > replies->capacity) {
		size_t capacity = needed + needed / 2;
		uint8_t *more = realloc(replies->data, capacity);
		if (more == NULL)
			return false;
		replies->data = more;
		replies->capacity = capacity;
	}
	memcpy(replies->data + replies->bytes, &bytes, sizeof bytes);
	memcpy(replies->data + replies->bytes + sizeof bytes, data, bytes);
	replies->bytes = needed;
	return true;
}

void api_replies_fini(struct api_replies *replies)
{
	free(replies->data);
	*replies = (struct api_replies){0};
}

bool api_replies_next(const struct api_replies *replies, size_t *at, struct api_part *ret_part)
{
	size_t bytes;

	if (*at >= replies->bytes)
		return false;
	memcpy(&bytes, replies->data + *at, sizeof bytes);
	*at += sizeof bytes + bytes;
	return api_part_read(replies->data + *at - bytes, bytes, ret_part);
}

bool api_replies_last(const struct api_replies *replies, struct api_part *ret_part)
{
	size_t at = 0;
	bool has_any = false;

	while (api_replies_next(replies, &at, ret_part))
		has_any = true;
	return has_any && at == replies->bytes;
}

/* Bodies one behind the other are one message: that is protobuf's encoding. */
ProtobufCMessage *api_replies_join(
	const struct api_replies *replies, const ProtobufCMessageDescriptor *type)
{
	uint8_t *all = malloc(replies->bytes + 1);
	ProtobufCMessage *message = NULL;
	struct api_part part;
	size_t at = 0, bytes = 0;

	while (all != NULL && api_replies_next(replies, &at, &part)) {
		if (part.body_bytes > 0)
			memcpy(all + bytes, part.body, part.body_bytes);
		bytes += part.body_bytes;
	}
	if (all != NULL)
		message = protobuf_c_message_unpack(type, NULL, bytes, all);
	free(all);
	return message;
}
