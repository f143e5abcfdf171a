/* store/model/apply/apply_boot.c: arms, cancels and ends the one-time boot of a host. Pure.
 *
 * The record's states are drawn at message Once (records.proto). See also lookup_once.h, and for
 * boots with secrets lookup_secret.h. */
#include "store/model/update/once.h"

#include "proto/base/text.h"
#include "proto/msg/event_text.h"
#include "proto/msg/once_text.h"
#include "proto/rule/nbp.h"
#include "proto/rule/profile_job.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_secret.h"
#include "store/model/lookup/lookup_serial.h"
#include "store/model/state/legacy_text.h"
#include "store/model/update/check.h"
#include "store/model/update/check_secret.h"
#include "store/model/update/rollout.h"
#include <stdio.h>
#include <string.h>

#define BOOT_TRIES     3 /* unless it is said otherwise */
#define BOOT_TRIES_MAX 20
#define BOOT_TEXT_MAX  255

/* ---- arming ---- */

bool once_installs(const struct model *model, const Pxe__Profile *profile)
{
	return profile_job_of(profile)->installs &&
	       state_level_is(model, STATE_LEVEL_INSTALLATIONS);
}

/* An installer that has reported its result asks for no further permit. */
bool once_has_installer(const struct model *model, const Pxe__Once *once)
{
	return once != NULL && once_may_run(once) &&
	       (once->inherits_installer || (!once->reported && model_once_may_erase(model, once)));
}

/* How often to try when nobody said: the disk, a program of its own and a kernel without an initrd,
 * such as memtest, never tell that they run, so a second boot with them would be one too many. */
static uint32_t boot_tries(
	const struct model *model, const Pxe__BootOnce *once, const Pxe__Profile *profile)
{
	if (once->tries != 0)
		return once->tries;
	if (profile == NULL)
		return 1;
	if (once_installs(model, profile))
		return BOOT_TRIES;
	return (profile->kernel[0] != '\0' && (profile->n_initrd > 0 || profile->uki)) ||
			       profile->script[0] != '\0' || profile->grub_script[0] != '\0' ||
			       profile->pxelinux_script[0] != '\0'
		       ? BOOT_TRIES
		       : 1;
}

Pxe__Verdict once_check_host(struct apply *a, const char *name)
{
	if (!check_name(a, "host", name))
		return INVALID;
	if (model_host(a->model, name) != NULL)
		return OK;
	return internal_refuse(
		a, NOT_FOUND, "there is no host %s: pxectl host add, or pxectl host list", name);
}

/* The profile itself or one in its menu, if that cannot be booted once; else NULL. */
static const Pxe__Profile *boot_find_unseen(const struct model *model, const Pxe__Profile *profile)
{
	if (!nbp_allows_once(profile))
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
	if (profile == NULL || !state_level_is(a->model, STATE_LEVEL_OTHER_SERVERS))
		return OK;
	const Pxe__Profile *unseen = boot_find_unseen(a->model, profile);
	if (unseen == NULL)
		return OK;
	return internal_refuse(a, INVALID,
		"profile %s%s cannot be booted once: the cluster does not see a boot from another "
		"server or with a loader for 'ipxe'; use a script that chains to the file",
		unseen->name, unseen != profile ? ", an item of the menu," : "");
}

Pxe__Verdict once_check_lock(
	struct apply *a, const Pxe__Host *host, ProtobufCBinaryData mac, const char *profile)
{
	char lock[MODEL_LOCK_BYTES];
	if (!model_is_locked(a->model, host, mac, lock))
		return OK;
	return internal_refuse(a, DENIED,
		"profile %s erases a disk, and %s is locked: to unlock it, run pxectl %.*s set %s "
		"--locked no",
		profile, lock, (int)strcspn(lock, " "), lock, strchr(lock, ' ') + 1);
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
	return internal_refuse(a, INVALID,
		"both %s and %s have the UUID of host %s, so the wrong machine could be "
		"erased: run pxectl host set %s --mac MAC",
		TEXT_HWADDR(pair[0]->mac.data, pair[0]->mac.len),
		TEXT_HWADDR(pair[1]->mac.data, pair[1]->mac.len), host->name, host->name);
}

