#include "store/model/update/check_installer.h"

#include "proto/diag/codes/erasure.h"
#include "proto/rule/field/field.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"
#include "store/model/lookup/lookup_erases.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/update/check.h"
#include "store/model/update/put.h"

#include <string.h>

static void refuse(struct apply *a, const Pxe__Profile *profile, const char *noun, const char *name)
{
	const bool is_certain = erases_for_certain(profile);

	internal_refuse_as(a, INVALID,
		ABOUT("profile", profile->name,
			is_certain ? CODE(installer_needs_arming)
				   : CODE(installer_needs_arming__guess)),
		"profile %.40s %s, so it cannot be the usual profile of %s%s%.40s", profile->name,
		is_certain ? "erases a disk" : "looks like an unattended installer",
		name[0] != '\0' ? noun : "the cluster", name[0] != '\0' ? " " : "", name);
}

/* ---- scopes */

/* A host gets all its levels. The machines of a wider scope differ, so it gets only its own. */
static void levels_of(
	const struct model *model, const ProtobufCMessage *scope, struct model_levels *ret_levels)
{
	if (scope->descriptor == &pxe__host__descriptor) {
		(void)model_resolve(
			model, &(struct resolve_query){.host = (const void *)scope}, ret_levels);
		return;
	}
	char *const *more_args = field_at(scope, "more_args", NULL);
	struct model_level *level = ret_levels->level;
	size_t *count;

	ret_levels->count = 1;
	ret_levels->host = NULL;
	*level = (struct model_level){
		.kind = scope->descriptor == &pxe__group__descriptor ? "group" : "subnet",
		.name = "",
		.profile = *(char **)field_at(scope, "profile", NULL),
		.more_args = more_args != NULL ? *more_args : NULL};
	level->profiles = *(Pxe__ArchProfile ***)field_at(scope, "profiles", &count);
	level->profile_count = *count;
	level->vars = *(Pxe__Variable ***)field_at(scope, "vars", &count);
	level->var_count = *count;
}

static bool has_sign(const struct model_levels *levels)
{
	for (size_t i = 0; i < levels->count; i++) {
		const struct model_level *level = &levels->level[i];

		if (level->more_args != NULL && erases_sign_in(level->more_args) != NULL)
			return true;
		for (size_t k = 0; k < level->var_count; k++)
			if (erases_sign_in(level->vars[k]->value) != NULL)
				return true;
	}
	return false;
}

/* Searching a profile's templates for each of 100 000 hosts would take too long, so there must be a hint. */
static bool needs_arming(
	const struct model *model, const struct model_levels *levels, const char *name)
{
	const Pxe__Profile *profile = model_profile(model, name);
	struct erases_context context = {0};

	if (profile == NULL || !installer_may_need_arming(profile) ||
		!(tally_has(&model->census.suspect_profiles, name) || has_sign(levels)))
		return false;
	model_erases_set_machine(&context, levels);
	return installer_needs_arming(profile, &context);
}

/* The profile that the strongest level names for all architectures (index 0) or for one; NULL after the last. */
static const char *usual_at(const struct model_levels *levels, size_t index)
{
	const struct model_level *level = &levels->level[levels->count - 1], *unused;

	if (index > 0)
		return index <= level->profile_count ? level->profiles[index - 1]->profile : NULL;
	const char *name = model_profile_of_levels(levels, UINT16_MAX, &unused);

	return name != NULL ? name : "";
}

static bool was_withheld(const struct model *model, const ProtobufCMessage *old, const char *name)
{
	struct model_levels levels;
	const char *usual;

	levels_of(model, old, &levels);
	for (size_t i = 0; (usual = usual_at(&levels, i)) != NULL; i++)
		if (strcmp(usual, name) == 0)
			return needs_arming(model, &levels, name);
	return false;
}

bool check_installer_scope(
	struct apply *a, const ProtobufCMessage *old, const ProtobufCMessage *next)
{
	const bool names_none = **(char **)field_at(next, "profile", NULL) == '\0';
	struct model_levels levels;
	const char *name;

	if (!state_level_is(a->model, STATE_LEVEL_EVERY_BOOT))
		return true;
	levels_of(a->model, next, &levels);
	for (size_t i = 0; levels.count > 0 && (name = usual_at(&levels, i)) != NULL; i++) {
		/* The scope from which a host inherits such an installer is at fault, not the host. */
		if (!needs_arming(a->model, &levels, name) ||
			(i == 0 && names_none && check_installer_is_stored(a->model, name)) ||
			(old != NULL && was_withheld(a->model, old, name)))
			continue;
		refuse(a, model_profile(a->model, name), kind_of_type(next->descriptor)->noun,
			next->descriptor != &pxe__settings__descriptor ? kind_object_name(next)
								       : "");
		if (check_item(a, i == 0 ? "profile" : "profiles", i == 0 ? 0 : i - 1, INVALID) !=
			OK)
			return false;
	}
	return true;
}

/* ---- profiles */

bool check_installer_is_stored(const struct model *model, const char *name)
{
	const Pxe__Profile *profile = model_profile(model, name);

	return profile != NULL &&
	       (profile->every_boot || (tally_has(&model->census.suspect_profiles, name) &&
					       installer_may_need_arming(profile)));
}

bool check_installer_profile(struct apply *a, const Pxe__Profile *profile)
{
	if (!state_level_is(a->model, STATE_LEVEL_EVERY_BOOT) ||
		!installer_needs_arming(profile, NULL))
		return true;
	const struct put_user user = put_profile_scope(a->model, profile->name);

	if (user.phrase == NULL)
		return true;
	refuse(a, profile, user.phrase, user.kind != KIND(SETTINGS) ? user.name : "");
	return false;
}
