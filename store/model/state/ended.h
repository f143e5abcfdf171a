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
 * Retained and remembered records also wait in a queue, the oldest first. pool_fill.c derives it from
 * the use of the address.
 */
#ifndef STORE_MODEL_STATE_ENDED_H
#define STORE_MODEL_STATE_ENDED_H

#include "store/model/state/lease_table.h"

enum ended_queue {
	ENDED_QUEUE_NONE,
	ENDED_QUEUE_REMEMBERED, /* ended_pool.remembered */
	ENDED_QUEUE_RETAINED,   /* ended_pool.retained */
	ENDED_QUEUE_ENDING,     /* only counted, in ended_pool.ending_count */
	ENDED_QUEUE_UNWANTED,   /* ended.unwanted */
};

/* An absent server blocks every lease without a tenure_ms, so those are kept apart. */
struct ended_retained {
	struct heap plain, with_tenure;
};

struct ended_pool {
	struct heap remembered; /* those whose address is POOL_REMEMBERED */
	struct ended_retained retained;
	size_t ending_count;
};

struct ended {
	struct lease_table table;
	struct ended_retained unwanted; /* their addresses are reserved, or no pool leases them */
};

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
void ended_retained_fini(struct ended_retained *retained);

/* `pool` is that of the record's address, or NULL. The record must be in no queue. */
void ended_enqueue(struct ended *ended, struct ended_pool *pool, struct lease_record *record,
	enum ended_queue queue);
/* Does nothing if the record is in no queue. */
void ended_dequeue(struct ended *ended, struct ended_pool *pool, struct lease_record *record);

#endif
