#include "store/model/once/once_table.h"

#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"
#include "proto/wording/event_text.h"
#include "store/model/state/internal.h"

#define ERASES_YES PXE__ERASES__ERASES_YES

/* ---- arming */

/* An installer that may still run is kept, so that its requests are not mistaken for usual ones. So are
 * its permits, so that the record goes on showing the disks that it has erased. */
static void replace(struct once_draft *d)
{
	const Pxe__Once *old = d->old;

	d->once = *d->event->other;
	if (old != NULL && old->tries == 0 &&
		d->now_ms < internal_after(old->served_ms, ONCE_TIME_LIMIT_MS))
		d->once.served_ms = old->served_ms;
	if (once_has_installer(old, d->event->erases)) {
		d->once.earlier_erasures =
			old->n_erasures > 0 ? old->erasures : old->earlier_erasures;
		d->once.n_earlier_erasures =
			old->n_erasures > 0 ? old->n_erasures : old->n_earlier_erasures;
	} else {
		pxe__once_try__init(&d->last);
	}
	d->last.superseded = true;
	d->last.superseded_ms = 0;
}

static void arm(struct once_draft *d)
{
	const struct once_load *load = &d->event->load;

	replace(d);
	d->once.job = (char *)(uintptr_t)load->job; /* only read */
	d->once.ends = load->ends;
	d->once.erases = load->erases;
}

/* A higher serial and a rollout ask for a new installation. A ticket is valid for one arming only. */
static bool repeats_running_job(const struct once_draft *d)
{
	const Pxe__Once *request = d->event->other;

	return d->event->load.ends == PXE__ENDS__ENDS_REPORT && !d->last.superseded &&
	       d->last.end == TRY_END(NONE) && d->last.profile_hash == d->event->load.hash &&
	       request->serial == d->once.serial && (request->rollout == 0 || d->event->is_plain) &&
	       !request->secrets;
}

static void arm_again(struct once_draft *d)
{
	arm(d);
	d->last.superseded = false;
}

static bool repeats_loading_job(const struct once_draft *d)
{
	const Pxe__Once *request = d->event->other;

	return once_keeps_try(d->old, d->event, d->now_ms) && request->serial == d->once.serial &&
	       (request->rollout == 0 || d->event->leaves_power);
}

/* The installer may have died, so the request's tries and time limit begin now. */
static void keep_try(struct once_draft *d)
{
	const Pxe__Once *request = d->event->other;

	d->once.tries_max = d->once.tries + request->tries_max;
	if (!d->event->is_unbounded) {
		d->once.within_s = request->within_s;
		d->once.lapses_ms = request->lapses_ms;
		once_draft_start_clock(d);
	} else if (d->once.deadline_ms != 0) {
		d->once.deadline_ms = internal_after(d->now_ms, d->event->load.time_limit_ms);
	}
	d->once.serial_use = request->serial_use;
	d->once.rollout = request->rollout;
	d->once.rollout_position = request->rollout_position;
	d->once.awaits_system = request->awaits_system;
	d->once.target = request->target;
	d->once.planned_disk = request->planned_disk;
	d->last.is_kept = true;
}

static void record_serial(struct once_draft *d)
{
	replace(d);
	d->once.stop = ONCE_STOP(RECOVERY);
	once_draft_end(d, ONCE_TEXT_NOT_ARMED "%s", d->event->text);
}

static void inherit(struct once_draft *d)
{
	const Pxe__Once *other = d->event->other;
	Pxe__OnceTry brought = once_last_try(other);

	if (once_has_only_serial(&d->once) && other->serial >= d->once.serial)
		d->once.stop = ONCE_STOP(CHANGE);
	if (other->serial > d->once.serial ||
		(other->serial == d->once.serial && d->once.serial_use == SERIAL_USE(RECORDED)))
		d->once.serial_use = SERIAL_USE(SPENT);
	d->once.serial = (uint32_t)internal_max(d->once.serial, other->serial);
	if (other->last_try == NULL && d->event->other_erases)
		brought.erases = ERASES_YES;
	/* The hosts of a batch are armed at the same time, so the token does not identify a try. */
	if (once_is_under_way(&d->once) || msg_equal(&brought.base, &d->last.base) ||
		(d->last.armed_ms != 0 && !once_has_installer(other, d->event->other_erases)))
		return;
	brought.runs_until_ms = once_runs_until_ms(other);
	d->last = brought;
	d->last.superseded = true;
	d->last.superseded_ms = 0;
}

