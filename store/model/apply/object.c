#include "store/model/apply/object.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/security.h"
#include "proto/rule/profile/menu.h"
#include "store/model/state/levels.h"
#include "store/model/update/check_installer.h"
#include "store/model/update/check_secret.h"
#include "store/model/update/once.h"
#include "store/model/update/put.h"

/* ---- kinds that need no file of their own ---- */

static Pxe__Verdict object_put_group(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Group *group = put->group;
	struct rule rule = check_rule(a);
	if (!rule_group(&rule, group))
		return INVALID;
	Pxe__Verdict verdict = put_admit(a, put, MODEL_GROUPS_MAX, "group", group->name);
	if (verdict != OK)
		return verdict;
	if (!check_boot_refs(a, "profile of the group", group->profile, group->profiles,
		    group->n_profiles) ||
		!check_installer_scope(
			a, model_object(a->model, KIND(GROUP), group->name), &group->base))
		return INVALID;
	mutate_put(a, RECORD_GROUP, msg_copy(&group->base));
	if (group->locked)
		once_machine_on_lock(a, NULL);
	return OK;
}

/* An item of a menu may mean the profile that the menu stands in. */
static bool object_check_menu(struct apply *a, const Pxe__Profile *profile)
{
	for (size_t i = 0; profile->menu != NULL && i < profile->menu->n_items; i++) {
		const char *name = profile->menu->items[i]->profile;
		if (strcmp(name, profile->name) != 0 &&
			!check_usual_ref(a, "profile of a menu item", name, "menu.items", i))
			return false;
	}
	return true;
}

static bool object_check_users(struct apply *a, const Pxe__Profile *profile)
{
	if (!check_secret_is_used(profile))
		return true;
	const struct put_user user = put_profile_user(a->model, profile->name);
	if (user.phrase == NULL)
		return true;
	internal_refuse_as(a, INVALID,
		ABOUT("profile", profile->name, CODE(secrets_need_once__used)),
		"profile %s cannot use secrets, which only a one-time boot receives, while it is used by %s %s",
		profile->name, user.phrase, user.name);
	return false;
}

bool object_check_profile(struct apply *a, const Pxe__Profile *profile, bool was_installer)
{
	return object_check_menu(a, profile) && object_check_users(a, profile) &&
	       (was_installer || check_installer_profile(a, profile)) &&
	       check_secret_profile(a, profile);
}

static bool object_offers(const Pxe__Profile *profile, const char *name)
{
	return menu_has_profile(profile->menu, name) || strcmp(profile->name, name) == 0;
}

/* The change concerns the open one-time boots of the profile, and of each menu that has it. */
static void object_tell_boots(struct apply *a, const char *name)
{
	const struct tally *open = &a->model->census.open_profiles;
	const Pxe__Profile *profile;

	for (size_t i = 0; open->entries.count > 0 &&
			   (profile = internal_at(a->model, RECORD_PROFILE, i)) != NULL;
		i++) {
		if (!object_offers(profile, name) || !tally_has(open, profile->name))
			continue;
		once_machine_on_lock(a, NULL);
		once_machine_on_profile(a, profile->name);
	}
}

static Pxe__Verdict object_put_profile(struct apply *a, const Pxe__Put *put)
{
	const Pxe__Profile *profile = put->profile;
	struct rule rule = check_rule(a);
	if (!rule_profile(&rule, profile))
		return INVALID;
	if (!rule_profile_args(&rule, profile))
		return check_field(a, "args", INVALID);
	Pxe__Verdict verdict = put_admit(a, put, MODEL_PROFILES_MAX, "profile", profile->name);
	if (verdict != OK)
		return verdict;
	if (!a->in_set && !object_check_profile(
				  a, profile, check_installer_is_stored(a->model, profile->name)))
		return INVALID;
	mutate_put(a, RECORD_PROFILE, msg_copy(&profile->base));
	object_tell_boots(a, profile->name);
	return OK;
}

/* ---- the table ---- */

