/* store/replica/replica_fresh.c: how new our own state is, and who follows whom, as far as messages
 * prove it.
 *
 * [R9] Fresh: everything that the leader had committed less than 1 s ago is applied here. A leader
 * knows by its echoed stamps until when a majority would elect nobody else. A follower stamps its
 * statuses with its own clock, the leader echoes the newest stamp in each APPEND: so "C was
 * committed" was said after that time on our own clock. Once C is applied our state is as of then.
 * A message that lay in a queue while we slept carries an old stamp and proves nothing new, and
 * nobody's clock but ours is asked.
 */
#include "store/replica/replica_impl.h"

#include <sys/param.h>

#define FRESH_SLEEP_MS 300 /* shorter sleeps are within what is fresh */

bool replica_fresh_slept(const struct replica *r)
{
	const struct replica_env *env = r->config.env;
	/* In this order, and at the tick in the other one: to be held up between them is no sleep.
	 */
	uint64_t wall_ms = env->now_wall_ms(env->ctx);
	uint64_t passed_ms = env->now_boot_ms(env->ctx) - r->clock.tick_boot_ms;
	return r->clock.tick_wall_ms != 0 &&
	       wall_ms > r->clock.tick_wall_ms + passed_ms + FRESH_SLEEP_MS;
}

/* A new leader learns what was committed before it with the first entry of its own term: until that
 * is applied, its `commit` proves nothing. */
static bool fresh_has_applied(const struct replica *r, uint64_t commit, uint64_t term)
{
	return r->applied.index >= commit && r->applied.term >= term && r->install.ticket == 0 &&
	       !r->raft.installing;
}

uint64_t replica_fresh_stamp_ms(const struct replica *r)
{
	return r->stamp_base + (r->now_ms - r->opened_ms);
}

uint64_t replica_fresh_heard_leader(struct replica *r, uint64_t commit, uint64_t echo_ms)
{
	/* None, of an earlier life of this node, or made up. */
	if (echo_ms < r->stamp_base || echo_ms > replica_fresh_stamp_ms(r))
		return 0;
	uint64_t since_ms = r->opened_ms + (echo_ms - r->stamp_base);
	if (since_ms <= r->clock.woke_ms || replica_fresh_slept(r))
		return 0;
	r->contact_ms = MAX(r->contact_ms, since_ms);
	if (fresh_has_applied(r, commit, r->raft.term)) {
		r->fresh_ms = MAX(r->fresh_ms, since_ms);
	} else if (r->promise_count < REPLICA_PROMISES) {
		r->promise[r->promise_count++] = (struct replica_promise){
			.commit = commit, .term = r->raft.term, .since_ms = since_ms};
	}
	return since_ms;
}

void replica_fresh_applied(struct replica *r)
{
	unsigned kept = 0;
	for (unsigned i = 0; i < r->promise_count; i++)
		if (!fresh_has_applied(r, r->promise[i].commit, r->promise[i].term))
			r->promise[kept++] = r->promise[i];
		else if (r->promise[i].since_ms > r->fresh_ms)
			r->fresh_ms = r->promise[i].since_ms;
	r->promise_count = kept;
}

/* Leader: milliseconds since which a majority is known to follow us; UINT64_MAX: not known. */
static uint64_t fresh_lease_age_ms(const struct replica *r)
{
	uint64_t until_ms = raft_lease_until_ms(&r->raft, REPLICA_DRIFT_MS);
	uint64_t span_ms = r->raft.config.election_ms - REPLICA_DRIFT_MS;
	uint64_t now_ms = r->config.env->now_boot_ms(r->config.env->ctx);
	if (until_ms == 0 || until_ms <= r->clock.woke_ms + span_ms)
		return UINT64_MAX;
	return now_ms + span_ms > until_ms ? now_ms + span_ms - until_ms : 0;
}

/* Of a time on our clock; UINT64_MAX: never. */
static uint64_t fresh_age_ms(const struct replica *r, uint64_t since_ms)
{
	uint64_t now_ms = r->config.env->now_boot_ms(r->config.env->ctx);
	return since_ms == 0 ? UINT64_MAX : now_ms > since_ms ? now_ms - since_ms : 0;
}

/* Leader: has a majority been heard within the election time? (The lease says more, but is void
 * after a hand-over that failed.) */
bool replica_fresh_hears_majority(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	uint64_t now_ms = r->config.env->now_boot_ms(r->config.env->ctx);
	unsigned voters = 0, heard = 0;
	for (unsigned i = 0; i < conf->count; i++) {
		const struct raft_peer *peer = raft_peer(&r->raft, conf->member[i].id);
		bool recent = conf->member[i].id == r->config.self ||
			      (peer != NULL && peer->heard_at_ms > r->clock.woke_ms &&
				      now_ms < peer->heard_at_ms + r->raft.config.election_ms);
		voters += conf->member[i].voter;
		heard += conf->member[i].voter && recent;
	}
	return heard > voters / 2;
}

bool replica_fresh_cannot_commit(const struct replica *r)
{
	if (r->progress.write_hangs)
		return true;
	return r->raft.role == RAFT_LEADER && r->progress.is_blocked &&
	       r->progress.commit == r->raft.commit;
}

bool replica_fresh_has_quorum(const struct replica *r)
{
	if (r->raft.leader == 0 || replica_fresh_cannot_commit(r))
		return false;
	if (r->raft.role == RAFT_LEADER)
		return replica_leads(r) && replica_fresh_hears_majority(r);
	return fresh_age_ms(r, r->contact_ms) < 2 * (uint64_t)r->raft.config.election_ms;
}

uint64_t replica_fresh_age_ms(const struct replica *r)
{
	if (r->raft.role != RAFT_LEADER)
		return fresh_age_ms(r, r->fresh_ms);
	return fresh_has_applied(r, r->raft.commit, r->raft.term) ? fresh_lease_age_ms(r)
								  : UINT64_MAX;
}

/* Who does not know the time yet cannot tell how long a lease still runs. */
bool replica_is_fresh(const struct replica *r)
{
	return r->time.known && !replica_fresh_slept(r) &&
	       replica_fresh_age_ms(r) < REPLICA_FRESH_MS;
}
