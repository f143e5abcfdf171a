/* proto/msg/once_phase.h: reads the record of a one-time boot. Pure.
 *
 * A record stores its phase and its last try. The state and the flags are derived from those, and only
 * store/model/once/ and store/migrate/ read them; tests/checks/rooms.py checks that.
 *
 * `once` may be NULL in every function that returns a phase or a bool. */
#ifndef PROTO_MSG_ONCE_PHASE_H
#define PROTO_MSG_ONCE_PHASE_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define ONCE_PHASE(name)   PXE__ONCE_PHASE__PHASE_##name
#define ONCE_STOP(name)    PXE__ONCE_STOP__ONCE_STOP_##name
#define SERIAL_USE(name)   PXE__SERIAL_USE__SERIAL_##name
#define TRY_END(name)      PXE__ONCE_TRY_END__TRY_END_##name
#define FIRST_BOOT(name)   PXE__FIRST_BOOT_STATE__FIRST_BOOT_##name
#define ONCE_PHASES        (ONCE_PHASE(UNKNOWN) + 1)
#define ONCE_DEFAULT_TRIES 3 /* of a profile that starts a system */

/* Once.text of a cancelled boot, and how it begins for one that was disarmed or not armed. */
#define ONCE_TEXT_CANCELLED "cancelled"
#define ONCE_TEXT_DISARMED  "disarmed: "
#define ONCE_TEXT_NOT_ARMED "not armed: "

/* An unused arming is reported after this time. */
#define ONCE_FORGOTTEN_MS (UINT64_C(24) * 3600 * 1000)

Pxe__OncePhase once_phase(const Pxe__Once *once);
Pxe__OnceStop once_stop_cause(const Pxe__Once *once);
Pxe__Ends once_ends(const Pxe__Once *once);
/* What the machine may still be running; armed_ms is 0 if nothing. The result borrows from `once`. */
Pxe__OnceTry once_last_try(const Pxe__Once *once);

/* Is it loading, running or erasing? */
static inline bool once_is_under_way(const Pxe__Once *once)
{
	const Pxe__OncePhase phase = once_phase(once);

	return phase >= ONCE_PHASE(LOADING) && phase <= ONCE_PHASE(ERASING);
}

/* Is it armed or under way? */
static inline bool once_is_open(const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(ARMED) || once_is_under_way(once);
}

/* Is it armed for an erasure that its machine has not started? */
static inline bool once_is_unused(const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(ARMED) && once->tries == 0 &&
	       once->erases == PXE__ERASES__ERASES_YES;
}

/* Has it ended without a result of its own? */
static inline bool once_is_withdrawn(const Pxe__Once *once)
{
	const Pxe__OncePhase phase = once_phase(once);

	return phase == ONCE_PHASE(CANCELLED) || phase == ONCE_PHASE(NOT_ARMED);
}

static inline bool once_is_installation(const Pxe__Once *once)
{
	return once != NULL && once_ends(once) == PXE__ENDS__ENDS_REPORT;
}

/* Does it hold nothing but a serial that was recorded without arming? */
static inline bool once_has_only_serial(const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(NOT_ARMED) &&
	       once_stop_cause(once) == ONCE_STOP(RECOVERY);
}

/* Does its rollout wait for the installed system, now or after the installation? */
static inline bool once_wants_system(const Pxe__Once *once)
{
	return once->awaits_system;
}

/* Has the installation succeeded, and does its rollout wait for the installed system? */
static inline bool once_awaits_system(const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(SUCCEEDED) && once->awaits_system;
}

/* Has the installed system reported a failure? The installation itself has succeeded even then. */
static inline bool once_first_boot_failed(const Pxe__Once *once)
{
	return once != NULL && once->first_boot != NULL &&
	       once->first_boot->state == FIRST_BOOT(FAILED);
}

/* Should this try request a permit, for certain or by the text of its answers? This may refuse a success
 * or disarm a host, but never shows that a disk is safe. */
static inline bool once_try_expects_permit(Pxe__OnceTry last)
{
	return last.asks_permit == PXE__TOGGLE__TOGGLE_YES || last.expects_permit;
}

/* Has the machine only fetched the answers? An installer may have done so, or the old system. */
static inline bool once_try_is_uncounted(Pxe__OnceTry last)
{
	return last.by_answers && last.number == 0;
}

/* Is it armed, and may an installer from another medium report its result? */
static inline bool once_awaits_medium(const Pxe__Once *once)
{
	const Pxe__OnceTry last = once_last_try(once);

	return once_phase(once) == ONCE_PHASE(ARMED) && once_try_is_uncounted(last) &&
	       !last.superseded && last.end == TRY_END(NONE);
}

/* Has an erasing profile ended its boot without a report of success? The record stores PHASE_SUCCEEDED,
 * because the cluster treats the machine as after a success, but nobody may be told so. */
bool once_lacks_result(const Pxe__Once *once);
/* The phase as every interface shows it: PHASE_UNKNOWN if once_lacks_result(). */
Pxe__OncePhase once_shown_phase(const Pxe__Once *once);

/* The value of Once.state in this phase. */
Pxe__OnceState once_state_of_phase(Pxe__OncePhase phase);

/* A shallow copy as replies show it: with `phase`, `stop` and `ends`, and with the state ONCE_DONE only
 * for a success. It has no `last_try`, which is not part of any interface, but shows a pending first
 * boot. */
Pxe__Once once_published(const Pxe__Once *once);

#endif
