/* ctl/cluster/cmd_upgrade.h: the feature level as `status` and `doctor` show it. */
#ifndef CTL_CLUSTER_CMD_UPGRADE_H
#define CTL_CLUSTER_CMD_UPGRADE_H

#include "ctl/cli/command.h"

/* "" if there is nothing to report. Pure. */
char *cmd_upgrade_text(const Pxe__Status *status, char *ret_text, size_t bytes);

#endif
