/* store/replica/replica_rollback.c: disks that go back in time: a virtual machine restored from a
 * snapshot, an image written back, a disk that said "written" and had not.
 *
 * Such a node has acknowledged entries that it no longer has, and given votes that it does not
 * remember: with one that was down meanwhile it would be a majority that knows none of the leases
 * since [P1, P2]. It cannot know by itself. But every other one remembers how far it has applied,
 * which is never more than what its disk holds, also over restarts; and proves that to it with each
 * status and each request for a vote (replica_receipt.c).
 *
 * Who hears of more than it has *owes* that: it neither votes nor
 * leads, and answers no client, until a leader has given it what is missing. In a pair it does vote
 * for the other node, which has everything (store/raft/raft_elect.c), and replica_reverted.c
 * extends that to larger clusters.
 *
 *   SOUND -- told of more than is here --> OWING -- committed and applied up to there --> SOUND
 *
 * If those who know are all down, nobody can tell. A node that finds itself on the other side of
 * that, with committed entries that the majority has lost, is TORN: it serves nothing more, and
 * takes no part in Raft. The operator chooses which state to keep.
 *
 * Two machines with one disk (a clone) are one member to all others. If the copy was given an
 * address of its own, nobody calls it there: it is ASTRAY, and silent, as is a machine that was
 * moved, until the members know its new address (replica_move.c). If both have one address, the process that began
 * last counts; the other one is told, and falls silent.
 */
#include "store/replica/replica_impl.h"

#include "proto/diag/codes/cluster.h"

#include <stdio.h>
#include <string.h>

#define ROLLBACK_KEEP_MS 10000 /* what is remembered is written so often, or when a member dies */
#define ROLLBACK_ALL_MS  1000  /* within that all have told: some know less than others */
#define ROLLBACK_TWIN_MS 1000  /* statuses of an earlier process are late for so long at most */

/* ---- what the others had */

static const char *rollback_name(uint64_t id, char name[24])
{
	snprintf(name, 24, "had%llu", (unsigned long long)id);
	return name;
}

static void rollback_remember(struct replica_member *member, uint64_t index)
{
	if (index <= member->had || index > RAFT_NUMBER_MAX)
		return;
	member->had = index;
	member->had_is_new = true;
}

static void rollback_keep(struct replica *r, struct replica_member *member)
{
	char name[24];
	replica_disk_put_u64(r->kv, rollback_name(member->id, name), member->had);
	r->tickets.queued = true;
	member->had_is_new = false;
	member->had_due_ms = r->now_ms + ROLLBACK_KEEP_MS;
}

void replica_rollback_recall(struct replica *r, struct replica_member *member)
{
	char name[24];
	member->had = replica_disk_get_u64(r->kv, rollback_name(member->id, name));
}

/* ---- what we had */

void replica_rollback_on_had(struct replica *r, uint64_t index)
{
	if (index <= r->raft.stored || index <= r->raft.owed || index > RAFT_NUMBER_MAX ||
		r->raft.installing)
		return;
	r->sunk.told_ms = r->now_ms;
	if (!r->sunk.is_owing)
		replica_alarm(r, CODE_NAME(disk_rolled_back),
			"this node's disk was rolled back: it had all changes up to %llu, "
			"and now has only those up to %llu. The node serves no clients and does "
			"not vote until it has received the rest",
			(unsigned long long)index, (unsigned long long)r->raft.stored);
	r->sunk.is_owing = true;
	raft_owe(&r->raft, index);
	replica_raft_drain(r);
	replica_disk_put_u64(r->kv, "owed", index);
	/* It may also have forgotten leases that it granted in isolation (replica_heal.c). */
	r->journal.is_lost = true;
	replica_disk_put_u64(r->kv, "journal_lost", 1);
	r->tickets.queued = r->tickets.urgent = r->status_due = true;
	replica_wake(r);
}

/* The leader also knows of the entries that this node acknowledged after its last receipt. No claim
 * counts beyond the sender's own log, so even a wrong one ends when this node has caught up. */
void replica_rollback_on_claim(struct replica *r, uint64_t from, uint64_t index, uint64_t last)
{
	if (index <= last && from == r->raft.leader)
		replica_rollback_on_had(r, index);
}

