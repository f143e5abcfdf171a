/* store/raft/raft_role.c: changes of role and term, and the election timer. Pure. */
#include "store/raft/raft_internal.h"

/* splitmix64 (Steele, Lea, Flood 2014): one word of state, fit for timeouts. */
static uint64_t raft_random(struct raft *raft, uint64_t bound)
{
	uint64_t z = raft->random_state += UINT64_C(0x9e3779b97f4a7c15);

	assert(bound > 0);
	z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
	return (z ^ z >> 31) % bound;
}

void raft_role_arm_after(struct raft *raft, unsigned least_ms)
{
	raft->deadline_ms = raft->now_ms + least_ms + raft_random(raft, raft->config.round_ms);
}

void raft_role_arm(struct raft *raft)
{
	raft_role_arm_after(raft, raft->config.election_ms);
}

uint64_t raft_role_vote_span_ms(const struct raft *raft)
{
	return (uint64_t)raft->config.round_ms + raft->vote_ms;
}

void raft_role_arm_for_votes(struct raft *raft)
{
	uint64_t span_ms = raft_role_vote_span_ms(raft);

	raft->deadline_ms = raft->now_ms + span_ms + raft_random(raft, span_ms);
}

void raft_role_set(struct raft *raft, enum raft_role role, uint64_t leader)
{
	bool changed = raft->role != role || raft->leader != leader;

	raft->role = role;
	raft->leader = leader;
	if (changed)
		raft_emit(raft, RAFT_ROLE_CHANGED);
}

void raft_role_set_term(struct raft *raft, uint64_t term, uint64_t vote)
{
	assert(term > raft->term || (term == raft->term && raft->vote == 0));
	if (term > raft->term) {
		raft->verified = 0;
		raft->leader_stamp_ms = 0;
	}
	raft->term = term;
	raft->vote = vote;
	raft_emit(raft, RAFT_SAVE_VOTE);
}

void raft_role_step_down(struct raft *raft, uint64_t term, uint64_t leader)
{
	assert(term >= raft->term);
	if (term > raft->term)
		raft_role_set_term(raft, term, 0);
	if (raft->role != RAFT_FOLLOWER)
		raft_role_arm(raft);
	raft->transfer_to = 0;
	raft_role_set(raft, RAFT_FOLLOWER, leader);
}
