#include "store/model/state/ended.h"

#include <assert.h>

void ended_pool_fini(struct ended_pool *pool)
{
	heap_fini(&pool->remembered);
	heap_fini(&pool->visitors);
	heap_fini(&pool->residents);
}

void ended_fini(struct ended *ended)
{
	heap_fini(&ended->unwanted);
	heap_fini(&ended->unwanted_blocked);
	lease_table_fini(&ended->table);
}

/* Returns NULL for a queue that is only counted. */
static struct heap *ended_heap_of(
	struct ended *ended, struct ended_pool *pool, enum ended_queue queue)
{
	switch ((unsigned)queue) {
	case ENDED_QUEUE_REMEMBERED: return &pool->remembered;
	case ENDED_QUEUE_VISITORS: return &pool->visitors;
	case ENDED_QUEUE_RESIDENTS: return &pool->residents;
	case ENDED_QUEUE_UNWANTED: return &ended->unwanted;
	case ENDED_QUEUE_UNWANTED_BLOCKED: return &ended->unwanted_blocked;
	default: return NULL;
	}
}

void ended_move(struct ended *ended, struct ended_pool *pool, struct lease_record *record,
	enum ended_queue queue)
{
	struct heap *from = ended_heap_of(ended, pool, record->queue);
	struct heap *to = ended_heap_of(ended, pool, queue);
	if (record->queue == queue)
		return;
	if (from != NULL)
		heap_remove(from, &record->released);
	if (ended_queue_is_of_pool(record->queue))
		pool->count[record->queue]--;
	record->queue = (uint8_t)queue;
	if (ended_queue_is_of_pool(queue))
		pool->count[queue]++;
	if (to != NULL) {
		assert(record->released_ms == 0);
		record->released.at_ms = record->expires_ms;
		heap_put(to, &record->released);
	}
}
