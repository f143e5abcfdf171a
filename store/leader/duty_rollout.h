/* store/leader/duty_rollout.h: the leader advances the rollouts. Pure. */
#ifndef STORE_LEADER_DUTY_ROLLOUT_H
#define STORE_LEADER_DUTY_ROLLOUT_H

#include "store/leader/duty.h"

/* Gives one step at most, because a step may write a whole batch. The rollouts take turns: *turn is the
 * number of the one that had the last step, and is updated. So is *cursor, with which the leader looks
 * for active hosts that can no longer get their installation. */
void duty_rollout_step(const struct duty_view *view, uint64_t *turn, size_t *cursor,
	struct duty_commands *commands);

#endif
