/* ctl/boot/once_wait.h: follows the one-time boots of hosts until all have ended. */
#ifndef CTL_BOOT_ONCE_WAIT_H
#define CTL_BOOT_ONCE_WAIT_H

#include "ctl/client/select.h"

/* Prints progress on `err` and each result on `out`. Outlasts the loss of a node or of the quorum.
 * Returns CTL_OK only if every boot ended well; CTL_NO if one failed, was cancelled or replaced, or
 * had not ended within --timeout. */
int once_wait(struct ctl *ctl, const struct select_names *names);

#endif
