/* The way of a packet: is it a request for this cluster, is it our turn, and what waits for whom.
 * What the answer is stands in dhcp_lease.c. */
#include "node/lease/dhcp/engine/dhcp_engine.h"

#include "node/boot/steer/steer.h"
#include "node/lease/dhcp/engine/dhcp_step.h"
#include "node/lease/dhcp/protocol/dhcp_boot.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/network.h"
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

struct dhcp_engine *dhcp_engine_new(void)
{
	struct dhcp_engine *engine = mem_calloc(1, sizeof *engine);
	engine->request = mem_calloc(1, DHCP_REQUEST_BYTES);
	dhcp_hold_init(&engine->pending, DHCP_PENDING_MAX);
	dhcp_hold_init(&engine->deferred, DHCP_DEFERRED_MAX);
	dhcp_hold_init(&engine->waiting, DHCP_WAITING_MAX);
	dhcp_hold_init(&engine->delayed, DHCP_DELAYED_MAX);
	dhcp_hold_init(&engine->probing, DHCP_PROBING_MAX);
	return engine;
}

void dhcp_engine_free(struct dhcp_engine *engine)
{
	if (engine == NULL)
		return;
	dhcp_hold_fini(&engine->pending);
	dhcp_hold_fini(&engine->deferred);
	dhcp_hold_fini(&engine->waiting);
	dhcp_hold_fini(&engine->probing);
	dhcp_hold_fini(&engine->delayed);
	free(engine->request);
	free(engine);
}

const struct dhcp_turned_away *dhcp_engine_turned_away(const struct dhcp_engine *engine)
{
	return &engine->turned_away;
}

uint64_t dhcp_engine_counter(const struct dhcp_engine *engine, bool is6, enum dhcp_count count)
{
	assert((unsigned)count < DHCP_COUNT_COUNT);
	return engine->counter[is6][count];
}

uint64_t dhcp_engine_oldest_state_ms(const struct dhcp_engine *engine)
{
	return dhcp_acked_oldest_ms(&engine->acked);
}

static void count_received(struct dhcp_step *step, enum dhcp_count parsed)
{
	if (dhcp_count_is_malformed(parsed))
		dhcp_step_count(step, DHCP_COUNT_MALFORMED);
	if (parsed != DHCP_COUNT_NONE)
		dhcp_step_count(step, parsed);
	step->input->protocol->count(step, parsed);
}

/* What was sent to us alone, and what only we know of, is ours; what everyone heard goes by rank,
 * unless the client asks again. A RELEASE is never taken over later: the client may have been given
 * the lease again by then, and a release that is lost costs nobody anything [R9]. Without the
 * quorum there is one more turn to wait, for a node that has it and hears the client, too. */
static bool is_our_turn(struct dhcp_step *step, uint64_t first, unsigned *ret_rank)
{
	const struct dhcp_request *request = step->request;
	*ret_rank = dhcp_answer_rank(step->view, step->input->interface, step->is6, request->client,
		request->client_bytes, first);
	bool repeat = dhcp_answer_is_repeat(&step->engine->repeats, request, step->view->boot_ms);
	step->is_repeat = repeat;
	if (request->unicast || dhcp_reserve_knows(step, request->wanted_ip) ||
		(request->stage == DHCP_STAGE_DISCOVER && dhcp_reserve_leases(step)))
		return true;
	if (step->view->isolated)
		++*ret_rank;
	if (*ret_rank == 0)
		return true;
	/* One that waits for long may be heard by us alone (FIELD 28). */
	bool long_waits = request->waited_s >= DHCP_LONG_WAIT_S;
	if (repeat || long_waits)
		dhcp_step_count(step, DHCP_COUNT_REPEATED);
	return repeat || long_waits;
}

/* The leader commits fastest. But a client that boots from its responder goes by its own rank, which
 * spreads the downloads, and names only a node that has just shown to be alive. */
