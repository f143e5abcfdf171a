/* ctl/serve/serve_menu.h: how `pxectl serve` sets up the built-in menu.
 * Functions return an exit code and print the error. */
#ifndef CTL_SERVE_SERVE_MENU_H
#define CTL_SERVE_SERVE_MENU_H

#include "ctl/cli/command.h"
#include "proto/base/strbuf.h"

#define SERVE_MENU_TIMEOUT "30s"
/* The profile in which a --data directory of release 0.3.0 has its menu. */
#define SERVE_MENU_SCRIPTED "serve-menu"

/* Makes the menu the default profile, also in place of SERVE_MENU_SCRIPTED. The menu
 * gets a timeout, because other machines on a shared network may try the network first, and must
 * still start. */
int serve_menu_prepare(struct ctl *ctl, const struct invocation *in);
/* Does nothing if there is no such profile. The title may contain any bytes. */
int serve_menu_set_title(struct ctl *ctl, const char *profile, const char *title);
/* Appends a line for each item, and one that says what starts without a choice. *ret_count excludes
 * the local disk. */
int serve_menu_describe(struct ctl *ctl, struct strbuf *out, size_t *ret_count);

#endif
