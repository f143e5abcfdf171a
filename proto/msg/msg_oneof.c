#include "proto/msg/msg_oneof.h"

#include <assert.h>
#include <string.h>

void msg_oneof_set(ProtobufCMessage *message, const ProtobufCMessage *body)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;
	const ProtobufCFieldDescriptor *field = type->fields;

	while (field->descriptor != body->descriptor ||
		(field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
		field++;
		assert(field < type->fields + type->n_fields);
	}
	memcpy((char *)message + field->quantifier_offset, &field->id, sizeof field->id);
	memcpy((char *)message + field->offset, &body, sizeof(void *));
}

Pxe__Command msg_command(const ProtobufCMessage *op)
{
	Pxe__Command command = PXE__COMMAND__INIT;

	msg_oneof_set(&command.base, op);
	return command;
}