static void forget_try(struct once_draft *d)
{
	pxe__once_try__init(&d->last);
}

/* ---- stops */

static void leave_no_try(struct once_draft *d)
{
	if (d->event->cause == ONCE_STOP(LOCK) && d->once.stop != ONCE_STOP(LOCK) &&
		once_is_under_way(&d->once))
		d->once.disarmed_revision = d->event->revision;
	d->once.stop = d->event->cause;
	if (once_is_under_way(&d->once))
		d->once.tries_max = d->once.tries;
}

/* A lock cannot undo an erasure, so the installation may as well be completed. A rollout also waits
 * for a system that it cannot keep from writing. */
static bool may_finish(const struct once_draft *d)
{
	if (d->event->cause == ONCE_STOP(ROLLOUT))
		return d->last.has_permit || !once_try_expects_permit(d->last);
	return d->event->cause == ONCE_STOP(LOCK) && d->last.has_permit;
}

static bool is_cancel(const struct once_draft *d)
{
	return d->event->cause == ONCE_STOP(CANCEL);
}

/* A boot that a change has disarmed has no result, and its text says why. */
static bool is_first_change(const struct once_draft *d)
{
	return d->event->cause == ONCE_STOP(CHANGE) &&
	       (d->once.phase != ONCE_PHASE(CANCELLED) || d->once.stop != ONCE_STOP(CHANGE));
}

static bool is_recovery(const struct once_draft *d)
{
	return d->event->cause == ONCE_STOP(RECOVERY);
}

static bool is_time_limit(const struct once_draft *d)
{
	return d->event->cause == ONCE_STOP(TIME_LIMIT);
}

static bool is_overdue(const struct once_draft *d)
{
	return once_is_overdue(d->old, d->now_ms);
}

static bool is_early(const struct once_draft *d)
{
	return is_time_limit(d) && !is_overdue(d);
}

static bool may_erase_late(const struct once_draft *d)
{
	return once_may_erase_late(d->old, d->now_ms) && !d->last.superseded;
}

static bool cancels_installer(const struct once_draft *d)
{
	return is_cancel(d) && may_erase_late(d) && once_has_installer(&d->once, d->event->erases);
}

/* The record stays if it has a serial, or the site file would arm it again; if it says where secrets
 * went [P9]; and if the machine has loaded something. */
static void cancel(struct once_draft *d)
{
	d->outcome->is_removed = d->once.serial == 0 && d->once.given_ms == 0 &&
				 d->last.armed_ms == 0 && d->once.served_ms == 0;
	d->once.stop = ONCE_STOP(CANCEL);
	once_draft_end(d, ONCE_TEXT_CANCELLED);
}

static void disarm_for(struct once_draft *d, Pxe__OnceStop cause, const char *text)
{
	d->once.stop = cause;
	d->once.disarmed_revision = d->event->revision;
	d->last.superseded = d->last.superseded || cause == ONCE_STOP(CHANGE);
	once_draft_end(d, ONCE_TEXT_DISARMED "%s", text);
}

static void disarm(struct once_draft *d)
{
	disarm_for(d, d->event->cause, d->event->text);
}

/* Only a machine that has left its host loads another profile while its boot is open. */
static void disarm_detached(struct once_draft *d)
{
	disarm_for(d, ONCE_STOP(CHANGE), "the machine has left its host");
	forget_try(d);
}

static void expire(struct once_draft *d)
{
	d->once.stop = ONCE_STOP(TIME_LIMIT);
	once_draft_end_silent(d);
}

static void doubt(struct once_draft *d)
{
	d->once.stop = ONCE_STOP(RECOVERY);
	once_draft_end(d, "the cluster was recovered from an older state, "
			  "and the host may have booted since: arm it again");
}

static void void_result(struct once_draft *d)
{
	d->once.stop = ONCE_STOP(CHANGE);
	d->last.superseded = true;
	d->once.first_boot = NULL;
	once_draft_end(d, ONCE_TEXT_NOT_ARMED "%s after its last one-time boot", d->event->text);
}

static void refuse_nothing_to_stop(struct once_draft *d)
{
	if (may_erase_late(d))
		leave_no_try(d);
	d->outcome->verdict = NOT_FOUND;
}

