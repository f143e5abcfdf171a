/* The file against the cluster. */
#include "ctl/site/plan/site_plan.h"

#include "ctl/client/client.h"
#include "ctl/object/objects.h"
#include "ctl/site/plan/site_cards.h"
#include "ctl/site/plan/site_commit.h"
#include "ctl/site/plan/site_lock.h"
#include "ctl/site/plan/site_serial.h"
#include "ctl/site/plan/site_state.h"
#include "ctl/site/plan/site_way.h"
#include "ctl/site/read/site_impl.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/field.h"
#include "proto/rule/field/rule.h"
#include "proto/value/edit_message.h"
#include "proto/value/value_diff.h"

#include <stdlib.h>
#include <string.h>

#define FETCH_TRIES 5

/* ---- what the cluster has */

/* Is an address to be chosen, or does a host get a reservation that it does not have yet? */
static bool assigns_ip(const struct site *site, const struct site_have *have)
{
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);

		if (object->ip_auto)
			return true;
		if (object->kind != KIND(HOST))
			continue;
		const Pxe__Host *host = (const void *)object->message;
		const Pxe__Host *before =
			(const void *)site_plan_find(have, KIND(HOST), object->name);
		for (size_t k = 0; msg_host_ip(host, k) != 0; k++)
			if (before == NULL || !msg_host_has_ip(before, msg_host_ip(host, k)))
				return true;
	}
	return false;
}

static bool has_once(const struct site *site)
{
	for (size_t i = 0; i < site_count(site); i++)
		if (site_at(site, i)->once_profile != NULL)
			return true;
	return false;
}

/* Does a subnet get other addresses, or may a new one replace it? */
static bool moves_subnet(const struct site *site, const struct site_have *have)
{
	for (size_t i = 0; i < have->list[KIND(SUBNET)]->n_subnets; i++) {
		const Pxe__Subnet *before = have->list[KIND(SUBNET)]->subnets[i];
		const struct site_object *object = site_find(site, KIND(SUBNET), before->name);
		const Pxe__Subnet *after = object != NULL ? (const void *)object->message : NULL;

		if (after == NULL ? site_way_find_overlap(site, before) != NULL
				  : after->prefix_len != before->prefix_len ||
					    msg_ip_get(after->network_ip) !=
						    msg_ip_get(before->network_ip))
			return true;
	}
	return false;
}

/* All lists; *ret_moved: somebody changed something meanwhile. */
static int fetch_once(
	struct ctl *ctl, const struct site *site, struct site_have *have, bool *ret_moved)
{
	int result = client_objects(ctl, KIND(SETTINGS), "", &have->list[KIND(SETTINGS)]);

	*ret_moved = false;
	if (result != CTL_OK)
		return result;
	have->revision = have->list[KIND(SETTINGS)]->revision;
	have->level = have->list[KIND(SETTINGS)]->level;
	for (const struct kind *kind = NULL;
		result == CTL_OK && (kind = site_next_kind(kind)) != NULL;) {
		result = client_objects_with(ctl, kind->id, "",
			site != NULL && kind->id == KIND(HOST) ? CLIENT_LOCKS : CLIENT_FULL,
			&have->list[kind->id]);
		if (result == CTL_OK && have->list[kind->id]->revision != have->revision)
			*ret_moved = true;
	}
	if (result == CTL_OK && site != NULL && site_count_of(site, KIND(HOST)) > 0)
		result = client_objects_with(ctl, KIND(ONCE), "", CLIENT_SERIALS, &have->once);
	if (result == CTL_OK && site != NULL && has_once(site))
		result =
			client_objects_with(ctl, KIND(PROFILE), "", CLIENT_EFFECTS, &have->effects);
	if (result == CTL_OK && site != NULL &&
		(assigns_ip(site, have) || moves_subnet(site, have)))
		result = client_objects(ctl, KIND(LEASE), "", &have->leases);
	if (result == CTL_OK && site != NULL)
		result = client_objects(ctl, KIND(MEMBER), "", &have->members);
	if (result == CTL_OK && have->list[KIND(SETTINGS)]->settings == NULL)
		result = ctl_fail(ctl, CTL_REFUSED, "the node has not received the settings yet");
	return result;
}

