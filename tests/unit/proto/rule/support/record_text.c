#include "tests/unit/proto/rule/support/record_text.h"

#include "proto/base/text.h"

#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define DEPTH_MAX 4
#define WORD_MAX  128

/* A message that is being read: the outermost one, or one inside, perhaps one of several. */
struct level {
	ProtobufCMessage *message;
	const ProtobufCFieldDescriptor *field; /* that holds it */
	const char *body;                      /* behind its '{' */
	unsigned number, count;
};

struct reader {
	struct level level[DEPTH_MAX];
	size_t depth;
	const char *at;
};

static void *more(size_t bytes)
{
	void *memory = calloc(1, bytes > 0 ? bytes : 1);

	assert_non_null(memory);
	return memory;
}

/* Where the field's next value goes. */
static void *place_of(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, size_t size)
{
	char *member = (char *)message + field->offset;
	size_t *count = (size_t *)(void *)((char *)message + field->quantifier_offset);
	char *list;

	if (field->label != PROTOBUF_C_LABEL_REPEATED)
		return member;
	memcpy(&list, member, sizeof list);
	list = realloc(list, (*count + 1) * size);
	assert_non_null(list);
	memcpy(member, &list, sizeof list);
	return list + size * (*count)++;
}

char *record_text_value(const char *word, unsigned number)
{
	unsigned letters = 0;
	size_t used = 0;
	char *value;

	if (sscanf(word, "<%u>", &letters) == 1) {
		value = more(letters + 1);
		memset(value, 'a', letters);
		return value;
	}
	value = more(strlen(word) * 10 + 1);
	for (; *word != '\0'; word++)
		if (*word != '#' || number == 0)
			value[used++] = *word;
		else if (word[1] != '#')
			used += (size_t)sprintf(value + used, "%u", number);
		else
			used += (size_t)sprintf(value + used, "%02x", number), word++;
	return value;
}

static ProtobufCBinaryData bytes_of(const char *value, bool letters)
{
	ProtobufCBinaryData data = {strlen(value), more(strlen(value) + IP_BYTES_MAX)};
	ipaddr ip;
	size_t used = 0;

	if (letters) {
		memcpy(data.data, value, data.len);
	} else if ((strchr(value, ':') == NULL || strstr(value, "::") != NULL) &&
		   text_ip_parse(value, &ip) == 0) {
		data.len = ip_write(ip, data.data);
	} else {
		for (; *value != '\0'; value += 2 + (value[2] == ':')) {
			unsigned byte;
			assert_int_equal(sscanf(value, "%2x", &byte), 1);
			data.data[used++] = (uint8_t)byte;
		}
		data.len = used;
	}
	return data;
}

static void set_text(char **place, bool again, const char *value)
{
	if (again && *place != protobuf_c_empty_string)
		free(*place);
	*place = strdup(value);
	assert_non_null(*place);
}

static void set(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, const char *word,
	unsigned number)
{
	bool single = field->label != PROTOBUF_C_LABEL_REPEATED;
	char *value = record_text_value(word, number);

	if (field->type == PROTOBUF_C_TYPE_STRING) {
		set_text(place_of(message, field, sizeof(char *)), single, value);
	} else if (field->type == PROTOBUF_C_TYPE_BYTES) {
		ProtobufCBinaryData *data = place_of(message, field, sizeof *data);
		if (single)
			free(data->data);
		*data = bytes_of(value, word[0] == '<');
	} else {
		/* Numbers, enums and booleans: all that the rules judge have 32 bits. */
		uint32_t bits = (uint32_t)strtol(value, NULL, 0);
		assert_true(field->type == PROTOBUF_C_TYPE_UINT32 ||
			    field->type == PROTOBUF_C_TYPE_ENUM ||
			    field->type == PROTOBUF_C_TYPE_BOOL);
		memcpy(place_of(message, field, sizeof bits), &bits, sizeof bits);
	}
	free(value);
}

/* The message inside that the innermost level begins, or begins anew. */
static void begin(struct reader *r)
{
	struct level *level = &r->level[r->depth - 1];
	const ProtobufCMessageDescriptor *type = level->field->descriptor;
	ProtobufCMessage **place =
		place_of(r->level[r->depth - 2].message, level->field, sizeof(void *));

	level->message = *place = more(type->sizeof_message);
	protobuf_c_message_init(type, *place);
	level->number++;
	r->at = level->body;
}

static void end(struct reader *r)
{
	assert_true(r->depth > 1);
	if (r->level[r->depth - 1].number < r->level[r->depth - 1].count)
		begin(r);
	else
		r->depth--;
}

/* The text up to one of `ends`, copied; stands behind it then. */
static char read_word(struct reader *r, const char *ends, char ret_word[WORD_MAX])
{
	bool quoted = *r->at == '\'';
	size_t bytes = strcspn(r->at += quoted, quoted ? "'" : ends);
	char last = r->at[bytes];

	assert_true(bytes < WORD_MAX);
	memcpy(ret_word, r->at, bytes);
	ret_word[bytes] = '\0';
	r->at += bytes + (last != '\0');
	return last;
}

static void read_field(struct reader *r)
{
	struct level *level = &r->level[r->depth - 1];
	char name[WORD_MAX], value[WORD_MAX];
	char last = read_word(r, "={", name), *star = strchr(name, '*');
	unsigned count = star == NULL ? 1 : (unsigned)atoi(star + 1);
	unsigned number = level->count > 1 ? level->number : 0;
	const ProtobufCFieldDescriptor *field;

	if (star != NULL)
		*star = '\0';
	field = protobuf_c_message_descriptor_get_field_by_name(level->message->descriptor, name);
	if (field == NULL)
		fail_msg("%s has no field '%s'", level->message->descriptor->short_name, name);
	if (last == '{') {
		assert_true(r->depth < DEPTH_MAX);
		r->level[r->depth++] =
			(struct level){.field = field, .body = r->at, .count = count};
		begin(r);
		return;
	}
	read_word(r, " ", value);
	for (unsigned i = 1; i <= count; i++)
		set(level->message, field, value, star != NULL ? i : number);
}

void record_text_read(ProtobufCMessage *message, const char *text)
{
	struct reader r = {.level = {{.message = message}}, .depth = 1, .at = text};

	while (*(r.at += strspn(r.at, " ")) != '\0') {
		if (*r.at == '}') {
			r.at++;
			end(&r);
		} else {
			read_field(&r);
		}
	}
	assert_int_equal(r.depth, 1);
}

ProtobufCMessage *record_text_new(
	const ProtobufCMessageDescriptor *type, const char *base, const char *change)
{
	ProtobufCMessage *message = more(type->sizeof_message);

	protobuf_c_message_init(type, message);
	record_text_read(message, base);
	record_text_read(message, change);
	return message;
}
