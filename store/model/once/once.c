#include "store/model/once/once.h"

#include "proto/msg/msg_copy.h"
#include "store/migrate/old_once.h"
#include "store/model/once/once_table.h"

#include <assert.h>

/* Released clients read the state and these flags. */
static void derive(struct once_draft *d)
{
	Pxe__Once *once = &d->once;
	const bool has_try = d->last.armed_ms != 0;
	const bool is_own = has_try && d->last.armed_ms == once->armed_ms;

	once->last_try = has_try ? &d->last : NULL;
	once->state = once_state_of_phase(once->phase);
	once->installation = once->ends == PXE__ENDS__ENDS_REPORT &&
			     !(once_is_withdrawn(once) && once->stop == ONCE_STOP(CANCEL));
	once->inspection = once->ends == PXE__ENDS__ENDS_INVENTORY && once->tries > 0;
	if (once_is_open(once))
		once->started = once->phase > ONCE_PHASE(LOADING);
	if (has_try)
		once->reported =
			once->installation && !once_is_open(once) && !d->last.superseded &&
			(d->last.end == TRY_END(SUCCESS) || d->last.end == TRY_END(FAILURE));
	once->may_run = has_try && !once_is_under_way(once);
	once->withdrawn = once_is_withdrawn(once);
	once->serial_only = once_has_only_serial(once);
	once->inherits_installer = has_try && !is_own && once_has_installer(once, false);
	/* A rollout needs the target of an attempt that has failed, or that it has stopped, for the next one. */
	const bool may_be_repeated = once->phase == ONCE_PHASE(FAILED) ||
				     once->stop == ONCE_STOP(ROLLOUT) ||
				     once->stop == ONCE_STOP(GIVEN_UP);

	if (!once_is_open(once) && !once_may_erase_late(once, d->now_ms) &&
		(once->rollout == 0 || !may_be_repeated))
		once->target = NULL;
}

/* Progress alone proves nothing: the system on the machine's disk requests an address too. */
static bool has_proceeded(const struct once_draft *d)
{
	const enum once_event_kind kind = d->event->kind;

	return d->once.tries != d->old->tries || d->once.n_erasures != d->old->n_erasures ||
	       (d->once.ended_ms != d->old->ended_ms &&
		       (d->once.phase == ONCE_PHASE(SUCCEEDED) || kind == ONCE_ON_FAILURE));
}

/* An installer outlives a stop and a new arming. A failed boot has none, unless a recovery has failed it. */
static void note_running_installer(struct once_draft *d)
{
	if (once_is_under_way(d->old) && !once_is_under_way(&d->once) &&
		d->last.end == TRY_END(NONE) &&
		(d->once.phase != ONCE_PHASE(FAILED) || d->once.stop == ONCE_STOP(RECOVERY)))
		d->last.runs_until_ms = once_runs_until_ms(d->old);
}

static const struct once_row *find_row(const struct once_draft *d)
{
	for (const struct once_row *row = once_table; row < once_table + once_table_count; row++)
		if (row->event == d->event->kind && (row->from & (1u << d->once.phase)) != 0 &&
			(row->guard == NULL || row->guard(d)))
			return row;
	return NULL;
}

static bool step(struct once_draft *d)
{
	d->last = once_last_try(d->old);
	if (old_once_is(d->old))
		old_once_convert(&d->once, &d->last, d->event->erases);
	const struct once_row *row = find_row(d);
	const Pxe__OncePhase phase = d->once.phase;

	if (row == NULL) {
		once_draft_refuse(d, PXE__VERDICT__VERDICT_NOT_FOUND,
			"host %s has no one-time boot in progress", d->once.host);
		return false;
	}
	d->outcome->row = row;
	if (row->act != NULL)
		row->act(d);
	d->once.phase = row->to == ONCE_SAME_PHASE ? phase : (Pxe__OncePhase)row->to;
	if (d->old != NULL && has_proceeded(d))
		d->once.finding = NULL;
	note_running_installer(d);
	derive(d);
	return true;
}

void once_step(const Pxe__Once *once, const struct once_event *event, uint64_t now_ms,
	struct once_outcome *ret_outcome)
{
	struct once_draft d = {
		once, event, now_ms, ret_outcome, PXE__ONCE__INIT, .last = PXE__ONCE_TRY__INIT};

	assert(once != NULL || event->kind == ONCE_ON_ARM || event->kind == ONCE_ON_SERIAL);
	*ret_outcome = (struct once_outcome){.verdict = PXE__VERDICT__VERDICT_OK};
	if (once != NULL)
		d.once = *once;
	if (step(&d) && !ret_outcome->is_removed &&
		(once == NULL || !msg_equal(&once->base, &d.once.base)))
		ret_outcome->next = msg_copy(&d.once.base);
}
