/* The log's verdict on what was proposed, and what the client hears of it. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "node/lease/dhcp/protocol/dhcp_obstacle.h"

#include <assert.h>
#include <stdio.h>

/* The lease that an applied command left: in its result, or, if it had been applied before, in the
 * model. The log may have given what another port of the same machine holds [P6]: then the lease
 * names that port. */
static bool decided_lease(const struct dhcp_step *step, enum dhcp_purpose purpose, ipaddr wanted_ip,
	const struct model_result *result, struct lease *ret_lease)
{
	const struct model *model = step->view->model;
	bool found = true;
	if (result->verdict == PXE__VERDICT__VERDICT_OK)
		*ret_lease = result->lease;
	else if (purpose == DHCP_PURPOSE_BIND && !step->is6)
		found = model_lease_of_ip(model, wanted_ip, ret_lease) &&
			dhcp_step_is_clients(step, ret_lease);
	else
		found = dhcp_step_lease(step, ret_lease);
	if (!found || ret_lease->ip == 0)
		return false;
	Pxe__LeaseState state = lease_state_at(ret_lease, step->view->now_ms);
	return state == PXE__LEASE_STATE__LEASE_BOUND ||
	       (purpose == DHCP_PURPOSE_OFFER && state == PXE__LEASE_STATE__LEASE_OFFERED);
}

/* Since the command was applied the client may have given the lease up by another node. Who asked
 * again after the command was proposed may have done so in between: the log may hold a RELEASE from
 * before its last REQUEST, as it may when an answer needs no log [R9]. */
static bool may_acknowledge(struct dhcp_step *step, const struct lease *lease)
{
	const struct dhcp_request *request = step->request;
	const struct dhcp_view *view = step->view;
	struct lease now;
	if (!model_lease_of_ip(view->model, lease->ip, &now) || now.released_ms != 0 ||
		lease_state_at(&now, view->now_ms) != PXE__LEASE_STATE__LEASE_BOUND)
		return false;
	return !step->merged || dhcp_acked_add(&step->engine->acked, view, lease->ip,
					request->client, request->client_bytes);
}

/* While the log chose an address the client may have got one from us alone, or the cluster have
 * taken that over: it keeps it [P6]. */
static void offer_decided(struct dhcp_step *step, struct lease *decided)
{
	struct lease lease;
	if (dhcp_reserve_leases(step) && dhcp_reserve_offer(step))
		return;
	if (dhcp_step_lease(step, &lease) &&
		lease_state_at(&lease, step->view->now_ms) == PXE__LEASE_STATE__LEASE_BOUND &&
		dhcp_lease_is_still_given(step, lease.ip))
		*decided = lease;
	if (!dhcp_ask_first(step, decided))
		dhcp_lease_offer(step, decided->ip);
}

void dhcp_decided_offer(struct dhcp_step *step, ipaddr ip)
{
	struct lease lease;
	if (step->subnet != NULL && model_lease_of_ip(step->view->model, ip, &lease) &&
		dhcp_step_is_clients(step, &lease) &&
		lease_state_at(&lease, step->view->now_ms) == PXE__LEASE_STATE__LEASE_OFFERED)
		offer_decided(step, &lease);
	else
		dhcp_lease_answer(step);
}

static void accept_decision(struct dhcp_step *step, enum dhcp_purpose purpose, ipaddr wanted_ip,
	const struct model_result *result)
{
	struct lease lease;
	bool offers = purpose == DHCP_PURPOSE_OFFER;
	if (!decided_lease(step, purpose, wanted_ip, result, &lease) ||
		(!offers && !may_acknowledge(step, &lease)))
		dhcp_step_drop(step, DHCP_COUNT_DROP_LATE);
	else if (!offers)
		dhcp_send_ack(step, &lease);
	else if (lease.state != PXE__LEASE_STATE__LEASE_OFFERED ||
		 !dhcp_wait_for_follower(step, lease.ip))
		offer_decided(step, &lease);
}

static bool has_no_address(const struct model_result *result)
{
	return result->verdict == PXE__VERDICT__VERDICT_POOL_FULL ||
	       result->verdict == PXE__VERDICT__VERDICT_LIMIT;
}

/* Does the log's refusal speak against the address itself? Then the client is to let go of it [P4].
 * One that asked everybody, for an address that is outside of all we know, is left to the server
 * that knows it. */
