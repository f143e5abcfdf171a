/* Before a machine is offered an address that it never had, the link is asked whether anybody uses
 * it already (RFC 2131 §3.1 step 2, §2.2): a stranger that was configured by hand, say.
 *
 * Only pool addresses and fallback addresses are probed: an operator's reservation stands, and a
 * machine may answer for an address that it already holds (FIELD 19). Behind a relay the probe is an
 * ICMP echo. Its reply does not identify the sender, and many hosts send none, so it is used only
 * for an address that is new to the client, and never as proof after a recovery.
 *
 * Since a recovery leases may run that the state does not know: then every address is asked for,
 * before each OFFER and each ACK, whatever the settings say, and whose hardware address answers
 * counts [P1]:
 *
 *   - nobody, or the client itself: it is served
 *   - another machine: it is offered something else, is to let go of what it remembers, and hears
 *     nothing if it says that it has the address now
 *   - nobody can be asked: it is served if no other can have the address (is_certain())
 */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/host_of.h"
#include <assert.h>
#include <stdio.h>

static struct dhcp_probed *probed_slot(struct dhcp_engine *engine, ipaddr ip)
{
	return &engine->probed[ip_hash(ip) & (DHCP_PROBED_SLOTS - 1)];
}

/* Never 0. */
static uint64_t client_hash(const struct dhcp_step *step)
{
	return dhcp_request_hash(step->request->client, step->request->client_bytes, 0xa5) | 1;
}

static bool is_probed(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_probed *slot = probed_slot(step->engine, ip);
	return slot->ip == ip && step->view->boot_ms - slot->at_ms < DHCP_PROBED_MS &&
	       (slot->client == 0 || slot->client == client_hash(step));
}

void dhcp_ask_remember(struct dhcp_step *step, ipaddr ip, bool is_for_all)
{
	*probed_slot(step->engine, ip) =
		(struct dhcp_probed){ip, is_for_all ? 0 : client_hash(step), step->view->boot_ms};
}

void dhcp_engine_on_arp(struct dhcp_engine *engine, ipaddr ip)
{
	struct dhcp_probed *slot = probed_slot(engine, ip);
	dhcp_preprobe_cancel(&engine->preprobe, ip_v4(ip));
	if (slot->ip == ip && slot->client == 0) /* else its own client is known to use it */
		slot->ip = 0;
}

/* A client that requests its previous address may still be using it, and would answer the echo itself. */
static bool may_answer_echo(const struct dhcp_step *step, ipaddr ip)
{
	return step->request->wanted_ip == ip && dhcp_ask_echo_interface(step) != NULL;
}

static bool is_to_be_asked_for(const struct dhcp_step *step, const struct lease *lease)
{
	const Pxe__Settings *settings = model_settings(step->view->model);
	if (!toggle_is_on(settings->probe, DEFAULT_PROBE) || !step->view->has_quorum ||
		lease->since_ms != 0 || is_probed(step, lease->ip) ||
		(lease->is_returning && may_answer_echo(step, lease->ip)))
		return false;
	return model_reserved_ip(step->view->model, step->subnet, step->client) != lease->ip &&
	       !dhcp_step_is_derived(step, lease->ip);
}

/* true: a probe for the client is under way, and this request was seen to. */
static bool is_under_way(struct dhcp_step *step, ipaddr ip)
{
	struct dhcp_hold *probing = &step->engine->probing;
	struct dhcp_held *held = dhcp_hold_find(probing, step->request, DHCP_PURPOSE_PROBE);
	if (held == NULL)
		return false;
	if (held->wanted_ip != ip) {
		dhcp_hold_remove(probing, held);
		return false;
	}
	dhcp_hold_update(probing, held, step->input, step->arrival_ms);
	dhcp_step_drop(step, DHCP_COUNT_MERGED);
	return true;
}

/* The subnet of the interface that the request arrived on; NULL: none. */
static const Pxe__Subnet *own_subnet(const struct dhcp_step *step)
{
	const struct model *model = step->view->model;
	const Pxe__Member *self = model_member(model, step->view->self);
	return step->is6 && self != NULL ? model_own_subnet6(model, self, step->input->interface)
					 : model_subnet_of(model, step->input->link_ip);
}

/* A relay may also forward the requests of a link that the node is on. */
const char *dhcp_ask_echo_interface(const struct dhcp_step *step)
{
	const bool is_routed = step->request->is_relayed && step->subnet->interface[0] == '\0' &&
			       !model_is_same_link(own_subnet(step), step->subnet);
	return is_routed ? step->input->interface : NULL;
}

/* Returns the ticket of the probe that the request now waits for; 0: too many wait. */
static uint64_t wait_for_probe(struct dhcp_step *step, ipaddr ip, bool is_fallback)
{
	struct dhcp_hold *probing = &step->engine->probing;
	struct dhcp_held *held =
		dhcp_hold_add(probing, step->input, step->request, DHCP_PURPOSE_PROBE, step->view);
	if (held == NULL)
		return 0;
	held->wanted_ip = ip;
	held->arrival_ms = step->arrival_ms;
	held->due_ms = step->view->boot_ms + DHCP_PROBE_MS;
	held->rounds = step->rounds;
	held->is_fallback = is_fallback;
	dhcp_step_drop(step, DHCP_COUNT_PROBED);
	return dhcp_hold_ticket(probing, held);
}

