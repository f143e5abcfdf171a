/* proto/base/array.h: growing and searching arrays, each a pointer and a count.
 *
 * The pointer is NULL or comes from malloc(), and is released with free(). The allocator knows the
 * capacity, so a repeated field of an unpacked protobuf message is such an array too. Appending takes
 * amortized constant time and may move the items. The macros evaluate `items` and `count` more than once.
 */
#ifndef PROTO_BASE_ARRAY_H
#define PROTO_BASE_ARRAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

/* The number of items of a C array, not of a pointer. */
#define ARRAY_COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* Append a value, which is evaluated after the items have moved. */
#define ARRAY_PUSH(items, count, ...)                                                              \
	((items) = array_reserve((items), (size_t)(count) + 1, sizeof *(items)),                   \
		(items)[count] = (__VA_ARGS__), (void)(count)++)
/* Append a zeroed item; yields a pointer to it. */
#define ARRAY_APPEND(items, count)                                                                 \
	((items) = array_insert((items), (count), (count), sizeof *(items)), &(items)[(count)++])
/* Insert a zeroed item before items[index]. */
#define ARRAY_INSERT(items, count, index)                                                          \
	((items) = array_insert((items), (count), (index), sizeof *(items)), (void)(count)++)
/* Remove items[index] and keep the order. Also for arrays that are not on the heap. */
#define ARRAY_REMOVE(items, count, index)                                                          \
	(array_remove((items), (count), (index), sizeof *(items)), (void)(count)--)
/* qsort() that accepts an empty array. */
#define ARRAY_SORT(items, count, compare) array_sort((items), (count), sizeof *(items), (compare))

/* Searches for an equal string, in any array: of strings; of structs, by a member that is a string; or of
 * pointers to such structs. The last two yield a pointer to the first such struct, or NULL. */
#define ARRAY_HAS_TEXT(texts, count, text)                                                         \
	(array_find((texts), (count), sizeof *(texts), 0, ARRAY_IS_POINTER(*(texts)), (text)) !=   \
		NULL)
#define ARRAY_FIND(items, count, member, text)                                                     \
	((__typeof__(&*(items)))array_find(                                                        \
		(items), (count), sizeof *(items), ARRAY_KEY(*(items), member), (text)))
#define ARRAY_FIND_POINTER(items, count, member, text)                                             \
	((__typeof__(&**(items)))array_find_pointer(                                               \
		(items), (count), ARRAY_KEY(**(items), member), (text)))

/* Where a struct has its string: behind a pointer, or in an array. Other types do not compile. */
#define ARRAY_KEY(item, member) offsetof(__typeof__(item), member), ARRAY_IS_POINTER((item).member)
#define ARRAY_IS_POINTER(string)                                                                   \
	(sizeof strlen(string) > 0 && _Generic(&(string), char **: true, char *const *: true, const char **: true, const char *const *: true, default: false))

/* Returns the array with capacity for at least `count` items; new items are not initialized. */
__attribute__((warn_unused_result)) void *array_reserve(
	void *items, size_t count, size_t item_bytes);
void *array_insert(void *items, size_t count, size_t index, size_t item_bytes);
void array_remove(void *items, size_t count, size_t index, size_t item_bytes);
void array_sort(
	void *items, size_t count, size_t item_bytes, int (*compare)(const void *, const void *));
void *array_find(const void *items, size_t count, size_t item_bytes, size_t key_offset,
	bool is_pointer, const char *text);
void *array_find_pointer(
	const void *items, size_t count, size_t key_offset, bool is_pointer, const char *text);

#endif
