/* store/fitness/fitness.h: the one answer to "may this node serve?" [P11]. Pure.
 *
 *   detectors -> conditions -> rank and effects -> DHCP, service addresses, steering, drain, reports
 *
 * A detector only sets and clears conditions (conditions.h). A node's rank is the worst rank of its own
 * conditions, so it never depends on another node, and two nodes cannot yield to each other. A node
 * with a fault yields to a node of a better rank that it hears, and nodes of equal rank continue.
 */
#ifndef STORE_FITNESS_FITNESS_H
#define STORE_FITNESS_FITNESS_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

/* From the best to the worst. Beacons carry these numbers. */
enum fitness_rank {
	FITNESS_FIT,
	FITNESS_BACKUP,   /* it can serve all machines, but a fit node comes first */
	FITNESS_IMPAIRED, /* it can serve only some machines, or only slowly */
	FITNESS_FAILING,  /* boots from it are likely to fail */
	FITNESS_FENCED,   /* it never serves */
};

enum fitness_effect {
	FITNESS_YIELDS = 1 << 0,  /* it leaves its machines to a node of a better rank */
	FITNESS_AVOIDED = 1 << 1, /* machines are sent to other nodes first */
	FITNESS_LAST = 1 << 2,    /* it answers DHCP only after the other nodes */
	FITNESS_DRAINS = 1 << 3,  /* the same, and its service addresses move if they can */
	FITNESS_ENDS = 1 << 4,    /* its service addresses move in any case */
	FITNESS_ABSENT = 1 << 5,  /* the other nodes serve as if it were down */
	FITNESS_NO_DHCP = 1 << 6,
	FITNESS_NO_OWNER = 1 << 7, /* it owns no service address */
	FITNESS_NO_FILES = 1 << 8,
	FITNESS_SUSPENDED = 1 << 9, /* it does no work for the cluster, such as DNS updates */
	FITNESS_STALLED = 1 << 10,  /* it should not lead, and yields on all interfaces at once */
	FITNESS_PLANNED = 1 << 11,  /* the condition is not a fault */
	FITNESS_NO_LEAD = 1 << 12, /* it misses messages, so it leaves leadership to another node */
	FITNESS_OUT = FITNESS_ABSENT | FITNESS_NO_DHCP | FITNESS_NO_OWNER,
	FITNESS_BAD_STATE = FITNESS_OUT | FITNESS_NO_FILES | FITNESS_SUSPENDED,
};

enum condition {
#define CONDITION(name, bit, ...) CONDITION_##name = (bit),
#include "store/fitness/conditions.h"
#undef CONDITION
	CONDITIONS_MAX = 64
};

/* Sets of conditions are bit masks. */
#define CONDITION_BIT(name)    (UINT64_C(1) << CONDITION_##name)
#define CONDITION_IF(is, name) ((is) ? UINT64_C(1) << CONDITION_##name : 0)
#define CONDITIONS_OF_NODE     ((uint64_t)UINT32_MAX) /* the others concern one interface */

struct condition_row {
	const char *code; /* NULL: this release does not know the bit */
	enum fitness_rank rank;
	unsigned effects;
	const char *meaning;
};

const struct condition_row *fitness_row(enum condition condition);
const char *fitness_rank_name(enum fitness_rank rank);

/* A node on one of its interfaces. All zero is a fit node. */
struct fitness {
	uint64_t conditions;
	enum fitness_rank rank;
	unsigned effects; /* of all conditions */
};

struct fitness fitness_of(uint64_t conditions);
/* The conditions that the cluster's state records for a member. NULL is a member that it lacks. */
uint64_t fitness_conditions_of_member(const Pxe__Member *member);

/* Does the node have any of these effects? */
static inline bool fitness_is(struct fitness node, unsigned effects)
{
	return (node.effects & effects) != 0;
}

#define FITNESS_HAS(node, name) (((node).conditions >> CONDITION_##name & 1) != 0)

/* Do the other nodes leave it a share of the DHCP requests? */
static inline bool fitness_takes_share(struct fitness node)
{
	return !fitness_is(node, FITNESS_ABSENT | FITNESS_LAST | FITNESS_DRAINS);
}

/* May machines be sent to it for their files? */
static inline bool fitness_takes_machines(struct fitness node)
{
	return !fitness_is(node, FITNESS_ABSENT) &&
	       (!fitness_is(node, FITNESS_DRAINS) || FITNESS_HAS(node, LAST_RESORT));
}

/* Can machines be expected to boot from it? */
static inline bool fitness_is_in_service(struct fitness node)
{
	return fitness_takes_machines(node) && node.rank < FITNESS_FAILING;
}

/* The node as the machines see it that relays bring to it. */
static inline struct fitness fitness_through_relays(struct fitness node)
{
	return fitness_of(node.conditions & ~CONDITION_BIT(REMOTE));
}

/* Can `other` take over the machines of a node of this rank? */
bool fitness_can_succeed(struct fitness other, enum fitness_rank rank);

/* The best ranks among the other nodes that a node hears on one interface. */
struct fitness_others {
	enum fitness_rank best, best_undrained;
};

#define FITNESS_NO_OTHERS ((struct fitness_others){FITNESS_FENCED, FITNESS_FENCED})

void fitness_others_add(struct fitness_others *others, struct fitness other);

#define CONDITIONS_DECIDED                                                                         \
	(CONDITION_BIT(WITHDRAWN) | CONDITION_BIT(STANDS_ASIDE) | CONDITION_BIT(LAST_RESORT))

/* Returns those of CONDITIONS_DECIDED that follow for a node with these conditions. The two that concern
 * the whole node count only on its boot interface. */
uint64_t fitness_decide(uint64_t conditions, struct fitness_others others);

#endif
