/* Answers from the node's own reserve: without the quorum, or when the pool is full. Nothing here
 * is ever refused aloud [P4], and no ACK leaves before its entry is durable [R2], unless the disk
 * stalls and the lease is committed. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include <assert.h>

static bool has_reserve(const struct dhcp_step *step)
{
	return step->view->reserve != NULL && step->subnet != NULL;
}

bool dhcp_reserve_knows(const struct dhcp_step *step, ipaddr ip)
{
	return has_reserve(step) && ip != 0 &&
	       reserve_knows(step->view->reserve, &step->view->reserve_view, &step->who, ip);
}

bool dhcp_reserve_is_merging(const struct dhcp_step *step, ipaddr ip)
{
	return has_reserve(step) && reserve_is_merging(step->view->reserve, &step->who, ip);
}

bool dhcp_reserve_is_past_promise(const struct dhcp_step *step, ipaddr ip)
{
	return has_reserve(step) && reserve_is_past_promise(&step->view->reserve_view, ip);
}

ipaddr dhcp_reserve_offered(const struct dhcp_step *step)
{
	if (!has_reserve(step) || step->subnet == NULL)
		return 0;
	return reserve_offered_ip(
		step->view->reserve, &step->view->reserve_view, &step->who, step->subnet);
}

ipaddr dhcp_reserve_choose(struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	struct reserve_grant grant;
	if (!has_reserve(step) || !reserve_offer(view->reserve, &view->reserve_view, step->client,
					  step->request->wanted_ip, 0, &grant))
		return 0;
	return grant.ip;
}

bool dhcp_reserve_leases(const struct dhcp_step *step)
{
	if (!has_reserve(step))
		return false;
	return reserve_leases(step->view->reserve, &step->view->reserve_view, step->client);
}

static void count_reply(struct dhcp_step *step, enum dhcp_count isolated)
{
	if (step->effects->has_reply && !step->view->has_quorum)
		dhcp_step_count(step, isolated);
}

bool dhcp_reserve_stands_in(const struct dhcp_step *step)
{
	return step->view->isolated || step->client.host != NULL || dhcp_step_is_unknown_time(step);
}

static bool find_offer(struct dhcp_step *step, struct reserve_grant *ret_grant)
{
	const struct dhcp_view *view = step->view;
	return reserve_offer(view->reserve, &view->reserve_view, step->client,
		step->request->wanted_ip, step->request->asked_s, ret_grant);
}

/* An isolated node has no journal entry for an address that another node leased, so it only noted
 * the DECLINE. true: the derived address is quarantined now, and the client's next one is due. */
static bool quarantine_declined(struct dhcp_step *step, ipaddr ip)
{
	return step->view->isolated && !step->effects->has_journal &&
	       dhcp_step_is_derived(step, ip) && dhcp_declined_is(step, ip) &&
	       dhcp_reserve_taken(step, ip);
}

bool dhcp_reserve_offer(struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;
	struct reserve_grant grant;
	if (!has_reserve(step) || !find_offer(step, &grant))
		return false;
	if (quarantine_declined(step, grant.ip) && !find_offer(step, &grant))
		return false;
	if (dhcp_declined_is(step, grant.ip))
		return false;
	if (dhcp_ask_whose(step, grant.ip))
		return true;
	if (!step->was_proposed)
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, request->wanted_ip, "");
	if (dhcp_ask_before_fallback(step, grant.ip))
		return true;
	dhcp_step_count(step, DHCP_COUNT_FROM_RESERVE);
	dhcp_send_reply(step, DHCP_PLAN_OFFER, grant.ip, grant.lease_s);
	count_reply(step, DHCP_COUNT_ISOLATED_OFFER);
	return true;
}

void dhcp_reserve_note(struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;
	if (!has_reserve(step) || request->stage != DHCP_STAGE_SELECTING || request->wanted_ip == 0)
		return;
	reserve_on_selected(step->view->reserve, &step->view->reserve_view, &step->who,
		step->subnet, request->wanted_ip);
}

/* true: a write for the client is under way, and this request was seen to. */
static bool is_under_way(struct dhcp_step *step, ipaddr ip)
{
	struct dhcp_hold *pending = &step->engine->pending;
	struct dhcp_held *held = dhcp_hold_find(pending, step->request, DHCP_PURPOSE_JOURNAL);
	if (held == NULL)
		return false;
	if (held->wanted_ip != ip) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_CLIENT_BUSY);
		return true;
	}
	dhcp_step_drop(step, DHCP_COUNT_MERGED);
	dhcp_hold_update(pending, held, step->input, step->arrival_ms);
	return true;
}

