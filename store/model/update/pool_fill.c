#include "store/model/update/pool_fill.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "store/model/state/internal.h"
#include <assert.h>

/* Looking for the lease of an address takes as long as reading so many leases in a row. */
#define POOL_FILL_LEASES_PER_LOOK 8

struct fill {
	struct model *model;
	struct pool_span *span;
	const Pxe__Subnet *subnet; /* NULL: there is none, as while records are loaded */
	uint32_t last_bit;
	size_t words;
};

/* ---- 64 at a time ---- */

/* Bit i of the mask: window_ip + i, which is not free. */
static void pool_fill_take_window(struct fill *fill, ipaddr window_ip, uint64_t mask)
{
	struct pool_span *span = fill->span;
	uint32_t bit = window_ip > span->first ? (uint32_t)(window_ip - span->first) : 0,
		 shift = bit % 64;
	uint64_t *word = &span->bits[POOL_FREE][bit / 64];
	mask &= model_window_bits(window_ip, span->first, span->last);
	if (window_ip < span->first)
		mask >>= span->first - window_ip;
	word[0] &= ~(mask << shift);
	if (shift != 0 && mask >> (64 - shift) != 0)
		word[1] &= ~(mask >> (64 - shift));
}

/* What is not leased is kept if a block has it, else free; reservations are judged later. */
static void pool_fill_free_and_kept(struct fill *fill)
{
	struct pool_span *span = fill->span;
	for (size_t word = 0; word < fill->words; word++) {
		uint64_t rest = model_window_bits((uint32_t)word * 64, 0, fill->last_bit) &
				~span->bits[POOL_LEASED][word];
		span->bits[POOL_FREE][word] = span->bits[POOL_KEPT][word] = rest;
		span->bits[POOL_RESERVED][word] = span->bits[POOL_REMEMBERED][word] = 0;
	}
	const Pxe__Block *block;
	for (ipaddr window = span->first / MODEL_BLOCK_IPS; window <= span->last / MODEL_BLOCK_IPS;
		window++)
		for (size_t cursor = 0; (block = reserve_map_next_block(
						 &fill->model->reserves, window, &cursor)) != NULL;)
			pool_fill_take_window(fill, window * MODEL_BLOCK_IPS, block->mask);
	for (size_t word = 0; word < fill->words; word++)
		span->bits[POOL_KEPT][word] &= ~span->bits[POOL_FREE][word];
}

/* These are neither free nor kept. */
static void pool_fill_never(struct fill *fill, ipaddr first_ip, ipaddr last_ip)
{
	struct pool_span *span = fill->span;
	if (first_ip > last_ip || last_ip < span->first || first_ip > span->last)
		return;
	uint32_t first = first_ip > span->first ? (uint32_t)(first_ip - span->first) : 0;
	uint32_t last = last_ip < span->last ? (uint32_t)(last_ip - span->first) : fill->last_bit;
	for (uint32_t word = first / 64; word <= last / 64; word++) {
		uint64_t others = ~model_window_bits(word * 64, first, last);
		span->bits[POOL_FREE][word] &= others;
		span->bits[POOL_KEPT][word] &= others;
	}
}

static void pool_fill_count(struct fill *fill)
{
	struct pool_span *span = fill->span;
	for (enum pool_use use = 0; use < POOL_USES; use++) {
		span->count[use] = 0;
		for (size_t word = 0; word < fill->words; word++)
			span->count[use] += (size_t)__builtin_popcountll(span->bits[use][word]);
	}
}

/* ---- one by one ---- */

static void pool_bit_set(struct pool_span *span, size_t bit, enum pool_use now)
{
	for (enum pool_use use = 0; use < POOL_USES; use++) {
		if (pool_map_is(span, span->first + (uint32_t)bit, use) == (use == now))
			continue;
		span->bits[use][bit / 64] ^= UINT64_C(1) << (bit % 64);
		if (use == now)
			span->count[use]++;
		else
			span->count[use]--;
	}
}

