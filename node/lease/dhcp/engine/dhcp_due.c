/* Requests whose time has come: they have waited for the quorum or somebody's word, for their
 * answer to be due, or for another node to take its turn. */
#include "node/lease/dhcp/engine/dhcp_step.h"

static bool answer_delayed(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *effects)
{
	struct dhcp_hold *delayed = &engine->delayed;
	for (struct dhcp_held *held = dhcp_hold_oldest(delayed); held != NULL;
		held = dhcp_hold_newer(delayed, held)) {
		if (view->boot_ms < held->due_ms)
			continue;
		struct dhcp_step step = {
			.engine = engine, .view = view, .delayed = true, .effects = effects};
		dhcp_hold_remove(delayed, held);
		if (dhcp_step_resume(&step, held))
			dhcp_lease_answer(&step);
		return true;
	}
	return false;
}

void dhcp_due_again(struct dhcp_step *step, const struct dhcp_held *held)
{
	uint64_t give_up_ms = held->give_up_ms;
	if (give_up_ms == 0)
		give_up_ms = held->added_ms + DHCP_WAIT_MS;
	if (step->view->boot_ms >= give_up_ms) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_NO_QUORUM);
		return;
	}
	if (!dhcp_step_resume(step, held))
		return;
	step->give_up_ms = give_up_ms;
	if (step->view->isolated)
		dhcp_lease_answer(step);
	else
		dhcp_wait_hold(step, step->view->boot_ms + DHCP_RETRY_MS);
}

static bool needs_confirmed_state(const struct dhcp_held *held)
{
	return held->purpose == DHCP_PURPOSE_WORD || held->purpose == DHCP_PURPOSE_LEASE;
}

static void answer(struct dhcp_engine *engine, const struct dhcp_view *view,
	struct dhcp_hold *table, struct dhcp_held *held, struct dhcp_effects *effects)
{
	struct dhcp_step step = {.engine = engine, .view = view, .effects = effects};
	if (needs_confirmed_state(held)) {
		step.is_confirmed = view->word_ms > held->heard_ms;
		step.has_waited = true;
		step.delayed = true; /* a reply delay comes before this wait */
	}
	dhcp_hold_remove(table, held);
	if (!dhcp_step_resume(&step, held))
		return;
	if (held->purpose == DHCP_PURPOSE_COMMIT) {
		step.was_proposed = step.delayed = true;
		step.rounds = held->rounds;
		dhcp_decided_offer(&step, held->wanted_ip);
	} else {
		dhcp_lease_answer(&step);
	}
}

static bool is_due(const struct dhcp_view *view, const struct dhcp_held *held)
{
	bool has_word = (needs_confirmed_state(held) || held->purpose == DHCP_PURPOSE_COMMIT) &&
			view->word_ms > held->heard_ms;
	bool has_peers = held->purpose == DHCP_PURPOSE_PEERS && view->has_quorum;
	return has_word || has_peers || view->boot_ms >= held->due_ms;
}

/* Nobody knows when the log will tell of a proposal that was under way when the quorum went. */
static struct dhcp_held *find_stranded(struct dhcp_engine *engine)
{
	struct dhcp_hold *pending = &engine->pending;
	struct dhcp_held *held = dhcp_hold_oldest(pending);
	while (held != NULL && held->purpose == DHCP_PURPOSE_JOURNAL)
		held = dhcp_hold_newer(pending, held);
	return held;
}

bool dhcp_engine_answer_waiting(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *effects)
{
	dhcp_step_clear_effects(effects);
	struct dhcp_hold *waiting = &engine->waiting;
	struct dhcp_held *next, *stranded = view->isolated ? find_stranded(engine) : NULL;
	if (stranded != NULL) {
		answer(engine, view, &engine->pending, stranded, effects);
		return true;
	}
	bool is_clear = view->has_quorum || view->isolated;
	for (struct dhcp_held *held = dhcp_hold_oldest(waiting); held != NULL; held = next) {
		next = dhcp_hold_newer(waiting, held);
		if (is_clear && is_due(view, held)) {
			answer(engine, view, waiting, held, effects);
			return true;
		}
		if (view->boot_ms >= held->give_up_ms) {
			dhcp_step_count_in(engine, held->is6, DHCP_COUNT_DROP_NO_QUORUM);
			dhcp_hold_remove(waiting, held);
		}
	}
	return false;
}

/* Where this sweep of the deferred requests goes on. */
static struct dhcp_held *sweep_at(struct dhcp_engine *engine)
{
	uint64_t ticket = engine->sweep_ticket;
	engine->sweep_ticket = 0;
	return ticket != 0 ? dhcp_hold_of_ticket(&engine->deferred, ticket)
			   : dhcp_hold_oldest(&engine->deferred);
}

bool dhcp_engine_tick(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *ret_effects)
{
	if (dhcp_engine_answer_waiting(engine, view, ret_effects) ||
		dhcp_heard_tick(engine, view, ret_effects) ||
		answer_delayed(engine, view, ret_effects) ||
		dhcp_propose_again(engine, view, ret_effects))
		return true;
	struct dhcp_hold *deferred = &engine->deferred;
	struct dhcp_held *held = sweep_at(engine);
	while (held != NULL && view->boot_ms - held->added_ms >= DHCP_TURN_MS) {
		struct dhcp_held *next = dhcp_hold_newer(deferred, held);
		bool due = view->boot_ms >= held->due_ms;
		bool ours = due && dhcp_answer_rank(view, held->input.interface, held->is6,
					   held->client, held->client_bytes, held->first) == 0;
		if (ours) {
			struct dhcp_step step = {
				.engine = engine, .view = view, .effects = ret_effects};
			dhcp_hold_remove(deferred, held);
			engine->sweep_ticket = next != NULL ? dhcp_hold_ticket(deferred, next) : 0;
			if (!view->isolated)
				dhcp_step_count_in(engine, held->is6, DHCP_COUNT_TAKEN_OVER);
			if (dhcp_step_resume(&step, held))
				dhcp_lease_answer(&step);
			return true;
		}
		if (view->boot_ms - held->added_ms >= DHCP_WATCH_MS) {
			dhcp_step_count_in(engine, held->is6, DHCP_COUNT_DROP_NOT_OURS);
			dhcp_hold_remove(deferred, held);
		}
		held = next;
	}
	return false;
}
