/* proto/codec/msg_json.h: any message as JSON (RFC 8259), by reflection. Pure.
 *
 * Field names are those of the .proto files. Every scalar is present, also when it is zero; a
 * message or oneof member that is not set is left out; lists are always there. Bytes by the field's
 * name: ip and *_ip as an address (IPv4 or IPv6), mac as "52:54:00:aa:00:01", all else as
 * lower-case hexadecimal; no bytes are "". Enums as the names of their values, unknown values as
 * numbers. 64-bit numbers are written in full (readers that keep numbers as doubles must take
 * care). Strings that are not UTF-8 get U+FFFD for each byte that is not.
 *
 * The writer is our own: jansson's integers are signed, and a counter or UINT64_MAX must come out
 * as it is.
 */
#ifndef PROTO_CODEC_MSG_JSON_H
#define PROTO_CODEC_MSG_JSON_H

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Heap text (free()) without a final newline; NULL: no memory. indented: two blanks per level, else
 * one line. Messages nested deeper than 32 levels end in null. */
char *msg_json(const ProtobufCMessage *message, bool indented);
/* The same in one line, to a stream; its errors are the caller's to ask for. */
void msg_json_put(FILE *out, const ProtobufCMessage *message);
/* A JSON list of messages of one type. */
char *msg_json_list(const ProtobufCMessage *const *messages, size_t count, bool indented);
/* One string in quotes, escaped; heap. */
char *msg_json_string(const char *text);

/* Invalid bytes become U+FFFD. Never NULL. */
json_t *msg_json_text(const char *text);

#endif
