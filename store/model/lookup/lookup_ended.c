#include "store/model/lookup/lookup_ended.h"

#include "store/model/state/internal.h"

/* A pool keeps a third of its addresses free, so that a quarter can turn over while a server is absent. */
#define ENDED_FREE_PART 3
/* If fallback pools have all of those, it frees this part in addition. */
#define ENDED_EMPTY_PART 16

static bool ended_copy(const struct lease_record *record, struct lease *ret_lease)
{
	if (record != NULL)
		internal_lease_copy(record, ret_lease);
	return record != NULL;
}

bool model_ended_lease_of_ip(const struct model *model, ipaddr ip, struct lease *ret_lease)
{
	return ended_copy(lease_table_find(&model->ended.table, ip), ret_lease);
}

bool model_ended_lease_of_client(const struct model *model, const char *subnet,
	const uint8_t *client, size_t client_bytes, struct lease *ret_lease)
{
	return model->ended.table.count > 0 &&
	       ended_copy(
		       internal_lease_of_client(&model->ended.table, subnet, client, client_bytes),
		       ret_lease);
}

bool model_retained_lease_of_ip(const struct model *model, ipaddr ip, struct lease *ret_lease)
{
	const struct lease_record *record = lease_table_find(&model->ended.table, ip);
	return ended_is_retained(record) && ended_queue_is_of_pool(record->queue) &&
	       ended_copy(record, ret_lease);
}

/* ---- free addresses */

/* Returns the end of the subnet's spans. */
static const struct pool_span *ended_spans(
	const struct model *model, const Pxe__Subnet *subnet, const struct pool_span **ret_begin)
{
	ipaddr first, last;
	size_t begin;
	internal_subnet_range(subnet, &first, &last);
	const size_t end = pool_map_spans_in(&model->pools, first, last, &begin);
	*ret_begin = begin < end ? &model->pools.spans[begin] : NULL;
	return begin < end ? &model->pools.spans[end] : NULL;
}

struct model_free model_free_of(const struct model *model, const Pxe__Subnet *subnet)
{
	struct model_free count = {0, 0};
	const struct pool_span *span, *end = ended_spans(model, subnet, &span);
	for (; span != end; span++) {
		count.unused += span->count[POOL_FREE];
		count.remembered += span->count[POOL_REMEMBERED];
	}
	return count;
}

size_t model_oldest_remembered(const struct model *model, const Pxe__Subnet *subnet,
	struct model_age *after, ipaddr *ret_ips, size_t max)
{
	struct heap_walk walk = {0};
	const struct heap_node *node;
	size_t count = 0;
	const struct pool_span *span, *end = ended_spans(model, subnet, &span);
	for (; span != end; span++)
		heap_walk_add(&walk, &span->ended.remembered);
	while (count < max && (node = heap_walk_next(&walk)) != NULL) {
		if (node->at_ms < after->expires_ms ||
			(node->at_ms == after->expires_ms && node->ip <= after->ip))
			continue;
		*after = (struct model_age){node->at_ms, node->ip};
		ret_ips[count++] = node->ip;
	}
	heap_walk_fini(&walk);
	return count;
}

/* ---- ends */

/* Stores the oldest addresses of a queue, and returns their number. */
static size_t ended_oldest(const struct heap *queue, ipaddr *ret_ips, size_t max)
{
	struct heap_walk walk = {0};
	const struct heap_node *node;
	size_t count = 0;
	if (max == 0)
		return 0;
	heap_walk_add(&walk, queue);
	while (count < max && (node = heap_walk_next(&walk)) != NULL)
		ret_ips[count++] = node->ip;
	heap_walk_fini(&walk);
	return count;
}

/* How many more free addresses the pool needs. */
static size_t ended_shortage(const struct pool_span *span)
{
	const size_t usable = pool_span_free_count(span) + span->ended.count[ENDED_QUEUE_ENDING];
	const size_t size =
		pool_span_free_count(span) + span->count[POOL_KEPT] + span->count[POOL_LEASED];
	const size_t wanted = (size + ENDED_FREE_PART - 1) / ENDED_FREE_PART;
	if (usable + span->in_blocks < wanted)
		return wanted - usable - span->in_blocks;
	return usable == 0 ? size / ENDED_EMPTY_PART + 1 : 0;
}

/* The table has too many records, and none that could simply be forgotten. */
static size_t ended_oldest_of_excess(const struct model *model, ipaddr *ret_ips, size_t max)
{
	const struct lease_table *table = &model->ended.table;
	if (table->count <= MODEL_LEASES_MAX || !ended_is_retained(lease_table_first(table)) ||
		table->released.count > 0 || agreement_has_absent(&model->agreement))
		return 0;
	return ended_oldest(
		&table->freeing, ret_ips, internal_min(max, table->count - MODEL_LEASES_MAX));
}

size_t model_due_ends(const struct model *model, ipaddr *ret_ips, size_t max)
{
	if (model->ended.table.count == 0)
		return 0;
	size_t count = ended_oldest(&model->ended.unwanted, ret_ips, max);
	for (size_t i = 0; i < model->pools.span_count && count < max; i++) {
		const struct pool_span *span = &model->pools.spans[i];
		count += ended_oldest(&span->ended.retained, ret_ips + count,
			internal_min(ended_shortage(span), max - count));
	}
	return count > 0 ? count : ended_oldest_of_excess(model, ret_ips, max);
}

uint64_t model_first_ending_ms(const struct model *model)
{
	const struct lease_record *record = lease_table_first_released(&model->ended.table);
	return record != NULL ? record->released_ms : UINT64_MAX;
}

bool model_frees_soon(const struct model *model, const Pxe__Subnet *subnet)
{
	const struct pool_span *span, *end = ended_spans(model, subnet, &span);
	for (; span != end; span++)
		if (span->ended.count[ENDED_QUEUE_ENDING] > 0 ||
			(ended_shortage(span) > 0 && span->ended.retained.count > 0))
			return true;
	return false;
}

bool model_frees_reserved_soon(const struct model *model, ipaddr ip, const Pxe__ClientInfo *who)
{
	const struct lease_record *record = lease_table_find(&model->ended.table, ip);
	return ended_is_retained(record) && !internal_lease_is_of(model, record, who) &&
	       agreement_blocker(&model->agreement, record->tenure_ms) == NULL;
}