static bool calls_for_nak(
	const struct dhcp_step *step, ipaddr ip, const struct model_result *result)
{
	enum dhcp_stage stage = step->request->stage;
	bool asked_everybody = stage == DHCP_STAGE_INIT_REBOOT || stage == DHCP_STAGE_REBINDING;
	if (stage == DHCP_STAGE_DISCOVER || stage == DHCP_STAGE_BOOTP) /* named none itself */
		return false;
	/* Since a recovery it may be the client's by the word of those who are gone. */
	if (dhcp_step_is_unknown_time(step))
		return false;
	/* A DHCPv6 client is refused only if there is no address at all. If a renewal was proposed
	 * from a state that lagged, its retransmission gets another address. */
	if (step->is6)
		return result->verdict == PXE__VERDICT__VERDICT_POOL_FULL ||
		       (stage == DHCP_STAGE_SELECTING && has_no_address(result));
	if (result->verdict == PXE__VERDICT__VERDICT_IN_USE || dhcp_lease_is_mistaken(step, ip))
		return true;
	return result->verdict == PXE__VERDICT__VERDICT_NOT_AVAILABLE &&
	       !(asked_everybody && dhcp_lease_is_unknown(step, ip));
}

/* The offered address is in this node's fallback pool, so no other node can grant it. */
static bool is_ours_by_now(const struct dhcp_step *step, ipaddr ip)
{
	const Pxe__Block *block = model_block_of(step->view->model, ip);
	return step->request->stage == DHCP_STAGE_SELECTING && block != NULL &&
	       block->owner == step->view->self && dhcp_lease_is_still_given(step, ip);
}

/* What the log has nothing for, or leaves to the node in whose reserve the address is. */
static bool is_met_from_reserve(struct dhcp_step *step, enum dhcp_purpose purpose, ipaddr wanted_ip,
	const struct model_result *result)
{
	if (purpose == DHCP_PURPOSE_BIND)
		return result->verdict == PXE__VERDICT__VERDICT_RESERVE &&
		       (dhcp_reserve_knows(step, wanted_ip) || is_ours_by_now(step, wanted_ip)) &&
		       dhcp_reserve_request(step, wanted_ip);
	if (result->verdict == PXE__VERDICT__VERDICT_RESERVE)
		return dhcp_wait_for_address(step);
	return result->verdict == PXE__VERDICT__VERDICT_POOL_FULL &&
	       ((dhcp_reserve_stands_in(step) && dhcp_reserve_offer(step)) ||
		       dhcp_wait_for_returns(step));
}

static void refuse_decision(struct dhcp_step *step, enum dhcp_purpose purpose, ipaddr wanted_ip,
	const struct model_result *result)
{
	struct diag why;

	dhcp_obstacle_of_refusal(step->view->model, step->client, result, &why);
	if (purpose == DHCP_PURPOSE_BIND && calls_for_nak(step, wanted_ip, result)) {
		dhcp_send_nak(step, wanted_ip, why.text);
		return;
	}
	if (is_met_from_reserve(step, purpose, wanted_ip, result))
		return;
	/* The reason for refusing a known client need not apply to others. */
	if (purpose != DHCP_PURPOSE_BIND && result->verdict == PXE__VERDICT__VERDICT_POOL_FULL &&
		!dhcp_step_is_known(step))
		dhcp_propose_found_full(step, &why);
	if (step->request->stage == DHCP_STAGE_DISCOVER && has_no_address(result))
		dhcp_send_no_offer(step);
	else
		dhcp_step_drop(step, DHCP_COUNT_DROP_REFUSED);
	if (result->verdict != PXE__VERDICT__VERDICT_NOT_FOUND &&
		result->verdict != PXE__VERDICT__VERDICT_RESERVE)
		dhcp_step_refused(step, (unsigned)result->verdict, &why);
}

void dhcp_decided(struct dhcp_step *step, enum dhcp_purpose purpose, ipaddr wanted_ip,
	const struct model_result *result)
{
	assert(step->subnet != NULL);
	if (purpose == DHCP_PURPOSE_DECLINE) {
		dhcp_heard_decided(step);
		return;
	}
	bool accepted = result->verdict == PXE__VERDICT__VERDICT_OK ||
			result->verdict == PXE__VERDICT__VERDICT_DUPLICATE;
	if (accepted)
		accept_decision(step, purpose, wanted_ip, result);
	else
		refuse_decision(step, purpose, wanted_ip, result);
}
