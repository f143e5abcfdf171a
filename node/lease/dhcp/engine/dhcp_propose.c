/* Commands for the log, and which of them wait for it. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_link.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>

#define CLOCK_ERROR_MS 3 /* between the cluster times of two nodes that are connected */

/* ---- suggestions */

/* Which address a node suggests when it proposes an OFFER.
 *
 * The state machine is the only chooser of pool addresses, and an OFFER leaves after its commit. So
 * no node offers or leases the address to another client while the offer stands [P4]. A suggestion
 * that is taken by then costs the client one ARP probe, and nothing else. */

/* It is free and no other client's previous address, or its last lease is long enough over. */
static bool is_available(const struct dhcp_step *step, ipaddr ip)
{
	const struct model *model = step->view->model;
	struct lease lease;
	return (model_is_free(model, ip) && !model_ended_lease_of_ip(model, ip, &lease)) ||
	       (model_lease_of_ip(model, ip, &lease) &&
		       lease_state_at(&lease, step->view->now_ms) == PXE__LEASE_STATE__LEASE_FREE);
}

static bool has_address(const struct dhcp_step *step)
{
	struct lease lease;
	return dhcp_step_lease(step, &lease) || dhcp_step_previous_ip(step) != 0 ||
	       model_reserved_ip(step->view->model, step->subnet, step->client) != 0;
}

/* For Offer.wanted_ip: the address that the client requests if it can have that, else for a new client
 * a free one of our stripes; 0: any. */
static ipaddr dhcp_suggest_address(struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	ipaddr ip = step->request->wanted_ip;
	if (step->is6) /* listed IPv6 pools are rare: no stripes, and no probes in advance */
		return ip;
	if (has_address(step) || (ip != 0 && is_available(step, ip)))
		return ip;
	ip = dhcp_preprobe_take(
		&step->engine->preprobe, view, step->subnet, dhcp_ask_echo_interface(step));
	return ip != 0 ? ip : dhcp_stripe_next(&step->engine->stripes, view, step->subnet);
}

bool dhcp_engine_preprobe(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *ret_effects)
{
	const struct model *model = view->model;
	dhcp_step_clear_effects(ret_effects);
	if (dhcp_step_gate(view) != DHCP_COUNT_NONE || model_server_ip(model) == 0 ||
		!toggle_is_on(model_settings(model)->probe, DEFAULT_PROBE) || !view->has_quorum ||
		view->last || view->now_ms < model_unknown_until_ms(model))
		return false;
	ipaddr ip = dhcp_preprobe_next(
		&engine->preprobe, &engine->stripes, view, &ret_effects->echo_interface);
	ret_effects->has_probe = ip != 0;
	ret_effects->probe_ip = ip;
	ret_effects->probe_ticket = DHCP_PREPROBE_TICKET | ip_v4(ip);
	return ip != 0;
}

/* ---- commands */

static struct dhcp_proposal *begin(struct dhcp_step *step, uint64_t ticket)
{
	struct dhcp_proposal *proposal = &step->effects->proposal;
	assert(!step->effects->has_proposal);
	step->effects->has_proposal = true;
	proposal->ticket = ticket;
	proposal->who = step->who;
	pxe__command__init(&proposal->command);
	dhcp_step_count(step, DHCP_COUNT_PROPOSED);
	return proposal;
}

static struct dhcp_proposal *begin_bind(
	struct dhcp_step *step, uint64_t ticket, ipaddr ip, char *subnet)
{
	struct dhcp_proposal *proposal = begin(step, ticket);
	pxe__bind__init(&proposal->bind);
	proposal->bind.who = &proposal->who;
	proposal->bind.subnet = subnet;
	if (ip != 0)
		proposal->bind.ip = msg_ip_field(ip, proposal->ip);
	proposal->command.op_case = PXE__COMMAND__OP_BIND;
	proposal->command.bind = &proposal->bind;
	return proposal;
}

static struct dhcp_proposal *begin_decline(struct dhcp_step *step, uint64_t ticket, ipaddr ip)
{
	struct dhcp_proposal *proposal = begin(step, ticket);
	pxe__decline__init(&proposal->decline);
	proposal->decline.client = proposal->who.client;
	proposal->decline.ip = msg_ip_field(ip, proposal->ip);
	proposal->command.op_case = PXE__COMMAND__OP_DECLINE;
	proposal->command.decline = &proposal->decline;
	return proposal;
}

