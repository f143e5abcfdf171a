#include "proto/value/value_diff.h"

#include "proto/msg/msg_field.h"
#include "proto/value/value_write.h"

#include <string.h>

#define LEAVES_MAX 512 /* of one key: options, variables */

struct leaf {
	const char *key, *text;
};

/* "[a, b]". */
static const char *list_text(struct yaml_tree *tree, const struct yaml_node *list)
{
	return yaml_format(tree, "[%s]", value_join(tree, list, ", "));
}

/* "{text: Disk, server: [10.0.0.1]}". */
static const char *map_text(struct yaml_tree *tree, const struct yaml_node *map)
{
	const char *text = "{";

	for (const struct yaml_node *item = map->first; item != NULL; item = item->next) {
		text = yaml_format(tree, "%s%s%s: %s", text, item == map->first ? "" : ", ",
			item->key->text,
			item->kind == YAML_TEXT   ? item->text
			: item->kind == YAML_LIST ? list_text(tree, item)
						  : "...");
	}
	return yaml_format(tree, "%s}", text);
}

static const char *node_text(struct yaml_tree *tree, const struct yaml_node *node)
{
	const char *text = "[";

	if (node->kind == YAML_TEXT)
		return node->text;
	if (node->kind == YAML_MAP)
		return map_text(tree, node);
	if (node->first != NULL && node->first->kind == YAML_TEXT) {
		/* One is the same as a list of one. */
		return node->first == node->last ? node->first->text : list_text(tree, node);
	}
	for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
		text = yaml_format(tree, "%s%s%s", text, item == node->first ? "" : ", ",
			map_text(tree, item));
	}
	return yaml_format(tree, "%s]", text);
}

/* "ip", "options.interface-mtu": what one key of an object says. */
static size_t leaves_of(struct yaml_tree *tree, const struct field *field,
	const ProtobufCMessage *message, struct leaf leaves[LEAVES_MAX])
{
	struct yaml_node *map = yaml_tree_add(tree, NULL, YAML_MAP);
	const struct yaml_node *value;
	size_t count = 0;

	if (message == NULL || field->key == NULL)
		return 0;
	value_write(tree, map, field, message, false);
	value = yaml_child(map, field->key);
	if (value == NULL)
		return 0;
	if (value->kind != YAML_MAP) {
		leaves[0] = (struct leaf){field->key, node_text(tree, value)};
		return 1;
	}
	for (const struct yaml_node *item = value->first; item != NULL && count < LEAVES_MAX;
		item = item->next) {
		const char *name = yaml_format(tree, "%s.%s", field->key, item->key->text);
		leaves[count++] = (struct leaf){name, node_text(tree, item)};
	}
	return count;
}

static const char *find_leaf(const struct leaf *leaves, size_t count, const char *key)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(leaves[i].key, key) == 0)
			return leaves[i].text;
	return NULL;
}

/* Most fields are unchanged, and writing them to compare them costs far more. The text of the
 * four types below also depends on a second field. */
static bool is_unchanged(
	const struct field *field, const ProtobufCMessage *before, const ProtobufCMessage *after)
{
	if (field->key == NULL || field->type == FIELD_ELSEWHERE || field->other_way)
		return true;
	if (before == NULL || after == NULL || field->type == FIELD_CIDR ||
		field->type == FIELD_RANGE)
		return false;
	return msg_field_equal(before, after, field->json) &&
	       (field->type != FIELD_RESERVED || msg_field_equal(before, after, "more_ip")) &&
	       (field->type != FIELD_BOOT || msg_field_equal(before, after, "profiles"));
}

size_t value_diff(const ProtobufCMessage *before, const ProtobufCMessage *after,
	void (*visit)(void *ctx, const char *key, const char *before, const char *after), void *ctx)
{
	struct leaf old[LEAVES_MAX], new[LEAVES_MAX];
	const unsigned of = field_of_type((before != NULL ? before : after)->descriptor);
	const struct field *field = NULL;
	struct yaml_tree *tree = yaml_tree_new();
	size_t differences = 0;

	while ((field = field_next(of, field)) != NULL) {
		if (is_unchanged(field, before, after))
			continue;
		size_t old_count = leaves_of(tree, field, before, old);
		size_t new_count = leaves_of(tree, field, after, new);

		for (size_t j = 0; j < new_count; j++) {
			const char *was = find_leaf(old, old_count, new[j].key);
			if (was != NULL && strcmp(was, new[j].text) == 0)
				continue;
			if (visit != NULL)
				visit(ctx, new[j].key, was == NULL ? "" : was, new[j].text);
			differences++;
		}
		for (size_t j = 0; j < old_count; j++) {
			if (find_leaf(new, new_count, old[j].key) != NULL)
				continue;
			if (visit != NULL)
				visit(ctx, old[j].key, old[j].text, "");
			differences++;
		}
	}
	yaml_tree_free(tree);
	return differences;
}
