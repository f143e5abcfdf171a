#include "proto/base/strbuf.h"

#include "proto/base/array.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

struct strbuf strbuf_over(char *buffer, size_t capacity)
{
	assert(capacity > 0);
	buffer[0] = '\0';
	return (struct strbuf){.text = buffer, .capacity = capacity};
}

struct strbuf strbuf_resume(char *buffer, size_t capacity)
{
	size_t bytes = strnlen(buffer, capacity);

	assert(bytes < capacity);
	return (struct strbuf){.text = buffer, .bytes = bytes, .capacity = capacity};
}

/* Returns how many of `bytes` more bytes fit, with a NUL after them. */
static size_t reserve(struct strbuf *buf, size_t bytes)
{
	if (buf->capacity == 0) {
		buf->text = array_reserve(buf->text, buf->bytes + bytes + 1, 1);
	} else if (bytes >= buf->capacity - buf->bytes) {
		buf->overflowed = true;
		return buf->capacity - buf->bytes - 1;
	}
	return bytes;
}

void strbuf_add_bytes(struct strbuf *buf, const void *data, size_t bytes)
{
	bytes = reserve(buf, bytes);
	if (bytes > 0)
		memcpy(buf->text + buf->bytes, data, bytes);
	buf->bytes += bytes;
	buf->text[buf->bytes] = '\0';
}

void strbuf_add(struct strbuf *buf, const char *text)
{
	strbuf_add_bytes(buf, text, strlen(text));
}

void strbuf_add_char(struct strbuf *buf, char c)
{
	strbuf_add_bytes(buf, &c, 1);
}

void strbuf_vprintf(struct strbuf *buf, const char *format, va_list args)
{
	size_t room = buf->capacity > 0 ? buf->capacity - buf->bytes : 0;
	va_list again;

	va_copy(again, args);
	int wanted = vsnprintf(room > 0 ? buf->text + buf->bytes : NULL, room, format, args);
	assert(wanted >= 0);
	size_t bytes = reserve(buf, (size_t)wanted);
	if (room == 0)
		vsnprintf(buf->text + buf->bytes, bytes + 1, format, again);
	va_end(again);
	buf->bytes += bytes;
}

void strbuf_printf(struct strbuf *buf, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	strbuf_vprintf(buf, format, args);
	va_end(args);
}

void strbuf_item(struct strbuf *buf, const char *separator, const char *format, ...)
{
	va_list args;

	if (buf->bytes > 0)
		strbuf_add(buf, separator);
	va_start(args, format);
	strbuf_vprintf(buf, format, args);
	va_end(args);
}

char *strbuf_take(struct strbuf *buf)
{
	assert(buf->capacity == 0);
	strbuf_add(buf, "");

	char *text = buf->text;
	*buf = (struct strbuf){0};
	return text;
}

int error_set(int result, char *ret_error, size_t error_bytes, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	if (ret_error != NULL)
		vsnprintf(ret_error, error_bytes, format, args);
	va_end(args);
	return result;
}
