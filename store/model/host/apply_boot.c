/* store/model/host/apply_boot.c: checks the commands that arm, cancel and end the one-time boot of a
 * host, and passes them to its state machine (store/model/once/once.h). Pure. */
#include "store/model/update/once.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/nbp.h"
#include "proto/rule/profile/profile_job.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/lookup/lookup_usual.h"
#include "store/model/state_level.h"
#include "store/model/target/boot_disk.h"
#include "store/model/target/last_disk.h"
#include "store/model/target/target.h"
#include "store/model/update/check.h"
#include "store/model/update/check_secret.h"
#include "store/model/update/rollout.h"
#include <string.h>

#define BOOT_TRIES_MAX 20

/* ---- arming ---- */

/* How often to try when nobody said: the disk, a program of its own and a kernel without an initrd,
 * such as memtest, never tell that they run, so a second boot with them would be one too many. */
static uint32_t boot_tries(const Pxe__BootOnce *once, const Pxe__Profile *profile)
{
	if (once->tries != 0)
		return once->tries;
	if (profile == NULL)
		return 1;
	if (profile_job_of(profile)->installs)
		return ONCE_DEFAULT_TRIES;
	return (profile->kernel[0] != '\0' && (profile->n_initrd > 0 || profile->uki)) ||
			       profile->script[0] != '\0' || profile->grub_script[0] != '\0' ||
			       profile->pxelinux_script[0] != '\0'
		       ? ONCE_DEFAULT_TRIES
		       : 1;
}

Pxe__Verdict once_check_host(struct apply *a, const char *name)
{
	if (!check_name(a, "host", name))
		return INVALID;
	if (model_host(a->model, name) != NULL)
		return OK;
	return internal_refuse_as(a, NOT_FOUND,
		ABOUT("host", name, CODE(object_not_found__add_host)), "there is no host %s", name);
}

/* The profile itself or one in its menu, if that cannot be booted once; else NULL. */
static const Pxe__Profile *boot_find_unseen(const struct model *model, const Pxe__Profile *profile)
{
	if (!nbp_allows_once(profile) && !nbp_allows_once_by_script(profile))
		return profile;
	for (size_t i = 0; profile->menu != NULL && i < profile->menu->n_items; i++) {
		const Pxe__Profile *item = model_profile(model, profile->menu->items[i]->profile);
		if (item != NULL && !nbp_allows_once(item))
			return item;
	}
	return NULL;
}

static Pxe__Verdict boot_check_profile(struct apply *a, const char *name)
{
	if (!check_profile_ref(a, "profile to boot once", name))
		return INVALID;
	const Pxe__Profile *profile = model_profile(a->model, name);
	if (profile == NULL)
		return OK;
	const Pxe__Profile *unseen = boot_find_unseen(a->model, profile);
	if (unseen == NULL)
		return OK;
	return internal_refuse_as(a, INVALID,
		ABOUT("profile", unseen->name, CODE(once_unsupported)),
		"profile %s%s cannot be booted once: the cluster does not see a boot from another "
		"server or with a loader for 'ipxe'; use a script that chains to the file",
		unseen->name, unseen != profile ? ", an item of the menu," : "");
}

Pxe__Verdict once_check_lock(
	struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac, const char *profile)
{
	struct model_lock lock;
	if (!model_find_lock(a->model, host, mac, &lock))
		return OK;
	return internal_refuse_as(a, DENIED,
		ABOUT(kind_noun(lock.kind), lock.name,
			CODE(locked, (int)strlen(kind_noun(lock.kind)), kind_noun(lock.kind),
				lock.name)),
		"profile %s erases a disk, and %s is locked", profile, lock.text);
}

void once_refuse_undeclared(struct apply *a, const struct model_lock *lock, const char *profile)
{
	internal_refuse_as(a, CONFLICT, ABOUT("profile", profile, CODE(lock_uncovered, profile)),
		"%s is locked, and the cluster cannot tell whether profile %s erases a disk",
		lock->text, profile);
}

