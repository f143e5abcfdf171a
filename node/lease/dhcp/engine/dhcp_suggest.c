/* Which address a node suggests when it proposes an OFFER.
 *
 * The state machine is the only chooser of pool addresses, and an OFFER leaves after its commit. So
 * no node offers or leases the address to another client while the offer stands [P4]. A suggestion
 * that is taken by then costs the client one ARP probe, and nothing else. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "store/model/lookup/lookup_ended.h"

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
	       model_reserved_ip(step->view->model, step->subnet, &step->who) != 0;
}

ipaddr dhcp_suggest_address(struct dhcp_step *step)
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
