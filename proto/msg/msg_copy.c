#include "proto/msg/msg_copy.h"

#include "proto/base/mem.h"

void *msg_copy(const ProtobufCMessage *message)
{
	uint8_t *data = mem_alloc(protobuf_c_message_get_packed_size(message));
	size_t bytes = protobuf_c_message_pack(message, data);
	void *copy = mem_check(protobuf_c_message_unpack(message->descriptor, NULL, bytes, data));

	free(data);
	return copy;
}
