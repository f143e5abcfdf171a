/* ctl/object/script_syntax.h: has this host's shell parse the variable first_boot, without running it.
 * Blocks until the shell ends. The nodes' checks are pure, so they lack this one. */
#ifndef CTL_OBJECT_SCRIPT_SYNTAX_H
#define CTL_OBJECT_SCRIPT_SYNTAX_H

#include "proto/rule/warning/warning.h"

/* Warns if the object has a new script for sh or bash with a syntax error. */
void script_syntax_check(const struct warning_check *check, const ProtobufCMessage *object);

#endif
