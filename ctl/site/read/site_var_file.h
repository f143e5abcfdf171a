/* ctl/site/read/site_var_file.h: variables of a site file that are written as {file: PATH}. */
#ifndef CTL_SITE_READ_SITE_VAR_FILE_H
#define CTL_SITE_READ_SITE_VAR_FILE_H

#include "ctl/site/read/site.h"

/* Replaces each such value among the object's `vars` by the file's text, or reports an error. */
void site_var_file_expand(struct site *site, const struct yaml_node *object);

#endif
