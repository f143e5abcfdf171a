/* The sections of a site file: maps into objects. */
#include "ctl/site/read/site_impl.h"

#include "ctl/object/edit_iso.h"
#include "proto/rule/field/rule.h"
#include "proto/value/edit_message.h"
#include "proto/value/value.h"

#include <stdio.h>
#include <string.h>

#define GROUP_STEP      10 /* between the orders of groups, so that one can be put between */
#define READ_NAME_BYTES 96

static const struct yaml_node *name_of(
	struct site *site, const struct yaml_node *map, Pxe__ObjectKind kind)
{
	const struct yaml_node *name = yaml_tree_get(map, "name");

	if (map->kind != YAML_MAP) {
		site_error(
			site, map, "a %s is a map of keys, such as {name: ...}", kind_noun(kind));
		return NULL;
	}
	if (name == NULL || name->kind != YAML_TEXT || yaml_tree_is_empty(name)) {
		site_error(site, name != NULL ? name : map, "the %s has no name", kind_noun(kind));
		return NULL;
	}
	return name;
}

struct site_object *site_read_object(
	struct site *site, Pxe__ObjectKind kind, const struct yaml_node *map)
{
	const struct yaml_node *name = name_of(site, map, kind);
	struct site_object *object =
		name == NULL ? NULL : site_add(site, kind, map, name->text, name);

	if (object != NULL)
		site_read_values(site, object, map);
	return object;
}

/* ---- subnets and their pools */

static void read_pool(struct site *site, const struct site_object *subnet,
	const struct yaml_node *map, size_t index)
{
	const struct yaml_node *name = yaml_tree_get(map, "name");
	char made[READ_NAME_BYTES];
	struct site_object *pool;

	if (map->kind != YAML_MAP) {
		site_error(site, map,
			"a pool is a map of keys, such as {range: 10.20.2.0-10.20.3.199}");
		return;
	}
	/* The subnet's name, then NAME-2, NAME-3 ... */
	snprintf(made, sizeof made, index == 0 ? "%s" : "%s-%zu", subnet->name, index + 1);
	if (name != NULL && name->kind == YAML_TEXT && !yaml_tree_is_empty(name))
		pool = site_add(site, KIND(POOL), map, name->text, name);
	else
		pool = site_add(site, KIND(POOL), map, made, map);
	if (pool != NULL) {
		edit_set_text(&((Pxe__Pool *)(void *)pool->message)->subnet, subnet->name);
		site_read_values(site, pool, map);
	}
}

static void read_subnet(struct site *site, const struct yaml_node *map)
{
	struct site_object *subnet = site_read_object(site, KIND(SUBNET), map);
	const struct yaml_node *pools = yaml_tree_get(map, "pools");
	size_t index = 0;

	if (subnet == NULL || pools == NULL || yaml_tree_is_empty(pools))
		return;
	if (pools->kind != YAML_LIST) {
		site_bad(site, subnet, pools,
			"pools: write a list, such as [{range: 10.20.2.0-10.20.3.199}]");
		return;
	}
	for (const struct yaml_node *item = pools->first; item != NULL; item = item->next)
		read_pool(site, subnet, item, index++);
}

/* ---- groups: later ones override earlier ones */

static void read_group(struct site *site, const struct yaml_node *map)
{
	struct site_object *object = site_read_object(site, KIND(GROUP), map);

	if (object == NULL)
		return;
	Pxe__Group *group = (Pxe__Group *)(void *)object->message;
	if (yaml_tree_get(map, "order") == NULL) {
		site->group_order += GROUP_STEP;
		group->order = site->group_order;
	} else if (group->order > site->group_order) {
		site->group_order = group->order;
	}
	/* What they are by themselves they also are when something is said to them. */
	if (yaml_tree_get(map, "match") == NULL &&
		(strcmp(object->name, "known") == 0 || strcmp(object->name, "unknown") == 0)) {
		group->match = edit_new(&pxe__match__descriptor);
		group->match->known =
			object->name[0] == 'k' ? PXE__KNOWN__KNOWN_YES : PXE__KNOWN__KNOWN_NO;
	}
}

/* ---- sections */

