/* These transitions are frozen: logs of feature levels 1 to 4 must replay to the same bytes, and a
 * cluster runs them until its upgrade is finished. They keep the state in flags, and match results by
 * time. */
#include "store/compat/model/once/once_level4.h"

#include "proto/wording/event_text.h"
#include "store/model/state/internal.h"
#include "store/model/state_level.h"

/* ---- arming */

/* ---- claims and permits */

/* ---- reports */

/* ---- stops */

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
