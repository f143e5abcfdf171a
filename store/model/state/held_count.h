/* store/model/state/held_count.h: how many addresses are in blocks, counted as blocks, subnets and pools
 * change: of each member, in each subnet and in each pool.
 *
 * Pure, but for the heap memory it owns. Derived from the records.
 */
#ifndef STORE_MODEL_STATE_HELD_COUNT_H
#define STORE_MODEL_STATE_HELD_COUNT_H

#include "proto/msg/records.pb-c.h"
#include <stddef.h>
#include <stdint.h>

struct model;
struct pool_span;
struct pool_subnet;

/* By member; what one had that was removed by force is nobody's. All zero is an empty one; its
 * owner frees `share`. */
struct held_count {
	struct held_share {
		uint64_t owner, ips;
	} * share; /* in no order, some of 0 */
	size_t count;
};

/* Follow a change of a block that has been made: the message before and after, NULL for none. */
void held_count_on_block(struct model *model, const Pxe__Block *old, const Pxe__Block *now);
/* Count what is there already, in a subnet or a pool that is new. */
void held_count_fill_subnet(const struct model *model, struct pool_subnet *subnet);
void held_count_fill_span(const struct model *model, struct pool_span *span);
/* Of one member; owner 0: of all. */
uint64_t held_count_of(const struct held_count *held, uint64_t owner);

#endif
