/* proto/msg/msg_uuid.h: UUIDs that do not identify a machine. Pure. */
#ifndef PROTO_MSG_MSG_UUID_H
#define PROTO_MSG_MSG_UUID_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

/* Many boards have this UUID, because their makers have set none. */
bool msg_uuid_is_common(const uint8_t uuid[16]);

static inline bool msg_uuid_is_distinct(ProtobufCBinaryData uuid)
{
	return uuid.len == 16 && !msg_uuid_is_common(uuid.data);
}

#endif
