/* store/replica/replica_pending.c: what becomes of our own proposals until their outcome is known.
 *
 *            forward                     outcome refused, leader changed, 300 ms
 *   UNSENT ----------> FORWARDED  ------------------------------------> UNSENT
 *      |  leader's batch
 *      +-------------> LOGGED     ------ lost the lead ---------------> UNSENT
 *   any ---- applied here, or timed out, or a snapshot replaced the state ----> told once, FREE
 *   (REPLICA_FOREVER: only applied here; after a snapshot it is UNSENT again)
 *
 * Repeating is harmless: the model applies each (origin, incarnation, seq) once. Its window reaches
 * MODEL_WINDOW sequence numbers back, so outstanding ones span at most half of that.
 */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>

void replica_pending_init(struct replica *r)
{
	r->proposals.next_seq = r->proposals.oldest_seq = 1;
	r->proposals.scratch = mem_calloc(1, REPLICA_BATCH_BYTES + REPLICA_COMMAND_BYTES);
}

struct replica_pending *replica_pending_slot(struct replica *r, uint64_t seq)
{
	return &r->proposals.slot[seq % REPLICA_PENDING_MAX];
}

void replica_pending_move(struct replica_pending *pending, enum replica_pending_state state)
{
	static const unsigned edges[] = {
		[REPLICA_PENDING_FREE] = 1u << REPLICA_PENDING_UNSENT,
		[REPLICA_PENDING_UNSENT] =
			1u << REPLICA_PENDING_UNSENT | 1u << REPLICA_PENDING_FORWARDED |
			1u << REPLICA_PENDING_LOGGED | 1u << REPLICA_PENDING_FREE,
		[REPLICA_PENDING_FORWARDED] =
			1u << REPLICA_PENDING_UNSENT | 1u << REPLICA_PENDING_FREE,
		[REPLICA_PENDING_LOGGED] =
			1u << REPLICA_PENDING_UNSENT | 1u << REPLICA_PENDING_FREE,
	};
	assert((edges[pending->state] & 1u << state) != 0);
	pending->state = state;
}

/* Give the slot free; the outcome is told at the end of the turn. */
static void pending_finish(struct replica *r, struct replica_pending *pending,
	enum replica_outcome outcome, const struct model_result *result)
{
	struct replica_proposals *proposals = &r->proposals;
	replica_pending_move(pending, REPLICA_PENDING_FREE);
	if (pending->done != NULL)
		replica_tell_outcome(r, pending->done, pending->ctx, outcome, result);
	bool forever = pending->forever;
	free(pending->bytes);
	*pending = (struct replica_pending){0};
	proposals->outstanding--;
	proposals->forever_count -= forever;
	while (proposals->oldest_seq < proposals->next_seq &&
		replica_pending_slot(r, proposals->oldest_seq)->state == REPLICA_PENDING_FREE)
		proposals->oldest_seq++;
}

static void pending_clear_waiting(struct replica_proposals *proposals)
{
	for (; proposals->waiting_count > 0; proposals->waiting_count--) {
		free(proposals->waiting[proposals->waiting_first].bytes);
		proposals->waiting_first = (proposals->waiting_first + 1) % REPLICA_WAITING_MAX;
	}
	proposals->waiting_bytes = 0;
}

void replica_pending_abandon(struct replica *r, bool closing)
{
	struct replica_proposals *proposals = &r->proposals;
	for (uint64_t seq = proposals->oldest_seq; seq < proposals->next_seq; seq++) {
		struct replica_pending *pending = replica_pending_slot(r, seq);
		if (pending->state == REPLICA_PENDING_FREE)
			continue;
		if (closing || !pending->forever) {
			pending_finish(r, pending, REPLICA_UNKNOWN, NULL);
			continue;
		}
		replica_pending_move(pending, REPLICA_PENDING_UNSENT);
		pending->again_ms = 0;
		proposals->unsent = true;
	}
}

void replica_pending_renew(struct replica *r, uint64_t incarnation)
{
	replica_pending_abandon(r, false);
	r->proposals.incarnation = incarnation;
	for (uint64_t seq = r->proposals.oldest_seq; seq < r->proposals.next_seq; seq++) {
		struct replica_pending *pending = replica_pending_slot(r, seq);
		if (pending->state == REPLICA_PENDING_FREE)
			continue;
		Pxe__Command *command =
			mem_check(pxe__command__unpack(NULL, pending->byte_count, pending->bytes));
		command->incarnation = incarnation;
		const ProtobufCBinaryData packed = msg_pack(&command->base);
		pxe__command__free_unpacked(command, NULL);
		free(pending->bytes);
		pending->bytes = packed.data;
		pending->byte_count = packed.len;
	}
}

void replica_pending_fini(struct replica *r)
{
	replica_pending_abandon(r, true);
	pending_clear_waiting(&r->proposals);
	free(r->proposals.scratch);
}

void replica_pending_applied(
	struct replica *r, const Pxe__Command *command, const struct model_result *result)
{
	if (command->origin != r->config.self || command->incarnation != r->proposals.incarnation)
		return;
	struct replica_pending *pending = replica_pending_slot(r, command->seq);
	if (pending->state == REPLICA_PENDING_FREE || pending->seq != command->seq)
		return; /* a repetition, or given up */
	/* A duplicate here means that its first application was not seen: a snapshot came in
	 * between. */
	bool duplicate = result->verdict == PXE__VERDICT__VERDICT_DUPLICATE && !pending->forever;
	pending_finish(r, pending, duplicate ? REPLICA_UNKNOWN : REPLICA_APPLIED,
		duplicate ? NULL : result);
}

void replica_pending_tick(struct replica *r)
{
	struct replica_proposals *proposals = &r->proposals;
	for (uint64_t seq = proposals->oldest_seq; seq < proposals->next_seq; seq++) {
		struct replica_pending *pending = replica_pending_slot(r, seq);
		if (pending->state == REPLICA_PENDING_FREE)
			continue;
		if (!pending->forever && r->now_ms >= pending->deadline_ms) {
			pending_finish(r, pending, REPLICA_UNKNOWN, NULL);
		} else if (pending->state == REPLICA_PENDING_FORWARDED &&
			   r->now_ms >= pending->again_ms) {
			replica_pending_move(pending, REPLICA_PENDING_UNSENT);
			proposals->unsent = true;
		} else if (pending->state == REPLICA_PENDING_UNSENT) {
			proposals->unsent = true;
		}
	}
}

void replica_pending_on_leader(struct replica *r)
{
	struct replica_proposals *proposals = &r->proposals;
	for (uint64_t seq = proposals->oldest_seq; seq < proposals->next_seq; seq++) {
		struct replica_pending *pending = replica_pending_slot(r, seq);
		if (pending->state == REPLICA_PENDING_FREE)
			continue;
		replica_pending_move(pending, REPLICA_PENDING_UNSENT);
		pending->again_ms = 0;
		proposals->unsent = true;
	}
	proposals->open_index = 0;
	if (r->raft.role != RAFT_LEADER)
		pending_clear_waiting(
			proposals); /* their proposers repeat them to the new leader */
}