static bool is_renewal6(const struct dhcp_step *step)
{
	return step->is6 && dhcp_request_renews(step->request);
}

/* A place among the pending ones; 0: none is free, or the client's earlier proposal stands for this
 * one too. */
static uint64_t enter(struct dhcp_step *step, enum dhcp_purpose purpose, ipaddr wanted_ip)
{
	struct dhcp_engine *engine = step->engine;
	if (!step->view->has_quorum) {
		dhcp_wait_for_quorum(step);
		return 0;
	}
	bool renews = is_renewal6(step);
	struct dhcp_held *held = dhcp_hold_find(&engine->pending, step->request, purpose);
	bool stale = held != NULL && step->view->boot_ms - held->added_ms >= DHCP_GIVE_UP_MS;
	if (stale) {
		dhcp_hold_remove(&engine->pending, held);
		held = NULL;
	}
	if (held != NULL) {
		bool bootp = step->request->stage == DHCP_STAGE_BOOTP;
		bool same = purpose == DHCP_PURPOSE_OFFER || purpose == DHCP_PURPOSE_IDENTIFY ||
			    (held->wanted_ip == wanted_ip && held->bootp == bootp &&
				    held->renews == renews);
		dhcp_step_drop(step, same ? DHCP_COUNT_MERGED : DHCP_COUNT_DROP_CLIENT_BUSY);
		if (same) {
			dhcp_hold_update(&engine->pending, held, step->input, step->arrival_ms);
			held->merged = true;
		}
		return 0;
	}
	bool known = dhcp_step_is_known(step);
	if (!known && purpose == DHCP_PURPOSE_OFFER && !dhcp_pace_admit(step))
		return 0;
	if (!known && purpose == DHCP_PURPOSE_BIND && step->is6 && !dhcp_pace_admit_bind(step))
		return 0;
	if (known || engine->pending.strangers < DHCP_STRANGERS_MAX)
		held = dhcp_hold_add(
			&engine->pending, step->input, step->request, purpose, step->view);
	if (held == NULL) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_PENDING_FULL);
		return 0;
	}
	if (!known)
		dhcp_hold_mark_stranger(&engine->pending, held);
	held->wanted_ip = wanted_ip;
	held->renews = renews;
	held->arrival_ms = step->arrival_ms;
	held->give_up_ms = step->give_up_ms;
	held->rounds = step->rounds;
	return dhcp_hold_ticket(&engine->pending, held);
}

/* Without a quorum the request is answered at once [P3], unless dhcp_wait_for_binding() forbids
 * that. The machine then boots from this node, which keeps its identifiers
 * (node/link/observed/sighting.h). A request that has waited for something else has already been here. */
bool dhcp_propose_identify(struct dhcp_step *step)
{
	if (step->identity == NULL || !step->identity->draft.is_changed ||
		!step->view->has_quorum || step->is_identified || step->was_proposed ||
		step->delayed || (step->client.host == NULL && !dhcp_pace_admit_identify(step)))
		return false;
	uint64_t ticket = enter(step, DHCP_PURPOSE_IDENTIFY, 0);
	if (ticket != 0) {
		struct dhcp_proposal *proposal = begin(step, ticket);
		proposal->command.op_case = PXE__COMMAND__OP_IDENTIFY;
		proposal->command.identify = &step->identity->sent;
	}
	return true;
}

void dhcp_propose_found_full(struct dhcp_step *step, const struct diag *why)
{
	struct dhcp_full *full = &step->engine->full;
	snprintf(full->subnet, sizeof full->subnet, "%s", step->subnet->name);
	full->until_ms = step->view->boot_ms + DHCP_FULL_MS;
	full->why = *why;
}

/* Once a flood has taken the last address, each more of its packets would still cost a write on
 * every node. Boot firmware may still get a derived address of a stateless subnet. */
static bool is_full_for(const struct dhcp_step *step)
{
	const struct dhcp_full *full = &step->engine->full;
	return step->view->boot_ms < full->until_ms &&
	       strcmp(full->subnet, step->subnet->name) == 0 && !dhcp_step_is_known(step) &&
	       !(step->who.has_arch && model_link_derives(step->view->model, step->subnet));
}