/* ---- claims */

/* The arming of a harmless profile does not lapse, so it cannot outlast that profile's declaration. */
static bool has_begun_to_erase(const struct once_draft *d)
{
	if (!d->event->is_unbounded && d->once.phase == ONCE_PHASE(ARMED) &&
		d->once.erases == PXE__ERASES__ERASES_NO)
		return d->event->load.erases != PXE__ERASES__ERASES_NO;
	return d->event->load.erases == ERASES_YES && d->once.erases != ERASES_YES;
}

static void disarm_unarmed_erasure(struct once_draft *d)
{
	/* The cluster may never record the facts of that request, so arming again may not suffice. */
	const bool is_by_request = d->event->claim != NULL && d->event->claim->erases;

	disarm_for(d, ONCE_STOP(CHANGE),
		is_by_request
			? "its profile erases a disk of this machine, which the arming did not know; to allow that, set the profile's erases to yes"
		: d->event->load.erases != ERASES_YES
			? "its profile is no longer known to be harmless"
			: "its profile erases a disk now, which it did not when the host was armed");
	once_draft_refuse(d, CONFLICT, "host %s was not armed for an erasure", d->once.host);
}

static bool has_no_try_left(const struct once_draft *d)
{
	return !once_applies(d->old, d->event->claim->boot, d->now_ms);
}

static bool is_same_boot(const struct once_draft *d)
{
	return once_is_of_boot(d->old, d->event->claim->boot, d->now_ms);
}

/* The try was allowed to finish, but its machine asks for the script again, so it has not begun. */
static bool is_stopped_erasure(const struct once_draft *d)
{
	return d->once.stop != ONCE_STOP(NONE) && d->event->load.erases == ERASES_YES;
}

static void refuse_stopped_claim(struct once_draft *d)
{
	disarm_for(d, d->once.stop, "its rollout was stopped before the installer had started");
	once_draft_refuse(d, CONFLICT, "the rollout of host %s was stopped", d->once.host);
}

static void refuse_claim(struct once_draft *d)
{
	d->last.end = TRY_END(RESTART);
	once_draft_refuse_claim(d);
}

static void repeat_claim(struct once_draft *d)
{
	once_draft_repeat_claim(d);
	if (d->event->claim->item[0] == '\0' ||
		strcmp(d->event->load.profile, d->last.profile) == 0)
		return;
	once_draft_load(d);
	d->once.image = d->event->claim->image;
	once_draft_start_clock(d);
}

/* A system fetches its answers long after the claim, so it may get either version. */
static void note_change(struct once_draft *d)
{
	const struct once_load *load = &d->event->load;

	if (load->hash == d->last.profile_hash)
		return;
	d->last.profile_hash = 0;
	if (d->last.armed_ms != 0 && !d->last.superseded && !once_is_under_way(&d->once))
		d->last.superseded_ms = d->now_ms;
	d->last.superseded = !once_is_under_way(&d->once);
	once_draft_blend(&d->last, load->erases, load->asks_permit, load->expects_permit);
}

/* ---- answers */

static bool asks_too_late(const struct once_draft *d)
{
	return !d->event->is_unbounded && is_overdue(d);
}

static void refuse_answers(struct once_draft *d)
{
	once_draft_refuse(d, CONFLICT,
		"the one-time boot of host %s has lapsed: to retry, run pxectl boot once",
		d->once.host);
}

static bool leaves_loader(const struct once_draft *d)
{
	return d->event->claim->by_installer && once_answers_end_loading(d->old);
}

/* The request may come from the old system or from an installer on another medium. It therefore uses no
 * try, but its answers get a token, by which such an installer can report its result. */
static void note_served(struct once_draft *d)
{
	if (once_answers_are_unrecorded(d->old, d->now_ms))
		d->once.served_ms = internal_max(d->now_ms, d->once.armed_ms);
	if (!once_draft_may_be_medium(d))
		return;
	pxe__once_try__init(&d->last);
	d->last.armed_ms = d->once.armed_ms;
	d->last.claimed_ms = d->now_ms;
	d->last.by_answers = true;
	once_draft_load(d);
}

/* ---- permits */

static bool is_repeated(const struct once_draft *d)
{
	return once_draft_asker(d) == ONCE_ASKER_REPEATS &&
	       (once_is_open(d->old) ? !is_overdue(d) : may_erase_late(d));
}