static Pxe__Verdict boot_check_erasure(
	struct apply *a, const Pxe__Host *host, const Pxe__Profile *profile)
{
	if (!once_has_permits(a) || !model_may_erase(a->model, host, profile))
		return OK;
	if (once_check_lock(a, host, (ProtobufCBinaryData){0, NULL}, profile->name) != OK)
		return CONFLICT;
	return boot_check_uuid(a, host);
}

Pxe__Verdict once_check_arming(struct apply *a, const Pxe__Host *host, const Pxe__Profile *profile)
{
	Pxe__Verdict verdict = boot_check_erasure(a, host, profile);
	if (verdict == OK && check_secret_is_used(a->model, profile) &&
		!check_secret_boot(a, profile, host))
		return INVALID;
	return verdict;
}

Pxe__Verdict once_check_request(struct apply *a, const char *profile, uint32_t tries)
{
	Pxe__Verdict verdict = boot_check_profile(a, profile);
	if (verdict == OK && tries > BOOT_TRIES_MAX)
		return internal_refuse(
			a, INVALID, "%u tries: use at most %d", tries, BOOT_TRIES_MAX);
	return verdict;
}

Pxe__Verdict once_arm(struct apply *a, const Pxe__BootOnce *once, const struct once_origin *origin)
{
	const Pxe__Once *old = model_once(a->model, once->host);
	const Pxe__Host *host = model_host(a->model, once->host);
	const Pxe__Profile *profile = origin->profile;
	Pxe__Verdict verdict = once_check_arming(a, host, profile);
	if (verdict != OK)
		return verdict;
	rollout_withdraw(a, once->host, origin->rollout, ROLLOUT_CAUSE(REPLACED),
		"another one-time boot was armed before its turn");
	Pxe__Once draft = PXE__ONCE__INIT;
	draft.secrets = check_secret_is_used(a->model, profile);
	draft.rollout = origin->rollout;
	draft.rollout_position = origin->position;
	draft.awaits_system = origin->awaits_system;
	draft.host = once->host;
	draft.profile = once->profile;
	draft.state = PXE__ONCE_STATE__ONCE_ARMED;
	draft.serial = once->serial != 0 ? once->serial : old != NULL ? old->serial : 0;
	draft.tries_max = boot_tries(a->model, once, profile);
	draft.armed_ms = a->now_ms;
	draft.installation = once_installs(a->model, profile);
	if (once_has_permits(a)) {
		draft.mac = host->mac;
		draft.n_mac = host->n_mac;
		draft.may_run = draft.inherits_installer = once_has_installer(a->model, old);
	}
	mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
	return OK;
}

/* A boot that an operator has armed since the loss is left as it is, and takes the serial. */
static void boot_record_serial(struct apply *a, const Pxe__BootOnce *once)
{
	const Pxe__Once *old = model_once(a->model, once->host);
	Pxe__Once draft = PXE__ONCE__INIT;
	if (old != NULL &&
		(internal_once_is_open(old) || old->armed_ms >= a->model->serials_lost_ms)) {
		draft = *old;
		draft.serial = once->serial;
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
		return;
	}
	draft.host = once->host;
	draft.profile = once->profile;
	draft.serial = once->serial;
	draft.serial_only = draft.withdrawn = true;
	draft.may_run = old != NULL && old->may_run;
	draft.inherits_installer = once_has_installer(a->model, old);
	once_end(a, &draft, PXE__ONCE_STATE__ONCE_FAILED,
		ONCE_TEXT_NOT_ARMED "the serial may have run before the restore or recovery");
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
	verdict = once_check_request(a, once->profile, once->tries);
	if (verdict != OK)
		return verdict;
	const struct once_origin origin = {.profile = model_profile(a->model, once->profile)};
	const enum model_arming arming = model_arming_of(a->model, once);
	if (arming == MODEL_ARMING_ARMS)
		verdict = once_arm(a, once, &origin);
	else if (arming == MODEL_ARMING_RECORDS)
		boot_record_serial(a, once);
	if (verdict == OK && once->serial != 0 &&
		once->serial == model_once(a->model, once->host)->serial)
		apply_serial_on_stated(a, once->host);
	return verdict;
}

