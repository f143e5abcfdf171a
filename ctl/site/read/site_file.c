/* Reading the files of a site: YAML, tables and scripts. */
#include "ctl/site/read/site_impl.h"

#include "ctl/cli/text_file.h"
#include "proto/base/file.h"

#include <stdlib.h>
#include <string.h>

/* from: the file that names the path; NULL: none does, as in what an import makes. */
static char *join(struct site *site, const char *from, const char *path)
{
	const char *slash = path[0] == '/' || from == NULL ? NULL : strrchr(from, '/');
	size_t length = slash == NULL ? 0 : (size_t)(slash - from) + 1, bytes = strlen(path);
	char *joined = yaml_tree_alloc(site->tree, length + bytes + 1);

	if (length > 0)
		memcpy(joined, from, length);
	memcpy(joined + length, path, bytes);
	return strcmp(joined, "-") != 0 ? joined : yaml_tree_copy(site->tree, "./-", 3);
}

char *site_path(struct site *site, const struct yaml_node *from)
{
	return join(site, from->file, from->text);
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
