#include "store/model/still.h"

#include "proto/base/mem.h"
#include "store/model/internal.h"
#include <assert.h>
#include <string.h>

/* A copied record; its key and its value follow it. */
struct still_head {
	size_t key_bytes, value_bytes;
};

struct still {
	struct lease_order leases; /* held from lease_at on */
	size_t lease_at;
	bool was_called;
	uint8_t *copied; /* the other records, by key */
	size_t copied_at, copied_bytes;
	size_t before_bytes; /* of those, whose keys are below those of leases */
};

struct still *still_of_leases_new(const struct model *model)
{
	struct still *still = mem_calloc(1, sizeof(*still));
	lease_table_hold(&model->leases, &still->leases);
	return still;
}

static size_t still_shelf_bytes(const struct shelf *shelf)
{
	size_t bytes = 0;
	for (size_t i = 0; i < shelf->count; i++)
		bytes += sizeof(struct still_head) + shelf->records[i]->key_bytes +
			 shelf->records[i]->value_bytes;
	return bytes;
}

static void still_append(struct still *still, const void *data, size_t bytes)
{
	if (bytes > 0)
		memcpy(still->copied + still->copied_bytes, data, bytes);
	still->copied_bytes += bytes;
}

static void still_copy_shelf(struct still *still, const struct shelf *shelf)
{
	for (size_t i = 0; i < shelf->count; i++) {
		const struct shelf_record *record = shelf->records[i];
		struct still_head head = {record->key_bytes, record->value_bytes};
		still_append(still, &head, sizeof(head));
		still_append(still, record->key, record->key_bytes);
		still_append(still, record->value, record->value_bytes);
	}
}

struct still *still_new(const struct model *model)
{
	struct still *still = still_of_leases_new(model);
	size_t bytes = 0;
	for (size_t kind = 0; kind < RECORD_KINDS; kind++)
		bytes += still_shelf_bytes(&model->shelf[kind]);
	still->copied = mem_alloc(bytes + 1);
	for (size_t kind = 0; kind < RECORD_KINDS; kind++) {
		if (kind == RECORD_LEASE)
			still->before_bytes = still->copied_bytes;
		still_copy_shelf(still, &model->shelf[kind]);
	}
	assert(still->copied_bytes == bytes);
	return still;
}

void still_free(struct still *still)
{
	if (still == NULL)
		return;
	while (still->lease_at < still->leases.count)
		lease_record_let_go(still->leases.places[still->lease_at++].record);
	lease_order_fini(&still->leases);
	free(still->copied);
	free(still);
}

/* True: that was work enough for one call. To hold them all was that for the first. */
static bool still_sorts(struct still *still)
{
	bool is_first = !still->was_called;
	still->was_called = true;
	if (is_first && still->leases.count > STILL_SORTED_AT_ONCE)
		return true;
	while (lease_order_step(&still->leases))
		if (still->leases.count > STILL_SORTED_AT_ONCE)
			return true;
	return false;
}

bool still_next_leases(
	struct still *still, size_t max, bool (*visit)(void *ctx, const void *object), void *ctx)
{
	bool is_going = true;
	assert(max > 0);
	if (still_sorts(still))
		return true;
	for (; is_going && max > 0 && still->lease_at < still->leases.count; max--) {
		uint8_t ip_bytes[IP_BYTES_MAX];
		struct lease_record *record = still->leases.places[still->lease_at++].record;
		Pxe__Lease lease = lease_record_view(record, ip_bytes);
		is_going = visit(ctx, &lease);
		lease_record_let_go(record);
	}
	return is_going && still->lease_at < still->leases.count;
}

static void still_next_copied(struct still *still, const struct model_sink *visitor)
{
	struct still_head head;
	memcpy(&head, still->copied + still->copied_at, sizeof(head));
	const uint8_t *key = still->copied + still->copied_at + sizeof(head);
	visitor->put(visitor->ctx, key, head.key_bytes, key + head.key_bytes, head.value_bytes);
	still->copied_at += sizeof(head) + head.key_bytes + head.value_bytes;
}

static bool still_has_more(const struct still *still)
{
	return still->lease_at < still->leases.count || still->copied_at < still->copied_bytes;
}

bool still_next_records(struct still *still, size_t max, const struct model_sink *visitor)
{
	assert(max > 0);
	if (still_sorts(still))
		return true;
	for (; max > 0 && still_has_more(still); max--) {
		if (still->copied_at < still->before_bytes ||
			still->lease_at == still->leases.count) {
			still_next_copied(still, visitor);
		} else {
			struct lease_record *record =
				still->leases.places[still->lease_at++].record;
			internal_visit_lease(record, visitor);
			lease_record_let_go(record);
		}
	}
	return still_has_more(still);
}
