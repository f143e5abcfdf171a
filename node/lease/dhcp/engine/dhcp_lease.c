/* What each state of a client gets (RFC 2131 §4.3): an answer, a proposal, or silence. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "node/lease/dhcp/protocol/dhcp_obstacle.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "store/model/lease/lease_preview.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_sibling.h"
#include <stdio.h>
#include <string.h>

/* So long it may take until each node knows of a new lease. */
#define DHCP_LEASE_NEWS_MS 500

/* Would the configuration, as it is now, still give this address to the client? */
bool dhcp_lease_is_still_given(const struct dhcp_step *step, ipaddr ip)
{
	const struct model *model = step->view->model;
	ipaddr reserved = model_link_reserved_ip(model, step->client);
	if (reserved != 0)
		return reserved == ip;
	if (model_host_of_ip(model, ip) != NULL || model_is_relay_address(&step->who, ip))
		return false;
	const Pxe__Subnet *subnet = dhcp_step_subnet_of(step, ip);
	if (subnet == NULL || !model_subnet_assigns(subnet, &step->who))
		return false;
	return (step->is6 && model_is_derived_for(model, subnet, &step->who, ip)) ||
	       model_pool_for(model, subnet, step->client, ip) != NULL;
}

/* The binding that may be offered without the log [R9]. Since a recovery another may have been given
 * what was only offered. */
static bool find_known_binding(const struct dhcp_step *step, struct lease *ret_lease)
{
	uint64_t now_ms = step->view->now_ms;
	struct lease lease;
	/* A busy leader often has yet to apply a commit. It will have done so after defer_offer(). */
	const bool catches_up = step->view->self == step->view->leader &&
				!dhcp_step_is_confirmed(step) && !step->was_proposed;
	if ((!step->view->fresh && !catches_up) || !dhcp_step_lease(step, &lease) ||
		dhcp_declined_is(step, lease.ip))
		return false;
	Pxe__LeaseState state = lease_state_at(&lease, now_ms);
	bool holds =
		state == PXE__LEASE_STATE__LEASE_BOUND ||
		(state == PXE__LEASE_STATE__LEASE_OFFERED && !dhcp_step_is_unknown_time(step) &&
			lease.expires_ms >= now_ms + DHCP_OFFER_LEFT_MS);
	if (!holds || !dhcp_lease_is_still_given(step, lease.ip))
		return false;
	*ret_lease = lease;
	return true;
}

/* A system requests the lease that its firmware got a moment ago, and is the first to send a name. Unless
 * DNS needs that name, a retransmission skips the commit, because the other nodes' disks may have stalled. */
static bool has_new_name(const struct dhcp_step *step, const struct lease *lease)
{
	const Pxe__Settings *settings = model_settings(step->view->model);
	const char *name = step->request->hostname;
	return (!step->is_repeat || msg_publishes_names(settings)) && rule_is_name(name) &&
	       strcmp(name, lease->hostname) != 0;
}

/* The machine is back from another network. Its name follows the lease that was granted last. */
static bool has_come_back(const struct dhcp_step *step, const struct lease *lease)
{
	const struct model *model = step->view->model;
	struct model_sibling siblings[MODEL_SIBLINGS_MAX];
	if (step->is_repeat || !msg_publishes_names(model_settings(model)))
		return false;
	for (size_t i = model_siblings_of_lease(model, lease->ip, siblings); i-- > 0;)
		if (ip_same_family(siblings[i].ip, lease->ip) &&
			siblings[i].started_ms > lease->started_ms)
			return true;
	return false;
}

/* An isolated node offers a client its newest lease, so the return to an older one must be committed [P3]. */
static bool selects_older_lease(const struct dhcp_step *step, ipaddr ip)
{
	const enum dhcp_stage stage = step->request->stage;
	struct lease newest;
	return (stage == DHCP_STAGE_SELECTING || stage == DHCP_STAGE_DISCOVER) &&
	       dhcp_step_lease(step, &newest) && newest.ip != ip;
}

/* What the state has for the client, and needs no log [R9]: a REQUEST repeats within the first
 * quarter of its lease, as a netboot asks three times in a minute. BOOTP and DHCP may take turns:
 * neither gets the time of the other. */
