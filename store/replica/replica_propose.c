/* store/replica/replica_propose.c: commands on their way into the log: our own, and those that
 * followers hand over.
 */
#include "proto/codec/msg_wire.h"
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* ---- our own */

/* Refused here, with the same outcome anywhere: told like any other. */
static void propose_refuse(struct replica *r, replica_done_cb *done, void *ctx, size_t byte_count)
{
	struct model_result *result = mem_calloc(1, sizeof *result);
	bool is_large = byte_count > REPLICA_COMMAND_BYTES;
	result->verdict = is_large ? PXE__VERDICT__VERDICT_LIMIT : PXE__VERDICT__VERDICT_INVALID;
	result->revision = model_revision(r->model);
	snprintf(result->detail, sizeof result->detail,
		"the command is malformed: one of its fields has no number");
	if (is_large)
		snprintf(result->detail, sizeof result->detail,
			"the command has %zu bytes, but the limit is %u: split it (for an image, "
			"use fewer files or shorter paths)",
			byte_count, REPLICA_COMMAND_BYTES);
	if (done != NULL)
		replica_tell_outcome(r, done, ctx, REPLICA_APPLIED, result);
	free(result);
	replica_wake(r);
}

enum replica_outcome replica_propose(struct replica *r, Pxe__Command *command, unsigned timeout_ms,
	replica_done_cb *done, void *ctx)
{
	struct replica_proposals *proposals = &r->proposals;
	assert(r != NULL && command != NULL);
	uint64_t now_ms = replica_see_time(r);
	if (r->closing || r->raft.leader == 0 || r->sunk.is_replaced || migrate_is_needed(r->model))
		return REPLICA_NO_QUORUM;
	/* A follower whose writes hang starts no election, so it remembers a leader that is gone. */
	if (replica_is_withdrawn(r) && !replica_fresh_has_quorum(r))
		return REPLICA_NO_QUORUM;
	if (replica_room_refuses(r, command))
		return REPLICA_NO_SPACE;
	bool forever = timeout_ms == REPLICA_FOREVER;
	if (proposals->next_seq - proposals->oldest_seq >= REPLICA_PENDING_MAX ||
		(forever && proposals->forever_count == REPLICA_FOREVER_MAX))
		return REPLICA_BUSY;
	command->origin = r->config.self;
	command->incarnation = proposals->incarnation;
	command->seq = proposals->next_seq;
	size_t byte_count = pxe__command__get_packed_size(command);
	if (byte_count > REPLICA_COMMAND_BYTES || !model_command_is_sound(command)) {
		propose_refuse(r, done, ctx, byte_count);
		return REPLICA_APPLIED;
	}
	struct replica_pending *pending = replica_pending_slot(r, proposals->next_seq);
	assert(pending->state == REPLICA_PENDING_FREE);
	*pending = (struct replica_pending){
		.seq = proposals->next_seq++,
		.bytes = mem_alloc(byte_count),
		.byte_count = byte_count,
		.done = done,
		.ctx = ctx,
		.forever = forever,
		.deadline_ms = now_ms + (timeout_ms == 0 ? REPLICA_TIMEOUT_MS : timeout_ms),
	};
	replica_pending_move(pending, REPLICA_PENDING_UNSENT);
	pxe__command__pack(command, pending->bytes);
	proposals->outstanding++;
	proposals->forever_count += forever;
	proposals->unsent = true;
	replica_wake(r);
	return REPLICA_APPLIED;
}

/* ---- between nodes */

static void propose_send_refusal(struct replica *r, uint64_t to, uint64_t *seq, size_t seq_count)
{
	Pxe__ProposeRefused refused = PXE__PROPOSE_REFUSED__INIT;
	refused.leader = r->raft.leader;
	refused.seq = seq;
	refused.n_seq = seq_count;
	replica_send_body(r, to, &refused.base);
}

