#include "node/lease/dhcp/tables/dhcp_stripe.h"

#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "proto/msg/msg_ip.h"
#include <string.h>

#define STRIPE_IPS       16u
#define STRIPE_LOOKS_MAX 256 /* of one search */
/* With fewer remembered addresses, the state machine's exact choice matters more than the wait for a probe. */
#define STRIPE_REMEMBERED_MIN 1024
#define STRIPE_OLDEST_MIN     64
#define STRIPE_OLDEST_MS      5000 /* after such a pause, the search begins again with the oldest */

/* The member whose stripe contains the address, whether it is alive or not. */
static uint64_t dhcp_stripe_owner(const struct dhcp_view *view, uint32_t ip)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX);
	uint64_t owner = 0, highest = 0;
	uint8_t stripe[4];
	msg_ip4_put(ip / STRIPE_IPS, stripe);
	for (size_t i = 0; i < count; i++) {
		uint64_t score = dhcp_request_hash(stripe, sizeof stripe, member[i]->id);
		if (member[i]->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
			(owner != 0 && score <= highest))
			continue;
		owner = member[i]->id;
		highest = score;
	}
	return owner;
}

/* Each list of a storm is twice as long as the previous one, because it costs as much as all addresses that
 * were suggested and are not leased yet. */
static uint32_t next_remembered(
	struct dhcp_stripe_oldest *oldest, const struct dhcp_view *view, const Pxe__Subnet *subnet)
{
	const ipaddr network_ip = msg_ip_get(subnet->network_ip);
	if (oldest->network_ip != network_ip || view->boot_ms - oldest->used_ms > STRIPE_OLDEST_MS)
		oldest->at = oldest->count = 0;
	oldest->network_ip = network_ip;
	oldest->used_ms = view->boot_ms;
	for (unsigned looked = 0; looked < DHCP_STRIPE_OLDEST_MAX; looked++) {
		if (oldest->at == oldest->count) {
			size_t max = 2 * oldest->count + STRIPE_OLDEST_MIN;
			if (oldest->count == 0)
				oldest->after = (struct model_age){0};
			oldest->count = model_oldest_remembered(view->model, subnet, &oldest->after,
				oldest->ip,
				max < DHCP_STRIPE_OLDEST_MAX ? max : DHCP_STRIPE_OLDEST_MAX);
			oldest->at = 0;
		}
		if (oldest->count == 0)
			break;
		const uint32_t ip = ip_v4(oldest->ip[oldest->at++]);
		if (dhcp_stripe_owner(view, ip) == view->self && model_is_free(view->model, ip))
			return ip;
	}
	return 0;
}

uint32_t dhcp_stripe_next(
	struct dhcp_stripes *stripes, const struct dhcp_view *view, const Pxe__Subnet *subnet)
{
	uint64_t hash = dhcp_request_hash((const uint8_t *)subnet->name, strlen(subnet->name), 0);
	uint32_t *cursor = &stripes->cursor[hash & (DHCP_STRIPE_CURSORS - 1)];
	unsigned ends = 0;
	const struct model_free free = model_free_of(view->model, subnet);
	if (free.unused == 0)
		return free.remembered >= STRIPE_REMEMBERED_MIN
			       ? next_remembered(&stripes->oldest, view, subnet)
			       : 0;
	for (unsigned looked = 0; looked < STRIPE_LOOKS_MAX && ends < 2; looked++) {
		uint32_t ip = ip_v4(model_next_free(view->model, subnet, *cursor));
		if (ip == 0) {
			*cursor = 0;
			ends++;
		} else if (dhcp_stripe_owner(view, ip) != view->self) {
			*cursor = (ip | (STRIPE_IPS - 1)) + 1;
		} else {
			*cursor = ip + 1;
			return ip;
		}
	}
	return 0;
}
