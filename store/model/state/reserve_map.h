/* store/model/state/reserve_map.h: blocks and holds, found by address, and what of them waits for a time.
 *
 * Pure, but for the heap memory it owns. Derived from the records.
 */
#ifndef STORE_MODEL_STATE_RESERVE_MAP_H
#define STORE_MODEL_STATE_RESERVE_MAP_H

#include "proto/base/hash_table.h"
#include "proto/base/heap.h"
#include "proto/base/ip.h"
#include "proto/msg/records.pb-c.h"
#include "store/model/state/held_count.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct model;

/* All zero is an empty map. */
struct reserve_map {
	struct hash_table blocks;    /* Pxe__Block, borrowed, by its window */
	const Pxe__Block **sorted;   /* the same, by subnet name and then by serial */
	const Pxe__Block **recalled; /* those with recalled addresses */
	size_t recalled_count;
	struct hash_table holds; /* struct reserve_hold, by address */
	struct heap oldest;      /* holds by since_ms */
	size_t orphans;          /* blocks with free_at_ms */
	struct held_count held;
};

struct reserve_hold {
	struct heap_node node;
	const Pxe__Hold *hold; /* borrowed */
};

void reserve_map_fini(struct reserve_map *map);

/* Follow a change of records that has been made: the message before and after, NULL for none. */
void reserve_map_on_block(struct reserve_map *map, const Pxe__Block *old, const Pxe__Block *now);
void reserve_map_on_hold(struct reserve_map *map, const Pxe__Hold *old, const Pxe__Hold *now);

/* The next block of a window (its first address / MODEL_BLOCK_IPS), in no defined order; NULL at the
 * end. *cursor is 0 at first. */
const Pxe__Block *reserve_map_next_block(
	const struct reserve_map *map, ipaddr window, size_t *cursor);
/* The blocks that name this subnet, of any owner, by serial. Valid until the model changes. */
const Pxe__Block *const *model_blocks_of_subnet(
	const struct model *model, const char *subnet, size_t *ret_count);
/* The blocks with recalled addresses, likewise. */
const Pxe__Block *const *model_recalled_blocks(const struct model *model, size_t *ret_count);
bool reserve_map_has_hold(const struct reserve_map *map, ipaddr ip);
/* The next hold of an address, in no defined order; NULL at the end. *cursor is 0 at first. */
const Pxe__Hold *reserve_map_next_hold(const struct reserve_map *map, ipaddr ip, size_t *cursor);
/* The hold that began first; NULL: none. */
const Pxe__Hold *reserve_map_oldest_hold(const struct reserve_map *map);

#endif
