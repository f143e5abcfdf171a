/* What a site file says against what else there is: names, identities. By itself:
 * site_check_rule.c; addresses: site_check_ip.c; templates and variables: site_check_vars.c. */
#include "ctl/site/site_check.h"

#include "proto/base/mem.h"
#include "proto/base/suggest.h"
#include "proto/base/text.h"
#include "proto/rule/rule.h"
#include "proto/wire/dhcp4_value.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define WHAT_BYTES 320
#define NAMES_MAX  4096

/* ---- the file and the cluster */

static int by_kind_and_name(const void *a, const void *b)
{
	const struct site_object *one = a, *other = b;

	return one->kind != other->kind ? (kind_of(one->kind) < kind_of(other->kind) ? -1 : 1)
					: strcmp(one->name, other->name);
}

const struct site_object *site_view_find(
	const struct site_view *view, Pxe__ObjectKind kind, const char *name)
{
	const struct site_object *found = site_find(view->site, kind, name);
	const struct site_object wanted = {.kind = kind, .name = name};

	if (found == NULL && view->rest != NULL && view->rest->count > 0) {
		found = bsearch(&wanted, view->rest->objects, view->rest->count, sizeof wanted,
			by_kind_and_name);
	}
	return found;
}

const char *site_place(const struct yaml_node *node, char ret_text[SITE_PLACE_BYTES])
{
	if (node == NULL)
		snprintf(ret_text, SITE_PLACE_BYTES, " (in the cluster)");
	else
		snprintf(ret_text, SITE_PLACE_BYTES, " (%s:%u)", node->file, node->line);
	return ret_text;
}

/* By its number, as some of the map stand in other fields. */
static const struct yaml_node *option_node(
	const struct site_object *object, const struct yaml_node *map, size_t index)
{
	const char *message = (const char *)object->message;
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(
		object->message->descriptor, "options");
	size_t count = *(const size_t *)(const void *)(message + field->quantifier_offset);
	Pxe__Option *const *options =
		*(Pxe__Option *const *const *)(const void *)(message + field->offset);
	struct dhcp4_value_option named;

	for (const struct yaml_node *item = map->first; item != NULL && index < count;
		item = item->next)
		if (dhcp4_value_parse_name(item->key->text, &named, NULL, 0) == 0 &&
			named.code == options[index]->code &&
			(int)named.space == (int)options[index]->space &&
			named.enterprise == options[index]->enterprise)
			return item;
	return map;
}

const struct yaml_node *site_item_node(
	const struct site_object *object, const char *key, size_t index)
{
	const struct yaml_node *node = object->node == NULL ? NULL : site_key_node(object, key);
	const struct yaml_node *item;

	if (node == object->node || node->kind == YAML_TEXT ||
		(node->kind == YAML_MAP && strcmp(key, "boot") == 0))
		return node;
	if (node->kind == YAML_MAP && strcmp(key, "options") == 0)
		return option_node(object, node, index);
	item = node->first;
	for (size_t i = 0; i < index && item != NULL; i++)
		item = item->next;
	return item != NULL ? item : node;
}

