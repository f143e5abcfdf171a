#include "store/model/pool_fill.h"

#include "store/model/internal.h"

/* Looking for the lease of an address takes as long as reading so many leases in a row. */
#define POOL_FILL_LEASES_PER_LOOK 8

struct fill {
	const struct model *model;
	struct pool_span *span;
	const Pxe__Subnet *subnet; /* NULL: there is none, as while records are loaded */
	uint32_t last_bit;
	size_t words;
};

/* ---- 64 at a time ---- */

/* Bit i of the mask: window_ip + i, which is not free. */
static void pool_fill_take_window(struct fill *fill, uint32_t window_ip, uint64_t mask)
{
	struct pool_span *span = fill->span;
	uint32_t bit = window_ip > span->first ? window_ip - span->first : 0, shift = bit % 64;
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
		span->bits[POOL_RESERVED][word] = 0;
	}
	const Pxe__Block *block;
	for (uint32_t window = span->first / MODEL_BLOCK_IPS;
		window <= span->last / MODEL_BLOCK_IPS; window++)
		for (size_t cursor = 0; (block = reserve_map_next_block(
						 &fill->model->reserves, window, &cursor)) != NULL;)
			pool_fill_take_window(fill, window * MODEL_BLOCK_IPS, block->mask);
	for (size_t word = 0; word < fill->words; word++)
		span->bits[POOL_KEPT][word] &= ~span->bits[POOL_FREE][word];
}

/* These are neither free nor kept. */
static void pool_fill_never(struct fill *fill, uint32_t first_ip, uint32_t last_ip)
{
	struct pool_span *span = fill->span;
	if (first_ip > last_ip || last_ip < span->first || first_ip > span->last)
		return;
	uint32_t first = first_ip > span->first ? first_ip - span->first : 0;
	uint32_t last = last_ip < span->last ? last_ip - span->first : fill->last_bit;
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

/* Never stops a visit. */
static bool pool_fill_judge(void *ctx, uint32_t ip)
{
	struct fill *fill = ctx;
	if (ip >= fill->span->first && ip <= fill->span->last)
		pool_map_judge(fill->model, fill->span, fill->subnet, ip);
	return false;
}

/* Of a kind of records whose names begin with an address. */
static void pool_fill_judge_named(struct fill *fill, enum record_kind kind)
{
	const struct shelf *shelf = &fill->model->shelf[kind];
	uint8_t first[4], key[RECORD_KEY_MAX];
	msg_ip4_put(fill->span->first, first);
	size_t key_bytes = record_key(kind, first, sizeof(first), key);
	for (size_t i = shelf_lower_bound(shelf, key, key_bytes); i < shelf->count; i++) {
		struct shelf_record *record = shelf->records[i];
		if (record->key_bytes < key_bytes)
			continue;
		uint32_t ip = msg_ip4_get((ProtobufCBinaryData){sizeof(first), record->key + 1});
		if (ip > fill->span->last)
			return;
		pool_fill_judge(fill, ip);
	}
}

static void pool_fill_judge_exceptions(struct fill *fill)
{
	for (uint32_t net = fill->span->first >> 8; net <= fill->span->last >> 8; net++) {
		pool_fill_judge(fill, net << 8);
		pool_fill_judge(fill, net << 8 | 255);
	}
	if (fill->subnet != NULL)
		internal_find_ip_of_cluster(fill->model, fill->subnet, pool_fill_judge, fill);
	pool_fill_judge_named(fill, RECORD_HOST_IP);
	pool_fill_judge_named(fill, RECORD_HOLD);
}

/* ---- the whole ---- */

void pool_fill_again(const struct model *model, struct pool_span *span)
{
	const Pxe__Pool *pool = span->pool;
	struct fill fill = {.model = model,
		.span = span,
		.subnet = model_subnet(model, pool->subnet),
		.last_bit = span->last - span->first,
		.words = (span->last - span->first) / 64 + 1};
	pool_fill_free_and_kept(&fill);
	for (size_t i = 0; i < pool->n_exclude; i++)
		pool_fill_never(&fill, msg_ip4_get(pool->exclude[i]->first_ip),
			msg_ip4_get(pool->exclude[i]->last_ip));
	if (fill.subnet == NULL)
		pool_fill_never(&fill, span->first, span->last);
	pool_fill_count(&fill);
	pool_fill_judge_exceptions(&fill);
}

static void pool_fill_leased(struct pool_span *span, const struct lease_record *record)
{
	if (record == NULL || record->ip < span->first || record->ip > span->last)
		return;
	uint32_t bit = record->ip - span->first;
	span->bits[POOL_LEASED][bit / 64] |= UINT64_C(1) << (bit % 64);
}

void pool_fill_new(const struct model *model, struct pool_span *span)
{
	const struct lease_table *leases = &model->leases;
	if (span->last - span->first < leases->count / POOL_FILL_LEASES_PER_LOOK)
		for (uint64_t ip = span->first; ip <= span->last; ip++)
			pool_fill_leased(span, lease_table_find(leases, (uint32_t)ip));
	else
		for (size_t i = 0; i < leases->count; i++)
			pool_fill_leased(span, lease_table_at(leases, i));
	pool_fill_again(model, span);
}
