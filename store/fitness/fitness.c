#include "store/fitness/fitness.h"

#include <assert.h>

static const struct condition_row fitness_rows[CONDITIONS_MAX] = {
#define CONDITION(name, bit, code, rank, effects, meaning, page)                                   \
	[bit] = {code, FITNESS_##rank, effects, meaning},
#include "store/fitness/conditions.h"
#undef CONDITION
};

const struct condition_row *fitness_row(enum condition condition)
{
	assert(condition < CONDITIONS_MAX);
	return &fitness_rows[condition];
}

const char *fitness_rank_name(enum fitness_rank rank)
{
	static const char *const names[] = {"fit", "backup", "impaired", "failing", "fenced"};

	assert(rank <= FITNESS_FENCED);
	return names[rank];
}

/* Sums up those of the conditions that have all of the `required` effects. */
static struct fitness fitness_sum(uint64_t conditions, unsigned required)
{
	struct fitness sum = {.rank = FITNESS_FIT};

	for (; conditions != 0; conditions &= conditions - 1) {
		const int found = __builtin_ctzll(conditions);
		const int bit = fitness_rows[found].code != NULL ? found : CONDITION_UNKNOWN;
		const struct condition_row *row = &fitness_rows[bit];

		if ((row->effects & required) != required)
			continue;
		sum.conditions |= UINT64_C(1) << bit;
		sum.effects |= row->effects;
		sum.rank = row->rank > sum.rank ? row->rank : sum.rank;
	}
	return sum;
}

struct fitness fitness_of(uint64_t conditions)
{
	return fitness_sum(conditions, 0);
}

uint64_t fitness_conditions_of_member(const Pxe__Member *member)
{
	if (member == NULL)
		return CONDITION_BIT(STARTING);
	return CONDITION_IF(member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS, WITNESS) |
	       CONDITION_IF(member->draining, DRAINING) | CONDITION_IF(member->removing, REMOVING);
}

bool fitness_can_succeed(struct fitness other, enum fitness_rank rank)
{
	const bool has_fault = fitness_is(other, FITNESS_YIELDS | FITNESS_AVOIDED) ||
			       other.rank >= FITNESS_FAILING;

	return !fitness_is(other, FITNESS_ABSENT | FITNESS_DRAINS | FITNESS_STALLED) &&
	       (!has_fault || other.rank <= rank);
}

void fitness_others_add(struct fitness_others *others, struct fitness other)
{
	if (other.rank < others->best)
		others->best = other.rank;
	if (other.rank < others->best_undrained && !fitness_is(other, FITNESS_DRAINS))
		others->best_undrained = other.rank;
}

uint64_t fitness_decide(uint64_t conditions, struct fitness_others others)
{
	const struct fitness node = fitness_of(conditions);

	if (fitness_sum(conditions, FITNESS_YIELDS | FITNESS_STALLED).rank > others.best)
		return CONDITION_BIT(WITHDRAWN);
	if (fitness_sum(conditions, FITNESS_YIELDS).rank > others.best)
		return CONDITION_BIT(STANDS_ASIDE);
	return CONDITION_IF(
		fitness_is(node, FITNESS_DRAINS) && node.rank < others.best_undrained, LAST_RESORT);
}
