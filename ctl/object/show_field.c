#include "ctl/object/show_field.h"

#include "proto/value/value_write.h"
#include "proto/wire/dhcp/dhcp4_value.h"

#include <string.h>

/* What one field says, by the names of options. */
static const struct yaml_node *shown(
	struct yaml_tree *tree, const struct field *field, const ProtobufCMessage *message)
{
	struct yaml_node *map = yaml_tree_add(tree, NULL, YAML_MAP);

	value_write(tree, map, field, message, true);
	return map->first;
}

static const char *node_text(struct yaml_tree *tree, const struct yaml_node *node)
{
	return node->kind == YAML_TEXT ? node->text : value_join(tree, node, ",");
}

/* "disk=/dev/sda" */
static const char *entry_text(struct yaml_tree *tree, const struct yaml_node *entry)
{
	return yaml_format(tree, "%s=%s", entry->key->text, node_text(tree, entry));
}

/* Of an option any synonym, with or without '!'. */
static bool is_part(const struct field *field, const char *key, const char *part)
{
	struct dhcp4_value_option one, other;

	if (field->type != FIELD_OPTIONS)
		return strcmp(key, part) == 0;
	return dhcp4_value_parse_name(key, &one, NULL, 0) == 0 &&
	       dhcp4_value_parse_name(part, &other, NULL, 0) == 0 && one.code == other.code &&
	       one.space == other.space && one.enterprise == other.enterprise;
}

const char *show_field(struct yaml_tree *tree, const struct field *field,
	const ProtobufCMessage *message, const char *part)
{
	const struct yaml_node *node = shown(tree, field, message);
	const char *text = "";

	if (node == NULL || node->kind != YAML_MAP)
		return node == NULL ? "" : node_text(tree, node);
	for (const struct yaml_node *entry = node->first; entry != NULL; entry = entry->next)
		if (part == NULL) {
			text = yaml_format(tree, "%s%s%s", text, entry == node->first ? "" : " ",
				entry_text(tree, entry));
		} else if (is_part(field, entry->key->text, part)) {
			text = field->type == FIELD_OPTIONS ? entry_text(tree, entry)
							    : node_text(tree, entry);
		}
	return text;
}

const char *show_field_unset(struct yaml_tree *tree, const struct field *field)
{
	char buffer[FIELD_DEFAULT_BYTES];
	const char *value = field_default(field, buffer);

	if (field->usual != NULL || value == NULL || field->of != OF(SETTINGS) || field->needed)
		return field->usual;
	return field->type == FIELD_TOGGLE ? yaml_format(tree, "default (%s)", value)
					   : yaml_format(tree, "%s", value);
}

/* A text of several lines continues below its first one. */
static void show_lines(
	const struct ctl *ctl, struct yaml_tree *tree, const char *key, const char *text)
{
	while (*text != '\0') {
		size_t bytes = strcspn(text, "\r\n");
		show_pair(ctl, key, yaml_format(tree, "%.*s", (int)bytes, text));
		text += bytes + strspn(text + bytes, "\r\n");
		key = "";
	}
}

static void show_node(const struct ctl *ctl, struct yaml_tree *tree, const struct field *field,
	const struct yaml_node *node)
{
	if (node->kind == YAML_TEXT || (node->kind == YAML_LIST && field_has_commas(field))) {
		show_pair(ctl, node->key->text, node_text(tree, node));
		return;
	}
	for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
		show_lines(ctl, tree, node->key->text,
			node->kind == YAML_MAP ? entry_text(tree, item) : node_text(tree, item));
	}
}

static void show_script(const struct ctl *ctl, const struct yaml_node *node)
{
	size_t bytes = strlen(node->text);

	fprintf(ctl->out, "%s\n%s%s", node->key->text, node->text,
		bytes > 0 && node->text[bytes - 1] == '\n' ? "" : "\n");
}

void show_fields(const struct ctl *ctl, const ProtobufCMessage *message)
{
	unsigned of = field_of_type(message->descriptor);
	struct yaml_tree *tree = yaml_tree_new();
	const struct field *field = NULL;

	while ((field = field_next(of, field)) != NULL) {
		const struct yaml_node *node =
			field->type == FIELD_ELSEWHERE || field->type == FIELD_SCRIPT
				? NULL
				: shown(tree, field, message);
		const char *unset = node == NULL ? show_field_unset(tree, field) : NULL;
		if (unset != NULL)
			show_pair(ctl, field->option, unset);
		for (; node != NULL; node = node->next)
			show_node(ctl, tree, field, node);
	}
	while ((field = field_next(of, field)) != NULL) {
		const struct yaml_node *node =
			field->type == FIELD_SCRIPT ? shown(tree, field, message) : NULL;
		if (node != NULL)
			show_script(ctl, node);
	}
	yaml_tree_free(tree);
}
