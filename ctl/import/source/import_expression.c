#include "ctl/import/source/import_expression.h"

#include "proto/base/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX 32

/* A constant, or a part of what the machine sends. */
struct data {
	const char *bytes; /* NULL: no constant */
	size_t size;
	struct old_field field;
	size_t offset, length; /* SIZE_MAX: all that is left */
	bool is_hardware;      /* the address, with its type in front */
	const char *between; /* told as hexadecimal digits, with this between bytes; NULL: is not */
	const struct data *other; /* what counts if the field is not sent */
};

struct reader {
	const struct import_language *language;
	struct old *old;
	const char *at, *word; /* the word ends at `at` */
	const char *last_end;  /* of the word before */
	unsigned depth;
	bool is_strange; /* something in this comparison is */
	bool failed;     /* nobody knows where it ends */
};

/* ---- words */

const char *import_unquote(struct import *im, bool has_escapes, const char *from,
	const char **ret_end, size_t *ret_size)
{
	const char quote = from[-1], *end = from;
	char *text, *to;

	while (*end != '\0' && *end != quote)
		end += has_escapes && *end == '\\' && end[1] != '\0' ? 2 : 1;
	*ret_end = end + (*end == quote ? 1 : 0);
	text = to = import_alloc(im, (size_t)(end - from) + 1);
	while (from < end) {
		bool escaped = has_escapes && *from == '\\' && from + 1 < end;
		char digits[4] = "";
		size_t count = 0;

		from += escaped ? 1 : 0;
		if (escaped && (*from == 'x' || (*from >= '0' && *from <= '3'))) {
			bool is_hex = *from == 'x';

			from += is_hex ? 1 : 0;
			while (count < (is_hex ? 2 : 3) && from < end &&
				isxdigit((unsigned char)*from))
				digits[count++] = *from++;
			*to++ = (char)strtoul(digits, NULL, is_hex ? 16 : 8);
			continue;
		}
		const char *known = escaped ? strchr("t\tr\rn\nb\b", *from) : NULL;
		*to++ = known != NULL && isalpha((unsigned char)*from) ? known[1] : *from;
		from++;
	}
	*ret_size = (size_t)(to - text);
	return text;
}

static bool is_quoted(const struct reader *reader)
{
	return *reader->word == '"' || *reader->word == '\'';
}

static void next_word(struct reader *reader)
{
	const char *at = reader->at;
	size_t size;

	reader->last_end = at;
	while (isspace((unsigned char)*at) || *at == '#')
		at += *at == '#' ? strcspn(at, "\n") : 1;
	reader->word = at;
	while (isalnum((unsigned char)*at) || (*at != '\0' && strchr("-._:", *at) != NULL))
		at++;
	if (is_quoted(reader))
		import_unquote(reader->old->im, !reader->language->is_kea, at + 1, &at, &size);
	else if (at == reader->word && *at != '\0')
		at += strspn(at, "=!~") > 1 ? 2 : 1;
	reader->at = at;
}

static bool take(struct reader *reader, const char *word)
{
	size_t size = (size_t)(reader->at - reader->word);

	if (strlen(word) != size || strncasecmp(reader->word, word, size) != 0)
		return false;
	next_word(reader);
	return true;
}

static void need(struct reader *reader, const char *word)
{
	if (!take(reader, word))
		reader->failed = true;
}

static const char *take_word(struct reader *reader)
{
	const char *word =
		import_copy(reader->old->im, reader->word, (size_t)(reader->at - reader->word));

	next_word(reader);
	return word;
}

static size_t take_number(struct reader *reader)
{
	const char *word = take_word(reader);
	uint64_t number = SIZE_MAX;

	if (strcmp(word, "all") != 0 && text_u64_parse(word, UINT16_MAX, &number) != 0)
		reader->is_strange = true;
	return (size_t)number;
}

/* ---- what is compared */

static struct data read_data(struct reader *reader);

/* "text", 00:07, 0x0007, 7 */
static struct data read_const(struct reader *reader)
{
	struct import *im = reader->old->im;
	struct import_bytes bytes = {.size = 0};
	struct data data = {.size = 0};
	const char *end, *why, *word = reader->word;

