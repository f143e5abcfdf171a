/* ctl/object/object_show.h: how `list` and `show` print objects. Pure but for what they print. */
#ifndef CTL_OBJECT_OBJECT_SHOW_H
#define CTL_OBJECT_OBJECT_SHOW_H

#include "ctl/cli/ctl.h"
#include "proto/rule/kind.h"

/* One row for each object, with the kind's columns, and LOCKED if one of them is. */
void object_show_table(struct ctl *ctl, const struct kind *kind, const Pxe__ObjectList *list);
/* One line for each field. */
/* Prints text or JSON, and returns an exit code. */
int object_show(struct ctl *ctl, const struct kind *kind, const ProtobufCMessage *object);
/* Prints one template as it is stored. */
int object_show_template(struct ctl *ctl, const Pxe__Profile *profile, const char *name);

#endif