bool once_check_declared(struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac,
	const Pxe__Profile *profile)
{
	struct model_lock lock;

	if (!model_find_lock(a->model, host, mac, &lock) ||
		!model_is_undeclared(a->model, host, profile))
		return true;
	once_refuse_undeclared(a, &lock, profile->name);
	return false;
}

/* Keeps the two machines with the lowest hardware addresses, in order. */
static void boot_keep_lowest(void *ctx, const Pxe__Machine *machine)
{
	const Pxe__Machine **lowest = ctx;
	for (size_t i = 0; i < 2 && machine != NULL; i++) {
		const Pxe__Machine *kept = lowest[i];
		if (kept == NULL || shelf_compare_keys(machine->mac.data, machine->mac.len,
					    kept->mac.data, kept->mac.len) < 0) {
			lowest[i] = machine;
			machine = kept;
		}
	}
}

/* Whichever board started first would be erased. */
static Pxe__Verdict boot_check_uuid(struct apply *a, const Pxe__Host *host)
{
	const Pxe__Machine *pair[2] = {NULL, NULL};
	if (host->n_mac > 0 || host->uuid.len != 16)
		return OK;
	machine_map_each_of_uuid(a->model, host->uuid.data, boot_keep_lowest, pair);
	if (pair[1] == NULL)
		return OK;
	return internal_refuse_as(a, INVALID,
		ABOUT("host", host->name, CODE(uuid_ambiguous__arm, host->name)),
		"both %s and %s have the UUID of host %s, so the wrong machine could be "
		"erased",
		TEXT_HWADDR(pair[0]->mac.data, pair[0]->mac.len),
		TEXT_HWADDR(pair[1]->mac.data, pair[1]->mac.len), host->name);
}

static Pxe__Verdict boot_check_erasure(
	struct apply *a, const Pxe__Host *host, const Pxe__Profile *profile)
{
	if (!once_check_declared(a, host, (ProtobufCBinaryData){0, NULL}, profile))
		return CONFLICT;
	if (!model_may_erase(a->model, host, profile))
		return OK;
	if (once_check_lock(a, host, (ProtobufCBinaryData){0, NULL}, profile->name) != OK)
		return CONFLICT;
	return boot_check_uuid(a, host);
}

Pxe__Verdict once_check_arming(struct apply *a, const Pxe__Host *host, const Pxe__Profile *profile)
{
	Pxe__Verdict verdict = boot_check_erasure(a, host, profile);
	if (verdict == OK && check_secret_is_used(profile) && !check_secret_boot(a, profile, host))
		return INVALID;
	return verdict;
}

Pxe__Verdict once_check_request(struct apply *a, const char *profile, uint32_t tries)
{
	Pxe__Verdict verdict = boot_check_profile(a, profile);
	if (verdict == OK && tries > BOOT_TRIES_MAX)
		return check_field(a, "tries",
			internal_refuse(
				a, INVALID, "%u tries: use at most %d", tries, BOOT_TRIES_MAX));
	return verdict;
}

static void boot_inherit_uuid(const Pxe__Once *earlier, Pxe__OnceTarget *target)
{
	if (earlier == NULL || earlier->target == NULL || earlier->target->uuid.len == 0)
		return;
	edit_set_bytes(&target->uuid, earlier->target->uuid.data, earlier->target->uuid.len);
}

/* Without any other plan, a rollout's retry is for the disk that the failed attempt has found. In another
 * machine every disk would look like its replacement, so the UUID is kept too. */