static void rollback_fence(struct replica *r, uint64_t index)
{
	r->sunk.torn = true;
	replica_disk_put_u64(r->kv, "torn", index);
	r->tickets.queued = r->tickets.urgent = r->status_due = true;
}

void replica_rollback_on_fork(struct replica *r)
{
	if (r->sunk.torn)
		return;
	rollback_fence(r, r->raft.last);
	raft_owe(&r->raft, RAFT_NUMBER_MAX); /* it never leads again */
	replica_raft_drain(r);
	replica_disk_put_u64(r->kv, "owed", RAFT_NUMBER_MAX);
	replica_alarm(r, CODE_NAME(node_ahead),
		"this node was rolled back, and has since run without the other nodes, so its state "
		"and theirs have diverged. It has stopped serving. For the remedy: pxectl health");
}

static void rollback_on_torn(struct replica *r)
{
	if (r->raft.torn == 0 || r->sunk.torn)
		return;
	rollback_fence(r, r->raft.torn);
	replica_alarm(r, CODE_NAME(node_ahead),
		"the other nodes have lost change %llu, which this node knows was committed: "
		"one of their disks was rolled back. This node has stopped serving. "
		"For the remedy: pxectl health",
		(unsigned long long)r->raft.torn);
}

/* ---- clones */

bool replica_rollback_is_twin(
	struct replica *r, struct replica_member *member, uint64_t incarnation)
{
	if (incarnation >= member->incarnation) {
		bool is_beside = r->now_ms - member->other_ms < ROLLBACK_TWIN_MS &&
				 member->other_ms - member->other_since_ms >= ROLLBACK_TWIN_MS;
		if (is_beside && incarnation == member->incarnation)
			member->twin_ms = r->now_ms;
		member->incarnation = incarnation;
		member->newest_ms = r->now_ms;
		return false;
	}
	/* The last words of the process before. Or the only one there is: its clock went back. */
	if (r->now_ms - member->other_ms >= ROLLBACK_TWIN_MS)
		member->other_since_ms = r->now_ms;
	member->other_ms = r->now_ms;
	if (r->now_ms - member->newest_ms < ROLLBACK_TWIN_MS)
		return true;
	member->incarnation = incarnation;
	member->newest_ms = r->now_ms;
	return false;
}

void replica_rollback_connect(struct replica *r)
{
	if (r->transport != NULL)
		transport_set_silent(r->transport,
			r->sunk.is_replaced || (r->sunk.is_astray && !r->sunk.move.is_stated));
}

static void rollback_on_newer(struct replica *r, uint64_t incarnation)
{
	if (incarnation <= r->proposals.incarnation || r->sunk.is_replaced ||
		r->status.fenced_copy_mac != 0)
		return;
	r->sunk.is_replaced = true;
	replica_rollback_connect(r);
	replica_alarm(r, CODE_NAME(node_cloned),
		"another server runs as this node, with a copy of its disk, "
		"so this one has stopped serving. Stop one of them, wipe it and join it again");
}

/* Is it said of our address, and is there anybody who could call? */
static bool rollback_is_sought_elsewhere(const struct replica *r)
{
	const Pxe__Member *self = replica_self(r);
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	bool is_any = strncmp(r->sunk.address, "0.0.0.0:", 8) == 0 ||
		      strncmp(r->sunk.address, "[::]:", 5) == 0;
	return r->sunk.address[0] != '\0' && !is_any && self != NULL &&
	       model_members(r->model, member, MODEL_MEMBERS_MAX) != 1 &&
	       strcmp(self->peer_address, r->sunk.address) != 0;
}

static void rollback_look_astray(struct replica *r)
{
	bool was_astray = r->sunk.is_astray;
	r->sunk.is_heard = r->sunk.is_heard || replica_move_is_reached(r);
	r->sunk.is_astray = !r->sunk.is_heard && rollback_is_sought_elsewhere(r);
	if (r->sunk.is_astray || was_astray)
		replica_rollback_connect(r);
	if (r->sunk.is_astray && !was_astray)
		replica_alarm(r, CODE_NAME(node_moved),
			"this node is at %s but is registered at %s, so it does not serve. "
			"If it moved, run: pxectl node set %s --address %s. "
			"If it is a clone, wipe and rejoin it",
			r->sunk.address, replica_self(r)->peer_address, replica_self(r)->name,
			r->sunk.address);
}

