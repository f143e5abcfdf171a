/* store/model/rollout/rollout_pin.c: the profile, the image versions and the disks that a rollout has pinned. Pure. */
#include "store/model/update/rollout.h"

#include "proto/base/hash.h"
#include "proto/base/text.h"
#include "proto/msg/msg_host.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/rollout/rollout_ready.h"
#include "store/model/target/last_disk.h"

#include <stdio.h>
#include <stdlib.h>

/* As many as the URLs of other boots have. DHCP has only 128 bytes for the name of a boot file. */
#define PIN_DIGITS 16

static void pin_image(const struct model *model, char **reference)
{
	const Pxe__ImageVersion *version = internal_image_version_of(model, *reference);
	char digits[65], text[MODEL_NAME_MAX + 1 + sizeof digits];

	if (version == NULL)
		return;
	snprintf(text, sizeof text, "%s@%.*s", version->image, PIN_DIGITS,
		text_hex_format(version->digest.data, version->digest.len, digits, sizeof digits));
	edit_set_text(reference, text);
}

Pxe__Profile *rollout_pin(const struct model *model, const Pxe__Profile *profile)
{
	if (profile == NULL)
		return NULL;
	Pxe__Profile *pinned = msg_copy(&profile->base);

	pin_image(model, &pinned->image);
	pin_image(model, &pinned->disk_image);
	return pinned;
}

const Pxe__Profile *rollout_profile_now(const struct model *model, const Pxe__Rollout *rollout)
{
	return model_rollout_is_unpinned(model, rollout->number)
		       ? model_profile(model, rollout->options->profile)
		       : model_rollout_profile(model, rollout->number);
}

bool rollout_try_asks_permit(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__Once *once)
{
	/* Even a pinned profile may ask on some hosts only. */
	return model_rollout_is_unpinned(model, rollout->number) ||
			       (once != NULL && once->last_try != NULL)
		       ? once_try_expects_permit(once_last_try(once))
		       : rollout->asks_permit;
}

bool rollout_try_erases_unasked(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__Once *once)
{
	const bool erases = model_rollout_is_unpinned(model, rollout->number)
				    ? once_last_try(once).erases == PXE__ERASES__ERASES_YES
				    : rollout->erases;

	return erases && !rollout_try_asks_permit(model, rollout, once);
}

const char *rollout_lost_image(const struct model *model, const Pxe__Rollout *rollout)
{
	const char *const references[] = {rollout->image, rollout->disk_image};

	for (size_t i = 0; i < 2; i++)
		if (strchr(references[i], '@') != NULL &&
			internal_image_version_of(model, references[i]) == NULL)
			return references[i];
	return NULL;
}

bool model_rollout_is_outdated(const struct model *model, const Pxe__Rollout *rollout)
{
	const Pxe__Profile *pinned = model_rollout_profile(model, rollout->number);
	const Pxe__Profile *profile = model_profile(model, rollout->options->profile);

	if (model_rollout_is_unpinned(model, rollout->number))
		return false;
	if (pinned == NULL || profile == NULL)
		return pinned != profile;
	Pxe__Profile *current = rollout_pin(model, profile);
	const ProtobufCBinaryData before = msg_pack(&pinned->base), now = msg_pack(&current->base);
	const bool is_outdated = !internal_same_bytes(before, now);

	free(before.data);
	free(now.data);
	pxe__profile__free_unpacked(current, NULL);
	return is_outdated;
}

/* A plan names a disk only if the variable does not depend on how the machine boots, so one card suffices. */
const char *rollout_disk_value(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile)
{
	const struct model_level *level;
	struct model_levels levels;

	if (host == NULL || host->n_mac == 0)
		return NULL;
	(void)model_resolve(model, &(struct resolve_query){.host = host}, &levels);
	return model_var_of_levels(&levels, profile, "disk", &level);
}

uint64_t rollout_disk_hash(const char *value)
{
	return value != NULL ? hash_mixed(value, strlen(value), 0) : 0;
}

/* Subnets and matches are left out, because they may apply only once the machine has been seen. */
static const char *declared_disk_value(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile)
{
	const struct model_level *source;
	struct model_levels levels;

	(void)model_resolve(model, &(struct resolve_query){.host = host}, &levels);
	for (size_t i = 0; i < levels.count; i++) {
		struct model_level *level = &levels.level[i];

		if (strcmp(level->kind, "host") != 0 && strcmp(level->kind, "cluster") != 0 &&
			!(strcmp(level->kind, "group") == 0 &&
				msg_host_names_group(host, level->name)))
			level->var_count = 0;
	}
	return model_var_of_levels(&levels, profile, "disk", &source);
}

uint64_t model_rollout_declared_rule(const struct model *model, const Pxe__RolloutHost *entry)
{
	const Pxe__Profile *profile = model_rollout_profile(model, entry->number);
	const Pxe__Host *host = model_host(model, entry->host);

	if (host == NULL || profile == NULL || model_rollout_is_unpinned(model, entry->number) ||
		!rollout_names_variable(profile, "disk"))
		return 0;
	return rollout_disk_hash(declared_disk_value(model, host, profile));
}

void rollout_plan_disk(const struct model *model, Pxe__RolloutHost *host, Pxe__Disk *disk)
{
	const Pxe__Host *declared = model_host(model, host->host);

	/* The disk of the last installation is planned again at the host's turn. */
	if (declared != NULL && model_host_inventory(model, declared) == NULL &&
		last_disk_of_host(model, declared) != NULL)
		disk = NULL;
	host->planned_disk = disk != NULL && disk->name[0] != '\0' ? disk : NULL;
	if (host->planned_disk != NULL)
		host->planned_rule = rollout_disk_hash(rollout_disk_value(model,
			model_host(model, host->host), model_rollout_profile(model, host->number)));
	else
		host->planned_rule = model_rollout_declared_rule(model, host);
}
