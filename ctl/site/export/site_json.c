#include "ctl/site/export/site_json.h"

#include "ctl/cli/ctl_report.h"
#include "proto/base/text.h"

#include <string.h>

/* NULL if the text is not UTF-8. */
static json_t *scalar_json(const struct yaml_node *node)
{
	const char *text = node->text;
	uint64_t number;

	if (node->quoted)
		return json_string(text);
	if (strcmp(text, "true") == 0 || strcmp(text, "false") == 0)
		return json_boolean(text[0] == 't');
	if ((text[0] != '0' || text[1] == '\0') && text[strspn(text, "0123456789")] == '\0' &&
		text_u64_parse(text, UINT32_MAX, &number) == 0)
		return json_integer((json_int_t)number);
	return json_string(text);
}

/* NULL if a text in it is not UTF-8. The depth is at most YAML_TREE_DEPTH_MAX. */
static json_t *node_json(const struct yaml_node *node)
{
	json_t *json;

	if (node->kind == YAML_TEXT)
		return scalar_json(node);
	json = node->kind == YAML_MAP ? json_object() : json_array();
	for (const struct yaml_node *child = node->first; child != NULL; child = child->next) {
		if ((node->kind == YAML_MAP
				    ? json_object_set_new(json, child->key->text, node_json(child))
				    : json_array_append_new(json, node_json(child))) != 0) {
			json_decref(json);
			return NULL;
		}
	}
	return json;
}

int site_json_print(const struct ctl *ctl, const struct yaml_node *root)
{
	json_t *json = node_json(root);

	if (json == NULL)
		return ctl_fail(ctl, CTL_REFUSED,
			"the configuration has a text that is not UTF-8, which JSON cannot hold; "
			"run the command without -o json");
	return ctl_print_document(ctl, json);
}