static uint64_t first_responder(const struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	if (!dhcp_lease_is_for_leader(step) || dhcp_boot_names_responder(view, step->request))
		return 0;
	return view->leader;
}

static void defer(struct dhcp_step *step, uint64_t first, unsigned rank)
{
	struct dhcp_hold *deferred = &step->engine->deferred;
	if (deferred->count == deferred->capacity) {
		struct dhcp_held *oldest = dhcp_hold_oldest(deferred);
		dhcp_step_count_in(step->engine, oldest->is6, DHCP_COUNT_DROP_DEFERRED_FULL);
		dhcp_hold_remove(deferred, oldest);
	}
	struct dhcp_held *held =
		dhcp_hold_add(deferred, step->input, step->request, DHCP_PURPOSE_TURN, step->view);
	assert(held != NULL);
	held->due_ms = step->view->boot_ms + (uint64_t)rank * DHCP_TURN_MS;
	held->first = first;
	dhcp_step_count(step, DHCP_COUNT_DEFERRED);
}

/* A node forgets the relays when it restarts, so the operator should exclude them. */
static void note_relay(struct dhcp_step *step)
{
	const Pxe__Pool *pool = dhcp_relay_note(step);
	struct diag alarm;
	if (pool == NULL)
		return;
	diag_set(&alarm, CODE(relay_in_pool),
		"pool %s contains %s, the address of a relay, which is not leased. Add it to the pool's "
		"--exclude",
		pool->name, TEXT_IP(step->request->relay_ip));
	dhcp_step_problem(step, PXE__EVENT_KIND__EVENT_ALARM, step->request->relay_ip,
		PXE__BOOT_CAUSE__BOOT_CAUSE_NONE, &alarm);
}

/* Every node notes it, because any of them may answer the REQUEST that follows. */
static void note_start(const struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	const struct dhcp_request *request = step->request;
	if (view->steer != NULL && request->stage == DHCP_STAGE_DISCOVER &&
		(request->is_pxe || request->is_http))
		steer_on_start(view->steer, request->mac, request->mac_bytes, request->is6,
			view->now_ms + step->input->received_ms - view->boot_ms);
}

void dhcp_engine_on_packet(struct dhcp_engine *engine, const struct dhcp_view *view,
	const struct dhcp_input *input, struct dhcp_effects *ret_effects)
{
	assert(engine != NULL && view != NULL && view->model != NULL);
	assert(input->packet != NULL || input->packet_bytes == 0);
	dhcp_step_clear_effects(ret_effects);
	struct dhcp_step step = {
		.engine = engine, .view = view, .arrival_ms = view->now_ms, .effects = ret_effects};
	enum dhcp_count count = dhcp_step_read(&step, input);
	count_received(&step, count);
	if (count != DHCP_COUNT_NONE)
		return;
	count = dhcp_step_resolve(&step);
	if (count == DHCP_COUNT_NONE) {
		ret_effects->received = step.request;
		note_relay(&step);
		note_start(&step);
	}
	if (count == DHCP_COUNT_NONE && step.identity != NULL &&
		(step.identity->sent.firmware || step.identity->draft.is_changed))
		ret_effects->identifiers = &step.identity->sent;
	if (input->protocol->observe(&step, count))
		return;
	if (count != DHCP_COUNT_NONE) {
		dhcp_step_drop(&step, count);
		dhcp_step_report_ignored(&step, count);
		return;
	}
	dhcp_declined_note(&step);
	dhcp_reserve_note(&step);
	unsigned rank;
	uint64_t first = first_responder(&step);
	bool ours = is_our_turn(&step, first, &rank);
	struct dhcp_held *earlier =
		dhcp_hold_find(&engine->deferred, step.request, DHCP_PURPOSE_TURN);
	if (earlier != NULL)
		dhcp_hold_remove(&engine->deferred, earlier);
	if (ours)
		dhcp_lease_answer(&step);
	else if (step.request->stage == DHCP_STAGE_RELEASE)
		dhcp_step_drop(&step, DHCP_COUNT_DROP_NOT_OURS);
	else
		defer(&step, first, rank);
}

