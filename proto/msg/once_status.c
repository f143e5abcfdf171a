#include "proto/msg/once_status.h"

static bool is_stalled(const Pxe__Once *once)
{
	return once->finding != NULL && once->finding->stalled;
}

/* Has its rollout disarmed it as a failure, or after it may have lost its disk? */
static bool is_given_up(const Pxe__Once *once)
{
	const Pxe__OnceStop stop = once_stop_cause(once);
	const bool is_touched = once->n_erasures > 0 ||
				(once->tries > 0 && once->last_try != NULL &&
					once->last_try->asks_permit != PXE__TOGGLE__TOGGLE_YES);

	return stop == ONCE_STOP(GIVEN_UP) || (stop == ONCE_STOP(ROLLOUT) && is_touched);
}

Pxe__OnceStatus once_status(const Pxe__Once *once)
{
	const Pxe__OncePhase phase = once_phase(once);

	if (once == NULL || phase == ONCE_PHASE(NONE))
		return ONCE_STATUS(NONE);
	if (once->summary != NULL)
		return once->summary->status;
	if (once_is_open(once) && is_stalled(once))
		return ONCE_STATUS(STALLED);
	if (once_is_open(once))
		return phase == ONCE_PHASE(ARMED) ? ONCE_STATUS(ARMED) : ONCE_STATUS(RUNNING);
	if (once_is_withdrawn(once))
		return is_given_up(once) ? ONCE_STATUS(FAILED) : ONCE_STATUS(WITHDRAWN);
	if (phase == ONCE_PHASE(FAILED) || once_first_boot_failed(once))
		return ONCE_STATUS(FAILED);
	if (once_lacks_result(once))
		return ONCE_STATUS(UNKNOWN);
	if (once_awaits_system(once))
		return is_stalled(once) ? ONCE_STATUS(FAILED) : ONCE_STATUS(RESTARTING);
	return ONCE_STATUS(SUCCEEDED);
}

Pxe__NextBoot once_status_next_boot(
	const char *host, const Pxe__Once *once, const Pxe__Rollout *rollout)
{
	Pxe__NextBoot next = PXE__NEXT_BOOT__INIT;

	next.host = (char *)(uintptr_t)host; /* only read */
	next.waits_in_rollout = rollout != NULL ? rollout->number : 0;
	if (once != NULL && once_is_open(once)) {
		next.status = once_status(once);
		next.profile = once->profile;
		next.erases = once->erases;
	} else if (rollout != NULL) {
		next.status = ONCE_STATUS(WAITING);
		next.profile = rollout->options->profile;
		next.erases =
			rollout->erases ? PXE__ERASES__ERASES_YES : PXE__ERASES__ERASES_UNKNOWN;
	}
	return next;
}

const char *once_status_name(Pxe__OnceStatus status)
{
	static const char *const names[ONCE_STATUSES] = {"none", "armed", "running", "stalled",
		"restarting", "succeeded", "failed", "withdrawn", "waiting", "unknown"};

	return (unsigned)status < ONCE_STATUSES ? names[status] : "unknown";
}
