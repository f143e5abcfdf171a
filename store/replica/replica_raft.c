/* store/replica/replica_raft.c: what the pure core wants done: on disk, by other members.
 *
 * Effects are carried out in the order the core queued them. A message after RAFT_SAVE_VOTE leaves
 * only when that vote is durable (rule 9); it is held by value, and its entries are attached when
 * it leaves.
 */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* ---- out */

static void raft_fill(Pxe__RaftMessage *out, const struct raft_message *message)
{
	out->kind = (uint32_t)message->kind;
	out->term = message->term;
	out->index = message->index;
	out->log_term = message->log_term;
	out->commit = message->commit;
	out->prev = message->prev;
	out->stamp_ms = message->stamp_ms;
	out->pre_vote = message->pre_vote;
	out->force = message->force;
	out->ok = message->ok;
}

/* The other node of a pair commits this one's removal alone, and so everything after it. If that
 * message was lost, this node cannot claim to have all committed entries [P1]. */
static bool raft_may_be_removed(const struct replica *r)
{
	const Pxe__Member *self = model_member(r->model, r->config.self);
	return self == NULL || self->removing;
}

static void raft_send(struct replica *r, const struct raft_message *message)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	Pxe__RaftMessage out = PXE__RAFT_MESSAGE__INIT;
	Pxe__LogEntry entry[REPLICA_ENTRIES_MAX];
	Pxe__LogEntry *pointer[REPLICA_ENTRIES_MAX];
	struct kv_entry held[REPLICA_ENTRIES_MAX];
	bool copied[REPLICA_ENTRIES_MAX];
	unsigned count = 0;

	assert(message->entry_count <= REPLICA_ENTRIES_MAX);
	while (count < message->entry_count &&
		replica_disk_entry(r, message->index + 1 + count, &held[count], &copied[count])) {
		pxe__log_entry__init(&entry[count]);
		entry[count].term = held[count].term;
		entry[count].type = held[count].type;
		entry[count].payload.data = held[count].payload;
		entry[count].payload.len = held[count].payload_bytes;
		pointer[count] = &entry[count];
		count++;
	}
	/* An entry that is gone (compacted, cut) makes this a lost message: the core asks again, or
	 * for a snapshot. */
	if (count == message->entry_count) {
		raft_fill(&out, message);
		out.entries = pointer;
		out.n_entries = count;
		if (message->kind == RAFT_APPEND && r->time_ready) {
			const struct replica_member *member = replica_find_member(r, message->to);
			out.cluster_ms = cluster_time_now(&r->time, r->now_ms);
			out.echo_ms = member == NULL ? 0 : member->stamp_ms;
		}
		if (message->kind == RAFT_VOTE) {
			const struct replica_member *member = replica_find_member(r, message->to);
			out.had = member == NULL ? 0 : member->had;
			envelope.returned_receipt = replica_held_receipt(member);
			out.of_pair = message->of_pair && !raft_may_be_removed(r);
			if (member != NULL && member->status.healing)
				out.of_pair = replica_is_sole_partner(r, member);
		}
		envelope.body_case = PXE__ENVELOPE__BODY_RAFT;
		envelope.raft = &out;
		replica_send(r, message->to, &envelope);
	}
	for (unsigned i = 0; i < count; i++)
		if (copied[i])
			kv_entry_fini(&held[i]);
}

static void raft_hold(struct replica *r, const struct raft_message *message)
{
	if (r->held_count == REPLICA_HELD_MAX)
		return; /* lost; the core repeats */
	ARRAY_PUSH(r->held, r->held_count,
		(struct replica_held){.ticket = r->hold_ticket, .message = *message});
}

void replica_raft_release(struct replica *r)
{
	size_t released = 0;
	while (released < r->held_count && r->held[released].ticket <= r->tickets.durable) {
		const struct raft_message *message = &r->held[released].message;
		/* Entries may be others by now when the term is. */
		if (message->kind != RAFT_APPEND || message->term == r->raft.term)
			raft_send(r, message);
		released++;
	}
	if (released == 0)
		return;
	r->held_count -= released;
	memmove(r->held, r->held + released, r->held_count * sizeof *r->held);
}

/* The last `count` entries of the message that the core works on, the first of them at `index`. */
static void raft_store(struct replica *r, uint64_t index, unsigned count)
{
	const Pxe__RaftMessage *message = r->receiving;
	assert(message != NULL && count <= message->n_entries);
	for (unsigned i = 0; i < count; i++) {
		const Pxe__LogEntry *entry = message->entries[message->n_entries - count + i];
		if (entry->type == RAFT_DATA)
			cluster_time_raise(&r->time,
				replica_batch_stamp_ms(entry->payload.data, entry->payload.len));
		replica_disk_log(r, index + i, entry->term, entry->type,
			replica_copy(entry->payload.data, entry->payload.len), entry->payload.len);
	}
}

static void raft_on_role(struct replica *r)
{
	if (r->raft.role != RAFT_LEADER) {
		r->time_ready = false;
		replica_snapshot_abort(r);
	} else {
		replica_time_lead(r);
	}
	replica_pending_on_leader(r);
	r->promise_count = 0;
	r->contact_ms = 0;
	r->status_due = true;
	r->announced_commit = 0;
}

static void raft_carry_out(struct replica *r, const struct raft_effect *effect)
{
	switch (effect->kind) {
	case RAFT_SAVE_VOTE: replica_disk_vote(r, effect->term, effect->vote); break;
	case RAFT_STORE: raft_store(r, effect->index, effect->count); break;
	case RAFT_STORE_NOOP:
		replica_disk_log(r, effect->index, effect->term, RAFT_NOOP, NULL, 0);
		break;
	case RAFT_DO_TRUNCATE: replica_disk_truncate(r, effect->index); break;
	case RAFT_SEND:
		if (r->hold_ticket > r->tickets.durable)
			raft_hold(r, &effect->message);
		else
			raft_send(r, &effect->message);
		break;
	case RAFT_SEND_SNAPSHOT: replica_snapshot_start(r, effect->to); break;
	case RAFT_ROLE_CHANGED: raft_on_role(r); break;
	}
}

void replica_raft_drain(struct replica *r)
{
	struct raft_effect effect;
	bool any = false;
	/* Nothing that carries out an effect calls the core, so the queue only shrinks. */
	for (; raft_next_effect(&r->raft, &effect); any = true)
		raft_carry_out(r, &effect);
	/* Without an effect there is no more to do at the end of the turn than before: a wake-up
	 * here each turn would keep the loop from ever sleeping. */
	if (any)
		replica_wake(r);
}

/* ---- as leader */

enum raft_status replica_raft_append(struct replica *r, const struct raft_conf *conf,
	uint8_t *payload, size_t payload_bytes, uint64_t *ret_index)
{
	uint64_t term;
	enum raft_status status = raft_propose(&r->raft, conf, ret_index, &term);
	if (status == RAFT_OK)
		replica_disk_log(r, *ret_index, term, conf == NULL ? RAFT_DATA : RAFT_CONF, payload,
			payload_bytes);
	else
		free(payload);
	replica_raft_drain(r);
	return status;
}

void replica_raft_hand_over(struct replica *r, uint64_t to)
{
	if (to == 0 || r->raft.role != RAFT_LEADER || r->raft.transfer_to != 0 ||
		(r->transfer_ms != 0 && r->now_ms - r->transfer_ms < REPLICA_TRANSFER_MS))
		return;
	r->transfer_ms = r->now_ms;
	(void)raft_transfer(&r->raft, to);
	replica_raft_drain(r);
}