static enum pool_use pool_use_of(const struct model *model, const struct pool_span *span,
	const Pxe__Subnet *subnet, ipaddr ip, const struct lease_record *ended)
{
	bool is_leased = ended == NULL && lease_table_find(&model->leases, ip) != NULL;
	if (!is_leased && (subnet == NULL || internal_pool_excludes(span->pool, ip) ||
				  internal_never_leased(model, subnet, ip)))
		return POOL_NEVER;
	if (internal_reservation(model, ip) != NULL)
		return POOL_RESERVED;
	if (is_leased)
		return POOL_LEASED;
	if (ended_is_retained(ended) || model_block_of(model, ip) != NULL ||
		reserve_map_has_hold(&model->reserves, ip))
		return POOL_KEPT;
	return ended != NULL ? POOL_REMEMBERED : POOL_FREE;
}

static enum ended_queue pool_queue_of(
	const struct model *model, const struct lease_record *ended, enum pool_use use)
{
	if (use == POOL_REMEMBERED)
		return ENDED_QUEUE_REMEMBERED;
	if (!ended_is_retained(ended))
		return use == POOL_KEPT ? ENDED_QUEUE_SET_ASIDE : ENDED_QUEUE_NONE;
	if (ended->released_ms != 0)
		return use == POOL_KEPT ? ENDED_QUEUE_ENDING : ENDED_QUEUE_NONE;
	if (agreement_blocker(&model->agreement, ended->tenure_ms) != NULL)
		return use == POOL_KEPT ? ENDED_QUEUE_BLOCKED : ENDED_QUEUE_UNWANTED_BLOCKED;
	if (use != POOL_KEPT)
		return ENDED_QUEUE_UNWANTED;
	return ended->is_resident ? ENDED_QUEUE_RESIDENTS : ENDED_QUEUE_VISITORS;
}

/* `span` is NULL for an address outside the pools. */
static void pool_fill_queue(
	struct model *model, struct pool_span *span, struct lease_record *ended, enum pool_use use)
{
	if (ended != NULL)
		ended_move(&model->ended, span != NULL ? &span->ended : NULL, ended,
			pool_queue_of(model, ended, use));
}

void pool_fill_one(
	struct model *model, struct pool_span *span, const Pxe__Subnet *subnet, ipaddr ip)
{
	assert(ip >= span->first && ip <= span->last);
	struct lease_record *ended = lease_table_find(&model->ended.table, ip);
	const enum pool_use use = pool_use_of(model, span, subnet, ip, ended);
	pool_bit_set(span, (uint32_t)(ip - span->first), use);
	pool_fill_queue(model, span, ended, use);
}

/* Never stops a visit. */
static bool pool_fill_judge(void *ctx, ipaddr ip)
{
	struct fill *fill = ctx;
	if (ip >= fill->span->first && ip <= fill->span->last)
		pool_fill_one(fill->model, fill->span, fill->subnet, ip);
	return false;
}

/* Of a kind of records whose names are an address and `more_bytes`. Keys of both families are
 * interleaved. */
static void pool_fill_judge_named(struct fill *fill, enum record_kind kind, size_t more_bytes)
{
	const struct shelf *shelf = &fill->model->shelf[kind];
	uint8_t first[RECORD_KEY_MAX], last[RECORD_KEY_MAX];
	size_t bytes = record_key_ip(kind, fill->span->first, first);
	record_key_ip(kind, fill->span->last, last);
	for (size_t i = shelf_lower_bound(shelf, first, bytes); i < shelf->count; i++) {
		const struct shelf_record *record = shelf->records[i];
		if (memcmp(record->key, last, internal_min(record->key_bytes, bytes)) > 0)
			return;
		if (record->key_bytes == bytes + more_bytes)
			pool_fill_judge(fill, ip_read(record->key + 1, bytes - 1));
	}
}

static void pool_fill_judge_exceptions(struct fill *fill)
{
	for (ipaddr net = fill->span->first >> 8; net <= fill->span->last >> 8; net++) {
		pool_fill_judge(fill, net << 8);
		pool_fill_judge(fill, net << 8 | 255);
	}
	if (fill->subnet != NULL)
		internal_find_ip_of_cluster(fill->model, fill->subnet, pool_fill_judge, fill);
	pool_fill_judge_named(fill, RECORD_HOST_IP, 0);
	pool_fill_judge_named(fill, RECORD_HOLD, sizeof(uint64_t));
}

/* ---- the whole ---- */

