/* proto/codec/msg_wire.h: the fields of a packed protobuf message, read without unpacking it. Pure. */
#ifndef PROTO_CODEC_MSG_WIRE_H
#define PROTO_CODEC_MSG_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct msg_wire {
	const uint8_t *at, *end;
};

struct msg_wire_field {
	uint64_t number, value; /* value: of a varint */
	const uint8_t *data;    /* of any other type */
	size_t bytes;
};

/* Reads the next field. False: the input has ended or is malformed. */
bool msg_wire_next(struct msg_wire *in, struct msg_wire_field *ret_field);

#define MSG_WIRE_VARINT_MAX 10 /* bytes */
/* Returns the number of bytes that it has written. */
size_t msg_wire_put_varint(uint8_t *out, uint64_t value);

#endif
