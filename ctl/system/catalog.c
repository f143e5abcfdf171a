/* Finds the download for a name, in the catalogue that the files downloads.yaml make. */
#include "ctl/system/catalog.h"

#include "ctl/cli/text_file.h"
#include "ctl/system/recipe_yaml.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/system.h"
#include "proto/rule/profile/system_name.h"
#include "proto/yaml/yaml_make.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const char *catalog_kind_key(enum catalog_kind kind)
{
	return kind == CATALOG_DISK ? "disk" : "installer";
}

const char *catalog_kind_text(enum catalog_kind kind)
{
	return kind == CATALOG_DISK ? "disk image" : "installer";
}

bool catalog_is_name(const char *word)
{
	struct stat st;

	return system_name_is(word) && lstat(word, &st) != 0;
}

/* If `part` is the first part of *name, advances *name beyond it. */
static bool take_part(const char **name, const char *part)
{
	size_t bytes = strcspn(*name, ":");

	if (part == NULL || strlen(part) != bytes || strncasecmp(*name, part, bytes) != 0)
		return false;
	*name += bytes + ((*name)[bytes] == ':');
	return true;
}

static const char *usual_arch(const char *word)
{
	if (word[0] == '\0')
		return SYSTEM_NAME_DEFAULT_ARCH;
	if (strcasecmp(word, "x86_64") == 0)
		return "amd64";
	return strcasecmp(word, "aarch64") == 0 ? "arm64" : word;
}

bool catalog_is_selected(const struct catalog_download *download, const char *word)
{
	if (strchr(word, ':') == NULL)
		return take_part(&word, download->system);
	return take_part(&word, download->system) &&
	       (take_part(&word, download->release) || take_part(&word, download->codename)) &&
	       strcasecmp(usual_arch(word), download->arch) == 0;
}

/* Is no earlier download of the same name, or else of the same system? */
static bool is_first(const struct catalog *catalog, size_t index, bool of_name)
{
	const struct catalog_download *download = &catalog->downloads[index];

	for (size_t i = 0; i < index; i++)
		if (catalog_is_selected(
			    &catalog->downloads[i], of_name ? download->name : download->system))
			return false;
	return true;
}

void catalog_explain_unknown(
	const struct catalog *catalog, const char *word, struct diag *ret_error)
{
	char name_text[RECIPE_ERROR_BYTES / 2], system_text[sizeof name_text];
	struct strbuf names = strbuf_over(name_text, sizeof name_text);
	struct strbuf systems = strbuf_over(system_text, sizeof system_text);

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_download *download = &catalog->downloads[i];
		const char *rest = word;

		if (take_part(&rest, download->system) && is_first(catalog, i, true))
			strbuf_item(&names, ", ", "%s", download->name);
		if (is_first(catalog, i, false))
			strbuf_item(&systems, ", ", "%s", download->system);
	}
	diag_set(ret_error, CODE(system_unknown),
		"no system has the name '%.100s'. The known %s are: %s", word,
		names.bytes > 0 ? "releases" : "systems",
		names.bytes > 0 ? name_text : system_text);
}

const struct catalog_download *catalog_find(const struct catalog *catalog, const char *name,
	enum catalog_kind kind, struct diag *ret_error)
{
	const struct catalog_download *other = NULL;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_download *download = &catalog->downloads[i];

		if (!catalog_is_selected(download, name))
			continue;
		if (download->kind == kind)
			return download;
		other = download;
	}
	if (other != NULL)
		diag_set(ret_error, CODE(system_no_download), "%s has no %s, only its %s",
			other->name, catalog_kind_text(kind), catalog_kind_text(other->kind));
	else
		catalog_explain_unknown(catalog, name, ret_error);
	return NULL;
}

bool catalog_has_early_dhcp(const struct catalog *catalog, const char *name)
{
	for (size_t i = 0; name != NULL && i < catalog->count; i++) {
		const char *pattern = catalog->downloads[i].early_dhcp;

		if (pattern != NULL && fnmatch(pattern, name, FNM_EXTMATCH | FNM_CASEFOLD) == 0)
			return true;
	}
	return false;
}

/* ---- reading and validating the files */

#define FILE_BYTES_MAX (1u << 20)
#define KEY_DIRECTORY  "signing-keys"
#define WORDS(...)     ((const char *const[]){__VA_ARGS__, NULL})

struct reader {
	struct recipe_yaml yaml;
	struct catalog *catalog;
	const struct invocation *in; /* may be NULL */
	const char *folder;
	/* The entries of the download that is being read. */
	const struct yaml_node *system, *release, *arch, *medium;
};

