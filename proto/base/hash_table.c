#include "proto/base/hash_table.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>

void hash_table_fini(struct hash_table *table)
{
	free(table->nodes);
	free(table->buckets);
	*table = (struct hash_table){0};
}

/* The largest power of two that is not above count. */
static size_t table_level(size_t count)
{
	return (size_t)1 << (63 - __builtin_clzll(count));
}

/* Buckets from bucket_count on are not there yet: what belongs to them is where it was before. */
static uint32_t *table_bucket(const struct hash_table *table, uint32_t hash)
{
	size_t level = table_level(table->bucket_count), at = hash & (2 * level - 1);
	return &table->buckets[at < table->bucket_count ? at : at - level];
}

static void table_grow(struct hash_table *table)
{
	size_t capacity = table->capacity == 0 ? 64 : 2 * table->capacity;
	assert(capacity < UINT32_MAX);
	table->nodes = mem_realloc(table->nodes, capacity, sizeof *table->nodes);
	table->buckets = mem_realloc(table->buckets, capacity, sizeof *table->buckets);
	table->capacity = capacity;
}

/* One more: its items were in the one that is `level` before it. */
static void table_add_bucket(struct hash_table *table)
{
	size_t at = table->bucket_count++;
	table->buckets[at] = 0;
	if (at == 0)
		return;
	size_t level = table_level(at);
	uint32_t *place = &table->buckets[at - level];
	while (*place != 0) {
		struct hash_table_node *node = &table->nodes[*place - 1];
		if ((node->hash & (2 * level - 1)) != at) {
			place = &node->next;
			continue;
		}
		uint32_t moved = *place;
		*place = node->next;
		node->next = table->buckets[at];
		table->buckets[at] = moved;
	}
}

void hash_table_put(struct hash_table *table, uint32_t hash, void *item)
{
	assert(item != NULL);
	if (table->free == 0 && table->node_end == table->capacity)
		table_grow(table);
	if (table->count == table->bucket_count)
		table_add_bucket(table);
	uint32_t place = table->free != 0 ? table->free : (uint32_t)++table->node_end;
	struct hash_table_node *node = &table->nodes[place - 1];
	if (place == table->free)
		table->free = node->next;
	uint32_t *bucket = table_bucket(table, hash);
	*node = (struct hash_table_node){.item = item, .hash = hash, .next = *bucket};
	*bucket = place;
	table->count++;
}

void hash_table_remove(struct hash_table *table, uint32_t hash, const void *item)
{
	assert(table->count > 0);
	uint32_t *place = table_bucket(table, hash);
	while (*place != 0 && table->nodes[*place - 1].item != item)
		place = &table->nodes[*place - 1].next;
	assert(*place != 0);
	uint32_t gone = *place;
	struct hash_table_node *node = &table->nodes[gone - 1];
	*place = node->next;
	*node = (struct hash_table_node){.next = table->free};
	table->free = gone;
	table->count--;
}

/* *cursor: the node that was returned last. */
void *hash_table_next(const struct hash_table *table, uint32_t hash, size_t *cursor)
{
	if (table->count == 0)
		return NULL;
	size_t place = *cursor == 0 ? *table_bucket(table, hash) : table->nodes[*cursor - 1].next;
	while (place != 0 && table->nodes[place - 1].hash != hash)
		place = table->nodes[place - 1].next;
	if (place == 0)
		return NULL;
	*cursor = place;
	return table->nodes[place - 1].item;
}