int site_plan_fetch(struct ctl *ctl, const struct site *site, struct site_have *ret_have)
{
	size_t mark = client_mark(ctl);
	bool moved = true;
	int result = CTL_OK;

	for (unsigned tries = 0; tries < FETCH_TRIES && moved && result == CTL_OK; tries++) {
		client_release(ctl, mark);
		memset(ret_have, 0, sizeof *ret_have);
		result = fetch_once(ctl, site, ret_have, &moved);
	}
	if (result == CTL_OK && moved) {
		result = ctl_fail(ctl, CTL_CONFLICT,
			"the configuration keeps changing; try again in a moment");
	}
	return result;
}

/* ---- steps */

static struct site_step *add_step(
	struct site_plan *plan, enum site_step_kind step, Pxe__ObjectKind kind, const char *name)
{
	ARRAY_PUSH(plan->steps, plan->count,
		(struct site_step){.step = step, .kind = kind, .name = name});
	plan->added += step == SITE_ADD;
	plan->changed += step == SITE_CHANGE;
	plan->removed += step == SITE_REMOVE;
	return &plan->steps[plan->count - 1];
}

bool site_plan_is_same(const struct site_have *before, const struct site_have *now)
{
	bool same = true;

	for (const struct kind *kind = NULL; same && (kind = kind_next(kind)) != NULL;) {
		if (kind->section == NULL || kind->id == KIND(IMAGE))
			continue;
		size_t was_count, count;
		ProtobufCMessage *const *was =
			kind_objects(before->list[kind->id], kind->id, &was_count);
		ProtobufCMessage *const *is = kind_objects(now->list[kind->id], kind->id, &count);
		same = was_count == count;
		for (size_t i = 0; i < count && same; i++)
			same = msg_equal(was[i], is[i]);
	}
	return same;
}

/* A host with `auto` is unchanged if it has an address, in the named subnet if there is one. */
static void keep_addresses(const struct site_have *have, const struct site_object *object,
	const Pxe__Host *before, Pxe__Host *after)
{
	const bool names_subnet = object->ip_subnet[0] != '\0';
	const Pxe__Subnet *subnet =
		(const void *)site_plan_find(have, KIND(SUBNET), object->ip_subnet);

	if (before == NULL || (names_subnet && (subnet == NULL || !msg_host_is_in(before, subnet))))
		return;
	edit_set_bytes(&after->ip, before->ip.data, before->ip.len);
	edit_clear_bytes(&after->more_ip, &after->n_more_ip);
	for (size_t i = 0; i < before->n_more_ip; i++)
		edit_append_ip(&after->more_ip, &after->n_more_ip, msg_ip_get(before->more_ip[i]));
}

/* The node chooses an address when its commit arrives, so the file's other addresses must precede it.
 * The first `count` steps include all hosts and the settings. */
static void choose_last(struct site_plan *plan, size_t count)
{
	struct site_step *choosing = mem_calloc(count + 1, sizeof *choosing);
	size_t kept = 0, moved = 0;

	for (size_t i = 0; i < count; i++)
		if (site_step_chooses_ip(&plan->steps[i]))
			choosing[moved++] = plan->steps[i];
		else
			plan->steps[kept++] = plan->steps[i];
	for (size_t i = 0; i < moved; i++)
		plan->steps[kept + i] = choosing[i];
	free(choosing);
}

/* A file that changes nothing must not cost a model of all its hosts. */
static void load_state(
	const struct site *site, const struct site_have *have, struct site_plan *plan)
{
	if (plan->state != NULL)
		return;
	plan->state = site_state_new(site, have, have->level);
	plan_state_add(plan->state, have->once, KIND(ONCE));
}

static void plan_object(struct site *site, const struct site_have *have,
	const struct site_object *object, struct site_plan *plan)
{
	const ProtobufCMessage *before = site_plan_find(have, object->kind, object->name);
	ProtobufCMessage *after = msg_copy(object->message);
	char **owner = field_at(after, "owner", NULL);
	struct site_step *step;

	if (owner != NULL)
		edit_set_text(owner, before != NULL ? *(char **)field_at(before, "owner", NULL)
						    : site_owner(site));
	if (before != NULL && !object->ip_auto && msg_equal(before, after)) {
		protobuf_c_message_free_unpacked(after, NULL);
		return;
	}
	load_state(site, have, plan);
	site_lock_keep(object, plan->state, before, after);
	if (object->ip_auto)
		keep_addresses(have, object, (const void *)before, (void *)after);
	if (before != NULL && value_diff(before, after, NULL, NULL) == 0 &&
		!(object->ip_auto && ((const Pxe__Host *)(const void *)before)->ip.len == 0)) {
		protobuf_c_message_free_unpacked(after, NULL);
		return;
	}
	step = add_step(plan, before != NULL ? SITE_CHANGE : SITE_ADD, object->kind, object->name);
	step->object = object;
	step->before = before;
	step->after = after;
}

