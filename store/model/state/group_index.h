/* store/model/state/group_index.h: rules out most groups for a machine without evaluating their matches.
 * Pure; derived from the records.
 *
 * Each pattern has a signature: one of 128 bits for every three adjacent letters that it requires. A
 * text can match a pattern only if its own signature has all these bits. The index never rules out
 * a group for which match_holds() is true, so it does not change any result. */
#ifndef STORE_MODEL_STATE_GROUP_INDEX_H
#define STORE_MODEL_STATE_GROUP_INDEX_H

#include "store/model/model.h"
#include "store/model/state/tally.h"

#define GROUP_INDEX_TRAITS 11 /* the fields of a match */
#define GROUP_SET_WORDS    ((RULE_GROUPS_MAX + 63) / 64)

/* Groups by their position in the order of names. */
struct group_set {
	uint64_t word[GROUP_SET_WORDS];
};

/* All zero is an index for no groups. */
struct group_index {
	struct group_pattern *pattern;
	size_t pattern_count;
	struct group_set with_match, with_trait[GROUP_INDEX_TRAITS];
	unsigned used_traits; /* a bit for each */
	struct tally facts;   /* the hardware facts that are named */
	size_t ignoring;      /* groups whose machines get no answer */
};

void group_index_fini(struct group_index *index);
/* The group at this position has changed from `old` to `now`; either may be NULL. */
void group_index_on_group(
	struct group_index *index, size_t at, const Pxe__Group *old, const Pxe__Group *now);
/* The groups whose match may hold; the arguments are those of match_holds(). */
struct group_set group_index_select(const struct group_index *index, const char *subnet,
	const Pxe__ClientInfo *who, const Pxe__Machine *machine, bool is_known);

void group_set_add(struct group_set *set, size_t at);
/* The first position at or after `from`. A set contains every position that it has no bit for, from
 * RULE_GROUPS_MAX on. */
size_t group_set_next(const struct group_set *set, size_t from);

#endif
