/* ctl/cluster/cmd_node.h: what the `node` commands share. */
#ifndef CTL_CLUSTER_CMD_NODE_H
#define CTL_CLUSTER_CMD_NODE_H

#include "ctl/cli/command.h"
#include "ctl/client/client.h"

/* As client_status(); fails with CTL_NOT_FOUND unless the cluster has this node. */
int cmd_node_status(struct ctl *ctl, const char *name, const Pxe__Status **ret_status);
/* Warns and returns true if the node, which is in the status, must keep its vote until a voter that
 * is down returns or is removed. */
bool cmd_node_warn_of_wait(const struct ctl *ctl, const Pxe__Status *status, const char *name);

#endif
