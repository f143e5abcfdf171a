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

static void insert_bytes(ProtobufCBinaryData *out, size_t at, const uint8_t *data, size_t bytes)
{
	out->data = array_reserve(out->data, out->len + bytes, 1);
	memmove(out->data + at + bytes, out->data + at, out->len - at);
	memcpy(out->data + at, data, bytes);
	out->len += bytes;
}

static void insert_varint(ProtobufCBinaryData *out, size_t at, uint64_t value)
{
	uint8_t bytes[MSG_WIRE_VARINT_MAX];

	insert_bytes(out, at, bytes, msg_wire_put_varint(bytes, value));
}

/* It recurses as deep as messages are nested; none contains its own type. */
static void convert_message(const struct real_time *time, const ProtobufCMessageDescriptor *type,
	struct msg_wire in, ProtobufCBinaryData *out)
{
	struct msg_wire_field wire;

	for (const uint8_t *begin = in.at; msg_wire_next(&in, &wire); begin = in.at) {
		const ProtobufCFieldDescriptor *field =
			protobuf_c_message_descriptor_get_field(type, (unsigned)wire.number);

		if (field != NULL && wire.data != NULL && field->type == PROTOBUF_C_TYPE_MESSAGE) {
			insert_varint(out, out->len,
				wire.number << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
			const size_t body = out->len;

			convert_message(
				time, field->descriptor, (struct msg_wire){wire.data, in.at}, out);
			insert_varint(out, body, out->len - body);
		} else if (field != NULL && wire.data == NULL &&
			   admin_time_is_converted(type, field)) {
			insert_varint(
				out, out->len, wire.number << 3 | PROTOBUF_C_WIRE_TYPE_VARINT);
			insert_varint(out, out->len, real_time_of(time, wire.value));
		} else {
			insert_bytes(out, out->len, begin, (size_t)(in.at - begin));
		}
	}
}

ProtobufCBinaryData admin_time_convert_reply(
	const struct real_time *time, const uint8_t *data, size_t bytes)
{
	ProtobufCBinaryData out = {0, array_reserve(NULL, bytes + 1, 1)};

	convert_message(
		time, &pxe__admin_reply__descriptor, (struct msg_wire){data, data + bytes}, &out);
	return out;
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
