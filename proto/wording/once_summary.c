#include "proto/wording/once_summary.h"

#include "proto/base/strbuf.h"
#include "proto/wording/once_text.h"

#include <inttypes.h>
#include <stdio.h>

#define CAUSE(name) PXE__BOOT_CAUSE__BOOT_CAUSE_##name

static Pxe__BootCause explain_open(const Pxe__Once *once, struct strbuf *reason)
{
	const Pxe__OnceFinding *finding = once->finding;

	if (finding != NULL && finding->cause != CAUSE(NONE)) {
		strbuf_add(reason, finding->why);
		return finding->cause;
	}
	if (finding == NULL && !once_is_under_way(once)) {
		strbuf_add(reason, "waiting for the machine to boot");
		return CAUSE(NOT_SEEN);
	}
	strbuf_add(
		reason, once_is_under_way(once) ? once->progress : "the machine has begun to boot");
	return CAUSE(NONE);
}

/* A boot that has run out of time or tries keeps the cause of its stall. */
static Pxe__BootCause explain_failure(const Pxe__Once *once, struct strbuf *reason)
{
	const Pxe__OnceFinding *finding = once->finding;

	if (once_first_boot_failed(once)) {
		strbuf_printf(
			reason, "installed, but its first boot failed: %s", once->first_boot->text);
		return CAUSE(FIRST_BOOT_FAILED);
	}
	if (once_phase(once) != ONCE_PHASE(SUCCEEDED))
		strbuf_add(reason, once_text_reason(once));
	if (finding == NULL || !finding->stalled)
		return CAUSE(ONCE_FAILED);
	if (finding->why[0] != '\0')
		strbuf_item(reason, "; ", "%s", finding->why);
	return finding->cause;
}

Pxe__OnceSummary *once_summary_of(const Pxe__Once *once, struct once_summary *room)
{
	if (once->summary != NULL)
		return once->summary;

	const Pxe__OnceStatus status = once_status(once);
	const char *word = status == ONCE_STATUS(STALLED) || status == ONCE_STATUS(FAILED)
				   ? once_status_name(status)
				   : once_text_word(once);
	struct strbuf reason = strbuf_over(room->reason, sizeof room->reason);
	Pxe__OnceSummary *summary = &room->message;

	pxe__once_summary__init(summary);
	summary->status = status;
	summary->word = (char *)(uintptr_t)word; /* only read */
	summary->reason = room->reason;
	if (once_is_open(once))
		summary->cause = explain_open(once, &reason);
	else if (status == ONCE_STATUS(FAILED))
		summary->cause = explain_failure(once, &reason);
	else if (status == ONCE_STATUS(RESTARTING))
		strbuf_add(&reason, "waiting for the installed system to start");
	else
		strbuf_add(&reason, once_text_reason(once));
	if (status == ONCE_STATUS(UNKNOWN))
		summary->cause = CAUSE(NO_RESULT);
	return summary;
}

Pxe__OnceSummary *once_summary_of_wait(const Pxe__NextBoot *next, struct once_summary *room)
{
	Pxe__OnceSummary *summary = &room->message;

	snprintf(room->reason, sizeof room->reason, "rollout %" PRIu64 " has yet to arm it with %s",
		next->waits_in_rollout, next->profile);
	pxe__once_summary__init(summary);
	summary->status = next->status;
	summary->word = (char *)(uintptr_t)once_status_name(next->status); /* only read */
	summary->reason = room->reason;
	summary->waits_in_rollout = next->waits_in_rollout;
	return summary;
}

bool once_summary_is_unstarted(Pxe__BootCause cause)
{
	return cause == CAUSE(NOT_SEEN) || cause == CAUSE(POWER_FAILED);
}
