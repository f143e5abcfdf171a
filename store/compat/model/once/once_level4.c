/* These transitions are frozen: logs of feature levels 1 to 4 must replay to the same bytes, and a
 * cluster runs them until its upgrade is finished. They keep the state in flags, and match results by
 * time. */
#include "store/compat/model/once/once_level4.h"

#include "proto/wording/event_text.h"
#include "store/model/state/internal.h"
#include "store/model/state_level.h"

#define STATE(name) PXE__ONCE_STATE__ONCE_##name
#define END(name)   PXE__BOOT_END_KIND__BOOT_END_##name

static bool has_permits(const struct once_draft *d)
{
	return d->event->level >= STATE_LEVEL_PERMITS;
}

/* Follows once_draft_end(). */
static bool finish(struct once_draft *d, Pxe__OnceState state)
{
	d->once.may_run = has_permits(d) && once_may_run(&d->once);
	d->once.state = state;
	return true;
}

/* ---- arming */

static bool arm(struct once_draft *d)
{
	d->once = *d->event->other;
	d->once.planned_disk = NULL;
	d->once.state = STATE(ARMED);
	d->once.installation = d->event->load.ends == PXE__ENDS__ENDS_REPORT;
	d->once.may_run = d->once.inherits_installer =
		has_permits(d) && once_has_installer(d->old, d->event->erases);
	return true;
}

static bool record_serial(struct once_draft *d)
{
	d->once = *d->event->other;
	d->once.serial_only = d->once.withdrawn = true;
	d->once.may_run = d->old != NULL && d->old->may_run;
	d->once.inherits_installer = once_has_installer(d->old, d->event->erases);
	once_draft_end(d, ONCE_TEXT_NOT_ARMED "%s", d->event->text);
	return finish(d, STATE(FAILED));
}

static bool inherit(struct once_draft *d)
{
	const Pxe__Once *other = d->event->other;

	d->once.serial_only = d->once.serial_only && d->once.serial > other->serial;
	d->once.serial = (uint32_t)internal_max(d->once.serial, other->serial);
	d->once.may_run = d->once.may_run || other->may_run;
	if (d->old != other && once_has_installer(other, d->event->other_erases))
		d->once.inherits_installer = true;
	return true;
}

/* ---- claims and permits */

static bool claim(struct once_draft *d)
{
	const char *boot = d->event->claim->boot;

	if (!once_applies(d->old, boot, d->now_ms)) {
		once_draft_refuse_claim(d);
		return finish(d, STATE(FAILED));
	}
	if (once_is_of_boot(d->old, boot, d->now_ms)) {
		once_draft_repeat_claim(d);
		return true;
	}
	once_draft_begin_try(d);
	d->once.state = STATE(CLAIMED);
	d->once.installation = d->event->load.ends == PXE__ENDS__ENDS_REPORT;
	d->once.inspection = d->event->load.ends == PXE__ENDS__ENDS_INVENTORY;
	d->once.started = d->once.inherits_installer = false;
	return true;
}

static bool permit(struct once_draft *d)
{
	const Pxe__Once *once = d->old;
	const bool is_claimed = once->state == STATE(CLAIMED);
	const bool is_in_progress = is_claimed ? !once_is_overdue(once, d->now_ms)
					       : once_may_erase_late(once, d->now_ms);
	const enum once_asker asker = once_draft_asker(d);

	if (is_in_progress && asker == ONCE_ASKER_REPEATS)
		return false;
	if (!is_in_progress || once->n_erasures >= ONCE_ERASURES_MAX ||
		(asker == ONCE_ASKER_OTHER_SYSTEM && !is_claimed)) {
		once_draft_refuse_permit(d);
		return false;
	}
	if (asker == ONCE_ASKER_OTHER_SYSTEM && once->tries >= once->tries_max) {
		once_draft_refuse(d, DENIED,
			"host %s has no tries left: to retry, run pxectl boot once", once->host);
		once_draft_end_silent(d);
		return finish(d, STATE(FAILED));
	}
	once_draft_add_permit(d, asker == ONCE_ASKER_OTHER_SYSTEM);
	d->once.started = true;
	return true;
}

