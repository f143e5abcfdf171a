/* store/replica/replica_repair.c: a state that differs from the others' at the same index: a fault
 * of hardware or program. The node takes the others' state, and goes on.
 *
 *   SOUND --- a digest differs ---> SUSPECT --- ours is the odd one ---> ODD or OFF
 *     ^                                |                                  |
 *     +------- ours is right ----------+------- the leader's state -------+
 *
 * Right is what more than half of the members have at that index; where none has a majority, and
 * all have told or had time to, the leader's. So there is always somebody who is right, and goes on
 * serving. A leader that is odd hands over first. ODD: nothing more is applied here until the
 * leader's state has come (SnapshotChunk.repair): it is never older than ours, and replaces only
 * the state, for the log is as good as anybody's. OFF: the second time within an hour.
 *
 * Who is odd answers nobody, alone neither, and after a restart neither: what it takes for free may
 * be another client's [P1]. If only odd ones are left and one of them leads, its state counts.
 */
#include "store/replica/replica_impl.h"

#include "proto/diag/codes/cluster.h"

#include <string.h>

#define REPAIR_TELL_MS  2000 /* whoever has not told a digest by then is not waited for */
#define REPAIR_TRUST_MS 5000 /* found right: whoever differs still is about to be repaired */
#define REPAIR_LEAD_MS  3000 /* odd, and leads: nobody was there to hand over to */
#define REPAIR_AGAIN_MS (UINT64_C(3600) * 1000)

static bool repair_same(const uint8_t a[DIGEST_BYTES], const uint8_t b[DIGEST_BYTES])
{
	return memcmp(a, b, DIGEST_BYTES) == 0;
}

void replica_repair_told(struct replica_member *member, uint64_t index, const uint8_t *digest)
{
	struct replica_digest *newest = &member->told[member->told_count % REPLICA_TOLD];
	/* It has no say, and at the same indices it soon has another state. */
	if (member->status.differs) {
		member->told_count = 0;
		return;
	}
	if (member->told_count > 0 &&
		member->told[(member->told_count - 1) % REPLICA_TOLD].index == index)
		return;
	newest->index = index;
	memcpy(newest->digest, digest, DIGEST_BYTES);
	member->told_count++;
}

/* What the member said of its state at this index; NULL: nothing (any more). */
static const uint8_t *repair_told_at(const struct replica_member *member, uint64_t index)
{
	for (unsigned i = 0; i < REPLICA_TOLD && i < member->told_count; i++)
		if (member->told[i].index == index)
			return member->told[i].digest;
	return NULL;
}

/* ---- who is right */

struct repair_votes {
	const uint8_t *digest[REPLICA_MEMBERS + 1]; /* ours is the first */
	unsigned count;
	const uint8_t *leaders; /* NULL: not told */
	unsigned members;
};

static void repair_collect(
	const struct replica *r, const struct replica_digest *own, struct repair_votes *ret_votes)
{
	*ret_votes = (struct repair_votes){.digest = {own->digest}, .count = 1, .members = 1};
	if (r->raft.role == RAFT_LEADER)
		ret_votes->leaders = own->digest;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const struct replica_member *member = &r->member[i];
		const uint8_t *told = repair_told_at(member, own->index);
		ret_votes->members += member->id != 0;
		if (member->id == 0 || told == NULL)
			continue;
		ret_votes->digest[ret_votes->count++] = told;
		if (member->id == r->raft.leader)
			ret_votes->leaders = told;
	}
}

/* NULL: nobody can say (yet). */
static const uint8_t *repair_right(const struct repair_votes *votes, bool is_late)
{
	for (unsigned i = 0; i < votes->count; i++) {
		unsigned same = 0;
		for (unsigned j = 0; j < votes->count; j++)
			same += repair_same(votes->digest[i], votes->digest[j]);
		if (same > votes->members / 2)
			return votes->digest[i];
	}
	return is_late || votes->count == votes->members ? votes->leaders : NULL;
}

/* ---- what follows */