	if (is_quoted(reader)) {
		data.bytes =
			import_unquote(im, !reader->language->is_kea, word + 1, &end, &data.size);
		next_word(reader);
		return data;
	}
	word = take_word(reader);
	/* Kea reads other digits as a decimal number of four bytes. */
	reader->is_strange |=
		reader->language->is_kea ? strncmp(word, "0x", 2) != 0 : !import_is_octets(word);
	word += strncmp(word, "0x", 2) == 0 ? 2 : 0;
	if (strlen(word) % 2 != 0 && strchr(word, ':') == NULL)
		word = import_text(im, "0%s", word);
	if (import_encode(im, IMPORT_HEX, &word, 1, &bytes, &why) != 0)
		reader->is_strange = true;
	data.bytes = import_copy(im, (const char *)bytes.data, bytes.size);
	data.size = bytes.size;
	return data;
}

static struct old_field read_name(struct reader *reader)
{
	const char *name = take_word(reader);
	struct old_field field = {0, 0};
	uint64_t code;

	if (text_u64_parse(name, 254, &code) == 0)
		field.code = (uint8_t)code;
	else if (!reader->language->find(reader->language->names, name, &field))
		reader->is_strange = true;
	reader->is_strange |= reader->old->is_ip6; /* fields are options of DHCPv4 */
	return field;
}

/* Kea's option[60].hex, option[82].option[1].exists, relay4[1].hex; the first word is taken. */
static struct data read_indexed(struct reader *reader, uint8_t whole)
{
	struct data data = {.field = {whole, 0}, .length = SIZE_MAX};

	do {
		need(reader, "[");
		struct old_field field = read_name(reader);
		need(reader, "]");
		reader->is_strange |= data.field.part != 0;
		if (data.field.code == 0)
			data.field = field;
		else
			data.field.part = field.code;
	} while (take(reader, ".option"));
	(void)(take(reader, ".hex") || take(reader, ".text"));
	return data;
}

static struct data read_substring(struct reader *reader)
{
	struct data data = read_data(reader);
	size_t offset, length;

	need(reader, ",");
	offset = take_number(reader);
	need(reader, ",");
	length = take_number(reader);
	reader->is_strange |= data.bytes != NULL || data.between != NULL || offset > UINT8_MAX;
	data.offset += offset;
	if (data.length != SIZE_MAX)
		data.length = data.length > offset ? data.length - offset : 0;
	data.length = length < data.length ? length : data.length;
	return data;
}

/* binary-to-ascii(16, 8, ":", DATA), hexstring(DATA, ':') */
static struct data read_digits(struct reader *reader)
{
	struct data data, between;

	if (reader->language->is_kea) {
		data = read_data(reader);
		need(reader, ",");
		between = read_data(reader);
	} else {
		reader->is_strange |= take_number(reader) != 16;
		need(reader, ",");
		reader->is_strange |= take_number(reader) != 8;
		need(reader, ",");
		between = read_data(reader);
		need(reader, ",");
		data = read_data(reader);
		reader->is_strange |= between.size == 0;
	}
	reader->is_strange |= between.bytes == NULL || data.bytes != NULL;
	data.between = between.bytes;
	return data;
}

static struct data read_first(struct reader *reader)
{
	struct data data = read_data(reader), *other;

	if (take(reader, ",")) {
		other = import_alloc(reader->old->im, sizeof *other);
		*other = read_first(reader);
		data.other = other;
	}
	return data;
}

/* What nobody here knows, with what stands in parentheses behind it. */
static void skip_data(struct reader *reader)
{
	unsigned open = 0;

	reader->is_strange = true;
	next_word(reader);
	while (*reader->word != '\0' && (open > 0 || *reader->word == '(')) {
		open += *reader->word == '(' ? 1 : 0;
		open -= *reader->word == ')' ? 1 : 0;
		next_word(reader);
	}
}

static struct data read_call(struct reader *reader, struct data (*read)(struct reader *reader))
{
	need(reader, "(");
	struct data data = read(reader);
	need(reader, ")");
	return data;
}

static struct data read_data(struct reader *reader)
{
	struct data data = {.length = SIZE_MAX};
	bool is_kea = reader->language->is_kea;