/* ---- placeholders */

static const struct recipe_var *recipe_var_of(const struct reader *reader, const char *name)
{
	const struct recipe_set *set = &reader->catalog->recipes;

	for (size_t i = 0; i < set->count; i++) {
		const struct recipe *recipe = set->recipes[i];

		if (strcmp(recipe->name, basename(reader->folder)) != 0)
			continue;
		for (size_t k = 0; k < recipe->var_count; k++)
			if (strcmp(recipe->vars[k].name, name) == 0)
				return &recipe->vars[k];
	}
	return NULL;
}

/* A --var that the recipe cannot use is meant for another system, or is refused later. */
static const char *variable_of(const struct reader *reader, const char *name, const char *fallback)
{
	const struct recipe_var *var = recipe_var_of(reader, name);
	const char *value = var != NULL && var->fallback != NULL ? var->fallback : fallback, *given;
	size_t iterator = 0, bytes = strlen(name);

	while (reader->in != NULL && (given = command_next(reader->in, "var", &iterator)) != NULL) {
		if (strncmp(given, name, bytes) != 0 || given[bytes] != '=')
			continue;
		given += bytes + 1;
		if (given[0] != '\0' && (var == NULL || var->pattern == NULL ||
						fnmatch(var->pattern, given, FNM_EXTMATCH) == 0))
			value = given;
	}
	return value;
}

static const char *value_of(struct reader *reader, const char *name)
{
	const struct yaml_node *node = yaml_tree_get(reader->release, name);

	if (strcmp(name, "release") == 0)
		return reader->release->key->text;
	if (strcmp(name, "arch") == 0)
		return reader->arch->key->text;
	if (node == NULL)
		node = yaml_tree_get(reader->arch, name);
	if (node != NULL)
		return recipe_yaml_scalar(&reader->yaml, node);
	node = yaml_tree_get(yaml_tree_get(reader->system, "vars"), name);
	return node != NULL ? variable_of(reader, name, recipe_yaml_scalar(&reader->yaml, node))
			    : NULL;
}

/* `text` is a value of the medium's `key`, or NULL. */
static const char *expand(struct reader *reader, const char *key, const char *text)
{
	struct yaml_tree *tree = reader->yaml.tree;
	const char *at, *done = "";
	size_t bytes;

	if (text == NULL)
		return NULL;
	while ((at = recipe_next_placeholder(text, &bytes)) != NULL) {
		const char *name = yaml_tree_copy(tree, at + strlen("@{"), bytes);
		const char *value = value_of(reader, name);

		if (value == NULL) {
			recipe_yaml_fail(&reader->yaml, yaml_tree_get(reader->medium, key),
				"@{%s} is not defined for release %s on %s", name,
				reader->release->key->text, reader->arch->key->text);
			return "";
		}
		done = yaml_format(tree, "%s%.*s%s", done, (int)(at - text), text, value);
		text = at + bytes + strlen("@{}");
	}
	return yaml_format(tree, "%s%s", done, text);
}

static const char *read_text(struct reader *reader, const char *key)
{
	return expand(reader, key, recipe_yaml_text(&reader->yaml, reader->medium, key));
}

static const char *read_required(struct reader *reader, const char *key)
{
	return expand(reader, key, recipe_yaml_need(&reader->yaml, reader->medium, key));
}

static struct recipe_texts read_texts(struct reader *reader, const char *key, bool is_required)
{
	struct recipe_texts texts = recipe_yaml_texts(&reader->yaml, reader->medium, key);

	if (is_required && texts.count == 0)
		recipe_yaml_fail(&reader->yaml, reader->medium, "%s needs the key '%s'",
			reader->medium->key->text, key);
	for (size_t i = 0; i < texts.count; i++)
		texts.text[i] = expand(reader, key, texts.text[i]);
	return texts;
}

/* ---- one download */

/* Keys are looked up as templates are. One that is missing is reported when it is needed. */
static const char *find_key(const struct reader *reader, const char *name)
{
	const struct recipe_texts *commons = &reader->catalog->recipes.commons;
	const char *own = yaml_format(reader->yaml.tree, "%s/%s", reader->folder, name),
		   *path = own;

	for (size_t i = 0; access(path, F_OK) != 0 && errno == ENOENT; i++) {
		if (i == commons->count)
			return own;
		path = yaml_format(
			reader->yaml.tree, "%s/" KEY_DIRECTORY "/%s", commons->text[i], name);
	}
	return path;
}

