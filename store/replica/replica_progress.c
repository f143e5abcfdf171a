/* store/replica/replica_progress.c: a node that runs but makes no progress counts as failed [P11].
 *
 * A symptom that lasts REPLICA_STALL_MS becomes a condition, which ends after PROGRESS_RECOVER_MS without
 * the symptom. fitness_decide() says whether the node withdraws. If all nodes share one slow storage
 * system, none does, because slow service is better than none.
 *
 * A node that has withdrawn answers no DHCP, owns no service address and does not lead. If the fault is
 * in its writes, it also neither sends nor accepts Raft messages. To Raft and to the lease rules that is a
 * partition, so they need no new argument [P1]: the others elect a leader, or, if they are no
 * majority, are isolated. With any other fault it keeps its vote.
 */
#include "store/replica/replica_impl.h"

#include "proto/base/array.h"

#include <sys/param.h>

#define PROGRESS_PROBE_MS   2000 /* an idle node writes this often */
#define PROGRESS_RECOVER_MS 3000
#define PROGRESS_PAUSE_MS   1000 /* between two checks: the process did not run */
#define PROGRESS_ELECT_MS   3000 /* after the loss of the quorum, the disk is left to the votes */
#define PROGRESS_COMMIT_MS  5000 /* a leader that commits nothing for so long is isolated */
/* The candidate and then the voter may each wait for one write before they store their vote. */
#define PROGRESS_VOTE_WRITES  5
#define PROGRESS_WRITE_MAX_MS 5000

/* ---- symptoms */

/* The symptom is present, and has been for `age_ms`. A pause of the process does not count: the
 * thread that waits for the disk was paused too. */
static void progress_note(struct replica *r, struct replica_symptom *symptom, uint64_t age_ms)
{
	if (symptom->since_ms == 0)
		symptom->since_ms = r->now_ms - age_ms;
	symptom->seen_ms = r->now_ms;
	if (MIN(r->now_ms - symptom->since_ms, r->now_ms - r->progress.awake_ms) >=
		REPLICA_STALL_MS)
		symptom->is_fault = true;
}

static void progress_clear(const struct replica *r, struct replica_symptom *symptom)
{
	if (!symptom->is_fault || r->now_ms - symptom->seen_ms >= PROGRESS_RECOVER_MS)
		*symptom = (struct replica_symptom){.is_fault = false};
}

/* One write that hangs and a series of late ones are the same symptom. Only a prompt write ends it. */
static void progress_check_writes(struct replica *r)
{
	const struct replica_tickets *tickets = &r->tickets;
	struct replica_symptom *writes = &r->progress.writes;
	uint64_t wait_ms = tickets->count > 0 ? r->now_ms - tickets->writing_ms : 0;
	bool are_both_slow = MIN(tickets->took_ms[0], tickets->took_ms[1]) >= REPLICA_STALL_MS / 2;

	if (wait_ms >= REPLICA_LATE_WRITE_MS || are_both_slow)
		progress_note(r, writes, wait_ms);
	else if (tickets->prompt_ms > writes->seen_ms)
		progress_clear(r, writes);
	/* Heartbeats need no disk, so a follower would wait for a stalled leader indefinitely. */
	r->progress.write_hangs = writes->is_fault && wait_ms >= PROGRESS_COMMIT_MS;
}

static Pxe__NodeFault progress_find_fault(struct replica *r, const struct replica_signs *signs)
{
	struct replica_progress *progress = &r->progress;

	progress_check_writes(r);
	if (signs->read_wait_ms >= REPLICA_STALL_MS)
		progress_note(r, &progress->reads, REPLICA_STALL_MS);
	else
		progress_clear(r, &progress->reads);
	if (signs->has_read_errors)
		progress_note(r, &progress->read_errors, 0);
	else
		progress_clear(r, &progress->read_errors);
	if (signs->lacks_descriptors)
		progress_note(r, &progress->descriptors, 0);
	else
		progress_clear(r, &progress->descriptors);
	if (progress->writes.is_fault)
		return PXE__NODE_FAULT__NODE_FAULT_WRITES;
	if (progress->reads.is_fault)
		return PXE__NODE_FAULT__NODE_FAULT_READS;
	if (progress->read_errors.is_fault)
		return PXE__NODE_FAULT__NODE_FAULT_READ_ERRORS;
	if (progress->descriptors.is_fault)
		return PXE__NODE_FAULT__NODE_FAULT_DESCRIPTORS;
	return replica_links_are_all_lossy(r) ? PXE__NODE_FAULT__NODE_FAULT_NETWORK
					      : PXE__NODE_FAULT__NODE_FAULT_NONE;
}