	if (reader->depth == DEPTH_MAX || *reader->word == '\0') {
		reader->failed = true;
		return data;
	}
	reader->depth++;
	if (is_kea && take(reader, "option"))
		data = read_indexed(reader, 0);
	else if (take(reader, "option"))
		data.field = read_name(reader);
	else if (take(reader, "relay4"))
		data = read_indexed(reader, 82);
	else if (take(reader, "pkt4.mac"))
		data.field.code = 0;
	else if (take(reader, "hardware"))
		data.is_hardware = true;
	else if (take(reader, "substring"))
		data = read_call(reader, read_substring);
	else if (take(reader, "binary-to-ascii") || take(reader, "hexstring"))
		data = read_call(reader, read_digits);
	else if (take(reader, "pick-first-value"))
		data = read_call(reader, read_first);
	else if (is_quoted(reader) || isdigit((unsigned char)*reader->word) ||
		 memchr(reader->word, ':', (size_t)(reader->at - reader->word)) != NULL)
		data = read_const(reader);
	else
		skip_data(reader);
	reader->depth--;
	return data;
}

/* ---- comparisons */

/* "0:1:e6" are the bytes 00 01 e6; dhcpd leaves zeros in front out, Kea does not. false: no bytes
 * are told like that. */
static bool read_told(const struct reader *reader, const char *between, struct data *value)
{
	bool is_kea = reader->language->is_kea;
	char *bytes = import_alloc(reader->old->im, value->size + 1);
	const char *at = value->bytes, *end = at + value->size;
	size_t gap = strlen(between), size = 0;

	while (at < end) {
		char digits[3] = "";
		size_t count = 0;

		while (count < 2 && at < end && isxdigit((unsigned char)*at))
			digits[count++] = *at++;
		if (count == 0 || (is_kea ? count == 1 : count == 2 && digits[0] == '0'))
			return false;
		if (at < end && ((size_t)(end - at) <= gap || memcmp(at, between, gap) != 0))
			return false;
		at += at < end ? gap : 0;
		bytes[size++] = (char)strtoul(digits, NULL, 16);
	}
	value->bytes = bytes;
	value->size = size;
	return true;
}

static struct old_cond *equals(
	const struct reader *reader, const struct data *data, struct data value)
{
	struct old *old = reader->old;
	bool is_begin, is_typed = data->is_hardware && data->offset == 0;
	struct old_cond *cond;

	if (reader->language->is_kea && value.size == 0 && data->offset == 0 && data->length > 0)
		return old_not(old, old_sent(old, data->field)); /* to Kea what is not sent is "" */
	if ((data->between != NULL && !read_told(reader, data->between, &value)) ||
		(data->length != SIZE_MAX && value.size > data->length) ||
		(is_typed && (value.size == 0 || value.bytes[0] != 1))) /* Ethernet */
		return old_not(old, NULL);
	/* An Ethernet address has nothing behind its six bytes. */
	is_begin = value.size == data->length &&
		   !(data->is_hardware && data->offset + value.size == 7);
	value.bytes += is_typed ? 1 : 0;
	value.size -= is_typed ? 1 : 0;
	cond = old_is(old, data->field, data->offset - (data->is_hardware && !is_typed ? 1 : 0),
		value.bytes, value.size, is_begin);
	if (data->other == NULL)
		return cond;
	return old_any(old, cond,
		old_all(old, old_not(old, old_sent(old, data->field)),
			equals(reader, data->other, value)));
}

/* A regular expression of plain letters, at the begin or anywhere; NULL: another one. */
static struct old_cond *resembles(
	const struct reader *reader, const struct data *data, const struct data *value)
{
	const char *at = value->bytes, *end = at + value->size;
	char *text = import_alloc(reader->old->im, value->size + 1);
	bool begins = *at == '^';
	size_t size = 0;

	end -= end - at > 2 && memcmp(end - 2, ".*", 2) == 0 ? 2 : 0;
	for (at += begins ? 1 : 0; at < end; at++) {
		if (*at == '\\' && at + 1 < end && !isalnum((unsigned char)at[1]))
			at++;
		else if (strchr(".[]()*+?{}|^$\\", *at) != NULL)
			return NULL;
		text[size++] = *at;
	}
	if (size == 0 || data->length != SIZE_MAX || data->offset != 0 || data->between != NULL ||
		data->is_hardware || data->other != NULL)
		return NULL;
	return begins ? old_is(reader->old, data->field, 0, text, size, true)
		      : old_contains(reader->old, data->field, text, size);
}

