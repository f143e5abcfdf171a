/* The file and the cluster as the checks see them: objects and their places. */
#include "ctl/site/check/site_check.h"

#include "proto/base/suggest.h"
#include "proto/diag/codes/object.h"
#include "proto/wire/dhcp/dhcp4_value.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define NAMES_MAX 4096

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
	else if (node->file == NULL) /* An importer has made it. */
		ret_text[0] = '\0';
	else
		snprintf(ret_text, SITE_PLACE_BYTES, " (%s:%u)", node->file, node->line);
	return ret_text;
}

/* By its number, as some of the map stand in other fields. */
static const struct yaml_node *option_node(
	const struct site_object *object, const struct yaml_node *map, size_t index)
{
	size_t *count;
	Pxe__Option *const *options =
		*(Pxe__Option ***)field_at(object->message, "options", &count);
	struct dhcp4_value_option named;

	for (const struct yaml_node *item = map->first; item != NULL && index < *count;
		item = item->next)
		if (dhcp4_value_parse_name(item->key->text, &named, NULL, 0) == 0 &&
			named.code == options[index]->code &&
			(int)named.space == (int)options[index]->space &&
			named.enterprise == options[index]->enterprise)
			return item;
	return map;
}

/* A host's record has its IPv4 addresses first, whatever their order in the file. */
static const struct yaml_node *reserved_node(const struct yaml_node *list, size_t index)
{
	for (int is6 = 0; is6 <= 1; is6++) {
		for (const struct yaml_node *item = list->first; item != NULL; item = item->next) {
			bool has_colon = item->kind == YAML_TEXT && strchr(item->text, ':') != NULL;
			if (has_colon == is6 && index-- == 0)
				return item;
		}
	}
	return list;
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
	if (node->kind == YAML_LIST && object->kind == KIND(HOST) && strcmp(key, "ip") == 0)
		return reserved_node(node, index);
	item = node->first;
	for (size_t i = 0; i < index && item != NULL; i++)
		item = item->next;
	return item != NULL ? item : node;
}

void site_miss(struct site_view *view, const struct yaml_node *node, const char *format, ...)
{
	char text[400];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (view->rest != NULL)
		site_error(view->site, node, "%s", text);
	else
		site_warn(view->site, node, CODE_ONLY(reference_missing),
			"%s in this file: the cluster must provide it", text);
}

void site_need(struct site_view *view, const struct yaml_node *node, Pxe__ObjectKind kind,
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
		site_warn(view->site, node, CODE_ONLY(reference_missing),
			"there is no %s '%.80s' in this file; did you mean '%s'?", kind_noun(kind),
			name, nearest);
	} else {
		site_miss(view, node, "there is no %s '%.80s'", kind_noun(kind), name);
	}
}
