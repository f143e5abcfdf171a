/* ctl/boot/cmd_boot.h: the output of `boot history` and `boot log`, for other commands. */
#ifndef CTL_BOOT_CMD_BOOT_H
#define CTL_BOOT_CMD_BOOT_H

#include "ctl/cli/ctl.h"

/* Prints all boots and all log lines of ctl->node, or nothing if it has none. Returns an exit code,
 * without printing the error. */
int cmd_boot_print_all(struct ctl *ctl);

#endif
