/* ctl/compat/boot/once_level4_replies.h: supplies what the replies of a cluster below feature level 5 lack. */
#ifndef CTL_COMPAT_BOOT_ONCE_LEVEL4_REPLIES_H
#define CTL_COMPAT_BOOT_ONCE_LEVEL4_REPLIES_H

#include "ctl/cli/ctl.h"
#include "proto/compat/features.h"
#include "proto/msg/rollout_names.h"

/* The members `changed` and `state`, from the text of a rollout's power command that is done. */
Pxe__PowerResult once_level4_power_result(const char *text);

#endif
