/* store/model/state/lease_order.h: the leases of one moment, sorted by address in steps of bounded cost.
 * Pure, but for the heap memory it owns. */
#ifndef STORE_MODEL_STATE_LEASE_ORDER_H
#define STORE_MODEL_STATE_LEASE_ORDER_H

#include "store/model/state/lease_table.h"

#define LEASE_ORDER_STEP 32768 /* records that one step moves or counts */

struct lease_order;

/* Holds all records: each stays as it is, whatever becomes of the tables. `more` may be NULL. */
struct lease_order *lease_order_new(
	const struct lease_table *leases, const struct lease_table *more);
/* NULL is allowed. */
void lease_order_free(struct lease_order *order);
/* The records that were not taken yet. */
size_t lease_order_count(const struct lease_order *order);
/* False: nothing was left to do, and the records can be taken. */
bool lease_order_step(struct lease_order *order);
/* The record with the lowest address, for lease_record_let_go(); NULL: none is left. */
struct lease_record *lease_order_take(struct lease_order *order);

/* All records by ascending address, in one step: heap memory of leases->count pointers, which are
 * valid until the table changes. NULL if there are none. */
struct lease_record **lease_table_sorted(const struct lease_table *leases);

#endif
