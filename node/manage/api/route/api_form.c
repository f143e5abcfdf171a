#include "node/manage/api/route/api_form.h"

#include "node/manage/api/route/api_answer.h"
#include "proto/base/mem.h"
#include "proto/codec/msg_json.h"
#include "proto/rule/kind.h"
#include "proto/value/edit_message.h"
#include "proto/value/value.h"

#include <string.h>

#define DEPTH_MAX 4 /* a menu's items' servers */

/* ---- rows */

/* Advances *iterator, which starts as NULL. A site file nests pools in subnets, and has one key for
 * `profile` and `profiles`; in a form each is a field of its own. */
static bool next_row(const ProtobufCMessageDescriptor *type, const struct field **iterator,
	struct field *ret_row)
{
	while ((*iterator = field_next(field_of_type(type), *iterator)) != NULL) {
		*ret_row = **iterator;
		if (ret_row->type == FIELD_ELSEWHERE || ret_row->other_way)
			continue;
		if (ret_row->key == NULL || ret_row->type == FIELD_BOOT)
			ret_row->key = ret_row->json;
		if (ret_row->type == FIELD_BOOT)
			ret_row->type = FIELD_NAME;
		return true;
	}
	return false;
}

static const char *shape_of(const struct field *row)
{
	switch ((int)row->type) {
	case FIELD_BOOL: return "flag";
	case FIELD_TOGGLE: return "toggle";
	case FIELD_WORD: return "word";
	case FIELD_SCRIPT: return "script";
	case FIELD_TEMPLATES: return "scripts";
	case FIELD_RECORD: return "record";
	case FIELD_ITEMS: return "records";
	default: return field_is_list(row) ? "list" : field_is_map(row) ? "map" : "text";
	}
}

static json_t *describe(const ProtobufCMessageDescriptor *type)
{
	const struct field *iterator = NULL;
	json_t *rows = json_array();
	struct field row;

	while (next_row(type, &iterator, &row)) {
		const ProtobufCFieldDescriptor *member =
			protobuf_c_message_descriptor_get_field_by_name(type, row.json);
		bool is_nested = row.type == FIELD_RECORD || row.type == FIELD_ITEMS;
		char preset[FIELD_DEFAULT_BYTES];

		json_array_append_new(
			rows, json_pack("{s:s, s:s, s:s, s:b, s:s*, s:s*, s:s*, s:s*, s:s*, s:o*}",
				      "name", row.key, "member", row.json, "shape", shape_of(&row),
				      "required", row.needed, "help", row.help, "about",
				      row.about != NULL ? row.about : row.help, "example",
				      row.example, "syntax", row.value, "default",
				      row.usual != NULL ? row.usual : field_default(&row, preset),
				      "fields", is_nested ? describe(member->descriptor) : NULL));
	}
	return rows;
}

json_t *api_form_fields(void)
{
	json_t *kinds = json_array();

	for (const struct kind *kind = NULL; (kind = kind_next(kind)) != NULL;) {
		if (kind->columns != NULL)
			json_array_append_new(
				kinds, json_pack("{s:s, s:s, s:o}", "noun", kind->noun, "plural",
					       kind_plural(kind), "fields", describe(kind->type)));
	}
	return json_pack("{s:o}", "kinds", kinds);
}

/* ---- writing */

/* A site file writes a script of one line as {text: LINE}. Scripts are `script_depth` levels below
 * the node; negative: there are none. */
static json_t *json_of(const struct yaml_node *node, int script_depth)
{
	json_t *json;

	if (node->kind == YAML_TEXT || script_depth == 0)
		return msg_json_text(node->kind == YAML_TEXT ? node->text : node->first->text);
	json = node->kind == YAML_LIST ? json_array() : json_object();
	for (const struct yaml_node *item = node->first; item != NULL; item = item->next)
		if (node->kind == YAML_LIST)
			json_array_append_new(json, json_of(item, script_depth - 1));
		else
			json_object_set_new(json, item->key->text, json_of(item, script_depth - 1));
	return json;
}

char *api_form_text(const ProtobufCMessage *object)
{
	struct yaml_tree *tree = yaml_tree_new();
	json_t *form = json_pack("{s:o}", "name", msg_json_text(kind_object_name(object)));
	const struct field *iterator = NULL;
	struct field row;
	char *text;

	while (next_row(object->descriptor, &iterator, &row)) {
		struct yaml_node *map = yaml_tree_add(tree, NULL, YAML_MAP);
		int script_depth = row.type == FIELD_SCRIPT      ? 0
				   : row.type == FIELD_TEMPLATES ? 1
								 : -1;

		value_write(tree, map, &row, object, false);
		/* "match: none" means that it is not set. */
		if (map->first != NULL &&
			(row.type != FIELD_RECORD || map->first->kind == YAML_MAP))
			json_object_set_new(form, row.key, json_of(map->first, script_depth));
	}
	text = mem_check(json_dumps(form, 0));
	json_decref(form);
	yaml_tree_free(tree);
	return text;
}

