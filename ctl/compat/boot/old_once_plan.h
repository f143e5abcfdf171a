/* ctl/compat/boot/old_once_plan.h: the plan of `boot once` for nodes before 0.7.0, whose plans have no locks. */
#ifndef CTL_COMPAT_BOOT_OLD_ONCE_PLAN_H
#define CTL_COMPAT_BOOT_OLD_ONCE_PLAN_H

#include "ctl/client/select.h"

/* The plan has each host's lock. It has problems and warnings only if the command may repeat a rollout, or
 * with `needs_warnings`. Blocks, and prints an error. The caller frees the plan, also after a failure. */
int old_once_plan(struct ctl *ctl, const struct select_names *names, Pxe__RolloutOptions options,
	bool needs_warnings, Pxe__RolloutPlan **ret_plan);

#endif
