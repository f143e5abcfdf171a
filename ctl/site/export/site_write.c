/* A site file of what the cluster has. */
#include "ctl/site/export/site_write.h"

#include "ctl/site/export/site_json.h"
#include "proto/base/array.h"
#include "proto/value/value_write.h"
#include "proto/yaml/yaml_make.h"

#include <string.h>

/* A pool's subnet is not among the keys. */
static void write_fields(
	struct yaml_tree *tree, struct yaml_node *map, const ProtobufCMessage *message)
{
	const struct field *field = NULL;

	while ((field = field_next(field_of_type(message->descriptor), field)) != NULL)
		value_write(tree, map, field, message, false);
}

/* Appends the object to its section of `parent`, and returns its map. */
static struct yaml_node *write_object(
	struct yaml_tree *tree, struct yaml_node *parent, const ProtobufCMessage *object)
{
	struct yaml_node *section =
		yaml_list(tree, parent, kind_of_type(object->descriptor)->section);
	struct yaml_node *map = yaml_tree_add(tree, section, YAML_MAP);

	yaml_set(tree, map, "name", kind_object_name(object));
	write_fields(tree, map, object);
	return map;
}

static void write_subnets(struct yaml_tree *tree, struct yaml_node *root,
	const Pxe__ObjectList *subnets, const Pxe__ObjectList *pools)
{
	for (size_t i = 0; i < subnets->n_subnets; i++) {
		struct yaml_node *map = write_object(tree, root, &subnets->subnets[i]->base);

		for (size_t j = 0; j < pools->n_pools; j++)
			if (strcmp(pools->pools[j]->subnet, subnets->subnets[i]->name) == 0)
				write_object(tree, map, &pools->pools[j]->base);
	}
}

static int by_order(const void *a, const void *b)
{
	const Pxe__Group *one = *(Pxe__Group *const *)a, *other = *(Pxe__Group *const *)b;

	return one->order != other->order ? (one->order < other->order ? -1 : 1)
					  : strcmp(one->name, other->name);
}

/* Groups are written in the order in which they apply, other objects in that of their names. */
static void write_section(struct yaml_tree *tree, struct yaml_node *root,
	const Pxe__ObjectList *const lists[KIND_MAX], Pxe__ObjectKind kind)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(lists[kind], kind, &count);
	ProtobufCMessage **sorted = yaml_tree_alloc(tree, (count + 1) * sizeof *sorted);

	for (size_t i = 0; i < count; i++)
		sorted[i] = objects[i];
	if (kind == KIND(GROUP))
		ARRAY_SORT(sorted, count, by_order);
	for (size_t i = 0; i < count; i++)
		write_object(tree, root, sorted[i]);
}

static void write_sections(struct yaml_tree *tree, struct yaml_node *root,
	const Pxe__ObjectList *const lists[KIND_MAX])
{
	write_fields(tree, yaml_map(tree, root, "cluster"), &lists[KIND(SETTINGS)]->settings->base);
	write_subnets(tree, root, lists[KIND(SUBNET)], lists[KIND(POOL)]);
	write_section(tree, root, lists, KIND(IMAGE));
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;)
		if (kind->id != KIND(SUBNET) && kind->id != KIND(POOL) && kind->id != KIND(IMAGE))
			write_section(tree, root, lists, kind->id);
}

int site_write_json(const struct ctl *ctl, const Pxe__ObjectList *const lists[KIND_MAX])
{
	struct yaml_tree *tree = yaml_tree_new();
	struct yaml_node *root = yaml_tree_add(tree, NULL, YAML_MAP);
	int result;

	yaml_set_plain(tree, root, "version", "1");
	write_sections(tree, root, lists);
	result = site_json_print(ctl, root);
	yaml_tree_free(tree);
	return result;
}

int site_write(const Pxe__ObjectList *const lists[KIND_MAX], FILE *out)
{
	const Pxe__Settings *settings = lists[KIND(SETTINGS)]->settings;
	struct yaml_tree *tree = yaml_tree_new();
	struct yaml_node *root = yaml_tree_add(tree, NULL, YAML_MAP);
	int result;

	write_sections(tree, root, lists);
	/* Scripts compare exports with saved ones, so this line keeps its wording. */
	fprintf(out,
		"# site.yaml: what the cluster %s has. Change it, then: pxectl diff -f site.yaml\n",
		settings->cluster);
	fputs("version: 1\n", out);
	result = yaml_write(root, out);
	yaml_tree_free(tree);
	return result;
}
