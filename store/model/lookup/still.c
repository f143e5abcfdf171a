#include "store/model/lookup/still.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "store/model/state/internal.h"
#include "store/model/state/lease_order.h"
#include <assert.h>
#include <string.h>

#define STILL_RECORD_BYTES 256 /* a larger record counts as several */

struct still {
	struct lease_order *leases; /* NULL: none */
	bool was_called;
	struct shelf others; /* held from `at` on */
	size_t at;
	size_t before_count;          /* of those, whose keys are below those of leases */
	struct shelf_record *current; /* held; NULL: none */
};

struct still *still_empty_new(void)
{
	return mem_calloc(1, sizeof(struct still));
}

struct still *still_of_leases_new(const struct model *model)
{
	struct still *still = still_empty_new();
	still->leases = lease_order_new(&model->leases, NULL);
	return still;
}

/* The indexes of the part's records end at the result. */
static size_t still_range(const struct model *model, struct still_part part, size_t *ret_begin)
{
	const struct shelf *shelf = &model->shelf[part.kind];
	size_t begin = part.version >= shelf->version ? shelf->count : 0;
	if (begin == 0 && part.after != NULL)
		begin = internal_index_of(model, part.kind, part.after) +
			(internal_find(model, part.kind, part.after, strlen(part.after)) != NULL);
	*ret_begin = begin;
	return part.max != 0 && part.max < shelf->count - begin ? begin + part.max : shelf->count;
}

bool still_part_is_within(
	const struct model *model, struct still_part part, size_t records, size_t bytes)
{
	size_t begin, end = still_range(model, part, &begin), sum = 0;
	if (end - begin > records)
		return false;
	for (size_t i = begin; i < end; i++)
		sum += model->shelf[part.kind].records[i]->value_bytes;
	return sum <= bytes;
}

void still_add(struct still *still, const struct model *model, struct still_part part)
{
	struct shelf_record *const *records = model->shelf[part.kind].records;
	struct shelf *others = &still->others;
	size_t begin, end = still_range(model, part, &begin);
	others->records = array_reserve(
		others->records, others->count + end - begin + 1, sizeof(struct shelf_record *));
	for (size_t i = begin; i < end; i++) {
		if (i + 2 * SHELF_FETCH_AHEAD < end)
			__builtin_prefetch(&records[i + 2 * SHELF_FETCH_AHEAD]->holders, 1);
		if (records[i]->version <= part.version)
			continue;
		records[i]->holders++;
		others->records[others->count++] = records[i];
	}
}

struct still *still_new(const struct model *model)
{
	struct still *still = still_empty_new();
	size_t count = 1;
	still->leases = lease_order_new(&model->leases, &model->ended.table);
	for (size_t kind = 0; kind < RECORD_KINDS; kind++)
		count += model->shelf[kind].count;
	still->others.records = mem_alloc(count * sizeof(struct shelf_record *));
	for (size_t kind = 0; kind < RECORD_KINDS; kind++) {
		if (kind == RECORD_LEASE)
			still->before_count = still->others.count;
		still_add(still, model, (struct still_part){.kind = (enum record_kind)kind});
	}
	return still;
}

void still_free(struct still *still)
{
	if (still == NULL)
		return;
	lease_order_free(still->leases);
	shelf_record_let_go(still->current);
	(void)shelf_fini_some(&still->others, still->others.count - still->at);
	free(still->others.records);
	free(still);
}

/* True: that was work enough for one call. To hold them all was that for the first. */
static bool still_sorts(struct still *still)
{
	bool is_first = !still->was_called;
	bool is_large = lease_order_count(still->leases) > STILL_SORTED_AT_ONCE;
	still->was_called = true;
	if (is_first && is_large)
		return true;
	while (lease_order_step(still->leases))
		if (is_large)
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
	for (; is_going && max > 0 && lease_order_count(still->leases) > 0; max--) {
		uint8_t ip_bytes[IP_BYTES_MAX];
		struct lease_record *record = lease_order_take(still->leases);
		Pxe__Lease lease = lease_record_view(record, ip_bytes);
		is_going = visit(ctx, &lease);
		lease_record_let_go(record);
	}
	return is_going && lease_order_count(still->leases) > 0;
}

const ProtobufCMessage *still_next_message(struct still *still)
{
	shelf_record_let_go(still->current);
	still->current = NULL;
	if (still->at == still->others.count)
		return NULL;
	still->current = still->others.records[still->at];
	return shelf_message_at(&still->others, still->at++);
}

static bool still_has_more(const struct still *still)
{
	return lease_order_count(still->leases) > 0 || still->at < still->others.count;
}

bool still_next_records(struct still *still, size_t max, const struct model_sink *visitor)
{
	assert(max > 0);
	if (still_sorts(still))
		return true;
	for (size_t cost = 0; cost < max && still_has_more(still); cost++) {
		if (still->at < still->before_count || lease_order_count(still->leases) == 0) {
			struct shelf_record *record = still->others.records[still->at++];
			visitor->put(visitor->ctx, record->key, record->key_bytes, record->value,
				record->value_bytes);
			cost += record->value_bytes / STILL_RECORD_BYTES;
			shelf_record_let_go(record);
		} else {
			struct lease_record *record = lease_order_take(still->leases);
			internal_visit_lease(record, visitor);
			lease_record_let_go(record);
		}
	}
	return still_has_more(still);
}
