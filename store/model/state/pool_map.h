/* store/model/state/pool_map.h: what the addresses of pools are used for, and which may be given out now:
 * subnets and pools by address, and bits of each pool's addresses.
 *
 * Pure, but for the heap memory it owns. Derived from the records; pool_fill.h updates it.
 */
#ifndef STORE_MODEL_STATE_POOL_MAP_H
#define STORE_MODEL_STATE_POOL_MAP_H

#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"
#include "store/model/state/ended.h"
#include "store/model/state/held_count.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each address of a pool is one of these. */
enum pool_use {
	POOL_FREE,       /* may be given out now, and no earlier client is known */
	POOL_REMEMBERED, /* may be given out now, but has an ended lease */
	POOL_KEPT,       /* in a block, under a hold, or retained for its last client */
	POOL_LEASED,     /* has a lease record, which may have run out */
	POOL_RESERVED,   /* for a host, leased or not */
	POOL_USES,
	POOL_NEVER = POOL_USES /* excluded, or internal_never_leased(): goes to no client */
};

/* Spans do not overlap and are sorted by address; host order, both ends included. */
struct pool_span {
	ipaddr first, last;
	const Pxe__Pool *pool;     /* the record's message, borrowed */
	uint64_t *bits[POOL_USES]; /* bit i: address first + i; one block of memory, at [0] */
	size_t count[POOL_USES];
	uint64_t in_blocks; /* of its addresses, whatever else they are */
	struct ended_pool ended;
	size_t visitors,
		shared_visitors; /* the leases of visitors, and those not AGREEMENT_BY_CLOCK */
};

/* Of the first `examined` hosts, `count` are waiting: see waiting_hosts.h. */
struct pool_waiting {
	uint64_t host_changes; /* it is valid while this equals the map's */
	size_t examined, count;
};

struct pool_subnet {
	ipaddr first, last;
	const Pxe__Subnet *subnet; /* borrowed */
	struct held_count held;
	struct pool_waiting waiting;
};

/* Whether a pool, and a free address of it, may be used for whom an address is looked for. */
struct pool_guard {
	void *ctx;
	bool (*admits)(void *ctx, const Pxe__Pool *pool);
	bool (*skips)(void *ctx, ipaddr ip);
};

/* All zero is an empty map. */
struct pool_map {
	struct pool_span *spans;
	size_t span_count;
	struct pool_subnet *subnets;
	size_t subnet_count;
	uint64_t address_count; /* of all spans */
	uint64_t host_changes;
};

void pool_map_fini(struct pool_map *map);
void pool_span_fini(struct pool_span *span);

static inline size_t pool_span_size(const struct pool_span *span)
{
	return (size_t)(span->last - span->first) + 1;
}

static inline size_t pool_span_free_count(const struct pool_span *span)
{
	return span->count[POOL_FREE] + span->count[POOL_REMEMBERED];
}

static inline bool pool_map_is(const struct pool_span *span, ipaddr ip, enum pool_use use)
{
	uint32_t bit = (uint32_t)(ip - span->first);
	return (span->bits[use][bit / 64] >> (bit % 64) & 1) != 0;
}

/* NULL: none. */
const struct pool_subnet *pool_map_subnet_of(const struct pool_map *map, ipaddr ip);
/* Index of the first one that ends at or after ip. */
size_t pool_map_subnet_from(const struct pool_map *map, ipaddr ip);
size_t pool_map_span_from(const struct pool_map *map, ipaddr ip);
const struct pool_span *pool_map_span_of(const struct pool_map *map, ipaddr ip);
/* The spans inside a range of addresses: from *ret_begin up to but without the returned index. */
size_t pool_map_spans_in(const struct pool_map *map, ipaddr first, ipaddr last, size_t *ret_begin);
/* The addresses of a span that are used so, in the window of 64 that begins at window_ip: bit i,
 * window_ip + i. */
uint64_t pool_map_window(const struct pool_span *span, ipaddr window_ip, enum pool_use use);
/* The same of all pools of a subnet. */
uint64_t pool_map_window_of(
	const struct pool_map *map, const char *subnet, ipaddr window_ip, enum pool_use use);
/* Returns true for POOL_FREE and POOL_REMEMBERED. The searches below find only the first. */
bool pool_map_is_free(const struct pool_map *map, ipaddr ip);
/* The lowest free address of a span at or after `from`; 0: none. */
ipaddr pool_map_next_free(const struct pool_span *span, ipaddr from);
/* The highest address of a span with this use, at or below `from`; 0: none. */
ipaddr pool_map_previous(const struct pool_span *span, enum pool_use use, ipaddr from);
/* A free address of the pools between first and last, the first one at or after the place that
 * `hash` points to, in pools that the guard admits (NULL: all); 0: all taken. Costs a scan of the
 * bits, word by word; pools that are full are skipped. */
ipaddr pool_map_pick(const struct pool_map *map, ipaddr first, ipaddr last, uint64_t hash,
	const struct pool_guard *guard);

#endif
