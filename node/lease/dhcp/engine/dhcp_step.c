/* Who asks and from where, what the cluster has for the machine, and what is counted and told of a
 * request. All files that answer use this one; it uses none of them. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "node/boot/boot_choice.h"
#include "node/events/event_facts.h"
#include "node/lease/dhcp/protocol/dhcp_boot.h"
#include "node/lease/dhcp/protocol/dhcp_obstacle.h"
#include "proto/base/text_copy.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/network.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include <assert.h>
#include <string.h>

void dhcp_step_count_in(struct dhcp_engine *engine, bool is6, enum dhcp_count count)
{
	assert(count > DHCP_COUNT_NONE && count < DHCP_COUNT_COUNT);
	engine->counter[is6][count]++;
}

void dhcp_step_count(struct dhcp_step *step, enum dhcp_count count)
{
	dhcp_step_count_in(step->engine, step->is6, count);
}

void dhcp_step_clear_effects(struct dhcp_effects *effects)
{
	effects->has_reply = false;
	effects->has_proposal = false;
	effects->has_journal = false;
	effects->has_probe = false;
	effects->wants_word = false;
	effects->event_count = 0;
	effects->observed.ip = 0;
	effects->received = NULL;
	effects->identifiers = NULL;
}

void dhcp_step_drop(struct dhcp_step *step, enum dhcp_count count)
{
	dhcp_step_count(step, count);
}

/* ---- who asks */

enum dhcp_count dhcp_step_gate(const struct dhcp_view *view)
{
	return model_settings(view->model) == NULL ? DHCP_COUNT_DROP_OFF : view->silence;
}

/* Who is it, where is it, and is it to be answered by this cluster? */
enum dhcp_count dhcp_step_resolve(struct dhcp_step *step)
{
	const struct model *model = step->view->model;
	const struct dhcp_request *request = step->request;
	enum dhcp_count shut = dhcp_step_gate(step->view);
	if (shut == DHCP_COUNT_NONE)
		shut = step->input->protocol->locate(step);
	if (shut != DHCP_COUNT_NONE)
		return shut;
	if (step->mode == PXE__DHCP_MODE__DHCP_OFF)
		return DHCP_COUNT_DROP_OFF;
	struct model_levels *levels = &step->engine->levels;
	dhcp_request_client_info(request, &step->who);
	if (model_has_matches(model))
		dhcp_request_attributes(request, &step->who);
	if (step->is6 && request->arch != UINT16_MAX) { /* for model_subnet_assigns() */
		step->who.has_arch = true;
		step->who.arch = request->arch;
	}
	dhcp_binding_resolve(step);
	dhcp_relay_resolve(step);
	model_levels_of(model, step->subnet, step->client, 0, levels);
	if (levels->ignore)
		return DHCP_COUNT_DROP_IGNORED;
	dhcp_terms_of(levels, &step->terms);
	return step->is_for_other ? DHCP_COUNT_DROP_OTHER_SERVER : DHCP_COUNT_NONE;
}

enum dhcp_count dhcp_step_read(struct dhcp_step *step, const struct dhcp_input *input)
{
	step->input = input;
	step->is6 = input->protocol->is6;
	step->request = step->engine->request;
	struct dhcp_request *request = step->engine->request;
	enum dhcp_count count = input->protocol->parse(step->view, input, request);
	const Pxe__Subnet *link = count == DHCP_COUNT_NONE
					  ? model_subnet_of(step->view->model, request->link_ip)
					  : NULL;
	request->network_ip = link != NULL ? msg_ip_get(link->network_ip) : 0;
	return count;
}

bool dhcp_step_resume(struct dhcp_step *step, const struct dhcp_held *held)
{
	step->engine->input = held->input; /* its place may soon be another's; the packet stays */
	step->arrival_ms = held->arrival_ms;
	step->give_up_ms = held->give_up_ms;
	enum dhcp_count count = dhcp_step_read(step, &step->engine->input);
	assert(count == DHCP_COUNT_NONE);
	count = dhcp_step_resolve(step);
	if (count != DHCP_COUNT_NONE)
		dhcp_step_drop(step, count);
	return count == DHCP_COUNT_NONE;
}

/* ---- what it has */

const Pxe__Subnet *dhcp_step_subnet_of(const struct dhcp_step *step, ipaddr ip)
{
	return model_subnet_on_link(step->view->model, step->subnet, ip);
}

