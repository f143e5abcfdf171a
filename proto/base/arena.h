/* proto/base/arena.h: memory that is given back all at once: for what is read from a file or
 * a message and belongs together.
 *
 * Pure. Running out of memory ends the process.
 */
#ifndef PROTO_BASE_ARENA_H
#define PROTO_BASE_ARENA_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>

struct arena_chunk;

/* All zero is an empty arena. */
struct arena {
	struct arena_chunk *chunks;
};

/* Zeroed, for any type, until arena_fini(). */
void *arena_alloc(struct arena *arena, size_t bytes);
/* A string of these bytes. */
char *arena_copy(struct arena *arena, const char *text, size_t bytes);
/* For unpacking: the message lives until arena_fini(), and is not to be freed. */
ProtobufCAllocator arena_allocator(struct arena *arena);
void arena_fini(struct arena *arena);

#endif
