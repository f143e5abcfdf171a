/* proto/yaml/yaml_file.h: a small YAML file whose root is a map, and the errors found in it.
 *
 * Pure. Each error reads "file:line:column: error: ...", followed by the source line and a caret.
 */
#ifndef PROTO_YAML_YAML_FILE_H
#define PROTO_YAML_YAML_FILE_H

#include "proto/base/strbuf.h"
#include "proto/yaml/yaml_tree.h"

struct yaml_file {
	const char *text, *name;
	struct yaml_tree *tree;
	const struct yaml_node *root;
	struct strbuf report;
	unsigned errors;
};

/* 0, or -EINVAL with the error in ret_error. The arguments are borrowed until yaml_file_close(),
 * and later errors are appended to ret_error. */
int yaml_file_open(struct yaml_file *file, const char *text, const char *name, char *ret_error,
	size_t error_bytes);
/* `node` is NULL for an error of the whole file. */
void yaml_file_error(struct yaml_file *file, const struct yaml_node *node, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* 0, or -EINVAL if an error was reported. */
int yaml_file_close(struct yaml_file *file);

#endif
