/* proto/rule/variable/accept.h: the values of a variable that a profile's system can use. Pure.
 *
 * Each entry of Profile.accepts has the name of a variable and the text "PATTERN DESCRIPTION". The
 * pattern is a shell pattern with the extensions of ksh, such as @(a|b), and ends at the first space.
 * A value over EXTGLOB_TEXT_MAX is not checked. Any other is refused if the matcher cannot decide
 * within its limits (extglob.h).
 */
#ifndef PROTO_RULE_ACCEPT_H
#define PROTO_RULE_ACCEPT_H

#include "proto/diag/diag.h"
#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

bool accept_matches(const Pxe__Variable *rule, const char *value);

/* Returns true if the profile would pass this value to its system although the rule excludes it. A
 * profile that does not use the variable refuses nothing. Neither does one that tests it with a
 * section, if the value switches that section off. */
bool accept_refuses(const Pxe__Profile *profile, const Pxe__Variable *rule, const char *value);

/* Explains a refusal. It does not quote the value, which may be a password in place of its hash. */
void accept_explain(
	const Pxe__Variable *rule, const char *value, const char *host, struct diag *ret_problem);

/* The rule's description, or its pattern if it has none. */
const char *accept_description(const Pxe__Variable *rule);

/* The host names that installed systems can use, as rules for
 * Profile.accepts. */

/* The entry of this name applies to {{hostname}} instead of a variable. */
#define HOST_NAME_RULE "_hostname"

/* RFC 1123 §2.1. Debian's installer, Anaconda and Agama stop at other names, and systemd alters them. */
#define HOST_NAME_NOT_DNS "*[!A-Za-z0-9.-]*|*[.-]|*[.-].*|*.-*"
#define HOST_NAME_DNS                                                                              \
	"!(" HOST_NAME_NOT_DNS ") letters, digits and '-', with a letter or digit at each end"
#define HOST_NAME_NOT_NUMERIC                                                                      \
	"!(" HOST_NAME_NOT_DNS "|+([0-9])|+([0-9]).*) letters, digits and '-', with a letter or "  \
	"digit at each end, and not only digits"
#define HOST_NAME_WINDOWS                                                                          \
	"!(*[!A-Za-z0-9_-]*|????????????????*|+([0-9])) at most 15 letters, digits and '-', and "  \
	"not only digits"

#endif
