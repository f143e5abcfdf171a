/* ctl/cli/directory.h: creating and inspecting directories. Blocks on the disk. */
#ifndef CTL_CLI_DIRECTORY_H
#define CTL_CLI_DIRECTORY_H

#include "ctl/cli/ctl.h"

#include <limits.h>
#include <sys/types.h>

/* As mkdir -p. New parents get `parent_mode`; existing directories keep their mode. Returns CTL_OK,
 * or an exit code after printing the error. */
int directory_make(const struct ctl *ctl, const char *path, mode_t parent_mode, mode_t mode);
bool directory_is_empty_or_missing(const char *path);
/* A path below the prefix in which this program is installed, or else below /usr. */
void directory_find_shipped(const char *below_prefix, char ret_path[PATH_MAX]);

#endif
