/* proto/rule/variable/variable_need.h: does a template fail without a variable? Pure. */
#ifndef PROTO_RULE_VARIABLE_NEED_H
#define PROTO_RULE_VARIABLE_NEED_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

/* The other variables, which decide what sections are rendered. */
struct variable_scope {
	const Pxe__Profile *profile; /* gives values; may be NULL */
	bool (*is_set)(const void *ctx, const char *name);
	const void *ctx;
};

/* Is {{vars.NAME}} reached when `text` is rendered without it? Not if it stands only in its own
 * section, or in another that is left out. */
bool variable_need(const char *text, const char *name, const struct variable_scope *scope);
/* Calls `visit` for each {{vars.NAME}} that is reached, in one pass over `text`. */
void variable_need_each(const char *text, const struct variable_scope *scope,
	void (*visit)(void *ctx, const char *name), void *ctx);

#endif
