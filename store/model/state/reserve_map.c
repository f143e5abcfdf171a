#include "store/model/state/reserve_map.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "store/model/state/internal.h"
#include <assert.h>

static uint32_t reserve_hash(ipaddr number)
{
	uint32_t hash = ip_hash(number) * 0x9e3779b1u;
	return hash ^ (hash >> 15);
}

/* ---- blocks ---- */

/* The index in `sorted` of the first block that is not before this subnet and serial. */
static size_t reserve_sorted_from(
	const struct reserve_map *map, const char *subnet, uint64_t serial)
{
	size_t low = 0, high = map->blocks.count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = strcmp(map->sorted[middle]->subnet, subnet);
		if (order < 0 || (order == 0 && map->sorted[middle]->serial < serial))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const Pxe__Block *const *model_blocks_of_subnet(
	const struct model *model, const char *subnet, size_t *ret_count)
{
	const struct reserve_map *map = &model->reserves;
	size_t begin = reserve_sorted_from(map, subnet, 0);
	*ret_count = reserve_sorted_from(map, subnet, UINT64_MAX) - begin;
	return *ret_count > 0 ? &map->sorted[begin] : NULL;
}

const Pxe__Block *const *model_recalled_blocks(const struct model *model, size_t *ret_count)
{
	*ret_count = model->reserves.recalled_count;
	return model->reserves.recalled;
}

void reserve_map_on_block(struct reserve_map *map, const Pxe__Block *old, const Pxe__Block *now)
{
	ipaddr first_ip = msg_ip_get(now != NULL ? now->first_ip : old->first_ip);
	uint32_t hash = reserve_hash(first_ip / MODEL_BLOCK_IPS);
	if (old != NULL) {
		assert(msg_ip_get(old->first_ip) == first_ip);
		size_t at = reserve_sorted_from(map, old->subnet, old->serial);
		assert(map->sorted[at] == old);
		array_remove(map->sorted, map->blocks.count, at, sizeof(Pxe__Block *));
		hash_table_remove(&map->blocks, hash, old);
		map->orphans -= old->free_at_ms != 0 ? 1 : 0;
		for (size_t i = 0; old->recalled != 0 && i < map->recalled_count; i++)
			if (map->recalled[i] == old)
				map->recalled[i] = map->recalled[--map->recalled_count];
	}
	if (now != NULL) {
		size_t at = reserve_sorted_from(map, now->subnet, now->serial);
		map->sorted =
			array_insert(map->sorted, map->blocks.count, at, sizeof(Pxe__Block *));
		map->sorted[at] = now;
		hash_table_put(&map->blocks, hash, (void *)(uintptr_t)now);
		map->orphans += now->free_at_ms != 0 ? 1 : 0;
		if (now->recalled != 0)
			*ARRAY_APPEND(map->recalled, map->recalled_count) = now;
	}
}

const Pxe__Block *reserve_map_next_block(
	const struct reserve_map *map, ipaddr window, size_t *cursor)
{
	const Pxe__Block *block;
	while ((block = hash_table_next(&map->blocks, reserve_hash(window), cursor)) != NULL)
		if (msg_ip_get(block->first_ip) / MODEL_BLOCK_IPS == window)
			return block;
	return NULL;
}

uint64_t model_window_bits(ipaddr window_ip, ipaddr first, ipaddr last)
{
	if (last < window_ip || first > window_ip + (MODEL_BLOCK_IPS - 1))
		return 0;
	unsigned low = first > window_ip ? (unsigned)(first - window_ip) : 0;
	unsigned high = last - window_ip < MODEL_BLOCK_IPS - 1 ? (unsigned)(last - window_ip)
							       : MODEL_BLOCK_IPS - 1;
	return UINT64_MAX >> (MODEL_BLOCK_IPS - 1 - (high - low)) << low;
}

const Pxe__Block *model_block_of(const struct model *model, ipaddr ip)
{
	size_t cursor = 0;
	const Pxe__Block *block;
	while ((block = reserve_map_next_block(&model->reserves, ip / MODEL_BLOCK_IPS, &cursor)) !=
		NULL)
		if ((block->mask >> (ip % MODEL_BLOCK_IPS) & 1) != 0)
			return block;
	return NULL;
}

/* ---- holds ---- */

static struct reserve_hold *reserve_next(const struct reserve_map *map, ipaddr ip, size_t *cursor)
{
	struct reserve_hold *entry;
	while ((entry = hash_table_next(&map->holds, reserve_hash(ip), cursor)) != NULL)
		if (entry->node.ip == ip)
			return entry;
	return NULL;
}

static void reserve_drop_hold(struct reserve_map *map, const Pxe__Hold *hold)
{
	size_t cursor = 0;
	struct reserve_hold *entry;
	ipaddr ip = msg_ip_get(hold->ip);
	while ((entry = reserve_next(map, ip, &cursor)) != NULL && entry->hold != hold)
		;
	assert(entry != NULL);
	hash_table_remove(&map->holds, reserve_hash(ip), entry);
	heap_remove(&map->oldest, &entry->node);
	free(entry);
}

static void reserve_add_hold(struct reserve_map *map, const Pxe__Hold *hold)
{
	struct reserve_hold *entry = mem_calloc(1, sizeof(*entry));
	*entry = (struct reserve_hold){
		.node = {.at_ms = hold->since_ms, .ip = msg_ip_get(hold->ip)}, .hold = hold};
	hash_table_put(&map->holds, reserve_hash(entry->node.ip), entry);
	heap_put(&map->oldest, &entry->node);
}

void reserve_map_on_hold(struct reserve_map *map, const Pxe__Hold *old, const Pxe__Hold *now)
{
	if (old != NULL)
		reserve_drop_hold(map, old);
	if (now != NULL)
		reserve_add_hold(map, now);
}

bool reserve_map_has_hold(const struct reserve_map *map, ipaddr ip)
{
	size_t cursor = 0;
	return reserve_next(map, ip, &cursor) != NULL;
}

const Pxe__Hold *reserve_map_next_hold(const struct reserve_map *map, ipaddr ip, size_t *cursor)
{
	const struct reserve_hold *entry = reserve_next(map, ip, cursor);
	return entry == NULL ? NULL : entry->hold;
}

const Pxe__Hold *reserve_map_oldest_hold(const struct reserve_map *map)
{
	const struct heap_node *first = heap_first(&map->oldest);
	if (first == NULL)
		return NULL;
	/* The node is the entry's first member. */
	return ((const struct reserve_hold *)(const void *)first)->hold;
}

void reserve_map_fini(struct reserve_map *map)
{
	for (size_t i = 0; i < map->oldest.count; i++)
		free((struct reserve_hold *)(void *)map->oldest.nodes[i]);
	heap_fini(&map->oldest);
	hash_table_fini(&map->blocks);
	hash_table_fini(&map->holds);
	free(map->sorted);
	free(map->recalled);
	free(map->held.share);
	*map = (struct reserve_map){0};
}
