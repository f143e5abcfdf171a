/* ctl/cluster/unit_paths.h: the unit lets pxed write below its own directories alone. A state that is kept
 * elsewhere needs a drop-in that says so. */
#ifndef CTL_CLUSTER_UNIT_PATHS_H
#define CTL_CLUSTER_UNIT_PATHS_H

#include "ctl/cli/ctl.h"

#define UNIT_PATHS_BYTES 1024

/* The drop-in that the unit needs for a state in `data_dir`, an absolute path; "": none. Pure. */
char *unit_paths_text(const char *data_dir, char ret_text[UNIT_PATHS_BYTES]);
/* CTL_USAGE, told: the unit sees nothing there, whatever a drop-in says. */
int unit_paths_check(const struct ctl *ctl, const char *data_dir);
/* Write it below `root` ("": this machine's), where the unit is installed, and tell. Who may not
 * write it is told what to write where. */
void unit_paths_write(const struct ctl *ctl, const char *root, const char *data_dir);
/* Is pxecluster.service installed below `root`? */
bool unit_paths_has_unit(const char *root);

#endif