static bool propose_wait(struct replica *r, const Pxe__Command *command)
{
	struct replica_proposals *proposals = &r->proposals;
	size_t byte_count = pxe__command__get_packed_size(command);
	if (r->raft.role != RAFT_LEADER || byte_count > REPLICA_COMMAND_BYTES ||
		replica_room_refuses(r, command) ||
		proposals->waiting_count == REPLICA_WAITING_MAX ||
		proposals->waiting_bytes + byte_count > REPLICA_WAITING_BYTES)
		return false;
	struct replica_waiting *waiting =
		&proposals->waiting[(proposals->waiting_first + proposals->waiting_count++) %
				    REPLICA_WAITING_MAX];
	waiting->bytes = mem_alloc(byte_count);
	waiting->byte_count = pxe__command__pack(command, waiting->bytes);
	proposals->waiting_bytes += byte_count;
	return true;
}

void replica_propose_on_forwarded(struct replica *r, uint64_t from, const Pxe__Propose *propose)
{
	uint64_t refused[REPLICA_PENDING_MAX];
	size_t refused_count = 0;
	if (propose->n_commands > REPLICA_PENDING_MAX) {
		r->dropped++;
		return;
	}
	for (size_t i = 0; i < propose->n_commands; i++) {
		const Pxe__Command *command = propose->commands[i];
		if (command->origin != from) /* nobody proposes in another's name */
			r->dropped++;
		else if (!propose_wait(r, command))
			refused[refused_count++] = command->seq;
	}
	if (refused_count > 0)
		propose_send_refusal(r, from, refused, refused_count);
	replica_wake(r);
}

void replica_propose_on_refused(
	struct replica *r, uint64_t from, const Pxe__ProposeRefused *refused)
{
	(void)from;
	for (size_t i = 0; i < refused->n_seq; i++) {
		struct replica_pending *pending = replica_pending_slot(r, refused->seq[i]);
		if (pending->state != REPLICA_PENDING_FORWARDED || pending->seq != refused->seq[i])
			continue;
		replica_pending_move(pending, REPLICA_PENDING_UNSENT);
		pending->again_ms = r->now_ms + REPLICA_RETRY_MS;
	}
}

static void propose_send(struct replica *r, Pxe__Command **command, size_t count)
{
	Pxe__Propose propose = PXE__PROPOSE__INIT;
	propose.commands = command;
	propose.n_commands = count;
	replica_send_body(r, r->raft.leader, &propose.base);
	for (size_t i = 0; i < count; i++)
		pxe__command__free_unpacked(command[i], NULL);
}

static void propose_forward(struct replica *r)
{
	struct replica_proposals *proposals = &r->proposals;
	Pxe__Command *command[REPLICA_PENDING_MAX];
	size_t count = 0, byte_count = 0;
	proposals->unsent = false;
	for (uint64_t seq = proposals->oldest_seq; seq < proposals->next_seq; seq++) {
		struct replica_pending *pending = replica_pending_slot(r, seq);
		if (pending->state != REPLICA_PENDING_UNSENT || r->now_ms < pending->again_ms)
			continue; /* the tick looks again */
		if (count > 0 && byte_count + pending->byte_count > REPLICA_BATCH_BYTES) {
			propose_send(r, command, count);
			count = byte_count = 0;
		}
		command[count] = pxe__command__unpack(NULL, pending->byte_count, pending->bytes);
		assert(command[count] != NULL);
		count++;
		byte_count += pending->byte_count;
		replica_pending_move(pending, REPLICA_PENDING_FORWARDED);
		pending->again_ms = r->now_ms + REPLICA_RESEND_MS;
	}
	if (count > 0)
		propose_send(r, command, count);
}

/* ---- the leader's batches */

/* A Batch, packed by hand from packed commands: field 1 the stamp, field 2 the commands. */
struct propose_batch {
	uint8_t *bytes;
	size_t byte_count, command_count;
};

static bool propose_batch_takes(const struct propose_batch *batch, size_t byte_count)
{
	return batch->command_count == 0 ||
	       (batch->command_count < REPLICA_BATCH_COMMANDS &&
		       batch->byte_count + byte_count + 1 + MSG_WIRE_VARINT_MAX <=
			       REPLICA_BATCH_BYTES);
}

