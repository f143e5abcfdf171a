/* The table for the engine, and the messages that need no lease. */
#include "node/lease/dhcp6/dhcp6_protocol.h"

#include "node/lease/dhcp6/dhcp6_options.h"
#include "node/lease/dhcp6/dhcp6_reply.h"
#include "proto/diag/codes/network.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/lookup/lookup_once.h"
#include <string.h>

#define OTHER_SERVER_ALARM_MS (UINT64_C(10) * 60 * 1000)
#define BOOT_MAX_MS           (UINT64_C(30) * 60 * 1000)
/* Transmissions that must arrive through a relay alone before a client on the nodes' link is taken to
 * have no direct path, as on an isolated switch port. */
#define RELAYED_ALONE 3

_Static_assert(sizeof(struct dhcp6_request) <= DHCP_REQUEST_BYTES, "the engine has room for it");

static enum dhcp_count parse(const struct dhcp_view *view, const struct dhcp_input *input,
	struct dhcp_request *ret_request)
{
	return dhcp6_request_parse(view, input, (struct dhcp6_request *)ret_request);
}

static void count_received(struct dhcp_step *step, enum dhcp_count parsed)
{
	enum dhcp_count type = dhcp6_request_count(step->request->type);
	if (type != DHCP_COUNT_NONE)
		dhcp_step_count(step, type);
	if (parsed == DHCP_COUNT_NONE && step->request->is_relayed)
		dhcp_step_count(step, DHCP_COUNT_RELAYED);
}

/* UEFI solicits an address whatever routers advertise, so boot firmware gets one in a stateless
 * subnet, too (FIELD6 8). */
static bool needs_no_lease(const struct dhcp6_request *request, const Pxe__Subnet *subnet)
{
	enum dhcp_stage stage = request->common.stage;
	if (subnet == NULL || stage == DHCP_STAGE_INFORM || stage == DHCP_STAGE_DECLINE)
		return false;
	return stage == DHCP_STAGE_INIT_REBOOT || !request->has_ia ||
	       (subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS &&
		       request->common.arch == UINT16_MAX);
}

/* A system in a stateless subnet requests no lease, so its INFORMATION-REQUEST shows that it is up.
 * It repeats that message for as long as it runs; only those soon after a network boot count. */
static bool ends_boot(const struct dhcp_step *step)
{
	const struct dhcp_request *request = step->request;
	if (request->stage != DHCP_STAGE_INFORM || step->subnet == NULL ||
		request->mac_bytes == 0 ||
		step->subnet->dhcpv6 != PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS)
		return false;
	const struct model *model = step->view->model;
	const Pxe__Machine *machine = model_machine_seen(model, request->mac, request->mac_bytes);
	return machine != NULL && step->view->now_ms < machine->boot_ms + BOOT_MAX_MS;
}

/* Returns the first address of any IA that is not of the client's link; 0: there is none. */
static ipaddr find_off_link(const struct dhcp_step *step)
{
	struct dhcp6_bytes rest = dhcp6_step_request(step)->message.options;
	struct dhcp6_address address;
	struct dhcp6_ia ia;
	while (dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia))
		while (dhcp6_next_address(&ia.options, &address))
			if (address.ip != 0 && dhcp_step_subnet_of(step, address.ip) == NULL)
				return address.ip;
	return 0;
}

/* RFC 8415 §18.3.2. A node that may not know a new subnet takes the address as a hint instead. */
static bool requests_off_link(const struct dhcp_step *step)
{
	return step->request->stage == DHCP_STAGE_SELECTING && step->subnet != NULL &&
	       step->view->has_quorum && step->view->fresh && find_off_link(step) != 0;
}

static enum dhcp_count locate(struct dhcp_step *step)
{
	const struct dhcp6_request *request = dhcp6_step_request(step);
	const struct model *model = step->view->model;
	struct dhcp6_bytes named = request->message.server_id;
	uint8_t duid[DHCP6_SERVER_DUID_BYTES];
	step->subnet = model_subnet_of(model, request->common.link_ip);
	step->mode = step->subnet != NULL ? model_dhcp_mode(model, step->subnet)
					  : PXE__DHCP_MODE__DHCP_ON;
	step->is_leaseless = needs_no_lease(request, step->subnet) || requests_off_link(step);
	step->ends_boot = ends_boot(step);
	dhcp6_reply_server_duid(model, duid);
	step->is_for_other = named.size > 0 && (named.size != sizeof duid ||
						       memcmp(named.data, duid, sizeof duid) != 0);
	/* As another client it would be moved. Without a reply it renews by multicast. */
	return request->evidence == DHCP6_BY_NOTHING ? DHCP_COUNT_DROP_UNKNOWN : DHCP_COUNT_NONE;
}

/* Could the message get a lease for a second identity of its client? */
static bool may_double_lease(const struct dhcp_step *step)
{
	const struct dhcp6_request *request = dhcp6_step_request(step);
	ipaddr ip = request->common.wanted_ip;
	struct lease lease;
	if (step->subnet == NULL || step->is_leaseless || !request->has_ia ||
		request->evidence == DHCP6_BY_EUI64 || !ip_is_link_local(request->sender_ip))
		return false;
	/* A client that has an address by its DUID was served through the relay before. */
	if (request->common.client[0] == DHCP6_CLIENT_BY_DUID &&
		(dhcp_step_is_derived(step, ip) ||
			(model_lease_of_ip(step->view->model, ip, &lease) &&
				dhcp_step_is_clients(step, &lease))))
		return false;
	return model_link_has_node(step->view->model, step->subnet);
}

/* Is it a relay's copy, without option 79, of a message that the nodes receive with the client's MAC
 * address? The copy may be read first, or the original may be lost. */
