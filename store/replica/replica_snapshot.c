/* store/replica/replica_snapshot.c: leader: the whole state, read on a worker for a node that the
 * log no longer reaches (replica_stream.c sends it).
 *
 * The durable state is the snapshot: one read transaction copies it, with the "applied" fact of the
 * same moment.
 */
#include "store/replica/replica_impl.h"

#include "proto/diag/codes/cluster.h"

#include <assert.h>
#include <string.h>

void replica_snapshot_fail(struct replica *r, struct replica_stream *stream)
{
	stream->state = REPLICA_STREAM_FAILED;
	stream->progress_ms = r->now_ms;
}

static void snapshot_begin(
	struct replica *r, struct replica_stream *stream, struct replica_scan_result *scan)
{
	stream->head = scan->status == 0 && scan->fact_bytes > 0
			       ? pxe__snapshot_chunk__unpack(NULL, scan->fact_bytes, scan->fact)
			       : NULL;
	if (stream->head == NULL) {
		replica_alarm(r, CODE_NAME(state_unreadable),
			"cannot read a snapshot for node %llu: %s", (unsigned long long)stream->to,
			scan->status != 0 ? strerror(-scan->status) : "its index is corrupt");
		replica_snapshot_fail(r, stream);
		return;
	}
	memcpy(stream->digest, scan->digest, sizeof stream->digest);
	stream->records = scan->records;
	scan->records = (struct kv_records){0};
	stream->chunk_count = (uint32_t)((stream->records.used_bytes + REPLICA_CHUNK_BYTES - 1) /
					 REPLICA_CHUNK_BYTES);
	if (stream->chunk_count == 0)
		stream->chunk_count = 1;
	stream->state = REPLICA_STREAM_SENDING;
	stream->progress_ms = stream->sent_ms = r->now_ms;
}

/* The stream may have been freed meanwhile. */
static void snapshot_on_read(struct replica *r, struct replica_scan_result *scan)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->stream[i].id == scan->stream)
			snapshot_begin(r, &r->stream[i], scan);
}

void replica_snapshot_free(struct replica_stream *stream)
{
	pxe__snapshot_chunk__free_unpacked(stream->head, NULL);
	kv_records_fini(&stream->records);
	*stream = (struct replica_stream){.state = REPLICA_STREAM_FREE};
}

struct replica_stream *replica_snapshot_find(struct replica *r, uint64_t to)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->stream[i].state != REPLICA_STREAM_FREE && r->stream[i].to == to)
			return &r->stream[i];
	return NULL;
}

static struct replica_stream *snapshot_open(struct replica *r, uint64_t to)
{
	struct replica_stream *stream = replica_snapshot_find(r, to);
	if (stream != NULL)
		replica_snapshot_free(stream);
	for (unsigned i = 0; stream == NULL && i < REPLICA_MEMBERS; i++)
		if (r->stream[i].state == REPLICA_STREAM_FREE)
			stream = &r->stream[i];
	assert(stream != NULL); /* as many as members */
	*stream = (struct replica_stream){
		.state = REPLICA_STREAM_READING, .to = to, .id = ++r->stream_next};
	stream->progress_ms = r->now_ms;
	replica_scan_start(r, stream->id, snapshot_on_read);
	return stream;
}

void replica_snapshot_start(struct replica *r, uint64_t to)
{
	(void)snapshot_open(r, to);
}

void replica_snapshot_repair(struct replica *r, uint64_t to)
{
	struct replica_member *member = replica_find_member(r, to);
	if (replica_snapshot_find(r, to) != NULL ||
		(member->repair_ms != 0 && r->now_ms - member->repair_ms < REPLICA_REPAIR_MS))
		return;
	member->repair_ms = r->now_ms;
	snapshot_open(r, to)->repair = true;
}

void replica_snapshot_abort(struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->stream[i].state != REPLICA_STREAM_FREE)
			replica_snapshot_free(&r->stream[i]);
}