/* ---- ends ---- */

void once_end(struct apply *a, const Pxe__Once *once, Pxe__OnceState state, const char *text)
{
	Pxe__Once *copy = msg_copy(&once->base);
	copy->may_run = once_has_permits(a) && once_may_run(once);
	copy->state = state;
	copy->ended_ms = a->now_ms;
	message_set_string(&copy->text, text);
	mutate_put(a, RECORD_ONCE, &copy->base);
}

void apply_boot_on_inventory(struct apply *a, const Pxe__Once *once)
{
	once_end(a, once, PXE__ONCE_STATE__ONCE_DONE, "the inventory is stored");
}

/* Once.text is stored. */
__attribute__((format_arg(2))) static const char *boot_wording(
	const struct apply *a, const char *text)
{
	return state_level_is(a->model, STATE_LEVEL_PLAIN_TEXTS) ? text : legacy_text(text);
}

/* The record stays if it has a serial, else the file that gave it would arm it again; if it says
 * where secrets went [P9]; and if an installer may yet ask for a permit [P10]. */
Pxe__Verdict apply_boot_cancel(struct apply *a, const Pxe__BootCancel *cancel)
{
	const Pxe__Once *once = NULL;
	if (!check_name(a, "host", cancel->host))
		return INVALID;
	once = model_once(a->model, cancel->host);
	bool is_waiting = model_rollout_awaiting(a->model, cancel->host) != NULL;
	if (is_waiting)
		rollout_withdraw(a, cancel->host, 0, ROLLOUT_CAUSE(CANCELLED),
			"was cancelled before its turn");
	if (is_waiting && !internal_once_is_open(once))
		return OK;
	if (!internal_once_is_open(once))
		return internal_refuse(a, NOT_FOUND,
			"host %s has no armed one-time boot: see pxectl boot show %s", cancel->host,
			cancel->host);
	Pxe__Once cancelled = *once;
	cancelled.installation = false; /* else DONE would mean "installed" */
	cancelled.withdrawn = once_has_permits(a);
	if (once->serial != 0 || once->given_ms != 0 || (once_has_permits(a) && once_may_run(once)))
		once_end(a, &cancelled, PXE__ONCE_STATE__ONCE_DONE, ONCE_TEXT_CANCELLED);
	else
		mutate_remove(a, RECORD_ONCE, cancel->host, strlen(cancel->host));
	return OK;
}

bool once_is_late(const Pxe__Once *once, uint64_t now_ms)
{
	return once->installation && once->state == PXE__ONCE_STATE__ONCE_CLAIMED &&
	       now_ms >= once->deadline_ms;
}

/* Secrets must not wait for ever for whoever takes the host's hardware address. */
bool once_has_lapsed(const Pxe__Once *once, uint64_t now_ms)
{
	return once->secrets && once->given_ms == 0 && internal_once_is_open(once) &&
	       now_ms >= internal_after(internal_max(once->armed_ms, once->claimed_ms),
				 MODEL_GIVE_WITHIN_MS);
}

bool model_once_is_overdue(const Pxe__Once *once, uint64_t now_ms)
{
	return once_is_late(once, now_ms) || once_has_lapsed(once, now_ms);
}

bool model_once_may_still_fail(const Pxe__Once *once, uint64_t now_ms)
{
	return once->installation && once->state == PXE__ONCE_STATE__ONCE_DONE &&
	       now_ms < internal_after(once->ended_ms, MODEL_ONCE_SAME_MS);
}

