#include "ctl/system/recipe_yaml.h"

#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"

#include <stdarg.h>
#include <string.h>

void recipe_yaml_fail(
	struct recipe_yaml *yaml, const struct yaml_node *node, const char *format, ...)
{
	va_list args;

	if (yaml->error[0] != '\0')
		return;
	struct strbuf error = strbuf_over(yaml->error, sizeof yaml->error);
	strbuf_printf(&error, "%.500s:%u: ", node->file, node->line);
	va_start(args, format);
	strbuf_vprintf(&error, format, args);
	va_end(args);
}

/* The index of the node's text in `words`; 0 and an error if it is not among them. */
static size_t find_word(struct recipe_yaml *yaml, const struct yaml_node *node, const char *what,
	const char *const *words)
{
	const char *text = recipe_yaml_scalar(yaml, node), *nearest;
	char all[400];
	struct strbuf list = strbuf_over(all, sizeof all);
	size_t count = 0;

	for (; words[count] != NULL; count++) {
		if (strcmp(words[count], text) == 0)
			return count;
		strbuf_item(&list, ", ", "%s", words[count]);
	}
	nearest = suggest_nearest(text, words, count);
	if (nearest != NULL)
		recipe_yaml_fail(
			yaml, node, "unknown %s '%.80s'; did you mean '%s'?", what, text, nearest);
	else
		recipe_yaml_fail(yaml, node, "unknown %s '%.80s'; use one of: %s", what, text, all);
	return 0;
}

static const char *key_of(const struct yaml_node *node)
{
	if (node->key == NULL && node->parent != NULL)
		node = node->parent;
	return node->key != NULL ? node->key->text : "a recipe";
}

const struct yaml_node *recipe_yaml_map(
	struct recipe_yaml *yaml, const struct yaml_node *node, const char *const *keys)
{
	if (node == NULL || yaml_tree_is_empty(node))
		return NULL;
	if (node->kind != YAML_MAP) {
		recipe_yaml_fail(yaml, node, "%s must be a map: {key: value, ...}", key_of(node));
		return NULL;
	}
	for (const struct yaml_node *at = node->first; at != NULL && keys != NULL; at = at->next)
		find_word(yaml, at->key, "key", keys);
	return node;
}

const char *recipe_yaml_scalar(struct recipe_yaml *yaml, const struct yaml_node *node)
{
	if (node->kind == YAML_TEXT)
		return node->text;
	recipe_yaml_fail(yaml, node, "%s must be a string; quote a string that begins with { or [",
		key_of(node));
	return "";
}

const char *recipe_yaml_text(struct recipe_yaml *yaml, const struct yaml_node *map, const char *key)
{
	const struct yaml_node *node = yaml_tree_get(map, key);

	return node == NULL || yaml_tree_is_empty(node) ? NULL : recipe_yaml_scalar(yaml, node);
}

const char *recipe_yaml_need(struct recipe_yaml *yaml, const struct yaml_node *map, const char *key)
{
	const char *text = recipe_yaml_text(yaml, map, key);

	if (text != NULL && text[0] != '\0')
		return text;
	if (map != NULL)
		recipe_yaml_fail(yaml, map, "%s needs the key '%s'", key_of(map), key);
	return "";
}

size_t recipe_yaml_choice(struct recipe_yaml *yaml, const struct yaml_node *map, const char *key,
	const char *const *words)
{
	const struct yaml_node *node = yaml_tree_get(map, key);

	return node == NULL ? 0 : find_word(yaml, node, "value", words);
}

struct recipe_texts recipe_yaml_texts(
	struct recipe_yaml *yaml, const struct yaml_node *map, const char *key)
{
	const struct yaml_node *node = yaml_tree_get(map, key);
	struct recipe_texts texts = {.count = 0};

	if (node == NULL || yaml_tree_is_empty(node))
		return texts;
	texts.text = yaml_tree_alloc(yaml->tree, (node->count + 1) * sizeof *texts.text);
	if (node->kind != YAML_LIST) {
		texts.text[texts.count++] = recipe_yaml_scalar(yaml, node);
		return texts;
	}
	for (const struct yaml_node *item = node->first; item != NULL; item = item->next)
		texts.text[texts.count++] = recipe_yaml_scalar(yaml, item);
	return texts;
}

struct recipe_pairs recipe_yaml_pairs(struct recipe_yaml *yaml, const struct yaml_node *node)
{
	const struct yaml_node *map = recipe_yaml_map(yaml, node, NULL);
	struct recipe_pairs pairs = {.count = 0};

	if (map == NULL)
		return pairs;
	pairs.pair = yaml_tree_alloc(yaml->tree, (map->count + 1) * sizeof *pairs.pair);
	for (const struct yaml_node *item = map->first; item != NULL; item = item->next) {
		pairs.pair[pairs.count++] =
			(struct recipe_pair){item->key->text, recipe_yaml_scalar(yaml, item)};
	}
	return pairs;
}
