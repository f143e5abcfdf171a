#include "node/lease/dhcp4/dhcp4_protocol.h"

#include "node/lease/dhcp4/dhcp4_options.h"
#include "node/lease/dhcp4/dhcp4_pxe.h"
#include "node/lease/dhcp4/dhcp4_step.h"

_Static_assert(sizeof(struct dhcp4_request) <= DHCP_REQUEST_BYTES, "the engine has room for it");

/* The client's identity depends on its subnet. */
static enum dhcp_count parse(const struct dhcp_view *view, const struct dhcp_input *input,
	struct dhcp_request *ret_request)
{
	struct dhcp4_request *request = (struct dhcp4_request *)ret_request;
	enum dhcp_count count = dhcp4_request_parse(input, request);
	const Pxe__Subnet *subnet = count == DHCP_COUNT_NONE
					    ? model_subnet_of(view->model, ret_request->link_ip)
					    : NULL;
	if (subnet != NULL && subnet->identify == PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID)
		dhcp4_request_by_client_id(request);
	if (subnet != NULL && ret_request->is_relayed) {
		ipaddr giaddr = request->message.header.giaddr;
		ret_request->relay_ip = model_subnet_on_link(view->model, subnet, giaddr) != NULL
						? giaddr
						: request->relay.link_selection;
	}
	return count;
}

static void count_received(struct dhcp_step *step, enum dhcp_count parsed)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	if (parsed == DHCP_COUNT_DROP_REPLY || parsed == DHCP_COUNT_DROP_TYPE)
		return;
	enum dhcp_count type = dhcp4_count_of_type(request->message.type);
	if (type != DHCP_COUNT_NONE)
		dhcp_step_count(step, type);
	if (parsed == DHCP_COUNT_NONE && dhcp4_request_is_odd(request))
		dhcp_step_count(step, DHCP_COUNT_ODD_OPTION);
	if (parsed == DHCP_COUNT_NONE && request->common.stage == DHCP_STAGE_BOOTP)
		dhcp_step_count(step, DHCP_COUNT_BOOTP);
}

/* Without a relay a client may ask for another subnet of the link that it is on, and no other: it
 * would have no use for the address (RFC 3011). */
static void find_subnet(struct dhcp_step *step)
{
	const struct model *model = step->view->model;
	const struct dhcp4_request *request = dhcp4_step_request(step);
	const Pxe__Subnet *other = NULL;
	step->subnet = model_subnet_of(model, request->common.link_ip);
	if (step->subnet != NULL && request->selected_ip != 0)
		other = model_subnet_on_link(model, step->subnet, request->selected_ip);
	if (other != NULL)
		step->subnet = other;
	step->selected = request->is_selected || other != NULL;
}

static enum dhcp_count locate(struct dhcp_step *step)
{
	const struct model *model = step->view->model;
	const struct dhcp4_request *request = dhcp4_step_request(step);
	find_subnet(step);
	if (model_server_ip_on(model, msg_subnet_interface(step->subnet)) == 0)
		return DHCP_COUNT_DROP_NO_SERVER_IP;
	step->mode = model_dhcp_mode(model, step->subnet);
	step->is_leaseless =
		step->mode == PXE__DHCP_MODE__DHCP_PROXY || dhcp4_pxe_is_for_boot_server(request);
	/* RELEASE and DECLINE without a server identifier are accepted (FIELD 14). */
	step->is_for_other =
		request->server_id != 0 && request->common.stage != DHCP_STAGE_DISCOVER &&
		request->server_id != dhcp4_send_server_id(step) &&
		!dhcp4_send_is_identifier(model, request->server_id) && !step->is_leaseless;
	return DHCP_COUNT_NONE;
}

static bool observe(struct dhcp_step *step, enum dhcp_count dropped)
{
	(void)dropped; /* the addresses of ignored hosts count, too */
	dhcp4_proxy_observe(step);
	return false;
}

static void boot_options(const struct model_levels *levels, const Pxe__Subnet *subnet,
	struct dhcp_options *ret_options)
{
	struct dhcp_terms terms;
	dhcp_terms_of(levels, &terms);
	dhcp4_options_collect(levels, subnet, terms.tell_name, false, true, ret_options);
}

const struct dhcp_protocol dhcp4_protocol = {
	.is6 = false,
	.parse = parse,
	.count = count_received,
	.locate = locate,
	.observe = observe,
	.answer_leaseless = dhcp4_proxy_answer,
	.send = dhcp4_send,
	.boot_options = boot_options,
};
