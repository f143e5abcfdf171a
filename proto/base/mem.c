#include "proto/base/mem.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void *mem_check(void *block)
{
	if (block == NULL) {
		fputs("out of memory\n", stderr);
		abort();
	}
	return block;
}

void *mem_alloc(size_t bytes)
{
	return mem_check(malloc(bytes > 0 ? bytes : 1));
}

void *mem_calloc(size_t count, size_t item_bytes)
{
	return mem_check(count > 0 && item_bytes > 0 ? calloc(count, item_bytes) : calloc(1, 1));
}

void *mem_realloc(void *block, size_t count, size_t item_bytes)
{
	/* realloc() to zero bytes would free the block. */
	if (count == 0 || item_bytes == 0)
		count = item_bytes = 1;
	return mem_check(reallocarray(block, count, item_bytes));
}

void *mem_dup(const void *data, size_t bytes)
{
	char *copy = mem_alloc(bytes + 1);

	if (bytes > 0)
		memcpy(copy, data, bytes);
	copy[bytes] = '\0';
	return copy;
}

char *mem_strdup(const char *text)
{
	return mem_check(strdup(text));
}

char *mem_strndup(const char *text, size_t max_bytes)
{
	return mem_check(strndup(text, max_bytes));
}

char *mem_printf(const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	int bytes = vasprintf(&text, format, args);
	va_end(args);
	return mem_check(bytes < 0 ? NULL : text);
}
