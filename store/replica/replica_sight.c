/* store/replica/replica_sight.c: the cluster as the leader's duties look at it (store/leader). */
#include "store/replica/replica_impl.h"

_Static_assert(DUTY_PEERS_MAX >= REPLICA_MEMBERS + 1, "the others, and ourselves");

void replica_sight(const struct replica *r, struct duty_view *ret_view, Pxe__PeerStatus *ret_own)
{
	*ret_own = r->status;
	ret_own->settled_ms = replica_journal_settled_ms(r);
	ret_own->journal = r->journal.count;
	ret_own->holds_results = ret_own->holds_results || r->journal.is_lost;
	ret_own->life_ms = replica_clock_life_ms(r);
	ret_own->short_of_room = kv_is_short(r->kv);
	*ret_view = (struct duty_view){
		.self = r->config.self,
		.now_ms = r->now_ms,
		.opened_ms = r->opened_ms,
		.lead_since_ms = r->raft.lead_since_ms,
		.cluster_ms = cluster_time_now(&r->time, r->now_ms),
		.model = r->model,
		.conf = raft_conf_in_force(&r->raft, NULL),
		.term = r->raft.term,
		.last = r->raft.last,
		.members_index =
			r->applied.members_changed ? r->applied.index : r->roster.changed_index,
		.election_ms = r->raft.config.election_ms,
		.peer = {{.id = r->config.self,
			.live = true,
			.status = ret_own,
			.given_ms = r->give_ms}},
		.peer_count = 1,
	};
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		const struct replica_member *member = &r->member[i];
		if (member->id != 0)
			ret_view->peer[ret_view->peer_count++] = (struct duty_peer){
				.id = member->id,
				.live = member->live,
				.heard = member->heard,
				.heard_ms = member->heard_ms,
				.status = member->has_status ? &member->status : NULL,
				.raft = raft_peer(&r->raft, member->id),
				.given_ms = member->give_ms,
			};
	}
}
