#include "proto/codec/msg_json_read.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_field.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATH_BYTES 160

struct reader {
	char path[PATH_BYTES]; /* of the field that is read: "options[1].code" */
	char *error;
	size_t error_bytes;
};

__attribute__((format(printf, 2, 3))) static bool refuse(
	struct reader *reader, const char *format, ...)
{
	struct strbuf error = strbuf_over(reader->error, reader->error_bytes);
	va_list args;

	if (reader->path[0] != '\0')
		strbuf_printf(&error, "%s: ", reader->path);
	va_start(args, format);
	strbuf_vprintf(&error, format, args);
	va_end(args);
	return false;
}

/* ---- one value: `at` is empty and gets it */

static bool read_number(struct reader *reader, const json_t *json, uint64_t max, uint64_t *ret)
{
	json_int_t value = json_integer_value(json);

	if (!json_is_integer(json) || value < 0 || (uint64_t)value > max)
		return refuse(reader, "expected an integer from 0 to %" PRIu64, max);
	*ret = (uint64_t)value;
	return true;
}

static bool read_enum(
	struct reader *reader, const json_t *json, const ProtobufCEnumDescriptor *type, int *ret)
{
	const ProtobufCEnumValue *value = json_is_string(json)
						  ? protobuf_c_enum_descriptor_get_value_by_name(
							    type, json_string_value(json))
						  : NULL;
	char names[400];
	struct strbuf list = strbuf_over(names, sizeof names);

	if (value != NULL) {
		*ret = value->value;
		return true;
	}
	for (unsigned i = 0; i < type->n_values; i++)
		strbuf_item(&list, ", ", "%s", type->values[i].name);
	return refuse(reader, "expected one of %s", names);
}

static bool read_bytes(
	struct reader *reader, const json_t *json, const char *name, ProtobufCBinaryData *ret_data)
{
	const char *text = json_string_value(json);
	size_t bytes = 0, capacity = text == NULL ? 0 : strlen(text) / 2 + 16;
	uint8_t *data;
	bool good;

	if (text == NULL)
		return refuse(reader, "expected a string");
	if (text[0] == '\0')
		return true;
	data = mem_calloc(capacity, 1);
	if (msg_field_text(name) == MSG_BYTES_IP) {
		bytes = strchr(text, ':') != NULL ? 16 : 4;
		good = inet_pton(bytes == 16 ? AF_INET6 : AF_INET, text, data) == 1;
	} else if (msg_field_text(name) == MSG_BYTES_MAC) {
		good = text_hwaddr_parse(text, data, &bytes) == 0;
	} else {
		good = text_hex_parse(text, data, capacity, &bytes) == 0;
		if (!good && text_ends_with(name, "uuid")) {
			bytes = 16;
			good = text_uuid_parse(text, data) == 0;
		}
	}
	if (good) {
		*ret_data = (ProtobufCBinaryData){bytes, data};
		return true;
	}
	free(data);
	return refuse(reader, "%s",
		msg_field_text(name) == MSG_BYTES_IP ? "expected an address such as 10.20.0.102"
		: msg_field_text(name) == MSG_BYTES_MAC
			? "expected a MAC address such as 52:54:00:aa:00:02"
			: "expected hexadecimal digits, two per byte");
}

static bool read_text(struct reader *reader, const json_t *json, char **ret_text)
{
	if (!json_is_string(json))
		return refuse(reader, "expected a string");
	*ret_text = mem_strdup(json_string_value(json));
	return true;
}

static bool read_members(struct reader *reader, const json_t *json, ProtobufCMessage *message);

static bool read_message(struct reader *reader, const json_t *json,
	const ProtobufCMessageDescriptor *type, ProtobufCMessage **message)
{
	if (*message == NULL)
		*message = edit_new(type);
	return read_members(reader, json, *message);
}

static bool read_value(
	struct reader *reader, const json_t *json, const ProtobufCFieldDescriptor *field, void *at)
{
	uint64_t number = 0;
	bool good;

