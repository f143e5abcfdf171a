#include "ctl/import/source/old_ways.h"

#include "proto/base/hash.h"

#include <inttypes.h>
#include <string.h>

#define DEPTH_MAX 16 /* of classes that are made of others */

static bool is_of_field(const struct old_cond *cond)
{
	return cond->test == OLD_SENT || cond->test == OLD_IS || cond->test == OLD_CONTAINS;
}

/* Of one field, or both of subnets: a group matches any of several such. That a machine names some
 * architecture is told by another key than which one. */
static bool is_alike(const struct old_cond *one, const struct old_cond *other)
{
	if (one->test == OLD_INSIDE && other->test == OLD_INSIDE)
		return (one->scope->level == OLD_POOL) == (other->scope->level == OLD_POOL);
	return is_of_field(one) && is_of_field(other) && one->field.code == other->field.code &&
	       one->field.part == other->field.part &&
	       (one->field.code != 93 || (one->test == OLD_SENT) == (other->test == OLD_SENT));
}

static bool is_term(const struct old_cond *cond)
{
	const struct old_cond *at = NULL;

	if (cond->test != OLD_ANY)
		return cond->test != OLD_ALL && cond->test != OLD_NOT && cond->test != OLD_IN_CLASS;
	while ((at = old_next(cond, at)) != NULL)
		if (!is_alike(at, cond->first))
			return false;
	return cond->first != NULL;
}

/* ---- ways */

static struct old_ways everybody(struct old *old)
{
	struct old_ways ways = {.way = import_alloc(old->im, sizeof *ways.way), .count = 1};

	return ways;
}

static struct old_ways one_term(struct old *old, const struct old_cond *cond, bool is_not)
{
	struct old_ways ways = everybody(old);

	ways.way[0].term[0] = (struct old_term){.cond = cond, .is_not = is_not};
	ways.way[0].count = 1;
	return ways;
}

static uint64_t hash_cond(uint64_t hash, const struct old_cond *cond);

static bool is_same(const struct old_term *one, const struct old_term *other)
{
	return one->is_not == other->is_not && one->cond->test == other->cond->test &&
	       hash_cond(0, one->cond) == hash_cond(0, other->cond);
}

/* Two ways that differ in one term are one with "this or that" there, if these are alike. */
static bool join(struct old *old, struct old_way *way, const struct old_way *other)
{
	const struct old_cond *at = NULL;
	struct old_cond *any = NULL;
	size_t differs = way->count;

	for (size_t i = 0; i < way->count && way->count == other->count; i++) {
		if (is_same(&way->term[i], &other->term[i]))
			continue;
		if (differs < way->count || way->term[i].is_not || other->term[i].is_not ||
			!is_alike(old_next(way->term[i].cond, NULL),
				old_next(other->term[i].cond, NULL)))
			return false;
		differs = i;
	}
	if (way->count != other->count || differs == way->count)
		return way->count == other->count;
	struct old_term *term = &way->term[differs];
	if (term->is_own)
		any = (struct old_cond *)(uintptr_t)term->cond;
	while (!term->is_own && (at = old_next(term->cond, at)) != NULL)
		old_also(old, &any, (struct old_cond *)(uintptr_t)at);
	while ((at = old_next(other->term[differs].cond, at)) != NULL)
		old_also(old, &any, (struct old_cond *)(uintptr_t)at);
	*term = (struct old_term){.cond = any, .is_own = true};
	return true;
}

/* Only the first may have terms of its own. */
static struct old_ways sum(struct old *old, struct old_ways one, struct old_ways other)
{
	struct old_ways both = one;

	both.is_cut |= other.is_cut;
	for (size_t i = 0; i < other.count; i++) {
		size_t at = 0;

		while (at < both.count && !join(old, &both.way[at], &other.way[i]))
			at++;
		if (at < both.count)
			continue;
		if (both.count == OLD_WAYS_MAX) {
			both.is_cut = true;
			break;
		}
		struct old_way *more = import_alloc(old->im, (both.count + 1) * sizeof *more);
		if (both.count > 0)
			memcpy(more, both.way, both.count * sizeof *more);
		more[both.count++] = other.way[i];
		both.way = more;
	}
	return both;
}

static struct old_ways product(struct old *old, struct old_ways one, struct old_ways other)
{
	struct old_ways both = {.is_cut = one.is_cut || other.is_cut};

	size_t most = one.count * other.count;
	both.way = import_alloc(
		old->im, (most < OLD_WAYS_MAX ? most : OLD_WAYS_MAX) * sizeof *both.way);
	for (size_t i = 0; i < one.count * other.count; i++) {
		struct old_way way = one.way[i / other.count];
		const struct old_way *more = &other.way[i % other.count];

		if (both.count == OLD_WAYS_MAX || way.count + more->count > OLD_TERMS_MAX) {
			both.is_cut = true;
			continue;
		}
		memcpy(way.term + way.count, more->term, more->count * sizeof more->term[0]);
		way.count += more->count;
		for (size_t term = 0; term < way.count; term++) /* others have it, too */
			way.term[term].is_own = false;
		both.way[both.count++] = way;
	}
	return both;
}

static struct old_ways expand(
	struct old *old, const struct old_cond *cond, bool is_not, unsigned depth);

