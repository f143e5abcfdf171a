/* ctl/boot/once_plan.h: the node's plan for arming hosts together, as `boot once --dry-run` shows it. */
#ifndef CTL_BOOT_ONCE_PLAN_H
#define CTL_BOOT_ONCE_PLAN_H

#include "ctl/client/select.h"

/* The plan has one check for each name. A cluster that has no room for a rollout refuses to plan, but
 * still arms single hosts. The plan then has the locks, and no disks. Blocks, and prints an error. The
 * caller frees the plan, also after a failure. */
int once_plan_read(struct ctl *ctl, const struct select_names *names, char *profile,
	bool finds_repeats, Pxe__RolloutPlan **ret_plan);

#endif
