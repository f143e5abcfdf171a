/* The first OFFER to a machine that nobody knows needs no log: it says who has an address when the
 * client asks for the one that it was offered, by any node [P4]. What depends on more than that,
 * the log decides: reservations, other leases of the machine, an address that it asks for, several
 * subnets on one link, pools that are nearly full or of which some node has no address, small ones
 * while nodes are given their reserves, and whatever is unknown since a recovery. */
#include "node/dhcp4/dhcp4_step.h"

#include "node/dhcp4/dhcp4_strip.h"

static uint64_t client_hash(const struct dhcp4_step *step)
{
	return dhcp4_request_hash(step->request->client, step->request->client_bytes, 0xf125) | 1;
}

/* Each node would choose another address: who is answered by all is answered by the log, and who is
 * to be acknowledged at once, too. */
static bool is_answered_by_others(const struct dhcp4_step *step)
{
	const struct dhcp4_message *message = &step->request->message;
	return step->request->unicast || step->is_repeat ||
	       message->header.secs >= DHCP4_LONG_WAIT_S ||
	       (step->terms.rapid_commit && dhcp4_has(message, DHCP4_RAPID_COMMIT));
}

/* It has no address that the log would give it, by any of its ports. */
static bool is_new(const struct dhcp4_step *step)
{
	struct lease lease;
	Pxe__ClientInfo who;
	if ((step->host != NULL && step->host->n_mac > 1) || dhcp4_step_lease(step, &lease))
		return false;
	dhcp4_step_who(step, &who);
	return model_reserved_ip(step->view->model, step->subnet, &who) == 0;
}

static bool is_simple(const struct dhcp4_step *step)
{
	const struct model *model = step->view->model;
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	uint32_t wanted_ip = step->request->wanted_ip;
	if (!step->view->has_quorum || !step->view->fresh || step->view->refusing ||
		dhcp4_step_is_unknown_time(step) ||
		!state_level_is(model, STATE_LEVEL_FIRST_OFFERS) || is_answered_by_others(step) ||
		(wanted_ip != 0 && model_is_free(model, wanted_ip)) ||
		model_link_subnets(model, step->subnet, subnets) != 1)
		return false;
	return is_new(step) && model_has_plenty(model, step->subnet) &&
	       dhcp4_ahead_all_have(&step->engine->ahead, step->view, step->subnet);
}

static bool asks_link(const struct dhcp4_step *step)
{
	return model_settings(step->view->model)->probe != PXE__TOGGLE__TOGGLE_NO &&
	       !dhcp4_request_is_relayed(step->request);
}

/* An address for the client; 0: the log is to choose. */
static uint32_t choose(struct dhcp4_step *step, struct dhcp4_ahead_asked **ret_asked)
{
	struct dhcp4_ahead *ahead = &step->engine->ahead;
	Pxe__ClientInfo who;
	uint32_t ip = 0;
	*ret_asked = NULL;
	if (asks_link(step))
		ip = dhcp4_ahead_take(ahead, step->view, step->subnet, ret_asked);
	if (ip == 0)
		ip = dhcp4_ahead_choose(ahead, step->view, step->subnet);
	dhcp4_step_who(step, &who);
	return ip != 0 && model_pool_for(step->view->model, step->subnet, &who, ip) != NULL ? ip
											    : 0;
}

/* Must the OFFER wait for the link? Not if it was asked for the address before the client came, and
 * had time to answer. */
static bool waits(struct dhcp4_step *step, uint32_t ip, struct dhcp4_ahead_asked *asked)
{
	const struct lease lease = {.ip = ip};
	if (asked == NULL)
		return dhcp4_ask_first(step, &lease);
	if (asked->is_free)
		dhcp4_ask_remember(step, ip, true);
	else
		asked->ticket = dhcp4_ask_wait(step, ip);
	return asked->ticket != 0;
}

uint32_t dhcp4_first_offered(const struct dhcp4_step *step)
{
	uint32_t ip = dhcp4_ahead_offered(&step->engine->ahead, step->view, client_hash(step));
	return ip != 0 && model_is_free(step->view->model, ip) ? ip : 0;
}

uint64_t dhcp4_first_owner(const struct dhcp4_step *step)
{
	uint32_t ip = step->request->wanted_ip;
	if (step->request->stage != DHCP4_STAGE_DISCOVER || ip == 0 ||
		!state_level_is(step->view->model, STATE_LEVEL_FIRST_OFFERS) ||
		!model_is_free(step->view->model, ip))
		return 0;
	return dhcp4_strip_owner(step->view, ip);
}

/* The log is asked for what we would offer ourselves: a leader under load is behind for moments, and
 * in a small pool some node may have no address. */
static bool is_nearly_simple(const struct dhcp4_step *step)
{
	return !step->view->fresh ||
	       (model_has_plenty(step->view->model, step->subnet) &&
		       !dhcp4_ahead_all_have(&step->engine->ahead, step->view, step->subnet));
}

