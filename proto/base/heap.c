#include "proto/base/heap.h"

#include "proto/base/array.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>

void heap_fini(struct heap *heap)
{
	free(heap->nodes);
	*heap = (struct heap){0};
}

static bool heap_is_before(const struct heap_node *a, const struct heap_node *b)
{
	return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->ip < b->ip;
}

static void heap_set(struct heap *heap, size_t at, struct heap_node *node)
{
	heap->nodes[at] = node;
	node->place = (uint32_t)at;
}

/* Put the node where it belongs, beginning at the gap `at`. */
static void heap_settle(struct heap *heap, struct heap_node *node, size_t at)
{
	while (at > 0 && heap_is_before(node, heap->nodes[(at - 1) / 2])) {
		heap_set(heap, at, heap->nodes[(at - 1) / 2]);
		at = (at - 1) / 2;
	}
	for (size_t child = 2 * at + 1; child < heap->count; child = 2 * at + 1) {
		if (child + 1 < heap->count &&
			heap_is_before(heap->nodes[child + 1], heap->nodes[child]))
			child++;
		if (!heap_is_before(heap->nodes[child], node))
			break;
		heap_set(heap, at, heap->nodes[child]);
		at = child;
	}
	heap_set(heap, at, node);
}

void heap_put(struct heap *heap, struct heap_node *node)
{
	assert(node != NULL);
	ARRAY_PUSH(heap->nodes, heap->count, node);
	heap_settle(heap, node, heap->count - 1);
}

void heap_remove(struct heap *heap, struct heap_node *node)
{
	assert(node->place < heap->count && heap->nodes[node->place] == node);
	heap->count--;
	struct heap_node *last = heap->nodes[heap->count];
	if (last != node)
		heap_settle(heap, last, node->place);
}

struct heap_node *heap_first(const struct heap *heap)
{
	return heap->count == 0 ? NULL : heap->nodes[0];
}

/* Places count from 1 here: below n are 2n and 2n + 1, and whatever is below waits no shorter. */
struct heap_node *heap_next_until(const struct heap *heap, uint64_t until_ms, size_t *cursor)
{
	size_t place = *cursor == 0 ? 1 : 2 * *cursor;
	while (place > heap->count || heap->nodes[place - 1]->at_ms > until_ms) {
		while (place % 2 == 1 && place > 1)
			place /= 2;
		if (place <= 1)
			return NULL;
		place++;
	}
	*cursor = place;
	return heap->nodes[place - 1];
}

struct heap_step {
	struct heap_node *node;
	const struct heap *heap;
};

static void heap_walk_push(struct heap_walk *walk, const struct heap *heap, size_t place)
{
	if (place >= heap->count)
		return;
	const struct heap_step step = {heap->nodes[place], heap};
	size_t at = walk->count;
	ARRAY_PUSH(walk->steps, walk->count, step);
	for (; at > 0 && heap_is_before(step.node, walk->steps[(at - 1) / 2].node);
		at = (at - 1) / 2)
		walk->steps[at] = walk->steps[(at - 1) / 2];
	walk->steps[at] = step;
}

void heap_walk_add(struct heap_walk *walk, const struct heap *heap)
{
	heap_walk_push(walk, heap, 0);
}

struct heap_node *heap_walk_next(struct heap_walk *walk)
{
	if (walk->count == 0)
		return NULL;
	struct heap_step *steps = walk->steps;
	const struct heap_step first = steps[0], last = steps[--walk->count];
	size_t at = 0;
	for (size_t child = 1; child < walk->count; at = child, child = 2 * at + 1) {
		if (child + 1 < walk->count &&
			heap_is_before(steps[child + 1].node, steps[child].node))
			child++;
		if (!heap_is_before(steps[child].node, last.node))
			break;
		steps[at] = steps[child];
	}
	steps[at] = last;
	heap_walk_push(walk, first.heap, 2 * (size_t)first.node->place + 1);
	heap_walk_push(walk, first.heap, 2 * (size_t)first.node->place + 2);
	return first.node;
}

void heap_walk_fini(struct heap_walk *walk)
{
	free(walk->steps);
	*walk = (struct heap_walk){0};
}