static void pool_fill_each(struct fill *fill, const struct lease_table *table,
	void (*visit)(struct fill *fill, struct lease_record *record))
{
	const struct pool_span *span = fill->span;
	const bool is_small = span->last - span->first < table->count / POOL_FILL_LEASES_PER_LOOK;
	for (size_t i = 0; i < (is_small ? pool_span_size(span) : table->count); i++) {
		struct lease_record *record = is_small ? lease_table_find(table, span->first + i)
						       : lease_table_at(table, i);
		if (record != NULL && record->ip >= span->first && record->ip <= span->last)
			visit(fill, record);
	}
}

static void pool_fill_ended(struct fill *fill, struct lease_record *record)
{
	pool_fill_one(fill->model, fill->span, fill->subnet, record->ip);
}

static void pool_fill_outside(struct fill *fill, struct lease_record *record)
{
	pool_fill_queue(fill->model, fill->span, record, POOL_NEVER);
}

/* Leased addresses stay leased, whatever the configuration says. */
static void pool_fill_again(struct model *model, struct pool_span *span)
{
	const Pxe__Pool *pool = span->pool;
	struct fill fill = {.model = model,
		.span = span,
		.subnet = model_subnet(model, pool->subnet),
		.last_bit = (uint32_t)(span->last - span->first),
		.words = (size_t)(span->last - span->first) / 64 + 1};
	pool_fill_free_and_kept(&fill);
	for (size_t i = 0; i < pool->n_exclude; i++)
		pool_fill_never(&fill, msg_ip_get(pool->exclude[i]->first_ip),
			msg_ip_get(pool->exclude[i]->last_ip));
	if (fill.subnet == NULL)
		pool_fill_never(&fill, span->first, span->last);
	pool_fill_count(&fill);
	pool_fill_judge_exceptions(&fill);
	pool_fill_each(&fill, &model->ended.table, pool_fill_ended);
}

static bool pool_is_visit(const struct lease_record *record)
{
	return record->state == BOUND && !record->is_resident;
}

static void pool_count_visit(struct pool_span *span, const struct lease_record *record, int change)
{
	span->visitors += (size_t)change;
	if (record->tenure_ms != AGREEMENT_BY_CLOCK)
		span->shared_visitors += (size_t)change;
}

static void pool_fill_leased(struct fill *fill, struct lease_record *record)
{
	uint32_t bit = (uint32_t)(record->ip - fill->span->first);
	fill->span->bits[POOL_LEASED][bit / 64] |= UINT64_C(1) << (bit % 64);
	if (pool_is_visit(record))
		pool_count_visit(fill->span, record, 1);
}

/* For a span whose bits are all 0. */
static void pool_fill_new(struct model *model, struct pool_span *span)
{
	pool_fill_each(&(struct fill){.span = span}, &model->leases, pool_fill_leased);
	pool_fill_again(model, span);
}

/* ---- changes of records ---- */

static struct pool_span *pool_fill_span_of(struct model *model, ipaddr ip)
{
	const struct pool_span *found = pool_map_span_of(&model->pools, ip);
	return found != NULL ? &model->pools.spans[found - model->pools.spans] : NULL;
}

void pool_fill_on_ip(struct model *model, ipaddr ip)
{
	struct pool_span *span = pool_fill_span_of(model, ip);
	if (span != NULL)
		pool_fill_one(model, span, model_subnet(model, span->pool->subnet), ip);
	else
		pool_fill_queue(model, NULL, lease_table_find(&model->ended.table, ip), POOL_NEVER);
}

void pool_fill_count_lease(struct model *model, const struct lease_record *record, int change)
{
	struct pool_span *span =
		pool_is_visit(record) ? pool_fill_span_of(model, record->ip) : NULL;
	if (span != NULL)
		pool_count_visit(span, record, change);
}

void pool_fill_dequeue(struct model *model, struct lease_record *ended)
{
	struct pool_span *span = pool_fill_span_of(model, ended->ip);
	ended_move(&model->ended, span != NULL ? &span->ended : NULL, ended, ENDED_QUEUE_NONE);
}

