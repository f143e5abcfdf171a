/* proto/rule/accept.h: the values of a variable that a profile's system can use. Pure.
 *
 * Each entry of Profile.accepts has the name of a variable and the text "PATTERN DESCRIPTION". The
 * pattern is a shell pattern with the extensions of ksh, such as @(a|b), and ends at the first space.
 */
#ifndef PROTO_RULE_ACCEPT_H
#define PROTO_RULE_ACCEPT_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

/* Longer values match no pattern, because the depth of the matcher's recursion grows with them. */
#define ACCEPT_VALUE_BYTES_MAX 2048

/* Returns true if the profile would pass this value to its system although the rule excludes it. A
 * profile that does not use the variable refuses nothing. Neither does one that tests it with a
 * section, if the value switches that section off. */
bool accept_refuses(const Pxe__Profile *profile, const Pxe__Variable *rule, const char *value);

/* The rule's description, or its pattern if it has none. */
const char *accept_description(const Pxe__Variable *rule);

#endif
