#include "node/lease/dhcp/tables/dhcp_stripe.h"

#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "proto/msg/msg_ip.h"
#include <string.h>

#define STRIPE_IPS       16u
#define STRIPE_LOOKS_MAX 256 /* of one search */

uint64_t dhcp_stripe_owner(const struct dhcp_view *view, uint32_t ip)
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

uint32_t dhcp_stripe_next(
	struct dhcp_stripes *stripes, const struct dhcp_view *view, const Pxe__Subnet *subnet)
{
	uint64_t hash = dhcp_request_hash((const uint8_t *)subnet->name, strlen(subnet->name), 0);
	uint32_t *cursor = &stripes->cursor[hash & (DHCP_STRIPE_CURSORS - 1)];
	unsigned ends = 0;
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