static bool is_other_system(const struct once_draft *d)
{
	return once_draft_asker(d) == ONCE_ASKER_OTHER_SYSTEM;
}

static bool gets_no_permit(const struct once_draft *d)
{
	return d->once.stop != ONCE_STOP(NONE) || is_overdue(d) ||
	       d->once.n_erasures >= ONCE_ERASURES_MAX ||
	       (!once_is_under_way(d->old) && (!may_erase_late(d) || is_other_system(d)));
}

static bool restarted_in_last_try(const struct once_draft *d)
{
	return is_other_system(d) && d->once.tries >= d->once.tries_max;
}

static void refuse_further_try(struct once_draft *d)
{
	d->last.end = TRY_END(RESTART);
	once_draft_end_silent(d);
	once_draft_refuse(d, DENIED, "host %s has no tries left: to retry, run pxectl boot once",
		d->once.host);
}

static void permit(struct once_draft *d)
{
	if (d->last.is_kept && !d->last.has_permit && d->once.tries < d->once.tries_max)
		d->once.tries_max--;
	once_draft_add_permit(d, is_other_system(d));
	d->last.number = d->once.tries;
	d->last.claimed_ms = d->once.claimed_ms;
	d->last.has_permit = true;
}

static bool needs_no_report(const struct once_draft *d)
{
	return d->once.ends == PXE__ENDS__ENDS_ADDRESS;
}

static void permit_and_end(struct once_draft *d)
{
	permit(d);
	once_draft_end(
		d, "the installer has its permit; the result of the installation is unknown");
}

/* ---- reports */

static bool is_of_other_try(const struct once_draft *d)
{
	const Pxe__BootEnd *end = d->event->end;

	return end->once_ms == 0 || end->once_ms != d->last.armed_ms ||
	       end->attempt != d->last.number;
}

static void refuse_other_try(struct once_draft *d)
{
	once_draft_refuse(d, PXE__VERDICT__VERDICT_STALE,
		"the report is not from the newest try of host %s", d->once.host);
}

/* A report about a boot with secrets must have its ticket, and a ticket ends no other boot [P9]. */
static bool lacks_ticket(const struct once_draft *d)
{
	const Pxe__BootEnd *end = d->event->end;

	return (end->armed_ms != 0 || d->once.secrets) &&
	       (end->armed_ms != d->once.armed_ms || strcmp(end->boot, d->once.boot) != 0);
}

static void refuse_without_ticket(struct once_draft *d)
{
	once_draft_refuse(d, DENIED, "the report lacks the ticket of the current boot of host %s",
		d->once.host);
}

/* A system that was up before the secrets were given has started without them [P9]. */
static bool precedes_secrets(const struct once_draft *d)
{
	return d->event->end->arrived_ms != 0 && d->event->end->arrived_ms < d->once.given_ms;
}

static void refuse_before_secrets(struct once_draft *d)
{
	once_draft_refuse(d, PXE__VERDICT__VERDICT_STALE,
		"the report is from before host %s received its secrets", d->once.host);
}

static bool is_unexpected(const struct once_draft *d)
{
	return d->event->end->is_assumed && !once_expects_report(d->old, d->now_ms);
}

/* A success without a token may come from the old system, even if the machine has fetched its answers. */
static bool follows_served_answers(const struct once_draft *d)
{
	const Pxe__BootEnd *end = d->event->end;

	return once_has_served(d->old) && end->arrived_ms >= d->once.served_ms &&
	       (is_unexpected(d) ||
		       (once_try_is_uncounted(d->last) &&
			       (end->once_ms == 0 || (d->last.superseded && !is_of_other_try(d)))));
}

static void refuse_report(struct once_draft *d)
{
	once_draft_refuse(d, NOT_FOUND, "host %s has no one-time boot in progress", d->once.host);
}

static bool is_installation(const struct once_draft *d)
{
	return d->once.ends == PXE__ENDS__ENDS_REPORT;
}

static bool is_inspection(const struct once_draft *d)
{
	return d->once.ends == PXE__ENDS__ENDS_INVENTORY;
}

static void note_progress(struct once_draft *d)
{
	event_text_clean(d->event->end->text, d->text, ONCE_TEXT_BYTES);
	d->once.progress = d->text;
}