static bool is_known_lease(const struct dhcp_step *step, ipaddr ip, struct lease *ret_lease)
{
	uint64_t now_ms = step->view->now_ms;
	if (!step->view->fresh || !model_lease_of_ip(step->view->model, ip, ret_lease) ||
		!dhcp_step_is_clients(step, ret_lease) || dhcp_declined_is(step, ip) ||
		model_is_relay_address(&step->who, ip) ||
		lease_state_at(ret_lease, now_ms) != PXE__LEASE_STATE__LEASE_BOUND)
		return false;
	if (step->request->stage == DHCP_STAGE_BOOTP)
		return dhcp_step_is_for_good(ret_lease, now_ms);
	/* A DHCPv6 reply can move the client to its new address. */
	if (has_new_name(step, ret_lease) || (step->is6 && !dhcp_lease_is_still_given(step, ip)) ||
		selects_older_lease(step, ip) || has_come_back(step, ret_lease))
		return false;
	uint64_t granted_ms = ret_lease->expires_ms - ret_lease->started_ms;
	return granted_ms != MODEL_BOOTP_MS && now_ms < ret_lease->started_ms + granted_ms / 4;
}

/* The address that a REQUEST is for. One that names none means the address that was offered, else the
 * client's last one (FIELD 13); 0: none is known. */
static ipaddr requested_address(const struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	struct lease lease;
	if (step->request->wanted_ip != 0)
		return step->request->wanted_ip;
	if (step->is6) /* FIELD6 15 */
		return model_address_without_offer(view->model, step->client, view->now_ms);
	ipaddr from_reserve = dhcp_reserve_offered(step);
	if (from_reserve != 0 && (view->isolated || dhcp_reserve_leases(step)))
		return from_reserve;
	ipaddr ip = model_offered_ip(view->model, step->client, view->now_ms);
	if (ip != 0 || from_reserve != 0)
		return ip != 0 ? ip : from_reserve;
	return dhcp_step_lease(step, &lease) ? lease.ip : 0;
}

/* An address that nobody holds and that is nobody's, asked for by a client to whom nothing else is
 * reserved: another server may know better, so RFC 2131 §4.3.2 wants silence. */
bool dhcp_lease_is_unknown(const struct dhcp_step *step, ipaddr ip)
{
	const struct model *model = step->view->model;
	struct lease lease;
	return !model_lease_of_ip(model, ip, &lease) && model_host_of_ip(model, ip) == NULL &&
	       dhcp_step_previous_ip(step) != ip &&
	       model_reserved_ip(model, step->subnet, step->client) == 0;
}

/* Is the client wrong about its address: it starts anew with one that it remembers, and the cluster
 * knows that it has another (RFC 2131 §4.3.2)? What a node may have leased to it while it was alone
 * is its own until that is merged; and whether a lease of its own is over is for the log to say,
 * whose time may be behind ours [P4]. */
bool dhcp_lease_is_mistaken(const struct dhcp_step *step, ipaddr ip)
{
	const struct model *model = step->view->model;
	uint64_t now_ms = step->view->now_ms;
	struct lease own, asked;
	if (step->request->stage != DHCP_STAGE_INIT_REBOOT || !step->view->has_quorum ||
		dhcp_step_is_unknown_time(step) || !dhcp_step_lease(step, &own) || own.ip == ip ||
		own.since_ms == 0 || lease_state_at(&own, now_ms) == PXE__LEASE_STATE__LEASE_FREE)
		return false;
	return model_reserved_ip(model, step->subnet, step->client) != ip &&
	       (!model_lease_of_ip(model, ip, &asked) ||
		       (!dhcp_step_is_clients(step, &asked) &&
			       lease_state_at(&asked, now_ms) == PXE__LEASE_STATE__LEASE_FREE)) &&
	       model_block_of(model, ip) == NULL && !model_is_on_hold(model, ip) &&
	       !dhcp_reserve_knows(step, ip);
}

/* An OFFER of a running lease needs no commit, but a read-index confirmation, which costs a follower far
 * more messages. After a DECLINE, the DISCOVER must go to the node that has queued it. */
static bool discovers_own_lease(const struct dhcp_step *step)
{
	struct lease lease;
	return !step->is6 && dhcp_step_lease(step, &lease) && lease.since_ms != 0 &&
	       !dhcp_declined_is(step, lease.ip);
}

