/* store/replica/replica_idle.c: when a replica can do with fewer ticks.
 *
 * An idle replica ticks only to send its statuses and heartbeats, which then leave together. Work, a
 * download on any node, or a late message ends that state. It does so before any timeout is near, so
 * failures are detected as early as with all ticks.
 */
#include "store/replica/replica.h"

#include "store/replica/replica_impl.h"

#define IDLE_AFTER_MS      1000 /* since the last applied entry */
#define IDLE_LATE_MS       150  /* a periodic message is overdue */
#define IDLE_RETRANSMITTED 0.5  /* one lost segment decays to this in some seconds */

_Static_assert(REPLICA_IDLE_TICK_MS == REPLICA_STATUS_MS, "each idle tick sends a status");
_Static_assert(IDLE_LATE_MS + REPLICA_IDLE_TICK_MS < REPLICA_ELECTION_MS &&
		       REPLICA_ELECTION_MS <= REPLICA_DEAD_MS,
	"no timeout may pass between two idle ticks");

static bool idle_status_is_calm(const Pxe__PeerStatus *status)
{
	return status->busy == 0 && status->downloads == 0 && status->waiting == 0 &&
	       !status->stopping && !status->differs && status->owed == 0;
}

/* A member that is down needs no ticks either. */
static bool idle_member_is_calm(const struct replica *r, const struct replica_member *member)
{
	const uint64_t silent_ms = member->heard ? r->now_ms - member->heard_ms : UINT64_MAX;

	if (!member->live)
		return silent_ms >= REPLICA_SILENCE_MS;
	return silent_ms < IDLE_LATE_MS && member->link.retransmitted < IDLE_RETRANSMITTED &&
	       member->status.applied == r->applied.index && idle_status_is_calm(&member->status);
}

static bool idle_has_work(const struct replica *r)
{
	return r->now_ms - r->behind.since_ms < IDLE_AFTER_MS || r->applied.index != r->raft.last ||
	       r->proposals.outstanding > 0 || r->served.count > 0 || r->status_due ||
	       r->install.active || r->raft.transfer_to != 0 || r->is_suspended ||
	       !idle_status_is_calm(&r->status);
}

bool replica_is_idle(const struct replica *r)
{
	if (idle_has_work(r) || !r->seen.quorum || r->raft.config.election_ms < REPLICA_ELECTION_MS)
		return false;
	if (r->raft.role != RAFT_LEADER && r->now_ms - r->raft.heard_leader_ms >= IDLE_LATE_MS)
		return false;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->member[i].id != 0 && !idle_member_is_calm(r, &r->member[i]))
			return false;
	return replica_is_fresh(r);
}

/* A tick that follows a late one comes early. Its messages must not wait for another whole period. */
void replica_idle_tick(struct replica *r)
{
	r->slow_due_ms = r->duty_due_ms = 0;
	replica_tick(r);
	for (unsigned i = 0; r->raft.role == RAFT_LEADER && i < r->raft.peer_count; i++) {
		if (r->raft.peer[i].sent_at_ms == r->raft.now_ms)
			continue;
		raft_prompt(&r->raft, r->raft.now_ms, r->raft.peer[i].id);
		replica_raft_drain(r);
	}
}
