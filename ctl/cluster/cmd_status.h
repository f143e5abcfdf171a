/* ctl/cluster/cmd_status.h: parts of `status` that other commands use. */
#ifndef CTL_CLUSTER_CMD_STATUS_H
#define CTL_CLUSTER_CMD_STATUS_H

#include "ctl/cli/command.h"

/* The status; the exit code, told unless CTL_OK. */
int cmd_status_get(struct ctl *ctl, Pxe__AdminReply **ret_reply);
/* The status without a word on err: of `node`, or (NULL) as ctl->node says. NULL: no answer within
 * timeout_ms. To be freed. */
Pxe__AdminReply *cmd_status_try(struct ctl *ctl, const char *node, unsigned timeout_ms);
/* "ok", "down for 4m 12s". */
char *cmd_status_state(const Pxe__NodeStatus *node, char *ret_text, size_t bytes);
/* "on pxe2 for 3m 12s", "pxe2 takes it over from pxe1". Pure. */
char *cmd_status_service(const Pxe__Status *status, const Pxe__ServiceAddress *address,
	char *ret_text, size_t bytes);

#endif
