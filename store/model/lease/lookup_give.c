/* store/model/lease/lookup_give.c: how many addresses of a subnet each member holds for itself, and is to
 * hold. Pure. */
#include "store/model/lookup/lookup_ended.h"
#include "store/model/state/internal.h"
#include "store/model/state_level.h"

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
	const struct model_free count = model_free_of(model, subnet);
	*ret_free = count.unused + count.remembered;
	*ret_held = lookup_held(model, subnet, owner);
}

static bool lookup_has_reserve(const Pxe__Member *member)
{
	return member != NULL && member->role == PXE__MEMBER_ROLE__MEMBER_FULL && !member->removing;
}

bool model_offers_are_firm(const struct model *model)
{
	return internal_voters(model) == 2;
}

/* The survivor of a pair has only its fallback pool for as long as the outage lasts. */
static bool lookup_is_default_pair(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);
	return settings != NULL && settings->reserve_percent == 0 && internal_voters(model) == 2;
}

/* Three eighths, which leaves room to refill before a third is reached. A small pool rounds up to a
 * third, as long as one address remains outside the fallback pools. */
static uint64_t lookup_pair_target(uint64_t addresses)
{
	const uint64_t most = addresses == 0 ? 0 : (addresses - 1) / 2;
	return internal_max(addresses * 3 / 8, internal_min((addresses + 2) / 3, most));
}

/* `free` is the number of addresses outside the fallback pools that count. */
static uint64_t lookup_target(
	const struct model *model, const Pxe__Subnet *subnet, uint64_t member, uint64_t free)
{
	const struct shelf *members = &model->shelf[RECORD_MEMBER];
	/* While leases are out that nobody knows, the node's own block is all that it can lease. */
	if (model->stamp_ms < model->unknown_until_ms)
		return lookup_held(model, subnet, member);
	if (!lookup_has_reserve(model_member(model, member)) || members->count < 2)
		return 0;
	const uint64_t held = lookup_held(model, subnet, 0);
	uint64_t sharers = 0;
	for (size_t i = 0; i < members->count; i++)
		sharers += lookup_has_reserve((const Pxe__Member *)members->records[i]->message);
	const Pxe__Settings *settings = model_settings(model);
	bool is_default = settings == NULL || settings->reserve_percent == 0;
	uint32_t percent = is_default ? DEFAULT_RESERVE_PERCENT : settings->reserve_percent;
	if (sharers == 2 && lookup_is_default_pair(model))
		return lookup_pair_target(free + held);
	uint64_t target = (free + held) * percent / 100 / sharers;
	if (is_default && internal_voters(model) >= 3)
		target = internal_min(target,
			internal_max((free + held) * DEFAULT_RESERVE_MEMBER_PERCENT / 100, 1));
	/* A dead member's addresses count in `held`, and it cannot return them. This bound is above
	 * the share while all members follow their targets. */
	return internal_min(target, (free + lookup_held(model, subnet, member)) * percent / 100);
}

uint64_t model_reserve_target(const struct model *model, const Pxe__Subnet *subnet, uint64_t member)
{
	const struct model_free count = model_free_of(model, subnet);
	return lookup_target(model, subnet, member, count.unused + count.remembered);
}

/* At level 8, a machine cannot get its previous address from a fallback pool. So while the subnet has an unused
 * address, fallback pools grow only to their share of those, or to a third of their target. */
uint64_t model_reserve_lack(const struct model *model, const Pxe__Subnet *subnet, uint64_t member)
{
	const struct model_free count = model_free_of(model, subnet);
	const uint64_t free = count.unused + count.remembered;
	const uint64_t held = lookup_held(model, subnet, member);
	uint64_t target = lookup_target(model, subnet, member, free);
	if (!state_level_is(model, STATE_LEVEL_RECALL) && count.unused > 0 && count.remembered > 0)
		target = internal_max(
			lookup_target(model, subnet, member, count.unused), target / 3);
	uint64_t least, most;
	model_reserve_limits(model, target, &least, &most);
	return held < least ? internal_min(target - held, free) : 0;
}

void model_reserve_limits(
	const struct model *model, uint64_t target, uint64_t *ret_least, uint64_t *ret_most)
{
	const uint64_t slack = lookup_is_default_pair(model) ? target / 16 : target / 4;
	*ret_least = target - slack;
	*ret_most = target + slack;
}