static bool is_copy(const struct dhcp_step *step)
{
	const struct dhcp6_request *request = dhcp6_step_request(step);
	const struct dhcp_request *common = &request->common;
	struct dhcp_copies *copies = &step->engine->copies;
	uint64_t boot_ms = step->view->boot_ms;
	if (request->evidence == DHCP6_BY_FRAME) {
		if (request->sender_ip != ip6_link_local(common->mac))
			dhcp_copies_note_original(copies, common, request->sender_ip, boot_ms);
		return false;
	}
	if (!common->is_relayed || request->evidence == DHCP6_BY_SETTING)
		return false;
	unsigned alone = dhcp_copies_note_copy(copies, common, request->sender_ip, boot_ms);
	return alone == 0 || (alone < RELAYED_ALONE && may_double_lease(step));
}

/* A REQUEST follows an ADVERTISE, so the server that it names is running. Routers and installed
 * systems may be meant to use it, so only boot firmware counts. */
static void report_other_server(struct dhcp_step *step)
{
	uint64_t *next_ms = &step->engine->other_server_alarm_ms;

	if (step->request->stage != DHCP_STAGE_SELECTING || step->subnet == NULL ||
		step->request->arch == UINT16_MAX || step->view->boot_ms < *next_ms)
		return;
	*next_ms = step->view->boot_ms + OTHER_SERVER_ALARM_MS;
	struct diag alarm;

	diag_set(&alarm, CODE_ONLY(foreign_server),
		"a booting machine in this subnet chose another DHCPv6 server, which may give it no "
		"boot file. Stop that server, or give the subnet --dhcpv6 off");
	dhcp_step_problem(step, PXE__EVENT_KIND__EVENT_ALARM, msg_ip_get(step->subnet->network_ip),
		PXE__BOOT_CAUSE__BOOT_CAUSE_NONE, &alarm);
}

/* Every node answers RELEASE and DECLINE at once, with or without quorum: UEFI sends one RELEASE and
 * hangs if no reply comes (FIELD6 5). A RELEASE changes nothing, because UEFI goes on using the
 * address (FIELD6 4); the lease runs out. */
static bool observe(struct dhcp_step *step, enum dhcp_count dropped)
{
	enum dhcp_stage stage = step->request->stage;
	bool gives_up = stage == DHCP_STAGE_RELEASE || stage == DHCP_STAGE_DECLINE;
	/* Also if the host is ignored: the copy may not find that host. */
	bool is_copied = is_copy(step);
	if (dropped == DHCP_COUNT_DROP_OTHER_SERVER)
		report_other_server(step);
	if (dropped != DHCP_COUNT_NONE)
		return false;
	if (gives_up)
		(void)dhcp6_reply_status(step, DHCP6_SUCCESS, "");
	else if (is_copied)
		dhcp_step_drop(step, DHCP_COUNT_DROP_COPY);
	if (is_copied || !gives_up)
		return is_copied;
	return stage == DHCP_STAGE_RELEASE || step->request->wanted_ip == 0;
}

/* The inventory learns the address only if it is the client's. */
static void confirm(struct dhcp_step *step)
{
	ipaddr ip = step->request->wanted_ip;
	struct lease lease;
	if (!model_lease_of_ip(step->view->model, ip, &lease) ||
		!dhcp_step_is_clients(step, &lease))
		ip = 0;
	if (dhcp6_reply_status(step, DHCP6_SUCCESS, ""))
		dhcp_step_answered(step, PXE__EVENT_KIND__EVENT_DHCP_ACK, ip, "", NULL);
}

/* RFC 9915 §18.3.3. NotOnLink takes the client's address away, so it requires the newest state [P4]. */
static void answer_confirm(struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	ipaddr wrong_ip = find_off_link(step);
	if (step->request->wanted_ip == 0 && wrong_ip == 0) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_UNKNOWN);
	} else if (wrong_ip == 0) {
		confirm(step);
	} else if (view->has_quorum && view->fresh && dhcp_step_is_confirmed(step)) {
		if (dhcp6_reply_status(step, DHCP6_NOT_ON_LINK, "wrong network"))
			dhcp_step_event(
				step, PXE__EVENT_KIND__EVENT_DHCP_NAK, wrong_ip, "wrong network");
	} else if (!view->has_quorum || !dhcp_wait_for_word(step)) {
		dhcp_step_drop(step, DHCP_COUNT_DROP_NO_QUORUM);
	}
}

/* The refusal is as configured, so it is no event. A REBIND may be for another server's prefix. */
static void answer_leaseless(struct dhcp_step *step)
{
	const struct dhcp_plan plan = {
		.kind = DHCP_PLAN_NAK, .subnet = step->subnet, .why = "this subnet is stateless"};
	if (step->request->stage == DHCP_STAGE_INIT_REBOOT || requests_off_link(step))
		answer_confirm(step);
	else if (step->request->stage == DHCP_STAGE_REBINDING)
		dhcp_step_drop(step, DHCP_COUNT_DROP_UNKNOWN);
	else if (dhcp_pace_admit_options(step))
		(void)dhcp6_reply_send(step, &plan);
}

static void boot_options(const struct model_levels *levels, const Pxe__Subnet *subnet,
	struct dhcp_options *ret_options)
{
	dhcp6_options_collect(levels, subnet, true, ret_options);
}

const struct dhcp_protocol dhcp6_protocol = {
	.is6 = true,
	.parse = parse,
	.count = count_received,
	.locate = locate,
	.observe = observe,
	.answer_leaseless = answer_leaseless,
	.send = dhcp6_reply_send,
	.boot_options = boot_options,
};
