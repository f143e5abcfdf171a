/* ctl/cluster/remove_history.h: saves the boot history and installer logs of a node before its removal.
 *
 * They are not replicated: a node has no events from before its join, or from while it was down.
 * The file is in $XDG_STATE_HOME/pxectl (~/.local/state/pxectl). Blocks on the network and the disk.
 */
#ifndef CTL_CLUSTER_REMOVE_HISTORY_H
#define CTL_CLUSTER_REMOVE_HISTORY_H

#include "ctl/cli/ctl.h"

/* Names the file in a note and in the report. A failure is a warning, because the node's own files
 * remain until it is wiped. */
void remove_history_save(const struct ctl *ctl, const char *node);

#endif