/* A lease that was granted a moment ago may not be known to all: then the leader answers, too, and
 * so does another node that cannot tell. The leader is not fresh each time that it has yet to apply
 * what was committed: who waits for it then waits for nobody else. */
bool dhcp_lease_is_for_leader(const struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;
	bool leads = step->view->self == step->view->leader;
	struct lease lease;
	if (step->subnet == NULL || step->is_leaseless || (!step->view->fresh && !leads))
		return false;
	if (request->stage == DHCP_STAGE_DISCOVER)
		return discovers_own_lease(step);
	if (request->stage != DHCP_STAGE_SELECTING && request->stage != DHCP_STAGE_INIT_REBOOT &&
		request->stage != DHCP_STAGE_REBINDING &&
		!(step->is6 && request->stage == DHCP_STAGE_RENEWING))
		return false;
	ipaddr ip = requested_address(step);
	return !is_known_lease(step, ip, &lease) ||
	       (leads && step->view->now_ms < lease.started_ms + DHCP_LEASE_NEWS_MS);
}

/* Could the other nodes have given the address to another client, if this node's clocks have stood
 * still? That is so for a lease that the cluster knows or may have merged. A reserved address does
 * not move without this node [R5]. */
static bool may_have_expired(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	struct lease lease;
	if (!view->others_suffice ||
		model_reserved_ip(view->model, step->subnet, step->client) == ip)
		return false;
	return ((model_lease_of_ip(view->model, ip, &lease) ||
			model_retained_lease_of_ip(view->model, ip, &lease)) &&
		       dhcp_step_is_clients(step, &lease)) ||
	       dhcp_reserve_is_merging(step, ip);
}

/* An isolated node extends a lease by its own clock [R3], and no other node can confirm that. Its
 * virtual machine may have resumed from a long pause just before any request. So each request first
 * leaves the connections time to return, and then the address is probed, unless it is derived.
 * true: the request waits. */
static bool defer_extension(struct dhcp_step *step, ipaddr ip)
{
	return dhcp_wait_for_peers(step, ip) ||
	       (!dhcp_step_is_derived(step, ip) && dhcp_ask_before_extending(step, ip));
}

/* A client that retransmits around an election can get a fallback address and an offer of the cluster.
 * If it chooses the first, its request is committed, which frees the second. A DHCPv6 request would be
 * moved to the offered address instead, and after a recovery the request would be dropped.
 * A retransmission skips the commit, because the other nodes' disks may have stalled [P3]. */
static bool declines_committed_offer(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	struct lease lease;
	return view->has_quorum && !step->is6 && step->request->stage == DHCP_STAGE_SELECTING &&
	       !step->is_repeat && !dhcp_step_is_unknown_time(step) &&
	       model_block_of(view->model, ip) != NULL && dhcp_step_lease(step, &lease) &&
	       lease_state_at(&lease, view->now_ms) == PXE__LEASE_STATE__LEASE_OFFERED;
}

/* Without quorum, and until the cluster has merged a lease, the node's own journal records it.
 * true: the request was granted, waits, or exceeded the rate limit. */
static bool bind_in_journal(struct dhcp_step *step, ipaddr ip)
{
	bool isolated = step->view->isolated;
	if (!isolated && (!dhcp_reserve_knows(step, ip) || declines_committed_offer(step, ip)))
		return false;
	if (step->is6 && !dhcp_reserve_knows(step, ip) && !dhcp_step_is_known(step) &&
		!dhcp_pace_admit_bind(step))
		return true;
	if (may_have_expired(step, ip)) {
		if (isolated && defer_extension(step, ip))
			return true;
		if (!isolated && !dhcp_step_is_confirmed(step))
			return dhcp_wait_for_word(step);
	} else if (isolated && dhcp_reserve_is_past_promise(step, ip) &&
		   !dhcp_step_is_derived(step, ip) && dhcp_ask_before_extending(step, ip)) {
		/* A node of a pair whose disk was reverted cannot know that while it is alone. */
		return true;
	}
	return dhcp_reserve_request(step, ip);
}

/* Bind the client to `ip` and acknowledge it: from the state [R9], by our reserve, or by the log.
 * create: as in Pxe__Bind. */
