/* store/model/once/once_query.c: the questions of once.h. Pure. */
#include "store/model/once/once.h"

#include "store/model/state/internal.h"

#include <string.h>

bool once_is_of_boot(const Pxe__Once *once, const char *boot, uint64_t now_ms)
{
	if (once_phase(once) != ONCE_PHASE(LOADING))
		return false;
	/* The boot that has the secrets cannot acquire a number afterwards: that is another boot. */
	if (boot[0] != '\0' && (once->boot[0] != '\0' || once->given_ms != 0))
		return strcmp(boot, once->boot) == 0;
	return !once->outlasted && now_ms < internal_after(once->claimed_ms, ONCE_SAME_BOOT_MS);
}

bool once_wants_claim(const Pxe__Once *once, const char *boot, uint64_t now_ms)
{
	return once_is_open(once) && !once_is_of_boot(once, boot, now_ms);
}

bool once_applies(const Pxe__Once *once, const char *boot, uint64_t now_ms)
{
	if (!once_is_open(once) || once_has_lapsed(once, now_ms) ||
		(once->time_limit_s != 0 && once_is_late(once, now_ms)))
		return false;
	return !once_is_under_way(once) || once_is_of_boot(once, boot, now_ms) ||
	       (once->tries < once->tries_max && !once_is_late(once, now_ms));
}

/* An arming gives its secrets to one boot and its permits to one disk. A repeated command must lift that. */
bool once_keeps_try(const Pxe__Once *once, const struct once_event *arming, uint64_t now_ms)
{
	const Pxe__OnceTry last = once_last_try(once);

	return once_is_under_way(once) && once_try_expects_permit(last) && once->n_erasures == 0 &&
	       last.profile_hash == arming->load.hash &&
	       strcmp(once->profile, arming->load.profile) == 0 && once->stop == ONCE_STOP(NONE) &&
	       !once->secrets && !once_is_late(once, now_ms) &&
	       (once->finding == NULL || !once->finding->stalled);
}

bool once_is_late(const Pxe__Once *once, uint64_t now_ms)
{
	return once_is_under_way(once) && once->deadline_ms != 0 && now_ms >= once->deadline_ms;
}

uint64_t once_latest_deadline_ms(const Pxe__Once *once)
{
	if (once->lapses_ms == 0 || once->time_limit_s == 0)
		return UINT64_MAX;
	return internal_after(internal_max(once->lapses_ms, once->claimed_ms),
		UINT64_C(1000) * once->time_limit_s);
}

bool once_exceeds_arming_limit(const Pxe__Once *once, uint64_t now_ms)
{
	return once_phase(once) == ONCE_PHASE(ARMED) && once->lapses_ms != 0 &&
	       now_ms >= once->lapses_ms;
}

bool once_has_lapsed(const Pxe__Once *once, uint64_t now_ms)
{
	if (once_exceeds_arming_limit(once, now_ms))
		return true;
	return once_is_open(once) && once->secrets && once->given_ms == 0 &&
	       now_ms >= internal_after(internal_max(once->armed_ms, once->claimed_ms),
				 ONCE_GIVE_WITHIN_MS);
}

bool once_ended_unused(const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(FAILED) && once->tries == 0 && once->lapses_ms != 0 &&
	       once->ended_ms >= once->lapses_ms;
}

bool once_is_overdue(const Pxe__Once *once, uint64_t now_ms)
{
	return once_is_late(once, now_ms) || once_has_lapsed(once, now_ms);
}

bool once_may_still_fail(const Pxe__Once *once, uint64_t now_ms)
{
	return once_is_installation(once) && once_phase(once) == ONCE_PHASE(SUCCEEDED) &&
	       now_ms < internal_after(once->ended_ms, ONCE_MAY_FAIL_MS);
}

bool once_has_served(const Pxe__Once *once)
{
	return once->served_ms != 0 && once->served_ms >= once->armed_ms;
}

/* Without a permit, the machine of a boot that has ended may be back in its old system. Once the
 * answers of another job have been served, a report may come from an installer that has read them. */
bool once_expects_report(const Pxe__Once *once, uint64_t now_ms)
{
	const Pxe__OnceTry last = once_last_try(once);

	if (once_may_still_fail(once, now_ms))
		return true;
	if (last.armed_ms == 0 || last.end != TRY_END(NONE))
		return false;
	if (!once_is_open(once))
		return last.has_permit && once_is_installation(once);
	return !last.superseded || (last.has_permit && once->served_ms == 0);
}

bool once_may_erase_late(const Pxe__Once *once, uint64_t now_ms)
{
	const Pxe__OnceTry last = once_last_try(once);

	return once_phase(once) == ONCE_PHASE(SUCCEEDED) && last.armed_ms != 0 &&
	       last.end == TRY_END(NONE) && once_stop_cause(once) == ONCE_STOP(NONE) &&
	       once_ends(once) == PXE__ENDS__ENDS_ADDRESS &&
	       now_ms < (once->time_limit_s != 0
					? once->deadline_ms
					: internal_after(once->claimed_ms, ONCE_TIME_LIMIT_MS));
}

