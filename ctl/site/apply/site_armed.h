/* ctl/site/apply/site_armed.h: a site file hides no host that is about to be erased [P10].
 *
 * A file disarms only what it has armed, and not the boot of an operator or a rollout. */
#ifndef CTL_SITE_SITE_ARMED_H
#define CTL_SITE_SITE_ARMED_H

#include "ctl/site/plan/site_plan.h"

/* Warns of each host of the file that remains armed to erase, or waits in a rollout that erases. Those
 * that the plan itself arms have their own warning. `is_applied`: the plan was committed after `have`
 * was read. Blocks on the cluster. */
void site_armed_warn(struct ctl *ctl, const struct site *site, const struct site_have *have,
	const struct site_plan *plan, bool is_applied);

#endif
