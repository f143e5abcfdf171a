#include "proto/yaml/yaml_file.h"

#include <errno.h>
#include <string.h>

#define ERRORS_MAX  20 /* more would only scroll the first ones away */
#define COLUMNS_MAX 120u

static void add_source(struct yaml_file *file, const struct yaml_node *node)
{
	const char *at = file->text;

	for (unsigned i = 1; i < node->line && at != NULL; i++) {
		at = strchr(at, '\n');
		at = at == NULL ? NULL : at + 1;
	}
	if (at == NULL || node->column > COLUMNS_MAX)
		return;
	size_t length = strcspn(at, "\r\n");
	strbuf_printf(&file->report, "\n    %.*s\n    ",
		(int)(length < COLUMNS_MAX ? length : COLUMNS_MAX), at);
	for (size_t i = 1; i < node->column; i++)
		strbuf_add_char(&file->report, i <= length && at[i - 1] == '\t' ? '\t' : ' ');
	for (unsigned i = 0; i == 0 || (i < node->width && i < COLUMNS_MAX / 2); i++)
		strbuf_add_char(&file->report, i == 0 ? '^' : '~');
}

void yaml_file_error(struct yaml_file *file, const struct yaml_node *node, const char *format, ...)
{
	const struct yaml_node start = {.line = 1, .column = 1};
	va_list args;

	if (file->errors++ >= ERRORS_MAX)
		return;
	if (node == NULL)
		node = &start;
	strbuf_item(&file->report, "\n", "%s:%u:%u: error: ", file->name, node->line, node->column);
	va_start(args, format);
	strbuf_vprintf(&file->report, format, args);
	va_end(args);
	add_source(file, node);
}

int yaml_file_open(struct yaml_file *file, const char *text, const char *name, char *ret_error,
	size_t error_bytes)
{
	struct yaml_tree_error error;

	*file = (struct yaml_file){.text = text,
		.name = name,
		.tree = yaml_tree_new(),
		.report = strbuf_over(ret_error, error_bytes)};
	file->root = yaml_tree_read(file->tree, name, text, &error);
	if (file->root == NULL)
		yaml_file_error(file,
			&(struct yaml_node){.line = error.line, .column = error.column}, "%s",
			error.text);
	else if (file->root->kind != YAML_MAP)
		yaml_file_error(file, NULL, "expected lines of the form 'key: value'");
	return file->errors > 0 ? yaml_file_close(file) : 0;
}

int yaml_file_close(struct yaml_file *file)
{
	yaml_tree_free(file->tree);
	return file->errors > 0 ? -EINVAL : 0;
}
