#include "proto/patch/patch.h"

#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/suggest.h"
#include "proto/base/url_mask.h"
#include "proto/rule/field/field.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "proto/value/edit_message.h"
#include "proto/value/value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Templates */

struct name_check {
	char unknown[96];
	struct template_place place;
};

static bool check_one_name(void *ctx, const char *name, struct template_place place, bool section)
{
	struct name_check *check = ctx;

	(void)section;
	if (template_name_is_known(name) || template_name_secret(name) != NULL)
		return true;
	snprintf(check->unknown, sizeof check->unknown, "%s", name);
	check->place = place;
	return false;
}

static const char *nearest_name(const char *name)
{
	const char *names[128];
	size_t count = 0;

	while (count < 128 && template_name_at(count) != NULL) {
		names[count] = template_name_at(count)->name;
		count++;
	}
	return suggest_nearest(name, names, count);
}

char *patch_template_error(const char *source, const char *text)
{
	struct name_check check = {.unknown = ""};
	struct template_place place;
	char error[160];
	const char *nearest;

	if (template_check(text, &place, error, sizeof error) != 0)
		return mem_printf("%s:%u:%u: %s", source, place.line, place.column, error);
	template_each_name(text, check_one_name, &check);
	if (check.unknown[0] == '\0')
		return NULL;
	if (strncmp(check.unknown, "secret", strlen("secret")) == 0) {
		return mem_printf(
			"%s:%u:%u: there is no {{%s}}; write a secret as {{secret.NAME}}, with "
			"letters, digits and '_' in NAME",
			source, check.place.line, check.place.column, check.unknown);
	}
	nearest = nearest_name(check.unknown);
	return mem_printf(
		"%s:%u:%u: there is no {{%s}}%s%s%s; write your own variables as {{vars.NAME}}",
		source, check.place.line, check.place.column, check.unknown,
		nearest != NULL ? ", did you mean '" : "", nearest != NULL ? nearest : "",
		nearest != NULL ? "'?" : "");
}

/* ---- Options */

const char *patch_next(const struct patch *patch, const char *option, size_t *iterator)
{
	while (*iterator < patch->count)
		if (strcmp(patch->items[(*iterator)++].option, option) == 0)
			return patch->items[*iterator - 1].value;
	return NULL;
}

const char *patch_text(const struct patch *patch, const char *option)
{
	for (size_t i = patch->count; i-- > 0;)
		if (strcmp(patch->items[i].option, option) == 0)
			return patch->items[i].value;
	return NULL;
}

bool patch_fail(const struct patch_io *io, const char *option, const char *format, ...)
{
	struct strbuf text = {0};
	va_list args;

	va_start(args, format);
	strbuf_vprintf(&text, format, args);
	va_end(args);
	io->fail(io->ctx, option, text.text);
	free(text.text);
	return false;
}

struct editing {
	const struct patch_io *io;
	const struct field *field;
	const char *word;
};

/* Reports the first error, with what was typed: the "file" of the nodes. A long value is cut, so that
 * the reason fits into a node's reply. */
static void tell(struct value_in *in, const struct yaml_node *node, bool is_value, const char *text)
{
	const struct editing *editing = in->ctx;
	const char *option = editing->field->option;

	(void)is_value;
	if (in->flaws > 0)
		return;
	if (editing->word != NULL) {
		patch_fail(editing->io, option, "%s: %s", editing->word, text);
		return;
	}
	char *typed = url_mask_text(node->file != NULL ? node->file : "");

	patch_fail(editing->io, option, "--%s '%.200s': %s", option, typed, text);
	free(typed);
}

static const char *read_script(struct value_in *in, const struct yaml_node *node, const char *what)
{
	const struct editing *editing = in->ctx;
	char *text = editing->io->read_script(editing->io->ctx, editing->field->option, node->text);
	const char *copy = text != NULL ? yaml_tree_copy(in->tree, text, strlen(text)) : NULL;

	(void)what;
	in->flaws += text == NULL;
	free(text);
	return copy;
}

/* ---- what was typed as nodes */

static struct yaml_node *add_text(struct value_in *in, struct yaml_node *parent, const char *key,
	const char *text, const char *typed)
{
	struct yaml_node *node = yaml_tree_add(in->tree, parent, YAML_TEXT);

	node->text = text;
	node->file = typed;
	if (key != NULL)
		node->key = add_text(in, NULL, NULL, key, typed);
	return node;
}

/* "NAME=VALUE" into a map; of a message with rows the values of a list stand together. */
static void add_pair(struct value_in *in, struct yaml_node *map, unsigned of, const char *text,
	const char *typed)
{
	const struct editing *editing = in->ctx;
	size_t length = strcspn(text, "=");
	const char *name = yaml_tree_copy(in->tree, text, length);
	const struct field *row = of == 0 ? NULL : field_by_option(of, name);
	struct yaml_node *list;

	if (length == 0 || text[length] == '\0') {
		value_bad(in, add_text(in, NULL, NULL, text, typed), "write %s",
			field_syntax(editing->field));
		return;
	}
	if (row == NULL || !field_is_list(row)) {
		add_text(in, map, name, text + length + 1, typed);
		return;
	}
	list = (struct yaml_node *)(uintptr_t)yaml_tree_get(map, name);
	if (list == NULL) {
		list = yaml_tree_add(in->tree, map, YAML_LIST);
		list->key = add_text(in, NULL, NULL, name, typed);
	}
	add_text(in, list, NULL, text + length + 1, typed);
}