static void bind_lease(struct dhcp_step *step, ipaddr ip, bool create)
{
	const struct dhcp_request *request = step->request;
	struct lease lease;
	if (dhcp_ask_whose(step, ip))
		return;
	bool is_known = is_known_lease(step, ip, &lease);
	bool is_sure = dhcp_step_is_confirmed(step);
	if (is_known && !is_sure && dhcp_wait_for_word(step))
		return;
	if (is_known && is_sure &&
		dhcp_acked_add(&step->engine->acked, step->view, ip, request->client,
			request->client_bytes)) {
		dhcp_step_count(step, DHCP_COUNT_FROM_STATE);
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_REQUEST, ip, "");
		dhcp_send_ack(step, &lease);
		return;
	}
	if (bind_in_journal(step, ip))
		return;
	if (step->view->isolated)
		dhcp_step_drop(step, DHCP_COUNT_DROP_ISOLATED);
	else if (!create && !step->is6 && step->view->fresh && dhcp_lease_is_unknown(step, ip))
		dhcp_step_drop(step, DHCP_COUNT_DROP_UNKNOWN);
	else
		dhcp_propose_bind(step, ip, create);
}

/* The DISCOVER is to be acknowledged at once (RFC 4039). */
static bool is_rapid(const struct dhcp_step *step)
{
	return step->terms.rapid_commit && step->view->has_quorum &&
	       step->request->stage == DHCP_STAGE_DISCOVER && step->request->rapid_commit;
}

void dhcp_lease_offer(struct dhcp_step *step, ipaddr ip)
{
	/* A second relay's copy of the request has arrived since the address was chosen. The client's
	 * retransmission gets another one. */
	if (model_is_relay_address(&step->who, ip)) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_TAKEN);
		return;
	}
	if (is_rapid(step))
		bind_lease(step, ip, true);
	else
		dhcp_send_reply(step, DHCP_PLAN_OFFER, ip, DHCP_LEASE_OF_SCOPES);
}

static void refuse_isolated(struct dhcp_step *step)
{
	dhcp_step_drop(step, DHCP_COUNT_DROP_ISOLATED);
	struct dhcp_turned_away *last = &step->engine->turned_away;
	struct diag why;

	if (model_subnet_assigns(step->subnet, &step->who)) {
		last->boot_ms = step->view->boot_ms;
		snprintf(last->subnet, sizeof last->subnet, "%s", step->subnet->name);
	}
	diag_set(&why, CODE_ONLY(no_quorum),
		"this node has no quorum, and no fallback address for the machine");
	dhcp_step_refused(step, PXE__VERDICT__VERDICT_LIMIT, &why);
}

/* To a client for whom our state holds nothing that may be offered as it is. */
static void offer_new(struct dhcp_step *step)
{
	if (dhcp_wait_for_reserved(step))
		return;
	if (!step->view->isolated)
		dhcp_propose_offer(step);
	else if ((dhcp_step_is_known(step) || dhcp_pace_admit(step)) && !dhcp_reserve_offer(step))
		refuse_isolated(step);
}

/* With quorum, an IPv6 address that no other client can get is advertised even from a state that
 * lags: the REQUEST is what counts, and it is never refused for naming the wrong address.
 * false: it requires an Offer. */
static bool offer_without_log(struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	if (!step->is6 || !view->has_quorum)
		return false;
	ipaddr ip = model_address_without_offer(view->model, step->client, view->now_ms);
	if (ip == 0 || dhcp_declined_is(step, ip))
		return false;
	if (dhcp_step_is_known(step) || dhcp_pace_admit(step)) {
		dhcp_step_count(step, DHCP_COUNT_FROM_STATE);
		dhcp_step_event(
			step, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, step->request->wanted_ip, "");
		dhcp_lease_offer(step, ip);
	}
	return true;
}

/* A virtual machine that has just resumed would offer what is another client's by now, and the NAK
 * that follows ends a UEFI boot [P4]. true: the DISCOVER waits for a confirmation, or for the log. */
static bool defer_offer(struct dhcp_step *step)
{
	if (dhcp_step_is_confirmed(step) || step->was_proposed)
		return false;
	if (!dhcp_wait_for_word(step))
		offer_new(step);
	return true;
}