static void progress_probe(struct replica *r)
{
	bool may_elect = r->no_quorum_since_ms != 0 && !r->progress.writes.is_fault &&
			 r->now_ms - r->no_quorum_since_ms < PROGRESS_ELECT_MS;

	if (r->tickets.count > 0 || r->tickets.queued || may_elect ||
		r->now_ms - r->tickets.submitted_ms < PROGRESS_PROBE_MS)
		return;
	r->tickets.queued = r->tickets.urgent = true; /* an empty unit tests the disk */
}

/* ---- consequences */

/* Even a node that serves machines worse than this one may be a better leader. */
static bool progress_has_better_leader(const struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		if (!r->member[i].live)
			continue;
		const struct fitness other = replica_fitness_of_member(r, &r->member[i]);

		if (!FITNESS_HAS(other, WITNESS) &&
			!fitness_is(other, FITNESS_STALLED | FITNESS_SUSPENDED | FITNESS_ENDS))
			return true;
	}
	return false;
}

/* When shared storage returns, the nodes end their faults one after the other. The last ones have
 * sound disks by then, and must not leave service to the first. */
static bool progress_is_recovering(const struct replica *r, Pxe__NodeFault fault)
{
	const struct replica_progress *progress = &r->progress;
	const struct replica_symptom *symptoms[] = {&progress->writes, &progress->reads,
		&progress->read_errors, &progress->descriptors};

	for (size_t i = 0; i < ARRAY_COUNT(symptoms); i++)
		if (symptoms[i]->is_fault && symptoms[i]->seen_ms == r->now_ms)
			return false;
	return fault != PXE__NODE_FAULT__NODE_FAULT_NETWORK;
}

static uint64_t progress_conditions(const struct replica *r)
{
	const struct replica_progress *progress = &r->progress;

	if (progress->fault != PXE__NODE_FAULT__NODE_FAULT_NONE && !replica_is_withdrawn(r) &&
		progress_is_recovering(r, progress->fault))
		return CONDITION_BIT(RECOVERING);
	return CONDITION_IF(progress->writes.is_fault, WRITES_STALL) |
	       CONDITION_IF(progress->reads.is_fault, READS_HANG) |
	       CONDITION_IF(progress->read_errors.is_fault, READ_ERRORS) |
	       CONDITION_IF(progress->descriptors.is_fault, NO_DESCRIPTORS) |
	       CONDITION_IF(progress->fault == PXE__NODE_FAULT__NODE_FAULT_NETWORK, PACKET_LOSS);
}

/* This covers the stall of a last resort, after which no node withdraws.
 * The leader keeps its term, because an election needs the disks too. */
static void progress_check_commits(struct replica *r)
{
	struct replica_progress *progress = &r->progress;

	if (r->raft.role != RAFT_LEADER || r->raft.commit == r->raft.last ||
		r->raft.commit != progress->commit || progress->commit_ms < progress->awake_ms) {
		progress->commit = r->raft.commit;
		progress->commit_ms = r->now_ms;
	}
	progress->is_blocked = r->now_ms - progress->commit_ms >= PROGRESS_COMMIT_MS;
}

/* A single slow write says little, so the quicker of the last two counts. */
static void progress_time_votes(struct replica *r)
{
	uint64_t own_ms = MIN(r->tickets.took_ms[0], r->tickets.took_ms[1]);
	uint64_t slowest_ms = own_ms;

	r->progress.write_ms = (uint32_t)MIN(own_ms + 1, PROGRESS_WRITE_MAX_MS);
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->member[i].live && r->member[i].status.write_ms > slowest_ms)
			slowest_ms = r->member[i].status.write_ms;
	r->raft.vote_ms = PROGRESS_VOTE_WRITES * (unsigned)MIN(slowest_ms, PROGRESS_WRITE_MAX_MS);
}

void replica_check_progress(struct replica *r, const struct replica_signs *signs)
{
	struct replica_progress *progress = &r->progress;

	if (replica_see_time(r) - progress->checked_ms >= PROGRESS_PAUSE_MS ||
		progress->checked_ms == 0)
		progress->awake_ms = r->now_ms;
	progress->checked_ms = r->now_ms;
	replica_links_check(r);

	progress->fault = progress_find_fault(r, signs);
	progress->conditions = progress_conditions(r);
	replica_fitness_step(r);
	if (r->raft.role == RAFT_LEADER &&
		fitness_is(fitness_of(progress->conditions), FITNESS_YIELDS) &&
		(replica_is_withdrawn(r) || progress_has_better_leader(r)))
		replica_duty_hand_over(r, DUTY_HEIR_ANY);
	progress_check_commits(r);
	progress_time_votes(r);
	progress_probe(r);
	replica_wake(r);
}
