/* Reads a recipe's folder into a struct recipe, and validates it. */
#include "ctl/cli/text_file.h"
#include "ctl/system/recipe_yaml.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/variable/accept.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"
#include "proto/yaml/yaml_make.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

struct reader {
	struct recipe_yaml yaml;
	struct recipe *recipe;
	const struct recipe_texts *commons;
};

/* FOLDER/NAME into *ret_file. 0, or -errno with the reason in ret_why. */
static int read_file(struct yaml_tree *tree, const char *folder, const char *name,
	struct recipe_template *ret_file, char ret_why[200])
{
	char *text;
	size_t bytes;
	int result;

	ret_file->name = name;
	ret_file->path = yaml_format(tree, "%s/%s", folder, name);
	result = text_file_read(ret_file->path, TEMPLATE_BYTES_MAX, &text, &bytes, ret_why, 200);
	if (result != 0)
		return result;
	ret_file->text = yaml_tree_copy(tree, text, bytes);
	free(text);
	return 0;
}

/* ---- placeholders */

static bool has_placeholder(const struct recipe *recipe, const char *name)
{
	if (ARRAY_FIND(recipe->files.pair, recipe->files.count, name, name) != NULL)
		return true;
	return ARRAY_FIND(recipe->values, recipe->value_count, name, name) != NULL ||
	       strcmp(name, "url") == 0 || strcmp(name, "release") == 0 ||
	       strcmp(name, "seed") == 0 || strcmp(name, "export") == 0;
}

/* `text` begins at `place`. */
static void check_placeholders(struct reader *reader, struct yaml_node place, const char *text)
{
	const char *at;
	size_t bytes;

	while ((at = recipe_next_placeholder(text, &bytes)) != NULL) {
		const char *name = yaml_tree_copy(reader->yaml.tree, at + 2, bytes);
		for (; text <= at; text++)
			place.line += *text == '\n';
		if (!has_placeholder(reader->recipe, name)) {
			recipe_yaml_fail(&reader->yaml, &place,
				"@{%s} is not defined; define it under 'files' or 'values'", name);
		}
	}
}

/* An optional text that may hold placeholders. */
static const char *read_expandable(
	struct reader *reader, const struct yaml_node *map, const char *key)
{
	const char *text = recipe_yaml_text(&reader->yaml, map, key);

	if (text != NULL)
		check_placeholders(reader, *yaml_tree_get(map, key), text);
	return text;
}

/* ---- recognition */

static void read_match(struct reader *reader, const struct yaml_node *root)
{
	struct recipe_yaml *yaml = &reader->yaml;
	struct recipe *recipe = reader->recipe;
	const struct yaml_node *match = recipe_yaml_map(
		yaml, yaml_tree_get(root, "match"), WORDS("has", "lacks", "contains"));
	const struct yaml_node *contains = recipe_yaml_map(
		yaml, yaml_tree_get(match, "contains"), WORDS("file", "text", "optional"));

	recipe->has = recipe_yaml_texts(yaml, match, "has");
	recipe->lacks = recipe_yaml_texts(yaml, match, "lacks");
	if (recipe->has.count == 0) {
		recipe_yaml_fail(yaml, match != NULL ? match : root,
			"a recipe needs at least one file to recognise: match: {has: [PATH]}");
	}
	if (contains != NULL) {
		recipe->contains_file = recipe_yaml_need(yaml, contains, "file");
		recipe->contains_text = recipe_yaml_need(yaml, contains, "text");
		recipe->contains_is_optional =
			recipe_yaml_choice(yaml, contains, "optional", WORDS("false", "true")) == 1;
	}
}

static struct recipe_value read_value(struct recipe_yaml *yaml, const struct yaml_node *node)
{
	const struct yaml_node *map =
		recipe_yaml_map(yaml, node, WORDS("file", "after", "until", "drop", "default"));
	struct recipe_value value = {.name = node->key->text};

	if (map == NULL)
		recipe_yaml_fail(yaml, node, "%s needs {file: PATH, after: TEXT}", value.name);
	value.file = recipe_yaml_need(yaml, map, "file");
	value.after = recipe_yaml_text(yaml, map, "after");
	value.after = value.after != NULL ? value.after : "";
	value.to_line_end = recipe_yaml_choice(yaml, map, "until", WORDS("word", "line")) == 1;
	value.drop = recipe_yaml_text(yaml, map, "drop");
	value.fallback = recipe_yaml_text(yaml, map, "default");
	return value;
}

