#include "proto/codec/msg_wire.h"

static bool read_varint(struct msg_wire *in, uint64_t *ret_value)
{
	uint64_t value = 0;

	for (unsigned shift = 0; shift < 64 && in->at < in->end; shift += 7) {
		uint8_t byte = *in->at++;
		value |= (uint64_t)(byte & 0x7f) << shift;
		if (byte < 0x80) {
			*ret_value = value;
			return true;
		}
	}
	return false;
}

bool msg_wire_next(struct msg_wire *in, struct msg_wire_field *ret_field)
{
	uint64_t key, bytes = 0;

	*ret_field = (struct msg_wire_field){0};
	if (!read_varint(in, &key))
		return false;
	ret_field->number = key >> 3;
	switch (key & 7) {
	case 0: return read_varint(in, &ret_field->value);
	case 1: bytes = 8; break;
	case 2:
		if (!read_varint(in, &bytes))
			return false;
		break;
	case 5: bytes = 4; break;
	default: return false;
	}
	if (bytes > (uint64_t)(in->end - in->at))
		return false;
	ret_field->data = in->at;
	ret_field->bytes = (size_t)bytes;
	in->at += bytes;
	return true;
}

size_t msg_wire_put_varint(uint8_t *out, uint64_t value)
{
	size_t count = 0;

	for (; value >= 0x80; value >>= 7)
		out[count++] = (uint8_t)(value | 0x80);
	out[count++] = (uint8_t)value;
	return count;
}
