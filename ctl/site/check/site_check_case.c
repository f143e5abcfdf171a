/* Names that differ only in letter case, and that a command could not create: those of hosts, and those of
 * the variables of one object. proto/rule/review warns of other pairs.
 *
 * Errors are a pair of hosts or of a host's variables in a table, and a host beside one that only the
 * cluster has. A cluster may have such a pair from before: then the error's text, which names no
 * place, excuses it (site_excuse.c). Other pairs are warnings: YAML may be the export of a cluster
 * that has them. */
#include "ctl/site/check/site_check.h"

#include "proto/diag/codes/object.h"
#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"
#include "proto/yaml/yaml_make.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static uint32_t folded_hash(const char *name)
{
	char folded[RULE_NAME_MAX + 1] = "";

	for (size_t i = 0; i < RULE_NAME_MAX && name[i] != '\0'; i++)
		folded[i] = (char)tolower((unsigned char)name[i]);
	return hash_string(folded);
}

static void report(struct site_view *view, const struct yaml_node *node, const char *const names[3],
	bool is_refused)
{
	bool is_in_order = strcmp(names[1], names[2]) < 0;
	const char *text = yaml_format(view->site->tree,
		"the %ss %s and %s differ only in letter case: use one spelling, or rename one",
		names[0], names[is_in_order ? 1 : 2], names[is_in_order ? 2 : 1]);

	/* When the cluster itself is checked, its pairs are collected as errors. */
	if (is_refused || view->site->told != NULL)
		site_error(view->site, node, "%s", text);
	else
		site_warn(view->site, node, CODE_ONLY(letter_case), "%s", text);
}

/* `hosts` has the first host of each name. */
static void check_name(
	struct site_view *view, struct hash_table *hosts, const struct site_object *object)
{
	const uint32_t hash = folded_hash(object->name);
	const struct site_object *other;
	size_t cursor = 0;

	do
		other = hash_table_next(hosts, hash, &cursor);
	while (other != NULL && strcasecmp(other->name, object->name) != 0);
	if (other == NULL)
		hash_table_put(hosts, hash, (void *)(uintptr_t)object);
	else if (object->node != NULL)
		report(view, site_key_node(object, "name"),
			(const char *const[]){"host", other->name, object->name},
			object->table != NULL || other->table != NULL || other->node == NULL);
}

/* The first of the object's variables that has this name in any letter case. */
static const char *spelling_in(const struct site_object *object, const char *name)
{
	size_t *count;
	Pxe__Variable **vars = *(Pxe__Variable ***)field_at(object->message, "vars", &count);

	for (size_t i = 0; i < *count; i++)
		if (strcasecmp(vars[i]->name, name) == 0)
			return vars[i]->name;
	return name;
}

static void check_variable(
	struct site_view *view, const struct site_object *object, const char *name)
{
	const char *other = spelling_in(object, name);

	if (object->node == NULL || strcmp(other, name) == 0)
		return;
	/* One of the two may have been merged into a row. */
	const struct yaml_node *vars = yaml_tree_get(object->node, "vars");
	const struct yaml_node *value = yaml_tree_get(vars, name);
	value = value != NULL ? value : yaml_tree_get(vars, other);
	report(view, value != NULL ? value->key : object->node,
		(const char *const[]){"variable", other, name}, object->table != NULL);
}

static void check_variables(struct site_view *view, const struct site_object *object)
{
	size_t *count;
	Pxe__Variable ***vars = field_at(object->message, "vars", &count);

	for (size_t i = 0; vars != NULL && i < *count; i++)
		check_variable(view, object, (*vars)[i]->name);
}

void site_check_case(struct site_view *view)
{
	struct hash_table hosts = {0};

	if (view->cluster != NULL)
		check_variables(view, view->cluster);
	for (size_t i = 0; i < view->count; i++) {
		if (view->objects[i]->kind == KIND(HOST))
			check_name(view, &hosts, view->objects[i]);
		if (view->objects[i]->kind != KIND(SETTINGS))
			check_variables(view, view->objects[i]);
	}
	hash_table_fini(&hosts);
}
