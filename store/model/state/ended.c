#include "store/model/state/ended.h"

#include <assert.h>

void ended_retained_fini(struct ended_retained *retained)
{
	heap_fini(&retained->plain);
	heap_fini(&retained->with_tenure);
}

void ended_fini(struct ended *ended)
{
	ended_retained_fini(&ended->unwanted);
	lease_table_fini(&ended->table);
}

static struct heap *ended_heap_of(
	struct ended *ended, struct ended_pool *pool, const struct lease_record *record)
{
	if (record->queue == ENDED_QUEUE_REMEMBERED)
		return &pool->remembered;
	struct ended_retained *retained =
		record->queue == ENDED_QUEUE_RETAINED ? &pool->retained : &ended->unwanted;
	return record->tenure_ms == 0 ? &retained->plain : &retained->with_tenure;
}

void ended_enqueue(struct ended *ended, struct ended_pool *pool, struct lease_record *record,
	enum ended_queue queue)
{
	assert(record->queue == ENDED_QUEUE_NONE);
	record->queue = (uint8_t)queue;
	if (queue == ENDED_QUEUE_ENDING) {
		pool->ending_count++;
	} else if (queue != ENDED_QUEUE_NONE) {
		assert(record->released_ms == 0);
		record->released.at_ms = record->expires_ms;
		heap_put(ended_heap_of(ended, pool, record), &record->released);
	}
}

void ended_dequeue(struct ended *ended, struct ended_pool *pool, struct lease_record *record)
{
	if (record->queue == ENDED_QUEUE_ENDING)
		pool->ending_count--;
	else if (record->queue != ENDED_QUEUE_NONE)
		heap_remove(ended_heap_of(ended, pool, record), &record->released);
	record->queue = ENDED_QUEUE_NONE;
}