/* Zeroed memory for one entry per child of the map under `key`. *ret_first: the first child. */
static void *alloc_entries(struct recipe_yaml *yaml, const struct yaml_node *root, const char *key,
	size_t entry_bytes, const struct yaml_node **ret_first)
{
	const struct yaml_node *map = recipe_yaml_map(yaml, yaml_tree_get(root, key), NULL);

	*ret_first = map == NULL ? NULL : map->first;
	return map == NULL ? NULL : yaml_tree_alloc(yaml->tree, (map->count + 1) * entry_bytes);
}

static void read_values_and_releases(struct reader *reader, const struct yaml_node *root)
{
	struct recipe_yaml *yaml = &reader->yaml;
	struct recipe *recipe = reader->recipe;
	const struct yaml_node *at;

	recipe->values = alloc_entries(yaml, root, "values", sizeof *recipe->values, &at);
	for (; at != NULL; at = at->next)
		recipe->values[recipe->value_count++] = read_value(yaml, at);
	recipe->releases = alloc_entries(yaml, root, "releases", sizeof *recipe->releases, &at);
	for (; at != NULL; at = at->next)
		recipe->releases[recipe->release_count++] =
			(struct recipe_release){at->key->text, recipe_yaml_pairs(yaml, at)};
}

/* ---- what goes into the profile */

static void read_vars(struct reader *reader, const struct yaml_node *root)
{
	struct recipe_yaml *yaml = &reader->yaml;
	struct recipe *recipe = reader->recipe;
	const struct yaml_node *at;

	recipe->vars = alloc_entries(yaml, root, "vars", sizeof *recipe->vars, &at);
	for (; at != NULL; at = at->next) {
		const struct yaml_node *map = recipe_yaml_map(
			yaml, at, WORDS("help", "default", "required", "secret", "pattern"));
		struct recipe_var *var = &recipe->vars[recipe->var_count++];
		char name[128];

		var->name = at->key->text;
		var->help = recipe_yaml_text(yaml, map, "help");
		var->fallback = read_expandable(reader, map, "default");
		var->is_required =
			recipe_yaml_choice(yaml, map, "required", WORDS("false", "true")) == 1;
		var->may_be_secret =
			recipe_yaml_choice(yaml, map, "secret", WORDS("false", "true")) == 1;
		var->pattern = recipe_yaml_text(yaml, map, "pattern");
		if (var->pattern != NULL &&
			(var->pattern[0] == '\0' || strpbrk(var->pattern, " \n") != NULL)) {
			recipe_yaml_fail(yaml, yaml_tree_get(map, "pattern"),
				"a pattern is one word: write [[:space:]] for a space");
		}
		snprintf(name, sizeof name, "vars.%s", var->name);
		if (template_name_variable(name) == NULL) {
			recipe_yaml_fail(yaml, at->key,
				"'%.80s' is not a variable name: use letters, digits and '_'",
				var->name);
		}
	}
}

static void read_template(struct reader *reader, const struct yaml_node *list, const char *name,
	struct recipe_template *ret_template)
{
	struct recipe_yaml *yaml = &reader->yaml;
	char why[200];
	int result;

	if (!rule_is_name(name)) {
		recipe_yaml_fail(yaml, list,
			"'%.80s' is not a template name: use letters, digits, '-', '_' and '.'",
			name);
		return;
	}
	result = read_file(yaml->tree, reader->recipe->folder, name, ret_template, why);
	for (size_t i = 0; result == -ENOENT && i < reader->commons->count; i++)
		result = read_file(yaml->tree, reader->commons->text[i], name, ret_template, why);
	if (result == -ENOENT) {
		recipe_yaml_fail(yaml, list,
			"template %s is neither in the recipe's directory nor in common/", name);
	} else if (result != 0) {
		recipe_yaml_fail(yaml, list, "cannot read %s: %s", ret_template->path, why);
	} else {
		check_placeholders(reader,
			(struct yaml_node){.file = ret_template->path, .line = 1},
			ret_template->text);
	}
}

static bool has_template(const struct recipe_part *part, const char *name)
{
	for (size_t i = 0; i < part->template_count; i++)
		if (part->templates[i].name != NULL && strcmp(part->templates[i].name, name) == 0)
			return true;
	return false;
}

static void read_seed(struct reader *reader, const struct yaml_node *map, struct recipe_part *part)
{
	part->seed = recipe_yaml_texts(&reader->yaml, map, "seed");
	for (size_t i = 0; i < part->seed.count; i++) {
		const char *name = part->seed.text[i];
		if (!has_template(part, name) && !has_template(&reader->recipe->always, name) &&
			!has_template(&reader->recipe->unattended, name)) {
			recipe_yaml_fail(&reader->yaml, yaml_tree_get(map, "seed"),
				"the seed lists '%.80s'; list it under 'templates' too", name);
		}
	}
}

