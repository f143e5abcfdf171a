#include "store/compat/model/once/once_level7.h"

#include "store/model/state/internal.h"

static void refuse_restart(struct once_draft *d)
{
	d->last.end = TRY_END(RESTART);
	once_draft_refuse_claim(d);
}

static void begin_try_by_answers(struct once_draft *d)
{
	once_draft_load_try(d);
	d->last.by_answers = true;
}

static void serve_and_end(struct once_draft *d)
{
	begin_try_by_answers(d);
	d->last.runs_until_ms = internal_after(d->now_ms, ONCE_TIME_LIMIT_MS);
	once_draft_end(d,
		"its answers were fetched without a network boot, and no report will follow: "
		"check whether the machine is being installed, or arm it again");
}

const struct once_row *once_level7_row(const struct once_draft *d)
{
	static const struct once_row refuse = {.to = ONCE_PHASE(FAILED), .act = refuse_restart};
	static const struct once_row end = {.to = ONCE_PHASE(FAILED), .act = serve_and_end};
	static const struct once_row run = {.to = ONCE_PHASE(RUNNING), .act = begin_try_by_answers};

	if (d->event->kind != ONCE_ON_ANSWERS || d->event->level >= STATE_LEVEL_UNCOUNTED_ANSWERS ||
		!once_draft_may_be_medium(d))
		return NULL;
	if (once_is_under_way(d->old) && !once_applies(d->old, d->event->claim->boot, d->now_ms))
		return &refuse;
	return d->event->load.ends == PXE__ENDS__ENDS_ADDRESS ? &end : &run;
}
