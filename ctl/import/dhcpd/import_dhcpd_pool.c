/* A host that is declared inside a pool inherits its settings, wherever its address comes from. Such
 * hosts are therefore put into a group that has a copy of the pool's values. */
#include "ctl/import/dhcpd/import_dhcpd.h"

#include "proto/base/text.h"

#include <string.h>

static struct old_scope **group_of(struct dhcpd *dd, const struct old_scope *pool)
{
	return import_get(dd->im, "dhcpd pool group", import_text(dd->im, "%p", (const void *)pool),
		sizeof(struct old_scope *));
}

struct old_scope *dhcpd_pool_group(
	struct dhcpd *dd, const struct old_scope *pool, struct old_scope *around)
{
	struct old_scope **group = group_of(dd, pool);

	if (*group == NULL)
		*group = old_scope(dd->old, OLD_GROUP, "", pool->at, around);
	return *group;
}

static const struct old_value *find_in_class(const struct old *old, const struct old_value *like)
{
	for (const struct old_scope *at = old->first[OLD_CLASS]; at != NULL; at = at->next)
		for (const struct old_value *value = at->first; value != NULL; value = value->next)
			if (old_is_about_same(value, like) && !old_says_same(value, like))
				return value;
	return NULL;
}

/* A group overrides classes. The pool does so too, unless the host's lease is from that very pool. */
static void check_classes(struct dhcpd *dd, const struct old_scope *group)
{
	const struct old_scope *host = dd->old->first[OLD_HOST];

	while (host != NULL && (host->range != NULL || !old_is_within(host, group)))
		host = host->next;
	for (const struct old_value *at = group->first; at != NULL && host != NULL; at = at->next) {
		const struct old_value *rival = find_in_class(dd->old, at);

		if (rival == NULL)
			continue;
		old_mark_unevaluated(dd->old, at->at,
			"whether a class overrides this for the pool's hosts depends on their leases");
		old_look(dd->old, dd->old->global, at->at,
			"the class of line %u overrode this for hosts such as %.100s while they leased "
			"from this pool; here the pool's value wins. Declare them outside the pool "
			"if they need the class's value",
			rival->at.line, host->name);
	}
}

void dhcpd_end_pools(struct dhcpd *dd)
{
	for (const struct old_scope *pool = dd->old->first[OLD_POOL]; pool != NULL;
		pool = pool->next) {
		struct old_scope *group = *group_of(dd, pool);

		if (group == NULL)
			continue;
		if (pool->range != NULL)
			group->name = import_text(dd->im, "pool-%s", TEXT_IP(pool->range->first));
		for (const struct old_value *at = pool->first; at != NULL; at = at->next)
			old_append_value(
				group, memcpy(import_alloc(dd->im, sizeof *at), at, sizeof *at));
		check_classes(dd, group);
	}
}