static bool lacks_permit(const struct once_draft *d)
{
	return d->last.erases == ERASES_YES && once_try_expects_permit(d->last) &&
	       !d->last.has_permit;
}

static bool lacks_secrets(const struct once_draft *d)
{
	return d->once.secrets && d->once.given_ms == 0;
}

static bool is_unproven(const struct once_draft *d)
{
	return lacks_permit(d) || lacks_secrets(d);
}

static void fail_unproven(struct once_draft *d)
{
	if (lacks_secrets(d))
		once_draft_end(d, "a system started without having fetched the secrets");
	else
		once_draft_end(d,
			"a success was reported, but the installer has requested no permit "
			"to erase a disk: the report probably came from the old system, or from "
			"an agent of 0.3.0 (run pxectl image add-agent)");
}

/* After an interrupted installation from a menu, somebody may choose the local disk. */
static bool abandons_erased_disk(const struct once_draft *d)
{
	return d->once.n_erasures > 0 && !d->last.has_permit;
}

static void fail_abandoned(struct once_draft *d)
{
	once_draft_end(d, "an earlier try erased a disk, and no installation was completed");
}

static bool awaits_permit(const struct once_draft *d)
{
	return needs_no_report(d) && lacks_permit(d) && !lacks_secrets(d);
}

/* Its installer reports nothing, so a restart must not be taken for a failed try. */
static void await_permit(struct once_draft *d)
{
	d->once.tries_max = d->once.tries;
	if (d->event->is_unbounded)
		d->once.deadline_ms = internal_after(d->once.claimed_ms, ONCE_TIME_LIMIT_MS);
}

static bool needs_report(const struct once_draft *d)
{
	return !needs_no_report(d);
}

static void end_try(struct once_draft *d)
{
	d->last.end = d->event->kind == ONCE_ON_SUCCESS   ? TRY_END(SUCCESS)
		      : d->event->kind == ONCE_ON_FAILURE ? TRY_END(FAILURE)
							  : TRY_END(RESTART);
}

static void take_result(struct once_draft *d)
{
	end_try(d);
	once_draft_end_reported(d);
}

/* The boot fails, so no further try or permit follows [P10]. The try has no result yet, because an
 * operator may let its installer continue. Without its permit, that installer cannot succeed. */
static bool may_resume(const struct once_draft *d)
{
	return d->event->end->is_waiting && !lacks_permit(d);
}

static bool has_no_result(const struct once_draft *d)
{
	return d->last.end == TRY_END(NONE) || d->last.end == TRY_END(RESTART);
}

static bool is_of_current_job(const struct once_draft *d)
{
	return once_is_under_way(d->old) || once_awaits_medium(d->old);
}

static bool completes_installation(const struct once_draft *d)
{
	return is_installation(d) && has_no_result(d) && !d->last.superseded && !is_unproven(d);
}

/* The command was repeated while an installer ran whose request for a permit was only a guess. */
static bool has_skipped_permit(const struct once_draft *d)
{
	return !is_unexpected(d) && !is_of_other_try(d) && has_no_result(d) &&
	       !d->last.superseded && d->last.expects_permit && lacks_permit(d);
}

/* An installer that this arming has not started may have installed the machine. */
static bool is_untried_success(const struct once_draft *d)
{
	return follows_served_answers(d) || has_skipped_permit(d);
}

static void fail_untried(struct once_draft *d)
{
	if (has_skipped_permit(d))
		fail_unproven(d);
	else
		once_draft_end(d,
			"a success was reported after the answers were served, but no try had begun: "
			"check whether the machine was installed from another medium");
}

/* A node without a quorum acknowledges a result from its journal, so a later change of the configuration
 * may be committed first. That change must not turn a repeated command into a second erasure. */
static bool precedes_change(const struct once_draft *d)
{
	return d->event->end->arrived_ms != 0 &&
	       d->event->end->arrived_ms < d->last.superseded_ms && has_no_result(d);
}

/* After the change, the try no longer shows whether its installer should have requested a permit. */
static bool completes_before_change(const struct once_draft *d)
{
	return precedes_change(d) &&
	       (d->last.has_permit || d->last.asks_permit == PXE__TOGGLE__TOGGLE_NO);
}

static void take_result_before_change(struct once_draft *d)
{
	d->last.superseded = false;
	d->last.superseded_ms = 0;
	take_result(d);
}

