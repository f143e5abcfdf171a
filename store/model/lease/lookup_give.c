/* store/model/lease/lookup_give.c: how many addresses of a subnet each member holds for itself, and is to
 * hold. Pure. */
#include "store/model/state/internal.h"

/* With that default, the most that one of three or more voters holds: the others keep the quorum
 * when it is down, and can lease all the rest. */

/* Addresses that members hold in the subnet; owner 0: all of them. */
static uint64_t lookup_held(const struct model *model, const Pxe__Subnet *subnet, uint64_t owner)
{
	const struct pool_subnet *found =
		pool_map_subnet_of(&model->pools, msg_ip_get(subnet->network_ip));
	return found == NULL ? 0 : held_count_of(&found->held, owner);
}

void model_reserve_usage(const struct model *model, const Pxe__Subnet *subnet, uint64_t owner,
	uint64_t *ret_free, uint64_t *ret_held)
{
	ipaddr first, last;
	size_t begin;
	internal_subnet_range(subnet, &first, &last);
	size_t end = pool_map_spans_in(&model->pools, first, last, &begin);
	*ret_free = 0;
	for (size_t i = begin; i < end; i++)
		*ret_free += model->pools.spans[i].count[POOL_FREE];
	*ret_held = lookup_held(model, subnet, owner);
}

static bool lookup_has_reserve(const Pxe__Member *member)
{
	return member != NULL && member->role == PXE__MEMBER_ROLE__MEMBER_FULL && !member->removing;
}

static size_t lookup_voters(const struct model *model)
{
	const Pxe__Member *member;
	size_t voters = 0;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++)
		voters += !member->removing && !member->standby;
	return voters;
}

bool model_offers_are_firm(const struct model *model)
{
	return state_level_is(model, STATE_LEVEL_FIRM_OFFERS) && lookup_voters(model) == 2;
}

uint64_t model_reserve_target(const struct model *model, const Pxe__Subnet *subnet, uint64_t member)
{
	const struct shelf *members = &model->shelf[RECORD_MEMBER];
	/* While leases are out that nobody knows, the node's own block is all that it can lease. */
	if (model->stamp_ms < model->unknown_until_ms)
		return lookup_held(model, subnet, member);
	if (!lookup_has_reserve(model_member(model, member)) || members->count < 2)
		return 0;
	uint64_t sharers = 0, free, held;
	for (size_t i = 0; i < members->count; i++)
		sharers += lookup_has_reserve((const Pxe__Member *)members->records[i]->message);
	const Pxe__Settings *settings = model_settings(model);
	bool is_default = settings == NULL || settings->reserve_percent == 0;
	uint32_t percent = is_default ? DEFAULT_RESERVE_PERCENT : settings->reserve_percent;
	model_reserve_usage(model, subnet, 0, &free, &held);
	uint64_t target = (free + held) * percent / 100 / sharers;
	if (!state_level_is(model, STATE_LEVEL_USABLE_POOLS))
		return target;
	if (is_default && lookup_voters(model) >= 3)
		target = internal_min(target,
			internal_max((free + held) * DEFAULT_RESERVE_MEMBER_PERCENT / 100, 1));
	/* A dead member's addresses count in `held`, and it cannot return them. This bound is above
	 * the share while all members follow their targets. */
	return internal_min(target, (free + lookup_held(model, subnet, member)) * percent / 100);
}

bool model_reserve_is_enough(uint64_t held, uint64_t target)
{
	return held * 4 >= target * 3;
}