/* Menus name profiles, so those without one come first. */
static bool has_menu(const struct site_object *object)
{
	return object->kind == KIND(PROFILE) &&
	       ((const Pxe__Profile *)(const void *)object->message)->menu != NULL;
}

/* Does its menu name a profile with a menu that is neither in the cluster nor planned yet? */
static bool waits_for_menu(const struct site *site, const struct site_have *have,
	const struct site_object *object, const bool *planned)
{
	const Pxe__PxeMenu *menu = ((const Pxe__Profile *)(const void *)object->message)->menu;

	for (size_t i = 0; i < menu->n_items; i++) {
		const char *name = menu->items[i]->profile;
		const struct site_object *other = site_find(site, KIND(PROFILE), name);
		size_t at = 0;
		if (other == NULL || other == object || !has_menu(other) ||
			site_plan_find(have, KIND(PROFILE), name) != NULL)
			continue;
		while (site_at(site, at) != other)
			at++;
		if (!planned[at])
			return true;
	}
	return false;
}

/* Those that name each other in a circle come last: the cluster says what is wrong with them. */
static void plan_menus(struct site *site, const struct site_have *have, struct site_plan *plan)
{
	bool *planned = mem_calloc(site_count(site) + 1, sizeof *planned);
	bool more = true, is_circle = false;

	while (more || !is_circle) {
		is_circle = !more;
		more = false;
		for (size_t i = 0; i < site_count(site); i++) {
			const struct site_object *object = site_at(site, i);
			if (has_menu(object) && !planned[i] &&
				(is_circle || !waits_for_menu(site, have, object, planned))) {
				plan_object(site, have, object, plan);
				planned[i] = more = true;
			}
		}
	}
	free(planned);
}

static void plan_kind(struct site *site, const struct site_have *have, Pxe__ObjectKind kind,
	struct site_plan *plan)
{
	for (size_t i = 0; i < site_count(site); i++) {
		const struct site_object *object = site_at(site, i);
		if (object->kind == kind && !has_menu(object))
			plan_object(site, have, object, plan);
	}
}

static void plan_settings(struct site *site, const struct site_have *have, struct site_plan *plan)
{
	const struct site_object *object = site_find(site, KIND(SETTINGS), "");
	const Pxe__Settings *before = have->list[KIND(SETTINGS)]->settings;
	Pxe__Settings *after;
	struct site_step *step;

	if (object == NULL)
		return;
	after = msg_copy(&before->base);
	site_put_settings(site, after);
	if (strcmp(after->cluster, before->cluster) != 0) {
		site_error(site, site_key_node(object, "name"),
			"this cluster is %s, not %s: is it the right file, and the right cluster?",
			before->cluster, after->cluster);
	}
	if (value_diff(&before->base, &after->base, NULL, NULL) == 0) {
		pxe__settings__free_unpacked(after, NULL);
		return;
	}
	step = add_step(plan, SITE_CHANGE, KIND(SETTINGS), "of the cluster");
	step->object = object;
	step->before = &before->base;
	step->after = &after->base;
}

/* An image is not put: it is pushed, or is there. */
static void check_image(
	struct site *site, const struct site_have *have, const struct site_object *object)
{
	const Pxe__Image *image =
		(const Pxe__Image *)(const void *)site_plan_find(have, KIND(IMAGE), object->name);
	char digits[2 * 32 + 1] = "";

	if (object->from != NULL)
		return;
	if (image != NULL && image->current_digest.len == 32)
		text_hex_format(image->current_digest.data, 32, digits, sizeof digits);
	if (image == NULL) {
		site_error(site, object->node,
			"the cluster has no image %s; push it, or give the location of its files "
			"with 'from: DIR'",
			object->name);
	} else if (object->digest != NULL &&
		   strncmp(digits, object->digest, strlen(object->digest)) != 0) {
		site_error(site, site_key_node(object, "digest"),
			"image %s is sha256:%.12s in the cluster", object->name, digits);
	}
}