static void read_cluster(struct site *site, const struct yaml_node *map)
{
	struct site_object *object;

	if (yaml_tree_is_empty(map))
		return;
	if (map->kind != YAML_MAP) {
		site_error(site, map, "cluster: write a map of keys, such as {lease: 1h}");
		return;
	}
	object = site_add(site, KIND(SETTINGS), map, "", map);
	if (object != NULL)
		site_read_values(site, object, map);
}

static void read_version(struct site *site, const struct yaml_node *node)
{
	if (node->kind != YAML_TEXT || strcmp(node->text, "1") != 0)
		site_error(site, node, "this pxectl reads site files of version 1");
}

static void read_owner(struct site *site, const struct yaml_node *node)
{
	if (node->kind != YAML_TEXT || !rule_is_name(node->text)) {
		site_error(site, node,
			"name: write up to 63 letters, digits, '-', '_' or '.': the objects that "
			"this file creates are marked with it");
		return;
	}
	site->owner = node->text;
}

/* Without `image`, `iso` is IMAGE/FILE. */
static void read_profile(struct site *site, const struct yaml_node *map)
{
	struct site_object *object = site_read_object(site, KIND(PROFILE), map);
	Pxe__Profile *profile = object != NULL ? (Pxe__Profile *)(void *)object->message : NULL;

	if (profile != NULL && profile->image[0] == '\0' && profile->iso[0] != '\0' &&
		!edit_iso_split(profile)) {
		site_error(site, site_key_node(object, "iso"),
			"iso: write IMAGE/FILE, or name the image with the key 'image'");
		object->broken = true;
	}
}

static void read_section(struct site *site, const struct yaml_node *list, Pxe__ObjectKind kind)
{
	if (yaml_tree_is_empty(list) || (list->kind == YAML_MAP && list->count == 0))
		return;
	if (list->kind != YAML_LIST) {
		site_error(site, list, "%s: write a list: each %s begins with '- name: ...'",
			list->key->text, kind_noun(kind));
		return;
	}
	for (const struct yaml_node *item = list->first; item != NULL; item = item->next)
		if (kind == KIND(SUBNET))
			read_subnet(site, item);
		else if (kind == KIND(GROUP))
			read_group(site, item);
		else if (kind == KIND(PROFILE))
			read_profile(site, item);
		else
			(void)site_read_object(site, kind, item);
}

/* Pools stand inside their subnets. */
static const struct kind *next_section(const struct kind *before)
{
	const struct kind *kind = site_next_kind(before);

	return kind != NULL && kind->id == KIND(POOL) ? site_next_kind(kind) : kind;
}

static void unknown_key(struct site *site, const struct yaml_node *key)
{
	const char *names[KIND_MAX + 4] = {"version", "name", "cluster"};
	char text[VALUE_TOLD_BYTES];
	size_t count = 3;

	for (const struct kind *kind = NULL; (kind = next_section(kind)) != NULL;)
		names[count++] = kind->section;
	names[count++] = "include";
	site_error(site, key, "%s", value_unknown_key(key->text, names, count, text));
}

void site_read_root(struct site *site, const struct yaml_node *root, bool is_first)
{
	if (root->kind != YAML_MAP) {
		site_error(site, root,
			"a site file is a map: lines of the form 'hosts:' with lists under them");
		return;
	}
	for (const struct yaml_node *value = root->first; value != NULL; value = value->next) {
		const char *key = value->key->text;
		const struct kind *kind = next_section(NULL);

		while (kind != NULL && strcmp(kind->section, key) != 0)
			kind = next_section(kind);
		if (kind != NULL) {
			read_section(site, value, kind->id);
		} else if (strcmp(key, "cluster") == 0) {
			read_cluster(site, value);
		} else if (strcmp(key, "version") == 0) {
			read_version(site, value);
		} else if (strcmp(key, "name") == 0 && is_first) {
			read_owner(site, value);
		} else if (!is_first && (strcmp(key, "include") == 0 || strcmp(key, "name") == 0)) {
			site_error(site, value->key,
				"%s: allowed only in the first file, not in included ones", key);
		} else if (strcmp(key, "include") != 0) {
			unknown_key(site, value->key);
		}
	}
}