/* What it uses comes before an offer that a node made meanwhile which did not know of that [P6]. */
static bool find_lease(const struct dhcp_step *step, const char *subnet, struct lease *ret_lease)
{
	const struct dhcp_request *request = step->request;
	const struct model *model = step->view->model;
	return model_binding_of_client(model, subnet, request->client, request->client_bytes,
		       step->view->now_ms, ret_lease) ||
	       model_lease_of_client(
		       model, subnet, request->client, request->client_bytes, ret_lease);
}

/* Of leases in several subnets of the link: the one that runs, else the newer one. */
static bool is_better(
	const struct dhcp_step *step, const struct lease *lease, const struct lease *than)
{
	uint64_t now_ms = step->view->now_ms;
	bool runs = lease_state_at(lease, now_ms) == PXE__LEASE_STATE__LEASE_BOUND;
	bool other_runs = lease_state_at(than, now_ms) == PXE__LEASE_STATE__LEASE_BOUND;
	return runs != other_runs ? runs : lease->started_ms > than->started_ms;
}

ipaddr dhcp_step_previous_ip(const struct dhcp_step *step)
{
	const Pxe__Subnet *subnet[MODEL_LINK_SUBNETS_MAX];
	const size_t count = model_link_subnets(step->view->model, step->subnet, subnet);
	struct lease lease;
	for (size_t i = 0; i < count; i++)
		if (model_ended_lease_of_client(step->view->model, subnet[i]->name,
			    step->request->client, step->request->client_bytes, &lease))
			return lease.ip;
	return 0;
}

