/* proto/rule/variable/variable_use.h: the set of variables that profiles use. Pure, but uses the heap. */
#ifndef PROTO_RULE_VARIABLE_USE_H
#define PROTO_RULE_VARIABLE_USE_H

#include "proto/base/text_set.h"
#include "proto/msg/records.pb-c.h"

#define VARIABLE_USE_HINT_BYTES 96

/* Adds the names in a template's text, which may be NULL. An invalid template has none. */
void variable_use_add_text(struct text_set *names, const char *text);
/* Adds those in the profile's texts, those for which it has a rule, and those that the nodes read
 * themselves when it installs. */
void variable_use_add_profile(struct text_set *names, const Pxe__Profile *profile);
/* Returns the name that `unused` is almost certainly a mistake for, such as "disk" for "disks", or NULL. */
const char *variable_use_near_miss(const struct text_set *names, const char *unused);
/* Returns " (did you mean NAME?)", or "" if no name is similar. */
const char *variable_use_hint(
	const struct text_set *names, const char *unused, char buffer[VARIABLE_USE_HINT_BYTES]);

#endif
