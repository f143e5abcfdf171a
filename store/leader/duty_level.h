/* store/leader/duty_level.h: the level of the state (store/model/state_level.h): who knows which one,
 * and when the leader raises it. Pure.
 *
 * It raises it by itself when every member but those removed by force has said that it knows the
 * level, and the youngest of their processes is a day old: for so long an operator can go back to
 * the version of before.
 */
#ifndef STORE_DUTY_LEVEL_H
#define STORE_DUTY_LEVEL_H

#include "store/leader/duty.h"

struct duty_level_hold {
	uint64_t member;
	bool is_down; /* not heard; else it does not know a higher level */
};

/* The level of the state, and what it waits for. */
struct duty_level {
	uint32_t now;
	uint32_t next;        /* that all can have who are heard; 0: none */
	bool is_held;         /* by the settings */
	uint64_t raise_at_ms; /* cluster time at which the leader raises it; 0: it is held, or
			       * somebody has just begun */
	unsigned held_count;
	struct duty_level_hold held[MODEL_MEMBERS_MAX];
};

/* level_max: the highest that this program knows. */
void duty_level(const struct duty_view *view, uint32_t level_max, struct duty_level *ret_level);
void duty_level_raise(
	const struct duty_view *view, uint32_t level_max, struct duty_commands *commands);

#endif
