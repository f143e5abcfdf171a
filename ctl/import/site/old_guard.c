/* Pools that are not for every client: their conditions as `only` and `except`. */
#include "ctl/import/site/old_site.h"

static void name_group(struct old_site *site, struct yaml_node *pool, const char *key,
	const struct old_cond *cond, struct import_at at)
{
	const struct old_scope *class =
		cond->test == OLD_IN_CLASS ? old_class(site->old, cond->text) : NULL;
	struct old_group *group =
		old_group_of(site, class != NULL ? class : site->old->global, cond, at);

	group->is_needed = true;
	for (size_t i = 0; i < group->count; i++)
		yaml_add(site->tree, pool, key, group->name[i]);
}

static void guard(struct old_site *site, struct yaml_node *pool, const struct old_cond *cond,
	bool is_not, struct import_at at);

/* Machines but for some, which no group can match: these are the pool's `except`. */
static bool guard_by_terms(struct old_site *site, struct yaml_node *pool,
	const struct old_cond *cond, struct import_at at)
{
	struct old_ways ways = old_ways_of(site->old, cond);
	struct old_cond *rest = NULL;
	size_t count = 0;

	for (size_t i = 0; ways.count == 1 && i < ways.way->count; i++) {
		const struct old_term *term = &ways.way->term[i];
		struct old_cond *copy = old_copy(site->old, term->cond);

		if (term->is_not && copy->test != OLD_KNOWN) {
			name_group(site, pool, "except", copy, at);
			count++;
		} else {
			rest = old_all(
				site->old, rest, term->is_not ? old_not(site->old, copy) : copy);
		}
	}
	if (count > 0 && rest != NULL)
		guard(site, pool, rest, false, at);
	return count > 0;
}

/* A pool admits any of the groups that it names, so several conditions become one group. */
static void guard_all(struct old_site *site, struct yaml_node *pool, const struct old_cond *cond,
	struct import_at at)
{
	struct old_cond *all = NULL;

	for (const struct old_cond *part = cond->first; part != NULL; part = part->next)
		if (part->test == OLD_NOT && part->first != NULL && part->first->test != OLD_KNOWN)
			guard(site, pool, part, false, at);
		else
			all = old_all(site->old, all, old_copy(site->old, part));
	if (all != NULL && all->test != OLD_ALL)
		guard(site, pool, all, false, at);
	else if (all != NULL && !guard_by_terms(site, pool, all, at))
		name_group(site, pool, "only", all, at);
}

/* "All but these, or those": no list of a pool says it. */
static bool is_or_not(const struct old_cond *any)
{
	for (const struct old_cond *at = any->first; at != NULL; at = at->next)
		if (at->test == OLD_NOT && at->first != NULL && at->first->test != OLD_KNOWN)
			return any->first != any->last;
	return false;
}

static void guard(struct old_site *site, struct yaml_node *pool, const struct old_cond *cond,
	bool is_not, struct import_at at)
{
	const char *key = is_not ? "except" : "only";
	bool is_list = cond->test == OLD_ANY && (is_not || !is_or_not(cond));
	const struct old_ways ways = old_ways_of(site->old, cond);

	if (old_ways_are_none(&ways) || old_ways_are_all(&ways))
		return;
	if (cond->test == OLD_NOT && cond->first != NULL && cond->first->test == OLD_KNOWN)
		yaml_add(site->tree, pool, key, "unknown");
	else if (cond->test == OLD_NOT && cond->first != NULL)
		guard(site, pool, cond->first, !is_not, at);
	else if (cond->test == OLD_KNOWN)
		yaml_add(site->tree, pool, key, "known");
	else if (is_list)
		for (const struct old_cond *part = cond->first; part != NULL; part = part->next)
			guard(site, pool, part, is_not, at);
	else if (cond->test == OLD_ALL && !is_not)
		guard_all(site, pool, cond, at);
	else if (is_not || cond->test == OLD_ANY || !guard_by_terms(site, pool, cond, at))
		name_group(site, pool, key, cond, at);
}

void old_group_guard(struct old_site *site, struct yaml_node *pool, const struct old_cond *when,
	struct import_at at)
{
	if (when != NULL)
		guard(site, pool, when, false, at);
}
