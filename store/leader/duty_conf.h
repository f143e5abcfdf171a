/* store/leader/duty_conf.h: the configuration follows the model's members, one step at a time, each
 * committed before the next. Pure.
 *
 *   in the model, not in the configuration      -> learner
 *   learner, caught up and live, not standby    -> voter
 *   voter, standby                              -> learner
 *   the drained server of a pair                -> as a standby, once it has applied the drain
 *   removing by force, or gone from the model   -> out, heard or not [R7]
 *   removing                                    -> out once it owns no addresses, its journal is
 *                                                  empty and it knows that it is being removed
 *   removing, and out                           -> MemberGone drops the record
 *
 * A step that the leader itself stands in the way of waits for the next leader: it hands over
 * first. So does one who is draining, as long as there is another. No step is taken that would
 * leave fewer than a majority alive, unless an operator has said that the node is off.
 */
#ifndef STORE_DUTY_CONF_H
#define STORE_DUTY_CONF_H

#include "store/leader/duty.h"

/* In this order, the commands after `next`; each may fail, and is tried again at the next look. */
struct duty_conf_step {
	bool is_in_the_way; /* we are: hand over, to whoever can lead */
	bool has_next;      /* the configuration is to become `next` */
	struct raft_conf next;
	bool should_hand_over; /* to a DUTY_HEIR_GOOD, because this node is drained or loses frames */
};

/* Only while the configuration in force is committed, and applied here. gone_ms: when the last
 * MemberGone was proposed, host clock; 0: never. */
void duty_conf(const struct duty_view *view, uint64_t gone_ms, struct duty_conf_step *ret_step,
	struct duty_commands *commands);
enum duty_heir {
	DUTY_HEIR_GOOD,   /* serves, is not drained, loses no frames, and has room */
	DUTY_HEIR_SERVES, /* also one that is drained or short of room */
	/* Also a standby, or one that is to leave: it hands the lead on, in another term. */
	DUTY_HEIR_ANY,
};

/* The best of the voters that are alive to lead next: the most caught up. 0: there is none. */
uint64_t duty_conf_heir(const struct duty_view *view, enum duty_heir wanted);

#endif