static void fail_before_change(struct once_draft *d)
{
	once_draft_end(d,
		"a success was reported without a permit, and the configuration has changed since: "
		"check whether the machine was installed");
}

static bool has_written(const struct once_draft *d)
{
	return has_no_result(d) && !lacks_permit(d);
}

static bool explains_end(const struct once_draft *d)
{
	return is_installation(d) && !d->last.superseded && d->last.end != TRY_END(FAILURE);
}

static bool settles_result(const struct once_draft *d)
{
	return d->event->takes_late_result && once_lacks_result(d->old) && !d->last.superseded;
}

/* A failure that a node has inferred names the arming, and may have been overtaken by the boot's end. */
static bool settles_failure(const struct once_draft *d)
{
	return settles_result(d) && (d->event->end->armed_ms == 0 || d->once.secrets);
}

static bool is_in_last_try(const struct once_draft *d)
{
	return d->once.tries >= d->once.tries_max;
}

static void end_restarted(struct once_draft *d)
{
	end_try(d);
	once_draft_end_silent(d);
}

/* Only below STATE_LEVEL_BOOT_REPORT does a request for an address stand in for a report. */
static bool awaits_address(const struct once_draft *d)
{
	return d->once.awaits_system && !d->last.reports_first_boot && d->once.first_boot == NULL;
}

static void see_system(struct once_draft *d)
{
	d->once.awaits_system = false;
	d->once.system_ms = d->now_ms;
}

static void end_inspection(struct once_draft *d)
{
	once_draft_end(d, "the inventory is stored");
}

/* ---- the first boot */

/* A node may still hold the installer's success, so the unit has to repeat its report. */
static bool precedes_result(const struct once_draft *d)
{
	return has_no_result(d) && !d->last.superseded;
}

static void defer_first_boot(struct once_draft *d)
{
	once_draft_refuse(
		d, CONFLICT, "the installer of host %s has not reported its result", d->once.host);
}

static bool is_first_report(const struct once_draft *d)
{
	return d->last.end == TRY_END(SUCCESS) && !d->last.superseded && d->once.first_boot == NULL;
}

static void take_first_boot(struct once_draft *d)
{
	once_draft_record_first_boot(d);
	if (d->once.awaits_system && !once_first_boot_failed(&d->once))
		see_system(d);
}

/* ---- the table */

#define IN(phase) (1u << ONCE_PHASE(phase))
#define UNDER_WAY (IN(LOADING) | IN(RUNNING) | IN(ERASING))
#define OPEN      (IN(ARMED) | UNDER_WAY)
#define ANY       ((1u << ONCE_PHASES) - 1)
#define TO(phase) ONCE_PHASE(phase)
#define SAME      ONCE_SAME_PHASE
/* These rows come first for each event that has a token. */
#define REPORT_CHECKS(event)                                                                       \
	{event, ANY, is_of_other_try, SAME, refuse_other_try, NULL},                               \
	{                                                                                          \
		event, ANY, is_unexpected, SAME, refuse_report, NULL                               \
	}

