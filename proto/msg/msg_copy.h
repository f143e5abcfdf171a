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

/* Are two bytes fields equal, and not empty? */
bool msg_data_is_same(ProtobufCBinaryData a, ProtobufCBinaryData b);
/* An empty message, which is freed as an unpacked one. */
void *edit_new(const ProtobufCMessageDescriptor *type);
/* Frees a field of a heap message, and gives it its default value. Not for a member of a oneof. */
void msg_clear_field(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field);

/* A heap copy, as the value of a bytes field. */
ProtobufCBinaryData message_data(const void *data, size_t data_bytes);
/* Replace a field of a heap message with a copy of the value. */
void edit_set_text(char **field, const char *text);
void edit_set_bytes(ProtobufCBinaryData *field, const void *data, size_t data_bytes);

#endif