static struct old_ways expand_class(
	struct old *old, const struct old_cond *cond, bool is_not, unsigned depth)
{
	const struct old_scope *class = old_class(old, cond->text);
	struct old_ways ways = one_term(old, cond, is_not), matched;

	if (class == NULL || class->when == NULL || depth == DEPTH_MAX || *old->left == 0)
		return ways;
	--*old->left;
	matched = expand(old, class->when, is_not, depth + 1);
	if (!class->is_given)
		return matched;
	return is_not ? product(old, matched, ways) : sum(old, matched, ways);
}

static struct old_ways expand(
	struct old *old, const struct old_cond *cond, bool is_not, unsigned depth)
{
	struct old_ways nobody = {.count = 0}, ways;
	bool all;

	if (cond == NULL)
		return is_not ? nobody : everybody(old);
	if (is_term(cond))
		return one_term(old, cond, is_not);
	if (cond->test == OLD_NOT)
		return expand(old, cond->first, !is_not, depth);
	if (cond->test == OLD_IN_CLASS)
		return expand_class(old, cond, is_not, depth);
	all = (cond->test == OLD_ALL) != is_not;
	ways = all ? everybody(old) : nobody;
	for (const struct old_cond *at = cond->first; at != NULL && !ways.is_cut; at = at->next) {
		struct old_ways part = expand(old, at, is_not, depth);

		ways = all ? product(old, ways, part) : sum(old, ways, part);
	}
	return ways;
}

struct old_ways old_ways_of(struct old *old, const struct old_cond *cond)
{
	*old->left = OLD_CLASSES_MAX;
	return expand(old, cond, false, 0);
}

bool old_ways_are_none(const struct old_ways *ways)
{
	return ways->count == 0 && !ways->is_cut;
}

bool old_ways_are_all(const struct old_ways *ways)
{
	for (size_t i = 0; i < ways->count; i++)
		if (ways->way[i].count == 0)
			return true;
	return false;
}

/* ---- such a machine */

/* The bytes over what it sends already. */
void old_asker_meet(struct old_asker *asker, const struct old_cond *cond)
{
	uint8_t data[UINT8_MAX];
	size_t size = 0, end = cond->test == OLD_SENT ? 2 : cond->offset + cond->size;

	memset(data, 'x', sizeof data);
	if (cond->field.code == 0) {
		if (end <= sizeof asker->mac && cond->size > 0)
			memcpy(asker->mac + cond->offset, cond->data, cond->size);
		return;
	}
	if (end + 2 > sizeof data)
		return;
	for (size_t at = 0; at + 2 <= asker->bytes; at += 2u + asker->options[at + 1]) {
		if (asker->options[at] == cond->field.code) {
			size = asker->options[at + 1];
			memcpy(data, asker->options + at + 2, size);
		}
	}
	if (cond->field.part != 0) { /* among others of its option, last */
		if (size + 2 + end > sizeof data)
			return;
		data[size] = cond->field.part;
		data[size + 1] = (uint8_t)end;
		if (cond->size > 0)
			memcpy(data + size + 2 + cond->offset, cond->data, cond->size);
		size += 2 + end;
	} else {
		if (cond->size > 0)
			memcpy(data + cond->offset, cond->data, cond->size);
		size = cond->is_begin && size > end ? size : end;
	}
	old_asker_send(asker, cond->field.code, data, size);
}

static void fit_term(const struct old *old, const struct old_cond *cond, struct old_asker *asker)
{
	if (cond->test == OLD_ANY)
		cond = cond->first;
	if (is_of_field(cond)) {
		if (!old_holds(old, asker, cond))
			old_asker_meet(asker, cond);
	} else if (cond->test == OLD_KNOWN) {
		asker->is_known = true;
	} else if (cond->test == OLD_IN_CLASS && asker->class_count < OLD_ASKER_CLASSES) {
		asker->classes[asker->class_count++] = cond->text;
		asker->is_known |=
			old_class(old, cond->text) != NULL && old_class(old, cond->text)->is_given;
	}
}

bool old_way_fit(const struct old *old, const struct old_way *way, struct old_asker *asker)
{
	for (size_t i = 0; i < way->count; i++)
		if (!way->term[i].is_not)
			fit_term(old, way->term[i].cond, asker);
	for (size_t i = 0; i < way->count; i++)
		if (old_holds(old, asker, way->term[i].cond) == way->term[i].is_not)
			return false;
	return true;
}

/* ---- keys */

static uint64_t hash_cond(uint64_t hash, const struct old_cond *cond)
{
	const uint64_t numbers[] = {(uint64_t)cond->test, cond->field.code, cond->field.part,
		cond->offset, cond->size, cond->is_begin, cond->ignores_case,
		(uintptr_t)cond->scope};

	hash = hash_fnv64(hash, numbers, sizeof numbers);
	hash = hash_fnv64(hash, cond->data, cond->size);
	if (cond->text != NULL)
		hash = hash_fnv64(hash, cond->text, strlen(cond->text) + 1);
	for (const struct old_cond *at = cond->first; at != NULL; at = at->next)
		hash = hash_cond(hash, at);
	return hash_fnv64(hash, "", 1); /* its end */
}

const char *old_cond_key(struct old *old, const struct old_cond *cond)
{
	return import_text(
		old->im, "%016" PRIx64, cond == NULL ? 0 : hash_cond(HASH_FNV64_START, cond));
}