void once_end_silent(struct apply *a, const Pxe__Once *once)
{
	char text[BOOT_TEXT_MAX + 1];
	if (once_is_late(once, a->now_ms))
		snprintf(text, sizeof(text), "no result within the time limit of %s",
			TEXT_DURATION_SHORT(once->deadline_ms - once->claimed_ms));
	else if (once_has_lapsed(once, a->now_ms))
		snprintf(text, sizeof(text), "lapsed: the secrets were not fetched within %s",
			TEXT_DURATION_SHORT(MODEL_GIVE_WITHIN_MS));
	else if (once->given_ms != 0)
		snprintf(text, sizeof(text),
			"the machine restarted after the secrets were given to %s, so it gets no "
			"further try",
			TEXT_IP(msg_ip_get(once->given_ip)));
	else if (once->installation)
		snprintf(text, sizeof(text), "the machine restarted during the last try (%u of %u)",
			once->tries, once->tries_max);
	else
		snprintf(text, sizeof(text),
			boot_wording(
				a, "the machine restarted %u times without reporting a result"),
			once->tries);
	once_end(a, once, PXE__ONCE_STATE__ONCE_FAILED, text);
}

static bool boot_is_result(const Pxe__BootEnd *end)
{
	return end->kind == PXE__BOOT_END_KIND__BOOT_END_OK ||
	       end->kind == PXE__BOOT_END_KIND__BOOT_END_FAILED;
}

/* A report that may have come after the end may be that of a later system. So may any report once
 * the machine has claimed an erasing usual profile, whatever the clock of the receiving node said. */
static bool boot_is_before_end(
	const struct apply *a, const Pxe__Once *once, const Pxe__BootEnd *end)
{
	if (once_has_permits(a) && (!once->may_run || end->latest_ms >= once->ended_ms))
		return false;
	return end->arrived_ms < once->ended_ms;
}

/* An installation that has ended takes two kinds of report: a failure just after its success, and a
 * result that a node had received in time but could not replicate, for lack of a quorum. A withdrawn
 * one takes neither, because its host may be another machine by now. */
static bool boot_takes(const struct apply *a, const Pxe__Once *once, const Pxe__BootEnd *end)
{
	if (end->kind == PXE__BOOT_END_KIND__BOOT_END_SILENT && once_has_lapsed(once, a->now_ms))
		return true;
	if (once->inspection && end->kind == PXE__BOOT_END_KIND__BOOT_END_OK)
		return false;
	if (once->state == PXE__ONCE_STATE__ONCE_CLAIMED)
		return once->installation || boot_is_result(end) ||
		       (once_has_permits(a) && end->kind == PXE__BOOT_END_KIND__BOOT_END_PROGRESS);
	if (!boot_is_result(end) || end->arrived_ms == 0 || once->withdrawn)
		return false;
	if (model_once_may_still_fail(once, end->arrived_ms))
		return end->kind == PXE__BOOT_END_KIND__BOOT_END_FAILED;
	return once->installation && once->state == PXE__ONCE_STATE__ONCE_FAILED &&
	       !once->reported && once->tries > 0 && boot_is_before_end(a, once, end);
}

static void boot_report(struct apply *a, const Pxe__Once *once, const Pxe__BootEnd *end)
{
	char text[BOOT_TEXT_MAX + 1];
	Pxe__Once draft = *once;
	event_text_clean(end->text, text, sizeof(text));
	if (end->kind == PXE__BOOT_END_KIND__BOOT_END_PROGRESS) {
		draft.progress = text;
		draft.started = once_has_permits(a) && (once->installation || once->started);
		mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
		return;
	}
	bool is_success = end->kind == PXE__BOOT_END_KIND__BOOT_END_OK;
	draft.reported = once->installation;
	if (is_success && once->secrets && once->given_ms == 0)
		once_end(a, &draft, PXE__ONCE_STATE__ONCE_FAILED,
			"a system started without having fetched the secrets");
	else
		once_end(a, &draft,
			is_success ? PXE__ONCE_STATE__ONCE_DONE : PXE__ONCE_STATE__ONCE_FAILED,
			text);
}

