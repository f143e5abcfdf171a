/* proto/msg/msg_variable.h: queries on a record's list of variables. Pure. */
#ifndef PROTO_MSG_MSG_VARIABLE_H
#define PROTO_MSG_MSG_VARIABLE_H

#include "proto/msg/records.pb-c.h"

#include <string.h>

/* Returns NULL if the list has no variable of that name. */
static inline const char *msg_variable_value(
	Pxe__Variable *const *vars, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(vars[i]->name, name) == 0)
			return vars[i]->value;
	return NULL;
}

#endif
