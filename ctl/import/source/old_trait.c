/* The traits that a configuration tells machines apart by.
 *
 * Each way to meet a condition gives one trait: its terms without those about the kind or the
 * subnet, and without the negated ones. Each negated term gives another trait, of the machines that
 * the condition excludes. */
#include "ctl/import/source/old_client.h"

#include "proto/base/array.h"

#include <stdlib.h>
#include <string.h>

#define PAIRED_MAX       24 /* traits of which all pairs are formed */
#define ALTERNATIVES_MAX 64 /* of one term, that become traits of their own */

struct finder {
	struct old *old;
	struct old_traits traits;
	bool splits;     /* alternatives become traits of their own */
	bool has_guards; /* a pool has values, so it matters which pool admits a client */
	struct old_trait origin;
};

static const struct old_cond *cond_of(struct old *old, const struct old_way *way)
{
	struct old_cond *cond = NULL;

	for (size_t i = 0; i < way->count; i++)
		cond = old_all(old, cond, old_copy(old, way->term[i].cond));
	return cond;
}

static void add_trait(
	struct finder *finder, const struct old_way *way, const struct old_cond *whole)
{
	struct old *old = finder->old;
	struct old_traits *traits = &finder->traits;
	const struct old_cond *when = cond_of(old, way);
	const char *kind = finder->splits ? "old trait" : "old boot trait";
	const char *key = old_cond_key(old, when);

	if (import_recall(old->im, kind, key) != NULL)
		return;
	if (traits->count == OLD_TRAITS_MAX) {
		traits->is_cut = true;
		return;
	}
	import_remember(old->im, kind, key, old);
	ARRAY_PUSH(traits->trait, traits->count,
		(struct old_trait){.way = *way,
			.when = when,
			.whole = whole != NULL ? whole : when,
			.scope = finder->origin.scope,
			.at = finder->origin.at});
}

static void add_way(struct finder *finder, const struct old_way *way, const struct old_cond *whole)
{
	bool is_split = false;

	for (size_t i = 0; i < way->count && finder->splits; i++) {
		const struct old_cond *any = way->term[i].cond, *at = NULL;
		struct old_way one = *way;

		for (size_t count = 0; any->test == OLD_ANY && count < ALTERNATIVES_MAX &&
				       (at = old_next(any, at)) != NULL;
			count++) {
			one.term[i].cond = at;
			add_trait(finder, &one, NULL);
			is_split = true;
		}
	}
	if (!is_split)
		add_trait(finder, way, whole);
}

static struct old_way with_term(const struct old_way *way, const struct old_cond *cond)
{
	struct old_way more = *way;

	if (more.count < OLD_TERMS_MAX)
		more.term[more.count++] = (struct old_term){.cond = cond};
	return more;
}

/* The alternatives of a term that are about the machine; NULL: none is. */
static const struct old_cond *machine_part(struct old *old, const struct old_cond *term)
{
	const struct old_cond *at = NULL;
	struct old_cond *rest = NULL;
	bool is_whole = true;

	if (old_next(term, NULL) == NULL || old_next(term, NULL)->test == OLD_INSIDE)
		return NULL;
	while (is_whole && (at = old_next(term, at)) != NULL)
		is_whole = !old_kind_is_test(old, at);
	if (is_whole)
		return term;
	for (at = old_next(term, NULL); at != NULL; at = old_next(term, at))
		if (!old_kind_is_test(old, at))
			old_also(old, &rest, (struct old_cond *)(uintptr_t)at);
	return rest;
}

bool old_is_empty_class(const struct old *old, const struct old_cond *term)
{
	const struct old_scope *class =
		term->test == OLD_IN_CLASS ? old_class(old, term->text) : NULL;

	return term->test == OLD_IN_CLASS && (class == NULL || !class->is_given);
}

static void add_traits_of_way(
	struct finder *finder, const struct old_way *way, const struct old_cond *whole)
{
	const struct old_cond *part[OLD_TERMS_MAX];
	struct old_way base = {.count = 0};

	for (size_t i = 0; i < way->count; i++) {
		part[i] = machine_part(finder->old, way->term[i].cond);
		if (!way->term[i].is_not && part[i] == way->term[i].cond) {
			base = with_term(&base, part[i]);
			part[i] = NULL;
		}
	}
	add_way(finder, &base, base.count == way->count ? whole : NULL);
	for (size_t i = 0; i < way->count; i++) {
		/* That a client identifier does not hide the hardware address is reported anyway. */
		if (part[i] == NULL || old_is_empty_class(finder->old, part[i]) ||
			(part[i]->test == OLD_SENT && part[i]->field.code == 61))
			continue;
		struct old_way more = with_term(&base, part[i]);
		add_way(finder, &more, NULL);
	}
}

