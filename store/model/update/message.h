/* store/model/update/message.h: protobuf messages on the heap, as the state stores them. Pure. */
#ifndef STORE_MODEL_UPDATE_MESSAGE_H
#define STORE_MODEL_UPDATE_MESSAGE_H

#include "proto/msg/msg_copy.h"

/* A heap copy, as the value of a bytes field. */
ProtobufCBinaryData message_data(const void *data, size_t data_bytes);
/* Replace a field of a heap message with a copy of the value. */
void message_set_string(char **field, const char *text);
void message_set_data(ProtobufCBinaryData *field, const void *data, size_t data_bytes);

#endif
