#include "store/model/rollout/rollout_ready.h"

#include "proto/rule/machine/disk_rule.h"
#include "proto/template/template.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_permit.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/target/last_disk.h"
#include "store/model/update/once.h"
#include "store/model/update/rollout.h"

#include <stdio.h>

/* The leader's work in one look. */
#define RECORDS_AT_ONCE 4096
#define HOSTS_AT_ONCE   64

/* ---- the planned disk */

static bool looks_like(const Pxe__Disk *disk, const Pxe__Disk *other)
{
	return disk->bytes == other->bytes && strcmp(disk->serial, other->serial) == 0;
}

/* Names may change between inspections, so they count only where nothing else tells disks apart. Virtual
 * disks may have no serial number, and the volumes of a RAID controller may share one. */
static bool is_planned(
	const Pxe__Hardware *hardware, const Pxe__Disk *disk, const Pxe__Disk *planned)
{
	size_t alike = 0;

	for (size_t i = 0; i < hardware->n_disks; i++)
		alike += looks_like(hardware->disks[i], planned);
	return looks_like(disk, planned) && (alike == 1 || strcmp(disk->name, planned->name) == 0);
}

/* If the inventory does not show what the rule selects, any change of the rule counts. `apply` decides
 * by disk_rule_choose() here, so a change of its choices needs a feature level. */
static bool leaves_plan(
	const struct model *model, const Pxe__RolloutHost *entry, char ret_text[ROLLOUT_TEXT_BYTES])
{
	const Pxe__Host *host = model_host(model, entry->host);
	char planned[ONCE_TEXT_DISK_BYTES], chosen[ONCE_TEXT_DISK_BYTES];
	struct disk_choice choice;

	if (host == NULL || (entry->planned_disk == NULL && entry->planned_rule == 0))
		return false;
	const Pxe__Hardware *hardware = model_host_inventory(model, host);
	const char *rule =
		rollout_disk_value(model, host, model_rollout_profile(model, entry->number));

	if (entry->planned_disk == NULL) {
		snprintf(ret_text, ROLLOUT_TEXT_BYTES,
			"the variable disk has changed since the plan, and may select another disk");
		return rollout_disk_hash(rule) != entry->planned_rule &&
		       model_rollout_declared_rule(model, entry) != entry->planned_rule;
	}
	if (rollout_disk_hash(rule) == entry->planned_rule &&
		last_disk_for_rule(model, host, rule) != NULL)
		return false;
	choice.disk = NULL;
	if (hardware != NULL)
		disk_rule_choose(template_is_true(rule) ? rule : "", hardware,
			disk_rule_resolve_stored, &choice);
	if (choice.disk != NULL ? is_planned(hardware, choice.disk, entry->planned_disk)
				: rollout_disk_hash(rule) == entry->planned_rule)
		return false;
	snprintf(ret_text, ROLLOUT_TEXT_BYTES,
		"the plan named %.200s, but the variable disk now selects %.200s",
		once_text_disk(entry->planned_disk, planned),
		choice.disk != NULL ? once_text_disk(choice.disk, chosen)
				    : "no single disk of the inventory");
	return true;
}

bool model_rollout_leaves_plan(const struct model *model, const Pxe__RolloutHost *host)
{
	char text[ROLLOUT_TEXT_BYTES];

	return leaves_plan(model, host, text);
}

bool rollout_may_replan(const Pxe__Rollout *rollout, const Pxe__RolloutHost *entry)
{
	const Pxe__RolloutHostState state = model_rollout_state_of(rollout, entry);

	return state == ROLLOUT_HOST(WAITING) ? entry->planned_disk == NULL
					      : state == ROLLOUT_HOST(FAILED) && !entry->is_final;
}

/* ---- the check */

bool rollout_gets_no_permit(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const Pxe__Once *once, char ret_text[ROLLOUT_TEXT_BYTES])
{
	return model_permit_forecast(model, host, once, ret_text) != PERMIT_REFUSAL_NONE &&
	       model_may_erase(model, host, profile);
}

/* A restart could interrupt a firmware update. The failure updates the entry, so a retry overrides this. */
static bool runs_other_boot(
	const struct model *model, const Pxe__RolloutHost *entry, char ret_text[ROLLOUT_TEXT_BYTES])
{
	const Pxe__Once *once = model_once(model, entry->host);

	if (!once_is_under_way(once) || once->armed_ms < entry->changed_ms)
		return false;
	snprintf(ret_text, ROLLOUT_TEXT_BYTES,
		"it was running a one-time boot of profile %s at its turn", once->profile);
	return true;
}

static bool would_reset_installer(const struct model *model, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *entry, char ret_text[ROLLOUT_TEXT_BYTES])
{
	if (!rollout->options->power_cycle || rollout->options->again ||
		!model_may_be_writing(model, entry->host, model->stamp_ms))
		return false;
	snprintf(ret_text, ROLLOUT_TEXT_BYTES,
		"it was not reset, because it may have been writing its disk at its turn");
	return true;
}

bool rollout_is_unready(const struct model *model, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *entry, char ret_text[ROLLOUT_TEXT_BYTES])
{
	const Pxe__Host *host = model_host(model, entry->host);
	const Pxe__Once *once = model_rollout_boot_of(model, entry);
	const Pxe__Profile *profile = rollout_profile_now(model, rollout);

	if (host == NULL)
		return false;
	if (!rollout_host_is_active(entry->state))
		return runs_other_boot(model, entry, ret_text) ||
		       would_reset_installer(model, rollout, entry, ret_text) ||
		       leaves_plan(model, entry, ret_text) ||
		       rollout_gets_no_permit(model, host, profile, NULL, ret_text);
	if (!once_is_open(once) || (once_phase(once) == ONCE_PHASE(ERASING) &&
					   once_stop_cause(once) != ONCE_STOP(NONE)))
		return false;
	/* An installer that is running learns of a bar from its permit. */
	return leaves_plan(model, entry, ret_text) ||
	       (once_phase(once) == ONCE_PHASE(ARMED) &&
		       rollout_gets_no_permit(model, host, profile, once, ret_text));
}

uint64_t model_rollout_find_unready(const struct model *model, size_t *cursor)
{
	char text[ROLLOUT_TEXT_BYTES];

	for (size_t i = 0, examined = 0; i < RECORDS_AT_ONCE && examined < HOSTS_AT_ONCE; i++) {
		const Pxe__RolloutHost *entry = internal_at(model, RECORD_ROLLOUT_HOST, *cursor);

		*cursor = entry != NULL ? *cursor + 1 : 0;
		if (entry == NULL)
			break;
		const Pxe__Rollout *rollout = rollout_host_is_active(entry->state)
						      ? model_rollout(model, entry->number)
						      : NULL;

		if (rollout != NULL && rollout_is_unready(model, rollout, entry, text))
			return rollout->number;
		examined += rollout != NULL;
	}
	return 0;
}