/* clang-format off */
const struct once_row once_table[] = {
	{ONCE_ON_ARM, UNDER_WAY, repeats_loading_job, SAME, keep_try, NULL},
	{ONCE_ON_ARM, OPEN, repeats_running_job, TO(ARMED), arm_again, "the same installation is armed again"},
	{ONCE_ON_ARM, ANY, NULL, TO(ARMED), arm, "boot once"},
	{ONCE_ON_SERIAL, ANY & ~OPEN, NULL, TO(NOT_ARMED), record_serial, "a first serial is recorded"},

	{ONCE_ON_CLAIM, OPEN, has_no_try_left, TO(FAILED), refuse_claim, "restart with no try left"},
	{ONCE_ON_CLAIM, OPEN, has_begun_to_erase, TO(CANCELLED), disarm_unarmed_erasure, "the profile has begun to erase"},
	{ONCE_ON_CLAIM, IN(LOADING), is_stopped_erasure, TO(CANCELLED), refuse_stopped_claim, "stop: lock, rollout or change"},
	{ONCE_ON_CLAIM, IN(LOADING), is_same_boot, SAME, repeat_claim, NULL},
	{ONCE_ON_CLAIM, OPEN, NULL, TO(LOADING), once_draft_load_try, "the machine loads the profile"},
	{ONCE_ON_CHANGE, OPEN, has_begun_to_erase, TO(CANCELLED), disarm_unarmed_erasure, "the profile has begun to erase"},
	{ONCE_ON_CHANGE, OPEN, NULL, SAME, note_change, NULL},
	{ONCE_ON_GIVE, UNDER_WAY, NULL, SAME, once_draft_give, NULL},

	{ONCE_ON_ANSWERS, OPEN, asks_too_late, SAME, refuse_answers, NULL},
	{ONCE_ON_ANSWERS, IN(LOADING), leaves_loader, TO(RUNNING), NULL, "the installer starts"},
	{ONCE_ON_ANSWERS, OPEN, NULL, SAME, note_served, NULL},

	{ONCE_ON_PERMIT, IN(ERASING) | IN(SUCCEEDED), is_repeated, SAME, NULL, NULL},
	{ONCE_ON_PERMIT, ANY, gets_no_permit, SAME, once_draft_refuse_permit, NULL},
	{ONCE_ON_PERMIT, IN(ERASING), restarted_in_last_try, TO(FAILED), refuse_further_try, "restart with no try left"},
	{ONCE_ON_PERMIT, IN(RUNNING), needs_no_report, TO(SUCCEEDED), permit_and_end, "permit, if the profile needs no report"},
	{ONCE_ON_PERMIT, UNDER_WAY, NULL, TO(ERASING), permit, "permit"},
	{ONCE_ON_PERMIT, IN(SUCCEEDED), NULL, SAME, permit, NULL},

	REPORT_CHECKS(ONCE_ON_PROGRESS),
	{ONCE_ON_PROGRESS, ANY, lacks_ticket, SAME, refuse_without_ticket, NULL},
	{ONCE_ON_PROGRESS, IN(LOADING), is_installation, TO(RUNNING), note_progress, "the installer starts"},
	{ONCE_ON_PROGRESS, UNDER_WAY, NULL, SAME, note_progress, NULL},

	REPORT_CHECKS(ONCE_ON_ADDRESS),
	{ONCE_ON_ADDRESS, ANY, lacks_ticket, SAME, refuse_without_ticket, NULL},
	{ONCE_ON_ADDRESS, ANY, precedes_secrets, SAME, refuse_before_secrets, NULL},
	{ONCE_ON_ADDRESS, ANY, needs_report, SAME, refuse_report, NULL},
	{ONCE_ON_ADDRESS, IN(LOADING) | IN(RUNNING), awaits_permit, TO(RUNNING), await_permit, "the installer starts"},
	{ONCE_ON_ADDRESS, UNDER_WAY, lacks_secrets, TO(FAILED), fail_unproven, "success without the permit or the secrets"},
	{ONCE_ON_ADDRESS, UNDER_WAY, abandons_erased_disk, TO(FAILED), fail_abandoned, "success without the permit or the secrets"},
	{ONCE_ON_ADDRESS, UNDER_WAY, NULL, TO(SUCCEEDED), once_draft_end_reported, "the system starts, if the profile needs no report"},

	{ONCE_ON_SUCCESS, IN(ARMED), is_untried_success, TO(FAILED), fail_untried, "success without a try"},
	REPORT_CHECKS(ONCE_ON_SUCCESS),
	{ONCE_ON_SUCCESS, ANY, lacks_ticket, SAME, refuse_without_ticket, NULL},
	{ONCE_ON_SUCCESS, ANY, precedes_secrets, SAME, refuse_before_secrets, NULL},
	{ONCE_ON_SUCCESS, UNDER_WAY, is_inspection, SAME, refuse_report, NULL},
	{ONCE_ON_SUCCESS, UNDER_WAY, is_unproven, TO(FAILED), fail_unproven, "success without the permit or the secrets"},
	{ONCE_ON_SUCCESS, UNDER_WAY, NULL, TO(SUCCEEDED), take_result, "success"},
	{ONCE_ON_SUCCESS, IN(ARMED) | IN(FAILED) | IN(CANCELLED), completes_installation, TO(SUCCEEDED), take_result, "late success of the newest try"},
	{ONCE_ON_SUCCESS, IN(ARMED), completes_before_change, TO(SUCCEEDED), take_result_before_change, "late success of the newest try"},
	{ONCE_ON_SUCCESS, IN(ARMED), precedes_change, TO(FAILED), fail_before_change, "success without the permit or the secrets"},
	{ONCE_ON_SUCCESS, IN(SUCCEEDED), settles_result, SAME, take_result, NULL},
	{ONCE_ON_SUCCESS, ANY, has_written, SAME, end_try, NULL},

	REPORT_CHECKS(ONCE_ON_FAILURE),
	{ONCE_ON_FAILURE, ANY, lacks_ticket, SAME, refuse_without_ticket, NULL},
	{ONCE_ON_FAILURE, UNDER_WAY, may_resume, TO(FAILED), once_draft_end_reported, "failure"},
	{ONCE_ON_FAILURE, ANY, may_resume, SAME, NULL, NULL},
	{ONCE_ON_FAILURE, OPEN, is_of_current_job, TO(FAILED), take_result, "failure"},
	{ONCE_ON_FAILURE, IN(SUCCEEDED) | IN(FAILED), explains_end, TO(FAILED), take_result, "failure just after a success"},
	{ONCE_ON_FAILURE, IN(SUCCEEDED), settles_failure, TO(FAILED), take_result, "failure after an unknown result"},
	{ONCE_ON_FAILURE, ANY & ~IN(SUCCEEDED), has_no_result, SAME, end_try, NULL},

	REPORT_CHECKS(ONCE_ON_RESTART),
	{ONCE_ON_RESTART, UNDER_WAY, is_in_last_try, TO(FAILED), end_restarted, "restart with no try left"},
	{ONCE_ON_RESTART, ANY & ~(UNDER_WAY | IN(SUCCEEDED)), has_no_result, SAME, end_try, NULL},

	REPORT_CHECKS(ONCE_ON_SYSTEM),
	{ONCE_ON_SYSTEM, IN(SUCCEEDED), awaits_address, SAME, see_system, NULL},

	{ONCE_ON_FIRST_BOOT, ANY, is_of_other_try, SAME, refuse_other_try, NULL},
	{ONCE_ON_FIRST_BOOT, ANY, lacks_ticket, SAME, refuse_without_ticket, NULL},
	{ONCE_ON_FIRST_BOOT, IN(SUCCEEDED), is_first_report, SAME, take_first_boot, "the installed system reports its first boot"},
	{ONCE_ON_FIRST_BOOT, ANY & ~IN(SUCCEEDED), precedes_result, SAME, defer_first_boot, NULL},

	{ONCE_ON_INVENTORY, UNDER_WAY, is_inspection, TO(SUCCEEDED), end_inspection, "the inventory arrives"},

	{ONCE_ON_STOP, ANY, is_early, SAME, refuse_report, NULL},
	{ONCE_ON_STOP, UNDER_WAY, may_finish, SAME, leave_no_try, "stop: the try may finish"},
	{ONCE_ON_STOP, OPEN, is_time_limit, TO(FAILED), expire, "stop: time limit"},
	{ONCE_ON_STOP, OPEN, is_recovery, TO(FAILED), doubt, "stop: restore or recovery"},
	{ONCE_ON_STOP, OPEN, is_cancel, TO(CANCELLED), cancel, "stop: boot cancel"},
	{ONCE_ON_STOP, OPEN | IN(NONE), NULL, TO(CANCELLED), disarm, "stop: lock, rollout or change"},
	{ONCE_ON_STOP, IN(SUCCEEDED), cancels_installer, TO(CANCELLED), cancel, "stop: boot cancel, if it can still get a permit"},
	{ONCE_ON_STOP, ANY, is_first_change, TO(NOT_ARMED), void_result, "stop: another host or machine"},
	{ONCE_ON_STOP, ANY, NULL, SAME, refuse_nothing_to_stop, NULL},

	{ONCE_ON_USUAL, OPEN, NULL, TO(CANCELLED), disarm_detached, "stop: lock, rollout or change"},
	{ONCE_ON_USUAL, ANY, NULL, SAME, forget_try, NULL},
	{ONCE_ON_DETACH, ANY, NULL, SAME, NULL, NULL},
	{ONCE_ON_NOTE, ANY, NULL, TO(NONE), NULL, NULL},
	{ONCE_ON_INHERIT, ANY, NULL, SAME, inherit, NULL},
};
/* clang-format on */

const size_t once_table_count = ARRAY_COUNT(once_table);