/* "none" must be written out, so that a forgotten key does not turn the verification off. */
static void read_signature(struct reader *reader, struct catalog_download *download)
{
	struct recipe_texts names = read_texts(reader, "signature", true);
	const char *word = names.count == 1 ? names.text[0] : "";
	const bool is_signed = strcmp(word, "none") != 0;

	if (is_signed && strcmp(word, "inline") != 0)
		download->signatures = names;
	download->keys = read_texts(reader, "key", is_signed);
	for (size_t i = 0; i < download->keys.count; i++)
		download->keys.text[i] = find_key(reader, download->keys.text[i]);
	if (!is_signed && (download->keys.count > 0 || download->index != NULL))
		recipe_yaml_fail(&reader->yaml, reader->medium,
			"'signature: none' excludes the keys 'key' and 'index'");
	if (fnmatch(is_signed ? "@(http|https|file)://*" : "@(https|file)://*", download->base,
		    FNM_EXTMATCH) != 0)
		recipe_yaml_fail(&reader->yaml, reader->medium,
			"base must be an https or file URL, or with a signature an http URL");
}

static void read_name(struct reader *reader, struct catalog_download *download)
{
	struct yaml_tree *tree = reader->yaml.tree;

	download->system = reader->system->key->text;
	download->release = reader->release->key->text;
	download->arch = reader->arch->key->text;
	download->codename = recipe_yaml_text(&reader->yaml, reader->release, "codename");
	download->name = yaml_format(tree, "%s:%s", download->system, download->release);
	if (strcmp(download->arch, SYSTEM_NAME_DEFAULT_ARCH) != 0)
		download->name = yaml_format(tree, "%s:%s", download->name, download->arch);
	if (!system_name_is(download->name) || !catalog_is_selected(download, download->name))
		recipe_yaml_fail(&reader->yaml, reader->release,
			"'%.100s' is not a valid name: use letters, digits, '-', '_' and '.', and "
			"architectures such as amd64 and arm64",
			download->name);

	char *image = yaml_format(
		tree, "%s%s", download->name, download->kind == CATALOG_DISK ? "-disk" : "");
	for (char *colon; (colon = strchr(image, ':')) != NULL;)
		*colon = '-';
	download->image = image;
}

/* `needs` maps patterns for RELEASE:ARCH to phrases. Appends those that apply to `done`. */
static const char *read_needs(
	struct reader *reader, const struct yaml_node *owner, const char *done)
{
	struct yaml_tree *tree = reader->yaml.tree;
	const struct yaml_node *map =
		recipe_yaml_map(&reader->yaml, yaml_tree_get(owner, "needs"), NULL);
	const char *name =
		yaml_format(tree, "%s:%s", reader->release->key->text, reader->arch->key->text);

	for (const struct yaml_node *need = map != NULL ? map->first : NULL; need != NULL;
		need = need->next) {
		const char *text = recipe_yaml_scalar(&reader->yaml, need);

		if (text != NULL && fnmatch(need->key->text, name, FNM_EXTMATCH) == 0)
			done = yaml_format(tree, "%s%s%s", done, done[0] != '\0' ? "; " : "", text);
	}
	return done;
}

/* The first download of a name and kind wins. */
static void read_download(struct reader *reader, enum catalog_kind kind)
{
	struct catalog_download download = {.kind = kind};
	struct catalog *catalog = reader->catalog;

	read_name(reader, &download);
	download.base = read_required(reader, "base");
	download.directory = read_required(reader, "directory");
	download.files = read_texts(reader, "file", true);
	download.list = read_required(reader, "list");
	download.index = read_text(reader, "index");
	download.early_dhcp = read_text(reader, "early_dhcp");
	download.needs = read_needs(reader, reader->medium, read_needs(reader, reader->system, ""));
	read_signature(reader, &download);
	for (size_t i = 0; i < catalog->count; i++)
		if (catalog->downloads[i].kind == kind &&
			catalog_is_selected(&catalog->downloads[i], download.name))
			return;
	ARRAY_PUSH(catalog->downloads, catalog->count, download);
}

/* ---- files */

/* The first entry of a map of maps, which must not be empty. */
static const struct yaml_node *first_entry(struct reader *reader, const char *key)
{
	const struct yaml_node *map =
		recipe_yaml_map(&reader->yaml, yaml_tree_get(reader->system, key), NULL);

	if (map == NULL || map->first == NULL) {
		recipe_yaml_fail(&reader->yaml, reader->system, "%s needs the key '%s'",
			reader->system->key->text, key);
		return NULL;
	}
	for (const struct yaml_node *entry = map->first; entry != NULL; entry = entry->next)
		(void)recipe_yaml_pairs(&reader->yaml, entry);
	return map->first;
}

