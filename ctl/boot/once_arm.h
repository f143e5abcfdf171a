/* ctl/boot/once_arm.h: the steps of `boot once` without an option of a rollout.
 *
 * Functions block, print progress and errors, and return an exit code.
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
/* Checks and arms the hosts. If the order says so, it also has their power switched, and waits for their boots. */
int once_arm_run(struct ctl *ctl, const struct select_names *names, const struct once_arm *order);

#endif
