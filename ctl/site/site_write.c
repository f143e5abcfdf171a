/* A site file of what the cluster has. */
#include "ctl/site/site_write.h"

#include "ctl/object/objects.h"
#include "ctl/object/value.h"
#include "proto/yaml/yaml_make.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Name and, of a pool, its subnet are not among the keys. */
static void write_object(
	struct yaml_tree *tree, struct yaml_node *map, const ProtobufCMessage *message)
{
	const struct field *field = NULL;

	while ((field = field_next(field_of_type(message->descriptor), field)) != NULL)
		value_write(tree, map, field, message, false);
}

/* ---- the whole */

static void write_images(
	struct yaml_tree *tree, struct yaml_node *root, const Pxe__ObjectList *list)
{
	for (size_t i = 0; i < list->n_images; i++) {
		struct yaml_node *map =
			yaml_tree_add(tree, yaml_list(tree, root, "images"), YAML_MAP);
		yaml_set(tree, map, "name", list->images[i]->name);
	}
}

static void write_pools(struct yaml_tree *tree, struct yaml_node *subnet, const char *name,
	const Pxe__ObjectList *pools)
{
	for (size_t i = 0; i < pools->n_pools; i++) {
		const Pxe__Pool *pool = pools->pools[i];
		if (strcmp(pool->subnet, name) == 0) {
			struct yaml_node *map =
				yaml_tree_add(tree, yaml_list(tree, subnet, "pools"), YAML_MAP);
			yaml_set(tree, map, "name", pool->name);
			write_object(tree, map, &pool->base);
		}
	}
}

static void write_subnets(struct yaml_tree *tree, struct yaml_node *root,
	const Pxe__ObjectList *subnets, const Pxe__ObjectList *pools)
{
	for (size_t i = 0; i < subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = subnets->subnets[i];
		struct yaml_node *map =
			yaml_tree_add(tree, yaml_list(tree, root, "subnets"), YAML_MAP);

		yaml_set(tree, map, "name", subnet->name);
		write_object(tree, map, &subnet->base);
		write_pools(tree, map, subnet->name, pools);
	}
}

static int by_order(const void *a, const void *b)
{
	const Pxe__Group *one = *(Pxe__Group *const *)a, *other = *(Pxe__Group *const *)b;

	return one->order != other->order ? (one->order < other->order ? -1 : 1)
					  : strcmp(one->name, other->name);
}

static void write_named(struct yaml_tree *tree, struct yaml_node *root, const char *section,
	ProtobufCMessage *const *objects, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct yaml_node *map =
			yaml_tree_add(tree, yaml_list(tree, root, section), YAML_MAP);

		yaml_set(tree, map, "name", *(char **)field_at(objects[i], "name", NULL));
		write_object(tree, map, objects[i]);
	}
}

/* In the order in which they count; the list itself stays in that of names. */
static void write_groups(
	struct yaml_tree *tree, struct yaml_node *root, const Pxe__ObjectList *list)
{
	size_t count;
	ProtobufCMessage **objects = objects_of(list, PXE__OBJECT_KIND__OBJECT_GROUP, &count);
	ProtobufCMessage **sorted = yaml_tree_alloc(tree, (count + 1) * sizeof *sorted);

	if (count > 0) {
		memcpy(sorted, objects, count * sizeof *sorted);
		qsort(sorted, count, sizeof *sorted, by_order);
	}
	write_named(tree, root, "groups", sorted, count);
}

int site_write(const struct site_lists *lists, const char *cluster, FILE *out)
{
	struct yaml_tree *tree = yaml_tree_new();
	struct yaml_node *root = yaml_tree_add(tree, NULL, YAML_MAP);
	ProtobufCMessage **objects;
	size_t count;
	int result;

	write_object(tree, yaml_map(tree, root, "cluster"), &lists->settings->settings->base);
	write_subnets(tree, root, lists->subnets, lists->pools);
	write_images(tree, root, lists->images);
	objects = objects_of(lists->profiles, PXE__OBJECT_KIND__OBJECT_PROFILE, &count);
	write_named(tree, root, "profiles", objects, count);
	write_groups(tree, root, lists->groups);
	objects = objects_of(lists->hosts, PXE__OBJECT_KIND__OBJECT_HOST, &count);
	write_named(tree, root, "hosts", objects, count);
	fprintf(out,
		"# site.yaml: what the cluster %s has. Change it, then: pxectl diff -f site.yaml\n",
		cluster);
	fputs("version: 1\n", out);
	result = yaml_write(root, out);
	yaml_tree_free(tree);
	return result;
}