static const struct object_kind object_kinds[] = {
	{RECORD_IMAGE, "image", OBJECT_NOT_IN_SETS, NULL, delete_image},
	{RECORD_PROFILE, "profile", OBJECT_REMOVED_LAST, object_put_profile, delete_profile},
	{RECORD_GROUP, "group", OBJECT_REMOVED_LAST, object_put_group, delete_group},
	{RECORD_SUBNET, "subnet", OBJECT_REMOVED_LAST, put_subnet, delete_subnet},
	{RECORD_POOL, "pool", OBJECT_REMOVED_FIRST, put_pool, NULL},
	{RECORD_HOST, "host", OBJECT_REMOVED_FIRST, put_host_choose, delete_host},
	{RECORD_SETTINGS, "settings", OBJECT_ONLY_PUT, put_settings, NULL},
	{RECORD_OPERATOR, "key", OBJECT_NOT_IN_SETS, put_operator, NULL},
	{RECORD_TOKEN, "token", OBJECT_NOT_IN_SETS, put_token, NULL},
};

const struct object_kind *object_kind_of(enum record_kind record)
{
	return ARRAY_FIND_BY(object_kinds, ARRAY_COUNT(object_kinds), record, record);
}

const struct object_kind *object_kind_of_put(const Pxe__Put *put)
{
	const ProtobufCMessage *object = put == NULL ? NULL : put_message(put);
	return object == NULL ? NULL : object_kind_of(record_kind_of_message(object));
}

const struct object_kind *object_kind_of_delete(const Pxe__Delete *remove)
{
	enum record_kind record = remove == NULL ? 0 : record_kind_of_object(remove->kind);
	return record_type_of(record).form == RECORD_KEY_NAME ? object_kind_of(record) : NULL;
}

/* ---- Put ---- */

Pxe__Verdict object_put(struct apply *a, const Pxe__Put *put)
{
	const struct object_kind *kind = object_kind_of_put(put);
	if (kind == NULL || kind->put == NULL)
		return internal_refuse_as(a, INVALID, CODE(unsupported),
			"the change names no object, or one of a newer version");
	Pxe__Verdict verdict = check_item(a, NULL, 0, put_check_case(a, put));
	return verdict != OK ? verdict : kind->put(a, put);
}

static Pxe__Verdict object_put_by_writer(struct apply *a, const Pxe__Put *put)
{
	ProtobufCMessage *whole = put_keep_old(a, put);
	Pxe__Put complete = *put;
	if (whole == NULL)
		return object_put(a, put);
	complete.subnet = (Pxe__Subnet *)whole; /* in place of whichever it is */
	Pxe__Verdict verdict = object_put(a, &complete);
	protobuf_c_message_free_unpacked(whole, NULL);
	return verdict;
}

Pxe__Verdict apply_put(struct apply *a, const Pxe__Put *put)
{
	if (!check_revision(a, put->if_revision))
		return CONFLICT;
	if (put->precondition != PXE__PRECONDITION__PUT_ANY &&
		put->precondition != PXE__PRECONDITION__PUT_CREATE &&
		put->precondition != PXE__PRECONDITION__PUT_UPDATE)
		return internal_refuse(
			a, INVALID, "precondition %d is not known", (int)put->precondition);
	Pxe__Verdict verdict = object_put_by_writer(a, put);
	if (verdict == OK)
		mutate_next_revision(a);
	return verdict;
}

/* ---- Delete ---- */

/* Names are checked before they are printed; what no object can be called is not found. */
static Pxe__Verdict object_not_found(struct apply *a, const char *what, const char *name)
{
	if (!rule_is_name(name))
		return internal_refuse_as(a, NOT_FOUND, CODE(object_not_found, what),
			"the %s name is not valid", what);
	return internal_refuse_as(a, NOT_FOUND, ABOUT(what, name, CODE(object_not_found, what)),
		"%s %s does not exist", what, name);
}

Pxe__Verdict object_delete(struct apply *a, const Pxe__Delete *remove)
{
	const struct object_kind *kind = object_kind_of_delete(remove);
	size_t bytes = strlen(remove->name);
	if (kind == NULL)
		return delete_other(a, remove);
	if (internal_find(a->model, kind->record, remove->name, bytes) == NULL)
		return object_not_found(a, kind->noun, remove->name);
	Pxe__Verdict verdict = kind->on_delete != NULL ? kind->on_delete(a, remove) : OK;
	if (verdict == OK)
		mutate_remove(a, kind->record, remove->name, bytes);
	return verdict;
}

Pxe__Verdict apply_delete(struct apply *a, const Pxe__Delete *remove)
{
	if (!check_revision(a, remove->if_revision))
		return CONFLICT;
	Pxe__Verdict verdict = object_delete(a, remove);
	/* What was seen is no configuration. */
	if (verdict == OK && remove->kind != PXE__OBJECT_KIND__OBJECT_MACHINE)
		mutate_next_revision(a);
	return verdict;
}
