/* Pool addresses that relays use. Nothing behind a relay can be probed, but a relay names its address
 * in each request, and the client must not get that address. Redundant routers each relay from an
 * address of their own, so the node also remembers the other relays of the link.
 *
 * Any client can claim to be a relay. Nothing is therefore stored in the cluster or quarantined, a
 * claim never affects the lease of another client, and only a few addresses of a pool are withheld. */
#include "node/lease/dhcp/engine/dhcp_step.h"

#include "proto/base/array_value.h"
#include "proto/base/hash.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_ip.h"

#define POOL_RELAYS_MAX 4 /* remembered in one pool, and never more than half of its addresses */
#define POOL_SCAN_MAX   1024
#define FORGET_MS       (UINT64_C(24) * 60 * 60 * 1000)
#define ALARM_MS        (UINT64_C(10) * 60 * 1000)

/* Returns the pool of the client's link that could lease the address, or NULL. */
static const Pxe__Pool *pool_of(const struct dhcp_step *step, ipaddr ip)
{
	const struct model *model = step->view->model;
	const Pxe__Subnet *subnet = model_subnet_on_link(model, step->subnet, ip);
	if (subnet == NULL || msg_subnet_has_gateway(subnet, ip) ||
		model_host_of_ip(model, ip) != NULL)
		return NULL;
	return model_pool_for(model, subnet, step->client, ip);
}

static void withhold(struct dhcp_step *step, ipaddr ip)
{
	struct dhcp_relays *relays = &step->engine->relays;
	size_t count = step->who.n_relay_ip;
	if (count == DHCP_LINK_RELAYS_MAX || model_is_relay_address(&step->who, ip) ||
		pool_of(step, ip) == NULL)
		return;
	relays->field[count] = msg_ip_field(ip, relays->bytes[count]);
	step->who.relay_ip = relays->field;
	step->who.n_relay_ip++;
}

static uint64_t hash_client(const struct dhcp_request *request)
{
	return hash_mixed(request->client, request->client_bytes, 0);
}

/* Only the client's own request can show that its lease is a relay's address [P6]. */
static bool keeps_lease(const struct dhcp_step *step, const struct dhcp_relay *relay)
{
	struct lease lease;
	return model_lease_of_ip(step->view->model, relay->ip, &lease) &&
	       dhcp_step_is_clients(step, &lease) &&
	       lease_state_at(&lease, step->view->now_ms) == PXE__LEASE_STATE__LEASE_BOUND &&
	       relay->client_hash != hash_client(step->request);
}

/* Nodes remember different relays, so their memory affects only what is offered, and never causes a
 * NAK [P4]. Clients on the nodes' segment get probed addresses. */
void dhcp_relay_resolve(struct dhcp_step *step)
{
	const struct dhcp_relays *relays = &step->engine->relays;
	const struct dhcp_request *request = step->request;
	if (step->subnet == NULL || step->is_leaseless || !request->is_relayed)
		return;
	if (request->relay_ip != 0)
		withhold(step, request->relay_ip);
	if (request->stage != DHCP_STAGE_DISCOVER)
		return;
	for (size_t i = 0; i < relays->count; i++) {
		const struct dhcp_relay *relay = &relays->seen[i];
		if (step->view->boot_ms - relay->seen_ms < FORGET_MS &&
			(msg_subnet_is_shared(step->subnet) ||
				msg_subnet_has(step->subnet, relay->ip)) &&
			!keeps_lease(step, relay))
			withhold(step, relay->ip);
	}
}

static bool is_leased_to_another(const struct dhcp_step *step, ipaddr ip)
{
	struct lease lease;
	return model_lease_of_ip(step->view->model, ip, &lease) && lease.client_len > 0 &&
	       step->view->now_ms < lease.expires_ms && !dhcp_step_is_clients(step, &lease);
}

/* How many addresses of the pool may be remembered. */
static size_t limit_of(const struct dhcp_step *step, const Pxe__Pool *pool)
{
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	size_t usable = 0;
	for (ipaddr ip = first;
		ip <= last && ip - first < POOL_SCAN_MAX && usable < 2 * POOL_RELAYS_MAX; ip++)
		usable += pool_of(step, ip) != NULL;
	return usable / 2;
}

/* Returns the entry for another relay in the pool, or NULL. The relay that has been silent longest is
 * evicted; a real one returns with the next request that it forwards. */
static struct dhcp_relay *claim_entry(const struct dhcp_step *step, const Pxe__Pool *pool)
{
	struct dhcp_relays *relays = &step->engine->relays;
	struct dhcp_relay *oldest = NULL, *oldest_in_pool = NULL;
	ipaddr first = msg_ip_get(pool->first_ip), last = msg_ip_get(pool->last_ip);
	size_t in_pool = 0;
	for (size_t i = 0; i < relays->count; i++) {
		struct dhcp_relay *relay = &relays->seen[i];
		if (oldest == NULL || relay->seen_ms < oldest->seen_ms)
			oldest = relay;
		if (relay->ip < first || relay->ip > last)
			continue;
		if (in_pool++ == 0 || relay->seen_ms < oldest_in_pool->seen_ms)
			oldest_in_pool = relay;
	}
	if (in_pool >= limit_of(step, pool))
		return oldest_in_pool;
	return relays->count < DHCP_RELAYS_MAX ? &relays->seen[relays->count++] : oldest;
}

/* Other relays are not considered: a forged request could then take a host's reservation away. */
bool dhcp_relay_is_reserved(const struct dhcp_step *step)
{
	const ipaddr ip = step->request->relay_ip;
	return ip != 0 && model_reserved_ip(step->view->model, step->subnet, step->client) == ip;
}

bool dhcp_relay_take_alarm(struct dhcp_step *step)
{
	struct dhcp_relays *relays = &step->engine->relays;
	if (step->view->boot_ms < relays->alarm_ms)
		return false;
	relays->alarm_ms = step->view->boot_ms + ALARM_MS;
	return true;
}

const Pxe__Pool *dhcp_relay_note(struct dhcp_step *step)
{
	struct dhcp_relays *relays = &step->engine->relays;
	const ipaddr ip = step->request->relay_ip;
	const uint64_t boot_ms = step->view->boot_ms;
	if (!model_is_relay_address(&step->who, ip) || is_leased_to_another(step, ip))
		return NULL;
	const Pxe__Pool *pool = pool_of(step, ip);
	struct dhcp_relay *entry = ARRAY_FIND_BY(relays->seen, relays->count, ip, ip);
	if (entry == NULL)
		entry = claim_entry(step, pool);
	const bool was_reported = entry != NULL && entry->ip == ip && entry->is_reported;
	const bool reports = !was_reported && dhcp_relay_take_alarm(step);
	if (entry != NULL)
		*entry = (struct dhcp_relay){
			ip, boot_ms, hash_client(step->request), was_reported || reports};
	return reports ? pool : NULL;
}