static bool is_matchable(struct old *old, const struct old_ways *ways)
{
	for (const struct old_way *way = ways->way; way != NULL && way < ways->way + ways->count;
		way++)
		for (size_t i = 0; i < way->count; i++)
			if (way->term[i].is_not ||
				machine_part(old, way->term[i].cond) != way->term[i].cond)
				return false;
	return true;
}

static void add_traits(struct finder *finder, const struct old_scope *scope, struct import_at at,
	const struct old_cond *cond)
{
	if (cond == NULL || finder->traits.is_cut)
		return;
	struct old_ways ways = old_ways_of(finder->old, cond);
	const struct old_cond *whole = is_matchable(finder->old, &ways) ? cond : NULL;

	finder->origin = (struct old_trait){.scope = scope, .at = at};
	for (size_t i = 0; i < ways.count; i++)
		add_traits_of_way(finder, &ways.way[i], whole);
}

static void add_traits_of_scope(struct finder *finder, const struct old_scope *scope)
{
	bool is_for_addresses = scope->level == OLD_NETWORK || scope->level == OLD_SUBNET ||
				scope->level == OLD_POOL;

	if (scope->level == OLD_HOST ||
		(scope->level == OLD_GROUP && scope->given == NULL && !scope->has_subnets))
		return;
	for (const struct old_value *at = scope->first; at != NULL; at = at->next) {
		if (!finder->splits && !old_decides_boot(at))
			continue;
		add_traits(finder, scope, at->at, old_whole(finder->old, scope, at->when));
		finder->has_guards |= scope->level == OLD_POOL;
	}
	if (is_for_addresses && finder->splits)
		add_traits(finder, scope, scope->at, scope->when);
}

static bool names_hosts(const struct old_way *way)
{
	for (size_t i = 0; i < way->count; i++)
		if (way->term[i].cond->test == OLD_IN_CLASS)
			return true;
	return false;
}

/* Classes that hosts name are not paired: each host is queried anyway. */
static void add_pairs(struct finder *finder)
{
	size_t count = finder->traits.count;

	for (size_t i = 1; i < count && count <= PAIRED_MAX; i++) {
		for (size_t j = 1; j < i; j++) {
			const struct old_trait one = finder->traits.trait[j];
			const struct old_trait other = finder->traits.trait[i];
			struct old_way both = one.way;

			if (names_hosts(&one.way) || names_hosts(&other.way))
				continue;
			for (size_t k = 0; k < other.way.count; k++)
				both = with_term(&both, other.way.term[k].cond);
			finder->origin = other;
			add_trait(finder, &both, NULL);
		}
	}
}

/* Stable, so that traits with as many terms stay in the order of the files. */
static void sort_by_terms(struct old_traits *traits)
{
	for (size_t i = 1; i < traits->count; i++) {
		const struct old_trait trait = traits->trait[i];
		size_t at = i;

		for (; at > 0 && traits->trait[at - 1].way.count > trait.way.count; at--)
			traits->trait[at] = traits->trait[at - 1];
		traits->trait[at] = trait;
	}
}

static struct old_traits find_traits(struct old *old, bool splits)
{
	struct finder finder = {.old = old, .splits = splits, .origin = {.scope = old->global}};
	const struct old_way none = {.count = 0};

	add_trait(&finder, &none, NULL);
	for (size_t level = 0; level < OLD_LEVELS; level++)
		for (const struct old_scope *at = old->first[level]; at != NULL; at = at->next)
			add_traits_of_scope(&finder, at);
	for (const struct old_scope *at = old->first[OLD_POOL]; at != NULL && finder.has_guards;
		at = at->next)
		add_traits(&finder, at, at->at, at->when);
	if (!splits)
		add_pairs(&finder);
	sort_by_terms(&finder.traits);
	/* The result lives as long as the import. */
	struct old_traits traits = finder.traits;
	size_t bytes = traits.count * sizeof *traits.trait;
	traits.trait = memcpy(import_alloc(old->im, bytes), finder.traits.trait, bytes);
	free(finder.traits.trait);
	return traits;
}

struct old_traits old_traits_of_boot(struct old *old)
{
	return find_traits(old, false);
}

struct old_traits old_traits_of_all(struct old *old)
{
	struct old_traits *traits = import_get(old->im, "old traits", "", sizeof *traits);

	if (traits->count == 0)
		*traits = find_traits(old, true);
	return *traits;
}