/* By ourselves we promise an address for MCLT at most: too little for BOOTP, unless the cluster has
 * promised more. */
static bool is_too_short(const struct dhcp_step *step, ipaddr ip)
{
	struct lease lease;
	return step->request->stage == DHCP_STAGE_BOOTP &&
	       !(model_lease_of_ip(step->view->model, ip, &lease) &&
		       dhcp_step_is_for_good(&lease, step->view->now_ms));
}

static void note_request(struct dhcp_step *step, ipaddr ip)
{
	dhcp_step_count(step, DHCP_COUNT_FROM_RESERVE);
	if (!step->was_proposed)
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_REQUEST, ip, "");
}

/* Returns true if it has acknowledged a committed lease, without waiting for the journal [P3]. */
static bool confirm_lease(struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	struct dhcp_journal *journal = &step->effects->journal;
	struct reserve_grant grant;
	if (!reserve_confirm(view->reserve, &view->reserve_view, step->client, ip,
		    step->request->asked_s, &grant, &journal->write))
		return false;
	journal->ticket = 0;
	step->effects->has_journal = journal->write.key_bytes > 0;
	dhcp_wait_drop_other_extension(step, ip);
	note_request(step, ip);
	dhcp_send_reply(step, DHCP_PLAN_ACK, ip, grant.lease_s);
	count_reply(step, DHCP_COUNT_ISOLATED_ACK);
	return true;
}

bool dhcp_reserve_request(struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	struct dhcp_hold *pending = &step->engine->pending;
	struct dhcp_journal *journal = &step->effects->journal;
	struct reserve_grant grant;
	assert(!step->effects->has_journal);
	if (!has_reserve(step) || ip == 0 || is_too_short(step, ip) || dhcp_declined_is(step, ip))
		return false;
	if ((view->writes_stall && confirm_lease(step, ip)) || is_under_way(step, ip))
		return true;
	if (dhcp_ask_before_fallback(step, ip))
		return true;
	if (pending->count == pending->capacity) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_PENDING_FULL);
		return true;
	}
	if (!reserve_grant(view->reserve, &view->reserve_view, step->client, ip,
		    step->request->asked_s, &grant, &journal->write))
		return false;
	dhcp_wait_drop_other_extension(step, ip);
	struct dhcp_held *held =
		dhcp_hold_add(pending, step->input, step->request, DHCP_PURPOSE_JOURNAL, view);
	assert(held != NULL);
	held->wanted_ip = ip;
	held->arrival_ms = step->arrival_ms;
	held->lease_s = grant.lease_s;
	held->end_ms = view->boot_ms + (uint64_t)grant.lease_s * 1000;
	journal->ticket = dhcp_hold_ticket(pending, held);
	step->effects->has_journal = true;
	note_request(step, ip);
	return true;
}

/* The time told never reaches beyond what was granted, also if the client counts from when it gets
 * the answer. */
void dhcp_reserve_durable(struct dhcp_step *step, const struct dhcp_held *held)
{
	uint64_t now_ms = step->view->boot_ms;
	uint64_t told_s = held->lease_s;
	if (now_ms - held->added_ms > DHCP_WRITE_MS)
		told_s = now_ms < held->end_ms ? (held->end_ms - now_ms) / 1000 : 0;
	if (told_s == 0) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_LATE);
		return;
	}
	dhcp_send_reply(step, DHCP_PLAN_ACK, held->wanted_ip, (uint32_t)told_s);
	count_reply(step, DHCP_COUNT_ISOLATED_ACK);
}

bool dhcp_reserve_decline(struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	ipaddr ip = step->request->wanted_ip;
	assert(!step->effects->has_journal);
	if (view->reserve == NULL)
		return false;
	if (!reserve_decline(view->reserve, &view->reserve_view, &step->who, ip,
		    &step->effects->journal.write))
		return false;
	step->effects->has_journal = true;
	step->effects->journal.ticket = 0;
	dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_DECLINE, ip,
		"the client found the address in use");
	return true;
}

bool dhcp_reserve_taken(struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	assert(!step->effects->has_journal);
	if (!has_reserve(step))
		return false;
	if (!reserve_taken(view->reserve, &view->reserve_view, step->client, ip,
		    &step->effects->journal.write))
		return false;
	step->effects->has_journal = true;
	step->effects->journal.ticket = 0;
	return true;
}
