/* Reading the files of a site: YAML, tables and scripts. */
#include "ctl/cli/text_file.h"
#include "ctl/site/read/site_impl.h"
#include "proto/yaml/yaml_make.h"

#include <stdlib.h>
#include <string.h>

/* A node has no file if an import has made it. */
char *site_path(struct site *site, const struct yaml_node *from)
{
	const char *slash =
		from->text[0] == '/' || from->file == NULL ? NULL : strrchr(from->file, '/');
	char *joined =
		yaml_format(site->tree, "%.*s%s", slash == NULL ? 0 : (int)(slash - from->file) + 1,
			slash == NULL ? "" : from->file, from->text);

	return strcmp(joined, "-") != 0 ? joined : yaml_tree_copy(site->tree, "./-", 3);
}

bool site_keep_file(struct site *site, const char *path, const char *text, char *real)
{
	if (site->file_count == SITE_FILES_MAX) {
		free(real);
		return false;
	}
	site->files[site->file_count++] = (struct site_file){path, text, real};
	return true;
}

const char *site_read_file(struct site *site, const struct yaml_node *from, const char *path,
	bool is_script, size_t max_bytes)
{
	bool is_stdin = from == NULL && site->from_stdin;
	char *text, error[400], *real;
	size_t bytes;

	for (size_t i = 0; i < site->file_count; i++)
		if (strcmp(site->files[i].path, path) == 0)
			return site->files[i].text; /* a template of several profiles */
	if (site->no_files) {
		site_error(site, from, "%s: files are not read here", path);
		return NULL;
	}
	if (is_script &&
		text_file_read_template(path, max_bytes, &text, error, sizeof error) != 0) {
		site_error(site, from, "%s", error);
		return NULL;
	}
	if (!is_script && text_file_read(is_stdin ? "-" : path, max_bytes, &text, &bytes, error,
				  sizeof error) != 0) {
		site_error(site, from, "cannot read %s: %s", path, error);
		return NULL;
	}
	const char *copy = yaml_tree_copy(site->tree, text, strlen(text));
	free(text);
	site->file_bytes += strlen(copy);
	real = is_stdin ? NULL : realpath(path, NULL);
	if (site->file_bytes > SITE_FILE_BYTES_MAX || !site_keep_file(site, path, copy, real)) {
		site_error(site, from, "%s exceeds the limit of %u files and %zu MB in total", path,
			SITE_FILES_MAX, SITE_FILE_BYTES_MAX >> 20);
		return NULL;
	}
	return copy;
}