bool dhcp_step_lease(const struct dhcp_step *step, struct lease *ret_lease)
{
	const Pxe__Subnet *subnet[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(step->view->model, step->subnet, subnet);
	struct lease lease;
	bool found = false;
	for (size_t i = 0; i < count; i++) {
		if (!find_lease(step, subnet[i]->name, &lease) ||
			(found && !is_better(step, &lease, ret_lease)))
			continue;
		*ret_lease = lease;
		found = true;
	}
	return found;
}

bool dhcp_step_is_known(const struct dhcp_step *step)
{
	struct lease lease;
	return step->client.host != NULL || dhcp_step_lease(step, &lease) ||
	       dhcp_step_previous_ip(step) != 0;
}

bool dhcp_step_is_confirmed(const struct dhcp_step *step)
{
	return step->is_confirmed || step->view->word_ms == UINT64_MAX;
}

bool dhcp_step_is_derived(const struct dhcp_step *step, ipaddr ip)
{
	const Pxe__Subnet *subnet = ip_is6(ip) ? dhcp_step_subnet_of(step, ip) : NULL;
	return subnet != NULL && model_is_derived_for(step->view->model, subnet, &step->who, ip);
}

bool dhcp_step_is_unknown_time(const struct dhcp_step *step)
{
	return step->view->now_ms < model_unknown_until_ms(step->view->model);
}

bool dhcp_step_is_for_good(const struct lease *lease, uint64_t now_ms)
{
	return lease->state == PXE__LEASE_STATE__LEASE_BOUND && lease->released_ms == 0 &&
	       lease->promised_ms >= now_ms + MODEL_BOOTP_MS / 2;
}

/* ---- what is told */

/* What the machine tells of itself, for the inventory and the timelines. */
static void describe(const struct dhcp_request *request, struct event *event)
{
	size_t bytes = request->vendor_class.len < sizeof event->vendor_class
			       ? request->vendor_class.len
			       : sizeof event->vendor_class - 1;
	event->stage =
		request->is_system ? PXE__BOOT_STAGE__STAGE_SYSTEM : PXE__BOOT_STAGE__STAGE_NONE;
	event->arch = request->arch == UINT16_MAX ? 0 : 1 + (uint32_t)request->arch;
	event->has_uuid = request->has_uuid;
	memcpy(event->uuid, request->uuid, sizeof event->uuid);
	for (size_t i = 0; i < bytes; i++) {
		uint8_t c = request->vendor_class.data[i];
		event->vendor_class[i] = c < ' ' || c >= 0x7f ? '?' : (char)c;
	}
	event->vendor_class[bytes] = '\0';
	text_copy(event->hostname, sizeof event->hostname, request->hostname);
	event->profile[0] = '\0';
	event->is_ipxe = request->is_ipxe;
	event->failed = false;
}

/* Only the first message of an exchange counts, because a client may omit options later. A limited ROM
 * counts as firmware, because it loads another iPXE. UEFI's IP driver takes no part in the boot. */
static void describe_traits(const struct dhcp_request *request, struct traits *ret_traits)
{
	const bool is_ipxe = request->is_ipxe && (!request->is_limited || request->is_chainloaded);
	const unsigned sender = request->is_system ? TRAITS_SYSTEM
				: is_ipxe          ? TRAITS_IPXE
						   : TRAITS_FIRMWARE;
	Pxe__ClientInfo sent;

	ret_traits->bytes = 0;
	if (request->stage != DHCP_STAGE_DISCOVER ||
		(sender == TRAITS_FIRMWARE && !request->is_pxe && request->arch == UINT16_MAX))
		return;
	dhcp_request_client_info(request, &sent);
	dhcp_request_attributes(request, &sent);
	traits_encode(sender | (request->is6 ? TRAITS_IP6 : 0), &sent, ret_traits);
}

/* The steps of an exchange that is no part of a boot would show as one. Problems are reported. */
static bool is_left_out(const struct dhcp_step *step, Pxe__EventKind kind)
{
	return step->request->is_quiet && (kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER ||
						  kind == PXE__EVENT_KIND__EVENT_DHCP_OFFER ||
						  kind == PXE__EVENT_KIND__EVENT_DHCP_REQUEST ||
						  kind == PXE__EVENT_KIND__EVENT_DHCP_ACK ||
						  kind == PXE__EVENT_KIND__EVENT_DHCP_INFORM);
}

/* Does the configuration provide an address for the client, whether or not one is free? */
static bool is_entitled(const struct dhcp_step *step)
{
	const struct model *model = step->view->model;

	return step->subnet != NULL &&
	       (model_link_room(model, step->client).has_pool ||
		       model_link_derives(model, step->subnet) ||
		       model_reserved_ip(model, step->subnet, step->client) != 0);
}

/* Returns EventFacts.link_ip. */
static ipaddr link_of_boot(const struct dhcp_step *step, Pxe__EventKind kind)
{
	const struct dhcp_request *request = step->request;

	if ((!request->is_pxe && !request->is_http) ||
		(kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER
				? !step->is_leaseless && !is_entitled(step)
				: kind != PXE__EVENT_KIND__EVENT_DHCP_OFFER))
		return 0;
	if (request->network_ip != 0)
		return request->network_ip;
	return request->is_relayed ? request->link_ip : model_server_ip(step->view->model);
}

/* A request that begins a lease cannot have been routed from another link. */
static bool begins_lease(const struct dhcp_request *request)
{
	return (request->is_relayed || !request->unicast) &&
	       (request->stage == DHCP_STAGE_DISCOVER || request->stage == DHCP_STAGE_SELECTING ||
		       request->stage == DHCP_STAGE_INIT_REBOOT ||
		       request->stage == DHCP_STAGE_BOOTP);
}

/* The event of a request records why its host does not get its reserved address. */
static void describe_obstacle(const struct dhcp_step *step, struct event *event)
{
	struct diag obstacle;

	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_REQUEST && event->text[0] == '\0' &&
		step->client.host != NULL && step->subnet != NULL && !step->is_leaseless &&
		begins_lease(step->request) && !msg_host_has_ip(step->client.host, event->ip) &&
		dhcp_obstacle_of_reservation(
			step->view->model, step->client, step->view->now_ms, &obstacle))
		event_set_diag(event, &obstacle);
}

void dhcp_step_event(struct dhcp_step *step, Pxe__EventKind kind, ipaddr ip, const char *text)
{
	struct dhcp_effects *effects = step->effects;
	if (is_left_out(step, kind))
		return;
	assert(effects->event_count < DHCP_EVENTS_MAX);
	struct event *event = &effects->event[effects->event_count++];
	const struct dhcp_request *request = step->request;
	event->kind = kind;
	memcpy(event->mac, request->mac, sizeof event->mac);
	event->mac_bytes = request->mac_bytes;
	event->ip = ip == 0 && step->is6 ? IP6_ANY : ip; /* it shows the family */
	event->bytes = 0;
	event->took_ms = 0;
	event->cause = PXE__BOOT_CAUSE__BOOT_CAUSE_NONE;
	event->boot_node_id = event->xid = 0;
	event->boot_stage = PXE__BOOT_STAGE__STAGE_NONE;
	if (step->view->now_ms > step->arrival_ms)
		event->took_ms = (uint32_t)(step->view->now_ms - step->arrival_ms);
	/* The history orders a DISCOVER by its arrival, so its time in the socket counts too. */
	if (kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
		step->view->boot_ms > step->input->received_ms + event->took_ms)
		event->took_ms = (uint32_t)(step->view->boot_ms - step->input->received_ms);
	/* An unknown machine is no host, whatever it calls itself. */
	text_copy(event->host, sizeof event->host,
		step->client.host != NULL ? step->client.host->name : "");
	if (kind == PXE__EVENT_KIND__EVENT_DHCP_DISCOVER && request->is_ipxe)
		text = "iPXE";
	text_copy(event->text, sizeof event->text, text);
	event->code = NULL;
	event->tail_bytes = event->file_bytes = event->detail_at = 0;
	event->taken_over = false;
	event->is_part = false;
	event->to_other_server = step->is_for_other;
	event->link_ip = link_of_boot(step, kind);
	event->arrival_ip =
		begins_lease(request) && request->link_ip != IP6_ANY ? request->link_ip : 0;
	describe(request, event);
	describe_traits(request, &event->traits);
	describe_obstacle(step, event);
}

