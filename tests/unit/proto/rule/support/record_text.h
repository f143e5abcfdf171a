/* tests/unit/proto/rule/support/record_text.h: records of proto/msg/records.proto as text, so that a
 * table of cases can say what is special about each.
 *
 *   name=lab prefix_len=24 domain='two words'    fields; a later value replaces an earlier one
 *   dns_ip=10.0.0.1 dns_ip=10.0.0.2              of a repeated field: one more
 *   vars{ name=disk value=/dev/sda }             a message inside
 *   name=<64>                                    64 letters, or bytes
 *   dns_ip*9=10.0.0.#  vars*65{ name=v# }        so many; # is the number of each, from 1; ## the
 *                                                same as two hexadecimal digits
 *
 * Bytes are an IPv4 address, an IPv6 address with "::", or pairs of hexadecimal digits, with or
 * without colons.
 */
#ifndef TESTS_UNIT_RULE_RECORD_TEXT_H
#define TESTS_UNIT_RULE_RECORD_TEXT_H

#include <protobuf-c/protobuf-c.h>

/* Into a message that was initialised. A text that makes no sense fails the test. The caller frees
 * with protobuf_c_message_free_unpacked(), if the message is on the heap. */
void record_text_read(ProtobufCMessage *message, const char *text);
/* A message of its own, read from both texts. */
ProtobufCMessage *record_text_new(
	const ProtobufCMessageDescriptor *type, const char *base, const char *change);

/* One value: "<64>", or with `number` for each '#', if it is not 0. The caller frees. */
char *record_text_value(const char *word, unsigned number);

#endif
