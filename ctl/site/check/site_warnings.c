#include "ctl/site/check/site_warnings.h"

#include "ctl/site/check/site_check.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_field.h"
#include "proto/rule/kind.h"
#include "proto/rule/review/review.h"

#include <stdlib.h>
#include <string.h>

/* ---- places */

/* `record` is the version that was checked: the order of its maps may differ from that in the file.
 * Returns NULL if the file does not set the field. */
static const struct yaml_node *node_of(const struct site_object *object,
	const ProtobufCMessage *record, const Pxe__Diagnostic *warning)
{
	size_t *count;

	if (warning->field[0] == '\0')
		return object->node;
	if (strcmp(warning->field, "vars") != 0 && strcmp(warning->field, "templates") != 0)
		return site_field_node(object, warning->field, warning->index);
	ProtobufCMessage ***items = field_at(record, warning->field, &count);

	if (items == NULL || warning->index >= *count ||
		review_kind_of(warning) == WARNING_SSH_KEY_MISSING)
		return object->node;
	return yaml_tree_get(yaml_tree_get(object->node, warning->field),
		*(char **)field_at((*items)[warning->index], "name", NULL));
}

/* The node has checked the version of the image that the file is about to replace. */
static bool is_about_local_image(
	const struct site *site, const Pxe__Profile *profile, const Pxe__Diagnostic *warning)
{
	const char *reference =
		strcmp(warning->field, "disk_image") == 0 ? profile->disk_image : profile->image;
	const struct site_object *image = site_find(site, KIND(IMAGE), reference);

	return image != NULL && image->from != NULL;
}

/* For a file, a missing image is an error, and a prefix length has its own check. */
static bool has_own_check(struct site *site, const struct site_object *object,
	const struct yaml_node *node, const Pxe__Diagnostic *warning)
{
	const enum warning_kind kind = review_kind_of(warning);

	if (strcmp(warning->field, "files") == 0) {
		size_t *count;
		char ***names = field_at(object->message, "files", &count);
		const struct site_object *image =
			names != NULL && warning->index < *count
				? site_find(site, KIND(IMAGE), (*names)[warning->index])
				: NULL;

		if (image != NULL && image->from != NULL && !image->is_files)
			site_error(site, node != NULL ? node : object->node,
				"image %s is not declared as files: add 'files: yes' beside its 'from'",
				image->name);
		return image != NULL && image->from != NULL;
	}
	if (object->kind == KIND(PROFILE) &&
		(kind == WARNING_FILE_MISSING || kind == WARNING_INITRD_INVALID ||
			kind == WARNING_MEMORY_NEED))
		return is_about_local_image(site, (const void *)object->message, warning);
	if (kind == WARNING_SERVICE_OUTSIDE)
		return node != NULL && node->kind == YAML_TEXT && strchr(node->text, '/') != NULL;
	return kind == WARNING_IMAGE_MISSING;
}

void site_warnings_place(
	struct site *site, const struct site_plan *plan, const Pxe__Diagnostic *warning)
{
	const struct site_step *step =
		warning->change < plan->count ? &plan->steps[warning->change] : NULL;
	const struct site_object *object =
		step != NULL && step->after != NULL ? step->object : NULL;
	const struct yaml_node *node =
		object != NULL ? node_of(object, step->after, warning) : NULL;

	if (object == NULL || !has_own_check(site, object, node, warning))
		site_warn_of(site, node == NULL && object != NULL ? object->node : node, warning);
}

/* ---- the rules, on what pxectl has read */

struct local {
	struct review_source source;
	struct text_set host_variables;
	struct review_change *changes;
	size_t count;
	struct review *review;
};

static int compare_lease(const void *key, const void *element)
{
	const ipaddr *ip = key, other = msg_ip_get((*(Pxe__Lease *const *)element)->ip);

	return (*ip > other) - (*ip < other);
}

static int order_leases(const void *a, const void *b)
{
	const ipaddr ip = msg_ip_get((*(Pxe__Lease *const *)a)->ip);

	return compare_lease(&ip, b);
}

static bool find_lease(void *ctx, ipaddr ip, struct warning_lease *ret_lease)
{
	const Pxe__ObjectList *config = ctx;
	Pxe__Lease **found = config->n_leases == 0 ? NULL
						   : bsearch(&ip, config->leases, config->n_leases,
							     sizeof(Pxe__Lease *), compare_lease);

	return found != NULL && warning_lease_of(*found, config->now_ms, ret_lease);
}

/* Makes `config` borrow the objects of one kind from `list`, which may be NULL. */
static void config_borrow(
	Pxe__ObjectList *config, const Pxe__ObjectList *list, Pxe__ObjectKind kind)
{
	const ProtobufCFieldDescriptor *field = kind_list_field(kind_of(kind));

	if (list == NULL)
		return;
	config->level = list->level;
	memcpy(msg_field_at(&config->base, field->offset), msg_field_at(&list->base, field->offset),
		sizeof(void *));
	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		(void)kind_objects(
			list, kind, msg_field_at(&config->base, field->quantifier_offset));
}

