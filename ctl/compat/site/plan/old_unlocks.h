/* ctl/compat/site/plan/old_unlocks.h: the changes of locks that the text of a site file shows. Pure.
 *
 * The node's review says which locks are lost. These lines are printed only if it names none, as with an
 * older node. They also decide whether a script needs --yes, so they must stay as they were released. */
#ifndef CTL_COMPAT_SITE_PLAN_OLD_UNLOCKS_H
#define CTL_COMPAT_SITE_PLAN_OLD_UNLOCKS_H

#include "ctl/site/plan/site_plan.h"

/* `old` had the name or the machine of `next`, and may be NULL. Returns true if it has added a line. */
bool old_unlocks_add_host(const struct site_have *have, const Pxe__Host *old, const Pxe__Host *next,
	struct strbuf *risks);
/* `old` is locked. `next` is NULL if the group is removed. */
void old_unlocks_add_group(const Pxe__Group *old, const Pxe__Group *next, struct strbuf *risks);

#endif
