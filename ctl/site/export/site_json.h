/* ctl/site/export/site_json.h: a site file as JSON. JSON is also YAML, so `apply` reads it. */
#ifndef CTL_SITE_SITE_JSON_H
#define CTL_SITE_SITE_JSON_H

#include "ctl/cli/ctl.h"
#include "proto/yaml/yaml_tree.h"

/* Prints the tree as the command's document, without its remarks. Returns CTL_OK, or an exit code after
 * printing the error. */
int site_json_print(const struct ctl *ctl, const struct yaml_node *root);

#endif
