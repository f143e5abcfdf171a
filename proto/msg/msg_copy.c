#include "proto/msg/msg_copy.h"

#include "proto/base/mem.h"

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
