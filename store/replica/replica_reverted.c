/* store/replica/replica_reverted.c: so many voters were rolled back that the others are no majority.
 *
 * If all members answer, no newer state exists. A candidate then asks for every vote, which lets the
 * rolled-back nodes vote too (store/raft/raft_elect.c), so the newest state wins. The winner may have been
 * rolled back as well, which no node could tell it. The first batch of its term therefore treats the state
 * as restored. A mark on its disk keeps that command due across a restart.
 */
#include "store/replica/replica_impl.h"

#include "proto/diag/codes/cluster.h"

/* Do all members answer, and is there no majority without voters that lack entries? A learner with a
 * longer log could have been promoted without this node's knowledge. */
static bool reverted_prevent_majority(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	unsigned sound = 1;
	if (!raft_conf_is_voter(conf, r->config.self))
		return false;
	for (unsigned i = 0; i < conf->count; i++) {
		const struct replica_member *member = replica_find_member(r, conf->member[i].id);
		if (conf->member[i].id == r->config.self)
			continue;
		if (member == NULL || !member->live || !member->has_status ||
			member->status.healing ||
			(!conf->member[i].voter && member->status.stored > r->raft.last))
			return false;
		sound += conf->member[i].voter && member->status.owed <= member->status.applied;
	}
	return sound < raft_conf_majority(conf);
}

static void reverted_set_unreported(struct replica *r, bool is_unreported)
{
	r->reverted.is_unreported = is_unreported;
	replica_disk_put_u64(r->kv, "reverted", is_unreported);
	r->tickets.queued = r->status_due = true;
}

static void reverted_on_reported(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct replica *r = ctx;
	(void)result;
	r->reverted.is_reporting = false;
	if (!r->closing && outcome == REPLICA_APPLIED)
		reverted_set_unreported(r, false);
}

static void reverted_report(struct replica *r)
{
	Pxe__Recover recover = PXE__RECOVER__INIT;
	if (!r->reverted.is_unreported || r->reverted.is_reporting)
		return;
	recover.was_reverted = true;
	r->reverted.is_reporting = replica_propose_op(r, &recover.base, reverted_on_reported, r);
}

/* In a pair, one reverted node is enough to prevent a majority. As when it takes over, the other node
 * then trusts its own disk unless its host has rebooted. */
static void reverted_on_elected(struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	unsigned voters = 0;
	for (unsigned i = 0; i < conf->count; i++)
		voters += conf->member[i].voter;
	if (voters > 2 ? !r->raft.needs_all_votes
		       : !reverted_prevent_majority(r) ||
				 !replica_has_rebooted(r->kv, r->config.env))
		return;
	reverted_set_unreported(r, true);
	replica_alarm(r, CODE_NAME(disk_rolled_back),
		"other nodes were rolled back, and the cluster continues from this node's state, "
		"which may be an old copy too. One-time boots and rollouts are stopped, and new "
		"machines get only fallback addresses until unknown leases have ended");
}

void replica_reverted_turn_end(struct replica *r)
{
	if (r->raft.role == RAFT_LEADER && r->reverted.led_term != r->raft.term) {
		r->reverted.led_term = r->raft.term;
		reverted_on_elected(r);
	}
	r->raft.wants_all_votes = r->raft.leader == 0 && reverted_prevent_majority(r);
	reverted_report(r);
}

void replica_reverted_boot(struct replica *r)
{
	r->reverted.is_unreported = replica_disk_get_u64(r->kv, "reverted") != 0;
}
