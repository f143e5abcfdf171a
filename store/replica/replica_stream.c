/* store/replica/replica_stream.c: leader: the whole state to a node that the log no longer reaches.
 *
 *           SEND_SNAPSHOT         read on a worker           all acknowledged
 *   FREE -----------------> READING -------------> SENDING -------------------> FREE (delivered)
 *                              |  read failed         |  refused, silent for 5 s
 *                              +-----> FAILED <-------+
 *                                        | 200 ms
 *                                        +---------> FREE (failed: the core tries again)
 *
 * The state (replica_snapshot.c) leaves in chunks of 256 KiB, four ahead of the last acknowledged
 * one; chunks are repeated from there after 200 ms without progress.
 */
#include "store/replica/replica_impl.h"

static void stream_send_chunk(struct replica *r, struct replica_stream *stream, uint32_t number)
{
	Pxe__SnapshotChunk chunk = PXE__SNAPSHOT_CHUNK__INIT;
	size_t first = (size_t)number * REPLICA_CHUNK_BYTES,
	       left = stream->records.used_bytes - first;
	chunk.stream = stream->id;
	chunk.term = r->raft.term;
	chunk.index = stream->head->index;
	chunk.index_term = stream->head->index_term;
	chunk.conf_index = stream->head->conf_index;
	chunk.conf = stream->head->conf;
	chunk.number = number;
	chunk.last = number + 1 == stream->chunk_count;
	chunk.level = model_state_level(r->model);
	chunk.repair = stream->repair;
	chunk.digest = (ProtobufCBinaryData){sizeof stream->digest, stream->digest};
	if (left > 0) {
		chunk.records.data = stream->records.block + first;
		chunk.records.len = left < REPLICA_CHUNK_BYTES ? left : REPLICA_CHUNK_BYTES;
	}
	replica_send_body(r, stream->to, &chunk.base);
	stream->sent_ms = r->now_ms;
}

static void stream_send_more(struct replica *r, struct replica_stream *stream)
{
	while (stream->next < stream->chunk_count &&
		stream->next < stream->acked + REPLICA_CHUNK_WINDOW)
		stream_send_chunk(r, stream, stream->next++);
}

void replica_stream_on_ack(struct replica *r, uint64_t from, const Pxe__SnapshotAck *ack)
{
	struct replica_stream *stream = replica_snapshot_find(r, from);
	if (stream == NULL || stream->state != REPLICA_STREAM_SENDING || ack->stream != stream->id)
		return;
	if (ack->refused) {
		replica_snapshot_fail(r, stream);
		return;
	}
	if (ack->number >= stream->next || ack->number < stream->acked)
		return;
	stream->acked = ack->number + 1;
	stream->progress_ms = r->now_ms;
	if (stream->acked < stream->chunk_count) {
		stream_send_more(r, stream);
		return;
	}
	bool is_repair = stream->repair;
	replica_snapshot_free(stream);
	if (is_repair) { /* its next status says that it wants no more */
		replica_find_member(r, from)->repair_ms = r->now_ms;
		return;
	}
	raft_snapshot_done(&r->raft, from, true);
	replica_raft_drain(r);
}

static void stream_tick(struct replica *r, struct replica_stream *stream)
{
	uint64_t to = stream->to, silent_ms = r->now_ms - stream->progress_ms;
	if (stream->state == REPLICA_STREAM_FAILED && silent_ms >= REPLICA_CHUNK_RESEND_MS) {
		bool is_repair = stream->repair;
		replica_snapshot_free(stream);
		if (is_repair)
			return;
		raft_snapshot_done(&r->raft, to, false);
		replica_raft_drain(r);
		return;
	}
	if (stream->state != REPLICA_STREAM_SENDING)
		return;
	if (silent_ms >= REPLICA_STREAM_DEAD_MS) {
		replica_snapshot_fail(r, stream);
		return;
	}
	if (silent_ms >= REPLICA_CHUNK_RESEND_MS &&
		r->now_ms - stream->sent_ms >= REPLICA_CHUNK_RESEND_MS)
		stream->next = stream->acked;
	stream_send_more(r, stream);
}

void replica_stream_tick(struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->stream[i].state != REPLICA_STREAM_FREE)
			stream_tick(r, &r->stream[i]);
}
