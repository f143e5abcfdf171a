#include "proto/msg/msg_copy.h"

#include "proto/base/mem.h"
#include "proto/msg/msg_field.h"

#include <assert.h>
#include <string.h>

ProtobufCBinaryData msg_pack(const ProtobufCMessage *message)
{
	uint8_t *data = mem_alloc(protobuf_c_message_get_packed_size(message));

	return (ProtobufCBinaryData){protobuf_c_message_pack(message, data), data};
}

void *msg_copy(const ProtobufCMessage *message)
{
	ProtobufCBinaryData packed = msg_pack(message);
	void *copy = protobuf_c_message_unpack(message->descriptor, NULL, packed.len, packed.data);

	free(packed.data);
	return mem_check(copy);
}

bool msg_equal(const ProtobufCMessage *a, const ProtobufCMessage *b)
{
	ProtobufCBinaryData one = msg_pack(a), other = msg_pack(b);
	bool same = one.len == other.len && memcmp(one.data, other.data, one.len) == 0;

	free(one.data);
	free(other.data);
	return same;
}

ProtobufCBinaryData message_data(const void *data, size_t data_bytes)
{
	return (ProtobufCBinaryData){
		data_bytes, data_bytes == 0 ? NULL : mem_dup(data, data_bytes)};
}

void edit_set_text(char **field, const char *text)
{
	char *copy = mem_strdup(text);
	if (*field != protobuf_c_empty_string)
		free(*field);
	*field = copy;
}

void edit_set_bytes(ProtobufCBinaryData *field, const void *data, size_t data_bytes)
{
	ProtobufCBinaryData copy = message_data(data, data_bytes);
	free(field->data);
	*field = copy;
}

bool msg_data_is_same(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && a.len > 0 && memcmp(a.data, b.data, a.len) == 0;
}

void *edit_new(const ProtobufCMessageDescriptor *type)
{
	return mem_check(protobuf_c_message_unpack(type, NULL, 0, (const uint8_t *)""));
}

/* Back to nothing: the value changes places with that of an empty message, which takes it along. */
void msg_clear_field(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
	ProtobufCMessage *empty = edit_new(message->descriptor);
	bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
	size_t bytes = is_list ? sizeof(void *) : msg_field_bytes(field);
	void *value = msg_field_at(message, field->offset);
	void *nothing = msg_field_at(empty, field->offset);
	uint8_t held[sizeof(ProtobufCBinaryData)];

	assert(bytes <= sizeof held);
	memcpy(held, value, bytes);
	memcpy(value, nothing, bytes);
	memcpy(nothing, held, bytes);
	if (is_list) {
		size_t *count = msg_field_at(message, field->quantifier_offset);
		*(size_t *)msg_field_at(empty, field->quantifier_offset) = *count;
		*count = 0;
	}
	protobuf_c_message_free_unpacked(empty, NULL);
}
