/* ctl/object/show_field.h: how the fields of objects look to people, by the table of proto/rule/field/field.h.
 * Pure but for ctl->out. */
#ifndef CTL_OBJECT_SHOW_FIELD_H
#define CTL_OBJECT_SHOW_FIELD_H

#include "ctl/cli/show.h"
#include "proto/rule/field/field.h"
#include "proto/yaml/yaml_make.h"

/* All that is said in a line: "10.0.0.1,10.0.0.2", "broadcast=yes reply-delay=500ms"; "": nothing
 * is. `part`: of a map only this entry, by any of its names. The text belongs to tree. */
const char *show_field(struct yaml_tree *tree, const struct field *field,
	const ProtobufCMessage *message, const char *part);
/* What is shown for a field that is not set; NULL: nothing. */
const char *show_field_unset(struct yaml_tree *tree, const struct field *field);
/* A line for each field that says something, or what holds when it does not; several for what may
 * be given several times. */
void show_fields(const struct ctl *ctl, const ProtobufCMessage *message);

#endif
