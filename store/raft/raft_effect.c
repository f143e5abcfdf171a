/* store/raft/raft_effect.c: the queue of effects that the host carries out. Pure. */
#include "store/raft/raft_internal.h"

struct raft_effect *raft_emit(struct raft *raft, enum raft_effect_kind kind)
{
	struct raft_effect *effect;

	if (raft->effect_count == 0)
		raft->effect_first = 0;
	assert(raft->effect_first + raft->effect_count < RAFT_EFFECTS_MAX);
	effect = &raft->effect[raft->effect_first + raft->effect_count++];
	*effect = (struct raft_effect){.kind = kind, .term = raft->term, .vote = raft->vote};
	return effect;
}

/* A message in our present term; the caller fills in the rest. */
struct raft_message *raft_emit_message(struct raft *raft, enum raft_message_kind kind, uint64_t to)
{
	struct raft_effect *effect = raft_emit(raft, RAFT_SEND);

	assert(to != 0 && to != raft->config.id);
	effect->to = to;
	effect->message.kind = kind;
	effect->message.from = raft->config.id;
	effect->message.to = to;
	effect->message.term = raft->term;
	return &effect->message;
}

bool raft_next_effect(struct raft *raft, struct raft_effect *ret_effect)
{
	assert(raft != NULL && ret_effect != NULL);
	if (raft->effect_count == 0)
		return false;
	*ret_effect = raft->effect[raft->effect_first++];
	raft->effect_count--;
	return true;
}