static void boot_inherit_disks(const Pxe__Once *failed, Pxe__Once *draft)
{
	if (failed == NULL || failed->target == NULL || failed->target->n_disks == 0 ||
		failed->n_erasures > 1)
		return;
	boot_inherit_uuid(failed, draft->target);
	draft->planned_disk =
		failed->n_erasures == 1 ? failed->erasures[0]->disk : failed->planned_disk;
	for (size_t i = 0; i < failed->target->n_disks; i++)
		ARRAY_PUSH(draft->target->disks, draft->target->n_disks,
			msg_copy(&failed->target->disks[i]->base));
}

/* A rollout brings the disk that its plan has named. The operator has chosen its machines at its start,
 * and chooses them again when retrying failed hosts. The caller frees draft->target. */
static void boot_set_target(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, Pxe__Once *draft)
{
	const Pxe__Rollout *rollout = model_rollout(model, draft->rollout);
	const Pxe__RolloutHost *entry =
		model_rollout_host(model, draft->rollout, draft->host, draft->rollout_position);
	const bool has_waited = rollout != NULL && rollout->state != ROLLOUT_STATE(DRAFT) &&
				entry != NULL && entry->state != ROLLOUT_HOST(FAILED);
	struct boot_disk disk;

	draft->target = target_new(model, host, model_once(model, host->name),
		has_waited ? rollout->started_ms : UINT64_MAX);
	if (has_waited)
		boot_inherit_uuid(entry->boot, draft->target);
	draft->target->rule = boot_disk_rule_hash(model, host, profile);
	if (draft->planned_disk == NULL &&
		(draft->target->n_disks > 0 || last_disk_of_host(model, host) != NULL)) {
		boot_disk_predict(model, host, profile, &disk);
		draft->planned_disk = (Pxe__Disk *)(uintptr_t)disk.disk; /* only read */
	}
	if (entry != NULL && draft->planned_disk == NULL && draft->target->n_disks == 0)
		boot_inherit_disks(entry->boot, draft);
	if (!target_binds_uuid(model, host))
		edit_set_bytes(&draft->target->uuid, NULL, 0);
}

/* An operator's arming keeps the source, and a serial that was recorded earlier keeps its revision. */
static void boot_set_source(const struct model *model, const Pxe__Once *old,
	const Pxe__BootOnce *once, Pxe__SerialUse use, Pxe__Once *draft)
{
	if (old != NULL) {
		draft->serial_source = old->serial_source;
		draft->serial_revision = old->serial_revision;
	}
	if (once->serial == 0 || !state_level_is(model, STATE_LEVEL_SERIAL_SOURCES))
		return;
	draft->serial_use = use;
	draft->serial_source = (char *)(uintptr_t)model_serial_source(once); /* only read */
	if (old == NULL || old->serial != once->serial)
		draft->serial_revision = once->revision;
}

Pxe__Verdict once_arm(struct apply *a, const Pxe__BootOnce *once, const struct once_origin *origin)
{
	const Pxe__Once *old = model_once(a->model, once->host);
	const Pxe__Host *host = model_host(a->model, once->host);
	const Pxe__Profile *profile = origin->profile;
	Pxe__Verdict verdict = once_check_arming(a, host, profile);
	if (verdict != OK)
		return verdict;
	Pxe__Once draft = PXE__ONCE__INIT;
	draft.secrets = check_secret_is_used(profile);
	draft.rollout = origin->rollout;
	draft.rollout_position = origin->position;
	draft.awaits_system = origin->awaits_system;
	draft.host = once->host;
	draft.profile = once->profile;
	draft.planned_disk = once->planned_disk;
	draft.serial = once->serial != 0 ? once->serial : old != NULL ? old->serial : 0;
	boot_set_source(a->model, old, once, SERIAL_USE(ARMED), &draft);
	draft.tries_max = boot_tries(once, profile);
	draft.armed_ms = a->now_ms;
	draft.within_s = once->within_s;
	draft.mac = host->mac;
	draft.n_mac = host->n_mac;
	struct once_event event = model_once_event(a->model, old, ONCE_ON_ARM);
	event.other = &draft;
	event.is_plain = origin->is_plain;
	event.leaves_power = origin->leaves_power;
	event.load = model_once_load(
		a->model, host, once->profile, profile, once_is_open(old) ? old->last_try : NULL);
	draft.lapses_ms = once_lapses_ms(a->model, &draft, event.load.erases, a->now_ms);
	rollout_on_arming(a, once->host, origin->rollout, event.load.erases);
	if (event.load.erases != ERASES(NO))
		boot_set_target(a->model, host, profile, &draft);
	verdict = once_apply(a, old, &event);
	pxe__once_target__free_unpacked(draft.target, NULL);
	return verdict;
}

