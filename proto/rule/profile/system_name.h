/* proto/rule/profile/system_name.h: the form of a system's name, SYSTEM:RELEASE or SYSTEM:RELEASE:ARCH. Pure.
 *
 * No image reference, profile name or URL has this form. A file may have it, so a caller that also takes
 * files must look for one first. */
#ifndef PROTO_RULE_SYSTEM_NAME_H
#define PROTO_RULE_SYSTEM_NAME_H

#include <stdbool.h>

#define SYSTEM_NAME_DEFAULT_ARCH "amd64"

/* `text` may be NULL. */
bool system_name_is(const char *text);

#endif
