/* store/plan/plan_set.h: the changes of a request as a command for the model. Pure. */
#ifndef STORE_PLAN_PLAN_SET_H
#define STORE_PLAN_PLAN_SET_H

#include "proto/msg/admin.pb-c.h"

/* Changes that are applied together, as one command. */
struct plan_set {
	Pxe__Command command, *commands[1];
	Pxe__ChangeSet body;
	Pxe__ChangeSet__Part **list, *parts;
};

/* The result borrows from the request, which has at least one command. */
struct plan_set *plan_set_new(const Pxe__Changes *request);
/* NULL is allowed. */
void plan_set_free(struct plan_set *set);

#endif
