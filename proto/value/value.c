/* What all readers of values share: reporting errors, looking at nodes, clearing fields. */
#include "proto/value/value.h"

#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/base/text.h"
#include "proto/value/edit_message.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* ---- what is wrong */

__attribute__((format(printf, 4, 0))) static void tell(struct value_in *in,
	const struct yaml_node *node, bool is_value, const char *format, va_list args)
{
	char text[VALUE_TOLD_BYTES];

	vsnprintf(text, sizeof text, format, args);
	if (in->tell != NULL)
		in->tell(in, node, is_value, text);
	in->flaws++;
}

void value_wrong(struct value_in *in, const struct yaml_node *node, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	tell(in, node, true, format, args);
	va_end(args);
}

void value_bad(struct value_in *in, const struct yaml_node *node, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	tell(in, node, false, format, args);
	va_end(args);
}

/* ---- nodes */

const char *value_text(struct value_in *in, const struct yaml_node *node)
{
	if (node->kind != YAML_TEXT) {
		value_bad(in, node, "%s: write one value, not a %s",
			node->key != NULL ? node->key->text : "here",
			node->kind == YAML_LIST ? "list" : "map");
		return NULL;
	}
	return node->text;
}

bool value_number(struct value_in *in, const struct yaml_node *node, uint32_t min, uint32_t max,
	uint32_t *ret_value)
{
	const char *text = value_text(in, node);
	uint64_t value;

	if (text == NULL)
		return false;
	if (text_u64_parse(text, max, &value) != 0 || value < min) {
		value_wrong(in, node, "write a number from %u to %u", min, max);
		return false;
	}
	*ret_value = (uint32_t)value;
	return true;
}

const struct yaml_node *value_next_item(
	struct value_in *in, const struct yaml_node *value, const struct yaml_node **iterator)
{
	const struct yaml_node *item;

	if (value->kind == YAML_MAP) {
		if (*iterator == NULL) {
			value_bad(in, value, "%s: write a value or a list, not a map",
				value->key != NULL ? value->key->text : "here");
		}
		return NULL;
	}
	if (value->kind == YAML_TEXT)
		item = *iterator == NULL && !yaml_tree_is_empty(value) ? value : NULL;
	else
		item = *iterator == NULL ? value->first : (*iterator)->next;
	*iterator = item != NULL ? item : value;
	return item;
}

bool value_is_map(struct value_in *in, const struct yaml_node *node, const char *example)
{
	if (node->kind == YAML_MAP || yaml_tree_is_empty(node))
		return true;
	value_bad(in, node, "%s: write a map, such as %s",
		node->key != NULL ? node->key->text : "here", example);
	return false;
}

char *value_unknown_key(
	const char *key, const char *const *names, size_t count, char ret_text[VALUE_TOLD_BYTES])
{
	const char *nearest = suggest_nearest(key, names, count);
	struct strbuf text = strbuf_over(ret_text, VALUE_TOLD_BYTES);

	strbuf_printf(&text, "unknown key '%.80s'; ", key);
	if (strcmp(key, "secrets") == 0) {
		strbuf_add(&text, "a site file holds no secrets: use pxectl secret set");
		return ret_text;
	}
	if (nearest != NULL)
		strbuf_printf(&text, "did you mean '%s'?", nearest);
	for (size_t i = 0; i < count && nearest == NULL; i++)
		strbuf_printf(&text, "%s%s", i == 0 ? "there are: " : ", ", names[i]);
	return ret_text;
}

const char *value_arch_flaw(const char *text, char ret_text[VALUE_TOLD_BYTES])
{
	const char *names[64], *nearest, *name;
	size_t count = 0;
	uint16_t arch;

	if (dhcp4_arch_parse(text) >= 0)
		return NULL;
	for (size_t i = 0; (name = dhcp4_arch_at(i, &arch)) != NULL && count < 64; i++)
		names[count++] = name;
	nearest = suggest_nearest(text, names, count);
	snprintf(ret_text, VALUE_TOLD_BYTES,
		"'%.60s' is not an architecture%s%s%s: write bios, uefi-x64, uefi-arm64 ... or the "
		"number of DHCP option 93",
		text, nearest != NULL ? ", did you mean '" : "", nearest != NULL ? nearest : "",
		nearest != NULL ? "'?" : "");
	return ret_text;
}

bool value_check_arch(struct value_in *in, const struct yaml_node *node, const char *text)
{
	char told[VALUE_TOLD_BYTES];
	const char *flaw = value_arch_flaw(text, told);

	if (flaw != NULL)
		value_bad(in, node, "%s", flaw);
	return flaw == NULL;
}

/* ---- fields */

void value_clear(ProtobufCMessage *message, const struct field *field)
{
	msg_clear_field(message,
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, field->json));
	if (field->type == FIELD_WAIT)
		*(uint32_t *)field_at(message, field->json, NULL) = field->max;
	if (field->type == FIELD_RESERVED) {
		Pxe__Host *host = (Pxe__Host *)(void *)message;
		edit_clear_bytes(&host->more_ip, &host->n_more_ip);
	}
}

ProtobufCMessage *value_new(const ProtobufCMessage *message, const struct field *field)
{
	ProtobufCMessage *inner = edit_new(field_inner_type(message, field));
	const struct field *wait = field_by_json(field_of_type(inner->descriptor), "timeout_s");

	if (wait != NULL)
		value_clear(inner, wait);
	return inner;
}