static void repair_enter(struct replica *r, enum replica_repair_state state)
{
	bool was_odd = replica_repair_is_odd(r);
	r->repair.state = state;
	r->repair.since_ms = r->now_ms;
	if (was_odd != replica_repair_is_odd(r)) {
		replica_disk_put_u64(r->kv, "odd", replica_repair_is_odd(r));
		r->tickets.queued = r->tickets.urgent = true;
	}
	r->status_due = true;
	replica_wake(r);
}

/* now_ms: cluster time. */
static bool repair_was_lately(const struct replica *r, uint64_t now_ms)
{
	return r->repair.last_ms != 0 && now_ms < r->repair.last_ms + REPAIR_AGAIN_MS;
}

static void repair_on_odd(struct replica *r)
{
	unsigned long long index = r->repair.index;
	bool again = repair_was_lately(r, cluster_time_now(&r->time, r->now_ms));
	if (again)
		replica_alarm(r, CODE_NAME(state_differs),
			"this node's state differs from the others' again at index %llu, "
			"within an hour of a repair, so it has stopped serving. Its memory or disk "
			"may be faulty: remove the node, check them, and join it again",
			index);
	else
		replica_alarm(r, CODE_NAME(state_differs),
			"this node's state differs from the others' at index %llu: "
			"it is fetching their state, and serves no clients until that is installed",
			index);
	repair_enter(r, again ? REPLICA_REPAIR_OFF : REPLICA_REPAIR_ODD);
}

/* The newest digests since it was seen, until some say who is right: members do not all tell the
 * same ones. NULL: nobody can say yet. */
static const uint8_t *repair_verdict(
	const struct replica *r, bool is_late, const struct replica_digest **ret_own)
{
	const struct replica_applied *applied = &r->applied;
	for (uint64_t i = 1; i <= applied->digest_count && i <= REPLICA_DIGESTS; i++) {
		const struct replica_digest *own =
			&applied->digest[(applied->digest_count - i) % REPLICA_DIGESTS];
		struct repair_votes votes;
		if (own->index < r->repair.index)
			return NULL;
		repair_collect(r, own, &votes);
		const uint8_t *right = repair_right(&votes, is_late);
		*ret_own = own;
		if (right != NULL)
			return right;
	}
	return NULL;
}

static void repair_judge(struct replica *r)
{
	bool is_late = r->now_ms - r->repair.since_ms >= REPAIR_TELL_MS;
	const struct replica_digest *own = NULL;
	const uint8_t *right = repair_verdict(r, false, &own);
	if (right == NULL && is_late)
		right = repair_verdict(r, true, &own);
	if (right == NULL)
		return;
	if (!repair_same(right, own->digest)) {
		r->repair.index = own->index;
		repair_on_odd(r);
		return;
	}
	r->repair.trust_until_ms = r->now_ms + REPAIR_TRUST_MS;
	repair_enter(r, REPLICA_REPAIR_SOUND);
}

static void repair_tell_difference(
	struct replica *r, const struct replica_member *member, uint64_t index)
{
	const Pxe__Member *known = model_member(r->model, member->id);
	replica_alarm(r, CODE_NAME(state_differs), "state differs from %s's at index %llu%s",
		known == NULL ? "a removed node" : known->name, (unsigned long long)index,
		r->repair.state == REPLICA_REPAIR_OFF
			? ": this node serves no clients until it is removed and joined again"
			: "");
}

void replica_repair_compare(struct replica *r, struct replica_member *member)
{
	const struct replica_digest *own = replica_digest_at(r, member->status.digest_index);
	if (member->status.digest_index == 0 || own == NULL || member->status.differs)
		return; /* nothing to compare; or it knows by itself that it is the odd one */
	if (repair_same(own->digest, member->digest)) {
		member->differs = false;
		return;
	}
	if (!member->differs)
		repair_tell_difference(r, member, own->index);
	member->differs = true;
	if (r->repair.state != REPLICA_REPAIR_SOUND)
		return;
	r->repair.index = own->index;
	repair_enter(r, REPLICA_REPAIR_SUSPECT);
}

void replica_repair_done(struct replica *r)
{
	if (r->repair.state == REPLICA_REPAIR_ODD)
		replica_alarm(r, CODE_NAME(state_repaired),
			"this node has installed the other nodes' state and is serving again");
	repair_enter(r, REPLICA_REPAIR_SOUND);
	r->repair.trust_until_ms = 0;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		r->member[i].differs = false;
		r->member[i].told_count = 0;
	}
}