/* ---- reports */

/* An installation that has ended takes two kinds of report: a failure just after its success, and a
 * result that a node had received in time but could not replicate, for lack of a quorum. */
static bool takes(const struct once_draft *d)
{
	const Pxe__Once *once = d->old;
	const Pxe__BootEnd *end = d->event->end;
	const bool is_result = end->kind == END(OK) || end->kind == END(FAILED);

	if (end->kind == END(SILENT) && once_has_lapsed(once, d->now_ms))
		return true;
	if (once->inspection && end->kind == END(OK))
		return false;
	if (once->state == STATE(CLAIMED))
		return once->installation || is_result ||
		       (has_permits(d) && end->kind == END(PROGRESS));
	if (!is_result || end->arrived_ms == 0 || once->withdrawn)
		return false;
	if (once->installation && once->state == STATE(DONE) &&
		end->arrived_ms < internal_after(once->ended_ms, ONCE_MAY_FAIL_MS))
		return end->kind == END(FAILED);
	/* A report that may have come after the end may be that of a later system. */
	if (has_permits(d) && (!once->may_run || end->latest_ms >= once->ended_ms))
		return false;
	return once->installation && once->state == STATE(FAILED) && !once->reported &&
	       once->tries > 0 && end->arrived_ms < once->ended_ms;
}

static bool is_acceptable(struct once_draft *d)
{
	const Pxe__Once *once = d->old;
	const Pxe__BootEnd *end = d->event->end;
	const bool is_silent = end->kind == END(SILENT);

	if (!takes(d))
		once_draft_refuse(
			d, NOT_FOUND, "host %s has no one-time boot in progress", once->host);
	else if (end->arrived_ms != 0 && end->arrived_ms < once->claimed_ms)
		once_draft_refuse(d, PXE__VERDICT__VERDICT_STALE,
			"the report is from the system that ran before the one-time boot of host "
			"%s",
			once->host);
	else if (is_silent && once->tries < once->tries_max && !once_is_overdue(once, d->now_ms))
		once_draft_refuse(d, PXE__VERDICT__VERDICT_STALE,
			"the installation of host %s has time and tries left", once->host);
	else if (is_silent || d->event->level < STATE_LEVEL_SECRETS ||
		 !(once->secrets || end->armed_ms != 0))
		return true;
	else if (end->armed_ms != once->armed_ms || strcmp(end->boot, once->boot) != 0)
		once_draft_refuse(d, DENIED,
			"the report lacks the ticket of the current boot of host %s", once->host);
	else if (end->kind == END(OK) && end->arrived_ms != 0 && end->arrived_ms < once->given_ms)
		once_draft_refuse(d, PXE__VERDICT__VERDICT_STALE,
			"the report is from before host %s received its secrets", once->host);
	return d->outcome->verdict == OK;
}

static bool report(struct once_draft *d)
{
	const Pxe__BootEnd *end = d->event->end;
	Pxe__Once *once = &d->once;

	if (!is_acceptable(d))
		return false;
	if (end->kind == END(SILENT)) {
		once_draft_end_silent(d);
		return finish(d, STATE(FAILED));
	}
	if (end->kind == END(PROGRESS)) {
		event_text_clean(end->text, d->text, ONCE_TEXT_BYTES);
		once->progress = d->text;
		once->started = has_permits(d) && (once->installation || once->started);
		return true;
	}
	once->reported = once->installation;
	if (end->kind == END(OK) && once->secrets && once->given_ms == 0) {
		once_draft_end(d, "a system started without having fetched the secrets");
		return finish(d, STATE(FAILED));
	}
	once_draft_end_reported(d);
	return finish(d, end->kind == END(OK) ? STATE(DONE) : STATE(FAILED));
}

