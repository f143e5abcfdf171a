#include "proto/base/array.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <malloc.h>
#include <stdint.h>
#include <string.h>

void *array_reserve(void *items, size_t count, size_t item_bytes)
{
	size_t capacity = items == NULL ? 0 : malloc_usable_size(items) / item_bytes;

	if (items != NULL && count <= capacity)
		return items;
	return mem_realloc(items, count > 2 * capacity ? count : 2 * capacity, item_bytes);
}

void *array_insert(void *items, size_t count, size_t index, size_t item_bytes)
{
	char *grown = array_reserve(items, count + 1, item_bytes);
	char *item = grown + index * item_bytes;

	assert(index <= count);
	memmove(item + item_bytes, item, (count - index) * item_bytes);
	memset(item, 0, item_bytes);
	return grown;
}

void array_remove(void *items, size_t count, size_t index, size_t item_bytes)
{
	char *item = (char *)items + index * item_bytes;

	assert(index < count);
	memmove(item, item + item_bytes, (count - index - 1) * item_bytes);
}

void array_sort(
	void *items, size_t count, size_t item_bytes, int (*compare)(const void *, const void *))
{
	if (count > 1)
		qsort(items, count, item_bytes, compare);
}

static bool has_key(const char *item, size_t key_offset, bool is_pointer, const char *text)
{
	const char *key = item + key_offset;

	if (is_pointer)
		memcpy(&key, item + key_offset, sizeof key);
	return strcmp(key, text) == 0;
}

void *array_find(const void *items, size_t count, size_t item_bytes, size_t key_offset,
	bool is_pointer, const char *text)
{
	for (char *item = (char *)(uintptr_t)items; count > 0; count--, item += item_bytes)
		if (has_key(item, key_offset, is_pointer, text))
			return item;
	return NULL;
}

void *array_find_pointer(
	const void *items, size_t count, size_t key_offset, bool is_pointer, const char *text)
{
	for (size_t i = 0; i < count; i++) {
		char *item;

		memcpy(&item, (const char *)items + i * sizeof item, sizeof item);
		if (has_key(item, key_offset, is_pointer, text))
			return item;
	}
	return NULL;
}