static void borrow_cluster(struct local *local, const struct site_have *have)
{
	static const Pxe__ObjectKind kinds[] = {
		KIND(SETTINGS), KIND(SUBNET), KIND(POOL), KIND(GROUP), KIND(PROFILE), KIND(HOST)};
	Pxe__ObjectList *config = &local->source.config;
	const Pxe__ObjectList *leases = have->leases;

	for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
		config_borrow(config, have->list[kinds[i]], kinds[i]);
	config_borrow(config, have->members, KIND(MEMBER));
	config->level = have->level;
	for (size_t i = 0; i < config->n_hosts; i++)
		review_note_variables(&local->host_variables, &config->hosts[i]->base);
	if (leases == NULL || leases->n_leases == 0)
		return;
	config->leases = mem_dup(leases->leases, leases->n_leases * sizeof(Pxe__Lease *));
	config->n_leases = leases->n_leases;
	config->now_ms = leases->now_ms != 0 ? leases->now_ms : leases->as_of_ms;
	ARRAY_SORT(config->leases, config->n_leases, order_leases);
}

/* `have` may be NULL. */
static void local_init(struct local *local, const struct site_have *have, size_t changes_max)
{
	*local = (struct local){.changes = mem_calloc(changes_max + 1, sizeof *local->changes)};
	local->source = (struct review_source){.config = PXE__OBJECT_LIST__INIT,
		.lookups = {.ctx = &local->source.config, .lease = find_lease},
		.host_variables = &local->host_variables};
	if (have != NULL)
		borrow_cluster(local, have);
	local->review = review_new(&local->source);
}

static void local_fini(struct local *local)
{
	review_free(local->review);
	text_set_fini(&local->host_variables);
	free(local->source.config.leases);
	free(local->changes);
}

static void local_add(struct local *local, struct review_change change)
{
	local->changes[local->count] = change;
	review_add(local->review, &local->changes[local->count++]);
}

/* A fault that the cluster has too is only a warning, so even a broken object may be applied. */
static void local_init_plan(
	struct local *local, const struct site_have *have, const struct site_plan *plan)
{
	local_init(local, have, plan->count);
	for (size_t i = 0; i < plan->count; i++) {
		const struct site_step *step = &plan->steps[i];
		const struct site_object *object = step->object;

		if (step->step == SITE_ARM || step->step == SITE_DISARM ||
			step->step == SITE_MAKE_WAY || step->kind == KIND(IMAGE) ||
			(object != NULL && object->broken && !review_accepts(step->after)))
			continue;
		local_add(local,
			(struct review_change){
				{step->kind, step->kind != KIND(SETTINGS) ? step->name : "", i},
				step->before, step->after, object != NULL && object->ip_auto});
	}
}

Pxe__Review *site_warnings_of_plan(const struct site_have *have, const struct site_plan *plan)
{
	struct review_list list = {0};
	struct local local;

	local_init_plan(&local, have, plan);
	for (size_t i = 0; i < local.count; i++)
		review_check(local.review, &local.changes[i], &list);
	local_fini(&local);
	return review_list_take(&list);
}

/* Empties the list. A value that the file does not set is not the file's concern. */
static void place_all(struct site *site, const struct site_object *object,
	const ProtobufCMessage *record, struct review_list *list)
{
	Pxe__Review *review = review_list_take(list);

	for (size_t i = 0; i < review->n_warnings; i++) {
		const struct yaml_node *node = node_of(object, record, review->warnings[i]);

		if (node != NULL && !has_own_check(site, object, node, review->warnings[i]))
			site_warn_of(site, node, review->warnings[i]);
	}
	pxe__review__free_unpacked(review, NULL);
}

static bool has_rules(const struct site_object *object)
{
	return !object->broken && object->message != NULL && object->kind != KIND(IMAGE);
}

/* site_check_boots() covers the unchanged profiles that machines can get. The others do no harm. */
static void check_unchanged(struct site *site, struct review *review,
	const struct site_object *object, const ProtobufCMessage *record, uint64_t ignored)
{
	const struct review_change change = {
		{object->kind, object->name, 0}, record, record, false};
	struct review_list list = {
		.ignored =
			ignored |
			(object->kind == KIND(PROFILE) ? WARNING_BIT(WARNING_VARIABLE_UNSET) : 0)};

	review_check(review, &change, &list);
	place_all(site, object, record, &list);
}

void site_warnings_add_offline(struct site *site)
{
	struct local local;

	local_init(&local, NULL, site_count(site));
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);

		if (object->message != NULL)
			local_add(&local, (struct review_change){{object->kind, object->name, i},
						  object->message, object->message, false});
	}
	for (size_t i = 0; i < site_count(site); i++)
		if (has_rules(site_at(site, i)))
			check_unchanged(
				site, local.review, site_at(site, i), site_at(site, i)->message, 0);
	local_fini(&local);
}

void site_warnings_add_local(
	struct site *site, const struct site_have *have, const struct site_plan *plan)
{
	struct local local;

	local_init_plan(&local, have, plan);
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);

		if (!has_rules(object))
			continue;
		const ProtobufCMessage *stored = site_plan_find(have, object->kind, object->name);

		/* An address that is reserved already costs its pool nothing more. */
		if (stored != NULL && !review_is_changed(local.review, object->kind, object->name))
			check_unchanged(site, local.review, object, stored,
				WARNING_BIT(WARNING_ADDRESS_IN_POOL));
	}
	local_fini(&local);
}
