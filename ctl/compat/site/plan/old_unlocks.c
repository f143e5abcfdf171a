#include "ctl/compat/site/plan/old_unlocks.h"

#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_host.h"

/* Returns a locked group that `old` names and `next` does not, or NULL. */
static const char *group_left(
	const struct site_have *have, const Pxe__Host *old, const Pxe__Host *next)
{
	for (size_t i = 0; i < old->n_groups; i++) {
		const Pxe__Group *group =
			(const void *)site_plan_find(have, KIND(GROUP), old->groups[i]);

		if (group != NULL && group->locked && !msg_host_names_group(next, group->name))
			return group->name;
	}
	return NULL;
}

bool old_unlocks_add_host(const struct site_have *have, const Pxe__Host *old, const Pxe__Host *next,
	struct strbuf *risks)
{
	const char *group = old != NULL && !next->locked ? group_left(have, old, next) : NULL;

	if (old != NULL && old->locked && !next->locked)
		strbuf_printf(risks, "host %s will be unlocked\n", next->name);
	else if (group != NULL)
		strbuf_printf(risks, "host %s will leave the locked group %s\n", next->name, group);
	else
		return false;
	return true;
}

void old_unlocks_add_group(const Pxe__Group *old, const Pxe__Group *next, struct strbuf *risks)
{
	if (next == NULL || !next->locked)
		strbuf_printf(risks, "group %s will be %s\n", old->name,
			next == NULL ? "removed, and its lock with it" : "unlocked");
	else if (old->match != NULL &&
		 (next->match == NULL || !msg_equal(&old->match->base, &next->match->base)))
		strbuf_printf(risks,
			"the match of the locked group %s will change, which unlocks the "
			"machines that it no longer selects\n",
			old->name);
}