static struct old_cond *read_comparison(struct reader *reader)
{
	const char *from = reader->word;
	struct data data, value = {.size = 0};
	struct old_cond *cond = NULL;

	reader->is_strange = false;
	data = read_data(reader);
	if (take(reader, ".exists") && !reader->is_strange)
		return old_sent(reader->old, data.field);
	const bool is_not = take(reader, "!="), ignores_case = !is_not && take(reader, "~~");
	const bool is_like = ignores_case || (!is_not && take(reader, "~="));
	if (is_not || is_like || take(reader, "=") || take(reader, "=="))
		value = read_data(reader);
	if (data.bytes != NULL && value.bytes == NULL &&
		!is_like) { /* "iPXE" = option user-class */
		struct data constant = data;

		data = value;
		value = constant;
	}
	if (!reader->is_strange && data.bytes == NULL && value.bytes != NULL)
		cond = is_like ? resembles(reader, &data, &value) : equals(reader, &data, value);
	if (cond == NULL)
		return old_strange(reader->old,
			import_copy(reader->old->im, from,
				reader->last_end > from ? (size_t)(reader->last_end - from) : 0));
	cond->ignores_case = ignores_case;
	return is_not ? old_not(reader->old, cond) : cond;
}

/* ---- and, or, not */

/* To dhcpd an "and" whose first part does not hold is neither true nor false, and so is its
 * contrary: nobody is meant. */
static struct old_cond *contrary(const struct reader *reader, struct old_cond *cond)
{
	struct old_cond *all = NULL;

	if (reader->language->is_kea || cond == NULL || cond->test != OLD_ALL)
		return old_not(reader->old, cond);
	for (struct old_cond *at = cond->first; at != cond->last; at = at->next)
		all = old_all(reader->old, all, at);
	return old_all(reader->old, all, old_not(reader->old, cond->last));
}

struct old_cond *import_member(struct old *old, const char *name)
{
	if (strcmp(name, "ALL") == 0)
		return NULL;
	if (strcmp(name, "KNOWN") == 0)
		return old_known(old);
	if (strcmp(name, "UNKNOWN") == 0)
		return old_not(old, old_known(old));
	return old_in_class(old, name);
}

static struct old_cond *read_all(struct reader *reader, bool is_below_or);

static struct old_cond *read_term(struct reader *reader)
{
	struct old_cond *cond = NULL;

	if (reader->depth == DEPTH_MAX) {
		reader->failed = true;
		return NULL;
	}
	reader->depth++;
	if (take(reader, "not")) {
		cond = contrary(reader, read_term(reader));
	} else if (take(reader, "(")) {
		cond = read_all(reader, false);
		need(reader, ")");
	} else if (take(reader, "known")) {
		cond = old_known(reader->old);
	} else if (take(reader, "member")) {
		cond = import_member(reader->old, read_call(reader, read_const).bytes);
	} else if (take(reader, "exists")) {
		reader->is_strange = false;
		cond = old_sent(reader->old, read_name(reader));
		reader->failed |= reader->is_strange;
	} else {
		cond = read_comparison(reader);
	}
	reader->depth--;
	return cond;
}

/* To Kea "and" binds more than "or"; dhcpd takes both from left to right. */
static struct old_cond *read_all(struct reader *reader, bool is_below_or)
{
	struct old_cond *cond = read_term(reader);

	while (!reader->failed)
		if (take(reader, "and"))
			cond = old_all(reader->old, cond, read_term(reader));
		else if (!is_below_or && take(reader, "or"))
			cond = old_any(reader->old, cond,
				reader->language->is_kea ? read_all(reader, true)
							 : read_term(reader));
		else
			break;
	return cond;
}

struct old_cond *import_expression(const struct import_language *language, const char *text)
{
	struct reader reader = {.language = language, .old = language->old, .at = text};

	next_word(&reader);
	struct old_cond *cond = read_all(&reader, false);
	return reader.failed || *reader.word != '\0' ? old_strange(language->old, text) : cond;
}
