/* ctl/object/hosts_change.h: runs `host set`, `host remove` and `boot cancel` as a HostsChange. */
#ifndef CTL_OBJECT_HOSTS_CHANGE_H
#define CTL_OBJECT_HOSTS_CHANGE_H

#include "ctl/cli/command.h"
#include "proto/patch/hosts_job.h"

/* The arguments are the selectors. Blocks, prints the result, and returns the exit code.  */
int hosts_change_run(struct ctl *ctl, const struct invocation *in, Pxe__HostsAction action);

#endif
