/* ctl/system/recipe_yaml.h: typed access to the nodes of a recipe.yaml. Pure.
 *
 * The error is sticky: the first one is kept, and every function returns something harmless after
 * it. `map` may be NULL everywhere, and then has no keys. */
#ifndef CTL_SYSTEM_RECIPE_YAML_H
#define CTL_SYSTEM_RECIPE_YAML_H

#include "ctl/system/recipe.h"

struct recipe_yaml {
	struct yaml_tree *tree;
	char error[RECIPE_ERROR_BYTES]; /* "": none so far */
};

/* Records "FILE:LINE: ..." for the place of `node`. */
void recipe_yaml_fail(struct recipe_yaml *yaml, const struct yaml_node *node, const char *format,
	...) __attribute__((format(printf, 3, 4)));

/* `node` if it is a map with no other keys than `keys` (NULL-terminated; NULL: any). Otherwise
 * NULL, and an error unless the node is NULL or empty. */
const struct yaml_node *recipe_yaml_map(
	struct recipe_yaml *yaml, const struct yaml_node *node, const char *const *keys);

/* The text of `node`; "" and an error if it is a list or a map. */
const char *recipe_yaml_scalar(struct recipe_yaml *yaml, const struct yaml_node *node);
/* The text under `key`; NULL if it is absent. */
const char *recipe_yaml_text(
	struct recipe_yaml *yaml, const struct yaml_node *map, const char *key);
/* The same, but an absent or empty text is an error, and the result is then "". */
const char *recipe_yaml_need(
	struct recipe_yaml *yaml, const struct yaml_node *map, const char *key);
/* The index in `words` (NULL-terminated) of the text under `key`; 0 if it is absent. */
size_t recipe_yaml_choice(struct recipe_yaml *yaml, const struct yaml_node *map, const char *key,
	const char *const *words);
/* A list of texts; a single text counts as a list of one. */
struct recipe_texts recipe_yaml_texts(
	struct recipe_yaml *yaml, const struct yaml_node *map, const char *key);
/* A map of texts. */
struct recipe_pairs recipe_yaml_pairs(struct recipe_yaml *yaml, const struct yaml_node *node);

#endif
