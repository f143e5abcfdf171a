/* proto/base/mem.h: heap allocation that aborts the process when memory is exhausted.
 *
 * No function here returns NULL, not even for zero bytes. Release all results with free(). Code that
 * drops a packet or refuses a request when memory is short calls malloc() itself.
 */
#ifndef PROTO_BASE_MEM_H
#define PROTO_BASE_MEM_H

#include <stddef.h>
#include <stdlib.h>

#define MEM_RESULT __attribute__((returns_nonnull, warn_unused_result))

MEM_RESULT void *mem_alloc(size_t bytes);
/* Zeroed. */
MEM_RESULT void *mem_calloc(size_t count, size_t item_bytes);
MEM_RESULT void *mem_realloc(void *block, size_t count, size_t item_bytes);
/* A copy of the bytes with a NUL after them. `data` may be NULL if `bytes` is 0. */
MEM_RESULT void *mem_dup(const void *data, size_t bytes);
MEM_RESULT char *mem_strdup(const char *text);
MEM_RESULT char *mem_strndup(const char *text, size_t max_bytes);
MEM_RESULT char *mem_printf(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Returns its argument: for a library's allocator, whose NULL means that memory is exhausted. */
__attribute__((returns_nonnull)) void *mem_check(void *block);

#endif
