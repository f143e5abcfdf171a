/* ctl/cluster/cmd_node.h: what the `node` commands share. */
#ifndef CTL_CLUSTER_CMD_NODE_H
#define CTL_CLUSTER_CMD_NODE_H

#include "ctl/cli/command.h"

/* Prints an error and returns CTL_NOT_FOUND unless the cluster has this node. */
int cmd_node_check(const struct ctl *ctl, const Pxe__Status *status, const char *name);
int cmd_node_set_mode(struct ctl *ctl, const char *name, Pxe__MemberMode mode);

#endif
