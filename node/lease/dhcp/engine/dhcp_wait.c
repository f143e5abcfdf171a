/* Requests that meet no quorum: whether there is one will be clear soon. Then they are answered, in
 * whichever way, without the client having to ask again [P3].
 *
 * And those that are answered from the state: first somebody else must say, after the request came,
 * that it is still the newest. A machine that slept without seeing it has another one.
 *
 * And requests that an isolated node answers by its own clock, which may have been paused.
 *
 * And DISCOVERs that find the pools empty while nodes return addresses of their reserves, or agree on
 * the end of expired leases, or whose previous address is being returned. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "node/lease/dhcp/protocol/dhcp_boot.h"
#include "proto/diag/codes/general.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state_level.h"

#include <assert.h>

void dhcp_wait_hold(struct dhcp_step *step, uint64_t due_ms)
{
	struct dhcp_hold *waiting = &step->engine->waiting;
	uint64_t now_ms = step->view->boot_ms;
	struct dhcp_held *held = dhcp_hold_find(waiting, step->request, DHCP_PURPOSE_QUORUM);
	if (held != NULL) { /* what the client said last counts */
		dhcp_hold_update(waiting, held, step->input, step->arrival_ms);
		dhcp_step_drop(step, DHCP_COUNT_MERGED);
		return;
	}
	if (waiting->count == waiting->capacity) {
		struct dhcp_held *oldest = dhcp_hold_oldest(waiting);
		dhcp_step_count_in(step->engine, oldest->is6, DHCP_COUNT_DROP_NO_QUORUM);
		dhcp_hold_remove(waiting, oldest);
	}
	held = dhcp_hold_add(waiting, step->input, step->request, DHCP_PURPOSE_QUORUM, step->view);
	assert(held != NULL);
	held->arrival_ms = step->arrival_ms;
	held->due_ms = due_ms;
	held->give_up_ms = step->give_up_ms != 0 ? step->give_up_ms : now_ms + DHCP_WAIT_MS;
	dhcp_step_count(step, DHCP_COUNT_WAITED);
}

/* NULL: the request has waited already, or too many are waiting. */
static struct dhcp_held *queue_for_word(struct dhcp_step *step, enum dhcp_purpose purpose)
{
	struct dhcp_hold *waiting = &step->engine->waiting;
	const struct dhcp_view *view = step->view;
	if (step->has_waited || waiting->count == waiting->capacity)
		return NULL;
	struct dhcp_held *held = dhcp_hold_find(waiting, step->request, purpose);
	if (held == NULL) {
		held = dhcp_hold_add(waiting, step->input, step->request, purpose, view);
		held->due_ms = view->boot_ms + DHCP_WORD_MS;
		held->give_up_ms = held->due_ms + DHCP_WAIT_MS;
	} else {
		dhcp_hold_update(waiting, held, step->input, step->arrival_ms);
	}
	held->arrival_ms = step->arrival_ms;
	held->heard_ms = view->boot_ms;
	step->effects->wants_word = true;
	return held;
}

bool dhcp_wait_for_word(struct dhcp_step *step)
{
	return queue_for_word(step, DHCP_PURPOSE_WORD) != NULL;
}

bool dhcp_wait_with_decline(struct dhcp_step *step)
{
	return queue_for_word(step, DHCP_PURPOSE_LEASE) != NULL;
}

/* An Offer that overtook the DECLINE would give the client the same address again. */
bool dhcp_wait_behind_decline(struct dhcp_step *step)
{
	struct dhcp_engine *engine = step->engine;
	if (step->view->now_ms >= engine->declined_until_ms ||
		dhcp_hold_find(&engine->waiting, step->request, DHCP_PURPOSE_LEASE) == NULL)
		return false;
	dhcp_wait_hold(step, step->view->boot_ms + DHCP_RETRY_MS);
	return true;
}

