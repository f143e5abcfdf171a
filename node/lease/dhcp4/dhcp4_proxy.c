/* What the cluster says to machines that have their address from elsewhere: beside another server
 * (proxy mode), and as a boot server (PXE 2.1 §2.2.4). No lease, no log, no state. What clients
 * request from the other server tells their addresses, and that their system is up. */
#include "node/lease/dhcp4/dhcp4_step.h"

#include "node/lease/dhcp/protocol/dhcp_boot.h"
#include "node/lease/dhcp4/dhcp4_pxe.h"
#include "proto/base/text.h"
#include <stdio.h>
#include <string.h>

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
	bool is_reserved = step->host != NULL && step->host == model_host_of_ip(step->view->model,
								       request->common.wanted_ip);
	return is_reserved ? OBSERVED_USES : OBSERVED_REMEMBERS;
}

void dhcp4_proxy_observe(struct dhcp_step *step)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	struct observed_address *address = &step->effects->observed;
	if (step->mode != PXE__DHCP_MODE__DHCP_PROXY || request->common.mac_bytes == 0)
		return;
	address->ip = address_of(request);
	memcpy(address->mac, request->common.mac, sizeof address->mac);
	address->mac_bytes = request->common.mac_bytes;
	address->claim = claim_of(step);
}

/* Clients that never boot from the network stay out of the events. Without a quorum, the records
 * may lack a machine that has just booted. */
static bool is_followed(const struct dhcp_step *step)
{
	const struct dhcp4_request *request = dhcp4_step_request(step);
	return !request->common.is_system || step->host != NULL || !step->view->has_quorum ||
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
		.host = step->host,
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

void dhcp4_proxy_answer(struct dhcp_step *step)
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
