#include "ctl/site/read/site_var_file.h"

#include "ctl/cli/var_file.h"
#include "ctl/site/read/site_impl.h"

/* Returns "" after an error. */
static const char *read_value(struct site *site, const struct yaml_node *file)
{
	const char *path = site_path(site, file);
	const char *text = site_read_file(site, file, path, false, VAR_FILE_BYTES_MAX);
	char why[VAR_FILE_WHY_BYTES];

	if (text == NULL)
		return "";
	const size_t bytes = var_file_value_bytes(text, why);

	if (bytes == 0)
		site_error(site, file, "cannot read %s: %s", path, why);
	return yaml_tree_copy(site->tree, text, bytes);
}

void site_var_file_expand(struct site *site, const struct yaml_node *object)
{
	const struct yaml_node *vars = yaml_tree_get(object, "vars");

	for (struct yaml_node *var = vars != NULL ? vars->first : NULL; var != NULL;
		var = var->next) {
		const struct yaml_node *file = yaml_tree_get(var, "file");

		if (file == NULL || file->kind != YAML_TEXT || var->count != 1)
			continue;
		var->text = read_value(site, file);
		var->kind = YAML_TEXT;
		var->quoted = true;
		var->first = var->last = NULL;
		var->count = 0;
	}
}
