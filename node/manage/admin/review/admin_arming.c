#include "node/manage/admin/review/admin_arming.h"

#include "node/boot/boot_erases.h"
#include "node/boot/boot_memory.h"
#include "node/boot/check/boot_ready.h"
#include "node/manage/admin/server/admin_rollout_warn.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/rollout_names.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_permit.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/target/boot_disk.h"
#include "store/model/target/last_disk.h"

#include <string.h>

static bool erases_by_files(const void *ctx, const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile)
{
	const struct boot_lists *lists = ctx;

	return boot_erases_on_host(model, *lists, host, profile).erases == ERASES(YES);
}

static bool can_boot(const void *ctx, const struct model *model, const Pxe__BootOnce *once,
	bool only_values, struct diag *ret_cause)
{
	const struct boot_lists *lists = ctx;

	return only_values ? boot_ready_parts(model, *lists, once->host, once->profile,
				     BOOT_PART_VALUES, ret_cause)
			   : boot_ready(model, *lists, once->host, once->profile, ret_cause);
}

static bool can_report(const void *ctx, const struct model *model, const Pxe__BootOnce *once,
	struct diag *ret_refusal)
{
	const struct boot_lists *lists = ctx;

	return boot_ready_is_confirmable(model, *lists, once->host, once->profile, ret_refusal);
}

struct plan_files admin_arming_files(const struct boot_lists *lists)
{
	return (struct plan_files){lists, erases_by_files, can_boot, can_report};
}

/* Every request that does not leave the host armed as it asks gets this warning. */
static void warn_of_serial(
	const struct model *model, const Pxe__BootOnce *once, const struct warning_check *check)
{
	const enum model_arming arming = model_arming_of(model, once);
	const Pxe__Once *old = model_once(model, once->host);

	if (arming == MODEL_ARMING_RECORDS)
		warning_add(check, WARNING_SERIAL, "serial", 0,
			ABOUT("host", once->host, CODE(serial_recorded)),
			"host %.63s is not armed: serial %u is the first that the cluster sees from "
			"this source, so it may have run already and was only recorded",
			once->host, once->serial);
	if (arming != MODEL_ARMING_NOTHING || (once_is_open(old) && old->serial == once->serial &&
						      strcmp(old->profile, once->profile) == 0))
		return;
	Pxe__BootOnce as_new = *once;

	as_new.serial_is_new = true;
	warning_add(check, WARNING_SERIAL, "serial", 0,
		CODE(serial_used, model_arming_of(model, &as_new) == MODEL_ARMING_ARMS
					  ? "repeat the request with \"serial_is_new\": true, or "
					  : ""),
		"serial %u arms nothing, because host %.63s has serial %u already (%.63s: %s)",
		once->serial, once->host, old->serial, old->profile, once_text_word(old));
}

static void warn_of_memory(const struct model *model, struct boot_lists lists,
	const Pxe__BootOnce *once, const struct warning_check *check)
{
	struct diag diag;

	if (model_arming_of(model, once) == MODEL_ARMING_ARMS &&
		boot_memory_check(model, lists, once->host, once->profile, &diag) !=
			BOOT_MEMORY_FITS)
		warning_add(check, WARNING_MEMORY_SHORT, "profile", 0,
			ABOUT("host", once->host, ADVICE_OF(&diag)),
			"host %.63s will probably fail to boot profile %.63s: %.*s", once->host,
			once->profile, DIAG_FACT(&diag));
}

/* The recipes of 0.6.0 and earlier request a permit without a list of the disks. */
static bool omits_disks(const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_templates; i++)
		if (strcmp(profile->templates[i]->name, "install.sh") == 0)
			return erasing_calls_one_disk(profile) &&
			       !erasing_has_command(profile->templates[i]->text, "&disks=");
	return false;
}

/* This is not a refusal, because the disks may have been replaced since the inspection. */
static void warn_of_disk(const struct model *model, const Pxe__Host *host, const char *profile,
	const struct warning_check *check)
{
	struct boot_disk disk;

	if (model_host_inventory(model, host) == NULL && last_disk_of_host(model, host) == NULL)
		return;
	boot_disk_predict(model, host, model_profile(model, profile), &disk);
	if (disk.verdict == BOOT_DISK_REFUSED)
		warning_add(check, WARNING_BARRED, "profile", 0,
			ABOUT("host", host->name, ADVICE_OF(&disk.note)),
			"host %s cannot be installed on the disks of its inventory: %.*s",
			host->name, DIAG_FACT(&disk.note));
	else if (disk.disk != NULL && omits_disks(model_profile(model, profile)))
		warning_add(check, WARNING_BARRED, "profile", 0,
			ABOUT("host", host->name, CODE(disk_unpredictable)),
			"profile %s does not list the disks that it finds, so it may erase a disk that was added to host %s after its inspection. Renew its scripts: pxectl profile add-os %s --replace",
			profile, host->name, profile);
}

