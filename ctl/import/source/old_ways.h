/* ctl/import/source/old_ways.h: a condition as the ways in which a machine can meet it, each a few terms
 * that all hold: what a group of the site file can match is one way. Pure. */
#ifndef CTL_IMPORT_SOURCE_OLD_WAYS_H
#define CTL_IMPORT_SOURCE_OLD_WAYS_H

#include "ctl/import/source/old.h"

#define OLD_TERMS_MAX 12
#define OLD_WAYS_MAX  64

/* One test, or several of one field or of subnets, of which any will do (OLD_ANY). */
struct old_term {
	const struct old_cond *cond;
	bool is_not;
	bool is_own; /* the condition was made here, and nothing else has it */
};

struct old_way {
	struct old_term term[OLD_TERMS_MAX];
	size_t count; /* 0: everybody */
};

struct old_ways {
	struct old_way *way;
	size_t count; /* 0: nobody */
	bool is_cut;  /* there were more */
};

struct old_ways old_ways_of(struct old *old, const struct old_cond *cond);
/* Does the condition hold for no client, or for every client, whatever it sends? */
bool old_ways_are_none(const struct old_ways *ways);
bool old_ways_are_all(const struct old_ways *ways);

/* Put it into the `match` of a group; false: groups cannot say it, and nothing is changed. */
bool old_way_match(struct old *old, const struct old_way *way, struct yaml_node *match);
/* Changes what the asker sends so that it passes this one test of a field. */
void old_asker_meet(struct old_asker *asker, const struct old_cond *test);
/* Let the asker be such a machine, in the subnet that it has; false: none was found. */
bool old_way_fit(const struct old *old, const struct old_way *way, struct old_asker *asker);

/* A text that no other condition has. */
const char *old_cond_key(struct old *old, const struct old_cond *cond);
/* In words: "phones, not known", for remarks; of very long ones a part. */
const char *old_cond_text(struct old *old, const struct old_cond *cond);

#endif
