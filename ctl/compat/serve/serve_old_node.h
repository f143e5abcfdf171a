/* ctl/compat/serve/serve_old_node.h: converts a --data directory that an earlier release has kept.
 * Functions return an exit code and print the error. */
#ifndef CTL_COMPAT_SERVE_SERVE_OLD_NODE_H
#define CTL_COMPAT_SERVE_SERVE_OLD_NODE_H

#include "ctl/cli/command.h"

/* The profile in which release 0.3.0 kept a menu script. */
#define SERVE_MENU_OLD_PROFILE "serve-menu"

/* Replaces SERVE_MENU_OLD_PROFILE by the built-in menu. */
int serve_old_node_remove_menu(struct ctl *ctl, const struct invocation *in);

#endif
