/* store/replica/replica_tell.c: what our user is to hear at the end of the turn: changed records
 * and the outcomes of its proposals, so that each sees the state as it is after the whole batch.
 */
#include "store/replica/replica_impl.h"

#include <stdlib.h>
#include <string.h>

void replica_tell_record(struct replica *r, const uint8_t *key, size_t key_bytes)
{
	struct replica_applied *applied = &r->applied;
	if (key_bytes > 0 && key[0] == 'm') /* RECORD_MEMBER */
		applied->members_changed = true;
	if (r->config.on_record == NULL || applied->everything || key_bytes > UINT8_MAX)
		return;
	applied->records =
		array_reserve(applied->records, applied->record_bytes + 1 + UINT8_MAX, 1);
	applied->records[applied->record_bytes++] = (uint8_t)key_bytes;
	memcpy(applied->records + applied->record_bytes, key, key_bytes);
	applied->record_bytes += key_bytes;
}

void replica_tell_outcome(struct replica *r, replica_done_cb *done, void *ctx,
	enum replica_outcome outcome, const struct model_result *result)
{
	struct replica_applied *applied = &r->applied;
	struct replica_done *item = ARRAY_APPEND(applied->done, applied->done_count);
	*item = (struct replica_done){.done = done, .ctx = ctx, .outcome = outcome};
	if (result != NULL)
		item->result = *result;
	replica_wake(r);
}

static void tell_records(struct replica *r)
{
	uint8_t *records = r->applied.records;
	size_t bytes = r->applied.record_bytes;
	bool everything = r->applied.everything;
	if (bytes == 0 && !everything)
		return;
	/* The callback may propose, never apply: but what it causes belongs to the next turn. */
	r->applied.records = NULL;
	r->applied.record_bytes = 0;
	r->applied.everything = false;
	if (r->config.on_record != NULL && everything)
		r->config.on_record(r->config.ctx, (const uint8_t *)"", 0);
	for (size_t at = 0; at < bytes && r->config.on_record != NULL && !everything;
		at += 1 + (size_t)records[at])
		r->config.on_record(r->config.ctx, records + at + 1, records[at]);
	free(records);
}

void replica_tell(struct replica *r)
{
	tell_records(r);
	struct replica_done *done = r->applied.done;
	size_t count = r->applied.done_count;
	r->applied.done = NULL;
	r->applied.done_count = 0;
	for (size_t i = 0; i < count; i++)
		done[i].done(done[i].ctx, done[i].outcome,
			done[i].outcome == REPLICA_APPLIED ? &done[i].result : NULL);
	free(done);
}
