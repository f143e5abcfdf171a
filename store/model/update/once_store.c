/* store/model/update/once_store.c: runs the state machine of a one-time boot, and stores the result. Pure. */
#include "store/model/update/once.h"

#include <stdio.h>

Pxe__Verdict once_store(struct apply *a, struct once_outcome *outcome, const Pxe__Once *once)
{
	if (outcome->next != NULL)
		mutate_put(a, RECORD_ONCE, &outcome->next->base);
	else if (outcome->is_removed)
		mutate_remove_same(a, RECORD_ONCE, &once->base);
	if (outcome->verdict != OK) {
		snprintf(a->result->detail, sizeof a->result->detail, "%s", outcome->reason);
		a->result->refusal = (struct model_refusal){.code = outcome->code};
	}
	return outcome->verdict;
}

Pxe__Verdict once_apply(struct apply *a, const Pxe__Once *once, struct once_event *event)
{
	struct once_outcome outcome;

	once_step(once, event, a->now_ms, &outcome);
	return once_store(a, &outcome, once);
}

Pxe__Once *once_after(const struct apply *a, const Pxe__Once *once, const struct once_event *event)
{
	struct once_outcome outcome;

	once_step(once, event, a->now_ms, &outcome);
	return outcome.next != NULL ? outcome.next : msg_copy(&once->base);
}

bool once_notify(struct apply *a, const Pxe__Once *once, const struct once_event *event)
{
	struct once_outcome outcome;

	once_step(once, event, a->now_ms, &outcome);
	const bool is_accepted = outcome.verdict == OK;

	outcome.verdict = OK;
	(void)once_store(a, &outcome, once);
	return is_accepted;
}

bool once_stop(struct apply *a, const Pxe__Once *once, Pxe__OnceStop cause, const char *text)
{
	struct once_event event = model_once_event(a->model, once, ONCE_ON_STOP);

	event.cause = cause;
	event.text = text;
	if (cause == ONCE_STOP(LOCK) || cause == ONCE_STOP(CHANGE))
		event.revision = a->model->revision + 1;
	return once != NULL && once_notify(a, once, &event);
}
