/* Requests whose time has come: they have waited for the quorum or somebody's word, for their
 * answer to be due, or for another node to take its turn. */
#include "node/dhcp4/dhcp4_step.h"

static bool answer_delayed(
	struct dhcp4_engine *engine, const struct dhcp4_view *view, struct dhcp4_effects *effects)
{
	struct dhcp4_hold *delayed = &engine->delayed;
	for (struct dhcp4_held *held = dhcp4_hold_oldest(delayed); held != NULL;
		held = dhcp4_hold_newer(delayed, held)) {
		if (view->boot_ms < held->due_ms)
			continue;
		struct dhcp4_step step = {
			.engine = engine, .view = view, .delayed = true, .effects = effects};
		dhcp4_hold_remove(delayed, held);
		if (dhcp4_step_resume(&step, held))
			dhcp4_lease_answer(&step);
		return true;
	}
	return false;
}

void dhcp4_due_again(struct dhcp4_step *step, const struct dhcp4_held *held)
{
	uint64_t give_up_ms = held->give_up_ms;
	if (give_up_ms == 0)
		give_up_ms = held->added_ms + DHCP4_WAIT_MS;
	if (step->view->boot_ms >= give_up_ms) {
		dhcp4_step_drop(step, DHCP4_COUNT_DROP_NO_QUORUM);
		return;
	}
	if (!dhcp4_step_resume(step, held))
		return;
	step->give_up_ms = give_up_ms;
	if (step->view->isolated)
		dhcp4_lease_answer(step);
	else
		dhcp4_wait_hold(step, step->view->boot_ms + DHCP4_RETRY_MS);
}

static void answer(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	struct dhcp4_hold *table, struct dhcp4_held *held, struct dhcp4_effects *effects)
{
	struct dhcp4_step step = {.engine = engine, .view = view, .effects = effects};
	if (held->purpose == DHCP4_PURPOSE_WORD) {
		step.is_confirmed = view->word_ms > held->heard_ms;
		step.has_waited = true;
		step.delayed = true; /* a reply delay comes before this wait */
	}
	dhcp4_hold_remove(table, held);
	if (dhcp4_step_resume(&step, held))
		dhcp4_lease_answer(&step);
}

static bool is_due(const struct dhcp4_view *view, const struct dhcp4_held *held)
{
	bool has_word = held->purpose == DHCP4_PURPOSE_WORD && view->word_ms > held->heard_ms;
	return has_word || view->boot_ms >= held->due_ms;
}

/* Nobody knows when the log will tell of a proposal that was under way when the quorum went. */
static struct dhcp4_held *find_stranded(struct dhcp4_engine *engine)
{
	struct dhcp4_hold *pending = &engine->pending;
	struct dhcp4_held *held = dhcp4_hold_oldest(pending);
	while (held != NULL && held->purpose == DHCP4_PURPOSE_JOURNAL)
		held = dhcp4_hold_newer(pending, held);
	return held;
}

static bool answer_waiting(
	struct dhcp4_engine *engine, const struct dhcp4_view *view, struct dhcp4_effects *effects)
{
	struct dhcp4_hold *waiting = &engine->waiting;
	struct dhcp4_held *next, *stranded = view->isolated ? find_stranded(engine) : NULL;
	if (stranded != NULL) {
		answer(engine, view, &engine->pending, stranded, effects);
		return true;
	}
	bool is_clear = view->has_quorum || view->isolated;
	for (struct dhcp4_held *held = dhcp4_hold_oldest(waiting); held != NULL; held = next) {
		next = dhcp4_hold_newer(waiting, held);
		if (is_clear && is_due(view, held)) {
			answer(engine, view, waiting, held, effects);
			return true;
		}
		if (view->boot_ms >= held->give_up_ms) {
			dhcp4_step_count(engine, DHCP4_COUNT_DROP_NO_QUORUM);
			dhcp4_hold_remove(waiting, held);
		}
	}
	return false;
}

/* Where this sweep of the deferred requests goes on. */
static struct dhcp4_held *sweep_at(struct dhcp4_engine *engine)
{
	uint64_t ticket = engine->sweep_ticket;
	engine->sweep_ticket = 0;
	return ticket != 0 ? dhcp4_hold_of_ticket(&engine->deferred, ticket)
			   : dhcp4_hold_oldest(&engine->deferred);
}

bool dhcp4_engine_tick(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	struct dhcp4_effects *ret_effects)
{
	dhcp4_step_clear_effects(ret_effects);
	if (answer_waiting(engine, view, ret_effects) ||
		dhcp4_heard_tick(engine, view, ret_effects) ||
		answer_delayed(engine, view, ret_effects) ||
		dhcp4_propose_again(engine, view, ret_effects))
		return true;
	struct dhcp4_hold *deferred = &engine->deferred;
	struct dhcp4_held *held = sweep_at(engine);
	while (held != NULL && view->boot_ms - held->added_ms >= DHCP4_TURN_MS) {
		struct dhcp4_held *next = dhcp4_hold_newer(deferred, held);
		bool due = view->boot_ms >= held->due_ms;
		bool ours = due && dhcp4_answer_rank(view, held->client, held->client_bytes,
					   held->first) == 0;
		if (ours) {
			struct dhcp4_step step = {
				.engine = engine, .view = view, .effects = ret_effects};
			dhcp4_hold_remove(deferred, held);
			engine->sweep_ticket = next != NULL ? dhcp4_hold_ticket(deferred, next) : 0;
			if (!view->isolated)
				dhcp4_step_count(engine, DHCP4_COUNT_TAKEN_OVER);
			if (dhcp4_step_resume(&step, held))
				dhcp4_lease_answer(&step);
			return true;
		}
		if (view->boot_ms - held->added_ms >= DHCP4_WATCH_MS) {
			dhcp4_step_count(engine, DHCP4_COUNT_DROP_NOT_OURS);
			dhcp4_hold_remove(deferred, held);
		}
		held = next;
	}
	return false;
}
