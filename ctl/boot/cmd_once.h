/* ctl/boot/cmd_once.h: `boot show`, which `top` also runs. */
#ifndef CTL_BOOT_CMD_ONCE_H
#define CTL_BOOT_CMD_ONCE_H

#include "ctl/cli/command.h"

int cmd_boot_show(struct ctl *ctl, const struct invocation *in);

#endif
