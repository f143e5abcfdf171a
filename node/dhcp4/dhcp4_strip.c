#include "node/dhcp4/dhcp4_strip.h"

#include "node/dhcp4/dhcp4_request.h"

#define STRIP_IPS 16u

uint64_t dhcp4_strip_score(uint32_t strip, uint64_t member)
{
	uint8_t bytes[4] = {(uint8_t)(strip >> 24), (uint8_t)(strip >> 16), (uint8_t)(strip >> 8),
		(uint8_t)strip};
	return dhcp4_request_hash(bytes, sizeof bytes, member);
}

/* Which of these members has the strip of the address; 0: there is none. */
static uint64_t winner_of(uint32_t ip, const uint64_t *member, size_t count)
{
	uint64_t winner = 0, highest = 0;
	for (size_t i = 0; i < count; i++) {
		uint64_t score = dhcp4_strip_score(ip / STRIP_IPS, member[i]);
		if (winner != 0 && score <= highest)
			continue;
		winner = member[i];
		highest = score;
	}
	return winner;
}

uint64_t dhcp4_strip_owner(const struct dhcp4_view *view, uint32_t ip)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	uint64_t full[MODEL_MEMBERS_MAX];
	size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX), full_count = 0;
	for (size_t i = 0; i < count; i++)
		if (member[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			full[full_count++] = member[i]->id;
	return winner_of(ip, full, full_count);
}

/* An owner that lives wins among the live ones, too: only the strips of the others are inherited. */
static bool is_members(
	const struct dhcp4_strip_search *search, const struct dhcp4_view *view, uint32_t ip)
{
	return dhcp4_strip_owner(view, ip) == search->member ||
	       (search->inherits && winner_of(ip, view->live, view->live_count) == search->member);
}

uint32_t dhcp4_strip_find(struct dhcp4_strip_search *search, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, const struct model_given_next *given)
{
	while (search->looked < DHCP4_STRIP_LOOKS_MAX && search->rounds < 2) {
		uint32_t ip = model_next_free(view->model, subnet, search->ip);
		search->looked++;
		if (ip == 0 || ip >= given->any_ip) { /* so are all behind it */
			search->ip = 0;
			search->rounds++;
		} else if (model_is_given_next(view->model, given, ip)) {
			search->ip = (ip | (MODEL_BLOCK_IPS - 1)) + 1;
		} else if (!is_members(search, view, ip)) {
			search->ip = (ip | (STRIP_IPS - 1)) + 1;
		} else {
			search->ip = ip + 1;
			return ip;
		}
	}
	return 0;
}
