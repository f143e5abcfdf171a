/* The way of a packet: is it a request for this cluster, is it our turn, and what waits for whom.
 * What the answer is stands in dhcp4_lease.c. */
#include "node/dhcp4/dhcp4_engine.h"

#include "node/dhcp4/dhcp4_step.h"
#include "proto/base/mem.h"
#include <assert.h>
#include <stdlib.h>

struct dhcp4_engine *dhcp4_engine_new(void)
{
	struct dhcp4_engine *engine = mem_calloc(1, sizeof *engine);
	dhcp4_hold_init(&engine->pending, DHCP4_PENDING_MAX);
	dhcp4_hold_init(&engine->deferred, DHCP4_DEFERRED_MAX);
	dhcp4_hold_init(&engine->waiting, DHCP4_WAITING_MAX);
	dhcp4_hold_init(&engine->delayed, DHCP4_DELAYED_MAX);
	dhcp4_hold_init(&engine->probing, DHCP4_PROBING_MAX);
	return engine;
}

void dhcp4_engine_free(struct dhcp4_engine *engine)
{
	if (engine == NULL)
		return;
	dhcp4_hold_fini(&engine->pending);
	dhcp4_hold_fini(&engine->deferred);
	dhcp4_hold_fini(&engine->waiting);
	dhcp4_hold_fini(&engine->probing);
	dhcp4_hold_fini(&engine->delayed);
	free(engine);
}

uint64_t dhcp4_engine_counter(const struct dhcp4_engine *engine, enum dhcp4_count count)
{
	assert((unsigned)count < DHCP4_COUNT_COUNT);
	return engine->counter[count];
}

uint64_t dhcp4_engine_oldest_state_ms(const struct dhcp4_engine *engine)
{
	return dhcp4_acked_oldest_ms(&engine->acked);
}

static bool is_malformed(enum dhcp4_count count)
{
	return count >= DHCP4_COUNT_MALFORMED_FIRST && count <= DHCP4_COUNT_MALFORMED_SIZE;
}

static void count_received(struct dhcp4_engine *engine, enum dhcp4_count parsed)
{
	if (is_malformed(parsed))
		dhcp4_step_count(engine, DHCP4_COUNT_MALFORMED);
	if (parsed != DHCP4_COUNT_NONE)
		dhcp4_step_count(engine, parsed);
	if (parsed == DHCP4_COUNT_DROP_REPLY || parsed == DHCP4_COUNT_DROP_TYPE)
		return;
	enum dhcp4_count type = dhcp4_count_of_type(engine->request.message.type);
	if (type != DHCP4_COUNT_NONE)
		dhcp4_step_count(engine, type);
	if (parsed == DHCP4_COUNT_NONE && dhcp4_request_is_odd(&engine->request))
		dhcp4_step_count(engine, DHCP4_COUNT_ODD_OPTION);
	if (parsed == DHCP4_COUNT_NONE && engine->request.stage == DHCP4_STAGE_BOOTP)
		dhcp4_step_count(engine, DHCP4_COUNT_BOOTP);
}

/* What was sent to us alone, and what only we know of, is ours; what everyone heard goes by rank,
 * unless the client asks again. A RELEASE is never taken over later: the client may have been given
 * the lease again by then, and a release that is lost costs nobody anything [R9]. Without the
 * quorum there is one more turn to wait, for a node that has it and hears the client, too. */
static bool is_our_turn(struct dhcp4_step *step, uint64_t first, unsigned *ret_rank)
{
	const struct dhcp4_request *request = step->request;
	*ret_rank = dhcp4_answer_rank(step->view, request->client, request->client_bytes, first);
	bool repeat = dhcp4_answer_is_repeat(&step->engine->repeats, request, step->view->boot_ms);
	step->is_repeat = repeat;
	if (request->unicast || dhcp4_reserve_knows(step, request->wanted_ip) ||
		(request->stage == DHCP4_STAGE_DISCOVER && dhcp4_reserve_leases(step)))
		return true;
	if (step->view->isolated)
		++*ret_rank;
	if (*ret_rank == 0)
		return true;
	/* One that waits for long may be heard by us alone (FIELD 28). */
	bool long_waits = request->message.header.secs >= DHCP4_LONG_WAIT_S;
	if (repeat || long_waits)
		dhcp4_step_count(step->engine, DHCP4_COUNT_REPEATED);
	return repeat || long_waits;
}

static void defer(struct dhcp4_step *step, uint64_t first, unsigned rank)
{
	struct dhcp4_hold *deferred = &step->engine->deferred;
	if (deferred->count == deferred->capacity) {
		dhcp4_hold_remove(deferred, dhcp4_hold_oldest(deferred));
		dhcp4_step_count(step->engine, DHCP4_COUNT_DROP_DEFERRED_FULL);
	}
	struct dhcp4_held *held = dhcp4_hold_add(
		deferred, step->input, step->request, DHCP4_PURPOSE_TURN, step->view);
	assert(held != NULL);
	held->due_ms = step->view->boot_ms + (uint64_t)rank * DHCP4_TURN_MS;
	held->first = first;
	dhcp4_step_count(step->engine, DHCP4_COUNT_DEFERRED);
}

