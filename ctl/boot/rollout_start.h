/* ctl/boot/rollout_start.h: `boot once` as a rollout: checks every host, asks, and starts it. */
#ifndef CTL_BOOT_ROLLOUT_START_H
#define CTL_BOOT_ROLLOUT_START_H

#include "ctl/client/select.h"

struct rollout_start {
	Pxe__RolloutOptions options;
	bool is_dry_run;
	bool is_together; /* a dry run for a command that would arm all hosts at once */
	bool waits;
};

/* Blocks, and prints progress and errors. Returns the command's exit code. */
int rollout_start_run(
	struct ctl *ctl, const struct select_names *names, const struct rollout_start *start);
/* Requests the plan of a command that arms all its hosts at once. Refuses the command if it repeats an
 * unfinished rollout, and asks an operator before a disk is erased for a system without a login. */
int rollout_start_check_together(
	struct ctl *ctl, const struct select_names *names, const Pxe__RolloutOptions *options);
/* Starts a rollout without a question. The client owns the plan, which has the rollout. */
int rollout_start_send(struct ctl *ctl, const struct select_names *names,
	Pxe__RolloutOptions *options, const Pxe__RolloutPlan **ret_plan);

#endif
