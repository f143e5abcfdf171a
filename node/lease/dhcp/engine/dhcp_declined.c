/* Who said a moment ago that an address is in use by another machine is not given it from what this
 * node knows: its DECLINE may still be on its way through the log, or, without the quorum, never
 * have come there. Every node hears it. A lease that began later is a new one. */
#include "node/lease/dhcp/engine/dhcp_step.h"

static struct dhcp_declined *slot_of(const struct dhcp_step *step, ipaddr ip)
{
	return &step->engine->declined[ip_hash(ip) & (DHCP_DECLINED_SLOTS - 1)];
}

static uint64_t client_hash(const struct dhcp_step *step)
{
	return dhcp_request_hash(step->request->client, step->request->client_bytes, 0xdec);
}

void dhcp_declined_note(struct dhcp_step *step)
{
	ipaddr ip = step->request->wanted_ip;
	if (step->request->stage == DHCP_STAGE_DECLINE && ip != 0)
		*slot_of(step, ip) =
			(struct dhcp_declined){ip, client_hash(step), step->view->now_ms};
}

bool dhcp_declined_is(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_declined *slot = slot_of(step, ip);
	const struct model *model = step->view->model;
	uint64_t for_ms = (uint64_t)model_settings(model)->decline_s * 1000;
	struct lease lease;
	if (slot->ip != ip || ip == 0 || slot->client != client_hash(step) ||
		step->view->now_ms >= slot->at_ms + for_ms)
		return false;
	return !model_lease_of_ip(model, ip, &lease) || lease.started_ms <= slot->at_ms;
}
