/* store/migrate/old_once.h: reads the one-time boots of formats 1 to 4, which format 8 may still hold. They
 * have a state, flags and a text instead of a phase and a last try. Pure.
 * The answers decide what the next event stores, so they must not change. */
#ifndef STORE_MIGRATE_OLD_ONCE_H
#define STORE_MIGRATE_OLD_ONCE_H

#include "proto/msg/once_phase.h"

#include <string.h>

#define OLD_ONCE_IN(once, name) ((once)->state == PXE__ONCE_STATE__ONCE_##name)

static inline bool old_once_is(const Pxe__Once *once)
{
	return once != NULL && once->phase == ONCE_PHASE(NONE) && once->last_try == NULL;
}

static inline bool old_once_text_begins(const Pxe__Once *once, const char *prefix)
{
	return strncmp(once->text, prefix, strlen(prefix)) == 0;
}

static inline bool old_once_has_permit(const Pxe__Once *once)
{
	return once->n_erasures > 0 && once->erasures[once->n_erasures - 1]->attempt == once->tries;
}

static inline bool old_once_was_cancelled(const Pxe__Once *once)
{
	return OLD_ONCE_IN(once, DONE) && strcmp(once->text, ONCE_TEXT_CANCELLED) == 0;
}

static inline Pxe__OncePhase old_once_phase(const Pxe__Once *once)
{
	if (OLD_ONCE_IN(once, NONE))
		return ONCE_PHASE(NONE);
	if (OLD_ONCE_IN(once, ARMED))
		return ONCE_PHASE(ARMED);
	if (OLD_ONCE_IN(once, CLAIMED))
		return old_once_has_permit(once) ? ONCE_PHASE(ERASING)
		       : once->started           ? ONCE_PHASE(RUNNING)
						 : ONCE_PHASE(LOADING);
	if (old_once_was_cancelled(once) ||
		(once->withdrawn && old_once_text_begins(once, ONCE_TEXT_DISARMED)))
		return ONCE_PHASE(CANCELLED);
	/* Any other withdrawn record has only a serial, or the result of another host or machine. */
	if (once->withdrawn)
		return ONCE_PHASE(NOT_ARMED);
	return OLD_ONCE_IN(once, DONE) ? ONCE_PHASE(SUCCEEDED) : ONCE_PHASE(FAILED);
}

/* A shallow copy of a record without a phase, with its `phase`, `stop`, `ends` and `text`. */
static inline Pxe__Once old_once_read(const Pxe__Once *once)
{
	static char inherited[] =
		ONCE_TEXT_NOT_ARMED "the earlier result belongs to another host or machine";
	Pxe__Once copy = *once;

	copy.phase = old_once_phase(once);
	if (copy.phase >= ONCE_PHASE(CANCELLED))
		copy.stop = once->serial_only              ? ONCE_STOP(RECOVERY)
			    : old_once_was_cancelled(once) ? ONCE_STOP(CANCEL)
							   : ONCE_STOP(CHANGE);
	copy.ends = once->installation ? PXE__ENDS__ENDS_REPORT
		    : once->inspection ? PXE__ENDS__ENDS_INVENTORY
				       : PXE__ENDS__ENDS_ADDRESS;
	if (copy.phase == ONCE_PHASE(NOT_ARMED) && !old_once_text_begins(once, ONCE_TEXT_NOT_ARMED))
		copy.text = inherited;
	return copy;
}

/* The last try of a record that stores none. Whether its installer asks for a permit remains unknown. */
static inline Pxe__OnceTry old_once_try(const Pxe__Once *once)
{
	Pxe__OnceTry last = PXE__ONCE_TRY__INIT;

	if (!once->may_run && !OLD_ONCE_IN(once, CLAIMED))
		return last;
	last.profile = once->profile;
	/* No arming has the time 1, so no token names the try of an unknown arming. */
	if (once->tries == 0 || (once->inherits_installer && !OLD_ONCE_IN(once, CLAIMED))) {
		last.armed_ms = 1;
		last.superseded = true;
		last.erases = once->inherits_installer ? PXE__ERASES__ERASES_YES : last.erases;
		return last;
	}
	last.armed_ms = once->armed_ms;
	last.number = once->tries;
	last.claimed_ms = once->claimed_ms;
	last.superseded = once_is_withdrawn(once) && !old_once_was_cancelled(once);
	last.has_permit = old_once_has_permit(once);
	if (once->reported)
		last.end = OLD_ONCE_IN(once, DONE) ? TRY_END(SUCCESS) : TRY_END(FAILURE);
	return last;
}

/* Gives a draft of the record and of its last try the facts that the transitions need. `erases` says
 * whether its profile erases now. */
static inline void old_once_convert(Pxe__Once *once, Pxe__OnceTry *last, bool erases)
{
	*once = old_once_read(once);
	once->state = once_state_of_phase(once->phase);
	once->erases = erases ? PXE__ERASES__ERASES_YES : PXE__ERASES__ERASES_UNKNOWN;
	if (last->erases == PXE__ERASES__ERASES_UNKNOWN)
		last->erases = once->erases;
}

#endif
