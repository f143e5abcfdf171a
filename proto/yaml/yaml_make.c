#include "proto/yaml/yaml_make.h"

#include "proto/base/strbuf.h"

#include <stdlib.h>
#include <string.h>

char *yaml_vformat(struct yaml_tree *tree, const char *format, va_list args)
{
	struct strbuf text = {0};

	strbuf_vprintf(&text, format, args);
	char *copy = yaml_tree_copy(tree, text.text, text.bytes);
	free(text.text);
	return copy;
}

char *yaml_format(struct yaml_tree *tree, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	char *text = yaml_vformat(tree, format, args);
	va_end(args);
	return text;
}

char *yaml_pairs(struct yaml_tree *tree, const void *data, size_t size)
{
	const unsigned char *bytes = data;
	char *text = yaml_tree_alloc(tree, 3 * size + 1);

	for (size_t i = 0; i < size; i++)
		snprintf(text + 3 * i, 4, "%02x%s", bytes[i], i + 1 < size ? ":" : "");
	return text;
}

struct yaml_node *yaml_child(const struct yaml_node *map, const char *key)
{
	for (struct yaml_node *node = map->first; node != NULL; node = node->next)
		if (node->key != NULL && strcmp(node->key->text, key) == 0)
			return node;
	return NULL;
}

/* The child by that key with that kind; another kind there is replaced. */
static struct yaml_node *child_of_kind(
	struct yaml_tree *tree, struct yaml_node *map, const char *key, enum yaml_kind kind)
{
	struct yaml_node *node = yaml_child(map, key);

	if (node == NULL) {
		node = yaml_tree_add(tree, map, kind);
		node->key = yaml_tree_key(tree, map, key);
	}
	if (node->kind != kind) {
		node->kind = kind;
		node->first = node->last = NULL;
		node->count = 0;
		node->text = NULL;
	}
	return node;
}

struct yaml_node *yaml_map(struct yaml_tree *tree, struct yaml_node *map, const char *key)
{
	return child_of_kind(tree, map, key, YAML_MAP);
}

struct yaml_node *yaml_list(struct yaml_tree *tree, struct yaml_node *map, const char *key)
{
	return child_of_kind(tree, map, key, YAML_LIST);
}

const char *yaml_get(const struct yaml_node *map, const char *key)
{
	const struct yaml_node *node = yaml_child(map, key);

	return node != NULL && node->kind == YAML_TEXT ? node->text : NULL;
}

void yaml_set(struct yaml_tree *tree, struct yaml_node *map, const char *key, const char *text)
{
	struct yaml_node *node = child_of_kind(tree, map, key, YAML_TEXT);

	node->text = yaml_tree_copy(tree, text, strlen(text));
	node->quoted = true;
}

void yaml_set_plain(
	struct yaml_tree *tree, struct yaml_node *map, const char *key, const char *text)
{
	yaml_set(tree, map, key, text);
	yaml_child(map, key)->quoted = false;
}

static bool has_text(const struct yaml_node *map, const char *key, const char *text)
{
	const struct yaml_node *list = yaml_child(map, key);

	for (const struct yaml_node *node = list == NULL ? NULL : list->first; node != NULL;
		node = node->next)
		if (node->kind == YAML_TEXT && strcmp(node->text, text) == 0)
			return true;
	return false;
}

void yaml_add(struct yaml_tree *tree, struct yaml_node *map, const char *key, const char *text)
{
	struct yaml_node *list = yaml_list(tree, map, key);

	if (has_text(map, key, text))
		return;
	struct yaml_node *node = yaml_tree_add(tree, list, YAML_TEXT);
	node->text = yaml_tree_copy(tree, text, strlen(text));
	node->quoted = true;
}

/* Adds a copy of `from`, with all that is below it, at the end of `to`. */
static void add_copy(struct yaml_tree *tree, struct yaml_node *to, const struct yaml_node *from)
{
	struct yaml_node *copy = yaml_tree_add(tree, to, from->kind);

	copy->key = from->key;
	copy->text = from->text;
	copy->quoted = from->quoted;
	for (const struct yaml_node *child = from->first; child != NULL; child = child->next)
		add_copy(tree, copy, child);
}

void yaml_inherit(struct yaml_tree *tree, struct yaml_node *to, const struct yaml_node *from)
{
	for (const struct yaml_node *child = from->first; child != NULL; child = child->next) {
		struct yaml_node *own = yaml_child(to, child->key->text);

		if (own == NULL)
			add_copy(tree, to, child);
		else if (own->kind == YAML_MAP && child->kind == YAML_MAP)
			yaml_inherit(tree, own, child);
	}
}

void yaml_drop(struct yaml_node *node)
{
	struct yaml_node *parent = node->parent, *before = NULL;

	for (struct yaml_node *at = parent->first; at != node; at = at->next)
		before = at;
	if (before != NULL)
		before->next = node->next;
	else
		parent->first = node->next;
	if (parent->last == node)
		parent->last = before;
	parent->count--;
}
