/* proto/msg/msg_copy.h: messages on the heap: deep copies, and copies as the values of fields. Pure. */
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

/* A heap copy, as the value of a bytes field. */
ProtobufCBinaryData message_data(const void *data, size_t data_bytes);
/* Replace a field of a heap message with a copy of the value. */
void edit_set_text(char **field, const char *text);
void edit_set_bytes(ProtobufCBinaryData *field, const void *data, size_t data_bytes);

#endif
