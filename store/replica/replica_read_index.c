/* store/replica/replica_read_index.c: was our state the newest one after a request had come?
 *
 * "Fresh" is less: by our own clock, and a virtual machine that was paused does not see on any
 * clock of its own that it slept. What it knew last may be a lease that has been another client's
 * for an hour [P1]. Only a word from outside tells, and only one that answers something said after
 * the request came.
 *
 *   asked at t --> the clock shows more than t --> follower: a status that asks; the leader's
 *                                                  APPEND echoes its stamp
 *                                                  leader: APPENDs to all; a majority echoes them
 *
 * That is one way there and back, for all requests that came meanwhile.
 */
#include "store/replica/replica_impl.h"

#include <assert.h>

/* Host clock: all that was committed then is applied here; UINT64_MAX: nobody else could know
 * better. */
uint64_t replica_read_index_ms(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	if (r->raft.role != RAFT_LEADER)
		return r->fresh_ms;
	if (r->applied.index < r->raft.commit || !replica_leads(r))
		return 0;
	return raft_conf_majority(conf) == 1 ? UINT64_MAX : raft_confirmed_ms(&r->raft);
}

uint64_t replica_ask_word(struct replica *r)
{
	assert(r != NULL);
	r->word.wanted_ms = replica_see_time(r);
	if (!r->word.is_awaited)
		r->word.awaited_ms = r->word.wanted_ms;
	r->word.is_awaited = true;
	replica_wake(r);
	return r->word.wanted_ms;
}

void replica_read_index_turn_end(struct replica *r)
{
	if (!r->word.is_awaited)
		return;
	uint64_t word_ms = replica_read_index_ms(r);
	if (word_ms > r->word.awaited_ms) {
		r->word.awaited_ms = r->word.wanted_ms;
		r->word.is_awaited = word_ms <= r->word.wanted_ms;
		if (r->config.on_word != NULL)
			r->config.on_word(r->config.ctx);
	}
	if (!r->word.is_awaited || r->word.sent_ms > r->word.wanted_ms)
		return;
	if (r->now_ms <= r->word.wanted_ms) {
		replica_loop_soon(r->loop);
		return;
	}
	r->word.sent_ms = r->now_ms;
	if (r->raft.role == RAFT_LEADER) {
		raft_prompt(&r->raft, r->now_ms, 0);
		replica_raft_drain(r);
	} else if (r->raft.leader != 0) {
		replica_member_ask(r, r->raft.leader);
	}
}

void replica_read_index_on_status(struct replica *r, const struct replica_member *member)
{
	if (!member->status.asks)
		return;
	raft_prompt(&r->raft, r->now_ms, member->id);
	replica_raft_drain(r);
}
