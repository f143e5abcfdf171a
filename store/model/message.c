#include "store/model/message.h"

#include "proto/base/mem.h"

ProtobufCBinaryData message_data(const void *data, size_t data_bytes)
{
	return (ProtobufCBinaryData){
		data_bytes, data_bytes == 0 ? NULL : mem_dup(data, data_bytes)};
}

void message_set_string(char **field, const char *text)
{
	char *copy = mem_strdup(text);
	if (*field != protobuf_c_empty_string)
		free(*field);
	*field = copy;
}

void message_set_data(ProtobufCBinaryData *field, const void *data, size_t data_bytes)
{
	ProtobufCBinaryData copy = message_data(data, data_bytes);
	free(field->data);
	*field = copy;
}

void *message_copy(const ProtobufCMessage *message)
{
	size_t bytes = protobuf_c_message_get_packed_size(message);
	uint8_t *packed = mem_alloc(bytes);
	protobuf_c_message_pack(message, packed);
	void *copy = mem_check(protobuf_c_message_unpack(message->descriptor, NULL, bytes, packed));
	free(packed);
	return copy;
}