static const enum dhcp_count count_of_outcome[] = {
	[DHCP_OUTCOME_APPLIED] = DHCP_COUNT_NONE,
	[DHCP_OUTCOME_NO_QUORUM] = DHCP_COUNT_DROP_NO_QUORUM,
	[DHCP_OUTCOME_BUSY] = DHCP_COUNT_DROP_BUSY,
	[DHCP_OUTCOME_UNKNOWN] = DHCP_COUNT_DROP_OUTCOME,
};

/* The proposal will not be applied, or nobody can tell, for want of a leader. */
static bool is_out_of_reach(const struct dhcp_view *view, enum dhcp_outcome outcome)
{
	if (view == NULL || outcome == DHCP_OUTCOME_APPLIED)
		return false;
	return outcome == DHCP_OUTCOME_NO_QUORUM || !view->has_quorum;
}

void dhcp_engine_on_outcome(struct dhcp_engine *engine, const struct dhcp_view *view,
	uint64_t ticket, enum dhcp_outcome outcome, const struct model_result *result,
	struct dhcp_effects *ret_effects)
{
	assert(outcome != DHCP_OUTCOME_APPLIED || (result != NULL && view != NULL));
	dhcp_step_clear_effects(ret_effects);
	struct dhcp_held *held = dhcp_hold_of_ticket(&engine->pending, ticket);
	enum dhcp_count count = count_of_outcome[outcome];
	struct dhcp_step step = {.engine = engine,
		.view = view,
		.is6 = dhcp_hold_ticket_is6(ticket),
		.was_proposed = true,
		.effects = ret_effects};
	if (held == NULL) {
		count = DHCP_COUNT_DROP_LATE;
	} else if (is_out_of_reach(view, outcome)) {
		dhcp_hold_remove(&engine->pending, held);
		dhcp_due_again(&step, held);
		return;
	}
	if (count == DHCP_COUNT_NONE && dhcp_step_resume(&step, held)) {
		step.merged = held->merged;
		/* What was proposed after the request came is newer than that. */
		step.is_confirmed = !held->merged;
		step.rounds = held->rounds;
		step.is_identified = held->purpose == DHCP_PURPOSE_IDENTIFY;
		step.was_proposed = !step.is_identified;
		if (step.is_identified)
			dhcp_lease_answer(&step);
		else if (step.subnet == NULL)
			count = DHCP_COUNT_DROP_NO_SUBNET;
		else
			dhcp_decided(&step, held->purpose, held->wanted_ip, result);
	}
	if (count != DHCP_COUNT_NONE)
		dhcp_step_count(&step, count);
	if (held != NULL)
		dhcp_hold_remove(&engine->pending, held);
}

void dhcp_engine_on_durable(struct dhcp_engine *engine, const struct dhcp_view *view,
	uint64_t ticket, struct dhcp_effects *ret_effects)
{
	dhcp_step_clear_effects(ret_effects);
	struct dhcp_held *held = dhcp_hold_of_ticket(&engine->pending, ticket);
	if (held == NULL) {
		dhcp_step_count_in(engine, dhcp_hold_ticket_is6(ticket), DHCP_COUNT_DROP_LATE);
		return;
	}
	assert(held->purpose == DHCP_PURPOSE_JOURNAL);
	struct dhcp_step step = {.engine = engine, .view = view, .effects = ret_effects};
	if (dhcp_step_resume(&step, held)) {
		if (step.subnet == NULL)
			dhcp_step_count(&step, DHCP_COUNT_DROP_NO_SUBNET);
		else
			dhcp_reserve_durable(&step, held);
	}
	dhcp_hold_remove(&engine->pending, held);
}