static bool see_system(struct once_draft *d)
{
	if (!once_awaits_system(d->old) || d->event->end->arrived_ms < d->old->ended_ms) {
		once_draft_refuse(
			d, NOT_FOUND, "no installed system of host %s is awaited", d->old->host);
		return false;
	}
	d->once.awaits_system = false;
	d->once.system_ms = d->now_ms;
	return true;
}

/* ---- stops */

static bool cancel(struct once_draft *d)
{
	Pxe__Once *once = &d->once;

	if (!once_is_open(once)) {
		d->outcome->verdict = NOT_FOUND;
		return false;
	}
	d->outcome->is_removed =
		once->serial == 0 && once->given_ms == 0 && !(has_permits(d) && once_may_run(once));
	once->installation = false;
	once->withdrawn = has_permits(d);
	once_draft_end(d, ONCE_TEXT_CANCELLED);
	return finish(d, STATE(DONE));
}

static bool stop(struct once_draft *d)
{
	const struct once_event *event = d->event;
	Pxe__Once *once = &d->once;

	if (event->cause == ONCE_STOP(CANCEL))
		return cancel(d);
	if (event->cause == ONCE_STOP(TIME_LIMIT))
		return report(d);
	if (!once_is_open(once) && event->cause != ONCE_STOP(CHANGE))
		return false;
	if (event->cause == ONCE_STOP(RECOVERY)) {
		once_draft_end(d, "the cluster was recovered from an older state, "
				  "and the host may have booted since: arm it again");
		return finish(d, STATE(FAILED));
	}
	if (event->cause == ONCE_STOP(LOCK) && once_phase(once) == ONCE_PHASE(ERASING)) {
		once->tries_max = once->tries;
		return true;
	}
	const bool has_ended = once_phase(once) >= ONCE_PHASE(SUCCEEDED);

	once->withdrawn = true;
	if (has_ended)
		return true;
	if (event->revision != 0)
		once->disarmed_revision = event->revision;
	once_draft_end(d, ONCE_TEXT_DISARMED "%s", event->text);
	return finish(d, STATE(FAILED));
}

bool once_level4_step(struct once_draft *d)
{
	switch (d->event->kind) {
	case ONCE_ON_ARM: return arm(d);
	case ONCE_ON_SERIAL: return record_serial(d);
	case ONCE_ON_CLAIM: return claim(d);
	case ONCE_ON_GIVE: once_draft_give(d); return true;
	case ONCE_ON_PERMIT: return permit(d);
	case ONCE_ON_PROGRESS:
	case ONCE_ON_SUCCESS:
	case ONCE_ON_FAILURE: return report(d);
	case ONCE_ON_SYSTEM: return see_system(d);
	case ONCE_ON_INVENTORY:
		once_draft_end(d, "the inventory is stored");
		return finish(d, STATE(DONE));
	case ONCE_ON_STOP: return stop(d);
	case ONCE_ON_USUAL: d->once.may_run = false; return d->old->may_run;
	case ONCE_ON_DETACH: d->once.may_run = once_may_run(d->old); return true;
	case ONCE_ON_NOTE:
		d->once.state = STATE(NONE);
		d->once.may_run = true;
		return true;
	case ONCE_ON_INHERIT: return inherit(d);
	case ONCE_ON_FIRST_BOOT:
	case ONCE_ON_CHANGE:
	case ONCE_ON_ADDRESS:
	case ONCE_ON_RESTART:
	case ONCE_ON_ANSWERS:
	case ONCE_EVENTS: break;
	}
	return false;
}

void once_level4_convert(struct once_draft *d)
{
	const Pxe__Erases erases =
		d->event->erases ? PXE__ERASES__ERASES_YES : PXE__ERASES__ERASES_UNKNOWN;

	if (d->old == NULL || d->old->phase != ONCE_PHASE(NONE) || d->old->last_try != NULL)
		return;
	d->once = once_published(d->old);
	d->once.erases = erases;
	if (d->last.erases == PXE__ERASES__ERASES_UNKNOWN)
		d->last.erases = erases;
}