/* ---- removals */

/* It was made by this file, and is not in it any more. */
static bool is_left(const struct site *site, Pxe__ObjectKind kind, const ProtobufCMessage *object)
{
	return site_owns(site, object) && site_find(site, kind, kind_object_name(object)) == NULL;
}

static void plan_removals(struct site *site, const struct site_have *have, Pxe__ObjectKind kind,
	struct site_plan *plan)
{
	size_t count;
	ProtobufCMessage *const *objects = kind_objects(have->list[kind], kind, &count);

	for (size_t i = 0; i < count; i++)
		if (is_left(site, kind, objects[i]))
			add_step(plan, SITE_REMOVE, kind, kind_object_name(objects[i]))->before =
				objects[i];
}

/* A generator that fails leaves an empty file. The cluster does not record which included file had an
 * object, so every removal may be due to an empty one. */
static const char *find_empty_file(const struct site *site)
{
	return site_count(site) == site_count_of(site, KIND(SETTINGS)) ? site->path
								       : site->empty_include;
}

/* ---- what stays besides the file */

static bool stays(
	const struct site *site, Pxe__ObjectKind kind, const ProtobufCMessage *object, bool prune)
{
	return site_find(site, kind, kind_object_name(object)) == NULL &&
	       !(prune && kind != KIND(IMAGE) && site_owns(site, object));
}

void site_plan_rest(const struct site *site, const struct site_have *have, bool prune,
	struct site_rest *ret_rest)
{
	const Pxe__Settings *now = have->list[KIND(SETTINGS)]->settings;
	Pxe__Settings *settings = msg_copy(&now->base);
	struct site_object *rest = NULL;
	size_t rest_count = 0, count;

	site_put_settings(site, settings);
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;) {
		ProtobufCMessage *const *list =
			kind_objects(have->list[kind->id], kind->id, &count);
		for (size_t i = 0; i < count; i++)
			if (stays(site, kind->id, list[i], prune))
				ARRAY_PUSH(rest, rest_count,
					(struct site_object){.kind = kind->id,
						.name = kind_object_name(list[i]),
						.message = list[i]});
	}
	*ret_rest = (struct site_rest){.objects = rest,
		.count = rest_count,
		.have = have,
		.now = now,
		.settings = settings,
		.members = have->members->members,
		.member_count = have->members->n_members};
}

void site_plan_rest_fini(struct site_rest *rest)
{
	pxe__settings__free_unpacked((Pxe__Settings *)(uintptr_t)rest->settings, NULL);
	free((void *)(uintptr_t)rest->objects);
	memset(rest, 0, sizeof *rest);
}

/* ---- the trial on pxectl's own model */

struct leased_subnet {
	struct site_step step;
	struct model_result refusal;
};

struct local_trial {
	struct site *site;
	const struct site_plan *plan;
	struct leased_subnet *leased;
	size_t leased_count;
};

/* site_check() has reported the errors of the file, and the node will report the other refusals. */
static void note_refusal(void *ctx, size_t index, const struct model_result *result)
{
	struct local_trial *trial = ctx;
	const struct site_step *step = &trial->plan->steps[index];

	if (step->step == SITE_REMOVE &&
		result->refusal.cause == PXE__REFUSAL_CAUSE__REFUSAL_LOCKED)
		site_error(trial->site, NULL, "--prune cannot remove %s %s: %s",
			kind_noun(step->kind), step->name, result->detail);
	/* The step has no effect, so no node will see it. */
	if (step->step == SITE_ARM && result->refusal.code != NULL &&
		strcmp(result->refusal.code, CODE_NAME(serial_used)) == 0)
		site_error(trial->site, step->object->node, "%s", result->detail);
	if (result->refusal.code != NULL &&
		strcmp(result->refusal.code, CODE_NAME(subnet_has_leases)) == 0)
		ARRAY_PUSH(
			trial->leased, trial->leased_count, (struct leased_subnet){*step, *result});
}