/* The message that the follower confirms carries the commit index. */
bool dhcp_wait_for_follower(struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	if (view->self != view->leader || view->word_ms == UINT64_MAX ||
		!model_offers_are_firm(view->model))
		return false;
	struct dhcp_held *held = queue_for_word(step, DHCP_PURPOSE_COMMIT);
	if (held == NULL)
		return false;
	held->wanted_ip = ip;
	held->rounds = step->rounds;
	return true;
}

/* Since when the client has been waiting for this address. A retransmission has the transaction id
 * of the queued request, or says how long the client has been trying. Any other request may be the
 * first one after a pause. */
static uint64_t waiting_since_ms(
	const struct dhcp_step *step, const struct dhcp_held *held, ipaddr ip)
{
	uint64_t received_ms = step->input->received_ms;
	uint64_t tried_ms = (uint64_t)step->request->waited_s * 1000;
	if (held == NULL || held->wanted_ip != ip)
		return received_ms;
	if (held->xid == step->request->xid || held->input.received_ms + tried_ms >= received_ms)
		return held->input.received_ms;
	return received_ms - tried_ms;
}

bool dhcp_wait_for_peers(struct dhcp_step *step, ipaddr ip)
{
	struct dhcp_hold *waiting = &step->engine->waiting;
	if (step->view->boot_ms >= step->input->received_ms + DHCP_WAKE_MS)
		return false;
	struct dhcp_held *held = dhcp_hold_find(waiting, step->request, DHCP_PURPOSE_PEERS);
	uint64_t since_ms = waiting_since_ms(step, held, ip);
	dhcp_step_count(step, held != NULL ? DHCP_COUNT_MERGED : DHCP_COUNT_WAITED);
	if (held == NULL)
		held = dhcp_hold_add(
			waiting, step->input, step->request, DHCP_PURPOSE_PEERS, step->view);
	/* If the oldest request were evicted instead, none would complete its wait in a storm. */
	if (held == NULL) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_NO_QUORUM);
		return true;
	}
	dhcp_hold_update(waiting, held, step->input, step->arrival_ms);
	held->input.received_ms = since_ms;
	held->xid = step->request->xid;
	held->wanted_ip = ip;
	held->due_ms = since_ms + DHCP_WAKE_MS;
	held->give_up_ms = held->due_ms + DHCP_WAIT_MS;
	return true;
}

void dhcp_wait_drop_other_extension(struct dhcp_step *step, ipaddr ip)
{
	struct dhcp_hold *waiting = &step->engine->waiting;
	struct dhcp_held *held = dhcp_hold_find(waiting, step->request, DHCP_PURPOSE_PEERS);
	if (held != NULL && held->wanted_ip != ip)
		dhcp_hold_remove(waiting, held);
}

void dhcp_wait_for_quorum(struct dhcp_step *step)
{
	if (step->view->waiting)
		dhcp_wait_hold(step, step->view->boot_ms);
	else
		dhcp_step_drop(step, DHCP_COUNT_DROP_NO_QUORUM);
}

/* The machine may request its script from any node, and this one may restart or never return. Neither
 * its memory nor its journal can therefore keep the outdated binding from erasing a disk. Without a
 * reply, the firmware loads nothing until it has sent its identifiers again: [P10] outranks [P3]. */
bool dhcp_wait_for_binding(struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	const struct dhcp_binding *identity = step->identity;

	if (identity == NULL || !identity->draft.is_changed || !identity->sent.firmware ||
		step->is_identified)
		return false;
	const Pxe__Machine *stored =
		model_machine_seen(view->model, step->who.mac.data, step->who.mac.len);

	if (!dhcp_boot_risks_erasure(view, step->request, stored, &identity->draft.machine))
		return false;
	if (view->has_quorum)
		dhcp_step_drop(step, DHCP_COUNT_DROP_BUSY);
	else
		dhcp_wait_for_quorum(step);
	if (view->isolated) {
		struct diag why;

		diag_set(&why, CODE_ONLY(no_quorum),
			"no quorum to store this machine's new UUID, client identifier or switch port, "
			"without which its disk could be erased by mistake. Restore the quorum: pxectl status");
		dhcp_step_refused(step, PXE__VERDICT__VERDICT_DENIED, &why);
	}
	return true;
}

