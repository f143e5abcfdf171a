/* What the link said about an address that was asked for (dhcp_ask.c), and what follows. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include <assert.h>
#include <string.h>

/* A machine answers ARP by any of its ports. An IPv6 address belongs to one port. */
static bool is_of_client(const struct dhcp_step *step, const uint8_t mac[6])
{
	const struct dhcp_request *request = step->request;
	if (request->mac_bytes == 6 && memcmp(request->mac, mac, 6) == 0)
		return true;
	const Pxe__Host *machine = step->client.machine;
	for (size_t i = 0; machine != NULL && !request->is6 && i < machine->n_mac; i++)
		if (machine->mac[i].len == 6 && memcmp(machine->mac[i].data, mac, 6) == 0)
			return true;
	return false;
}

static void tell_taken(struct dhcp_step *step, ipaddr ip)
{
	dhcp_step_drop(step, DHCP_COUNT_PROBE_TAKEN);
	dhcp_step_event(step, PXE__EVENT_KIND__EVENT_ADDRESS_TAKEN, ip,
		"address conflict: a device without a lease uses this address; quarantined");
}

static bool is_holder(const struct dhcp_step *step, ipaddr ip, const uint8_t mac[6])
{
	struct lease lease;
	return model_lease_of_ip(step->view->model, ip, &lease) && lease.mac_len == 6 &&
	       memcmp(lease.mac, mac, 6) == 0;
}

static void refuse_others(struct dhcp_step *step, ipaddr ip, const uint8_t mac[6])
{
	enum dhcp_stage stage = step->request->stage;
	if (!is_holder(step, ip, mac))
		tell_taken(step, ip);
	bool requests = stage == DHCP_STAGE_SELECTING || stage == DHCP_STAGE_INIT_REBOOT;
	/* The promise of a lease ends its extensions. Without one, only a quarantine gets the client
	 * another address. */
	if (requests && !step->view->has_quorum && dhcp_reserve_is_past_promise(step, ip))
		(void)dhcp_reserve_taken(step, ip);
	if (requests && step->view->has_quorum)
		dhcp_send_nak(step, ip, "another machine uses the address");
	else if (requests) /* no NAK without quorum [P4] */
		dhcp_step_drop(step, DHCP_COUNT_DROP_NO_QUORUM);
	else if (stage != DHCP_STAGE_DISCOVER || dhcp_reserve_taken(step, ip))
		dhcp_step_drop(step, DHCP_COUNT_DROP_TAKEN);
	else
		dhcp_propose_taken(step, ip);
}

static void conclude_whose(struct dhcp_step *step, ipaddr ip, const struct dhcp_heard *heard)
{
	bool is_known = heard->asked && !heard->in_use;
	if (heard->in_use && !is_of_client(step, heard->mac)) {
		refuse_others(step, ip, heard->mac);
	} else if (heard->asked || !dhcp_ask_is_withheld(step, ip)) {
		dhcp_ask_remember(step, ip, is_known);
		dhcp_lease_answer(step);
	}
}

/* Does the address still wait for this client? Another node may have acknowledged it by now, or the
 * cluster have taken over what a node leased to the client alone [P6]. */
static bool is_still_offered(const struct dhcp_step *step, ipaddr ip)
{
	uint64_t now_ms = step->view->now_ms;
	struct lease lease;
	if (dhcp_reserve_leases(step) ||
		(dhcp_step_lease(step, &lease) && lease.ip != ip &&
			lease_state_at(&lease, now_ms) == PXE__LEASE_STATE__LEASE_BOUND &&
			dhcp_lease_is_still_given(step, lease.ip)))
		return false;
	return model_lease_of_ip(step->view->model, ip, &lease) &&
	       dhcp_step_is_clients(step, &lease) &&
	       lease_state_at(&lease, now_ms) == PXE__LEASE_STATE__LEASE_OFFERED;
}

