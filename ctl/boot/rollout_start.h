/* ctl/boot/rollout_start.h: `boot once` as a rollout: checks every host, asks, and starts it. */
#ifndef CTL_BOOT_ROLLOUT_START_H
#define CTL_BOOT_ROLLOUT_START_H

#include "ctl/client/select.h"

struct rollout_start {
	Pxe__RolloutOptions options;
	bool is_dry_run;
	bool waits;
};

/* Blocks, and prints progress and errors. Returns the command's exit code. */
int rollout_start_run(
	struct ctl *ctl, const struct select_names *names, const struct rollout_start *start);
/* Requests a dry run, and prints no error. The client owns the plan, which is NULL after a failure. */
int rollout_start_try_plan(struct ctl *ctl, const struct select_names *names,
	Pxe__RolloutOptions *options, Pxe__RolloutPlan **ret_plan);
/* Starts a rollout without a question. The client owns the plan, which has the rollout. */
int rollout_start_send(struct ctl *ctl, const struct select_names *names,
	Pxe__RolloutOptions *options, const Pxe__RolloutPlan **ret_plan);
/* Returns true if an operator has to confirm this plan, because of a harm or a power cycle. */
bool rollout_start_asks(const struct ctl *ctl, const Pxe__RolloutPlan *plan, bool cycles_power);
/* Prints the plan to stderr, ahead of a question, if it names a disk. */
void rollout_start_print_disks(const struct ctl *ctl, const Pxe__RolloutPlan *plan);

#endif
