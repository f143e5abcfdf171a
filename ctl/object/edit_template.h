/* ctl/object/edit_template.h: texts that are filled in for each machine, judged before they are sent. Pure
 * but for messages on ctl->err and the file that is read.
 *
 * Each returns CTL_OK, or CTL_USAGE after telling what is wrong. */
#ifndef CTL_OBJECT_EDIT_TEMPLATE_H
#define CTL_OBJECT_EDIT_TEMPLATE_H

#include "ctl/cli/ctl.h"

/* Is the text a sound template that uses names which exist? `source` is what places begin with. */
int edit_template_check(const struct ctl *ctl, const char *source, const char *text);
/* The text of a file into `field`, or "" for none. */
int edit_template_read(const struct ctl *ctl, const char *option, const char *path, char **field);

#endif