/* Has an operator armed the serial's boot since the loss, before any serial was stated? */
static bool boot_stands_for(
	const struct model *model, const Pxe__Once *old, const Pxe__BootOnce *once)
{
	if (old == NULL || old->armed_ms < model->serials_lost_ms)
		return false;
	return !state_level_is(model, STATE_LEVEL_SERIAL_SOURCES) ||
	       (old->serial_source[0] == '\0' && strcmp(old->profile, once->profile) == 0 &&
		       (once_is_open(old) || once_phase(old) == ONCE_PHASE(SUCCEEDED)));
}

/* A boot that is in progress, or stands for the serial, is left as it is. Any other result is replaced,
 * or a script that waits for the serial's boot would take it for its own. */
static void boot_record_serial(struct apply *a, const Pxe__BootOnce *once)
{
	const Pxe__Once *old = model_once(a->model, once->host);
	const bool has_sources = state_level_is(a->model, STATE_LEVEL_SERIAL_SOURCES);
	const bool is_spent = boot_stands_for(a->model, old, once);
	const bool is_kept =
		is_spent || once_is_open(old) || (has_sources && once_awaits_system(old));
	Pxe__Once draft = is_kept ? *old : (Pxe__Once)PXE__ONCE__INIT;
	draft.serial = once->serial;
	boot_set_source(
		a->model, old, once, is_spent ? SERIAL_USE(SPENT) : SERIAL_USE(RECORDED), &draft);
	if (is_kept) {
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
		return;
	}
	draft.host = once->host;
	draft.profile = once->profile;
	struct once_event event = model_once_event(a->model, old, ONCE_ON_SERIAL);
	event.other = &draft;
	event.text = has_sources
			     ? "a first serial is only recorded, because it may have run already"
			     : "the serial may have run before the restore or recovery";
	(void)once_apply(a, old, &event);
}

/* A repeated serial changes nothing, so a request that expects a change must not succeed. */
static Pxe__Verdict boot_check_repeated(struct apply *a, const Pxe__BootOnce *once)
{
	const Pxe__Once *old = model_once(a->model, once->host);

	if (!state_level_is(a->model, STATE_LEVEL_SERIAL_SOURCES) || old->serial != once->serial)
		return OK;
	if (once->serial_is_new && model_serial_is_recorded(old))
		return internal_refuse_as(a, CONFLICT,
			ABOUT("host", once->host, CODE(serial_used, "")),
			"serial %u of host %s was only recorded, and is no longer new after a day",
			once->serial, once->host);
	if (!model_serial_is_edited(old, once->serial, once->profile, once->within_s))
		return OK;
	return internal_refuse_as(a, CONFLICT, ABOUT("host", once->host, CODE(serial_used, "")),
		"host %s is still armed with %s by serial %u, and the same serial cannot arm a boot "
		"with another %s",
		once->host, old->profile, once->serial,
		strcmp(old->profile, once->profile) != 0 ? "profile" : "'within'");
}

