/* ctl/object/edit_name.h: validation of the name that a command gives to an object. */
#ifndef CTL_OBJECT_EDIT_NAME_H
#define CTL_OBJECT_EDIT_NAME_H

#include "ctl/cli/ctl.h"

/* CTL_OK, or CTL_USAGE after printing what a name may contain. */
int edit_check_name(const struct ctl *ctl, const char *noun, const char *name);

#endif