void dhcp_propose_offer(struct dhcp_step *step)
{
	if (!dhcp_step_is_known(step) && !dhcp_reserve_stands_in(step) &&
		dhcp_wait_for_returns(step))
		return;
	if (is_full_for(step)) {
		if (dhcp_reserve_stands_in(step) && dhcp_reserve_offer(step))
			return;
		if (!step->is6 || dhcp_pace_admit(step))
			dhcp_send_no_offer(step);
		dhcp_step_refused(step, PXE__VERDICT__VERDICT_POOL_FULL, &step->engine->full.why);
		return;
	}
	bool is_recalled = false;
	const bool recalls = dhcp_wait_may_recall(step, &is_recalled);
	if (recalls && is_recalled && dhcp_wait_for_address(step))
		return;
	uint64_t ticket = enter(step, DHCP_PURPOSE_OFFER, 0);
	if (ticket == 0)
		return;
	ipaddr ip = dhcp_suggest_address(step);
	struct dhcp_proposal *proposal = begin(step, ticket);
	pxe__offer__init(&proposal->offer);
	proposal->offer.who = &proposal->who;
	proposal->offer.subnet = step->subnet->name;
	proposal->offer.recalls = recalls;
	if (ip != 0)
		proposal->offer.wanted_ip = msg_ip_field(ip, proposal->ip);
	proposal->command.op_case = PXE__COMMAND__OP_OFFER;
	proposal->command.offer = &proposal->offer;
	if (step->rounds == 0)
		dhcp_step_event(
			step, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, step->request->wanted_ip, "");
}

void dhcp_propose_bind(struct dhcp_step *step, ipaddr ip, bool create)
{
	uint64_t ticket = enter(step, DHCP_PURPOSE_BIND, ip);
	if (ticket == 0)
		return;
	struct dhcp_proposal *proposal = begin_bind(step, ticket, ip, step->subnet->name);
	proposal->bind.lease_s = step->request->asked_s;
	proposal->bind.create = create;
	/* A renewal that creates its lease is for that address alone. */
	proposal->bind.choose = step->is6 && !(create && is_renewal6(step));
	proposal->bind.bootp = step->request->stage == DHCP_STAGE_BOOTP;
	dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_REQUEST, ip, "");
}

/* Since the kernel had the packet: in the socket, and while it waited for its turn. */
static uint64_t age_ms(const struct dhcp_step *step)
{
	uint64_t now_ms = step->view->boot_ms, received_ms = step->input->received_ms;
	return now_ms > received_ms ? now_ms - received_ms : 0;
}

/* The client may have asked again since, and another node may have acknowledged the lease from its
 * state: what comes late is worse than nothing [R9]. */
static bool is_late(const struct dhcp_step *step)
{
	return !step->view->has_quorum || !step->view->fresh || age_ms(step) >= MODEL_RELEASE_MS;
}

/* Under load a node has often yet to apply what was decided a moment ago. Clients send a
 * RELEASE once, so the state gets that moment. */
static bool waits_for_state(struct dhcp_step *step)
{
	return step->view->has_quorum && !step->view->fresh && age_ms(step) < MODEL_RELEASE_MS &&
	       dhcp_wait_for_word(step);
}

static uint64_t arrived_ms(const struct dhcp_step *step)
{
	uint64_t now_ms = step->view->now_ms;
	return now_ms > age_ms(step) ? now_ms - age_ms(step) : 1;
}

/* When the lease was granted that we know of: several batches may have one stamp, so the stamp of
 * our state does not tell it from one that the client is given right now. */
static uint64_t started_ms(const struct dhcp_step *step)
{
	struct lease lease;
	if (!model_lease_of_ip(step->view->model, step->request->wanted_ip, &lease))
		return model_stamp_ms(step->view->model);
	return lease.started_ms;
}

void dhcp_propose_release(struct dhcp_step *step)
{
	if (waits_for_state(step))
		return;
	if (is_late(step)) {
		dhcp_step_drop(step,
			step->view->has_quorum ? DHCP_COUNT_DROP_LATE : DHCP_COUNT_DROP_NO_QUORUM);
		return;
	}
	struct dhcp_proposal *proposal = begin(step, 0);
	pxe__release__init(&proposal->release);
	proposal->release.client = proposal->who.client;
	proposal->release.ip = msg_ip_field(step->request->wanted_ip, proposal->ip);
	proposal->release.as_of_ms = started_ms(step);
	proposal->release.arrived_ms = arrived_ms(step);
	proposal->command.op_case = PXE__COMMAND__OP_RELEASE;
	proposal->command.release = &proposal->release;
	dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_RELEASE, step->request->wanted_ip, "");
}

