/* What a change of an object changes: the names of its settings, as people type them. Pure. */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/strbuf.h"
#include "proto/codec/msg_wire.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/field/field.h"

#include <stdlib.h>
#include <string.h>

/* The encoded fields with this number; they are adjacent, because fields are packed in order. */
static ProtobufCBinaryData find_field(const ProtobufCBinaryData *packed, uint32_t number)
{
	ProtobufCBinaryData found = {.data = packed->data};
	struct msg_wire in = {packed->data, packed->data + packed->len};
	struct msg_wire_field field;

	for (const uint8_t *begin = in.at; msg_wire_next(&in, &field); begin = in.at) {
		if (field.number != number)
			continue;
		if (found.len == 0)
			found.data += begin - packed->data;
		found.len += (size_t)(in.at - begin);
	}
	return found;
}

static bool is_same(const ProtobufCBinaryData *a, const ProtobufCBinaryData *b, uint32_t number)
{
	ProtobufCBinaryData one = find_field(a, number), other = find_field(b, number);

	return one.len == other.len && memcmp(one.data, other.data, one.len) == 0;
}

void admin_differ(const ProtobufCMessage *before, const ProtobufCMessage *after, char *ret_text,
	size_t text_bytes)
{
	const ProtobufCMessageDescriptor *type = before->descriptor;
	ProtobufCBinaryData a = msg_pack(before), b = msg_pack(after);
	struct strbuf text = strbuf_over(ret_text, text_bytes);

	for (unsigned i = 0; i < type->n_fields; i++) {
		const struct field *field =
			field_by_json(field_of_type(type), type->fields[i].name);
		if (field == NULL || is_same(&a, &b, type->fields[i].id))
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