void site_miss(struct site_view *view, const struct yaml_node *node, const char *format, ...)
{
	char text[WHAT_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (view->rest != NULL)
		site_error(view->site, node, "%s", text);
	else
		site_warn(view->site, node, "%s in this file: left to the cluster", text);
}

/* ---- what may stand once only */

static struct site_seen **slot_of(const struct site_view *view, const char *what)
{
	uint32_t hash = 2166136261u;

	for (const char *at = what; *at != '\0'; at++)
		hash = (hash ^ (unsigned char)*at) * 16777619u;
	return (struct site_seen **)(uintptr_t)&view->seen[hash % SITE_SEEN_SLOTS];
}

const struct site_seen *site_seen(const struct site_view *view, const char *what)
{
	const struct site_seen *seen = *slot_of(view, what);

	while (seen != NULL && strcmp(seen->what, what) != 0)
		seen = seen->next;
	return seen;
}

void site_see(struct site_view *view, const struct site_object *object,
	const struct yaml_node *node, const char *what)
{
	const struct site_seen *other = site_seen(view, what);
	struct site_seen *seen, **slot = slot_of(view, what);
	char place[SITE_PLACE_BYTES];

	if (other == NULL) {
		seen = yaml_tree_alloc(view->site->tree, sizeof *seen);
		*seen = (struct site_seen){
			*slot, yaml_tree_copy(view->site->tree, what, strlen(what)), node, object};
		*slot = seen;
	} else if (node != NULL && other->object != object) {
		site_error(view->site, node, "%s is there twice: %s %s has it, too%s", what,
			kind_noun(other->object->kind), other->object->name,
			site_place(other->node, place));
	}
}

/* ---- names */

static void need(struct site_view *view, const struct yaml_node *node, Pxe__ObjectKind kind,
	const char *name)
{
	const char *names[NAMES_MAX], *nearest;
	size_t count = 0;

	if (name[0] == '\0' || site_view_find(view, kind, name) != NULL)
		return;
	for (size_t i = view->non_host_count; i > 0 && count < NAMES_MAX; i--)
		if (view->non_hosts[i - 1]->kind == kind)
			names[count++] = view->non_hosts[i - 1]->name;
	nearest = suggest_nearest(name, names, count);
	if (nearest != NULL && view->rest != NULL) {
		site_error(view->site, node, "there is no %s '%.80s'; did you mean '%s'?",
			kind_noun(kind), name, nearest);
	} else if (nearest != NULL) {
		site_warn(view->site, node,
			"there is no %s '%.80s' in this file; did you mean '%s'?", kind_noun(kind),
			name, nearest);
	} else {
		site_miss(view, node, "there is no %s '%.80s'", kind_noun(kind), name);
	}
}

static void need_profile(struct site_view *view, const struct yaml_node *node, const char *name)
{
	if (!rule_is_builtin_profile(name))
		need(view, node, KIND(PROFILE), name);
}

static void need_boot(struct site_view *view, const struct site_object *object)
{
	const struct yaml_node *boot = yaml_tree_get(object->node, "boot");
	const struct yaml_node *item = boot != NULL && boot->kind == YAML_MAP ? boot->first : NULL;

	if (boot != NULL && boot->kind == YAML_TEXT)
		need_profile(view, boot, boot->text);
	for (; item != NULL; item = item->next)
		if (item->kind == YAML_TEXT)
			need_profile(view, item, item->text);
}

static void need_groups(struct site_view *view, const struct site_object *object, const char *key,
	char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!rule_is_builtin_group(names[i]))
			need(view, site_item_node(object, key, i), KIND(GROUP), names[i]);
}

/* Names, not patterns. */
static void need_subnets(struct site_view *view, const struct site_object *object)
{
	const Pxe__Group *group = (const Pxe__Group *)(const void *)object->message;
	struct site_object match = *object;

	match.node = yaml_tree_get(object->node, "match");
	for (size_t i = 0; group->match != NULL && i < group->match->n_subnet; i++) {
		need(view, site_item_node(&match, "subnet", i), KIND(SUBNET),
			group->match->subnet[i]);
	}
}

static void need_of_profile(struct site_view *view, const struct site_object *object)
{
	const Pxe__Profile *profile = (const Pxe__Profile *)(const void *)object->message;
	const struct yaml_node *items = yaml_tree_get(site_key_node(object, "menu"), "items");
	const struct yaml_node *item = items != NULL ? items->first : NULL;

	need(view, site_key_node(object, "image"), KIND(IMAGE),
		yaml_tree_copy(view->site->tree, profile->image, strcspn(profile->image, "@")));
	for (size_t i = 0; profile->menu != NULL && i < profile->menu->n_items; i++) {
		const struct yaml_node *node = yaml_tree_get(item, "profile");
		need_profile(
			view, node != NULL ? node : object->node, profile->menu->items[i]->profile);
		item = item != NULL ? item->next : NULL;
	}
}

static void need_of_host(struct site_view *view, const struct site_object *object)
{
	const Pxe__Host *host = (const Pxe__Host *)(const void *)object->message;

	need_groups(view, object, "groups", host->groups, host->n_groups);
	if (object->once_profile != NULL) {
		need_profile(view, yaml_tree_get(site_key_node(object, "once"), "profile"),
			object->once_profile);
	}
}

static void check_names(struct site_view *view, const struct site_object *object)
{
	const Pxe__Pool *pool = (const Pxe__Pool *)(const void *)object->message;

	switch ((int)object->kind) {
	case KIND(POOL):
		need_groups(view, object, "only", pool->only, pool->n_only);
		need_groups(view, object, "except", pool->except, pool->n_except);
		break;
	case KIND(HOST): need_of_host(view, object); break;
	case KIND(GROUP): need_subnets(view, object); break;
	case KIND(PROFILE): need_of_profile(view, object); break;
	default: break;
	}
	need_boot(view, object);
}

/* ---- what stays in the cluster, and uses what the file removes */

