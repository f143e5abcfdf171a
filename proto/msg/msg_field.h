/* proto/msg/msg_field.h: the fields of any message, by their descriptors. Pure.
 *
 * protobuf-c lays messages out as structs, so what stands at a field's offset is aligned.
 */
#ifndef PROTO_MSG_MSG_FIELD_H
#define PROTO_MSG_MSG_FIELD_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What stands at an offset of a message. */
static inline void *msg_field_at(const ProtobufCMessage *message, unsigned offset)
{
	return (char *)(uintptr_t)message + offset;
}

/* Bytes of one value in memory. */
static inline size_t msg_field_bytes(const ProtobufCFieldDescriptor *field)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_INT32:
	case PROTOBUF_C_TYPE_SINT32:
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
	case PROTOBUF_C_TYPE_FLOAT: return sizeof(uint32_t);
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64:
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
	case PROTOBUF_C_TYPE_DOUBLE: return sizeof(uint64_t);
	case PROTOBUF_C_TYPE_BOOL: return sizeof(protobuf_c_boolean);
	case PROTOBUF_C_TYPE_ENUM: return sizeof(int);
	case PROTOBUF_C_TYPE_BYTES: return sizeof(ProtobufCBinaryData);
	case PROTOBUF_C_TYPE_STRING:
	case PROTOBUF_C_TYPE_MESSAGE: return sizeof(void *);
	}
	return 0;
}

/* Returns how many values the field has on the wire: a plain one that is 0 or empty has none. */
size_t msg_field_count(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field);
/* Returns the address of one of those values. */
const void *msg_field_value(
	const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, size_t index);
/* These take two messages of one type, and the name of one of its fields. */
bool msg_field_equal(const ProtobufCMessage *a, const ProtobufCMessage *b, const char *name);
void msg_field_swap(ProtobufCMessage *a, ProtobufCMessage *b, const char *name); /* no oneof */

/* protobuf-c unpacks a field with the invalid number 0 if its tag is padded, but rejects it once it
 * has packed it again. Check a client's message with this function before anything copies it. */
bool msg_is_copyable(const ProtobufCMessage *message);

/* How bytes are written as text. */
enum msg_bytes { MSG_BYTES_HEX, MSG_BYTES_IP, MSG_BYTES_MAC };

/* By the field's name: "ip" and "*_ip" (also "ip6"), "mac" and "*_mac", all else. */
enum msg_bytes msg_field_text(const char *name);

#endif
