#include "node/manage/api/route/api_plain.h"

#include "proto/base/text.h"
#include "proto/base/word.h"
#include "proto/rule/field/field.h"
#include "proto/value/edit_message.h"

#include <string.h>

#define INVALID PXE__ADMIN_STATUS__ADMIN_INVALID

/* NULL if the enum has no such number. */
static json_t *enum_name(const ProtobufCFieldDescriptor *member, int number)
{
	const ProtobufCEnumValue *value =
		protobuf_c_enum_descriptor_get_value(member->descriptor, number);

	return value != NULL ? json_string(value->name) : NULL;
}

/* NULL if `value` is not a plain value of this field. */
static json_t *stored_form(
	const struct field *field, const ProtobufCFieldDescriptor *member, const json_t *value)
{
	const char *text = json_string_value(value);
	uint64_t ms, unit_ms = field->type == FIELD_MS ? 1 : 1000;

	if (json_is_boolean(value))
		text = json_is_true(value) ? "yes" : "no";
	if (text == NULL)
		return NULL;
	const bool is_answer = word_is_yes(text) || word_is_no(text);

	if (field->type == FIELD_BOOL && is_answer)
		return json_boolean(word_is_yes(text));
	if (field->type == FIELD_TOGGLE && is_answer)
		return enum_name(member, (int)(word_is_yes(text) ? field->max : field->min));
	if (field->type == FIELD_TOGGLE && word_is(text, "default"))
		return enum_name(member, 0);
	if (field->type == FIELD_WORD)
		return enum_name(member, field_word_number(field, text));
	if (field->has_none && word_is(text, "none"))
		return json_integer(FIELD_NO_LIMIT);
	/* A number without a unit would mean seconds, even in a field of milliseconds. */
	if ((field->type == FIELD_SECONDS || field->type == FIELD_MS ||
		    field->type == FIELD_WAIT) &&
		text[strspn(text, "0123456789")] != '\0' && text_duration_parse(text, &ms) == 0 &&
		ms % unit_ms == 0)
		return json_integer((json_int_t)(ms / unit_ms));
	return NULL;
}

static void rewrite_values(json_t *object, const ProtobufCMessageDescriptor *type)
{
	for (unsigned i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *member = &type->fields[i];
		const struct field *field = field_by_json(field_of_type(type), member->name);
		json_t *stored = field != NULL ? stored_form(field, member,
							 json_object_get(object, member->name))
					       : NULL;
		if (stored != NULL)
			json_object_set_new(object, member->name, stored);
	}
}

/* Anything else stays as it is, for the reader of the message to accept or refuse. */
static void drop_prefix(json_t *value)
{
	unsigned prefix;
	ipaddr ip;

	if (json_is_string(value) && text_cidr_parse(json_string_value(value), &ip, &prefix) == 0 &&
		ip != 0)
		json_string_set(value, TEXT_IP(ip));
}

static void drop_prefixes(json_t *host)
{
	json_t *more = json_object_get(host, "more_ip");

	drop_prefix(json_object_get(host, "ip"));
	for (size_t i = 0; i < json_array_size(more); i++)
		drop_prefix(json_array_get(more, i));
}

/* The members that a text stands for; NULL if it is malformed. */
static json_t *split_cidr(const char *text)
{
	unsigned prefix;
	ipaddr ip;

	if (text_cidr_parse(text, &ip, &prefix) != 0)
		return NULL;
	return json_pack("{s:s, s:i}", "network_ip", TEXT_IP(ip), "prefix_len", (int)prefix);
}

static json_t *split_range(const char *text)
{
	ipaddr first, last;

	if (edit_range(text, &first, &last) != 0)
		return NULL;
	return json_pack("{s:s, s:s}", "first_ip", TEXT_IP(first), "last_ip", TEXT_IP(last));
}

static bool rewrite_pair(json_t *object, const char *key, json_t *(*split)(const char *text),
	const char *example, struct api_answer *answer)
{
	const json_t *value = json_object_get(object, key);
	json_t *members = json_is_string(value) ? split(json_string_value(value)) : NULL, *member;
	const char *name;
	bool good = true;

	if (value == NULL)
		return true;
	if (members == NULL) {
		api_answer_refuse(
			answer, INVALID, "%s: expected a string such as %s", key, example);
		return api_answer_name_field(answer, key);
	}
	json_object_foreach(members, name, member)
	{
		if (json_object_get(object, name) != NULL)
			good = api_answer_refuse(answer, INVALID,
				"%s conflicts with %s; set only one of them", key, name);
		json_object_set(object, name, member);
	}
	json_decref(members);
	json_object_del(object, key);
	return good || api_answer_name_field(answer, key);
}

bool api_plain_rewrite(
	json_t *object, const ProtobufCMessageDescriptor *type, struct api_answer *answer)
{
	rewrite_values(object, type);
	for (unsigned i = 0; i < type->n_fields; i++)
		if (type->fields[i].type == PROTOBUF_C_TYPE_MESSAGE)
			rewrite_values(json_object_get(object, type->fields[i].name),
				type->fields[i].descriptor);
	if (type == &pxe__host__descriptor)
		drop_prefixes(object);
	if (type == &pxe__subnet__descriptor)
		return rewrite_pair(object, "cidr", split_cidr, "10.20.0.0/22", answer);
	if (type == &pxe__pool__descriptor)
		return rewrite_pair(object, "range", split_range, "10.20.2.0-10.20.3.199", answer);
	return true;
}