	switch (field->type) {
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
		good = read_number(reader, json, UINT32_MAX, &number);
		*(uint32_t *)at = (uint32_t)number;
		return good;
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		good = read_number(reader, json, INT64_MAX, &number);
		*(uint64_t *)at = number;
		return good;
	case PROTOBUF_C_TYPE_BOOL:
		*(protobuf_c_boolean *)at = json_is_true(json);
		return json_is_boolean(json) || refuse(reader, "expected true or false");
	case PROTOBUF_C_TYPE_ENUM: return read_enum(reader, json, field->descriptor, at);
	case PROTOBUF_C_TYPE_STRING: return read_text(reader, json, at);
	case PROTOBUF_C_TYPE_BYTES: return read_bytes(reader, json, field->name, at);
	case PROTOBUF_C_TYPE_MESSAGE: return read_message(reader, json, field->descriptor, at);
	case PROTOBUF_C_TYPE_INT32:
	case PROTOBUF_C_TYPE_SINT32:
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64:
	case PROTOBUF_C_TYPE_FLOAT:
	case PROTOBUF_C_TYPE_DOUBLE: break; /* no record has any */
	}
	return refuse(reader, "this field cannot be set");
}

/* ---- fields */

static bool read_list(struct reader *reader, const json_t *json, ProtobufCMessage *message,
	const ProtobufCFieldDescriptor *field)
{
	size_t *count = msg_field_at(message, field->quantifier_offset);
	size_t bytes = msg_field_bytes(field), path_bytes = strlen(reader->path);
	char *values;

	if (!json_is_array(json))
		return refuse(reader, "expected a list");
	if (json_array_size(json) == 0)
		return true;
	values = mem_calloc(json_array_size(json), bytes);
	*(char **)msg_field_at(message, field->offset) = values;
	for (size_t i = 0; i < json_array_size(json); i++) {
		void *value = values + i * bytes;
		snprintf(reader->path + path_bytes, PATH_BYTES - path_bytes, "[%zu]", i);
		/* What is freed must be there. */
		if (field->type == PROTOBUF_C_TYPE_MESSAGE)
			*(ProtobufCMessage **)value = edit_new(field->descriptor);
		*count = i + 1;
		if (!read_value(reader, json_array_get(json, i), field, value))
			return false;
	}
	reader->path[path_bytes] = '\0';
	return true;
}

/* Of several fields one may be set. */
static bool choose(
	struct reader *reader, ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
	uint32_t *chosen = msg_field_at(message, field->quantifier_offset);

	if (*chosen != 0 && *chosen != field->id)
		return refuse(reader, "conflicts with another field; set only one of them");
	*chosen = field->id;
	return true;
}

static bool read_field(struct reader *reader, const json_t *json, ProtobufCMessage *message,
	const ProtobufCFieldDescriptor *field)
{
	bool is_one_of = (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;

	if (is_one_of && json_is_null(json))
		return true;
	if (is_one_of && !choose(reader, message, field))
		return false;
	/* A message inside is changed; all else is replaced. */
	if (json_is_null(json) || field->label == PROTOBUF_C_LABEL_REPEATED ||
		(field->type != PROTOBUF_C_TYPE_MESSAGE && !is_one_of))
		msg_clear_field(message, field);
	if (json_is_null(json))
		return true;
	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return read_list(reader, json, message, field);
	return read_value(reader, json, field, msg_field_at(message, field->offset));
}

/* As deep as messages stand in each other: none holds one of its own kind. */
static bool read_members(struct reader *reader, const json_t *json, ProtobufCMessage *message)
{
	size_t path_bytes = strlen(reader->path);
	const char *name;
	json_t *value;

	if (!json_is_object(json))
		return refuse(reader, "expected an object: {...}");
	json_object_foreach((json_t *)(uintptr_t)json, name, value)
	{
		const ProtobufCFieldDescriptor *field =
			protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
		if (field == NULL) {
			return refuse(reader, "there is no field '%.60s' in a %s", name,
				message->descriptor->short_name);
		}
		snprintf(reader->path + path_bytes, PATH_BYTES - path_bytes, "%s%s",
			path_bytes > 0 ? "." : "", name);
		if (!read_field(reader, value, message, field))
			return false;
	}
	reader->path[path_bytes] = '\0';
	return true;
}

int msg_json_read(
	const json_t *json, ProtobufCMessage *message, char *ret_error, size_t error_bytes)
{
	struct reader reader = {.error = ret_error, .error_bytes = error_bytes};

	assert(json != NULL && message != NULL && ret_error != NULL && error_bytes > 0);
	return read_members(&reader, json, message) ? 0 : -EINVAL;
}