/* Has this node extended a committed lease of the client, and not merged that yet? */
static bool has_unmerged_extension(const struct dhcp_step *step)
{
	struct lease lease;
	return step->view->has_quorum && dhcp_step_lease(step, &lease) &&
	       dhcp_reserve_knows(step, lease.ip) && may_have_expired(step, lease.ip);
}

static void answer_discover(struct dhcp_step *step)
{
	struct lease lease;
	if (dhcp_wait_behind_decline(step) || dhcp_pace_delay(step))
		return;
	if (has_unmerged_extension(step) && defer_offer(step))
		return;
	/* What we gave alone we offer again until the cluster has taken it over, whatever that has
	 * for the client [P6]. */
	if (dhcp_reserve_leases(step) && dhcp_reserve_offer(step))
		return;
	if (offer_without_log(step))
		return;
	if (!find_known_binding(step, &lease)) {
		offer_new(step);
		return;
	}
	if (defer_offer(step))
		return;
	dhcp_step_count(step, DHCP_COUNT_FROM_STATE);
	dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, step->request->wanted_ip, "");
	if (!dhcp_ask_first(step, &lease))
		dhcp_lease_offer(step, lease.ip);
}

/* May the log bind the client to a pool address that it knows nothing of? Who starts anew from what
 * it remembers has to have a lease; and since a recovery an OFFER from before may have been passed
 * on by those who are gone. */
static bool may_create(const struct dhcp_step *step)
{
	enum dhcp_stage stage = step->request->stage;
	if (stage == DHCP_STAGE_SELECTING)
		return !dhcp_step_is_unknown_time(step);
	return stage != DHCP_STAGE_INIT_REBOOT;
}

/* A system that restarts gets its host's reservation as soon as that is available. One that only renews is
 * left alone, because its root file system or its connections may depend on the address. */
static bool restarts_with_reservation(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	if (step->request->stage != DHCP_STAGE_INIT_REBOOT || step->client.host == NULL ||
		!view->has_quorum || dhcp_step_is_unknown_time(step) ||
		model_host_of_ip(view->model, ip) == step->client.host ||
		dhcp_reserve_knows(step, ip))
		return false;
	return model_link_reserved_ip(view->model, step->client) != 0 &&
	       model_blocked_reservation(view->model, step->client, view->now_ms).ip == 0;
}

/* Why our state refuses the address to the client; NULL: it does not. */
static const char *local_refusal(const struct dhcp_step *step, ipaddr ip)
{
	if (!step->view->fresh)
		return NULL;
	if (step->request->stage != DHCP_STAGE_RENEWING && step->view->has_quorum &&
		dhcp_step_subnet_of(step, ip) == NULL)
		return "wrong network";
	if (restarts_with_reservation(step, ip))
		return "this client has a reserved address";
	return dhcp_lease_is_mistaken(step, ip) ? "this client has another address" : NULL;
}

static void answer_request(struct dhcp_step *step)
{
	/* Another node may have made an offer that our state does not have yet. */
	if (step->request->wanted_ip == 0 && step->view->has_quorum &&
		!dhcp_step_is_confirmed(step) && dhcp_wait_for_word(step))
		return;
	ipaddr ip = requested_address(step);
	if (ip == 0) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_UNKNOWN);
		return;
	}
	const char *why = local_refusal(step, ip);
	if (why != NULL && dhcp_step_is_confirmed(step)) {
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_REQUEST, ip, "");
		dhcp_send_nak(step, ip, why);
	} else if (why == NULL || !dhcp_wait_for_word(step)) {
		bind_lease(step, ip, may_create(step));
	}
}

/* A pool address that the cluster has no lease of, as after a restore. The client that renews it
 * keeps it, as in IPv4. */
static bool is_unrecorded(const struct dhcp_step *step, ipaddr ip)
{
	struct lease lease;
	return !dhcp_step_is_derived(step, ip) && dhcp_lease_is_still_given(step, ip) &&
	       model_host_of_ip(step->view->model, ip) == NULL &&
	       (!model_lease_of_ip(step->view->model, ip, &lease) ||
		       lease_state_at(&lease, step->view->now_ms) == PXE__LEASE_STATE__LEASE_FREE);
}

