#include "proto/msg/msg_copy.h"

#include "proto/base/mem.h"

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