/* "TEXT=PROFILE": a profile's name holds no '=', so it begins behind the last one that is not that
 * of ",type=" or ",server=". */
static const char *find_equals(const char *text)
{
	const char *equals = NULL;

	for (const char *at = text; *at != '\0'; at++)
		if (*at == '=' && (at - text < 5 || strncmp(at - 5, ",type", 5) != 0) &&
			(at - text < 7 || strncmp(at - 7, ",server", 7) != 0))
			equals = at;
	return equals;
}

/* "TEXT=PROFILE[,type=N][,server=IP]..." */
static void add_menu_item(struct value_in *in, struct yaml_node *list, const char *typed)
{
	const char *equals = find_equals(typed), *profile, *at;
	struct yaml_node *item = yaml_tree_add(in->tree, list, YAML_MAP);

	if (equals == NULL || equals == typed || equals[1] == '\0') {
		value_bad(in, add_text(in, NULL, NULL, typed, typed),
			"write TEXT=PROFILE, optionally with ,type=NUMBER and ,server=IP");
		return;
	}
	add_text(
		in, item, "text", yaml_tree_copy(in->tree, typed, (size_t)(equals - typed)), typed);
	profile = equals + 1 + strspn(equals + 1, ",");
	at = profile + strcspn(profile, ",");
	add_text(in, item, "profile", yaml_tree_copy(in->tree, profile, (size_t)(at - profile)),
		typed);
	/* Scripts leave commas with nothing between them. */
	for (at += strspn(at, ","); *at != '\0'; at += strspn(at, ",")) {
		size_t length = strcspn(at, ",");
		add_pair(in, item, OF_ITEM, yaml_tree_copy(in->tree, at, length), typed);
		at += length;
	}
}

static struct yaml_node *node_of(
	struct value_in *in, const struct field *field, const char *const *texts, size_t count)
{
	unsigned of = field->type == FIELD_RECORD
			      ? field_of_type(field_inner_type(in->message, field))
			      : 0;
	struct yaml_node *node;

	if (!field_is_map(field) && !field_is_list(field))
		return add_text(in, NULL, NULL, texts[count - 1], texts[count - 1]);
	node = yaml_tree_add(in->tree, NULL, field_is_map(field) ? YAML_MAP : YAML_LIST);
	for (size_t i = 0; i < count; i++) {
		if (field->type == FIELD_ITEMS) {
			add_menu_item(in, node, texts[i]);
		} else if (field_is_list(field)) {
			add_text(in, node, NULL, texts[i], texts[i]);
		} else if (of != 0 && edit_is_none(texts[i]) &&
			   (of == OF_MATCH || texts[i][0] != '\0')) {
			value_clear(in->message, field);
			node = yaml_tree_add(in->tree, NULL, YAML_MAP);
		} else {
			add_pair(in, node, of, texts[i], texts[i]);
		}
	}
	return node;
}

bool patch_values(const struct patch_io *io, ProtobufCMessage *message, const struct field *field,
	const char *word, const char *const *texts, size_t count)
{
	struct editing editing = {io, field, word};
	struct value_in in = {.message = message,
		.tree = yaml_tree_new(),
		.edits = true,
		.tell = tell,
		.script = read_script,
		.ctx = &editing};
	const struct yaml_node *value = node_of(&in, field, texts, count);

	if (in.flaws == 0)
		value_read(&in, field, value);
	yaml_tree_free(in.tree);
	return in.flaws == 0;
}

/* ---- options */

static bool check_args(const struct patch_io *io, const char *option, const char *text)
{
	char source[32];

	snprintf(source, sizeof source, "--%.24s", option);
	char *error = patch_template_error(source, text);
	const bool is_valid = error == NULL || patch_fail(io, option, "%s", error);

	free(error);
	return is_valid;
}

bool patch_field(const struct patch *patch, ProtobufCMessage *message, const struct field *field)
{
	const char *texts[PATCH_ITEMS_MAX], *text;
	size_t count = 0, iterator = 0;

	while ((text = patch_next(patch, field->option, &iterator)) != NULL)
		texts[count++] = text;
	if (count == 0)
		return true;
	return patch_values(&patch->io, message, field, NULL, texts, count) &&
	       (field->type != FIELD_ARGS ||
		       check_args(&patch->io, field->option, texts[count - 1]));
}

bool patch_fields(const struct patch *patch, ProtobufCMessage *message)
{
	const unsigned of = field_of_type(message->descriptor);

	for (const struct field *field = NULL; (field = field_next(of, field)) != NULL;)
		if (field->option != NULL && !patch_field(patch, message, field))
			return false;
	return true;
}
