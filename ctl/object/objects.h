/* ctl/object/objects.h: list, show, add, set and remove, for every kind of object that has these
 * commands (proto/rule/kind.h).
 *
 * `set` reads the object, changes the given fields and writes it back on the condition that the
 * cluster's revision is unchanged; otherwise it retries a few times. Hosts are patched by the node
 * instead (hosts_change.h). */
#ifndef CTL_OBJECT_OBJECTS_H
#define CTL_OBJECT_OBJECTS_H

#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "proto/msg/msg_address.h"
#include "proto/rule/kind.h"

#include <string.h>

/* Appends the generic commands that `table` lacks, for each kind. In object_commands.c. */
void objects_add_commands(struct command_table *table);

int objects_list(struct ctl *ctl, const struct invocation *in);
int objects_show(struct ctl *ctl, const struct invocation *in);
int objects_add(struct ctl *ctl, const struct invocation *in);
int objects_set(struct ctl *ctl, const struct invocation *in);
int objects_remove(struct ctl *ctl, const struct invocation *in);
/* By its exact name: patterns are for lists. */
int objects_fetch(struct ctl *ctl, const struct kind *kind, const char *name,
	uint64_t *ret_revision, ProtobufCMessage **ret_object);
/* Reports a `set` without options. Returns CTL_USAGE. */
int objects_fail_unchanged(const struct ctl *ctl, const struct invocation *in);

/* Prints a list as `list` does; `in` names the kind of object. */
int objects_print_list(struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList *list);
/* {"hosts": [...], "revision": 18343, "stale": false, "as_of_ms": ...} on out. */
int objects_print_json(const struct ctl *ctl, const Pxe__ObjectList *list, Pxe__ObjectKind kind);
#define OBJECTS_CREATE      UINT64_MAX
#define OBJECTS_ERROR_BYTES 1024
/* Replaces an object if the cluster is still at `if_revision`; with OBJECTS_CREATE, creates it. Unless
 * `auto_subnet` is NULL, the cluster chooses a host's address (edit_auto_subnet()). Prints nothing. */
int objects_put(struct ctl *ctl, ProtobufCMessage *object, const char *auto_subnet,
	uint64_t if_revision, struct client_done *ret_done, char ret_error[OBJECTS_ERROR_BYTES]);
/* Delete one object; asks first when something uses it, unless forced. */
int objects_delete(
	struct ctl *ctl, Pxe__ObjectKind kind, const char *noun, const char *name, bool force);
/* "host n07 added (revision 18343)", or the ChangeDone as JSON. Always CTL_OK. */
int objects_print_done(const struct ctl *ctl, const char *what, const char *name, const char *done,
	uint64_t revision, const char *detail);
/* The same for a host, which it reads back for its addresses and its profile. */
void objects_print_host(struct ctl *ctl, const char *name, const char *done, uint64_t revision);
/* Propose `op`, a member of Command's oneof, and print the result as objects_print_done() does. */
int objects_change(struct ctl *ctl, const ProtobufCMessage *op, const char *what, const char *name,
	const char *words);

#endif
