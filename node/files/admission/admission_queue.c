#include "node/files/admission/admission_impl.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"

#include <stdio.h>

#define WAITERS_MAX   16384
#define LATE_MS       5000 /* by which a machine may miss its time without being forgotten */
#define WAITED_MAX_MS INT64_C(86400000)

struct admission_waiter *admission_queue_find(const struct admission_queue *queue, uint64_t key)
{
	return ARRAY_FIND_BY(queue->waiters, queue->count, key, key);
}

static int64_t rank_of(const struct admission_request *request, uint64_t now_ms)
{
	const int64_t waited_ms =
		request->waited_ms < WAITED_MAX_MS ? (int64_t)request->waited_ms : WAITED_MAX_MS;

	return (int64_t)now_ms - waited_ms - (request->has_begun ? WAITED_MAX_MS : 0);
}

struct admission_waiter *admission_queue_enter(
	struct admission_queue *queue, const struct admission_request *request, uint64_t now_ms)
{
	struct admission_waiter *waiter = admission_queue_find(queue, request->key);
	const int64_t rank = rank_of(request, now_ms);
	size_t at = queue->count;

	if (waiter != NULL || queue->count == WAITERS_MAX)
		return waiter;
	while (at > 0 && queue->waiters[at - 1].rank > rank)
		at--;
	ARRAY_INSERT(queue->waiters, queue->count, at);
	waiter = &queue->waiters[at];
	*waiter = (struct admission_waiter){
		.key = request->key, .bytes = request->bytes, .rank = rank, .until_ms = now_ms};
	snprintf(waiter->host.name, sizeof waiter->host.name, "%s", request->host);
	queue->in_state[ADMISSION_AWAY]++;
	queue->bytes += waiter->bytes;
	return waiter;
}

static void subtract(struct admission_queue *queue, const struct admission_waiter *waiter)
{
	queue->in_state[waiter->state]--;
	queue->bytes -= waiter->bytes;
}

void admission_queue_leave(struct admission_queue *queue, struct admission_waiter *waiter)
{
	subtract(queue, waiter);
	ARRAY_REMOVE(queue->waiters, queue->count, (size_t)(waiter - queue->waiters));
}

void admission_queue_set_state(
	struct admission_queue *queue, struct admission_waiter *waiter, enum admission_state state)
{
	queue->in_state[waiter->state]--;
	queue->in_state[state]++;
	waiter->state = state;
}

uint64_t admission_queue_bytes_ahead(
	const struct admission_queue *queue, const struct admission_waiter *waiter)
{
	uint64_t bytes = 0;

	for (const struct admission_waiter *other = queue->waiters; other != waiter; other++)
		bytes += other->bytes;
	return bytes;
}

void admission_queue_call(struct admission_queue *queue, uint32_t count)
{
	for (size_t i = 0; count > 0 && queue->in_state[ADMISSION_HELD] > 0; i++) {
		struct admission_waiter *waiter = &queue->waiters[i];

		if (waiter->state != ADMISSION_HELD)
			continue;
		admission_queue_set_state(queue, waiter, ADMISSION_CALLED);
		waiter->wake(waiter->ctx);
		count--;
	}
}

void admission_queue_tick(struct admission_queue *queue, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < queue->count; i++) {
		struct admission_waiter *waiter = &queue->waiters[i];

		if (waiter->state == ADMISSION_HELD && now_ms >= waiter->until_ms) {
			admission_queue_set_state(queue, waiter, ADMISSION_AWAY);
			waiter->wake(waiter->ctx);
		}
		if (now_ms >= waiter->until_ms + LATE_MS)
			subtract(queue, waiter);
		else
			queue->waiters[kept++] = *waiter;
	}
	queue->count = kept;
}
