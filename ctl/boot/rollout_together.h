/* ctl/boot/rollout_together.h: a `boot once` that switches power and has no option of a rollout.
 *
 * The cluster runs it as a rollout that arms all hosts together. This command prints what `host power` would.
 */
#ifndef CTL_BOOT_ROLLOUT_TOGETHER_H
#define CTL_BOOT_ROLLOUT_TOGETHER_H

#include "ctl/boot/once_arm.h"

/* Blocks until every power command has a result. Ctrl-C or the loss of this command pauses the
 * rollout, and leaves its hosts armed. Returns an exit code, after printing any error. */
int rollout_together_run(
	struct ctl *ctl, const struct select_names *names, const struct once_arm *order);

#endif