static Pxe__BootCause cause_of_decision(const struct boot_decision *boot)
{
	if (boot->kind != BOOT_NONE || boot->why.text[0] == '\0')
		return PXE__BOOT_CAUSE__BOOT_CAUSE_NONE;
	return boot->cause != PXE__BOOT_CAUSE__BOOT_CAUSE_NONE
		       ? boot->cause
		       : PXE__BOOT_CAUSE__BOOT_CAUSE_NO_BOOT_FILE;
}

/* Why the reply has no boot file. A reply that has one has no cause. */
static Pxe__BootCause cause_of_reply(const struct boot_decision *boot)
{
	if (dhcp_boot_has_file(boot))
		return PXE__BOOT_CAUSE__BOOT_CAUSE_NONE;
	if (boot->kind == BOOT_LOCAL)
		return PXE__BOOT_CAUSE__BOOT_CAUSE_LOCAL_DISK;
	return boot->kind == BOOT_MENU ? PXE__BOOT_CAUSE__BOOT_CAUSE_MENU : cause_of_decision(boot);
}

static void name_boot_node(
	const struct dhcp_step *step, const struct boot_decision *boot, struct event *event)
{
	const struct dhcp_request *request = step->request;
	if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_OFFER ||
		(event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK && dhcp_request_renews(request)) ||
		(!request->is_pxe && !request->is_http))
		return;
	event->boot_node_id = dhcp_boot_node_of(step->view, boot);
	if (event->boot_node_id == 0)
		return;
	event->boot_stage = boot->kind == BOOT_SCRIPT || boot->kind == BOOT_LOCAL
				    ? PXE__BOOT_STAGE__STAGE_SCRIPT
				    : PXE__BOOT_STAGE__STAGE_LOADER;
	event->xid = request->xid;
}

static void set_reason(struct event *event, Pxe__BootCause cause, const struct diag *why)
{
	event->cause = cause;
	event_set_diag(event, why);
	if (cause == PXE__BOOT_CAUSE__BOOT_CAUSE_ERASURE_BARRED && why->code != NULL &&
		strcmp(why->code, CODE_NAME(barred)) == 0)
		event->detail_at = strlen(BOOT_BARRED);
}

void dhcp_step_answered(struct dhcp_step *step, Pxe__EventKind kind, ipaddr ip, const char *text,
	const struct boot_decision *boot)
{
	enum dhcp_stage stage = step->request->stage;
	if (is_left_out(step, kind))
		return;
	dhcp_step_event(step, kind, ip, text);
	struct event *event = &step->effects->event[step->effects->event_count - 1];
	if (boot != NULL) {
		text_copy(event->profile, sizeof event->profile, boot->profile);
		event->cause = cause_of_reply(boot);
		if (text == boot->file)
			event_facts_set_file(event, boot->file);
		else if (text != boot->why.text) /* a placeholder of the proxy */
			event_facts_set_detail(event, 0);
		else if (boot->why.code != NULL)
			set_reason(event, event->cause, &boot->why);
		name_boot_node(step, boot, event);
	}
	/* Once when it comes up, and not when it renews what it has. */
	bool starts = kind == PXE__EVENT_KIND__EVENT_DHCP_ACK &&
		      (stage == DHCP_STAGE_DISCOVER || stage == DHCP_STAGE_SELECTING ||
			      stage == DHCP_STAGE_INIT_REBOOT);
	if (step->request->is_system && (starts || step->ends_boot))
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_SYSTEM_UP, ip, "");
}

