/* store/model/state/ended.h: leases that have ended, so that their machines can get the same addresses
 * again. Pure, but for the heap memory it owns.
 *
 * Such a record has the key of the lease and the state FREE. It is in a table of its own, so lists,
 * figures, limits and DNS do not see it.
 *
 *   lease --expires--> retained --proposed--> ending --confirmed--> remembered --another client--> gone
 *     |                    ^--a server is absent--'                     ^
 *     `---------------------- no server shares it ----------------------'
 *
 *   | phase      | promised_ms | released_ms  | who can get the address
 *   | retained   | not 0       | 0            | its client, also from an isolated server [R11]
 *   | ending     | not 0       | the proposal | its client
 *   | remembered | 0           | 0            | its client; others when the pool has no unused address
 *
 * Each record also belongs to a queue. pool_fill.c derives it from the use of the address and from the
 * absent servers, so the oldest record of a queue can always be used.
 */
#ifndef STORE_MODEL_STATE_ENDED_H
#define STORE_MODEL_STATE_ENDED_H

#include "store/model/state/lease_table.h"

/* A machine that renews its lease this long after it got the address is a resident (Lease.resident). */
#define ENDED_RESIDENT_MS (UINT64_C(24) * 3600 * 1000)

enum ended_queue {
	ENDED_QUEUE_NONE,
	ENDED_QUEUE_UNWANTED,         /* retained, but reserved or outside the pools */
	ENDED_QUEUE_UNWANTED_BLOCKED, /* the same, and shared by an absent server */
	/* The remaining queues belong to a pool. */
	ENDED_QUEUE_REMEMBERED, /* its address is POOL_REMEMBERED */
	ENDED_QUEUE_SET_ASIDE,  /* remembered, but in a fallback pool or on hold */
	ENDED_QUEUE_VISITORS,   /* retained, like all that follow */
	ENDED_QUEUE_RESIDENTS,
	ENDED_QUEUE_BLOCKED, /* shared by an absent server */
	ENDED_QUEUE_ENDING,
	ENDED_QUEUES
};

struct ended_pool {
	struct heap remembered, visitors, residents; /* the other queues are only counted */
	size_t count[ENDED_QUEUES];
};

struct ended {
	struct lease_table table;
	struct heap unwanted, unwanted_blocked;
	uint64_t absent_ms; /* the latest absence that the queues reflect; 0: none */
};

static inline bool ended_queue_is_of_pool(enum ended_queue queue)
{
	return queue >= ENDED_QUEUE_REMEMBERED;
}

static inline bool ended_is_record(const struct lease_record *record)
{
	return record->state == PXE__LEASE_STATE__LEASE_FREE;
}

/* Returns true for a record that is retained or ending. `record` may be NULL. */
static inline bool ended_is_retained(const struct lease_record *record)
{
	return record != NULL && ended_is_record(record) && record->promised_ms != 0;
}

void ended_fini(struct ended *ended);
void ended_pool_fini(struct ended_pool *pool);

/* Moves the record to another queue. `pool` is that of its address, or NULL. */
void ended_move(struct ended *ended, struct ended_pool *pool, struct lease_record *record,
	enum ended_queue queue);

#endif