/* ---- as others see it */

bool replica_repair_waits(const struct replica *r)
{
	const struct replica_member *leader = replica_find_member(r, r->raft.leader);

	if (migrate_is_needed(r->model) && leader != NULL &&
		!FITNESS_HAS(leader->status, CONVERTING) && replica_knows_new_state(r))
		return true;
	return r->repair.state == REPLICA_REPAIR_ODD && leader != NULL && leader->has_status;
}

bool replica_repair_is_odd(const struct replica *r)
{
	return r->repair.state == REPLICA_REPAIR_ODD || r->repair.state == REPLICA_REPAIR_OFF;
}

bool replica_repair_is_silent(const struct replica *r)
{
	const struct replica_member *leader = replica_find_member(r, r->raft.leader);
	if (r->repair.state == REPLICA_REPAIR_SOUND)
		return false;
	if (r->repair.state == REPLICA_REPAIR_SUSPECT)
		return leader != NULL && leader->differs && r->now_ms >= r->repair.trust_until_ms;
	return true;
}

static bool repair_all_are_odd(const struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const struct replica_member *member = &r->member[i];
		const Pxe__Member *known = model_member(r->model, member->id);
		if (member->id != 0 && member->live && member->has_status &&
			!member->status.differs && known != NULL &&
			known->role == PXE__MEMBER_ROLE__MEMBER_FULL)
			return false;
	}
	return true;
}

/* The majority follows us, and none of it has a state that is right. */
static void repair_lead_on(struct replica *r)
{
	if (!replica_repair_is_odd(r) || !replica_leads(r) || !replica_fresh_hears_majority(r) ||
		!repair_all_are_odd(r)) {
		r->repair.lead_ms = 0;
		return;
	}
	if (r->repair.lead_ms == 0)
		r->repair.lead_ms = r->now_ms;
	if (r->now_ms - r->repair.lead_ms < REPAIR_LEAD_MS)
		return;
	replica_alarm(r, CODE_NAME(state_repaired),
		"no remaining node has a state that the others agree on: "
		"this node's state is now authoritative, and it is serving again");
	repair_enter(r, REPLICA_REPAIR_SOUND);
}

void replica_repair_tick(struct replica *r)
{
	repair_lead_on(r);
	if (r->repair.state == REPLICA_REPAIR_SUSPECT)
		repair_judge(r);
	for (unsigned i = 0; i < REPLICA_MEMBERS && replica_leads(r); i++) {
		const struct replica_member *member = &r->member[i];
		if (member->id != 0 && member->live && member->has_status &&
			member->status.wants_state && !replica_repair_is_odd(r))
			replica_snapshot_repair(r, member->id);
	}
}

/* ---- kept for the next life of this node */

void replica_repair_boot(struct replica *r)
{
	r->repair.last_ms = replica_disk_get_u64(r->kv, "repair");
	if (replica_disk_get_u64(r->kv, "odd") == 0)
		return;
	bool again = repair_was_lately(r, model_stamp_ms(r->model));
	r->repair.state = again ? REPLICA_REPAIR_OFF : REPLICA_REPAIR_ODD;
	r->repair.since_ms = r->now_ms;
}

void replica_repair_on_healed(struct replica *r)
{
	if (!repair_was_lately(r, cluster_time_now(&r->time, r->now_ms))) {
		replica_repair_note(r, true);
		return;
	}
	replica_alarm(r, CODE_NAME(state_differs),
		"this node's database was damaged within an hour of a repair, so the node votes but "
		"does not serve. Its memory or disk may be faulty: remove the node, check them, "
		"and join it again");
	repair_enter(r, REPLICA_REPAIR_OFF);
}

void replica_repair_note(struct replica *r, bool is_repair)
{
	/* Not later: the next life would take itself for odd again, and stay off. */
	replica_disk_put_u64(r->kv, "odd", 0);
	if (!is_repair)
		return;
	r->repair.last_ms = cluster_time_now(&r->time, r->now_ms);
	replica_disk_put_u64(r->kv, "repair", r->repair.last_ms);
}
