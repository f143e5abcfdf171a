/* proto/msg/msg_copy.h: a deep copy of a message. Pure. */
#ifndef PROTO_MSG_MSG_COPY_H
#define PROTO_MSG_MSG_COPY_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

/* Never NULL. Free it as an unpacked message of its type. */
__attribute__((warn_unused_result)) void *msg_copy(const ProtobufCMessage *message);

/* The encoded message; the caller frees `data`. */
ProtobufCBinaryData msg_pack(const ProtobufCMessage *message);

/* Do two messages of one type have the same encoding? */
bool msg_equal(const ProtobufCMessage *a, const ProtobufCMessage *b);

#endif