static void keep(struct site_view *view, const struct site_object *user, Pxe__ObjectKind kind,
	const char *name)
{
	if (name[0] != '\0' && site_view_find(view, kind, name) == NULL) {
		site_error(view->site, NULL,
			"%s %s is not in the file any more and would be removed, but %s%s%s uses "
			"it, which is not of this file: change that first, "
			"or apply without --prune",
			kind_noun(kind), name,
			user->kind == KIND(SETTINGS) ? "the cluster" : kind_noun(user->kind),
			user->kind == KIND(SETTINGS) ? "" : " ", user->name);
	}
}

static void keep_groups(
	struct site_view *view, const struct site_object *user, char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!rule_is_builtin_group(names[i]))
			keep(view, user, KIND(GROUP), names[i]);
}

static void keep_profile(
	struct site_view *view, const struct site_object *user, const char *profile)
{
	if (!rule_is_builtin_profile(profile))
		keep(view, user, KIND(PROFILE), profile);
}

static void keep_boot(struct site_view *view, const struct site_object *user, const char *profile,
	Pxe__ArchProfile *const *profiles, size_t count)
{
	keep_profile(view, user, profile);
	for (size_t i = 0; i < count; i++)
		keep_profile(view, user, profiles[i]->profile);
}

#define KEEP_BOOT(view, user, object)                                                              \
	keep_boot(view, user, (object)->profile, (object)->profiles, (object)->n_profiles)

static void keep_names(struct site_view *view, const struct site_object *user)
{
	const void *message = user->message;
	const Pxe__Pool *pool = message;
	const Pxe__Host *host = message;
	const Pxe__Profile *profile = message;

	switch ((int)user->kind) {
	case KIND(POOL):
		keep_groups(view, user, pool->only, pool->n_only);
		keep_groups(view, user, pool->except, pool->n_except);
		break;
	case KIND(HOST):
		keep_groups(view, user, host->groups, host->n_groups);
		KEEP_BOOT(view, user, host);
		break;
	case KIND(GROUP): KEEP_BOOT(view, user, (const Pxe__Group *)message); break;
	case KIND(SUBNET): KEEP_BOOT(view, user, (const Pxe__Subnet *)message); break;
	case KIND(SETTINGS): KEEP_BOOT(view, user, (const Pxe__Settings *)message); break;
	case KIND(PROFILE):
		for (size_t i = 0; profile->menu != NULL && i < profile->menu->n_items; i++)
			keep_profile(view, user, profile->menu->items[i]->profile);
		break;
	default: break;
	}
}

/* ---- identities */

static void see_bytes(struct site_view *view, const struct site_object *object, const char *key,
	const ProtobufCBinaryData *list, size_t count)
{
	char hex[2 * 128 + 1], text[WHAT_BYTES], mac[TEXT_HWADDR_BYTES];

	for (size_t i = 0; i < count; i++) {
		if (list[i].len == 0 || list[i].len > 128)
			continue;
		if (strcmp(key, "mac") == 0 && list[i].len <= 16) {
			snprintf(text, sizeof text, "mac %s",
				text_hwaddr_format(list[i].data, list[i].len, mac));
		} else {
			snprintf(text, sizeof text, "%s %s", key,
				text_hex_format(list[i].data, list[i].len, hex, sizeof hex));
		}
		site_see(view, object, site_item_node(object, key, i), text);
	}
}

static void see_identities(struct site_view *view, const struct site_object *object)
{
	const Pxe__Host *host = (const Pxe__Host *)(const void *)object->message;

	see_bytes(view, object, "mac", host->mac, host->n_mac);
	see_bytes(view, object, "client_id", host->client_id, host->n_client_id);
	see_bytes(view, object, "circuit_id", host->circuit_id, host->n_circuit_id);
	see_bytes(view, object, "uuid", &host->uuid, 1);
}

/* ---- the whole */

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

	site_excuse_mark(site);
	site_check_texts(site);
	site_check_rules(view);
	site_check_case(view);
	for (size_t i = 0; i < view->count; i++) {
		if (view->objects[i]->kind == KIND(HOST))
			see_identities(view, view->objects[i]);
		if (view->objects[i]->node != NULL)
			check_names(view, view->objects[i]);
		else
			keep_names(view, view->objects[i]);
	}
	if (view->cluster != NULL && view->cluster->node == NULL)
		keep_names(view, view->cluster);
	site_check_spans(view);
	site_check_ips(view);
	site_check_vars(view);
	free(view->subnets.list);
	free(view->pools.list);
	free(view->objects);
	free(view->non_hosts);
	free(view);
}