void dhcp4_engine_on_packet(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	const struct dhcp4_input *input, struct dhcp4_effects *ret_effects)
{
	assert(engine != NULL && view != NULL && view->model != NULL);
	assert(input->packet != NULL || input->packet_bytes == 0);
	dhcp4_step_clear_effects(ret_effects);
	enum dhcp4_count count = dhcp4_step_read(engine, view, input);
	count_received(engine, count);
	if (count != DHCP4_COUNT_NONE)
		return;
	struct dhcp4_step step = {
		.engine = engine,
		.view = view,
		.input = input,
		.request = &engine->request,
		.arrival_ms = view->now_ms,
		.effects = ret_effects,
	};
	count = dhcp4_step_resolve(&step);
	dhcp4_proxy_observe(&step); /* also of hosts that are ignored */
	if (count != DHCP4_COUNT_NONE) {
		dhcp4_step_drop(&step, count);
		return;
	}
	dhcp4_declined_note(&step);
	dhcp4_reserve_note(&step);
	unsigned rank;
	uint64_t first =
		dhcp4_lease_is_for_log(&step) ? view->leader : dhcp4_suggest_responder(&step);
	bool ours = is_our_turn(&step, first, &rank);
	struct dhcp4_held *earlier =
		dhcp4_hold_find(&engine->deferred, step.request, DHCP4_PURPOSE_TURN);
	if (earlier != NULL)
		dhcp4_hold_remove(&engine->deferred, earlier);
	if (ours)
		dhcp4_lease_answer(&step);
	else if (step.request->stage == DHCP4_STAGE_RELEASE)
		dhcp4_step_drop(&step, DHCP4_COUNT_DROP_NOT_OURS);
	else
		defer(&step, first, rank);
}

static const enum dhcp4_count count_of_outcome[] = {
	[DHCP4_OUTCOME_APPLIED] = DHCP4_COUNT_NONE,
	[DHCP4_OUTCOME_NO_QUORUM] = DHCP4_COUNT_DROP_NO_QUORUM,
	[DHCP4_OUTCOME_BUSY] = DHCP4_COUNT_DROP_BUSY,
	[DHCP4_OUTCOME_UNKNOWN] = DHCP4_COUNT_DROP_OUTCOME,
};

/* The proposal will not be applied, or nobody can tell, for want of a leader. */
static bool is_out_of_reach(const struct dhcp4_view *view, enum dhcp4_outcome outcome)
{
	if (view == NULL || outcome == DHCP4_OUTCOME_APPLIED)
		return false;
	return outcome == DHCP4_OUTCOME_NO_QUORUM || !view->has_quorum;
}

void dhcp4_engine_on_outcome(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	uint64_t ticket, enum dhcp4_outcome outcome, const struct model_result *result,
	struct dhcp4_effects *ret_effects)
{
	assert(outcome != DHCP4_OUTCOME_APPLIED || (result != NULL && view != NULL));
	dhcp4_step_clear_effects(ret_effects);
	struct dhcp4_held *held = dhcp4_hold_of_ticket(&engine->pending, ticket);
	enum dhcp4_count count = count_of_outcome[outcome];
	struct dhcp4_step step = {
		.engine = engine, .view = view, .was_proposed = true, .effects = ret_effects};
	if (held == NULL) {
		count = DHCP4_COUNT_DROP_LATE;
	} else if (is_out_of_reach(view, outcome)) {
		dhcp4_hold_remove(&engine->pending, held);
		dhcp4_due_again(&step, held);
		return;
	}
	if (count == DHCP4_COUNT_NONE && dhcp4_step_resume(&step, held)) {
		step.merged = held->merged;
		/* What was proposed after the request came is newer than that. */
		step.is_confirmed = !held->merged;
		step.rounds = held->rounds;
		if (step.subnet == NULL)
			count = DHCP4_COUNT_DROP_NO_SUBNET;
		else
			dhcp4_decided(&step, held->purpose, held->wanted_ip, result);
	}
	if (count != DHCP4_COUNT_NONE)
		dhcp4_step_count(engine, count);
	if (held != NULL)
		dhcp4_hold_remove(&engine->pending, held);
}

void dhcp4_engine_on_durable(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	uint64_t ticket, struct dhcp4_effects *ret_effects)
{
	dhcp4_step_clear_effects(ret_effects);
	struct dhcp4_held *held = dhcp4_hold_of_ticket(&engine->pending, ticket);
	if (held == NULL) {
		dhcp4_step_count(engine, DHCP4_COUNT_DROP_LATE);
		return;
	}
	assert(held->purpose == DHCP4_PURPOSE_JOURNAL);
	struct dhcp4_step step = {.engine = engine, .view = view, .effects = ret_effects};
	if (dhcp4_step_resume(&step, held)) {
		if (step.subnet == NULL)
			dhcp4_step_count(engine, DHCP4_COUNT_DROP_NO_SUBNET);
		else
			dhcp4_reserve_durable(&step, held);
	}
	dhcp4_hold_remove(&engine->pending, held);
}
