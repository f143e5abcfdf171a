#include "node/manage/admin/server/admin_time.h"

#include "proto/base/array.h"
#include "proto/codec/msg_wire.h"

#include <assert.h>
#include <string.h>

/* ---- replies. Lists are packed as they are read, so the packed form is converted. */

/* Durations, and times that are stored as real time. */
static const struct {
	const ProtobufCMessageDescriptor *type;
	const char *name;
} exceptions[] = {
	{&pxe__node_status__descriptor, "running_ms"},
	{&pxe__node_status__descriptor, "silent_ms"},
	{&pxe__node_status__descriptor, "isolated_ms"},
	{&pxe__node_status__descriptor, "lag_ms"},
	{&pxe__foreign_server__descriptor, "heard_ms"},
	{&pxe__operator__descriptor, "expires_ms"},
	{&pxe__image__descriptor, "pushed_ms"}, /* A push must return it unchanged. */
	{&pxe__push_order__descriptor, "started_ms"},
	{&pxe__push_order__descriptor, "follows_ms"},
};

bool admin_time_is_converted(
	const ProtobufCMessageDescriptor *type, const ProtobufCFieldDescriptor *field)
{
	const char *unit = field->type == PROTOBUF_C_TYPE_UINT64 ? strrchr(field->name, '_') : NULL;

	if (unit == NULL || strcmp(unit, "_ms") != 0)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(exceptions); i++)
		if (exceptions[i].type == type && strcmp(exceptions[i].name, field->name) == 0)
			return false;
	return true;
}

static uint64_t read_varint(const uint8_t **at)
{
	uint64_t value = 0;

	for (unsigned shift = 0;; shift += 7) {
		uint8_t byte = *(*at)++;

		value |= (uint64_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			return value;
	}
}

/* Replaces the varint of `old_bytes` at offset `at`, and moves what follows it. */
static void replace_varint(ProtobufCBinaryData *out, size_t at, size_t old_bytes, uint64_t value)
{
	uint8_t bytes[MSG_WIRE_VARINT_MAX];
	const size_t count = msg_wire_put_varint(bytes, value);

	if (count != old_bytes) {
		out->data = array_reserve(out->data, out->len + count, 1);
		memmove(out->data + at + count, out->data + at + old_bytes,
			out->len - at - old_bytes);
		out->len = out->len + count - old_bytes;
	}
	memcpy(out->data + at, bytes, count);
}

struct converter {
	const struct real_time *time;
	const uint8_t *at, *copied; /* of the input: read so far, and copied to `out` */
	ProtobufCBinaryData out;
};

static void copy_read(struct converter *c)
{
	size_t bytes = (size_t)(c->at - c->copied);

	c->out.data = array_reserve(c->out.data, c->out.len + bytes + 1, 1);
	memcpy(c->out.data + c->out.len, c->copied, bytes);
	c->out.len += bytes;
	c->copied = c->at;
}

/* It recurses as deep as messages are nested; none contains its own type. */
static void convert_message(
	struct converter *c, const ProtobufCMessageDescriptor *type, const uint8_t *end)
{
	while (c->at < end) {
		uint64_t tag = read_varint(&c->at);
		const ProtobufCFieldDescriptor *field =
			protobuf_c_message_descriptor_get_field(type, (unsigned)(tag >> 3));
		const uint8_t *start = c->at;

		if ((tag & 7) == PROTOBUF_C_WIRE_TYPE_64BIT ||
			(tag & 7) == PROTOBUF_C_WIRE_TYPE_32BIT) {
			c->at += (tag & 7) == PROTOBUF_C_WIRE_TYPE_64BIT ? 8 : 4;
			continue;
		}
		uint64_t value = read_varint(&c->at);
		size_t width = (size_t)(c->at - start);

		if ((tag & 7) == PROTOBUF_C_WIRE_TYPE_VARINT) {
			if (field == NULL || !admin_time_is_converted(type, field))
				continue;
			copy_read(c);
			replace_varint(
				&c->out, c->out.len - width, width, real_time_of(c->time, value));
		} else if (field != NULL && field->type == PROTOBUF_C_TYPE_MESSAGE) {
			copy_read(c);
			size_t body = c->out.len;

			convert_message(c, field->descriptor, c->at + value);
			replace_varint(&c->out, body - width, width, c->out.len - body);
		} else {
			c->at += value;
		}
	}
	assert(c->at == end);
	copy_read(c);
}

ProtobufCBinaryData admin_time_convert_reply(
	const struct real_time *time, const uint8_t *data, size_t bytes)
{
	struct converter c = {.time = time, .at = data, .copied = data};

	convert_message(&c, &pxe__admin_reply__descriptor, data + bytes);
	return c.out;
}

/* ---- requests */

static void to_cluster(const struct real_time *time, uint64_t *time_ms)
{
	*time_ms = real_time_to_cluster(time, *time_ms);
}

static void convert_import(const struct real_time *time, Pxe__LeaseImport *import)
{
	if (import->lease != NULL)
		to_cluster(time, &import->lease->expires_ms);
	for (size_t i = 0; i < import->n_leases; i++)
		to_cluster(time, &import->leases[i]->expires_ms);
}

static void convert_command(const struct real_time *time, Pxe__Command *command)
{
	switch (command != NULL ? (int)command->op_case : 0) {
	case PXE__COMMAND__OP_LEASE_IMPORT: convert_import(time, command->lease_import); break;
	case PXE__COMMAND__OP_RELEASE: to_cluster(time, &command->release->as_of_ms); break;
	case PXE__COMMAND__OP_LEASES_KNOWN:
		to_cluster(time, &command->leases_known->until_ms);
		break;
	case PXE__COMMAND__OP_SERIALS_KNOWN:
		to_cluster(time, &command->serials_known->lost_ms);
		break;
	default: break;
	}
}

void admin_time_convert_request(
	const struct real_time *time, uint64_t now_ms, Pxe__AdminRequest *request)
{
	switch ((int)request->body_case) {
	case PXE__ADMIN_REQUEST__BODY_CHANGE:
		convert_command(time, request->change->command);
		break;
	case PXE__ADMIN_REQUEST__BODY_CHANGES:
		for (size_t i = 0; i < request->changes->n_commands; i++)
			convert_command(time, request->changes->commands[i]);
		break;
	case PXE__ADMIN_REQUEST__BODY_LEASE_JUDGE:
		convert_import(time, request->lease_judge);
		break;
	case PXE__ADMIN_REQUEST__BODY_AUDIT: to_cluster(time, &request->audit->since_ms); break;
	case PXE__ADMIN_REQUEST__BODY_BOOT_HISTORY:
		to_cluster(time, &request->boot_history->since_ms);
		break;
	case PXE__ADMIN_REQUEST__BODY_ROLLOUTS:
		to_cluster(time, &request->rollouts->since_ms);
		/* Real time was set back since the client's last query, which must miss no host. */
		if (time->count > 0 && request->rollouts->since_ms > now_ms)
			request->rollouts->since_ms = 0;
		break;
	default: break;
	}
}
