/* proto/yaml/yaml_make.h: trees of yaml_tree.h that are made piece by piece, and written as YAML.
 *
 * Pure but for yaml_write(). All texts are copied into the tree's memory.
 */
#ifndef PROTO_YAML_YAML_MAKE_H
#define PROTO_YAML_YAML_MAKE_H

#include "proto/yaml/yaml_tree.h"

#include <stdarg.h>
#include <stdio.h>

char *yaml_vformat(struct yaml_tree *tree, const char *format, va_list args)
	__attribute__((format(printf, 2, 0)));
char *yaml_format(struct yaml_tree *tree, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Bytes as "01:52:54". */
char *yaml_pairs(struct yaml_tree *tree, const void *data, size_t size);

/* The map or list by that key of a map, made if it is not there; another kind there is replaced. */
struct yaml_node *yaml_map(struct yaml_tree *tree, struct yaml_node *map, const char *key);
struct yaml_node *yaml_list(struct yaml_tree *tree, struct yaml_node *map, const char *key);
void yaml_set(struct yaml_tree *tree, struct yaml_node *map, const char *key, const char *text);
/* true, false or a number, which is written without quotes. */
void yaml_set_plain(
	struct yaml_tree *tree, struct yaml_node *map, const char *key, const char *text);
/* A text at the end of the list by that key, unless it is in it already. */
void yaml_add(struct yaml_tree *tree, struct yaml_node *map, const char *key, const char *text);
/* The value by that key, and its text; NULL: none, and no text. */
struct yaml_node *yaml_child(const struct yaml_node *map, const char *key);
const char *yaml_get(const struct yaml_node *map, const char *key);
/* What `from` has below it (texts, lists, maps) into `to`; what `to` has already stays. */
void yaml_inherit(struct yaml_tree *tree, struct yaml_node *to, const struct yaml_node *from);
void yaml_drop(struct yaml_node *node);

/* What is below a map, as a block: lists of texts on one line, remarks above what they are on.
 * Returns 0 or -EIO. */
int yaml_write(const struct yaml_node *map, FILE *out);

#endif