static void conclude(struct dhcp_step *step, ipaddr ip, const struct dhcp_heard *heard)
{
	if (step->subnet == NULL || step->request->stage != DHCP_STAGE_DISCOVER ||
		!is_still_offered(step, ip)) {
		dhcp_lease_answer(step);
	} else if (heard->in_use && !is_of_client(step, heard->mac)) {
		tell_taken(step, ip);
		dhcp_propose_taken(step, ip);
	} else {
		/* The client itself answers when another node has acknowledged the address, which
		 * this node may not have heard yet. */
		dhcp_ask_remember(step, ip, !heard->in_use);
		dhcp_lease_offer(step, ip);
	}
}

/* A DISCOVER has passed all other checks before its probe, and the rate limit has counted it. */
static void conclude_fallback(struct dhcp_step *step, ipaddr ip, const struct dhcp_heard *heard)
{
	const bool discovers = step->request->stage == DHCP_STAGE_DISCOVER;
	if (!heard->in_use || is_of_client(step, heard->mac) || !dhcp_step_is_vacant(step, ip)) {
		dhcp_ask_remember(step, ip, !heard->in_use);
		if (!discovers || !dhcp_reserve_offer(step))
			dhcp_lease_answer(step);
		return;
	}
	tell_taken(step, ip);
	if (!dhcp_reserve_taken(step, ip) || !discovers || ++step->rounds >= DHCP_PROBE_ROUNDS ||
		!dhcp_reserve_offer(step))
		dhcp_step_drop(step, DHCP_COUNT_DROP_TAKEN);
}

static void end_probe(
	struct dhcp_step *step, struct dhcp_held *held, const struct dhcp_heard *heard)
{
	ipaddr ip = held->wanted_ip;
	const bool is_fallback = held->is_fallback;
	step->rounds = held->rounds;
	step->was_proposed = true;
	dhcp_hold_remove(&step->engine->probing, held);
	if (!dhcp_step_resume(step, held))
		return;
	step->probed_ip = ip;
	bool is_extension = step->view->isolated && step->request->stage != DHCP_STAGE_DISCOVER;
	if (is_fallback && step->subnet != NULL)
		conclude_fallback(step, ip, heard);
	else if ((dhcp_step_is_unknown_time(step) || is_extension) && step->subnet != NULL)
		conclude_whose(step, ip, heard);
	else
		conclude(step, ip, heard);
}

void dhcp_engine_on_probe(struct dhcp_engine *engine, const struct dhcp_view *view, uint64_t ticket,
	const struct dhcp_heard *heard, struct dhcp_effects *ret_effects)
{
	assert(engine != NULL && view != NULL && view->model != NULL && heard != NULL);
	dhcp_step_clear_effects(ret_effects);
	if ((ticket & DHCP_PREPROBE_TICKET) != 0) {
		dhcp_preprobe_on_result(
			&engine->preprobe, view, (uint32_t)ticket, heard->asked, heard->in_use);
		return;
	}
	struct dhcp_held *held = dhcp_hold_of_ticket(&engine->probing, ticket);
	if (held == NULL) {
		dhcp_step_count_in(engine, dhcp_hold_ticket_is6(ticket), DHCP_COUNT_PROBE_LATE);
		return;
	}
	struct dhcp_step step = {.engine = engine, .view = view, .effects = ret_effects};
	end_probe(&step, held, heard);
}

bool dhcp_heard_tick(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *effects)
{
	const struct dhcp_heard nothing = {.asked = false};
	struct dhcp_held *held = dhcp_hold_oldest(&engine->probing);
	if (held == NULL || view->boot_ms < held->due_ms)
		return false;
	struct dhcp_step step = {.engine = engine, .view = view, .effects = effects};
	end_probe(&step, held, &nothing);
	return true;
}

void dhcp_heard_decided(struct dhcp_step *step)
{
	if (++step->rounds >= DHCP_PROBE_ROUNDS)
		dhcp_step_drop(step, DHCP_COUNT_DROP_TAKEN);
	else
		dhcp_lease_answer(step);
}
