/* A key is the record's kind, the revision, and the rest of the record's own key. */
#include "store/model/state/disarm_index.h"

#include "store/model/state/internal.h"

#include <string.h>

#define PREFIX_BYTES (1 + sizeof(uint64_t))

/* Returns 0 if the record does not belong in the index. */
static uint64_t revision_of(enum record_kind kind, const void *record)
{
	const Pxe__DetachedOnce *detached = record;
	const Pxe__Once *once = record;

	if (kind == RECORD_ONCE && once->disarmed_revision == 0 && once_is_open(once) &&
		once->target != NULL)
		return once->target->replanned_revision;
	if (kind == RECORD_ONCE)
		return once->disarmed_revision;
	return kind == RECORD_DETACHED_ONCE && once_is_open(detached->once) ? detached->revision + 1
									    : 0;
}

static void note(struct shelf *index, enum record_kind kind, const void *record, bool is_added)
{
	const uint64_t revision = record != NULL ? revision_of(kind, record) : 0;
	uint8_t own[RECORD_KEY_MAX], key[PREFIX_BYTES + RECORD_KEY_MAX];

	if (revision == 0)
		return;
	const size_t name_bytes = record_key_of(kind, record, own) - 1;

	memcpy(key + record_key_u64(kind, revision, key), own + 1, name_bytes);
	shelf_set_key(index, key, PREFIX_BYTES + name_bytes, is_added);
}

void disarm_index_on_record(
	struct shelf *index, enum record_kind kind, const void *old, const void *now)
{
	note(index, kind, old, false);
	note(index, kind, now, true);
}

void model_each_disarmed(const struct model *model, enum record_kind kind, uint64_t first,
	uint64_t last, void (*visit)(void *ctx, const void *record), void *ctx)
{
	const struct shelf *index = &model->census.disarmed;
	uint8_t key[RECORD_KEY_MAX];
	size_t at = shelf_lower_bound(index, key, record_key_u64(kind, first, key));

	(void)record_key_u64(kind, last, key);
	for (; at < index->count && memcmp(index->records[at]->key, key, PREFIX_BYTES) <= 0; at++)
		visit(ctx, internal_find(model, kind, index->records[at]->key + PREFIX_BYTES,
				   index->records[at]->key_bytes - PREFIX_BYTES));
}