/* No subnet of the link has a free address, and a live node holds more than it is to. */
static bool are_returns_due(const struct dhcp_view *view, const Pxe__Subnet *link)
{
	const Pxe__Subnet *subnet[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(view->model, link, subnet);
	bool are_due = false;
	for (size_t i = 0; i < count; i++) {
		for (size_t k = 0; k < view->live_count; k++) {
			uint64_t member = view->live[k], free_count, held;
			model_reserve_usage(view->model, subnet[i], member, &free_count, &held);
			if (free_count > 0)
				return false;
			are_due = are_due ||
				  held > model_reserve_target(view->model, subnet[i], member);
		}
	}
	return are_due;
}

/* No subnet of the link has a free address, and the servers are about to end expired leases. */
static bool are_ends_due(const struct dhcp_view *view, const Pxe__Subnet *link)
{
	const Pxe__Subnet *subnet[MODEL_LINK_SUBNETS_MAX];
	const size_t count = model_link_subnets(view->model, link, subnet);
	bool are_due = false;
	for (size_t i = 0; i < count; i++) {
		const struct model_free free = model_free_of(view->model, subnet[i]);
		if (free.unused + free.remembered > 0)
			return false;
		are_due = are_due || model_frees_soon(view->model, subnet[i]);
	}
	return are_due;
}

static bool has_time_left(const struct dhcp_step *step)
{
	return step->give_up_ms == 0 || step->view->boot_ms + DHCP_RETRY_MS < step->give_up_ms;
}

bool dhcp_wait_for_address(struct dhcp_step *step)
{
	const struct dhcp_hold *waiting = &step->engine->waiting;
	/* A flood of unknown clients must leave room for requests that wait for other reasons. */
	if (!step->view->has_quorum || waiting->count >= waiting->capacity / 2 ||
		!has_time_left(step))
		return false;
	dhcp_wait_hold(step, step->view->boot_ms + DHCP_RETRY_MS);
	return true;
}

/* The subnet has remembered addresses, and only running nodes hold fallback addresses of it. */
static bool may_recall_unused(const struct dhcp_view *view, const Pxe__Subnet *subnet)
{
	uint64_t free_count, left, held;
	if (model_free_of(view->model, subnet).remembered == 0)
		return false;
	model_reserve_usage(view->model, subnet, 0, &free_count, &left);
	for (size_t i = 0; i < view->live_count; i++) {
		model_reserve_usage(view->model, subnet, view->live[i], &free_count, &held);
		left -= held;
	}
	return left == 0;
}

bool dhcp_wait_may_recall(const struct dhcp_step *step, bool *ret_is_recalled)
{
	const struct dhcp_view *view = step->view;
	const ipaddr ip = dhcp_step_previous_ip(step);
	const Pxe__Block *block = ip != 0 ? model_block_of(view->model, ip) : NULL;
	if (!has_time_left(step) || !state_level_is(view->model, STATE_LEVEL_RECALL))
		return false;
	if (ip == 0) {
		*ret_is_recalled = model_withholds_unused(view->model, step->subnet) &&
				   !dhcp_step_is_known(step);
		return may_recall_unused(view, step->subnet);
	}
	*ret_is_recalled = block != NULL && (block->recalled >> (ip % MODEL_BLOCK_IPS) & 1) != 0;
	/* This node's state may lack a block that the address has just joined. */
	return block == NULL || dhcp_answer_is_live(view, block->owner, "");
}

bool dhcp_wait_for_returns(struct dhcp_step *step)
{
	return (are_returns_due(step->view, step->subnet) ||
		       are_ends_due(step->view, step->subnet)) &&
	       dhcp_wait_for_address(step);
}

bool dhcp_wait_for_reserved(struct dhcp_step *step)
{
	const struct model *model = step->view->model;
	return step->client.host != NULL &&
	       model_frees_reserved_soon(
		       model, model_link_reserved_ip(model, step->client), step->client) &&
	       dhcp_wait_for_address(step);
}
