#include "ctl/system/recipe.h"

#include <string.h>

const char *recipe_tried_word(enum recipe_tried tried)
{
	static const char *const words[] = {"not", "answers", "start", "whole"};

	return words[tried];
}

static bool is_word_of(const struct recipe *recipe, const char *name, const char *word,
	const struct recipe_release **ret_release)
{
	size_t bytes = strlen(name);

	if (strncmp(word, name, bytes) != 0)
		return false;
	for (size_t i = 0; word[bytes] == '-' && i < recipe->release_count; i++) {
		if (strcmp(word + bytes + 1, recipe->releases[i].name) == 0) {
			*ret_release = &recipe->releases[i];
			return true;
		}
	}
	return word[bytes] == '\0';
}

bool recipe_is_named(
	const struct recipe *recipe, const char *word, const struct recipe_release **ret_release)
{
	*ret_release = NULL;
	for (size_t i = 0; i < recipe->names.count; i++)
		if (is_word_of(recipe, recipe->names.text[i], word, ret_release))
			return true;
	return is_word_of(recipe, recipe->name, word, ret_release);
}

const struct recipe_release *recipe_release_of(const struct recipe *recipe, const char *release)
{
	const struct recipe_release *best = NULL;

	for (size_t i = 0; i < recipe->release_count; i++) {
		const char *name = recipe->releases[i].name;
		size_t bytes = strlen(name);
		if (strncmp(release, name, bytes) == 0 &&
			(release[bytes] == '\0' || release[bytes] == '.') &&
			(best == NULL || bytes > strlen(best->name)))
			best = &recipe->releases[i];
	}
	return best;
}

const char *recipe_next_placeholder(const char *text, size_t *ret_name_bytes)
{
	for (const char *at = strstr(text, "@{"); at != NULL; at = strstr(at + 2, "@{")) {
		size_t bytes = strspn(at + 2, "abcdefghijklmnopqrstuvwxyz0123456789_");
		if (bytes > 0 && at[2 + bytes] == '}') {
			*ret_name_bytes = bytes;
			return at;
		}
	}
	return NULL;
}
