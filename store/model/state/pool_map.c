#include "store/model/state/pool_map.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void pool_span_fini(struct pool_span *span)
{
	free(span->bits[0]);
	ended_pool_fini(&span->ended);
}

void pool_map_fini(struct pool_map *map)
{
	for (size_t i = 0; i < map->span_count; i++)
		pool_span_fini(&map->spans[i]);
	for (size_t i = 0; i < map->subnet_count; i++)
		free(map->subnets[i].held.share);
	free(map->spans);
	free(map->subnets);
	*map = (struct pool_map){0};
}

/* ---- subnets ---- */

size_t pool_map_subnet_from(const struct pool_map *map, ipaddr ip)
{
	size_t low = 0, high = map->subnet_count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (map->subnets[middle].last < ip)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct pool_subnet *pool_map_subnet_of(const struct pool_map *map, ipaddr ip)
{
	size_t at = pool_map_subnet_from(map, ip);
	if (at == map->subnet_count || map->subnets[at].first > ip)
		return NULL;
	return &map->subnets[at];
}

/* ---- spans ---- */

size_t pool_map_span_from(const struct pool_map *map, ipaddr ip)
{
	size_t low = 0, high = map->span_count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (map->spans[middle].last < ip)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct pool_span *pool_map_span_of(const struct pool_map *map, ipaddr ip)
{
	size_t at = pool_map_span_from(map, ip);
	if (at == map->span_count || map->spans[at].first > ip)
		return NULL;
	return &map->spans[at];
}

size_t pool_map_spans_in(const struct pool_map *map, ipaddr first, ipaddr last, size_t *ret_begin)
{
	size_t begin = pool_map_span_from(map, first);
	size_t end = begin;
	while (end < map->span_count && map->spans[end].last <= last)
		end++;
	*ret_begin = begin;
	return end;
}

bool pool_map_is_free(const struct pool_map *map, ipaddr ip)
{
	const struct pool_span *span = pool_map_span_of(map, ip);
	return span != NULL &&
	       (pool_map_is(span, ip, POOL_FREE) || pool_map_is(span, ip, POOL_REMEMBERED));
}

ipaddr pool_map_previous(const struct pool_span *span, enum pool_use use, ipaddr from)
{
	assert(from <= span->last);
	if (from < span->first || span->count[use] == 0)
		return 0;
	const size_t top = (size_t)(from - span->first);
	uint64_t mask = UINT64_MAX >> (63 - top % 64);
	for (size_t word = top / 64 + 1; word-- > 0; mask = UINT64_MAX) {
		uint64_t bits = span->bits[use][word] & mask;
		if (bits != 0)
			return span->first + (uint32_t)(word * 64) + 63 -
			       (uint32_t)__builtin_clzll(bits);
	}
	return 0;
}

/* ---- choice ---- */

static uint64_t pool_span_word(const struct pool_span *span, enum pool_use use, int64_t index)
{
	int64_t words = (int64_t)((pool_span_size(span) + 63) / 64);
	return index < 0 || index >= words ? 0 : span->bits[use][index];
}

uint64_t pool_map_window(const struct pool_span *span, ipaddr window_ip, enum pool_use use)
{
	assert(window_ip % 64 == 0);
	int64_t bit = (int64_t)(window_ip - span->first); /* may be negative */
	int64_t index = bit >= 0 ? bit / 64 : -((63 - bit) / 64);
	unsigned shift = (unsigned)(bit - index * 64);
	uint64_t low = pool_span_word(span, use, index);
	return shift == 0 ? low
			  : low >> shift | pool_span_word(span, use, index + 1) << (64 - shift);
}

uint64_t pool_map_window_of(
	const struct pool_map *map, const char *subnet, ipaddr window_ip, enum pool_use use)
{
	uint64_t bits = 0;
	for (size_t i = pool_map_span_from(map, window_ip); i < map->span_count; i++) {
		const struct pool_span *span = &map->spans[i];
		if (span->first > window_ip + 63)
			break;
		if (strcmp(span->pool->subnet, subnet) == 0)
			bits |= pool_map_window(span, window_ip, use);
	}
	return bits;
}

/* First free address of a span at or after bit `from` and before bit `to`; 0: none. */
static ipaddr pool_span_pick(const struct pool_span *span, size_t from, size_t to)
{
	if (span->count[POOL_FREE] == 0 || from >= to)
		return 0;
	for (size_t word = from / 64; word <= (to - 1) / 64; word++) {
		uint64_t bits = span->bits[POOL_FREE][word];
		if (word == from / 64)
			bits &= UINT64_MAX << (from % 64);
		if (bits == 0)
			continue;
		size_t bit = word * 64 + (size_t)__builtin_ctzll(bits);
		return bit < to ? span->first + (uint32_t)bit : 0;
	}
	return 0;
}

ipaddr pool_map_next_free(const struct pool_span *span, ipaddr from)
{
	if (from > span->last)
		return 0;
	return pool_span_pick(
		span, from > span->first ? (size_t)(from - span->first) : 0, pool_span_size(span));
}

static ipaddr pool_span_pick_guarded(
	const struct pool_span *span, size_t from, size_t to, const struct pool_guard *guard)
{
	if (guard != NULL && !guard->admits(guard->ctx, span->pool))
		return 0;
	ipaddr ip = pool_span_pick(span, from, to);
	while (ip != 0 && guard != NULL && guard->skips(guard->ctx, ip))
		ip = pool_span_pick(span, (size_t)(ip - span->first) + 1, to);
	return ip;
}

ipaddr pool_map_pick(const struct pool_map *map, ipaddr first, ipaddr last, uint64_t hash,
	const struct pool_guard *guard)
{
	size_t begin;
	size_t end = pool_map_spans_in(map, first, last, &begin);
	uint64_t total = 0;
	for (size_t i = begin; i < end; i++)
		total += pool_span_size(&map->spans[i]);
	if (total == 0)
		return 0;
	size_t offset = (size_t)(hash % total);
	size_t at = begin;
	while (offset >= pool_span_size(&map->spans[at]))
		offset -= pool_span_size(&map->spans[at++]);
	ipaddr ip = 0;
	for (size_t step = 0; ip == 0 && step <= end - begin; step++) {
		const struct pool_span *span =
			&map->spans[begin + (at - begin + step) % (end - begin)];
		bool is_last = step == end - begin; /* back where it began */
		ip = pool_span_pick_guarded(span, step == 0 ? offset : 0,
			is_last ? offset : pool_span_size(span), guard);
	}
	return ip;
}
