/* ctl/object/hosts_change.h: runs `host set`, `host remove` and `boot cancel` as a HostsChange.
 *
 *   request a plan -> confirm it -> HOSTS_SET: send it back; after a concurrent change, plan again
 *                                -> otherwise: send a Change for one host after another
 *
 * The plan fixes the names, so every host is accounted for even if no further reply arrives. */
#ifndef CTL_OBJECT_HOSTS_CHANGE_H
#define CTL_OBJECT_HOSTS_CHANGE_H

#include "ctl/cli/command.h"
#include "proto/patch/patch_set.h"

/* The arguments are the selectors. Blocks, prints the result, and returns the exit code.  */
int hosts_change_run(struct ctl *ctl, const struct invocation *in, Pxe__HostsAction action);

#endif
