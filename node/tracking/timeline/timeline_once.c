#include "node/tracking/timeline/timeline_once.h"

#include "store/model/once/once.h"

#include <string.h>
#include <sys/param.h>

/* Before a try, a report comes from the system that the machine was already running. */
static uint64_t reported_ms(const struct timeline_boot *boot, const Pxe__Once *once)
{
	return once->tries > 0 ? boot->reported_ms : 0;
}

/* A machine that repeats a request after the arming, with the same result, has been heard since. */
static uint64_t heard_ms(const struct timeline_boot *boot, const Pxe__Once *once)
{
	return MAX(boot->verdict.finding.since_ms, MAX(boot->answered_ms, reported_ms(boot, once)));
}

/* A machine that was already loading a kernel when it was armed is still in its usual boot. */
static bool concerns(const struct timeline_boot *boot, const Pxe__Once *once)
{
	return heard_ms(boot, once) >= once_finding_from_ms(once) &&
	       (boot->started_ms >= once->armed_ms || once->tries > 0 ||
		       boot->rank < TIMELINE_RANK_KERNEL);
}

/* The history may not know that an installer with a static address has started. */
static bool has_permit(const struct timeline_boot *boot, const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(ERASING) &&
	       boot->started_ms <= once_finding_from_ms(once);
}

/* Has the boot stopped short of what the one-time boot is for? The record itself has every result. */
static bool has_stopped(const struct timeline_boot *boot, const Pxe__Once *once)
{
	const struct timeline_verdict *verdict = &boot->verdict;
	const bool has_other_profile = strcmp(boot->profile, once->profile) != 0;

	if (timeline_verdict_is_up(verdict))
		return once->tries == 0 && has_other_profile;
	if (verdict->cause == BOOT_CAUSE(NO_RESULT))
		return true;
	if (verdict->has_result || reported_ms(boot, once) != 0 || has_permit(boot, once) ||
		verdict->cause == BOOT_CAUSE(EVENTS_MISSED))
		return false;
	if (verdict->state == BOOT_STATE(TO_DISK))
		return once_is_installation(once) || has_other_profile;
	return verdict->state != BOOT_STATE(RUNNING) && verdict->state != BOOT_STATE(INSTALLING) &&
	       verdict->state != BOOT_STATE(HANDED_OVER);
}

/* A request of iPXE shows a running boot loader, even if this boot has loaded none. */
static enum timeline_rank rank_of(const struct timeline_finding *finding)
{
	return finding->by_ipxe && finding->rank == TIMELINE_RANK_ADDRESS ? TIMELINE_RANK_LOADER
									  : finding->rank;
}

static bool is_further(const struct timeline_finding *a, const struct timeline_finding *b)
{
	if (rank_of(a) != rank_of(b))
		return rank_of(a) > rank_of(b);
	return a->by_ipxe != b->by_ipxe ? a->by_ipxe : a->exchange > b->exchange;
}

/* The machine's boot before this one, if it concerns the one-time boot and has stopped; else NULL. */
static const struct timeline_boot *stopped_before(
	const struct timeline *timeline, const struct timeline_boot *boot, const Pxe__Once *once)
{
	const struct timeline_boot *before = timeline_previous(timeline, boot);

	return before != NULL && concerns(before, once) && has_stopped(before, once) ? before
										     : NULL;
}

/* Returns the boot whose stop still applies, or NULL. Firmware that retries at once always has a boot in
 * progress, so a stop applies until the machine gets further. A single reset is no stop. */
static const struct timeline_boot *find_stop(
	const struct timeline *timeline, const struct timeline_boot *boot, const Pxe__Once *once)
{
	if (has_stopped(boot, once))
		return boot;
	if (boot->verdict.state != BOOT_STATE(RUNNING) || boot->verdict.cause != BOOT_CAUSE(NONE))
		return NULL;
	const struct timeline_boot *before = stopped_before(timeline, boot, once);

	if (before == NULL || is_further(&boot->verdict.finding, &before->verdict.finding) ||
		(before->verdict.cause == BOOT_CAUSE(RESTARTED) &&
			stopped_before(timeline, before, once) == NULL))
		return NULL;
	return before;
}

