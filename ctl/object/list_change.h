/* ctl/object/list_change.h: adds and removes single groups of a host, and notes what a command has dropped
 * by replacing a list. Pure, apart from its messages. */
#ifndef CTL_OBJECT_LIST_CHANGE_H
#define CTL_OBJECT_LIST_CHANGE_H

#include "ctl/cli/command.h"

/* Applies --add-group and --remove-group. Returns CTL_OK, or CTL_USAGE after printing the error. */
int list_change_groups(const struct ctl *ctl, const struct invocation *in, Pxe__Host *host);

/* The notes of one command. Objects that lose the same values share a note. All zero is empty. */
struct list_change_notes {
	struct list_change_note *items;
	size_t count;
};

void list_change_compare(struct list_change_notes *notes, const struct invocation *in,
	const ProtobufCMessage *before, const ProtobufCMessage *after);
/* Prints and records the notes. With -q they are only recorded. */
void list_change_print(const struct ctl *ctl, const struct list_change_notes *notes);
void list_change_fini(struct list_change_notes *notes);

#endif
