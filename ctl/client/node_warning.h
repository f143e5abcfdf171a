/* ctl/client/node_warning.h: passes a node's warnings on, with their kinds and remedies in the report.
 * They are printed even with --quiet. */
#ifndef CTL_CLIENT_NODE_WARNING_H
#define CTL_CLIENT_NODE_WARNING_H

#include "ctl/cli/ctl.h"
#include "proto/msg/admin.pb-c.h"

/* `lines` are the warnings of the change that `reply` answers. */
void node_warning_print_change(
	const struct ctl *ctl, const Pxe__AdminReply *reply, const char *lines);

#endif
