/* ctl/object/object_kinds.h: the kinds of objects that operators make - subnets, pools, groups, hosts,
 * profiles -: what each is called and how it looks. Tables; pure but for what they print. */
#ifndef CTL_OBJECT_OBJECT_KINDS_H
#define CTL_OBJECT_OBJECT_KINDS_H

#include "ctl/cli/command.h"
#include "ctl/cli/table.h"

struct object_kind {
	const char *noun;
	Pxe__ObjectKind kind;
	const ProtobufCMessageDescriptor *type;
	Pxe__Put__ObjectCase put_case;
	const struct table_column *columns;
	size_t column_count;
	const char
		*shown; /* in the columns behind the name: names of options, with blanks between */
};

/* A row for each; to be freed. */
struct table *object_kinds_table(
	const struct object_kind *kind, ProtobufCMessage *const *objects, size_t count);
/* All of it, in lines. */
void object_kinds_show(
	struct ctl *ctl, const struct object_kind *kind, const ProtobufCMessage *object);
/* Print one template as it is kept. */
int object_kinds_show_template(struct ctl *ctl, const Pxe__Profile *profile, const char *name);
/* The kind that the command's noun names. */
const struct object_kind *object_kind_of(const struct invocation *in);

#endif
