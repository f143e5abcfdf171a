/* ctl/boot/once_arm.h: `boot once` without a rollout: arms all hosts, powers them and waits. */
#ifndef CTL_BOOT_ONCE_ARM_H
#define CTL_BOOT_ONCE_ARM_H

#include "ctl/boot/power_run.h"

struct once_arm {
	char *profile;
	uint64_t tries; /* 0: the profile's default */
	bool waits;
	bool switches_power;
	struct power_order power;
};

/* Blocks, and prints progress and errors. Returns the command's exit code. */
int once_arm_run(struct ctl *ctl, const struct select_names *names, const struct once_arm *order);

#endif
