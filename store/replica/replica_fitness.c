/* store/replica/replica_fitness.c: collects the conditions of this node and of the others, and applies
 * fitness_decide() on each interface [P11]. */
#include "store/replica/replica_impl.h"

#include "proto/base/hash.h"

#define FITNESS_ISOLATED_MS                                                                        \
	200 /* without a quorum that this process had; its loss took some time */
#define FITNESS_STARTED_MS 2000 /* without one since the start of the process */

/* The host's detectors report these about once a second, but a quorum disproves them at once. */
#define FITNESS_REMOVAL (CONDITION_BIT(KEY_REFUSED) | CONDITION_BIT(REMOVED))

/* ---- this node */

uint64_t replica_no_quorum_ms(const struct replica *r)
{
	const uint64_t now_ms = r->config.env->now_boot_ms(r->config.env->ctx);

	/* The tick notes when it was lost; a process that was stopped may not have ticked yet. */
	return r->no_quorum_since_ms == 0 ? 1 : now_ms - r->no_quorum_since_ms + 1;
}

/* The other nodes take over from one that says that it is stopping. */
static void fill_status(struct fitness own, Pxe__PeerStatus *status)
{
	status->serving = fitness_takes_share(own);
	status->stopping = status->stopping || FITNESS_HAS(own, WITHDRAWN);
}

/* Only a node with a state can know that it has no quorum. */
static uint64_t fitness_of_quorum(const struct replica *r, bool has_quorum)
{
	const uint64_t removal = r->status.conditions & FITNESS_REMOVAL;

	if (has_quorum)
		return 0;
	if (removal != 0 || model_settings(r->model) == NULL)
		return removal;
	return replica_no_quorum_ms(r) >= (r->had_quorum ? FITNESS_ISOLATED_MS : FITNESS_STARTED_MS)
		       ? CONDITION_BIT(ISOLATED)
		       : CONDITION_BIT(NO_QUORUM);
}

static uint64_t fitness_of_state(const struct replica *r)
{
	const bool is_healing = r->heal.stage != REPLICA_HEAL_SOUND;

	return CONDITION_IF(model_settings(r->model) == NULL || !r->has_status, STARTING) |
	       CONDITION_IF(replica_repair_is_silent(r), STATE_DIFFERS) |
	       CONDITION_IF(replica_former_is_left(r), LEFT_BEHIND) |
	       CONDITION_IF(migrate_is_needed(r->model), CONVERTING) |
	       CONDITION_IF(is_healing, HEALING) | CONDITION_IF(r->sunk.torn, FORKED) |
	       CONDITION_IF(
		       !is_healing && !r->sunk.torn && replica_rollback_owed(r) != 0, ROLLED_BACK) |
	       CONDITION_IF(r->sunk.is_replaced, CLONE) | CONDITION_IF(r->sunk.is_astray, MOVED);
}

static uint64_t fitness_detected(const struct replica *r, bool has_quorum)
{
	return (r->status.conditions & ~FITNESS_REMOVAL) | fitness_of_quorum(r, has_quorum) |
	       fitness_of_state(r) | r->progress.conditions |
	       CONDITION_IF(r->status.stopping, STOPPING);
}

struct fitness replica_fitness_fill_status(
	const struct replica *r, bool has_quorum, Pxe__PeerStatus *status)
{
	status->conditions = fitness_detected(r, has_quorum) | r->decided;
	const struct fitness own =
		fitness_of(status->conditions | fitness_conditions_of_member(replica_self(r)));

	fill_status(own, status);
	return own;
}

/* ---- the others */

struct fitness replica_fitness_of_member(
	const struct replica *r, const struct replica_member *member)
{
	return fitness_of(
		(member->has_status ? member->status.conditions : CONDITION_BIT(STARTING)) |
		fitness_conditions_of_member(model_member(r->model, member->id)));
}

/* `report` is this node's own on that interface. */
static struct fitness_others fitness_others_on(
	const struct replica *r, const Pxe__PeerStatus *report)
{
	struct fitness_others others = FITNESS_NO_OTHERS;

	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const struct replica_member *member = &r->member[i];

		if (replica_links_hear(r, member))
			fitness_others_add(&others,
				replica_interfaces_fitness(&member->interfaces, report->interface,
					replica_fitness_of_member(r, member)));
	}
	if (report->beacon_rank != 0)
		fitness_others_add(&others, (struct fitness){.rank = report->beacon_rank - 1});
	return others;
}

/* ---- the decision */

static uint64_t fitness_decide_on(
	const struct replica *r, uint64_t conditions, const Pxe__PeerStatus *report)
{
	/* This runs at each tick, and most nodes never depend on the others. */
	if (!fitness_is(fitness_of(conditions), FITNESS_YIELDS | FITNESS_DRAINS))
		return 0;
	return fitness_decide(conditions, fitness_others_on(r, report));
}

void replica_fitness_step(struct replica *r)
{
	const bool has_quorum = replica_fresh_has_quorum(r);
	const uint64_t detected =
		fitness_detected(r, has_quorum) | fitness_conditions_of_member(replica_self(r));

	r->had_quorum = r->had_quorum || has_quorum;
	r->decided = fitness_decide_on(r, detected, &r->status);
	uint64_t digest = detected | r->decided;

	r->is_suspended = fitness_is(fitness_of(digest), FITNESS_SUSPENDED);
	for (size_t i = 0; i < r->interfaces.count; i++) {
		Pxe__PeerStatus *report = r->interfaces.list[i];
		const uint64_t own = report->conditions & ~CONDITIONS_DECIDED;
		const uint64_t decided =
			fitness_decide_on(r, (detected & CONDITIONS_OF_NODE) | own, report);

		report->conditions =
			own |
			CONDITION_IF((decided & ~CONDITION_BIT(LAST_RESORT)) != 0, STANDS_ASIDE);
		fill_status(fitness_of(report->conditions), report);
		digest = hash_fnv64(digest, &report->conditions, sizeof report->conditions);
	}
	if (digest == r->fitness_digest)
		return;
	r->fitness_digest = digest;
	r->status_due = true;
	replica_wake(r);
}