bool timeline_once_find(const struct timeline *timeline, const struct timeline_boot *boot,
	const Pxe__Once *once, uint64_t now_ms, struct timeline_once_finding *ret_finding)
{
	if (boot->has_successor || !concerns(boot, once))
		return false;
	if (once->finding != NULL && now_ms < once->finding->seen_ms + TIMELINE_ONCE_HOLD_MS)
		return false;
	const struct timeline_boot *stop = find_stop(timeline, boot, once);
	const struct timeline_verdict *verdict = stop != NULL ? &stop->verdict : &boot->verdict;
	struct strbuf why = strbuf_over(ret_finding->why, sizeof ret_finding->why);
	Pxe__OnceFinding *finding = &ret_finding->message;

	pxe__once_finding__init(finding);
	finding->why = ret_finding->why;
	finding->stalled = stop != NULL;
	/* A stop covers every request so far, and only progress ends it. A node that has not concluded
	 * the stop therefore cannot undo it. */
	finding->seen_ms = stop != NULL ? MAX(heard_ms(boot, once), boot->newest_ms)
					: MAX(verdict->finding.since_ms, reported_ms(boot, once));
	if (stop != NULL ||
		(verdict->state == BOOT_STATE(RUNNING) && verdict->cause != BOOT_CAUSE(WAITING))) {
		finding->cause = verdict->cause;
		if (timeline_verdict_is_up(verdict))
			strbuf_add(&why,
				"the machine has started a system without loading the profile");
		else
			timeline_verdict_why(verdict, &why);
	}
	/* A machine that claims its try at once needs no record of its start. */
	if (stop == NULL && once->finding == NULL && now_ms < boot->started_ms + TIMELINE_BRIEF_MS)
		return false;
	/* The record cannot store a future time, so two nodes would keep replacing each other's finding. */
	return finding->seen_ms <= now_ms && once_finding_is_news(once, finding);
}

/* The history has no advice for a boot that has worked, although with another profile. */
static const char *advice_of(const Pxe__OnceSummary *summary)
{
	const struct timeline_cause *cause = timeline_cause_of(summary->cause);

	if (summary->cause != BOOT_CAUSE(NONE) && cause->advice[0] == '\0')
		return "restart the machine; if that repeats, see: pxectl boot explain %s";
	return summary->cause == BOOT_CAUSE(ONCE_FAILED) ? "see: pxectl boot log %s"
							 : cause->advice;
}

/* Names the option that lengthens the limit at which the boot has failed, if there is one. */
static void advise_on_limit(const Pxe__Once *once, struct strbuf *out)
{
	if (once_phase(once) != ONCE_PHASE(FAILED) || once->stop != ONCE_STOP(TIME_LIMIT))
		return;
	if (once_ended_unused(once) && !once->secrets)
		strbuf_add(out, "arm the host again, with --within if it must wait longer");
	else if (once->deadline_ms != 0 && once->ended_ms >= once->deadline_ms)
		strbuf_printf(out,
			"if it needs longer, run pxectl profile set %s --time-limit TIME and arm the host again",
			once_loaded_profile(once));
}

Pxe__Once *timeline_once_show(const Pxe__Once *stored, struct timeline_once_shown *room)
{
	struct strbuf advice = strbuf_over(room->advice, sizeof room->advice);

	room->once = once_published(stored);
	room->once.finding = NULL;
	room->once.target = NULL;
	room->once.summary = once_summary_of(stored, &room->summary);
	advise_on_limit(stored, &advice);
	if (advice.bytes == 0)
		timeline_cause_put(&advice, advice_of(room->once.summary), stored->host);
	else if (stored->tries > 0)
		strbuf_printf(&advice, "; see: pxectl boot log %s", stored->host);
	room->once.summary->advice = room->advice;
	return &room->once;
}
