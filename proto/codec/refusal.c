#include "proto/codec/refusal.h"

#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/codec/msg_json.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* "in_use" for REFUSAL_IN_USE. Returns NULL for 0, and for a value of a later version. */
static json_t *enum_word(const ProtobufCEnumDescriptor *type, int number)
{
	const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(type, number);

	if (number == 0 || value == NULL)
		return NULL;
	char *word = mem_strdup(strchr(value->name, '_') + 1);

	for (char *at = word; *at != '\0'; at++)
		*at = (char)tolower(*at);
	json_t *json = json_string(word);

	free(word);
	return json;
}

static json_t *optional_text(const char *text)
{
	return text[0] != '\0' ? msg_json_text(text) : NULL;
}

static json_t *harms_json(const Pxe__Refusal *refusal)
{
	json_t *harms = refusal->n_harms > 0 ? json_array() : NULL;

	for (size_t i = 0; i < refusal->n_harms; i++) {
		const Pxe__Diagnostic *harm = refusal->harms[i];

		json_array_append_new(
			harms, json_pack("{s:o, s:o, s:o, s:o*}", "code", msg_json_text(harm->code),
				       "text", msg_json_text(harm->fact), "remedy",
				       msg_json_text(harm->remedy), "object",
				       diagnostic_object_json(diagnostic_advice(harm))));
	}
	return harms;
}

json_t *refusal_json(const Pxe__Refusal *refusal)
{
	json_t *kind = enum_word(&pxe__object_kind__descriptor, (int)refusal->kind);
	json_t *object = kind == NULL ? NULL
				      : json_pack("{s:o, s:o}", "kind", kind, "name",
						msg_json_text(refusal->name));

	return mem_check(json_pack("{s:o, s:o*, s:o*, s:o*, s:o*, s:o*}", "text",
		msg_json_text(refusal->fact), "field", optional_text(refusal->field), "remedy",
		optional_text(refusal->remedy), "cause",
		enum_word(&pxe__refusal_cause__descriptor, (int)refusal->cause), "object", object,
		"harms", harms_json(refusal)));
}