bool once_awaits_inventory(const Pxe__Once *once)
{
	return once_is_under_way(once) && once_ends(once) == PXE__ENDS__ENDS_INVENTORY;
}

const char *once_loaded_profile(const Pxe__Once *once)
{
	const Pxe__OnceTry last = once_last_try(once);

	return last.armed_ms != 0 && last.armed_ms == once->armed_ms ? last.profile : once->profile;
}

bool once_may_run(const Pxe__Once *once)
{
	return once_last_try(once).armed_ms != 0;
}

bool once_may_run_detached(const Pxe__Once *once)
{
	return once->last_try != NULL || once->may_run;
}

static bool may_erase(const Pxe__Once *once, bool erases)
{
	const Pxe__OnceTry last = once_last_try(once);

	return last.erases == PXE__ERASES__ERASES_YES ||
	       last.asks_permit == PXE__TOGGLE__TOGGLE_YES || (once->last_try == NULL && erases);
}

bool once_has_installer(const Pxe__Once *once, bool erases)
{
	const Pxe__OnceTryEnd end = once_last_try(once).end;

	if (once_may_run(once) && once->inherits_installer && once->last_try == NULL)
		return true;
	return once_may_run(once) && (end == TRY_END(NONE) || end == TRY_END(RESTART)) &&
	       may_erase(once, erases);
}

/* The answers of a boot with secrets are in its seed, which only a try gets. The installer of another
 * job may have died without a report, so it does not account for a request for this job's answers. */
static bool awaits_installer(const Pxe__Once *once, uint64_t now_ms)
{
	return once_phase(once) == ONCE_PHASE(ARMED) && !once->secrets &&
	       (once_last_try(once).superseded || !once_expects_report(once, now_ms));
}

/* An earlier installer that has its permit may read its answers again, and its report would then
 * complete a try that never ran. Such a request is only recorded as served. */
static bool may_be_earlier_installer(const Pxe__Once *once, uint64_t now_ms)
{
	return once_is_installation(once) && once_last_try(once).has_permit &&
	       once_may_be_writing(once, now_ms);
}

bool once_answers_begin_try(const Pxe__Once *once, uint64_t now_ms)
{
	return awaits_installer(once, now_ms) && !may_be_earlier_installer(once, now_ms) &&
	       once_is_installation(once);
}

bool once_answers_end_loading(const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(LOADING) && once_is_installation(once) &&
	       once->boot[0] == '\0' && !once->secrets;
}

bool once_answers_are_unrecorded(const Pxe__Once *once, uint64_t now_ms)
{
	return awaits_installer(once, now_ms) && !once_has_served(once);
}

uint64_t once_runs_until_ms(const Pxe__Once *once)
{
	const Pxe__OnceTry last = once_last_try(once);

	/* An open try has this time only if its machine was switched off after the permit. */
	if (!once_is_under_way(once) || (last.has_permit && last.runs_until_ms != 0))
		return last.runs_until_ms;
	return once->deadline_ms != 0 ? once->deadline_ms
				      : internal_after(once->claimed_ms, ONCE_TIME_LIMIT_MS);
}

bool once_may_be_writing(const Pxe__Once *once, uint64_t now_ms)
{
	const Pxe__OnceTry last = once_last_try(once);

	return last.end == TRY_END(NONE) && now_ms < once_runs_until_ms(once) &&
	       (last.has_permit || (last.erases == PXE__ERASES__ERASES_YES &&
					   last.asks_permit != PXE__TOGGLE__TOGGLE_YES));
}

Pxe__Cancelled once_judge_cancel(const Pxe__Once *once, bool erases)
{
	if (once == NULL)
		return PXE__CANCELLED__CANCELLED_NOT_LOADED;
	if (once_phase(once) != ONCE_PHASE(CANCELLED) || once_stop_cause(once) != ONCE_STOP(CANCEL))
		return PXE__CANCELLED__CANCELLED_UNKNOWN;
	if (once->n_erasures > 0)
		return PXE__CANCELLED__CANCELLED_PERMITTED;
	if (once->served_ms != 0)
		return PXE__CANCELLED__CANCELLED_MAY_ERASE;
	if (once->tries == 0)
		return once_has_installer(once, erases) ? PXE__CANCELLED__CANCELLED_MAY_ERASE
							: PXE__CANCELLED__CANCELLED_NOT_LOADED;
	/* The record does not know which item of its menu an earlier try has loaded. */
	if (once->tries > 1 && strcmp(once_last_try(once).profile, once->profile) != 0)
		return PXE__CANCELLED__CANCELLED_MAY_ERASE;
	if (!may_erase(once, erases) &&
		(once->last_try == NULL || once->last_try->erases == PXE__ERASES__ERASES_NO))
		return PXE__CANCELLED__CANCELLED_HARMLESS;
	return once_last_try(once).asks_permit == PXE__TOGGLE__TOGGLE_YES
		       ? PXE__CANCELLED__CANCELLED_NO_PERMIT
		       : PXE__CANCELLED__CANCELLED_MAY_ERASE;
}
