/* ctl/client/context.h: clusters that a person uses from a machine that is no node. Blocks on the disk.
 *
 * Each has a directory of its name in $XDG_CONFIG_HOME/pxectl (~/.config/pxectl), open to its owner
 * alone:
 *
 *   NAME/own.key, own.key_secret   the person's key pair        (keyfile.h)
 *   NAME/api.key                   the cluster's API key
 *   NAME/endpoints                 where its nodes answer, kept as answers tell it (endpoints.h)
 *   current                        the name of the one that is asked when none is said
 */
#ifndef CTL_CLIENT_CONTEXT_H
#define CTL_CLIENT_CONTEXT_H

#include "ctl/cli/ctl.h"
#include "proto/cred/keyfile.h"

#define CONTEXT_NAME_MAX   63
#define CONTEXT_PATH_BYTES 300
#define CONTEXT_OWN        "own.key"
#define CONTEXT_API        "api.key"
#define CONTEXT_ENDPOINTS  "endpoints"

/* The directory of all, without a '/' at its end; false: no home is known. */
bool context_directory(char ret_path[CONTEXT_PATH_BYTES]);
/* Of one; false: also when the name is none. */
bool context_path(const char *name, char ret_path[CONTEXT_PATH_BYTES]);
bool context_exists(const char *name);
/* The one in use, or "". */
void context_current(char ret_name[CONTEXT_NAME_MAX + 1]);
/* The functions below tell what went wrong on ctl->err, and return the exit code. */
int context_find(const struct ctl *ctl, const char *name, char ret_path[CONTEXT_PATH_BYTES]);
int context_use(const struct ctl *ctl, const char *name);
/* endpoints: as its file has them. The first one there is gets into use. */
int context_add(const struct ctl *ctl, const char *name, const struct keyfile *own,
	const struct keyfile *api, const char *endpoints);
int context_remove(const struct ctl *ctl, const char *name);
/* All names in their order, on the heap, as are they. */
size_t context_list(char ***ret_names);
/* The key pair of who has no cluster yet, for an admin to add; made when it is not there. */
int context_own_key(const struct ctl *ctl, struct keyfile *ret_key);

#endif
