/* Each object by itself: the rules by which the nodes would refuse it, told with their place. */
#include "ctl/site/check/site_check.h"

#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"

#include <string.h>

struct place {
	struct site *site;
	const struct site_object *object;
};

/* The key that sets a field of the record, and how many of its values stand before this field's. */
static const char *key_of(Pxe__ObjectKind kind, const char *json, size_t *ret_skip)
{
	const struct field *field = field_by_json(field_of_type(kind_of(kind)->type), json);

	*ret_skip = strcmp(json, "more_ip") == 0;
	if (*ret_skip != 0)
		return "ip";
	return field == NULL ? json : field->key == NULL ? "boot" : field->key;
}

const struct yaml_node *site_field_node(
	const struct site_object *object, const char *field, size_t index)
{
	const char *dot = strchr(field, '.'), *key;
	char first[32];
	size_t skip;

	snprintf(first, sizeof first, "%.*s", (int)strcspn(field, "."), field);
	key = key_of(object->kind, first, &skip);
	if (dot != NULL) {
		struct site_object inner = *object;
		inner.node = yaml_tree_get(object->node, key);
		return inner.node == NULL ? NULL : site_item_node(&inner, dot + 1, index);
	}
	/* One of the three lease times is wrong: the first that is said. */
	for (const char *const *other =
			(const char *const[]){"lease", "lease_min", "lease_max", NULL};
		strcmp(key, "lease") == 0 && *other != NULL; other++)
		if (yaml_tree_get(object->node, *other) != NULL)
			return yaml_tree_get(object->node, *other);
	return yaml_tree_get(object->node, key) == NULL ? NULL
							: site_item_node(object, key, index + skip);
}

static void on_flaw(const struct rule *rule, const char *text)
{
	const struct place *place = rule->ctx;
	const struct yaml_node *node =
		rule->field == NULL ? NULL
				    : site_field_node(place->object, rule->field, rule->index);

	/* What the file does not say of the settings is the cluster's. */
	if (node != NULL || place->object->kind != KIND(SETTINGS))
		site_error(place->site, node != NULL ? node : place->object->node, "%s", text);
}

static void check_object(
	struct site *site, const struct site_object *object, const ProtobufCMessage *message)
{
	struct place place = {site, object};
	struct rule rule = {.on_flaw = on_flaw, .ctx = &place};

	if (kind_check(&rule, message) && object->kind == KIND(PROFILE))
		(void)rule_profile_args(&rule, (const void *)message);
}

static void check_counts(struct site_view *view)
{
	size_t count[KIND_MAX] = {0};

	for (size_t i = 0; i < view->count; i++) {
		const struct kind *kind = kind_of(view->objects[i]->kind);
		if (++count[kind->id] == kind->max + 1 && kind->max > 0)
			site_error(view->site, view->objects[i]->node, "there are more than %u %s",
				kind->max, kind_plural(kind));
	}
}

void site_check_rules(struct site_view *view)
{
	for (size_t i = 0; i < view->site->object_count; i++) {
		struct site_object *object = view->site->objects[i];
		size_t before = view->site->error_count;
		bool is_cluster = object->kind == KIND(SETTINGS) && view->cluster != NULL;
		if (!object->broken) {
			check_object(view->site, object,
				is_cluster ? view->cluster->message : object->message);
		}
		object->broken = object->broken || view->site->error_count > before;
	}
	check_counts(view);
}
