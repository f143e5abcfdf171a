#include "proto/msg/once_phase.h"

#include "store/migrate/old_once.h"

#include <stdint.h>

#define STATE(name) PXE__ONCE_STATE__ONCE_##name

static bool is_converted(const Pxe__Once *once)
{
	return once->phase != ONCE_PHASE(NONE);
}

Pxe__OncePhase once_phase(const Pxe__Once *once)
{
	if (once == NULL)
		return ONCE_PHASE(NONE);
	return is_converted(once) ? once->phase : old_once_phase(once);
}

Pxe__OnceStop once_stop_cause(const Pxe__Once *once)
{
	return is_converted(once) ? once->stop : old_once_read(once).stop;
}

Pxe__Ends once_ends(const Pxe__Once *once)
{
	return is_converted(once) ? once->ends : old_once_read(once).ends;
}

Pxe__OnceTry once_last_try(const Pxe__Once *once)
{
	if (once == NULL)
		return (Pxe__OnceTry)PXE__ONCE_TRY__INIT;
	return once->last_try != NULL ? *once->last_try : old_once_try(once);
}

/* A reply has no try, but its phase is the node's conclusion. If the machine has loaded another installer
 * since, the try is gone from the record too, and only the arming shows whether the profile erased. */
bool once_lacks_result(const Pxe__Once *once)
{
	if (once_phase(once) != ONCE_PHASE(SUCCEEDED) || once->summary != NULL)
		return once_phase(once) == ONCE_PHASE(UNKNOWN);
	const Pxe__OnceTry last = once_last_try(once);
	const bool has_own_try = last.armed_ms != 0 && last.armed_ms == once->armed_ms;

	if (once_ends(once) != PXE__ENDS__ENDS_ADDRESS ||
		(has_own_try && last.end == TRY_END(SUCCESS)))
		return false;
	return once->n_erasures > 0 ||
	       (has_own_try ? last.erases : once->erases) == PXE__ERASES__ERASES_YES;
}

Pxe__OncePhase once_shown_phase(const Pxe__Once *once)
{
	return once_lacks_result(once) ? ONCE_PHASE(UNKNOWN) : once_phase(once);
}

Pxe__OnceState once_state_of_phase(Pxe__OncePhase phase)
{
	return phase == ONCE_PHASE(NONE)        ? STATE(NONE)
	       : phase == ONCE_PHASE(ARMED)     ? STATE(ARMED)
	       : phase <= ONCE_PHASE(ERASING)   ? STATE(CLAIMED)
	       : phase == ONCE_PHASE(SUCCEEDED) ? STATE(DONE)
	       : phase == ONCE_PHASE(UNKNOWN)   ? STATE(UNKNOWN)
						: STATE(FAILED);
}

Pxe__Once once_published(const Pxe__Once *once)
{
	static const Pxe__FirstBoot pending = PXE__FIRST_BOOT__INIT;
	const Pxe__OnceTry last = once_last_try(once);
	Pxe__Once copy = is_converted(once) ? *once : old_once_read(once);

	if (once->first_boot == NULL && once_phase(once) == ONCE_PHASE(SUCCEEDED) &&
		last.reports_first_boot && !last.superseded)
		copy.first_boot = (Pxe__FirstBoot *)(uintptr_t)&pending; /* only read */
	copy.phase = once_shown_phase(once);
	copy.state = once_state_of_phase(copy.phase);
	copy.last_try = NULL;
	return copy;
}
