#include "store/model/lookup/place.h"

#include <assert.h>

#define MOVES_RESTLESS 2u /* from then on, an address moves only if it must */

/* splitmix64: spreads addresses over members; no secret depends on it. */
static uint64_t mix(uint64_t value)
{
	value += 0x9e3779b97f4a7c15u;
	value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9u;
	value = (value ^ (value >> 27)) * 0x94d049bb133111ebu;
	return value ^ (value >> 31);
}

static uint64_t rank(uint64_t member, ipaddr ip)
{
	return mix(mix(member) ^ ip_hash(ip));
}

static enum place_ability ability_for(const struct place_member *member, size_t address_index)
{
	return (member->barred >> address_index & 1) != 0 ? PLACE_CANNOT : member->ability;
}

static bool keeps(const struct place_member *member, size_t count, uint64_t id, size_t index)
{
	for (size_t i = 0; i < count; i++)
		if (member[i].id == id)
			return ability_for(&member[i], index) != PLACE_CANNOT;
	return false;
}

/* The addresses of one member. */
struct place_load {
	size_t family; /* in the family of the address that is being placed */
	size_t total;
};

static struct place_load load_of(const struct place_address *address, const uint64_t *holder,
	size_t count, uint64_t id, ipaddr ip)
{
	struct place_load load = {0, 0};
	for (size_t i = 0; i < count; i++) {
		load.total += holder[i] == id;
		load.family += holder[i] == id && ip_is6(address[i].ip) == ip_is6(ip);
	}
	return load;
}

static bool is_lighter(struct place_load load, struct place_load than)
{
	return load.family != than.family ? load.family < than.family : load.total < than.total;
}

/* For address[index]: the member with the lightest load, the first by hash of several; 0: nobody
 * can. */
static uint64_t least_loaded(const struct place_member *member, size_t member_count,
	const struct place_address *address, const uint64_t *holder, size_t address_count,
	size_t index)
{
	const ipaddr ip = address[index].ip;
	uint64_t best = 0;
	struct place_load best_has = {0, 0};
	for (size_t i = 0; i < member_count; i++) {
		uint64_t id = member[i].id;
		if (ability_for(&member[i], index) != PLACE_CAN)
			continue;
		struct place_load has = load_of(address, holder, address_count, id, ip);
		if (best == 0 || is_lighter(has, best_has) ||
			(!is_lighter(best_has, has) && rank(id, ip) > rank(best, ip))) {
			best = id;
			best_has = has;
		}
	}
	return best;
}

/* For a restless address: the member that is least likely to stop next; 0: nobody can. */
static uint64_t steadiest(
	const struct place_member *member, size_t count, size_t index, unsigned moves)
{
	const struct place_member *best = NULL;
	for (size_t i = 0; i < count; i++)
		if (ability_for(&member[i], index) == PLACE_CAN &&
			(best == NULL ||
				(moves == MOVES_RESTLESS ? member[i].age_ms < best->age_ms
							 : member[i].age_ms > best->age_ms)))
			best = &member[i];
	return best == NULL ? 0 : best->id;
}

/* The current holder if possible; 0: none. */
static uint64_t last_resort(
	const struct place_member *member, size_t count, uint64_t holder, size_t index)
{
	uint64_t found = 0;
	for (size_t i = 0; i < count; i++)
		if (member[i].is_last_resort && (member[i].barred >> index & 1) == 0 &&
			(found == 0 || member[i].id == holder))
			found = member[i].id;
	return found;
}

static bool gives(const struct place_member *member, size_t count, uint64_t id)
{
	for (size_t i = 0; i < count; i++)
		if (member[i].id == id)
			return member[i].ability == PLACE_CAN && !member[i].busy;
	return false;
}

/* Makes the one move that closes the widest gap between two members. A move must even out its
 * family, or else the totals without harm to the family, so the moves come to an end. */
static void balance_one(const struct place_member *member, size_t member_count,
	const struct place_address *address, size_t address_count, uint64_t *holder)
{
	struct place_load widest = {1, 1}; /* a move would only reverse this gap */
	size_t moved = address_count;
	uint64_t taker = 0;
	for (size_t i = 0; i < address_count; i++) {
		const bool may_move =
			address[i].moves < MOVES_RESTLESS && gives(member, member_count, holder[i]);
		if (!may_move)
			continue;
		const uint64_t id =
			least_loaded(member, member_count, address, holder, address_count, i);
		const struct place_load from =
			load_of(address, holder, address_count, holder[i], address[i].ip);
		const struct place_load to =
			load_of(address, holder, address_count, id, address[i].ip);
		const struct place_load gap = {
			from.family - to.family, from.total > to.total ? from.total - to.total : 0};
		if (is_lighter(widest, gap)) {
			widest = gap;
			moved = i;
			taker = id;
		}
	}
	if (moved < address_count)
		holder[moved] = taker;
}

void place_choose(const struct place_member *member, size_t member_count,
	const struct place_address *address, size_t address_count, bool balance,
	uint64_t *ret_holder)
{
	bool moved = false;
	assert(address_count <= 32); /* the bits of place_member.barred */
	for (size_t i = 0; i < address_count; i++) {
		bool stays = keeps(member, member_count, address[i].holder, i);
		ret_holder[i] = stays ? address[i].holder : 0;
	}
	for (size_t i = 0; i < address_count; i++) {
		if (ret_holder[i] != 0)
			continue;
		if (address[i].moves >= MOVES_RESTLESS)
			ret_holder[i] = steadiest(member, member_count, i, address[i].moves);
		else
			ret_holder[i] = least_loaded(
				member, member_count, address, ret_holder, address_count, i);
		if (ret_holder[i] == 0)
			ret_holder[i] = last_resort(member, member_count, address[i].holder, i);
		moved = moved || ret_holder[i] != address[i].holder;
	}
	if (balance && !moved)
		balance_one(member, member_count, address, address_count, ret_holder);
}
