/* proto/base/heap.h: what waits for a time, the earliest first; ties go by address. Pure, but for
 * the slots that it owns; nodes are part of the things that wait. */
#ifndef PROTO_BASE_HEAP_H
#define PROTO_BASE_HEAP_H

#include "proto/base/ip.h"

#include <stddef.h>
#include <stdint.h>

struct heap_node {
	ipaddr ip; /* of two at the same time, the lower is first */
	uint64_t at_ms;
	uint32_t place; /* of the heap */
};

/* All zero is an empty heap. */
struct heap {
	struct heap_node **nodes;
	size_t count;
};

void heap_fini(struct heap *heap);
/* The node stays where it is in memory, and as it is, until it is removed. */
void heap_put(struct heap *heap, struct heap_node *node);
/* The node must be in the heap. */
void heap_remove(struct heap *heap, struct heap_node *node);
/* NULL: empty. */
struct heap_node *heap_first(const struct heap *heap);
/* The next node that waits for no later than until_ms, in no defined order; NULL at the end. *cursor
 * is 0 at first; the heap must not change between. What is later costs nothing. */
struct heap_node *heap_next_until(const struct heap *heap, uint64_t until_ms, size_t *cursor);

/* Visits the nodes of one or more heaps in order, at a cost that depends only on the number visited.
 * All zero is a walk without heaps. They must not change before heap_walk_fini(). */
struct heap_walk {
	struct heap_step *steps; /* a heap of the candidates for the next node */
	size_t count;
};

void heap_walk_add(struct heap_walk *walk, const struct heap *heap);
/* Returns NULL at the end. */
struct heap_node *heap_walk_next(struct heap_walk *walk);
void heap_walk_fini(struct heap_walk *walk);

#endif
