/* proto/base/array_value.h: linear searches of arrays for an integer, an enum or a pointer. Pure.
 *
 * The macros evaluate each argument once. array.h has the searches for strings. */
#ifndef PROTO_BASE_ARRAY_VALUE_H
#define PROTO_BASE_ARRAY_VALUE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define ARRAY_HAS(items, count, value)                                                             \
	(array_value_find((items), (count), sizeof *(items), 0, ARRAY_VALUE(*(items), value)) !=   \
		NULL)
/* Yields a pointer to the first struct whose member has the value, or NULL. */
#define ARRAY_FIND_BY(items, count, member, value)                                                 \
	((__typeof__(&*(items)))array_value_find((items), (count), sizeof *(items),                \
		offsetof(__typeof__(*(items)), member), ARRAY_VALUE((items)->member, value)))

/* The address and the size of the value, converted to the type of `key`. */
#define ARRAY_VALUE(key, value) &(__typeof__(key)){(value)}, sizeof(__typeof__(key))

/* It is inline, so that the comparison of a constant size needs no call. */
static inline void *array_value_find(const void *array, size_t count, size_t item_bytes,
	size_t key_offset, const void *value, size_t value_bytes)
{
	for (char *item = (char *)(uintptr_t)array; count > 0; count--, item += item_bytes)
		if (memcmp(item + key_offset, value, value_bytes) == 0)
			return item;
	return NULL;
}

#endif
