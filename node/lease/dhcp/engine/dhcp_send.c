/* The answers themselves: OFFER, ACK and NAK, with what is counted and told of them. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "node/lease/dhcp/protocol/dhcp_boot.h"

/* `at_ip`: the address whose subnet and pool the reply describes. */
static void set_scopes(const struct dhcp_step *step, ipaddr at_ip, struct dhcp_plan *plan)
{
	const Pxe__Subnet *own = dhcp_step_subnet_of(step, at_ip);
	struct model_levels *levels = &step->engine->levels;
	plan->subnet = own != NULL ? own : step->subnet;
	model_levels_of(step->view->model, plan->subnet, step->client, at_ip, levels);
	plan->levels = levels;
	dhcp_terms_of(levels, &plan->terms);
}

static Pxe__EventKind event_of(const struct dhcp_step *step, enum dhcp_plan_kind kind)
{
	if (step->request->stage == DHCP_STAGE_INFORM)
		return PXE__EVENT_KIND__EVENT_DHCP_INFORM;
	return kind == DHCP_PLAN_OFFER ? PXE__EVENT_KIND__EVENT_DHCP_OFFER
				       : PXE__EVENT_KIND__EVENT_DHCP_ACK;
}

void dhcp_send_choose_boot(struct dhcp_step *step, ipaddr ip)
{
	struct dhcp_engine *engine = step->engine;
	const char *number =
		dhcp_number_of(&engine->numbers, step->view, step->request, step->client.host);
	const struct dhcp_boot_machine machine = {
		&engine->levels, step->identity != NULL ? &step->identity->draft.machine : NULL};

	dhcp_boot_choose(step->view, step->request, machine, ip, number, &engine->boot);
	if (dhcp_chainload_loops(
		    &engine->chainloads, step->request, &engine->boot, step->view->boot_ms)) {
		struct dhcp_request chainloaded = *step->request;

		chainloaded.is_chainloaded = true;
		dhcp_boot_choose(step->view, &chainloaded, machine, ip, number, &engine->boot);
	}
	/* A node that is not up to date may have missed that the host was armed. Firmware ignores its
	 * offer then, and keeps waiting for the other nodes. A client that has selected an offer has
	 * stopped waiting. */
	if (!step->view->fresh && step->request->stage != DHCP_STAGE_SELECTING)
		engine->boot.cancels = false;
	if (step->request->stage == DHCP_STAGE_BOOTP) /* its reply has no PXE options */
		engine->boot.cancels = false;
}

/* OFFER and ACK of `ip`. A machine that wants to boot and gets nothing to boot is worth a word. */
void dhcp_send_reply(struct dhcp_step *step, enum dhcp_plan_kind kind, ipaddr ip, uint32_t lease_s)
{
	ipaddr at_ip = ip != 0 ? ip : step->request->wanted_ip;
	struct boot_decision *boot = &step->engine->boot;
	struct dhcp_plan plan = {.kind = kind, .ip = ip, .lease_s = lease_s, .boot = boot};
	set_scopes(step, at_ip, &plan);
	if (ip != 0 && lease_s == DHCP_LEASE_OF_SCOPES)
		plan.lease_s = model_lease_time_of_levels(plan.levels, step->request->asked_s);
	dhcp_send_choose_boot(step, at_ip);
	if (!step->input->protocol->send(step, &plan))
		return;
	/* An ACK without a text records that the machine was sent to its disk. */
	const char *text = "";
	if (dhcp_boot_has_file(boot))
		text = boot->file;
	else if (boot->kind == BOOT_NONE || kind == DHCP_PLAN_OFFER)
		text = boot->why.text;
	dhcp_step_answered(step, event_of(step, kind), at_ip, text, boot);
}

/* The client counts from when it sent the request, so the time told reaches from the request's
 * arrival to the lease's end, and is never more than was granted. If the answer took long it is
 * what is left by now: who gets it may have asked again since. */
void dhcp_send_ack(struct dhcp_step *step, const struct lease *lease)
{
	uint64_t from_ms = step->arrival_ms;
	if (step->view->now_ms > from_ms + DHCP_WRITE_MS)
		from_ms = step->view->now_ms;
	if (lease->expires_ms <= from_ms) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_LATE);
		return;
	}
	uint64_t granted_ms = lease->expires_ms - lease->started_ms;
	uint64_t left_ms = lease->expires_ms - from_ms;
	uint64_t told_ms = left_ms < granted_ms ? left_ms : granted_ms;
	uint64_t told_s = (told_ms + 500) / 1000;
	if (told_s > UINT32_MAX)
		told_s = UINT32_MAX;
	if (told_s == 0)
		dhcp_step_drop(step, DHCP_COUNT_DROP_LATE);
	else
		dhcp_send_reply(step, DHCP_PLAN_ACK, lease->ip, (uint32_t)told_s);
}

/* Callers know why the quorum says no [P4]. */
void dhcp_send_nak(struct dhcp_step *step, ipaddr ip, const char *why)
{
	const struct dhcp_plan plan = {
		.kind = DHCP_PLAN_NAK, .subnet = step->subnet, .terms = step->terms, .why = why};
	if (step->input->protocol->send(step, &plan))
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_NAK, ip, why);
}

void dhcp_send_no_offer(struct dhcp_step *step)
{
	const struct dhcp_plan plan = {
		.kind = DHCP_PLAN_NAK, .subnet = step->subnet, .why = "no address is available"};
	if (step->is6)
		(void)step->input->protocol->send(step, &plan);
	else
		dhcp_step_drop(step, DHCP_COUNT_DROP_REFUSED);
}
