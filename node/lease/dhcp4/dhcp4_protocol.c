#include "node/lease/dhcp4/dhcp4_protocol.h"

#include "node/lease/dhcp/engine/dhcp_step.h"
#include "node/lease/dhcp/protocol/dhcp_boot.h"
#include "node/lease/dhcp4/dhcp4_options.h"
#include "node/lease/dhcp4/dhcp4_pxe.h"
#include "node/lease/dhcp4/dhcp4_reply.h"
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

_Static_assert(sizeof(struct dhcp4_request) <= DHCP_REQUEST_BYTES, "the engine has room for it");

static const struct dhcp4_request *dhcp4_step_request(const struct dhcp_step *step)
{
	return (const struct dhcp4_request *)step->request;
}

/* ---- replies */

/* Turns what the engine has decided into an OFFER, ACK, NAK or BOOTP reply. */

/* Do clients know the cluster by this address, or did they before its service addresses changed? */
static bool dhcp4_send_is_identifier(const struct model *model, uint32_t ip)
{
	const Pxe__Settings *settings = model_settings(model);
	return ip != 0 &&
	       (ip == msg_ip_get(settings->server_ip) || msg_is_service_ip(settings, ip) ||
		       (model_interface_of(model, ip)[0] != '\0' &&
			       model_member_of_ip(model, ip) != NULL));
}

/* The server identifier of a reply to this request.
 * A client that answers an OFFER from before the identifier changed, or from proxy mode, gets the
 * identifier that it has: firmware drops an ACK that names another. */
static uint32_t dhcp4_send_server_id(const struct dhcp_step *step)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	const struct model *model = step->view->model;
	if (request->server_id_override != 0)
		return request->server_id_override;
	if (request->common.stage == DHCP_STAGE_SELECTING &&
		dhcp4_send_is_identifier(model, request->server_id))
		return request->server_id;
	return ip_v4(model_server_ip_on(model, msg_subnet_interface(step->subnet)));
}

/* Builds the reply and counts it. false: it is too long, and the request was dropped. */
static bool dhcp4_send_plan(struct dhcp_step *step, const struct dhcp4_plan *plan)
{
	struct dhcp_reply *reply = &step->effects->reply;
	struct boot_decision *boot = &step->engine->boot;
	bool is_built = dhcp4_reply_build(plan, reply);
	if (dhcp4_reply_lacks_boot(plan, reply, is_built, &boot->why)) {
		assert(plan->boot == boot);
		boot->kind = BOOT_NONE; /* the event of the reply then shows the reason */
		dhcp_step_no_boot_file(step, boot);
	}
	if (!is_built) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_REPLY_LONG);
		return false;
	}
	memcpy(reply->interface, step->input->interface, sizeof reply->interface);
	if (reply->interface[0] != '\0' && !step->request->unicast)
		reply->source_ip = step->input->link_ip;
	step->effects->has_reply = true;
	bool bootp = plan->type == DHCP4_BOOTP;
	dhcp_step_count(step, bootp ? DHCP_COUNT_BOOTP_SENT : dhcp4_count_of_type(plan->type));
	return true;
}

static enum dhcp4_type type_of(const struct dhcp_step *step, enum dhcp_plan_kind kind)
{
	if (kind == DHCP_PLAN_ACK)
		return step->request->stage == DHCP_STAGE_BOOTP ? DHCP4_BOOTP : DHCP4_ACK;
	return kind == DHCP_PLAN_OFFER ? DHCP4_OFFER : DHCP4_NAK;
}

/* As dhcp_protocol.send. */
static bool dhcp4_send(struct dhcp_step *step, const struct dhcp_plan *decided)
{
	const struct dhcp4_plan plan = {
		.view = step->view,
		.request = dhcp4_step_request(step),
		.subnet = decided->subnet,
		.levels = decided->levels,
		.terms = decided->terms,
		.host = step->client.host,
		.boot = decided->boot,
		.type = type_of(step, decided->kind),
		.rapid = decided->kind == DHCP_PLAN_ACK &&
			 step->request->stage == DHCP_STAGE_DISCOVER,
		.selected = step->selected,
		.server_id = dhcp4_send_server_id(step),
		.ip = ip_v4(decided->ip),
		.lease_s = decided->lease_s,
		.text = decided->why,
	};
	return dhcp4_send_plan(step, &plan);
}

/* ---- without a lease */

/* What the cluster says to machines that have their address from elsewhere: beside another server
 * (proxy mode), and as a boot server (PXE 2.1 §2.2.4). No lease, no log, no state. What clients
 * request from the other server tells their addresses, and that their system is up. */

static bool is_boot_client(const struct dhcp4_request *request)
{
	return request->common.stage != DHCP_STAGE_BOOTP &&
	       (request->common.is_pxe || request->common.is_http);
}

/* The address that the message is about. That of a DISCOVER is only a wish. */
static uint32_t address_of(const struct dhcp4_request *request)
{
	if (request->common.stage == DHCP_STAGE_DISCOVER ||
		request->common.stage == DHCP_STAGE_BOOTP)
		return 0;
	return request->common.wanted_ip != 0 ? ip_v4(request->common.wanted_ip)
					      : request->source_ip;
}