Pxe__Verdict apply_boot_once(struct apply *a, const Pxe__BootOnce *once)
{
	Pxe__Verdict verdict = once_check_host(a, once->host);
	if (verdict != OK)
		return verdict;
	if (once->profile[0] == '\0')
		return internal_refuse(a, INVALID,
			"the one-time boot of host %s requires a profile: see pxectl profile list",
			once->host);
	if (!apply_serial_check_file(a, once->file))
		return INVALID;
	verdict = once_check_request(a, once->profile, once->tries);
	if (verdict == OK)
		verdict = once_check_within(a, once->profile, once->within_s);
	if (verdict != OK)
		return verdict;
	const struct once_origin origin = {.profile = model_profile(a->model, once->profile),
		.awaits_system = once->until_booted};
	const enum model_arming arming = model_arming_of(a->model, once);
	if (arming == MODEL_ARMING_ARMS)
		verdict = once_arm(a, once, &origin);
	else if (arming == MODEL_ARMING_RECORDS)
		boot_record_serial(a, once);
	else
		verdict = boot_check_repeated(a, once);
	if (verdict == OK && once->serial != 0 &&
		once->serial == model_once(a->model, once->host)->serial)
		apply_serial_on_stated(a, once);
	return verdict;
}

/* ---- ends ---- */

Pxe__Verdict apply_boot_cancel(struct apply *a, const Pxe__BootCancel *cancel)
{
	if (!check_name(a, "host", cancel->host))
		return INVALID;
	if (cancel->serial != 0)
		return apply_serial_cancel(a, cancel);
	bool is_held = model_rollout_holding(a->model, cancel->host) != NULL;
	rollout_withdraw(
		a, cancel->host, ROLLOUT_CAUSE(CANCELLED), "was cancelled before its turn");
	if (once_stop(a, model_once(a->model, cancel->host), ONCE_STOP(CANCEL), NULL) || is_held)
		return OK;
	if (model_host(a->model, cancel->host) == NULL)
		return internal_refuse_as(a, NOT_FOUND,
			ABOUT("host", cancel->host, CODE(not_armed)),
			"there is no host %s: see pxectl host list", cancel->host);
	return internal_refuse_as(a, NOT_FOUND, ABOUT("host", cancel->host, CODE(not_armed)),
		"host %s has no armed one-time boot: see pxectl boot show %s", cancel->host,
		cancel->host);
}

static Pxe__Verdict boot_end_named(struct apply *a, const Pxe__BootEnd *end)
{
	static const enum once_event_kind kinds[] = {
		[PXE__BOOT_END_KIND__BOOT_END_OK] = ONCE_ON_SUCCESS,
		[PXE__BOOT_END_KIND__BOOT_END_FAILED] = ONCE_ON_FAILURE,
		[PXE__BOOT_END_KIND__BOOT_END_PROGRESS] = ONCE_ON_PROGRESS,
		[PXE__BOOT_END_KIND__BOOT_END_SILENT] = ONCE_ON_STOP,
		[PXE__BOOT_END_KIND__BOOT_END_SYSTEM] = ONCE_ON_SYSTEM,
		[PXE__BOOT_END_KIND__BOOT_END_ADDRESS] = ONCE_ON_ADDRESS,
		[PXE__BOOT_END_KIND__BOOT_END_RESTART] = ONCE_ON_RESTART,
		[PXE__BOOT_END_KIND__BOOT_END_FIRST_BOOT] = ONCE_ON_FIRST_BOOT,
	};
	if (!check_name(a, "host", end->host))
		return INVALID;
	if (end->kind == PXE__BOOT_END_KIND__BOOT_END_NONE ||
		(size_t)end->kind >= ARRAY_COUNT(kinds) ||
		(kinds[end->kind] == ONCE_ON_SYSTEM &&
			state_level_is(a->model, STATE_LEVEL_BOOT_REPORT)) ||
		(kinds[end->kind] == ONCE_ON_FIRST_BOOT && end->first_boot == NULL))
		return internal_refuse(
			a, INVALID, "the result of a boot must be success or failure");
	const Pxe__Once *once = model_once(a->model, end->host);
	if (once == NULL)
		return internal_refuse_as(a, NOT_FOUND, ABOUT("host", end->host, CODE(not_armed)),
			"host %s has no one-time boot in progress", end->host);
	struct once_event event = model_once_event(a->model, once, kinds[end->kind]);
	event.end = end;
	event.takes_late_result = state_level_is(a->model, STATE_LEVEL_LATE_RESULTS);
	event.cause = ONCE_STOP(TIME_LIMIT);
	const Pxe__Verdict verdict = once_apply(a, once, &event);
	rollout_on_report(a, end->host);
	return verdict;
}

