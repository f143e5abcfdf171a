/* proto/msg/msg_oneof.h: wraps a message in one that has it as a member of a oneof. Pure. */
#ifndef PROTO_MSG_MSG_ONEOF_H
#define PROTO_MSG_MSG_ONEOF_H

#include "proto/msg/command.pb-c.h"

/* Sets the first member that has the type of `body`, which `message` borrows. */
void msg_oneof_set(ProtobufCMessage *message, const ProtobufCMessage *body);
/* Returns a command that has only this operation. */
Pxe__Command msg_command(const ProtobufCMessage *op);

#endif
