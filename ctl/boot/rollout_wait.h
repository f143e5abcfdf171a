/* ctl/boot/rollout_wait.h: follows a rollout until it has stopped and none of its hosts is active.
 *
 * The command that has started a followed rollout also keeps it running: the cluster arms each further
 * batch only after a ROLLOUT_ACTION_KEEP. Any other command only watches.
 */
#ifndef CTL_BOOT_ROLLOUT_WAIT_H
#define CTL_BOOT_ROLLOUT_WAIT_H

#include "ctl/cli/ctl.h"

enum rollout_wait_role {
	ROLLOUT_WAIT_KEEP,   /* boot once: Ctrl-C and --timeout pause the rollout */
	ROLLOUT_WAIT_DETACH, /* boot once --detach: the same output, but it only watches */
	ROLLOUT_WAIT_SHOW,   /* rollout show: it ends with that command's output */
	ROLLOUT_WAIT_RESUME, /* rollout resume: the same, but -o json prints the report */
};

/* The caller holds the signals (ctl_hold_signals()). Outlasts the loss of a node or of the quorum.
 * Returns CTL_OK only if every host has succeeded, and otherwise prints why. */
int rollout_wait(struct ctl *ctl, uint64_t number, enum rollout_wait_role role);

#endif