static enum observed_claim claim_of(const struct dhcp_step *step)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	if (request->common.stage == DHCP_STAGE_RELEASE)
		return OBSERVED_RELEASES;
	if (request->common.stage == DHCP_STAGE_DECLINE)
		return OBSERVED_DECLINES;
	if (request->common.stage != DHCP_STAGE_INIT_REBOOT ||
		dhcp4_pxe_is_for_boot_server(request))
		return OBSERVED_USES;
	bool is_reserved =
		step->client.host != NULL &&
		step->client.host == model_host_of_ip(step->view->model, request->common.wanted_ip);
	return is_reserved ? OBSERVED_USES : OBSERVED_REMEMBERS;
}

/* Every node does this for every request, whichever node answers it. */
static bool observe(struct dhcp_step *step, enum dhcp_count dropped)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	struct observed_address *address = &step->effects->observed;
	(void)dropped; /* the addresses of ignored hosts count, too */
	if (step->mode != PXE__DHCP_MODE__DHCP_PROXY || request->common.mac_bytes == 0)
		return false;
	address->ip = address_of(request);
	memcpy(address->mac, request->common.mac, sizeof address->mac);
	address->mac_bytes = request->common.mac_bytes;
	address->claim = claim_of(step);
	return false;
}

/* Clients that never boot from the network stay out of the events. Without a quorum, the records
 * may lack a machine that has just booted. */
static bool is_followed(const struct dhcp_step *step)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	return !request->common.is_system || step->client.host != NULL || !step->view->has_quorum ||
	       model_machine_seen(
		       step->view->model, request->common.mac, request->common.mac_bytes) != NULL;
}

/* A message for the other server. With rapid commit (RFC 4039), no REQUEST follows a DISCOVER. */
static void follow(struct dhcp_step *step)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	bool selects = request->common.stage == DHCP_STAGE_SELECTING;
	bool starts =
		selects || request->common.stage == DHCP_STAGE_INIT_REBOOT ||
		(request->common.stage == DHCP_STAGE_DISCOVER && request->common.rapid_commit);
	ipaddr ip = selects ? request->common.wanted_ip : 0;
	char text[32];
	if (!starts || request->port == DHCP4_PXE_PORT || !is_followed(step))
		return;
	if (ip != 0) {
		snprintf(text, sizeof text, "from %s", TEXT_IP4(request->server_id));
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_OBSERVED, ip, text);
	}
	if (request->common.is_system)
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_SYSTEM_UP, ip, "");
}

/* As with dhcp=on, a machine that is sent to its disk has no text, or the reason. */
static const char *event_text_of(const struct boot_decision *boot)
{
	if (boot->kind == BOOT_MENU)
		return "boot menu";
	if (dhcp_boot_has_file(boot))
		return boot->file;
	if (boot->kind == BOOT_LOCAL && (boot->cancels || boot->why.text[0] != '\0'))
		return boot->why.text;
	return "none";
}

static void answer(struct dhcp_step *step, enum dhcp4_type type, enum dhcp4_manner manner)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	struct boot_decision *boot = &step->engine->boot;
	struct dhcp4_plan plan = {
		.view = step->view,
		.request = request,
		.levels = &step->engine->levels,
		.terms = step->terms,
		.host = step->client.host,
		.boot = boot,
		.type = type,
		.manner = manner,
	};
	dhcp_send_choose_boot(step, step->request->wanted_ip);
	const char *text = event_text_of(boot);
	if (boot->why.text[0] != '\0' && text != boot->why.text)
		dhcp_step_no_boot_file(step, boot);
	if (!dhcp_boot_directs(boot)) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_NO_BOOT);
		dhcp_step_answered(
			step, PXE__EVENT_KIND__EVENT_DHCP_PROXY, address_of(request), text, boot);
		return;
	}
	/* Some firmware loads from whoever the identifier names (FIELD 45b), and asks port 4011
	 * there (FIELD 33): one address for all. */
	plan.server_id = step->mode == PXE__DHCP_MODE__DHCP_PROXY ? ip_v4(boot->server_ip)
								  : dhcp4_send_server_id(step);
	if (manner == DHCP4_MANNER_BOOT_SERVER && step->request->unicast)
		plan.server_id = request->destination_ip; /* some take no other's answer */
	plan.has_item = dhcp4_pxe_item(request, &plan.item_type, &plan.item_layer);
	if (!dhcp4_send_plan(step, &plan))
		return;
	dhcp_step_count(step, DHCP_COUNT_PROXY);
	dhcp_step_answered(
		step, PXE__EVENT_KIND__EVENT_DHCP_PROXY, address_of(request), text, boot);
}

static void dhcp4_proxy_answer(struct dhcp_step *step)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	bool asks_boot_server =
		dhcp4_pxe_is_for_boot_server(request) &&
		(request->message.type == DHCP4_REQUEST || request->message.type == DHCP4_INFORM);
	if (!is_boot_client(request)) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_NOT_PXE);
		follow(step);
	} else if (asks_boot_server) { /* FIELD 32 */
		answer(step, DHCP4_ACK, DHCP4_MANNER_BOOT_SERVER);
	} else if (request->common.stage == DHCP_STAGE_DISCOVER &&
		   !dhcp4_pxe_is_for_boot_server(request)) {
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, 0, "");
		answer(step, DHCP4_OFFER, DHCP4_MANNER_BESIDE);
	} else {
		dhcp_step_drop(step, DHCP_COUNT_DROP_OTHER_SERVER);
		follow(step);
	}
}

/* ---- the table for the engine */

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