static void read_media(struct reader *reader)
{
	for (enum catalog_kind kind = 0; kind < CATALOG_KINDS; kind++) {
		reader->medium = recipe_yaml_map(&reader->yaml,
			yaml_tree_get(reader->system, catalog_kind_key(kind)),
			WORDS("base", "directory", "file", "list", "index", "signature", "key",
				"needs", "early_dhcp"));
		if (reader->medium != NULL)
			read_download(reader, kind);
	}
}

static void read_system(struct reader *reader)
{
	recipe_yaml_map(&reader->yaml, reader->system,
		WORDS("releases", "architectures", "vars", "needs", "installer", "disk"));
	(void)recipe_yaml_pairs(&reader->yaml, yaml_tree_get(reader->system, "vars"));
	const struct yaml_node *arches = first_entry(reader, "architectures");

	if (yaml_tree_get(reader->system, "installer") == NULL &&
		yaml_tree_get(reader->system, "disk") == NULL)
		recipe_yaml_fail(&reader->yaml, reader->system,
			"%s needs the key 'installer' or 'disk'", reader->system->key->text);
	for (reader->release = first_entry(reader, "releases"); reader->release != NULL;
		reader->release = reader->release->next)
		for (reader->arch = arches; reader->arch != NULL; reader->arch = reader->arch->next)
			read_media(reader);
}

static void read_folder(struct reader *reader)
{
	struct recipe_yaml *yaml = &reader->yaml;
	const char *path = yaml_format(yaml->tree, "%s/downloads.yaml", reader->folder);
	struct yaml_tree_error error;
	char *text, why[200];
	size_t bytes;
	int result = text_file_read(path, FILE_BYTES_MAX, &text, &bytes, why, sizeof why);

	if (result != 0) {
		if (result != -ENOENT)
			snprintf(yaml->error, sizeof yaml->error, "cannot read %.500s: %s", path,
				why);
		return;
	}
	const struct yaml_node *root =
		yaml_tree_read(yaml->tree, path, yaml_tree_copy(yaml->tree, text, bytes), &error);

	free(text);
	if (root == NULL)
		snprintf(yaml->error, sizeof yaml->error, "%.500s:%u: %s", path, error.line,
			error.text);
	else if (recipe_yaml_map(yaml, root, NULL) != NULL)
		for (reader->system = root->first; reader->system != NULL;
			reader->system = reader->system->next)
			read_system(reader);
}

static int by_name(const void *a, const void *b)
{
	const struct catalog_download *one = a, *other = b;
	int order = strverscmp(one->name, other->name);

	return order != 0 ? order : (int)one->kind - (int)other->kind;
}

/* Returns the exit code of loading the recipes. It stops at an invalid file, whose error is in the reader. */
static int read_catalog(const struct ctl *ctl, struct reader *reader)
{
	struct catalog *catalog = reader->catalog;
	const struct recipe_texts *folders = &catalog->recipes.folders;

	*catalog = (struct catalog){.count = 0};
	const int result = recipe_set_load(ctl,
		reader->in != NULL ? command_text(reader->in, "recipe") : NULL, &catalog->recipes);

	if (result != CTL_OK)
		return result;
	reader->yaml.tree = catalog->recipes.tree;
	for (size_t i = 0; reader->yaml.error[0] == '\0' && i < folders->count; i++) {
		reader->folder = folders->text[i];
		read_folder(reader);
	}
	ARRAY_SORT(catalog->downloads, catalog->count, by_name);
	return CTL_OK;
}

/* An invalid file is an error, because a shipped entry must not take the place of the site's. */
int catalog_load(const struct ctl *ctl, const struct invocation *in, struct catalog *ret_catalog)
{
	struct reader reader = {.catalog = ret_catalog, .in = in};
	const int result = read_catalog(ctl, &reader);

	return reader.yaml.error[0] != '\0' ? ctl_fail(ctl, CTL_USAGE, "%s", reader.yaml.error)
					    : result;
}

void catalog_load_optional(const struct ctl *ctl, struct catalog *ret_catalog)
{
	struct reader reader = {.catalog = ret_catalog};

	if (read_catalog(ctl, &reader) == CTL_OK && reader.yaml.error[0] != '\0')
		ctl_caution(ctl, CODE(recipe_invalid), "the catalogue of systems is incomplete: %s",
			reader.yaml.error);
}

void catalog_fini(struct catalog *catalog)
{
	recipe_set_fini(&catalog->recipes);
	free(catalog->downloads);
	*catalog = (struct catalog){.count = 0};
}