static void warn_of_erasure(const struct model *model, struct boot_lists lists,
	const Pxe__Host *host, const char *profile, const struct warning_check *check)
{
	const struct plan_effect effect =
		plan_arm_effect(model, admin_arming_files(&lists), host, profile);
	char reason[MODEL_BAR_BYTES];

	if (effect.erases != ERASES(YES))
		return;
	warn_of_disk(model, host, profile, check);
	if (model_arming_lifts_bar(model, host))
		warning_add(check, WARNING_UUID_SHARED, "profile", 0,
			ABOUT("host", host->name, CODE(uuid_shared)),
			"host %s has the UUID of another host, and counts as another board with the "
			"same UUID. If it is the same machine, that host's lock does not protect it",
			host->name);
	if (model_permit_forecast(model, host, NULL, reason) == PERMIT_REFUSAL_BAR)
		warning_add(check, WARNING_BARRED, "profile", 0,
			ABOUT("host", host->name, CODE(barred)),
			"host %s will not get profile %s while it is barred: %s", host->name,
			profile, reason);
}

/* Has the profile, or anything that the host resolves to, changed since the running try began? */
static bool erases_anew(const struct model *model, const Pxe__Once *old, const char *profile)
{
	const Pxe__Host *host = model_host(model, old->host);

	if (host == NULL || old->last_try == NULL)
		return false;
	const struct once_load load =
		model_once_load(model, host, profile, model_profile(model, profile), old->last_try);

	return load.erases == ERASES(YES) && load.hash != old->last_try->profile_hash;
}

static bool keeps_try(const struct model *model, const Pxe__Once *old, const Pxe__BootOnce *once,
	const Pxe__RolloutOptions *rollout)
{
	struct once_event arming = model_once_event(model, old, ONCE_ON_ARM);

	if (once->serial != 0 || (rollout != NULL && (!rollout->together || rollout->again ||
							     rollout_switches_power(rollout))))
		return false;
	arming.load = model_once_load(model, model_host(model, old->host), once->profile,
		model_profile(model, once->profile), old->last_try);
	return once_keeps_try(old, &arming, model_stamp_ms(model));
}

static void warn_of_installation(const struct model *model, const Pxe__BootOnce *once,
	const Pxe__RolloutOptions *rollout, const struct warning_check *check)
{
	const Pxe__Once *old = model_once(model, once->host);

	if (!once_is_under_way(old) || !once_is_installation(old))
		return;
	const Pxe__OnceTry last = once_last_try(old);

	if (once_try_expects_permit(last) && !last.has_permit &&
		!keeps_try(model, old, once, rollout))
		warning_add(check, WARNING_INSTALLING, "", 0,
			ABOUT("host", old->host, CODE(installing)),
			"host %s is being installed with profile %s, but that installer will now get no permit to erase a disk. Restart the machine",
			old->host, old->profile);
	else
		warning_add(check, WARNING_INSTALLING, "", 0,
			ABOUT("host", old->host, CODE(installing)),
			"host %s is being installed with profile %s%s. A restart interrupts that installation%s",
			old->host, old->profile,
			once_phase(old) == ONCE_PHASE(ERASING) ? ", and has begun to erase its disk"
							       : "",
			erases_anew(model, old, once->profile)
				? ". Its profile or settings have changed since it began, so the next boot erases the disk again"
				: "");
}

void admin_arming_check_host(const struct model *model, struct boot_lists lists,
	const Pxe__BootOnce *once, const Pxe__RolloutOptions *rollout, struct boot_review *review,
	const struct warning_check *check)
{
	const Pxe__Host *host = model_host(model, once->host);

	if (host == NULL || model_arming_of(model, once) != MODEL_ARMING_ARMS)
		return;
	warn_of_erasure(model, lists, host, once->profile, check);
	warn_of_installation(model, once, rollout, check);
	(void)boot_ready_warn(model, lists, once->host, once->profile, review, check);
}

void admin_arming_check(const struct model *model, struct boot_lists lists,
	const Pxe__BootOnce *once, struct boot_review *review, const struct warning_check *check)
{
	warn_of_serial(model, once, check);
	warn_of_memory(model, lists, once, check);
	admin_arming_check_host(model, lists, once, NULL, review, check);
	admin_rollout_warn_of_arming(model, once, check);
}
