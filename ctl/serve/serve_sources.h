/* ctl/serve/serve_sources.h: the arguments of `serve`, `cluster create` and `system add`, grouped into systems.
 * Functions return an exit code and print the error. */
#ifndef CTL_SERVE_SERVE_SOURCES_H
#define CTL_SERVE_SERVE_SOURCES_H

#include "ctl/serve/serve_system.h"

/* Fails for a path that cannot be read or an unknown name, before anything is started. */
int serve_sources_check(struct ctl *ctl, const struct invocation *in);
/* Gives the gateway's warning for the systems that are named, without downloading them. */
void serve_sources_warn_of_names(struct serve_systems *systems);
/* Each name, ISO, archive and directory is one system, and so is each ISO in a collection.
 * All other files together are one more. A URL counts as the file that it names. */
int serve_sources_add(struct serve_systems *systems);

#endif