/* Such a client need not wait for the link. 0: none is ready, or it is no such client. */
static uint32_t take_ready(struct dhcp4_step *step)
{
	struct dhcp4_ahead_asked *asked;
	if (!asks_link(step) || dhcp4_step_is_unknown_time(step) || !is_nearly_simple(step))
		return 0;
	uint32_t ip = dhcp4_ahead_take(&step->engine->ahead, step->view, step->subnet, &asked);
	if (ip == 0 || !asked->is_free)
		return 0;
	dhcp4_ask_remember(step, ip, true);
	return ip;
}

/* Nobody has it, or had it last too long ago to count. */
static bool is_to_be_had(const struct dhcp4_step *step, uint32_t ip)
{
	struct lease lease;
	return model_is_free(step->view->model, ip) ||
	       (model_lease_of_ip(step->view->model, ip, &lease) &&
		       lease_state_at(&lease, step->view->now_ms) == PXE__LEASE_STATE__LEASE_FREE);
}

/* What the client would like, unless it cannot have that, else what we offered it; 0: neither. */
static uint32_t preferred(const struct dhcp4_step *step)
{
	uint32_t ip = step->request->wanted_ip;
	if (ip != 0 && (is_to_be_had(step, ip) || !is_new(step)) &&
		!dhcp4_ahead_is_others(&step->engine->ahead, step->view, ip, client_hash(step)))
		return ip;
	return dhcp4_first_offered(step);
}

/* Some never say for how long. */
static bool has_waited(const struct dhcp4_step *step)
{
	uint16_t secs = step->request->message.header.secs;
	return secs >= DHCP4_LONG_WAIT_S || (step->is_repeat && secs == 0);
}

bool dhcp4_first_puts_off(struct dhcp4_step *step)
{
	Pxe__ClientInfo who;
	if (!step->view->has_quorum || has_waited(step))
		return false;
	uint32_t last_ip = dhcp4_ahead_find_end(
		&step->engine->ahead, step->view, step->subnet, step->host != NULL);
	if (last_ip == 0 || preferred(step) != 0 || !is_new(step))
		return false;
	dhcp4_step_who(step, &who);
	return model_pool_for(step->view->model, step->subnet, &who, last_ip) != NULL;
}

uint32_t dhcp4_first_wanted(struct dhcp4_step *step)
{
	struct dhcp4_ahead *ahead = &step->engine->ahead;
	uint32_t ip = preferred(step);
	if (ip != 0)
		return ip;
	if (!is_new(step)) /* it is not likely to get this one */
		return dhcp4_ahead_choose(ahead, step->view, step->subnet);
	ip = take_ready(step);
	if (ip == 0)
		ip = dhcp4_ahead_choose_for_log(
			ahead, step->view, step->subnet, step->host != NULL);
	if (ip != 0)
		dhcp4_ahead_name(ahead, step->view, ip, client_hash(step));
	return ip;
}

void dhcp4_first_decided(struct dhcp4_step *step, uint32_t wanted_ip)
{
	dhcp4_ahead_unname(
		&step->engine->ahead, step->view, step->subnet, wanted_ip, client_hash(step));
}

bool dhcp4_first_choose(struct dhcp4_step *step, uint32_t *ret_ip)
{
	struct dhcp4_ahead *ahead = &step->engine->ahead;
	struct dhcp4_ahead_asked *asked = NULL;
	uint64_t client = client_hash(step);
	*ret_ip = 0;
	if (!is_simple(step))
		return false;
	uint32_t ip = dhcp4_first_offered(step);
	if (ip == 0) {
		if (step->host == NULL && !dhcp4_pace_admit(step, false))
			return true;
		ip = choose(step, &asked);
		if (ip == 0)
			return false;
		dhcp4_ahead_note_offer(ahead, step->view, step->subnet, ip);
	}
	dhcp4_ahead_offer(ahead, step->view, ip, client, step->host != NULL);
	if (step->rounds == 0)
		dhcp4_step_event(
			step, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, step->request->wanted_ip, "");
	if (!waits(step, ip, asked))
		*ret_ip = ip;
	return true;
}

/* ---- the link is asked before anybody comes */

bool dhcp4_engine_ask_ahead(struct dhcp4_engine *engine, const struct dhcp4_view *view,
	struct dhcp4_effects *ret_effects)
{
	const struct model *model = view->model;
	dhcp4_step_clear_effects(ret_effects);
	if (dhcp4_step_gate(view) != DHCP4_COUNT_NONE ||
		!state_level_is(model, STATE_LEVEL_FIRST_OFFERS) ||
		model_settings(model)->probe == PXE__TOGGLE__TOGGLE_NO || !view->has_quorum ||
		!view->fresh || view->last || view->now_ms < model_unknown_until_ms(model) ||
		model_dhcp_mode(model, model_subnet_of(model, view->serve_ip)) !=
			PXE__DHCP_MODE__DHCP_ON)
		return false;
	uint32_t ip = dhcp4_ahead_ask(&engine->ahead, view);
	ret_effects->has_probe = ip != 0;
	ret_effects->probe_ip = ip;
	ret_effects->probe_ticket = DHCP4_AHEAD_TICKET | ip;
	return ip != 0;
}
