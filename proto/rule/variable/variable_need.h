/* proto/rule/variable/variable_need.h: the variables that a template needs. Pure. */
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

/* Calls `visit` for each {{vars.NAME}} that is reached, in one pass over `text`. */
void variable_need_each(const char *text, const struct variable_scope *scope,
	void (*visit)(void *ctx, const char *name), void *ctx);

#endif