/* ---- reading */

struct reading {
	json_t *flaws;
	const char *name, *member; /* of the current field */
};

static void on_flaw(
	struct value_in *in, const struct yaml_node *node, bool is_value, const char *text)
{
	const struct reading *reading = in->ctx;
	const char *prefix = yaml_format(in->tree, "%.60s: ", reading->name);

	if (is_value && node->text != NULL)
		text = yaml_format(in->tree, "%.60s '%.60s': %s", reading->name, node->text, text);
	else if (strncmp(text, prefix, strlen(prefix)) != 0)
		text = yaml_format(in->tree, "%s%s", prefix, text);
	api_flaws_add(reading->flaws, reading->member, 0, text);
}

/* A script is its text, never the name of a file on this node. */
static const char *read_script(struct value_in *in, const struct yaml_node *node, const char *what)
{
	(void)what;
	return value_text(in, node);
}

/* The node borrows its text from `json`. */
static struct yaml_node *add_node(struct value_in *in, struct yaml_node *parent, const char *key,
	json_t *json, unsigned depth)
{
	struct yaml_node *node = yaml_tree_add(in->tree, parent,
		json_is_array(json)    ? YAML_LIST
		: json_is_object(json) ? YAML_MAP
				       : YAML_TEXT);
	json_t *item;

	node->key = key != NULL ? yaml_tree_key(in->tree, parent, key) : NULL;
	node->text = json_string_value(json);
	if (depth > DEPTH_MAX || (node->kind == YAML_TEXT && node->text == NULL)) {
		value_bad(in, node, "write each value as a string");
		return node;
	}
	for (size_t i = 0; i < json_array_size(json); i++)
		add_node(in, node, NULL, json_array_get(json, i), depth + 1);
	json_object_foreach(json, key, item)
	{
		add_node(in, node, key, item, depth + 1);
	}
	return node;
}

static void read_row(
	struct value_in *in, struct yaml_node *root, const struct field *row, json_t *json)
{
	size_t flaws = in->flaws;
	const struct yaml_node *node;

	if (json_is_null(json)) {
		value_clear(in->message, row);
		return;
	}
	node = add_node(in, root, row->key, json, 0);
	for (const struct yaml_node *item = node->first; item != NULL && !field_is_map(row);
		item = item->next)
		(void)value_text(in, item);
	/* As on the command line, "none" clears a value. As in a site file, a map is replaced whole. */
	in->edits = !field_is_map(row);
	if (in->flaws == flaws)
		value_read(in, row, node);
	if (row->type == FIELD_RECORD) {
		const ProtobufCMessage *inner =
			*(ProtobufCMessage **)field_at(in->message, row->json, NULL);
		/* A match without rules would select every machine. */
		if (inner != NULL && protobuf_c_message_get_packed_size(inner) == 0)
			value_clear(in->message, row);
	}
}

static void read_member(struct value_in *in, struct yaml_node *root, const char *name, json_t *json)
{
	struct reading *reading = in->ctx;
	const struct field *iterator = NULL;
	struct field row;

	reading->name = reading->member = name;
	while (next_row(in->message->descriptor, &iterator, &row)) {
		if (strcmp(row.key, name) == 0) {
			reading->member = row.json;
			read_row(in, root, &row, json);
			return;
		}
	}
	if (strcmp(name, "name") != 0)
		value_bad(in, root, "there is no such field; see /api/v1/fields");
	else if (!json_is_string(json))
		value_bad(in, root, "write a string");
	else
		edit_set_text(field_at(in->message, "name", NULL), json_string_value(json));
}

json_t *api_form_read(json_t *form, ProtobufCMessage *object, struct api_auto_ip *ret_auto)
{
	struct reading reading = {.flaws = json_array()};
	struct value_in in = {.message = object,
		.tree = yaml_tree_new(),
		.tell = on_flaw,
		.script = read_script,
		.ctx = &reading};
	struct yaml_node *root = yaml_tree_add(in.tree, NULL, YAML_MAP);
	const char *name;
	json_t *value;

	/* A DHCP option such as "routers" must not replace the subnet's own field for it unnoticed. */
	for (const struct field *row = NULL;
		(row = field_next(field_of_type(object->descriptor), row)) != NULL;)
		if (row->dhcp != 0)
			value_write(in.tree, root, row, object, false);
	json_object_foreach(form, name, value)
	{
		read_member(&in, root, name, value);
	}
	ret_auto->is_wanted = in.ip_auto != NULL;
	snprintf(ret_auto->subnet, sizeof ret_auto->subnet, "%s",
		in.ip_auto != NULL ? in.ip_auto : "");
	yaml_tree_free(in.tree);
	return reading.flaws;
}
