/* What a change of an object changes: the names of its settings, as people type them. Pure. */
#include "node/admin/admin_impl.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/msg/msg_wire.h"
#include "proto/rule/field.h"

#include <string.h>

/* A message as it is packed: its fields in the order of their numbers. */
struct packed {
	uint8_t *data;
	size_t bytes;
};

static struct packed pack(const ProtobufCMessage *message)
{
	struct packed packed = {.data = mem_alloc(protobuf_c_message_get_packed_size(message) + 1)};

	packed.bytes = protobuf_c_message_pack(message, packed.data);
	return packed;
}

/* All that stands under this number; a list may stand there several times. */
static struct packed find_field(const struct packed *packed, uint32_t number)
{
	struct packed found = {.data = packed->data};
	struct msg_wire in = {packed->data, packed->data + packed->bytes};
	struct msg_wire_field field;

	for (const uint8_t *begin = in.at; msg_wire_next(&in, &field); begin = in.at) {
		if (field.number != number)
			continue;
		if (found.bytes == 0)
			found.data += begin - packed->data;
		found.bytes += (size_t)(in.at - begin);
	}
	return found;
}

static bool is_same(const struct packed *a, const struct packed *b, uint32_t number)
{
	struct packed one = find_field(a, number), other = find_field(b, number);

	return one.bytes == other.bytes && memcmp(one.data, other.data, one.bytes) == 0;
}

void admin_differ(const ProtobufCMessage *before, const ProtobufCMessage *after, uint32_t level,
	char *ret_text, size_t text_bytes)
{
	const ProtobufCMessageDescriptor *type = before->descriptor;
	struct packed a = pack(before), b = pack(after);
	struct strbuf text = strbuf_over(ret_text, text_bytes);

	for (unsigned i = 0; i < type->n_fields; i++) {
		const struct field *field =
			field_by_json(field_of_type(type), type->fields[i].name);
		if (field == NULL || field->level > level || is_same(&a, &b, type->fields[i].id))
			continue;
		const char *name = field->option != NULL ? field->option : field->json;
		if (text.bytes + strlen(name) + sizeof ", , ..." > text_bytes) {
			strbuf_add(&text, ", ...");
			break;
		}
		strbuf_item(&text, ", ", "%s", name);
	}
	free(a.data);
	free(b.data);
}
