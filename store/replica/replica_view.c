/* store/replica/replica_view.c: what our user may know of the cluster. */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <string.h>

static void view_fill_conf(const struct replica *r, struct replica_member_view *view)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	for (unsigned i = 0; i < conf->count; i++) {
		if (conf->member[i].id != view->id)
			continue;
		view->voter = conf->member[i].voter;
		view->learner = !conf->member[i].voter;
	}
}

static void view_fill_self(const struct replica *r, bool has_quorum, uint64_t real_ms,
	struct replica_member_view *view)
{
	const struct replica_digest *digest = replica_newest_digest(r);
	memset(view, 0, sizeof *view);
	view->id = r->config.self;
	view->live = view->is_steady = true;
	view->lag_ms = replica_lag_ms(r, &r->progress.lag, r->applied.index);
	view->fitness = replica_member_own_status(r, has_quorum, &view->status);
	view->interfaces = &r->interfaces;
	view->match = r->raft.stored;
	view->status.wall_ms = r->config.env->now_wall_ms(r->config.env->ctx);
	view->clock_offset_ms = (int64_t)(view->status.wall_ms - real_ms);
	view_fill_conf(r, view);
	if (digest != NULL) {
		view->digest_index = digest->index;
		memcpy(view->digest, digest->digest, sizeof view->digest);
	}
}

static void view_fill_member(const struct replica *r, const struct replica_member *member,
	uint64_t real_ms, struct replica_member_view *view)
{
	const struct raft_peer *peer = raft_peer(&r->raft, member->id);
	uint64_t age_ms;
	memset(view, 0, sizeof *view);
	view->id = member->id;
	if (replica_clock_is_told(r, member, &age_ms) &&
		member->status.wall_ms <= CLUSTER_TIME_MAX_MS)
		view->clock_offset_ms = (int64_t)(member->status.wall_ms + age_ms - real_ms);
	view->live = member->live;
	view->fitness = replica_fitness_of_member(r, member);
	view->lag_ms = replica_lag_ms(r, &member->lag, member->status.applied);
	view->is_steady = member->link.heard_since_ms != 0 &&
			  r->now_ms - member->link.heard_since_ms >= REPLICA_SILENCE_MS;
	view->is_connected = member->link.seen.is_connected;
	view->heard_ms_ago = member->heard ? r->now_ms - member->heard_ms : UINT64_MAX;
	view->match = peer == NULL ? 0 : peer->match;
	view->interfaces = member->has_status ? &member->interfaces : NULL;
	if (member->has_status)
		view->status = member->status;
	else
		pxe__peer_status__init(&view->status);
	view_fill_conf(r, view);
	view->digest_index = member->has_status ? member->status.digest_index : 0;
	memcpy(view->digest, member->digest, sizeof view->digest);
}

void replica_get_view(const struct replica *r, struct replica_view *ret_view)
{
	assert(r != NULL && ret_view != NULL);
	/* This runs for each packet, and most of the array of members stays unused. */
	memset(ret_view, 0, offsetof(struct replica_view, member));
	ret_view->self = r->config.self;
	ret_view->leader = r->raft.leader;
	ret_view->term = r->raft.term;
	ret_view->commit = r->raft.commit;
	ret_view->applied = r->applied.index;
	ret_view->running_ms = r->now_ms - r->opened_ms;
	ret_view->last = r->raft.last;
	ret_view->is_leader = replica_leads(r);
	ret_view->has_quorum = replica_fresh_has_quorum(r);
	ret_view->fresh = replica_is_fresh(r);
	ret_view->fresh_age_ms = replica_fresh_age_ms(r);
	ret_view->word_ms = replica_read_index_ms(r);
	ret_view->starting = r->receipts.is_awaited;
	ret_view->cannot_commit = replica_fresh_cannot_commit(r);
	ret_view->writes_stall = r->progress.writes.is_fault;
	ret_view->left_behind = replica_former_is_left(r);
	ret_view->refusing = replica_room_is_refused(r);
	ret_view->lost_level = (uint32_t)r->heal.rescue.level;
	ret_view->healing = r->heal.stage != REPLICA_HEAL_SOUND;
	ret_view->dropped = r->dropped;
	ret_view->time_known = replica_clock_known(r, &ret_view->time_error_ms);
	if (!ret_view->has_quorum)
		ret_view->no_quorum_ms = replica_no_quorum_ms(r);
	uint64_t real_ms = replica_real_ms(r);
	view_fill_self(
		r, ret_view->has_quorum, real_ms, &ret_view->member[ret_view->member_count++]);
	ret_view->fitness = ret_view->member[0].fitness;
	for (unsigned i = 0; i < REPLICA_MEMBERS && ret_view->member_count < MODEL_MEMBERS_MAX;
		i++) {
		if (r->member[i].id != 0)
			view_fill_member(r, &r->member[i], real_ms,
				&ret_view->member[ret_view->member_count++]);
	}
}

void replica_view_tick(struct replica *r)
{
	bool quorum = replica_fresh_has_quorum(r);
	if (quorum)
		r->no_quorum_since_ms = 0;
	else if (r->no_quorum_since_ms == 0)
		r->no_quorum_since_ms = r->now_ms;
}

bool replica_view_changed(struct replica *r)
{
	uint32_t live = 0;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		live |= (uint32_t)(r->member[i].live ? 1u << i : 0u);
	bool is_leader = replica_leads(r), quorum = replica_fresh_has_quorum(r);
	replica_fitness_step(r);
	bool changed = r->seen.leader != r->raft.leader || r->seen.term != r->raft.term ||
		       r->seen.live != live || r->seen.is_leader != is_leader ||
		       r->seen.quorum != quorum || r->seen.fitness_digest != r->fitness_digest ||
		       r->seen.starting != r->receipts.is_awaited || r->applied.members_changed;
	r->seen.leader = r->raft.leader;
	r->seen.term = r->raft.term;
	r->seen.live = live;
	r->seen.is_leader = is_leader;
	r->seen.quorum = quorum;
	r->seen.fitness_digest = r->fitness_digest;
	r->seen.starting = r->receipts.is_awaited;
	return changed;
}

const struct model *replica_model(const struct replica *r)
{
	assert(r != NULL);
	return r->model;
}