static struct recipe_part read_part(struct reader *reader, const struct yaml_node *map)
{
	struct recipe_texts names = recipe_yaml_texts(&reader->yaml, map, "templates");
	struct recipe_part part = {.template_count = names.count};

	part.args = read_expandable(reader, map, "args");
	part.initrd = recipe_yaml_texts(&reader->yaml, map, "initrd");
	part.templates =
		yaml_tree_alloc(reader->yaml.tree, (names.count + 1) * sizeof *part.templates);
	for (size_t i = 0; i < names.count; i++)
		read_template(
			reader, yaml_tree_get(map, "templates"), names.text[i], &part.templates[i]);
	read_seed(reader, map, &part);
	return part;
}

static void read_unattended(struct reader *reader, const struct yaml_node *root)
{
	static const char *const host_name_rules[] = {
		NULL, HOST_NAME_DNS, HOST_NAME_NOT_NUMERIC, HOST_NAME_WINDOWS};
	struct recipe_yaml *yaml = &reader->yaml;
	struct recipe *recipe = reader->recipe;
	const struct yaml_node *map = recipe_yaml_map(yaml, yaml_tree_get(root, "unattended"),
		WORDS("args", "templates", "initrd", "seed", "ends", "time_limit", "needs_one_of",
			"hostname"));
	const char *limit = recipe_yaml_text(yaml, map, "time_limit");
	uint64_t limit_ms = 0;

	recipe->has_unattended = map != NULL;
	recipe->unattended = read_part(reader, map);
	recipe->ends_with_report =
		recipe_yaml_choice(yaml, map, "ends", WORDS("address", "report")) == 1;
	recipe->host_name_rule = host_name_rules[recipe_yaml_choice(
		yaml, map, "hostname", WORDS("any", "dns", "dns-not-numeric", "windows"))];
	recipe->needs_one_of = recipe_yaml_texts(yaml, map, "needs_one_of");
	if (limit != NULL && (text_duration_parse(limit, &limit_ms) != 0 || limit_ms < 1000 ||
				     limit_ms / 1000 > UINT32_MAX)) {
		recipe_yaml_fail(yaml, yaml_tree_get(map, "time_limit"),
			"time_limit '%.80s' is not a duration such as 90m or 2h", limit);
	}
	recipe->time_limit_s = (uint32_t)(limit_ms / 1000);
}

static void read_secrets(struct reader *reader, const struct yaml_node *root)
{
	struct recipe_yaml *yaml = &reader->yaml;
	struct recipe *recipe = reader->recipe;
	const struct yaml_node *map = recipe_yaml_map(yaml, yaml_tree_get(root, "secrets"),
		WORDS("args", "templates", "initrd", "seed", "refuse"));

	recipe->secrets = read_part(reader, map);
	recipe->secrets_refusal = recipe_yaml_text(yaml, map, "refuse");
	if (map != NULL && (recipe->secrets_refusal == NULL) == (recipe->secrets.seed.count == 0))
		recipe_yaml_fail(yaml, map, "'secrets' needs either 'seed' or 'refuse'");
}

/* The key may also hold any other text, which is then only printed. */
static uint32_t mib_of(const char *memory)
{
	const struct field *field = field_by_json(OF(PROFILE), "memory_mib");
	uint64_t bytes;

	if (memory == NULL || text_size_parse(memory, &bytes) != 0 || bytes >> 20 > field->max)
		return 0;
	return (uint32_t)(bytes >> 20);
}