/* Only a node can read the answer files in images. It has listed the result for each stored profile. */
static bool erases_as_stored(const void *ctx, const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile)
{
	const struct site_have *have = ctx;
	const ProtobufCMessage *stored = site_plan_find(have, KIND(PROFILE), profile->name);

	(void)model;
	(void)host;
	for (size_t i = 0; stored != NULL && have->effects != NULL && i < have->effects->n_effects;
		i++)
		if (have->effects->effects[i]->erases == PXE__ERASES__ERASES_YES &&
			strcmp(have->effects->effects[i]->profile, profile->name) == 0)
			return msg_equal(stored, &profile->base);
	return false;
}

/* Afterwards the plan has its final steps, apart from those that make way. */
static void try_locally(struct site *site, const struct site_have *have, struct site_plan *plan)
{
	struct local_trial trial = {.site = site, .plan = plan};
	const struct plan_options options = {.ctx = &trial,
		.on_refusal = note_refusal,
		.files = {have, .erases = erases_as_stored}};

	if (have->leases != NULL && moves_subnet(site, have))
		plan_state_add(plan->state, have->leases, KIND(LEASE));
	Pxe__Plan *tried = plan->count > 0
				   ? site_state_try(plan->state, plan->steps, plan->count, options)
				   : NULL;

	site_serials_settle(site, have, tried, plan);
	plan->together = site_commit_fits(have, plan);
	for (size_t i = 0; i < trial.leased_count; i++)
		site_way_report_leases(site, plan, &trial.leased[i].step, &trial.leased[i].refusal);
	pxe__plan__free_unpacked(tried, NULL);
	free(trial.leased);
}

/* ---- the whole */

void site_plan_make(
	struct site *site, const struct site_have *have, unsigned flags, struct site_plan *ret_plan)
{
	const bool prune = (flags & SITE_PRUNES) != 0;
	const bool arms_all = (flags & SITE_ARMS_AFTER_RESTORE) != 0;
	const struct kind *kinds[KIND_MAX]; /* that are put, in the order of the table */
	size_t count = 0;

	memset(ret_plan, 0, sizeof *ret_plan);
	if (has_once(site))
		load_state(site, have, ret_plan);
	for (size_t i = 0; i < site_count(site); i++)
		if (site_at(site, i)->kind == KIND(IMAGE))
			check_image(site, have, site_at(site, i));
	/* Nothing names hosts and pools, and others may take what they had. */
	if (prune) {
		plan_removals(site, have, KIND(HOST), ret_plan);
		plan_removals(site, have, KIND(POOL), ret_plan);
	}
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;) {
		if (kind->id == KIND(IMAGE))
			continue;
		kinds[count++] = kind;
		plan_kind(site, have, kind->id, ret_plan);
		if (kind->id == KIND(PROFILE))
			plan_menus(site, have, ret_plan);
	}
	plan_settings(site, have, ret_plan);
	const size_t written = ret_plan->count;

	site_serials_add(site, have, arms_all, ret_plan);
	while (prune && count-- > 0)
		if (kinds[count]->id != KIND(HOST) && kinds[count]->id != KIND(POOL))
			plan_removals(site, have, kinds[count]->id, ret_plan);
	if ((flags & SITE_ALLOWS_EMPTY) == 0 && ret_plan->removed > 0)
		ret_plan->empty_file = find_empty_file(site);
	if (ret_plan->count > 0)
		load_state(site, have, ret_plan);
	if (ret_plan->state == NULL)
		ret_plan->state = site_state_new(site, NULL, have->level);
	try_locally(site, have, ret_plan);
	if (!ret_plan->together) {
		choose_last(ret_plan, written);
		site_way_check(site, have, ret_plan);
		site_way_make(ret_plan);
	}
	site_cards_add_yields(have, ret_plan);
}

void site_plan_fini(struct site_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		protobuf_c_message_free_unpacked(plan->steps[i].after, NULL);
		free(plan->steps[i].disk);
		free(plan->steps[i].too_late);
	}
	for (size_t i = 0; i < plan->yield_count; i++)
		protobuf_c_message_free_unpacked(plan->yields[i].step.after, NULL);
	free(plan->yields);
	free(plan->steps);
	free(plan->notes.text);
	free(plan->offered_hosts.text);
	model_free(plan->state);
	memset(plan, 0, sizeof *plan);
}
