/* A radix sort: for each byte in which the addresses differ, one pass counts and one moves. */
#include "store/model/state/lease_order.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define FETCH_AHEAD 16 /* records */

enum pass { PASS_FILL, PASS_COUNT, PASS_MOVE, PASS_DONE };

struct place {
	ipaddr ip;
	struct lease_record *record;
};

struct lease_order {
	struct lease_record **held; /* unsorted */
	struct place *places, *spare;
	size_t count;
	enum pass pass;
	size_t at;        /* in the pass; after the last one, of the next record to take */
	ipaddr differing; /* the bits in which the addresses differ, and that are not sorted yet */
	unsigned shift;   /* of the byte that is being sorted */
	size_t begin[257];
};

struct lease_order *lease_order_new(
	const struct lease_table *leases, const struct lease_table *more)
{
	struct lease_order *order = mem_calloc(1, sizeof *order);

	order->count = leases->count + (more != NULL ? more->count : 0);
	order->held = mem_alloc((order->count + 1) * sizeof(struct lease_record *));
	order->places = mem_alloc((order->count + 1) * sizeof *order->places);
	order->spare = mem_alloc((order->count + 1) * sizeof *order->spare);
	for (size_t i = 0; i < order->count; i++) {
		order->held[i] = i < leases->count ? lease_table_at(leases, i)
						   : lease_table_at(more, i - leases->count);
		assert(order->held[i]->holders < UINT8_MAX);
		order->held[i]->holders++;
	}
	return order;
}

void lease_order_free(struct lease_order *order)
{
	if (order == NULL)
		return;
	for (size_t i = 0; order->pass != PASS_DONE && i < order->count; i++)
		lease_record_let_go(order->held[i]);
	while (order->pass == PASS_DONE && order->at < order->count)
		lease_record_let_go(lease_order_take(order));
	free(order->held);
	free(order->places);
	free(order->spare);
	free(order);
}

size_t lease_order_count(const struct lease_order *order)
{
	return order->pass == PASS_DONE ? order->count - order->at : order->count;
}

static size_t byte_at(const struct lease_order *order, size_t at)
{
	return (size_t)(order->places[at].ip >> order->shift & 255);
}

static void fill(struct lease_order *order, size_t at)
{
	if (at + FETCH_AHEAD < order->count)
		__builtin_prefetch(&order->held[at + FETCH_AHEAD]->ip);
	order->places[at] = (struct place){order->held[at]->ip, order->held[at]};
	order->differing |= order->places[at].ip ^ order->places[0].ip;
}

static void begin_next_pass(struct lease_order *order)
{
	order->at = 0;
	if (order->pass == PASS_COUNT) {
		for (size_t byte = 1; byte < 256; byte++)
			order->begin[byte] += order->begin[byte - 1];
		order->pass = PASS_MOVE;
		return;
	}
	if (order->pass == PASS_MOVE) {
		struct place *sorted = order->spare;

		order->spare = order->places;
		order->places = sorted;
		order->differing &= ~((ipaddr)255 << order->shift);
	}
	order->pass = order->differing != 0 ? PASS_COUNT : PASS_DONE;
	while (order->differing != 0 && (order->differing >> order->shift & 255) == 0)
		order->shift += 8;
	memset(order->begin, 0, sizeof order->begin);
}

bool lease_order_step(struct lease_order *order)
{
	if (order->pass == PASS_DONE)
		return false;
	for (size_t left = LEASE_ORDER_STEP; left > 0 && order->pass != PASS_DONE; left--) {
		const size_t at = order->at++;

		if (at == order->count)
			begin_next_pass(order);
		else if (order->pass == PASS_FILL)
			fill(order, at);
		else if (order->pass == PASS_COUNT)
			order->begin[byte_at(order, at) + 1]++;
		else
			order->spare[order->begin[byte_at(order, at)]++] = order->places[at];
	}
	return true;
}

struct lease_record *lease_order_take(struct lease_order *order)
{
	assert(order->pass == PASS_DONE);
	if (order->at + FETCH_AHEAD < order->count)
		__builtin_prefetch(&order->places[order->at + FETCH_AHEAD].record->holders);
	return order->at < order->count ? order->places[order->at++].record : NULL;
}

struct lease_record **lease_table_sorted(const struct lease_table *leases)
{
	if (leases->count == 0)
		return NULL;

	struct lease_record **sorted = mem_alloc(leases->count * sizeof(struct lease_record *));
	struct lease_order *order = lease_order_new(leases, NULL);

	while (lease_order_step(order))
		;
	for (size_t i = 0; i < order->count; i++)
		sorted[i] = order->places[i].record;
	lease_order_free(order);
	return sorted;
}
