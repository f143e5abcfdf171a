#include "store/model/host/apply_finding.h"

#include "proto/wording/event_text.h"
#include "store/model/update/once.h"

#include <string.h>

/* A claim has the leader's time, and the request for the script that of another node. */
#define CLAIM_SKEW_MS 100

uint64_t once_finding_from_ms(const Pxe__Once *once)
{
	const uint64_t claimed_ms =
		once->claimed_ms - internal_min(once->claimed_ms, CLAIM_SKEW_MS);
	const uint64_t permitted_ms =
		once->n_erasures > 0 ? once->erasures[once->n_erasures - 1]->permitted_ms : 0;

	return internal_max(once->armed_ms, internal_max(claimed_ms, permitted_ms));
}

bool once_finding_is_news(const Pxe__Once *once, const Pxe__OnceFinding *finding)
{
	if (!once_is_open(once) || finding->seen_ms < once_finding_from_ms(once))
		return false;
	const Pxe__OnceFinding *old = once->finding;

	if (old == NULL)
		return finding->cause != PXE__BOOT_CAUSE__BOOT_CAUSE_NONE ||
		       !once_is_under_way(once);
	/* A stall is concluded from silence, so no newer request comes with it. */
	if (finding->seen_ms == old->seen_ms)
		return finding->stalled && !old->stalled;
	return finding->seen_ms > old->seen_ms &&
	       (finding->cause != old->cause || finding->stalled != old->stalled ||
		       strcmp(finding->why, old->why) != 0);
}

static void store_finding(struct apply *a, const Pxe__Once *once, Pxe__OnceFinding finding)
{
	char why[ONCE_FINDING_WHY_BYTES];
	Pxe__Once next = *once;

	finding.why = event_text_clean(finding.why, why, sizeof why);
	/* The clock of one node must not keep later findings out. */
	finding.seen_ms = internal_min(finding.seen_ms, a->now_ms);
	next.finding = &finding;
	mutate_put(a, RECORD_ONCE, msg_copy(&next.base));
}

void apply_finding(struct apply *a, const Pxe__SeenBoot *seen)
{
	const Pxe__Once *once = model_once(a->model, seen->host);

	if (once != NULL && once->armed_ms == seen->armed_ms && once->tries == seen->tries &&
		seen->finding != NULL && once_finding_is_news(once, seen->finding))
		store_finding(a, once, *seen->finding);
}

void apply_finding_of_time_limit(struct apply *a, const Pxe__Once *once, const char *text)
{
	Pxe__OnceFinding finding = PXE__ONCE_FINDING__INIT;

	finding.seen_ms = a->now_ms;
	finding.stalled = true;
	if (once_awaits_system(once)) {
		finding.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_FIRST_BOOT_MISSING;
		finding.why = (char *)(uintptr_t)text; /* only read */
		store_finding(a, once, finding);
	} else if (once_phase(once) == ONCE_PHASE(ARMED) && once->finding == NULL) {
		finding.cause =
			PXE__BOOT_CAUSE__BOOT_CAUSE_NOT_SEEN; /* Once.text will have the text */
		store_finding(a, once, finding);
	}
}

void apply_finding_of_power(struct apply *a, const Pxe__Once *once, const char *text)
{
	Pxe__OnceFinding finding = PXE__ONCE_FINDING__INIT;

	if (once == NULL || once->finding != NULL)
		return;
	finding.seen_ms = once->armed_ms; /* so that any request of the machine replaces it */
	finding.stalled = true;
	finding.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_POWER_FAILED;
	finding.why = (char *)(uintptr_t)text; /* only read */
	store_finding(a, once, finding);
}
