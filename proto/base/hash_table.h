/* proto/base/hash_table.h: a hash table of pointers that grows; it owns its own memory, never the items.
 * Pure.
 *
 * It grows by one bucket with each item, so nobody waits for a large one to be made anew.
 *
 * Several items may have one hash, and one item may be put only once. Callers compare; order of
 * visits is not defined, so no result that is replicated may depend on it.
 */
#ifndef PROTO_BASE_HASH_TABLE_H
#define PROTO_BASE_HASH_TABLE_H

#include "proto/base/hash.h"

#include <stddef.h>
#include <stdint.h>

/* Places in `nodes` count from 1; 0: none. */
struct hash_table_node {
	void *item;
	uint32_t hash;
	uint32_t next; /* of the same bucket, or of those that are free */
};

/* All zero is an empty table. */
struct hash_table {
	struct hash_table_node *nodes;
	uint32_t *buckets; /* the first node of each */
	size_t capacity;   /* of both: a power of two, or 0 */
	size_t bucket_count;
	size_t node_end; /* no node from here on was ever used */
	uint32_t free;   /* the first of those that were, and are not now */
	size_t count;
};

void hash_table_fini(struct hash_table *table);
void hash_table_put(struct hash_table *table, uint32_t hash, void *item);
/* The item must be in the table. */
void hash_table_remove(struct hash_table *table, uint32_t hash, const void *item);
/* The next item with this hash, NULL at the end. *cursor is 0 at first; the table must not change
 * between. */
void *hash_table_next(const struct hash_table *table, uint32_t hash, size_t *cursor);

#endif