/* DHCPv6 has no NAK: the requested address is a hint, and the reply holds what the client may have.
 * An address of a fallback pool is left to the pool's node, which may have offered or leased it;
 * a REQUEST gets another one only if that node has not answered. */
static void answer_request6(struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;
	bool selects = request->stage == DHCP_STAGE_SELECTING;
	bool takes_any =
		selects && (request->wanted_ip == 0 || step->is_repeat || request->waited_s > 0);
	ipaddr ip = 0;
	if (takes_any && (step->view->isolated || dhcp_reserve_leases(step)))
		ip = dhcp_reserve_choose(step);
	if (ip == 0)
		ip = requested_address(step);
	bool is_left = !takes_any && model_block_of(step->view->model, ip) != NULL;
	bind_lease(step, ip, !is_left && (selects ? may_create(step) : is_unrecorded(step, ip)));
}

/* ---- clients that get no OFFER: those that have an address already, and those of before DHCP */

/* Configuration only (RFC 2131 §4.3.5): no lease, no times, no address. */
static void answer_inform(struct dhcp_step *step)
{
	if (dhcp_pace_admit_options(step))
		dhcp_send_reply(step, DHCP_PLAN_ACK, 0, 0);
}

/* RFC 1534: only a machine for which an operator reserved an address, since it keeps that for ever
 * and never says so. */
static void answer_bootp(struct dhcp_step *step)
{
	ipaddr ip = model_reserved_ip(step->view->model, step->subnet, step->client);
	if (ip == 0)
		dhcp_step_drop(step, DHCP_COUNT_DROP_BOOTP);
	else
		bind_lease(step, ip, true);
}

/* ---- the cluster's own servers */

/* Other clients may use the MAC address of a server: its containers, a DHCP client beside its static
 * address, or the installer that replaces it. They do not request the node's address. */
static bool is_from_card(const struct dhcp_step *step, const Pxe__NodeCard *card)
{
	const struct dhcp_request *request = step->request;
	const struct model *model = step->view->model;
	if (card->mac.len == 0 || card->mac.len != request->mac_bytes ||
		memcmp(card->mac.data, request->mac, card->mac.len) != 0)
		return false;
	return request->wanted_ip == msg_ip_get(card->ip) ||
	       (card->leased && !model_is_by_client_id(&step->who) &&
		       (step->client.host == NULL ||
			       !once_is_open(model_once(model, step->client.host->name))));
}

/* Returns the node's address on the client's link if the client is that node's server, or 0. */
static ipaddr node_address(const struct dhcp_step *step)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	if (step->is6 || !step->request->is_system || step->is_leaseless || step->subnet == NULL ||
		step->request->stage > DHCP_STAGE_REBINDING)
		return 0;
	const size_t count = model_members(step->view->model, members, MODEL_MEMBERS_MAX);
	for (size_t i = 0; i < count; i++) {
		const Pxe__NodeServer *server = members[i]->server;
		for (size_t k = 0; server != NULL && k < server->n_cards; k++) {
			const ipaddr ip = msg_ip_get(server->cards[k]->ip);
			if (is_from_card(step, server->cards[k]) &&
				msg_member_has_ip(members[i], ip) &&
				dhcp_step_subnet_of(step, ip) != NULL)
				return ip;
		}
	}
	return 0;
}

/* No other client gets a node's address, so this needs no lease. It must not need a quorum either,
 * which may depend on this reply. Returns false if the client is not a server of the cluster. */
static bool answer_own_server(struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;
	const ipaddr ip = node_address(step);
	if (ip == 0)
		return false;
	const bool discovers = request->stage == DHCP_STAGE_DISCOVER;
	dhcp_step_event(step,
		discovers ? PXE__EVENT_KIND__EVENT_DHCP_DISCOVER
			  : PXE__EVENT_KIND__EVENT_DHCP_REQUEST,
		request->wanted_ip, "");
	if (discovers || request->wanted_ip == ip || request->wanted_ip == 0)
		dhcp_send_reply(step, discovers ? DHCP_PLAN_OFFER : DHCP_PLAN_ACK, ip,
			DHCP_LEASE_OF_SCOPES);
	else if (step->view->fresh)
		dhcp_send_nak(step, request->wanted_ip, "this client has another address");
	else
		dhcp_step_drop(step, DHCP_COUNT_DROP_NO_QUORUM);
	return true;
}

