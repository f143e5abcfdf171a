/* Runs all checks of a site file, and checks the names that the cluster would accept without their object. */
#include "ctl/site/check/site_check.h"

#include "ctl/site/check/site_warnings.h"
#include "proto/base/mem.h"
#include "proto/rule/field/rule.h"

#include <stdlib.h>
#include <string.h>

/* ---- names */

/* Names, not patterns. */
static void need_subnets(struct site_view *view, const struct site_object *object)
{
	const Pxe__Group *group = (const Pxe__Group *)(const void *)object->message;
	struct site_object match = *object;

	match.node = yaml_tree_get(object->node, "match");
	for (size_t i = 0; group->match != NULL && i < group->match->n_subnet; i++) {
		site_need(view, site_item_node(&match, "subnet", i), KIND(SUBNET),
			group->match->subnet[i]);
	}
}

static void need_image(struct site_view *view, const struct yaml_node *node, const char *reference)
{
	site_need(view, node, KIND(IMAGE),
		yaml_tree_copy(view->site->tree, reference, strcspn(reference, "@")));
}

static void check_names(struct site_view *view, const struct site_object *object)
{
	const Pxe__Profile *profile = (const void *)object->message;
	size_t *file_count;
	char ***files = object->message != NULL && object->kind != KIND(IMAGE)
				? field_at(object->message, "files", &file_count)
				: NULL;

	for (size_t i = 0; files != NULL && i < *file_count; i++)
		site_need(view, site_item_node(object, "files", i), KIND(IMAGE), (*files)[i]);
	if (object->kind == KIND(GROUP))
		need_subnets(view, object);
	if (object->kind == KIND(PROFILE)) {
		need_image(view, site_key_node(object, "image"), profile->image);
		need_image(view, site_key_node(object, "disk_image"), profile->disk_image);
	}
	/* A serial that has had its boot is not sent to the cluster. */
	if (object->once_profile != NULL && !rule_is_builtin_profile(object->once_profile))
		site_need(view, yaml_tree_get(site_key_node(object, "once"), "profile"),
			KIND(PROFILE), object->once_profile);
}

/* ---- the whole */

/* Remembers the state before the check, so that site_excuse() can repeat it. */
static void mark_start(struct site *site)
{
	site->before = (struct site_before){
		site->remark_count, site->error_count, site->warning_count, NULL};
	site->before.broken = yaml_tree_alloc(site->tree, site->object_count + 1);
	for (size_t i = 0; i < site->object_count; i++)
		site->before.broken[i] = site->objects[i]->broken;
}

static struct site_view *view_new(struct site *site, const struct site_rest *rest)
{
	struct site_view *view = mem_calloc(1, sizeof *view);
	size_t count = rest == NULL ? 0 : rest->count;

	view->site = site;
	view->rest = rest;
	view->objects = mem_calloc(count + site->object_count + 1, sizeof *view->objects);
	for (; view->count < count; view->count++)
		view->objects[view->count] = &rest->objects[view->count];
	for (size_t i = 0; i < site->object_count; i++)
		view->objects[view->count++] = site->objects[i];
	view->non_hosts = mem_calloc(view->count + 1, sizeof *view->non_hosts);
	for (size_t i = 0; i < view->count; i++)
		if (view->objects[i]->kind != KIND(HOST))
			view->non_hosts[view->non_host_count++] = view->objects[i];
	view->cluster = site_find(site, KIND(SETTINGS), "");
	if (rest != NULL) {
		struct site_object *cluster = yaml_tree_alloc(site->tree, sizeof *cluster);
		cluster->kind = KIND(SETTINGS);
		cluster->name = "";
		cluster->node = view->cluster == NULL ? NULL : view->cluster->node;
		cluster->message = (ProtobufCMessage *)(uintptr_t)&rest->settings->base;
		view->cluster = cluster;
	}
	return view;
}

void site_check(struct site *site, const struct site_rest *rest)
{
	struct site_view *view = view_new(site, rest);

	mark_start(site);
	site_check_texts(site);
	site_check_rules(view);
	site_check_case(view);
	for (size_t i = 0; i < site->object_count; i++)
		check_names(view, site->objects[i]);
	site_check_plan(view);
	if (rest == NULL)
		site_warnings_add_offline(site);
	free(view->objects);
	free(view->non_hosts);
	free(view);
}
