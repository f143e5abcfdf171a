#include "store/model/update/message.h"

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