/* The log ignores a DECLINE unless it arrived after the lease began. Both times are rounded, and come
 * from different nodes. */
static uint64_t declined_ms(const struct dhcp_step *step)
{
	const uint64_t at_ms = arrived_ms(step), lease_ms = started_ms(step);
	return lease_ms >= at_ms && lease_ms < at_ms + CLOCK_ERROR_MS ? lease_ms + 1 : at_ms;
}

/* One that comes late is worth less than the lease that it may end: who finds the address in use
 * once more says so again. */
void dhcp_propose_decline(struct dhcp_step *step)
{
	if (!step->view->has_quorum) {
		dhcp_wait_for_quorum(step);
		return;
	}
	/* A state that another node has confirmed is new enough, although more is committed by now. */
	const bool is_recent = step->is_confirmed && step->view->word_ms != UINT64_MAX;
	if (is_recent ? age_ms(step) >= MODEL_RELEASE_MS : is_late(step)) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_LATE);
		return;
	}
	dhcp_acked_forget(&step->engine->acked, step->view, step->request->wanted_ip);
	struct dhcp_proposal *proposal = begin_decline(step, 0, step->request->wanted_ip);
	proposal->decline.as_of_ms = started_ms(step);
	proposal->decline.arrived_ms = declined_ms(step);
	dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_DECLINE, step->request->wanted_ip,
		"the client found the address in use");
}

/* A lease that was once acknowledged is given up in its client's name: the log takes whoever
 * answers for such an address for its holder. */
static void decline_for(struct dhcp_step *step, struct dhcp_proposal *proposal, ipaddr ip)
{
	struct lease lease;
	proposal->decline.by_probe = true;
	if (!model_lease_of_ip(step->view->model, ip, &lease) || lease.since_ms == 0 ||
		lease.client_len == 0)
		return;
	memcpy(proposal->client, lease.client, lease.client_len);
	proposal->decline.client = (ProtobufCBinaryData){lease.client_len, proposal->client};
	proposal->decline.by_probe = false;
}

void dhcp_propose_taken(struct dhcp_step *step, ipaddr ip)
{
	uint64_t ticket = enter(step, DHCP_PURPOSE_DECLINE, ip);
	if (ticket == 0)
		return;
	decline_for(step, begin_decline(step, ticket, ip), ip);
}

static void propose_lost(struct dhcp_step *step, const struct dhcp_acked_lease *lease, char *subnet)
{
	struct dhcp_proposal *proposal = begin_bind(step, 0, lease->ip, subnet);
	memcpy(proposal->client, lease->client, lease->client_bytes);
	pxe__client_info__init(&proposal->who);
	proposal->who.client = (ProtobufCBinaryData){lease->client_bytes, proposal->client};
	/* An identity is the hardware type, then the hardware address; else it is the client
	 * identifier, or in DHCPv6 its hash. */
	ProtobufCBinaryData id = {(size_t)lease->client_bytes - 1, proposal->client + 1};
	if (step->is6 && id.len != 6)
		return;
	if (lease->client[0] == MODEL_BY_CLIENT_ID)
		proposal->who.client_id = id;
	else
		proposal->who.mac = id;
}

bool dhcp_propose_again(
	struct dhcp_engine *engine, const struct dhcp_view *view, struct dhcp_effects *ret_effects)
{
	struct dhcp_acked_lease lease;
	bool more = true;
	while (more) {
		if (!dhcp_acked_next_lost(&engine->acked, view, &lease, &more))
			continue;
		const Pxe__Subnet *subnet = model_subnet_of(view->model, lease.ip);
		if (subnet == NULL)
			continue;
		struct dhcp_step step = {.engine = engine,
			.view = view,
			.is6 = ip_is6(lease.ip),
			.effects = ret_effects};
		propose_lost(&step, &lease, subnet->name);
		return true;
	}
	return false;
}
