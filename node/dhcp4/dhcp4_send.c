/* The answers themselves: OFFER, ACK and NAK, with what is counted and told of them. */
#include "node/dhcp4/dhcp4_step.h"

#include "node/dhcp4/dhcp4_boot.h"
#include "node/dhcp4/dhcp4_pxe.h"

bool dhcp4_send_plan(struct dhcp4_step *step, const struct dhcp4_plan *plan)
{
	if (!dhcp4_reply_build(plan, &step->effects->reply)) {
		dhcp4_step_drop(step, DHCP4_COUNT_DROP_REPLY_LONG);
		return false;
	}
	step->effects->has_reply = true;
	bool bootp = plan->type == DHCP4_BOOTP;
	dhcp4_step_count(
		step->engine, bootp ? DHCP4_COUNT_BOOTP_SENT : dhcp4_count_of_type(plan->type));
	return true;
}

/* `at_ip`: the address whose subnet and pool the answer speaks of. */
static struct dhcp4_plan plan_of(const struct dhcp4_step *step, enum dhcp4_type type, ipaddr at_ip)
{
	struct dhcp4_plan plan = {
		.view = step->view,
		.request = step->request,
		.subnet = step->subnet,
		.host = step->host,
		.type = type,
		.terms = step->terms,
		.server_id = step->server_id,
		.selected = step->selected,
		.rapid = type == DHCP4_ACK && step->request->stage == DHCP4_STAGE_DISCOVER,
	};
	if (type == DHCP4_NAK)
		return plan;
	const Pxe__Subnet *own = dhcp4_step_subnet_of(step, at_ip);
	struct model_levels *levels = &step->engine->levels;
	if (own != NULL)
		plan.subnet = own;
	model_levels_of(step->view->model, plan.subnet, &step->who, at_ip, levels);
	plan.levels = levels;
	dhcp4_terms_of(levels, &plan.terms);
	return plan;
}

static Pxe__EventKind event_of(const struct dhcp4_step *step, enum dhcp4_type type)
{
	if (step->request->stage == DHCP4_STAGE_INFORM)
		return PXE__EVENT_KIND__EVENT_DHCP_INFORM;
	return type == DHCP4_OFFER ? PXE__EVENT_KIND__EVENT_DHCP_OFFER
				   : PXE__EVENT_KIND__EVENT_DHCP_ACK;
}

/* OFFER and ACK of `ip`. A machine that wants to boot and gets nothing to boot is worth a word. */
void dhcp4_send_reply(struct dhcp4_step *step, enum dhcp4_type type, ipaddr ip, uint32_t lease_s)
{
	ipaddr at_ip = ip != 0 ? ip : step->request->wanted_ip;
	struct dhcp4_plan plan = plan_of(step, type, at_ip);
	struct boot_decision *boot = &step->engine->boot;
	plan.ip = ip_v4(ip);
	plan.lease_s = lease_s;
	dhcp4_boot_choose(step->view, step->request, plan.levels, ip_v4(at_ip), boot);
	plan.boot = boot;
	if (!dhcp4_send_plan(step, &plan))
		return;
	const char *text = "";
	if (dhcp4_pxe_has_file(boot))
		text = boot->file;
	else if (boot->kind == BOOT_NONE)
		text = boot->why;
	dhcp4_step_answered(step, event_of(step, type), at_ip, text, boot->profile);
}

/* The client counts from when it sent the request, so the time told reaches from the request's
 * arrival to the lease's end, and is never more than was granted. If the answer took long it is
 * what is left by now: who gets it may have asked again since. */
void dhcp4_send_ack(struct dhcp4_step *step, const struct lease *lease)
{
	bool bootp = step->request->stage == DHCP4_STAGE_BOOTP;
	uint64_t from_ms = step->arrival_ms;
	if (step->view->now_ms > from_ms + DHCP4_WRITE_MS)
		from_ms = step->view->now_ms;
	if (lease->expires_ms <= from_ms) {
		dhcp4_step_drop(step, DHCP4_COUNT_DROP_LATE);
		return;
	}
	uint64_t granted_ms = lease->expires_ms - lease->started_ms;
	uint64_t left_ms = lease->expires_ms - from_ms;
	uint64_t told_ms = left_ms < granted_ms ? left_ms : granted_ms;
	uint64_t told_s = (told_ms + 500) / 1000;
	if (told_s > UINT32_MAX)
		told_s = UINT32_MAX;
	if (told_s == 0)
		dhcp4_step_drop(step, DHCP4_COUNT_DROP_LATE);
	else
		dhcp4_send_reply(
			step, bootp ? DHCP4_BOOTP : DHCP4_ACK, lease->ip, (uint32_t)told_s);
}

/* Callers know why the quorum says no [P4]. */
void dhcp4_send_nak(struct dhcp4_step *step, ipaddr ip, const char *why)
{
	struct dhcp4_plan plan = plan_of(step, DHCP4_NAK, 0);
	plan.text = why;
	if (dhcp4_send_plan(step, &plan))
		dhcp4_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_NAK, ip, why);
}
