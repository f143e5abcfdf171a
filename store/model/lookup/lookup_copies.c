#include "store/model/lookup/lookup_copies.h"

#include "proto/base/array_value.h"
#include "store/model/state/census.h"
#include "store/model/state/internal.h"

#include <string.h>

struct model_keepers model_all_keepers(const struct model *model)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	struct model_keepers keepers = {.count = model_members(model, members, MODEL_MEMBERS_MAX)};

	for (size_t i = 0; i < keepers.count; i++)
		keepers.id[i] = members[i]->id;
	return keepers;
}

static size_t find_others(const struct model *model, uint64_t member,
	const struct model_keepers *keepers, const Pxe__Member *ret_others[MODEL_MEMBERS_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < keepers->count; i++) {
		const Pxe__Member *other = model_member(model, keepers->id[i]);

		if (other != NULL && other->id != member && !other->removing)
			ret_others[count++] = other;
	}
	return count;
}

static bool holds(const Pxe__ImageVersion *version, uint64_t member)
{
	return ARRAY_HAS(version->holders, version->n_holders, member);
}

const Pxe__ImageVersion *model_sole_image(
	const struct model *model, uint64_t member, const struct model_keepers *keepers)
{
	const Pxe__Member *others[MODEL_MEMBERS_MAX];
	const size_t count = find_others(model, member, keepers, others);
	const Pxe__ImageVersion *version, *staged = NULL;

	for (size_t i = 0; (version = internal_at(model, RECORD_IMAGE_VERSION, i)) != NULL; i++) {
		bool is_sole = holds(version, member);

		for (size_t k = 0; is_sole && k < count; k++)
			is_sole = !holds(version, others[k]->id);
		if (is_sole && version->published)
			return version;
		if (is_sole && version->n_no_room == 0)
			staged = version;
	}
	return staged;
}

bool model_has_sole_key(
	const struct model *model, const Pxe__Member *member, const struct model_keepers *keepers)
{
	const Pxe__Member *others[MODEL_MEMBERS_MAX];
	const size_t count = find_others(model, member->id, keepers, others);

	for (size_t i = 0; i < count; i++)
		if (model_vault_has(model, others[i]))
			return false;
	return model_vault_has(model, member);
}

bool model_has_other_store(const struct model *model, uint64_t member)
{
	const Pxe__Member *other;

	for (size_t i = 0; (other = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		if (other->id != member && !other->removing &&
			other->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			return true;
	return false;
}

struct model_copies model_count_copies(const struct model *model, const Pxe__ImageVersion *version,
	const uint64_t *down, size_t down_count)
{
	struct model_copies copies = {0, 0, 0};
	const Pxe__Member *member;

	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++) {
		if (member->role != PXE__MEMBER_ROLE__MEMBER_FULL || member->removing ||
			ARRAY_HAS(down, down_count, member->id))
			continue;
		copies.servers++;
		if (holds(version, member->id))
			copies.holders++;
		else if (!ARRAY_HAS(version->no_room, version->n_no_room, member->id))
			copies.awaited++;
	}
	return copies;
}

bool model_copies_suffice(const struct model *model, const Pxe__ImageVersion *version,
	const uint64_t *down, size_t down_count)
{
	return model_copies_are_majority(model_count_copies(model, version, NULL, 0)) ||
	       model_copies_are_majority(model_count_copies(model, version, down, down_count));
}

bool model_image_may_fall_back(const struct model *model, const Pxe__Image *image)
{
	const struct census *census = model_census(model);
	const Pxe__Profile *profile;

	for (size_t i = 0; (profile = internal_at(model, RECORD_PROFILE, i)) != NULL; i++)
		if ((strcmp(profile->image, image->name) == 0 ||
			    strcmp(profile->disk_image, image->name) == 0) &&
			(tally_has(&census->suspect_profiles, profile->name) ||
				tally_has(&census->open_profiles, profile->name)))
			return false;
	return true;
}
