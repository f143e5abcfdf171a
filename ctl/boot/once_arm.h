/* ctl/boot/once_arm.h: the steps of `boot once` without an option of a rollout.
 *
 * The cluster switches the power (rollout_together.h). Functions block, print progress and errors, and
 * return an exit code.
 */
#ifndef CTL_BOOT_ONCE_ARM_H
#define CTL_BOOT_ONCE_ARM_H

#include "ctl/boot/power_run.h"
#include "proto/msg/rollout_names.h"

struct once_arm {
	char *profile;
	const Pxe__RolloutOptions *options;
	bool waits;
	bool switches_power;
	struct power_order power;
};

/* Removes the hosts from `names` whose locks bar the profile. Fails if none is left. */
int once_arm_skip_locked(struct ctl *ctl, struct select_names *names, const struct once_arm *order);
/* Requests the node's plan, and checks the controllers. Fails if it erases a locked host or repeats an
 * unfinished rollout. Asks before a harm or a power cycle, and fails if a disk changes during a question. */
int once_arm_check(struct ctl *ctl, const struct select_names *names, const struct once_arm *order);
int once_arm_all(struct ctl *ctl, const struct select_names *names, const struct once_arm *order);
void once_arm_print(const struct ctl *ctl, const struct once_arm *order, const char *host,
	uint64_t revision, const char *detail);

#define ONCE_ARM_NOT_SWITCHED "not switched, and no longer armed: "
#define ONCE_ARM_DROPPED      "%zu of %zu hosts were disarmed before their turn"

#endif
