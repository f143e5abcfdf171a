/* proto/codec/msg_json_read.h: JSON into any message, by reflection: what msg_json() writes, read
 * back. Pure.
 *
 * The object's members are set in the message, all others stay as they are (RFC 7396): null is back
 * to nothing, a list replaces the list, an object inside changes the message inside. So one
 * function serves for a whole object, read into an empty message, and for a change of some fields.
 */
#ifndef PROTO_CODEC_MSG_JSON_READ_H
#define PROTO_CODEC_MSG_JSON_READ_H

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>
#include <stddef.h>

/* The message must be of the heap (protobuf_c_message_unpack() with NULL for its allocator). 0, or
 * -EINVAL and what is wrong, and where ("options[1].code: ..."), in ret_error; then some fields may
 * be set. */
int msg_json_read(
	const json_t *json, ProtobufCMessage *message, char *ret_error, size_t error_bytes);

#endif
