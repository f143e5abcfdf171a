#include "proto/msg/msg_field.h"

#include "proto/msg/msg_copy.h"

#include <assert.h>
#include <string.h>

size_t msg_field_count(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
	static const uint8_t zeros[sizeof(ProtobufCBinaryData)];
	const void *value = msg_field_at(message, field->offset);

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return *(const size_t *)msg_field_at(message, field->quantifier_offset);
	if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
		return *(const uint32_t *)msg_field_at(message, field->quantifier_offset) ==
		       field->id;
	if (field->type == PROTOBUF_C_TYPE_STRING) {
		const char *text = *(char *const *)value;
		return text != NULL && text[0] != '\0';
	}
	if (field->type == PROTOBUF_C_TYPE_BYTES)
		return ((const ProtobufCBinaryData *)value)->len > 0;
	return memcmp(value, zeros, msg_field_bytes(field)) != 0;
}

const void *msg_field_value(
	const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, size_t index)
{
	const char *values = msg_field_at(message, field->offset);

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		values = *(char *const *)(const void *)values;
	return values + index * msg_field_bytes(field);
}

static bool is_same_value(const ProtobufCFieldDescriptor *field, const void *a, const void *b)
{
	const ProtobufCBinaryData *one = a, *other = b;

	if (field->type == PROTOBUF_C_TYPE_STRING)
		return strcmp(*(char *const *)a, *(char *const *)b) == 0;
	if (field->type == PROTOBUF_C_TYPE_MESSAGE)
		return msg_equal(*(ProtobufCMessage *const *)a, *(ProtobufCMessage *const *)b);
	if (field->type == PROTOBUF_C_TYPE_BYTES)
		return one->len == other->len &&
		       (one->len == 0 || memcmp(one->data, other->data, one->len) == 0);
	return memcmp(a, b, msg_field_bytes(field)) == 0;
}

bool msg_field_equal(const ProtobufCMessage *a, const ProtobufCMessage *b, const char *name)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(a->descriptor, name);
	const size_t count = msg_field_count(a, field);
	bool is_same = count == msg_field_count(b, field);

	for (size_t i = 0; i < count && is_same; i++)
		is_same = is_same_value(
			field, msg_field_value(a, field, i), msg_field_value(b, field, i));
	return is_same;
}

bool msg_is_copyable(const ProtobufCMessage *message)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;

	for (unsigned i = 0; i < message->n_unknown_fields; i++)
		if (message->unknown_fields[i].tag == 0)
			return false;
	for (unsigned i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &type->fields[i];
		size_t count = field->type == PROTOBUF_C_TYPE_MESSAGE
				       ? msg_field_count(message, field)
				       : 0;

		for (size_t j = 0; j < count; j++)
			if (!msg_is_copyable(
				    *(ProtobufCMessage *const *)msg_field_value(message, field, j)))
				return false;
	}
	return true;
}

static void swap_at(ProtobufCMessage *a, ProtobufCMessage *b, unsigned offset, size_t bytes)
{
	uint8_t held[sizeof(ProtobufCBinaryData)];

	memcpy(held, msg_field_at(a, offset), bytes);
	memcpy(msg_field_at(a, offset), msg_field_at(b, offset), bytes);
	memcpy(msg_field_at(b, offset), held, bytes);
}

void msg_field_swap(ProtobufCMessage *a, ProtobufCMessage *b, const char *name)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(a->descriptor, name);
	const bool is_repeated = field->label == PROTOBUF_C_LABEL_REPEATED;

	assert((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0);
	swap_at(a, b, field->offset, is_repeated ? sizeof(void *) : msg_field_bytes(field));
	if (is_repeated)
		swap_at(a, b, field->quantifier_offset, sizeof(size_t));
}