/* A report about a boot with secrets must name that boot, and its ticket ends no other boot. */
static Pxe__Verdict boot_check_report(
	struct apply *a, const Pxe__Once *once, const Pxe__BootEnd *end)
{
	if (end->armed_ms != once->armed_ms || strcmp(end->boot, once->boot) != 0)
		return internal_refuse(a, DENIED,
			"the report lacks the ticket of the current boot of host %s", once->host);
	if (end->kind == PXE__BOOT_END_KIND__BOOT_END_OK && end->arrived_ms != 0 &&
		end->arrived_ms < once->given_ms)
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE,
			"the report is from before host %s received its secrets", once->host);
	return OK;
}

/* The installer's own requests for an address came before its result. */
static Pxe__Verdict boot_see_system(struct apply *a, const Pxe__BootEnd *end)
{
	const Pxe__Once *once = model_once(a->model, end->host);
	if (once == NULL || !model_once_awaits_system(once) || end->arrived_ms < once->ended_ms)
		return internal_refuse(
			a, NOT_FOUND, "no installed system of host %s is awaited", end->host);
	Pxe__Once draft = *once;
	draft.awaits_system = false;
	draft.system_ms = a->now_ms;
	mutate_put(a, RECORD_ONCE, msg_copy(&draft.base));
	return OK;
}

static Pxe__Verdict boot_end_named(struct apply *a, const Pxe__BootEnd *end)
{
	bool is_silent = end->kind == PXE__BOOT_END_KIND__BOOT_END_SILENT;
	if (!check_name(a, "host", end->host))
		return INVALID;
	if (end->kind == PXE__BOOT_END_KIND__BOOT_END_SYSTEM &&
		state_level_is(a->model, STATE_LEVEL_ROLLOUTS))
		return boot_see_system(a, end);
	if (!boot_is_result(end) &&
		!(state_level_is(a->model, STATE_LEVEL_INSTALLATIONS) &&
			(is_silent || end->kind == PXE__BOOT_END_KIND__BOOT_END_PROGRESS)))
		return internal_refuse(
			a, INVALID, "the result of a boot must be success or failure");
	const Pxe__Once *once = model_once(a->model, end->host);
	if (once == NULL || !boot_takes(a, once, end))
		return internal_refuse(
			a, NOT_FOUND, "host %s has no one-time boot in progress", end->host);
	if (end->arrived_ms != 0 && end->arrived_ms < once->claimed_ms)
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE,
			"the report is from the system that ran before the one-time boot of host "
			"%s",
			end->host);
	if (is_silent && once->tries < once->tries_max && !model_once_is_overdue(once, a->now_ms))
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE,
			"the installation of host %s has time and tries left", end->host);
	bool has_ticket = end->armed_ms != 0 && state_level_is(a->model, STATE_LEVEL_SECRETS);
	Pxe__Verdict verdict =
		(once->secrets || has_ticket) && !is_silent ? boot_check_report(a, once, end) : OK;
	if (verdict != OK)
		return verdict;
	if (is_silent)
		once_end_silent(a, once);
	else
		boot_report(a, once, end);
	return OK;
}

/* The node that received the report may not know which host the machine is. */
Pxe__Verdict apply_boot_end(struct apply *a, const Pxe__BootEnd *end)
{
	if (end->mac.len == 0 || !once_has_permits(a))
		return boot_end_named(a, end);
	const Pxe__Host *host = model_once_host(a->model, end->mac, end->host);
	const Pxe__Once *once = host != NULL ? model_once(a->model, host->name) : NULL;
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
		if (internal_once_is_open(once) && strcmp(once->profile, profile) == 0)
			return true;
	}
	return false;
}

void apply_boot_on_recover(struct apply *a)
{
	const Pxe__Once *once;
	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++)
		if (internal_once_is_open(once))
			once_end(a, once, PXE__ONCE_STATE__ONCE_FAILED,
				boot_wording(a,
					"the cluster was recovered from an older state, "
					"and the host may have booted since: arm it again"));
}
