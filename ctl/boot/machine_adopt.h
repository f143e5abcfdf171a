/* ctl/boot/machine_adopt.h: `pxectl host adopt` declares a machine with all that is known of it. */
#ifndef CTL_BOOT_MACHINE_ADOPT_H
#define CTL_BOOT_MACHINE_ADOPT_H

#include "ctl/cli/command.h"

int machine_adopt(struct ctl *ctl, const struct invocation *in);

#endif
