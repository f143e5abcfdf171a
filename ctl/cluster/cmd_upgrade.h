/* ctl/cluster/cmd_upgrade.h: the feature level as `status` and `doctor` show it. */
#ifndef CTL_CLUSTER_CMD_UPGRADE_H
#define CTL_CLUSTER_CMD_UPGRADE_H

#include "ctl/cli/command.h"

/* "" if there is nothing to report. Pure. */
char *cmd_upgrade_text(const Pxe__Status *status, char *ret_text, size_t bytes);

enum cmd_upgrade_risk { CMD_UPGRADE_SAFE, CMD_UPGRADE_MAY_ERASE, CMD_UPGRADE_ERASES };
/* Warns of each host that finishing the upgrade could hand an erasing profile, and returns the worst case. */
enum cmd_upgrade_risk cmd_upgrade_warn(const struct ctl *ctl, const Pxe__Status *status);

#endif
