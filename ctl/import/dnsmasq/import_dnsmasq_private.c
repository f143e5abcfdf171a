/* Tags that only one host has. Tools such as OpenStack Ironic give each machine such a tag, and write
 * its options for that tag. These values move from the global scope to the host, so that they need no
 * group, and a query for one machine does not read the values of all others.
 *
 * Scripts may name the group of a tag. A tag that no line combines with another condition therefore
 * keeps its values and becomes a group, unless the groups might exceed the cluster's limit.
 *
 * dnsmasq uses the last line that matches, while a host's value overrides all others. A value therefore
 * moves only if the host's settings can express its other tags and the later lines that override it. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"

#include "ctl/import/source/old_client.h"
#include "proto/base/array.h"
#include "proto/rule/field/rule.h"

#include <stdlib.h>

#define RIVALS_MAX 8

struct tag_owner {
	struct old_scope *host;
	size_t count;
	bool is_combined; /* a value for this tag has a further condition */
	bool is_group;
};

/* The later values for the same option, either of one host or of all clients. */
struct rivals {
	struct old_cond *unmatched; /* the clients that none of those in the global scope is for */
	size_t count;
	bool is_settled; /* The host has a later value without a condition. */
};

static void find_owners(struct old *old)
{
	for (struct old_scope *host = old->first[OLD_HOST]; host != NULL; host = host->next) {
		for (const struct old_names *at = host->given; at != NULL; at = at->next) {
			struct tag_owner *owner =
				import_get(old->im, "dnsmasq owner", at->name, sizeof *owner);

			owner->host = host;
			owner->count++;
		}
	}
}

static struct old_scope *owner_of(const struct old *old, const char *tag)
{
	const struct tag_owner *owner = import_recall(old->im, "dnsmasq owner", tag);

	return owner != NULL && owner->count == 1 && !owner->is_group &&
			       old_class(old, tag)->when == NULL
		       ? owner->host
		       : NULL;
}

/* NULL unless the term is a tag that only one host has. */
static struct tag_owner *private_tag(struct old *old, const struct old_cond *term)
{
	return term->test == OLD_IN_CLASS && owner_of(old, term->text) != NULL
		       ? import_get(old->im, "dnsmasq owner", term->text, sizeof(struct tag_owner))
		       : NULL;
}

static void mark_combined_tags(struct old *old, const struct old_cond *when)
{
	for (const struct old_cond *term = when->first; term != NULL; term = term->next) {
		struct tag_owner *owner = private_tag(old, term);

		if (owner != NULL)
			owner->is_combined = true;
	}
}

static void keep_groups(struct old *old)
{
	size_t conditions = 0;

	for (const struct old_value *at = old->global->first; at != NULL; at = at->next) {
		if (at->when == NULL)
			continue;
		if (import_is_new(old->im, "dnsmasq condition", old_cond_text(old, at->when)) &&
			++conditions > RULE_GROUPS_MAX)
			return;
		if (at->when->test == OLD_ALL)
			mark_combined_tags(old, at->when);
	}
	for (const struct old_value *at = old->global->first; at != NULL; at = at->next) {
		struct tag_owner *owner = at->when != NULL ? private_tag(old, at->when) : NULL;

		if (owner != NULL)
			owner->is_group = !owner->is_combined;
	}
}

/* Returns the only host that can meet the condition, or NULL. *ret_rest has the terms that the host's
 * tags do not already meet. */
static struct old_scope *split_condition(
	struct old *old, const struct old_cond *when, struct old_cond **ret_rest)
{
	const struct old_cond *first = when->test == OLD_ALL ? when->first : old_copy(old, when);
	struct old_scope *host = NULL;

	for (const struct old_cond *at = first; at != NULL && host == NULL; at = at->next)
		host = at->test == OLD_IN_CLASS ? owner_of(old, at->text) : NULL;
	*ret_rest = NULL;
	for (const struct old_cond *at = first; at != NULL && host != NULL; at = at->next)
		if (at->test != OLD_IN_CLASS || !old_is_given(host, at->text))
			*ret_rest = old_all(old, *ret_rest, old_copy(old, at));
	return host;
}

static struct rivals *rivals_of(struct old *old, const struct old_value *value, const void *host)
{
	return import_get(old->im, "dnsmasq rivals",
		import_text(old->im, "%p %d %d %u %u", host, (int)value->key,
			(int)value->option.space, value->option.enterprise, value->option.code),
		sizeof(struct rivals));
}

/* Sets the value's scope, which is NULL if a later line always overrides it. Called from the last value
 * to the first. */
static void choose_scope(struct old *old, struct old_value *value)
{
	struct old_cond *rest;
	const struct old_scope *host = split_condition(old, value->when, &rest);
	struct rivals *own = rivals_of(old, value, host);
	const struct rivals *common = rivals_of(old, value, NULL);

	if (own->is_settled) {
		value->scope = NULL;
		return;
	}
	rest = old_all(old, rest, common->unmatched);
	if (host != NULL && own->count == 0 && common->count <= RIVALS_MAX &&
		(rest == NULL || (old_decides_boot(value) && old_kind_decides(old, rest)))) {
		value->scope = host;
		value->when = rest;
		own->is_settled = rest == NULL;
	} else if (own->count++ < RIVALS_MAX) {
		own->unmatched =
			old_all(old, own->unmatched, old_not(old, old_copy(old, value->when)));
	}
}

/* Every query walks the list of classes. These have no values, and can still be found by name. */
static void unlist_private_classes(struct old *old)
{
	for (struct old_scope **at = &old->first[OLD_CLASS]; *at != old->last[OLD_CLASS];)
		if (owner_of(old, (*at)->name) != NULL)
			*at = (*at)->next;
		else
			at = &(*at)->next;
}

void dnsmasq_move_private_values(struct old *old)
{
	struct old_value **values = NULL;
	size_t count = 0;

	old_kind_find(old);
	find_owners(old);
	keep_groups(old);
	for (struct old_value *at = old->global->first; at != NULL; at = at->next)
		ARRAY_PUSH(values, count, at);
	for (size_t i = count; i-- > 0;)
		if (values[i]->when != NULL)
			choose_scope(old, values[i]);
	old->global->first = old->global->last = NULL;
	for (size_t i = 0; i < count; i++)
		if (values[i]->scope != NULL)
			old_append_value(
				(struct old_scope *)(uintptr_t)values[i]->scope, values[i]);
	free(values);
	unlist_private_classes(old);
}