/* ---- what is given up */

/* RELEASE and DECLINE of what is not the client's own are not worth a log entry, if we know that
 * for sure. */
static bool is_foreign_to_fresh_state(const struct dhcp_step *step)
{
	struct lease lease;
	if (!step->view->fresh)
		return false;
	return !model_lease_of_ip(step->view->model, step->request->wanted_ip, &lease) ||
	       !dhcp_step_is_clients(step, &lease) ||
	       lease.state == PXE__LEASE_STATE__LEASE_DECLINED;
}

/* Without the quorum a released address stays its client's: the others would not know. One that the
 * client found in use is not given out again here. */
static void answer_giving_up(struct dhcp_step *step)
{
	bool releases = step->request->stage == DHCP_STAGE_RELEASE;
	if (!releases && dhcp_reserve_decline(step))
		return;
	/* A DECLINE can follow its ACK before this node has applied the lease. */
	if (!releases && step->view->has_quorum &&
		!(dhcp_step_is_confirmed(step) && step->view->fresh) &&
		dhcp_wait_with_decline(step))
		return;
	if (is_foreign_to_fresh_state(step))
		dhcp_step_drop(step, DHCP_COUNT_DROP_UNKNOWN);
	else if (step->view->isolated)
		dhcp_step_drop(step,
			releases ? DHCP_COUNT_DROP_ISOLATED_RELEASE : DHCP_COUNT_DROP_ISOLATED);
	else if (releases)
		dhcp_propose_release(step);
	else
		dhcp_propose_decline(step);
}

static void refuse_no_subnet(struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;
	struct diag diag;
	if (request->link_ip != IP6_ANY)
		diag_set(&diag, CODE(subnet_missing__link), "no subnet for %s%s",
			request->is_relayed ? "relay " : "", TEXT_IP(request->link_ip));
	else if (request->is_relayed)
		diag_set(&diag, CODE_ONLY(subnet_missing),
			"relay %s sends no link address; give it a global IPv6 address on the client's link",
			TEXT_IP(step->input->source_ip));
	else
		diag_set(&diag, CODE_ONLY(subnet_missing),
			"no IPv6 subnet is known to be on the nodes' segment; add a service address of "
			"that subnet, or put it into one shared network with the nodes' IPv4 subnet");
	dhcp_step_drop(step, DHCP_COUNT_DROP_NO_SUBNET);
	dhcp_step_refused(step, PXE__VERDICT__VERDICT_NO_SUBNET, &diag);
}

/* The client gets no NAK and no lease is changed, so a forged request affects only itself. */
static void refuse_relay_address(struct dhcp_step *step)
{
	const ipaddr ip = step->request->relay_ip;
	struct diag diag;
	dhcp_obstacle_of_relay(step->client.host, ip, &diag);
	dhcp_step_drop(step, DHCP_COUNT_DROP_TAKEN);
	dhcp_step_refused(step, PXE__VERDICT__VERDICT_IN_USE, &diag);
	if (dhcp_relay_take_alarm(step))
		dhcp_step_problem(step, PXE__EVENT_KIND__EVENT_ALARM, ip,
			PXE__BOOT_CAUSE__BOOT_CAUSE_NONE, &diag);
}

void dhcp_lease_answer(struct dhcp_step *step)
{
	if (answer_own_server(step) || dhcp_propose_identify(step) || dhcp_wait_for_binding(step))
		return;
	if (step->is_leaseless) {
		step->input->protocol->answer_leaseless(step);
		return;
	}
	if (dhcp_declined_refuse(step))
		return;
	enum dhcp_stage stage = step->request->stage;
	if (stage == DHCP_STAGE_RELEASE || stage == DHCP_STAGE_DECLINE)
		answer_giving_up(step);
	else if (step->subnet == NULL)
		refuse_no_subnet(step);
	else if (stage == DHCP_STAGE_INFORM)
		answer_inform(step);
	else if (dhcp_relay_is_reserved(step))
		refuse_relay_address(step);
	else if (stage == DHCP_STAGE_DISCOVER)
		answer_discover(step);
	else if (stage == DHCP_STAGE_BOOTP)
		answer_bootp(step);
	else if (step->is6)
		answer_request6(step);
	else
		answer_request(step);
}
