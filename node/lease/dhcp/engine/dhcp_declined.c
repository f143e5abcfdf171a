/* Who said a moment ago that an address is in use by another machine is not given it from what this
 * node knows: its DECLINE may still be on its way through the log, or, without the quorum, never
 * have come there. Every node hears it. A lease that began later is a new one.
 *
 * Every DECLINE is honoured, because the conflict may be real [P1]. To protect the pool, a sender
 * that has put too many addresses into quarantine gets no further one. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "proto/base/hash.h"
#include "proto/diag/codes/address.h"
#include "store/model/lookup/lookup_link.h"

/* Limits on the pool addresses that one sender has in quarantine. */
#define DECLINES_HARMLESS 1   /* a sound client may meet a conflict in any pool */
#define DECLINES_BURST    8   /* from then on, it waits DECLINE_PAUSE_MS for each address */
#define DECLINES_MAX      128 /* well below the size of the table that counts them */
#define DECLINE_PAUSE_MS  60000
#define RECOUNT_MS        1000

static struct dhcp_declined *slot_of(const struct dhcp_step *step, ipaddr ip)
{
	return &step->engine->declined[ip_hash(ip) & (DHCP_DECLINED_SLOTS - 1)];
}

static uint64_t client_hash(const struct dhcp_step *step)
{
	return dhcp_request_hash(step->request->client, step->request->client_bytes, 0xdec);
}

/* A client may change its identifier with each request, so that is the last resort. */
static uint64_t sender_hash(const struct dhcp_request *request)
{
	const uint64_t link = ip_hash(request->network_ip);

	if (request->peer_ip != 0)
		return hash_mixed(&request->peer_ip, sizeof request->peer_ip, link);
	return request->mac_bytes > 0 ? hash_mixed(request->mac, request->mac_bytes, link)
				      : hash_mixed(request->client, request->client_bytes, link);
}

void dhcp_declined_note(struct dhcp_step *step)
{
	struct dhcp_engine *engine = step->engine;
	ipaddr ip = step->request->wanted_ip;
	if (step->request->stage != DHCP_STAGE_DECLINE || ip == 0)
		return;
	const uint64_t sender = sender_hash(step->request), now_ms = step->view->now_ms;

	*slot_of(step, ip) = (struct dhcp_declined){ip, client_hash(step), sender, now_ms};
	engine->declined_until_ms = now_ms + model_quarantine_ms(step->view->model);
	engine->decliners[sender % DHCP_DECLINED_SLOTS].until_ms = engine->declined_until_ms;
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

/* ---- the limit for one sender */

/* Does the DECLINE still keep a pool address from other clients? It may not be committed yet, or be
 * only in the journal of a fallback pool's node. */
static bool blocks_address(const struct dhcp_step *step, const struct dhcp_declined *declined)
{
	const struct model *model = step->view->model;
	const uint64_t now_ms = step->view->now_ms;
	struct lease lease;

	if (now_ms >= declined->at_ms + model_quarantine_ms(model) ||
		model_pool_of(model, declined->ip) == NULL)
		return false;
	if (!model_lease_of_ip(model, declined->ip, &lease))
		return model_block_of(model, declined->ip) != NULL;
	return now_ms < lease.expires_ms && (lease.state == PXE__LEASE_STATE__LEASE_DECLINED ||
						    lease.started_ms <= declined->at_ms);
}

struct fallback_count {
	const struct dhcp_step *step;
	int64_t free;
};

static void count_fallback(void *ctx, ipaddr ip, int addresses)
{
	struct fallback_count *count = ctx;
	const struct dhcp_step *step = count->step;
	const Pxe__Subnet *subnet = dhcp_step_subnet_of(step, ip);

	if (subnet != NULL && model_pool_for(step->view->model, subnet, step->client, ip) != NULL)
		count->free += addresses;
}

/* The addresses that this node could still give to clients like this one. */
static uint64_t count_free(const struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	struct fallback_count count = {step, 0};

	if (view->reserve == NULL || (!view->isolated && !dhcp_step_is_unknown_time(step)))
		return model_link_room(view->model, step->client).free;
	reserve_count_free(view->reserve, &view->reserve_view, count_fallback, &count);
	return count.free > 0 ? (uint64_t)count.free : 0;
}

/* A sender may block half of the addresses that were free. */
static bool is_over_limit(const struct dhcp_step *step, uint64_t sender)
{
	bool is_recent = false;
	unsigned count = 0;

	for (size_t i = 0; i < DHCP_DECLINED_SLOTS; i++) {
		const struct dhcp_declined *declined = &step->engine->declined[i];

		if (declined->sender != sender || !blocks_address(step, declined))
			continue;
		count++;
		is_recent = is_recent || step->view->now_ms < declined->at_ms + DECLINE_PAUSE_MS;
	}
	return count >= (is_recent ? DECLINES_BURST : DECLINES_MAX) ||
	       (count > DECLINES_HARMLESS && count >= count_free(step));
}

static bool has_usable_reservation(const struct dhcp_step *step)
{
	const struct model *model = step->view->model;
	const ipaddr ip = model_reserved_ip(model, step->subnet, step->client);
	struct lease lease;

	if (ip == 0 || model_block_of(model, ip) != NULL || model_is_on_hold(model, ip))
		return false;
	return !model_lease_of_ip(model, ip, &lease) || dhcp_step_is_clients(step, &lease) ||
	       lease_state_at(&lease, step->view->now_ms) == PXE__LEASE_STATE__LEASE_FREE;
}

/* Such a client takes no further address from the pool. */
static bool has_address(const struct dhcp_step *step)
{
	const struct dhcp_view *view = step->view;
	ipaddr ip = model_offered_ip(view->model, step->client, view->now_ms);

	if ((ip != 0 && !dhcp_declined_is(step, ip)) || has_usable_reservation(step))
		return true;
	if (view->reserve == NULL)
		return false;
	ip = reserve_offered_ip(view->reserve, &view->reserve_view, &step->who, step->subnet);
	return (ip != 0 && !dhcp_declined_is(step, ip)) ||
	       reserve_leases(view->reserve, &view->reserve_view, step->client);
}

bool dhcp_declined_refuse(struct dhcp_step *step)
{
	const enum dhcp_stage stage = step->request->stage;
	const uint64_t now_ms = step->view->now_ms;

	if (now_ms >= step->engine->declined_until_ms || step->subnet == NULL ||
		(stage != DHCP_STAGE_DISCOVER && stage != DHCP_STAGE_SELECTING))
		return false;
	const uint64_t sender = sender_hash(step->request);
	struct dhcp_decliners *known = &step->engine->decliners[sender % DHCP_DECLINED_SLOTS];
	struct diag why;

	if (now_ms >= known->until_ms || has_address(step))
		return false;
	if (known->refused != sender || now_ms >= known->refused_ms + RECOUNT_MS) {
		if (!is_over_limit(step, sender))
			return false;
		known->refused = sender;
		known->refused_ms = now_ms;
	}
	diag_set(&why, CODE(declines_limited),
		"this client has declined too many addresses, and must wait for another. Check it, "
		"and look for a device that answers for every address");
	dhcp_step_drop(step, DHCP_COUNT_DROP_DECLINING);
	dhcp_step_refused(step, PXE__VERDICT__VERDICT_LIMIT, &why);
	return true;
}