void pool_fill_on_agreement(struct model *model)
{
	const struct lease_table *table = &model->ended.table;
	uint64_t absent_ms = 0;
	for (unsigned i = 0; i < model->agreement.count; i++)
		absent_ms = internal_max(absent_ms, model->agreement.member[i].absent_ms);
	if (absent_ms == model->ended.absent_ms)
		return;
	model->ended.absent_ms = absent_ms;
	for (size_t i = 0; i < table->count; i++) {
		struct lease_record *ended = lease_table_at(table, i);
		if (ended_is_retained(ended))
			pool_fill_queue(model, pool_fill_span_of(model, ended->ip), ended,
				ended_queue_is_of_pool(ended->queue) ? POOL_KEPT : POOL_NEVER);
	}
}

static void pool_subnet_drop(struct pool_map *map, const Pxe__Subnet *subnet)
{
	struct pool_subnet *entry = ARRAY_FIND_BY(map->subnets, map->subnet_count, subnet, subnet);
	if (entry == NULL)
		return;
	free(entry->held.share);
	ARRAY_REMOVE(map->subnets, map->subnet_count, (size_t)(entry - map->subnets));
}

static void pool_subnet_insert(struct model *model, const Pxe__Subnet *subnet)
{
	struct pool_map *map = &model->pools;
	struct pool_subnet entry = {.subnet = subnet};
	internal_subnet_range(subnet, &entry.first, &entry.last);
	held_count_fill_subnet(model, &entry);
	size_t at = pool_map_subnet_from(map, entry.first);
	ARRAY_INSERT(map->subnets, map->subnet_count, at);
	map->subnets[at] = entry;
}

void pool_fill_on_subnet(struct model *model, const Pxe__Subnet *old, const Pxe__Subnet *now)
{
	struct pool_map *map = &model->pools;
	if (old != NULL)
		pool_subnet_drop(map, old);
	if (now != NULL)
		pool_subnet_insert(model, now);
	const char *name = now != NULL ? now->name : old->name;
	for (size_t i = 0; i < map->span_count; i++)
		if (strcmp(map->spans[i].pool->subnet, name) == 0)
			pool_fill_again(model, &map->spans[i]);
}

static void pool_span_drop(struct model *model, const Pxe__Pool *pool)
{
	struct pool_map *map = &model->pools;
	struct pool_span *span = ARRAY_FIND_BY(map->spans, map->span_count, pool, pool);
	if (span == NULL)
		return;
	map->address_count -= pool_span_size(span);
	pool_fill_each(&(struct fill){.model = model, .span = span}, &model->ended.table,
		pool_fill_outside);
	pool_span_fini(span);
	ARRAY_REMOVE(map->spans, map->span_count, (size_t)(span - map->spans));
}

static struct pool_span *pool_span_insert(struct model *model, const Pxe__Pool *pool)
{
	struct pool_map *map = &model->pools;
	struct pool_span span = {.first = msg_ip_get(pool->first_ip),
		.last = msg_ip_get(pool->last_ip),
		.pool = pool};
	assert(span.first <= span.last);
	held_count_fill_span(model, &span);
	size_t words = (pool_span_size(&span) + 63) / 64;
	span.bits[0] = mem_calloc(POOL_USES * words, sizeof(uint64_t));
	for (size_t use = 1; use < POOL_USES; use++)
		span.bits[use] = span.bits[0] + use * words;
	size_t at = pool_map_span_from(map, span.first);
	ARRAY_INSERT(map->spans, map->span_count, at);
	map->spans[at] = span;
	map->address_count += pool_span_size(&span);
	return &map->spans[at];
}

/* The span of a pool that stays where it is; NULL: it does not. */
static struct pool_span *pool_span_keep(
	struct pool_map *map, const Pxe__Pool *old, const Pxe__Pool *now)
{
	if (old == NULL || now == NULL || !internal_same_bytes(old->first_ip, now->first_ip) ||
		!internal_same_bytes(old->last_ip, now->last_ip))
		return NULL;
	struct pool_span *span = ARRAY_FIND_BY(map->spans, map->span_count, pool, old);
	if (span != NULL)
		span->pool = now;
	return span;
}

void pool_fill_on_pool(struct model *model, const Pxe__Pool *old, const Pxe__Pool *now)
{
	struct pool_span *span = pool_span_keep(&model->pools, old, now);
	if (span != NULL) {
		pool_fill_again(model, span);
		return;
	}
	if (old != NULL)
		pool_span_drop(model, old);
	if (now != NULL)
		pool_fill_new(model, pool_span_insert(model, now));
}