static void read_boot(struct reader *reader, const struct yaml_node *root)
{
	struct recipe_yaml *yaml = &reader->yaml;
	struct recipe *recipe = reader->recipe;

	recipe->kernel = recipe_yaml_text(yaml, root, "kernel");
	recipe->loaders = recipe_yaml_pairs(yaml, yaml_tree_get(root, "loaders"));
	if (recipe->kernel == NULL && recipe->loaders.count == 0)
		recipe_yaml_fail(yaml, root, "a recipe needs 'kernel', 'loaders' or 'refuse'");
	recipe->secure_boot = recipe_yaml_text(yaml, root, "secure_boot");
	recipe->shim = recipe_yaml_text(yaml, root, "shim");
	recipe->shim = recipe->shim != NULL ? recipe->shim : recipe->secure_boot;
	recipe->uses_wimboot =
		recipe_yaml_choice(yaml, root, "chain", WORDS("default", "wimboot")) == 1;
	recipe->needs_iso = recipe_yaml_choice(yaml, root, "iso", WORDS("unpacked", "whole")) == 1;
	recipe->files = recipe_yaml_pairs(yaml, yaml_tree_get(root, "files"));
	read_values_and_releases(reader, root); /* before any text that may hold placeholders */
	read_vars(reader, root);
	recipe->always = read_part(reader, root);
	recipe->nfs_args = read_expandable(reader, root, "nfs_args");
	read_unattended(reader, root);
	read_secrets(reader, root);
	recipe->note = read_expandable(reader, root, "note");
	recipe->obtain = recipe_yaml_text(yaml, root, "obtain");
	recipe->memory = recipe_yaml_text(yaml, root, "memory");
	recipe->online = recipe_yaml_text(yaml, root, "online");
	recipe->memory_mib = mib_of(recipe->memory);
	recipe->is_harmless = recipe_yaml_choice(yaml, root, "erases", WORDS("unknown", "no")) == 1;
	recipe->tried = (enum recipe_tried)recipe_yaml_choice(
		yaml, root, "tried", WORDS("not", "answers", "start", "whole"));
	recipe->remedy = recipe_yaml_text(yaml, root, "remedy");
	recipe->tried_text = recipe_yaml_text(yaml, root, "tried_text");
}

static void read_root(struct reader *reader, const struct yaml_node *root)
{
	struct recipe_yaml *yaml = &reader->yaml;
	struct recipe *recipe = reader->recipe;

	recipe_yaml_map(yaml, root,
		WORDS("title", "names", "match", "release", "releases", "refuse", "kernel",
			"initrd", "loaders", "chain", "secure_boot", "shim", "iso", "files",
			"values", "args", "nfs_args", "templates", "seed", "unattended", "secrets",
			"vars", "note", "remedy", "obtain", "memory", "erases", "tried",
			"tried_text", "online", "sources"));
	recipe->title = recipe_yaml_need(yaml, root, "title");
	recipe->names = recipe_yaml_texts(yaml, root, "names");
	recipe->sources = recipe_yaml_texts(yaml, root, "sources");
	read_match(reader, root);
	if (yaml_tree_get(root, "release") != NULL)
		recipe->release = read_value(yaml, yaml_tree_get(root, "release"));
	recipe->refuse = recipe_yaml_text(yaml, root, "refuse");
	if (recipe->refuse == NULL) {
		read_boot(reader, root);
		return;
	}
	const char *remedy = recipe_yaml_text(yaml, root, "remedy");

	recipe->refuse_fact_bytes = strlen(recipe->refuse);
	if (remedy != NULL)
		recipe->refuse = yaml_format(yaml->tree, "%s %s", recipe->refuse, remedy);
	for (const struct yaml_node *at = root->first; at != NULL; at = at->next) {
		char word[32];
		snprintf(word, sizeof word, " %s ", at->key->text);
		if (strstr(" title names match release refuse remedy sources ", word) == NULL) {
			recipe_yaml_fail(yaml, at->key,
				"a recipe with 'refuse' boots nothing: remove '%s'", at->key->text);
		}
	}
}

struct recipe *recipe_read(struct yaml_tree *tree, const char *name, const char *folder,
	const struct recipe_texts *commons, char ret_error[RECIPE_ERROR_BYTES])
{
	struct recipe *recipe = yaml_tree_alloc(tree, sizeof *recipe);
	struct reader reader = {.yaml = {.tree = tree}, .recipe = recipe, .commons = commons};
	const struct yaml_node *root;
	struct yaml_tree_error error;
	struct recipe_template file;
	char why[200];

	recipe->name = yaml_tree_copy(tree, name, strlen(name));
	recipe->folder = yaml_tree_copy(tree, folder, strlen(folder));
	if (read_file(tree, folder, "recipe.yaml", &file, why) != 0) {
		snprintf(ret_error, RECIPE_ERROR_BYTES, "cannot read %.500s: %s", file.path, why);
		return NULL;
	}
	root = yaml_tree_read(tree, file.path, file.text, &error);
	if (root == NULL) {
		snprintf(ret_error, RECIPE_ERROR_BYTES, "%.500s:%u: %s", file.path, error.line,
			error.text);
		return NULL;
	}
	read_root(&reader, root);
	snprintf(ret_error, RECIPE_ERROR_BYTES, "%s", reader.yaml.error);
	return ret_error[0] == '\0' ? recipe : NULL;
}
