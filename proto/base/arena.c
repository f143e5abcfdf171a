#include "proto/base/arena.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define ARENA_FIRST_BYTES 8192 /* most arenas stay small, and a whole chunk is zeroed */
#define ARENA_CHUNK_BYTES 65536

struct arena_chunk {
	struct arena_chunk *next;
	size_t bytes, used;
	max_align_t data[];
};

void *arena_alloc(struct arena *arena, size_t bytes)
{
	size_t need = (bytes + sizeof(max_align_t) - 1) / sizeof(max_align_t) * sizeof(max_align_t);
	struct arena_chunk *chunk = arena->chunks;
	void *data;

	assert(need >= bytes);
	if (chunk == NULL || chunk->bytes - chunk->used < need) {
		size_t least = chunk == NULL ? ARENA_FIRST_BYTES : ARENA_CHUNK_BYTES;
		size_t size = need > least ? need : least;

		chunk = mem_calloc(1, sizeof *chunk + size);
		chunk->bytes = size;
		chunk->next = arena->chunks;
		arena->chunks = chunk;
	}
	data = (unsigned char *)chunk->data + chunk->used;
	chunk->used += need;
	return data;
}

char *arena_copy(struct arena *arena, const char *text, size_t bytes)
{
	char *copy = arena_alloc(arena, bytes + 1);

	if (bytes > 0)
		memcpy(copy, text, bytes);
	return copy;
}

static void *arena_take(void *arena, size_t bytes)
{
	return arena_alloc(arena, bytes);
}

static void arena_leave(void *arena, void *block)
{
	(void)arena, (void)block;
}

ProtobufCAllocator arena_allocator(struct arena *arena)
{
	return (ProtobufCAllocator){
		.alloc = arena_take, .free = arena_leave, .allocator_data = arena};
}

void arena_fini(struct arena *arena)
{
	while (arena->chunks != NULL) {
		struct arena_chunk *next = arena->chunks->next;

		free(arena->chunks);
		arena->chunks = next;
	}
}
