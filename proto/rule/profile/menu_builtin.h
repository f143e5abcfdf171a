/* proto/rule/profile/menu_builtin.h: how the built-in menu presents a profile. Pure. */
#ifndef PROTO_RULE_MENU_BUILTIN_H
#define PROTO_RULE_MENU_BUILTIN_H

#include "proto/rule/field/rule.h"

#define MENU_BUILTIN_LABEL_BYTES (RULE_TITLE_MAX + 64)

/* The profile's title or name, with a warning if it may erase a disk. Returns ret_label. */
char *menu_builtin_label(const Pxe__Profile *profile, char ret_label[MENU_BUILTIN_LABEL_BYTES]);

/* False if the profile must not start without a choice: it erases a disk, or has a menu that could
 * start such a profile in turn. */
bool menu_builtin_may_preselect(const Pxe__Profile *profile);

#endif
