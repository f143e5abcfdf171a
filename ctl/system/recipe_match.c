#include "ctl/system/recipe_match.h"

#include "proto/base/array.h"

#include <string.h>

/* A recipe whose conditions hold in a folder. */
struct hit {
	const struct recipe *recipe;
	const char *folder;
	size_t depth, conditions;
};

struct search {
	struct medium *medium;
	const struct recipe *recipe; /* that is being tried */
	const char *last_folder;     /* that it was tried in */
	struct hit *hits;
	size_t count;
};

static bool holds(const struct recipe *recipe, struct medium *medium, const char *folder)
{
	const char *text;

	for (size_t i = 0; i < recipe->has.count; i++)
		if (medium_find(medium, folder, recipe->has.text[i]) == NULL)
			return false;
	for (size_t i = 0; i < recipe->lacks.count; i++)
		if (medium_find(medium, folder, recipe->lacks.text[i]) != NULL)
			return false;
	if (recipe->contains_file == NULL ||
		(recipe->contains_is_optional &&
			medium_find(medium, folder, recipe->contains_file) == NULL))
		return true;
	text = medium_text(medium, folder, recipe->contains_file);
	return text != NULL && strstr(text, recipe->contains_text) != NULL;
}

static void try_folder(void *ctx, const char *folder)
{
	struct search *search = ctx;
	const struct recipe *recipe = search->recipe;
	struct hit hit = {.recipe = recipe};

	if (search->last_folder != NULL && strcmp(search->last_folder, folder) == 0)
		return;
	search->last_folder = hit.folder =
		arena_copy(&search->medium->arena, folder, strlen(folder));
	if (!holds(recipe, search->medium, folder))
		return;
	hit.conditions = recipe->has.count + recipe->lacks.count + (recipe->contains_file != NULL);
	for (const char *c = folder; *c != '\0'; c++)
		hit.depth += *c == '/';
	ARRAY_PUSH(search->hits, search->count, hit);
}

/* By folder, and within a folder the best first. */
static int by_folder(const void *a, const void *b)
{
	const struct hit *one = a, *other = b;
	int order = strcmp(one->folder, other->folder);

	if (order != 0)
		return order;
	if (one->conditions != other->conditions)
		return one->conditions > other->conditions ? -1 : 1;
	return strcmp(one->recipe->name, other->recipe->name);
}

/* Keeps the hits that have the most conditions of their folder, and the name `word`. */
static void keep_winners(struct search *search, const char *word)
{
	struct hit best = {.folder = NULL};
	size_t kept = 0;

	ARRAY_SORT(search->hits, search->count, by_folder);
	for (size_t i = 0; i < search->count; i++) {
		const struct hit hit = search->hits[i];
		const struct recipe_release *release;
		if (best.folder == NULL || strcmp(best.folder, hit.folder) != 0)
			best = hit;
		if (hit.conditions == best.conditions &&
			(word == NULL || recipe_is_named(hit.recipe, word, &release)))
			search->hits[kept++] = hit;
	}
	search->count = kept;
}

static const char *release_of(struct medium *medium, const struct hit *hit)
{
	const char *release = medium_value(medium, hit->folder, &hit->recipe->release);

	return release != NULL ? release : "";
}

/* Lower is better. An image may hold several releases, or a tie that the recipe's own name
 * settles. */
static int misfit(struct medium *medium, const struct hit *hit, const char *word)
{
	const struct recipe_release *named;
	const char *release;

	if (word == NULL || strcmp(hit->recipe->name, word) == 0)
		return 0;
	if (!recipe_is_named(hit->recipe, word, &named) || named == NULL)
		return 1;
	release = release_of(medium, hit);
	return recipe_release_of(hit->recipe, release) == named ? 0 : release[0] == '\0' ? 1 : 2;
}

/* Negative if `one` is the better hit, 0 if neither is. */
static int compare(
	struct medium *medium, const struct hit *one, const struct hit *other, const char *word)
{
	int order = misfit(medium, one, word) - misfit(medium, other, word);

	if (order != 0)
		return order;
	if (one->depth != other->depth)
		return one->depth < other->depth ? -1 : 1;
	if (one->conditions != other->conditions)
		return one->conditions > other->conditions ? -1 : 1;
	return 0;
}

static struct recipe_match choose(const struct search *search, const char *word)
{
	const struct hit *best = &search->hits[0];
	struct recipe_match match;

	for (size_t i = 1; i < search->count; i++)
		if (compare(search->medium, &search->hits[i], best, word) < 0)
			best = &search->hits[i];
	match = (struct recipe_match){.recipe = best->recipe,
		.folder = best->folder,
		.release = release_of(search->medium, best)};
	for (size_t i = 0; i < search->count; i++) {
		const struct hit *hit = &search->hits[i];
		if (compare(search->medium, hit, best, word) != 0)
			continue;
		if (hit->recipe != best->recipe)
			match.tied = hit->recipe;
		else if (strcmp(hit->folder, best->folder) != 0)
			match.other_folder = hit->folder;
	}
	return match;
}

struct recipe_match recipe_match(
	const struct recipe_set *set, struct medium *medium, const char *word)
{
	struct recipe_match match = {.folder = "", .release = ""};
	struct search search = {.medium = medium};

	for (size_t i = 0; i < set->count; i++) {
		search.recipe = set->recipes[i];
		search.last_folder = NULL;
		medium_each_folder(medium, search.recipe->has.text[0], try_folder, &search);
	}
	bool is_certain = medium->error[0] == '\0';
	keep_winners(&search, word);
	if (search.count > 0)
		match = choose(&search, word);
	match.is_certain = is_certain;
	free(search.hits);
	return match;
}

char *recipe_match_text(const struct recipe_match *match, char ret_text[RECIPE_MATCH_TEXT_BYTES])
{
	snprintf(ret_text, RECIPE_MATCH_TEXT_BYTES, "%.200s%s%.60s (recipe %.100s)",
		match->recipe->title, match->release[0] != '\0' ? ", release " : "", match->release,
		match->recipe->name);
	return ret_text;
}
