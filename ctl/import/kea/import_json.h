/* ctl/import/kea/import_json.h: JSON as Kea reads it, as a tree with the place of every value: comments
 * of three kinds (#, //, and C's), a comma too many, and <?include "file"?>. Texts are `quoted`;
 * true, 1 and null are not. Pure but for includes; one that cannot be read is told, and is as if it
 * were empty. */
#ifndef CTL_IMPORT_KEA_IMPORT_JSON_H
#define CTL_IMPORT_KEA_IMPORT_JSON_H

#include "ctl/import/common/import.h"

/* NULL when it is no JSON: a remark says where. */
struct yaml_node *import_json_parse(struct import *im, const char *path, const char *text);
/* The one behind it, or if `is_inside` the first one in it: through a whole tree. NULL: the end. */
struct yaml_node *import_json_next(struct yaml_node *at, bool is_inside);
/* The one by that key, which gets its `mark`: somebody took it. NULL: none, or null. */
struct yaml_node *import_json_take(struct yaml_node *map, const char *key);
/* Marks the node as handled, so that nothing in it is reported. */
void import_json_done(struct yaml_node *node);
/* Of a list by that key the first member; NULL: none. */
struct yaml_node *import_json_first(struct yaml_node *map, const char *key);
/* A text, number or flag by that key; NULL: none, or another kind. */
const char *import_json_text(struct yaml_node *map, const char *key);
bool import_json_flag(struct yaml_node *map, const char *key, bool usual);
struct import_at import_json_at(const struct yaml_node *node);

#endif
