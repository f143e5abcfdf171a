/* ctl/boot/once_batches.h: --canary and --max-failures for a cluster whose feature level has no rollouts.
 *
 * pxectl then arms one batch after the other itself, as 0.3.0 did. A host is armed only when its batch
 * starts, so a command that stops or is killed leaves the remaining hosts unchanged.
 */
#ifndef CTL_BOOT_ONCE_BATCHES_H
#define CTL_BOOT_ONCE_BATCHES_H

#include "ctl/boot/once_arm.h"

/* Blocks, and prints progress and errors. Returns the command's exit code. */
int once_batches_run(
	struct ctl *ctl, const struct select_names *names, const struct once_arm *order);

#endif
