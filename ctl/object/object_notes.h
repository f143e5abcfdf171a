/* ctl/object/object_notes.h: prints and records the warnings (proto/rule/warning/warning.h) about an object
 * that a command has stored. With -q they are only recorded. */
#ifndef CTL_OBJECT_OBJECT_NOTES_H
#define CTL_OBJECT_OBJECT_NOTES_H

#include "ctl/cli/command.h"
#include "proto/rule/warning/warning.h"

struct object_notes {
	const ProtobufCMessage *before; /* as in struct warning_check */
	uint64_t ignored;               /* likewise */
	bool is_local;                  /* only the checks that need no request to the cluster */
	/* One bit for each service address that this machine has checked on its own interfaces. */
	uint32_t probed;
	const struct command_profile
		*images; /* loads the file lists of large images; may be NULL */
};

void object_notes_print(struct ctl *ctl, const ProtobufCMessage *object, struct object_notes notes);
/* A node of an earlier version refuses an IPv6 subnet as malformed. */
void object_notes_of_refused_subnet(struct ctl *ctl, const Pxe__Subnet *subnet);

#endif
