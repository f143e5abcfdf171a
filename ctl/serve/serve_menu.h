/* ctl/serve/serve_menu.h: the boot menu of `pxectl serve`.
 *
 * Unlike the built-in menu, it continues with the local disk after a time: other machines on a
 * shared network may try the network first, and must still start. */
#ifndef CTL_SERVE_SERVE_MENU_H
#define CTL_SERVE_SERVE_MENU_H

#include "ctl/cli/command.h"
#include "proto/base/strbuf.h"

#define SERVE_MENU_PROFILE   "serve-menu"
#define SERVE_MENU_TIMEOUT_S 30u

/* Stores a menu of all profiles, and appends their names to `names`. Returns an exit code and
 * prints the error. */
int serve_menu_store(struct ctl *ctl, struct strbuf *names);

#endif