/* A boot that needs no report has ended long before its installer, which the state machine no longer follows. */
static void boot_note_halt(struct apply *a, const Pxe__Host *host, const Pxe__BootEnd *end)
{
	const Pxe__Once *once = model_once(a->model, host->name);
	const uint64_t halted_ms = internal_min(end->arrived_ms, a->now_ms);

	if (once_is_open(once))
		return;
	if (end->kind == PXE__BOOT_END_KIND__BOOT_END_RESTART)
		once_note_halt(a, host, halted_ms, model_usual_is_disk(a->model, host, end->mac));
	else if (once_phase(once) == ONCE_PHASE(SUCCEEDED) && end->once_ms == once->armed_ms &&
		 !end->is_waiting &&
		 (end->kind == PXE__BOOT_END_KIND__BOOT_END_OK ||
			 end->kind == PXE__BOOT_END_KIND__BOOT_END_FAILED))
		once_note_halt(a, host, halted_ms, false);
}

/* The node that received the report may not know which host the machine is. */
Pxe__Verdict apply_boot_end(struct apply *a, const Pxe__BootEnd *end)
{
	if (end->mac.len == 0)
		return boot_end_named(a, end);
	const Pxe__Host *host = model_once_host(a->model, end->mac, end->host);
	if (host != NULL)
		boot_note_halt(a, host, end);
	const Pxe__Once *once = host != NULL ? model_once(a->model, host->name) : NULL;
	if (host != NULL && apply_seen_usual_result(a, host, end) && !once_is_open(once))
		return OK;
	if (once == NULL || (!model_once_admits_mac(once, host, end->mac) &&
				    model_once_may_erase(a->model, once)))
		return internal_refuse(
			a, NOT_FOUND, "this machine has no one-time boot in progress");
	Pxe__BootEnd named = *end;
	named.host = host->name;
	return boot_end_named(a, &named);
}

bool apply_boot_uses(const struct model *model, const char *profile, const char **ret_host)
{
	const Pxe__Once *once;
	if (!tally_has(&model->census.open_profiles, profile))
		return false;
	for (size_t i = 0; (once = internal_at(model, RECORD_ONCE, i)) != NULL; i++) {
		*ret_host = once->host;
		if ((once_is_open(once) && strcmp(once->profile, profile) == 0) ||
			(once_is_under_way(once) &&
				strcmp(once_last_try(once).profile, profile) == 0))
			return true;
	}
	return false;
}

void apply_boot_on_recover(struct apply *a)
{
	const Pxe__Once *once;
	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++)
		if (once_is_open(once) || once_may_erase_late(once, a->now_ms))
			(void)once_stop(a, once, ONCE_STOP(RECOVERY), NULL);
}

/* The lost partner may have acknowledged the success of a try that has begun. That try may finish, but
 * no further one may follow it. A host that is armed in an old state may have been installed since [P10]. */
void apply_boot_on_take_over(struct apply *a, bool may_be_old)
{
	const Pxe__Once *once;
	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++) {
		if (!once_is_open(once))
			continue;
		if (once->tries == 0 && may_be_old) {
			(void)once_stop(a, once, ONCE_STOP(RECOVERY), NULL);
		} else if (once->tries > 0 && once->tries < once->tries_max) {
			Pxe__Once *last = msg_copy(&once->base);
			last->tries_max = last->tries;
			mutate_put(a, RECORD_ONCE, &last->base);
		}
	}
}