/* A flood of made-up clients is not to flood the log. */
static bool may_tell(struct dhcp_engine *engine, uint64_t boot_ms)
{
	uint64_t period = boot_ms / DHCP_REFUSED_MS;
	if (engine->told_period != period) {
		engine->told_period = period;
		engine->told_count = 0;
	}
	return engine->told_count++ < DHCP_REFUSED_BURST;
}

/* Returns false if the same problem of this client was reported a moment ago. */
static bool is_news(struct dhcp_step *step, unsigned problem)
{
	uint64_t hash = dhcp_request_key(step->request, 0xdead0000u + problem) | 1;
	struct dhcp_told *told = &step->engine->told[hash >> 1 & (DHCP_REFUSED_SLOTS - 1)];
	if (told->hash == hash && step->view->boot_ms - told->at_ms < DHCP_REFUSED_MS)
		return false;
	if (!may_tell(step->engine, step->view->boot_ms))
		return false;
	*told = (struct dhcp_told){hash, step->view->boot_ms};
	return true;
}

void dhcp_step_problem(struct dhcp_step *step, Pxe__EventKind kind, ipaddr ip, Pxe__BootCause cause,
	const struct diag *why)
{
	if (is_left_out(step, kind))
		return;
	dhcp_step_event(step, kind, ip, "");
	struct event *event = &step->effects->event[step->effects->event_count - 1];

	set_reason(event, cause, why);
}

static Pxe__BootCause cause_of_verdict(unsigned verdict)
{
	switch (verdict) {
	case PXE__VERDICT__VERDICT_NO_SUBNET: return PXE__BOOT_CAUSE__BOOT_CAUSE_NO_SUBNET;
	case PXE__VERDICT__VERDICT_POOL_FULL: return PXE__BOOT_CAUSE__BOOT_CAUSE_NO_ADDRESS;
	case PXE__VERDICT__VERDICT_IGNORED: return PXE__BOOT_CAUSE__BOOT_CAUSE_IGNORED;
	default: return PXE__BOOT_CAUSE__BOOT_CAUSE_DHCP_REFUSED;
	}
}

void dhcp_step_refused(struct dhcp_step *step, unsigned verdict, const struct diag *why)
{
	if (is_news(step, verdict))
		dhcp_step_problem(step, PXE__EVENT_KIND__EVENT_DHCP_REFUSED,
			step->request->wanted_ip, cause_of_verdict(verdict), why);
}

void dhcp_step_no_boot_file(struct dhcp_step *step, const struct boot_decision *boot)
{
	if (is_news(step, PXE__VERDICT__VERDICT_NOT_FOUND))
		dhcp_step_problem(step, PXE__EVENT_KIND__EVENT_DHCP_REFUSED,
			step->request->wanted_ip, cause_of_decision(boot), &boot->why);
}

void dhcp_step_report_ignored(struct dhcp_step *step, enum dhcp_count count)
{
	const struct dhcp_request *request = step->request;
	const bool is_off =
		count == DHCP_COUNT_DROP_OFF && dhcp_step_gate(step->view) == DHCP_COUNT_NONE;
	const bool selects = request->stage == DHCP_STAGE_SELECTING;

	if (!request->is_pxe && !request->is_http)
		return;
	if (count == DHCP_COUNT_DROP_OTHER_SERVER && selects)
		dhcp_step_event(step, PXE__EVENT_KIND__EVENT_DHCP_REQUEST, 0, "to another server");
	/* The other server may send the machine to the cluster. The history then needs its address, to
	 * attribute the transfers. */
	if (!(is_off && selects && step->is_for_other) &&
		(request->stage != DHCP_STAGE_DISCOVER ||
			(!is_off && count != DHCP_COUNT_DROP_IGNORED) ||
			!is_news(step, PXE__VERDICT__VERDICT_IGNORED)))
		return;
	struct diag why;

	diag_set(&why, is_off ? CODE_ONLY(dhcp_off) : CODE(boot_ignored), "%s",
		selects  ? "DHCP is off; the machine has accepted the offer of another server"
		: is_off ? "DHCP is off"
			 : "its host or one of its groups is set to be ignored");
	dhcp_step_problem(step, PXE__EVENT_KIND__EVENT_DHCP_IGNORED, step->request->wanted_ip,
		is_off ? PXE__BOOT_CAUSE__BOOT_CAUSE_DHCP_OFF : PXE__BOOT_CAUSE__BOOT_CAUSE_IGNORED,
		&why);
}