/* ---- in, out */

void replica_rollback_on_status(struct replica *r, struct replica_member *member)
{
	const Pxe__PeerStatus *status = &member->status;
	const struct raft_peer *peer = raft_peer(&r->raft, member->id);
	/* As leader we know it before it does. */
	if (peer != NULL)
		rollback_remember(
			member, peer->match < r->raft.commit ? peer->match : r->raft.commit);
	rollback_remember(member, status->applied);
	replica_rollback_on_claim(r, member->id, status->had, status->stored);
	rollback_on_newer(r, status->newer);
	if (status->owed != 0) {
		raft_peer_sank(&r->raft, member->id, status->stored);
		replica_raft_drain(r);
	}
}

void replica_rollback_fill(
	const struct replica *r, const struct replica_member *member, Pxe__PeerStatus *status)
{
	bool has_twin = member->twin_ms != 0 && r->now_ms - member->twin_ms < ROLLBACK_TWIN_MS;
	status->had = member->had;
	status->newer = has_twin ? member->incarnation : 0;
}

uint64_t replica_rollback_owed(const struct replica *r)
{
	bool is_waiting = r->sunk.is_owing && r->now_ms - r->sunk.told_ms < ROLLBACK_ALL_MS;
	if (r->sunk.torn)
		return UINT64_MAX;
	if (r->journal.is_lost)
		return r->raft.owed > 0 ? r->raft.owed : 1;
	return r->applied.index < r->raft.owed || is_waiting ? r->raft.owed : 0;
}

bool replica_rollback_is_silent(const struct replica *r)
{
	return replica_rollback_owed(r) != 0 || replica_is_mute(r);
}

void replica_rollback_tick(struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		struct replica_member *member = &r->member[i];
		if (member->had_is_new && (!member->live || r->now_ms >= member->had_due_ms))
			rollback_keep(r, member);
	}
	rollback_on_torn(r);
	rollback_look_astray(r);
	if (r->sunk.is_owing && replica_rollback_owed(r) == 0) {
		replica_disk_put_u64(r->kv, "owed", 0);
		r->tickets.queued = r->status_due = true;
		replica_alarm(r, CODE_NAME(node_caught_up), "this node has all changes again%s",
			replica_repair_is_odd(r) ? "" : " and is serving");
	}
	r->sunk.is_owing = replica_rollback_owed(r) != 0;
}

/* ---- kept for the next life of this node */

void replica_rollback_boot(struct replica *r)
{
	if (r->config.address != NULL)
		snprintf(r->sunk.address, sizeof r->sunk.address, "%s", r->config.address);
	raft_owe(&r->raft, replica_disk_get_u64(r->kv, "owed"));
	rollback_look_astray(r);
	r->sunk.torn = replica_disk_get_u64(r->kv, "torn") != 0;
}

void replica_rollback_forget(struct kv *kv)
{
	replica_disk_put_u64(kv, "owed", 0);
	replica_disk_put_u64(kv, "torn", 0);
}

void replica_set_copies(
	struct replica *r, uint64_t serving_mac, uint64_t fenced_mac, bool is_fenced)
{
	const bool is_new = is_fenced ? !r->status.is_fenced_copy
				      : fenced_mac != 0 && r->status.fenced_copy_mac == 0;

	r->status.serving_copy_mac = serving_mac;
	r->status.fenced_copy_mac = fenced_mac;
	r->status.is_fenced_copy = is_fenced;
	if (!is_new)
		return;
	/* This overrules PeerStatus.newer, by which a peer may have silenced the other one of the two. */
	r->sunk.is_replaced = is_fenced;
	replica_rollback_connect(r);
	replica_alarm(r, CODE_NAME(node_cloned),
		"another server runs as this node, with a copy of its disk and the same address. %s "
		"is fenced and serves nothing. For details, run: pxectl health",
		is_fenced ? "This server" : "The other server");
	replica_wake(r);
}