static void propose_batch_put(struct propose_batch *batch, const uint8_t *bytes, size_t byte_count)
{
	batch->bytes[batch->byte_count++] = 0x12; /* field 2, length-delimited */
	batch->byte_count += msg_wire_put_varint(batch->bytes + batch->byte_count, byte_count);
	memcpy(batch->bytes + batch->byte_count, bytes, byte_count);
	batch->byte_count += byte_count;
	batch->command_count++;
}

/* The command is never forwarded or repeated, so it needs no origin. */
static void propose_batch_put_correction(struct replica *r, struct propose_batch *batch)
{
	Pxe__TimeCorrect correct = PXE__TIME_CORRECT__INIT;
	Pxe__Command command = msg_command(&correct.base);
	uint8_t bytes[4 * MSG_WIRE_VARINT_MAX];

	if (!replica_time_first_correction(r, &correct.offset_ms))
		return;
	propose_batch_put(batch, bytes, pxe__command__pack(&command, bytes));
}

static void propose_batch_fill(struct replica *r, struct propose_batch *batch)
{
	struct replica_proposals *proposals = &r->proposals;
	propose_batch_put_correction(r, batch);
	if (proposals->unsent) {
		proposals->unsent = false;
		for (uint64_t seq = proposals->oldest_seq; seq < proposals->next_seq; seq++) {
			struct replica_pending *pending = replica_pending_slot(r, seq);
			if (pending->state != REPLICA_PENDING_UNSENT)
				continue;
			if (!propose_batch_takes(batch, pending->byte_count)) {
				proposals->unsent = true;
				break;
			}
			propose_batch_put(batch, pending->bytes, pending->byte_count);
			replica_pending_move(pending, REPLICA_PENDING_LOGGED);
		}
	}
	while (proposals->waiting_count > 0) {
		struct replica_waiting *waiting = &proposals->waiting[proposals->waiting_first];
		if (!propose_batch_takes(batch, waiting->byte_count))
			break;
		propose_batch_put(batch, waiting->bytes, waiting->byte_count);
		proposals->waiting_bytes -= waiting->byte_count;
		free(waiting->bytes);
		proposals->waiting_first = (proposals->waiting_first + 1) % REPLICA_WAITING_MAX;
		proposals->waiting_count--;
	}
}

/* May a data entry go into the log now? The core would refuse in the last three cases. */
static bool propose_may_append(const struct replica *r)
{
	return r->proposals.open_index <= r->raft.commit && r->time_ready &&
	       kv_backlog_bytes(r->kv) < REPLICA_BACKLOG_BYTES && r->raft.transfer_to == 0 &&
	       r->raft.run_count < RAFT_RUNS_MAX &&
	       raft_term_at(&r->raft, r->raft.stored) == r->raft.term;
}

static void propose_append(struct replica *r)
{
	struct replica_proposals *proposals = &r->proposals;
	while ((proposals->unsent || proposals->waiting_count > 0) && propose_may_append(r)) {
		struct propose_batch batch = {.bytes = proposals->scratch};
		uint64_t stamp_ms = cluster_time_now(&r->time, r->now_ms);
		batch.bytes[batch.byte_count++] = 0x08; /* field 1, varint */
		batch.byte_count += msg_wire_put_varint(batch.bytes + batch.byte_count, stamp_ms);
		propose_batch_fill(r, &batch);
		if (batch.command_count == 0)
			return;
		cluster_time_raise(&r->time, stamp_ms);
		enum raft_status status =
			replica_raft_append(r, NULL, replica_copy(batch.bytes, batch.byte_count),
				batch.byte_count, &proposals->open_index);
		assert(status ==
			RAFT_OK); /* propose_may_append() asked for all that the core asks for */
	}
}

void replica_propose_flush(struct replica *r)
{
	if (r->proposals.incarnation_ticket > r->tickets.durable)
		return; /* a restart must not use this incarnation again */
	if (r->raft.role == RAFT_LEADER)
		propose_append(r);
	else if (r->proposals.unsent && r->raft.leader != 0)
		propose_forward(r);
}
