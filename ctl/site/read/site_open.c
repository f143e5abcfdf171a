/* Opening a site: its first file and those that it includes, each YAML or a table. */
#include "ctl/cli/text_file.h"
#include "ctl/site/read/site_impl.h"
#include "ctl/site/read/site_table.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/site.h"

#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

static bool has_table_name(const char *path)
{
	return fnmatch("*.[ct]sv", path, FNM_CASEFOLD) == 0;
}

/* Was the same file read before? The new one is the last. */
static bool is_again(struct site *site, const struct yaml_node *from)
{
	const struct site_file *last = &site->files[site->file_count - 1];

	for (size_t i = 0; i + 1 < site->file_count && last->real != NULL; i++) {
		if (site->files[i].real != NULL && strcmp(site->files[i].real, last->real) == 0) {
			site_error(site, from, "%s was already read%s: include each file once",
				last->path, i == 0 ? ", it is the site file itself" : "");
			return true;
		}
	}
	return false;
}

/* Excel's plain CSV is in a code page of Windows, and the file does not say in which. */
static void read_table(struct site *site, const struct site_file *file)
{
	struct yaml_node at = {.file = file->path, .width = 1};

	if (text_is_utf8(file->text, &at.line, &at.column))
		site_read_csv(site, file->path, file->text);
	else
		site_error_coded(site, &at, CODE_NAME(file_encoding),
			"this character is not UTF-8: save the table as CSV UTF-8");
}

/* A file with another name than .csv or .tsv is a table if it has a header and is no YAML map. */
static void read_text(struct site *site, struct site_file *file, bool is_first)
{
	struct yaml_tree_error error;
	struct yaml_node *root;

	if (has_table_name(file->path)) {
		read_table(site, file);
		return;
	}
	root = yaml_tree_read(site->tree, file->path, file->text, &error);
	if ((root == NULL || root->kind != YAML_MAP) && site_is_table(file->text)) {
		read_table(site, file);
	} else if (root == NULL) {
		site_error_at(site, file->path, error.line, error.column, "%s", error.text);
	} else {
		site->root = is_first ? root : site->root;
		site_read_root(site, root, is_first);
	}
}

/* The files that a file includes are read after it; none twice, so there are no circles. Included
 * files do not include others. */
static void read_one(
	struct site *site, const struct yaml_node *from, const char *path, const char *given)
{
	size_t before = site->file_count, objects = site->object_count;
	const char *text = given;

	if (given != NULL)
		(void)site_keep_file(site, path, given, NULL);
	else
		text = site_read_file(site, from, path, false, SITE_FILE_BYTES_MAX);
	if (text != NULL && site->file_count == before) {
		site_error(site, from, "%s was already read: include each file once", path);
		return;
	}
	if (text != NULL && from == NULL && site->from_stdin && text[strspn(text, " \n")] == '\0')
		site_error(site, NULL, "standard input is empty");
	else if (text != NULL && !is_again(site, from))
		read_text(site, &site->files[site->file_count - 1], from == NULL);
	/* YAML with a comment or an empty list is a placeholder, which must not prevent every removal. */
	if (from != NULL && text != NULL && site->object_count == objects &&
		(text[strspn(text, " \t\r\n")] == '\0' || has_table_name(path)))
		site->empty_include = path;
}

static void include(struct site *site, const struct yaml_node *from)
{
	char *pattern = site_path(site, from);
	bool is_glob = strpbrk(pattern, "*?[") != NULL;
	glob_t found;

	if (site->no_files) {
		site_error(site, from, "%s: files are not read here", pattern);
		return;
	}
	if (!is_glob) {
		read_one(site, from, pattern, NULL);
		return;
	}
	memset(&found, 0, sizeof found);
	if (glob(pattern, 0, NULL, &found) != 0)
		site_warn(site, from, CODE(include_unmatched), "no file matches %s", pattern);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		read_one(site, from,
			yaml_tree_copy(site->tree, found.gl_pathv[i], strlen(found.gl_pathv[i])),
			NULL);
	}
	globfree(&found);
}

static void read_includes(struct site *site, const struct yaml_node *root)
{
	const struct yaml_node *list = yaml_tree_get(root, "include");
	const struct yaml_node *item = list != NULL && list->kind == YAML_LIST ? list->first : list;

	for (; item != NULL; item = item == list ? NULL : item->next) {
		if (item->kind != YAML_TEXT) {
			site_error(site, item,
				"include: write names of files, "
				"such as [hosts.d/*.yaml, rack7.csv]");
		} else if (!yaml_tree_is_empty(item)) {
			include(site, item);
		}
	}
}

/* "lab.prod" of "/etc/lab.prod.yaml". */
static const char *default_owner(struct site *site, const char *path)
{
	const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
	const char *dot = strrchr(name, '.');
	size_t length = dot != NULL ? (size_t)(dot - name) : strlen(name);
	char *owner = yaml_tree_copy(site->tree, name, length < 63 ? length : 63);

	for (char *at = owner; *at != '\0'; at++)
		if (strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.",
			    *at) == NULL)
			*at = '-';
	return owner[0] == '\0' || strchr("-_.", owner[0]) != NULL ? "site" : owner;
}

struct site *site_open(const char *path, const char *text, bool no_files)
{
	struct site *site = mem_calloc(1, sizeof *site);

	site->tree = yaml_tree_new();
	site->no_files = no_files;
	site->from_stdin = strcmp(path, "-") == 0;
	site->owner = default_owner(site, site->from_stdin ? "stdin" : path);
	path = site->from_stdin ? "<stdin>" : yaml_tree_copy(site->tree, path, strlen(path));
	site->path = path;
	read_one(site, NULL, path,
		text == NULL ? NULL : yaml_tree_copy(site->tree, text, strlen(text)));
	if (site->root != NULL && site->root->kind == YAML_MAP)
		read_includes(site, site->root);
	for (size_t i = 0; site->root != NULL && i < site->table_count; i++)
		site->tables[i]->owner = default_owner(site, site->tables[i]->file);
	return site;
}

struct site *site_of_tree(const struct yaml_node *root)
{
	struct site *site = site_open("site.yaml", "", true);

	site->root = root;
	site_read_root(site, root, true);
	return site;
}