/* false: so many at once that this one cannot be. */
static bool start_probe(struct dhcp_step *step, ipaddr ip, bool is_fallback)
{
	struct dhcp_effects *effects = step->effects;
	assert(!effects->has_probe && ip != 0);
	if (is_under_way(step, ip))
		return true;
	uint64_t ticket = wait_for_probe(step, ip, is_fallback);
	if (ticket == 0)
		return false;
	effects->has_probe = true;
	effects->probe_ip = ip;
	effects->probe_ticket = ticket;
	effects->echo_interface = dhcp_ask_echo_interface(step);
	return true;
}

static bool ask(struct dhcp_step *step, ipaddr ip)
{
	return start_probe(step, ip, false);
}

bool dhcp_ask_first(struct dhcp_step *step, const struct lease *lease)
{
	if (dhcp_step_is_unknown_time(step))
		return dhcp_ask_whose(step, lease->ip);
	if (dhcp_preprobe_spend(&step->engine->preprobe, step->view, ip_v4(lease->ip)))
		dhcp_ask_remember(step, lease->ip, true);
	return is_to_be_asked_for(step, lease) && ask(step, lease->ip);
}

/* ---- since a recovery */

/* Is the address on the link that the node is on itself? */
static bool is_in_reach(const struct dhcp_step *step, ipaddr ip)
{
	const Pxe__Subnet *link = own_subnet(step);
	return !step->request->is_relayed && link != NULL &&
	       model_subnet_on_link(step->view->model, link, ip) != NULL;
}

/* Who renews an address has it. What a survivor's state gives is the client's: nobody passed it on
 * before the survivor knew [R5], and its reserve is its own [R1]. A backup knows nothing of what
 * was passed on since; what was acknowledged after it was restored is known again. */
static bool is_certain(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	uint64_t restored_ms = model_restored_ms(view->model);
	struct lease lease;
	if (dhcp_request_renews(step->request) || restored_ms == 0 ||
		model_block_of(view->model, ip) != NULL)
		return true;
	return model_lease_of_ip(view->model, ip, &lease) && lease.started_ms > restored_ms &&
	       lease_state_at(&lease, view->now_ms) == PXE__LEASE_STATE__LEASE_BOUND;
}

/* Nobody can be asked. true: the client gets nothing, and people are told why. */
bool dhcp_ask_is_withheld(struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_view *view = step->view;
	struct diag diag;
	if (!dhcp_step_is_unknown_time(step) || is_certain(step, ip))
		return false;
	diag_set(&diag, CODE_ONLY(leases_unknown),
		"%s may have been leased to another machine after the restored backup was taken, "
		"and %s; withheld for another %s",
		TEXT_IP(ip),
		step->request->is_relayed ? "it cannot be probed behind a relay"
					  : "it could not be probed",
		TEXT_DURATION_SHORT(model_unknown_until_ms(view->model) - view->now_ms));
	dhcp_step_drop(step, DHCP_COUNT_DROP_UNASKED);
	dhcp_step_refused(step, PXE__VERDICT__VERDICT_RESERVE, &diag);
	return true;
}

bool dhcp_ask_whose(struct dhcp_step *step, ipaddr ip)
{
	if (!dhcp_step_is_unknown_time(step) || ip == 0 || is_probed(step, ip) ||
		dhcp_step_is_derived(step, ip))
		return false;
	return (is_in_reach(step, ip) && ask(step, ip)) || dhcp_ask_is_withheld(step, ip);
}

/* ---- without quorum */

/* The address that a REQUEST names was probed before its OFFER. A client that requests a remembered
 * address may be using it already, and would then answer an echo. */
static bool takes_unprobed_address(const struct dhcp_step *step, ipaddr ip)
{
	const struct dhcp_request *request = step->request;
	if (request->stage == DHCP_STAGE_INIT_REBOOT)
		return is_in_reach(step, ip);
	if (request->stage == DHCP_STAGE_DISCOVER)
		return !may_answer_echo(step, ip) || dhcp_step_previous_ip(step) != ip;
	return request->stage == DHCP_STAGE_SELECTING && step->is6 && ip != request->wanted_ip;
}

bool dhcp_ask_before_fallback(struct dhcp_step *step, ipaddr ip)
{
	return toggle_is_on(model_settings(step->view->model)->probe, DEFAULT_PROBE) &&
	       takes_unprobed_address(step, ip) && !is_probed(step, ip) &&
	       dhcp_step_is_vacant(step, ip) && start_probe(step, ip, true);
}

/* A client that renews uses the address itself, possibly through another of its ports. */
bool dhcp_ask_before_extending(struct dhcp_step *step, ipaddr ip)
{
	enum dhcp_stage stage = step->request->stage;
	/* A result from before the request may be from before a pause, during which the other nodes
	 * may have passed the address on. */
	bool is_free = is_probed(step, ip) &&
		       (!step->view->others_suffice ||
			       probed_slot(step->engine, ip)->at_ms > step->input->received_ms);
	if ((stage != DHCP_STAGE_SELECTING && stage != DHCP_STAGE_INIT_REBOOT) ||
		!toggle_is_on(model_settings(step->view->model)->probe, DEFAULT_PROBE) ||
		!is_in_reach(step, ip) || is_free)
		return false;
	if (step->probed_ip != ip)
		return ask(step, ip);
	/* A probe that could not be sent ends at once, and so would the next one. The client's
	 * retransmission starts a new probe. */
	dhcp_step_drop(step, DHCP_COUNT_DROP_NO_QUORUM);
	return true;
}
