#include "store/model/lookup/lookup_ended.h"

#include "store/model/state/internal.h"
#include "store/model/state/levels.h"
#include "store/model/state_level.h"

/* A pool keeps a third of its addresses free, so that a quarter can turn over while a server is absent. */
#define ENDED_FREE_PART 3
/* If fallback pools have all of those, it frees this part in addition. */
#define ENDED_EMPTY_PART 16
/* For that third, a resident's lease is ended only after this time. */
#define ENDED_AWAY_MS (7 * ENDED_RESIDENT_MS)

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

/* ---- visitors */

/* The addresses that the pool leases. */
static size_t ended_size(const struct pool_span *span)
{
	return pool_span_free_count(span) + span->count[POOL_KEPT] + span->count[POOL_LEASED];
}

/* The addresses outside the fallback pools that are free, or about to be. */
static size_t ended_usable(const struct pool_span *span)
{
	return pool_span_free_count(span) + span->ended.count[ENDED_QUEUE_ENDING];
}

/* Those without a record, also in fallback pools. */
static size_t ended_unused(const struct pool_span *span)
{
	size_t count = pool_span_free_count(span) + span->count[POOL_KEPT];
	for (enum ended_queue queue = ENDED_QUEUE_REMEMBERED; queue < ENDED_QUEUES; queue++)
		count -= span->ended.count[queue];
	return count;
}

/* Returns true if the pool has no unused addresses to spare. */
static bool ended_is_short(const struct pool_span *span)
{
	return ended_unused(span) * ENDED_FREE_PART < ended_size(span);
}

/* Returns true if a visitor has left the pool. A pool that has only filled up may have no visitor at all. */
static bool ended_has_turnover(const struct pool_span *span)
{
	return ended_unused(span) + span->count[POOL_LEASED] + span->ended.residents.count <
	       ended_size(span);
}

/* Blocks are given by subnet, so the unused addresses of one pool would bring back those of another. */
bool model_withholds_unused(const struct model *model, const Pxe__Subnet *subnet)
{
	const struct model_free free = model_free_of(model, subnet);
	if (free.unused > 0 || free.remembered == 0 || !state_level_is(model, STATE_LEVEL_RECALL))
		return false;
	const struct pool_span *span, *end = ended_spans(model, subnet, &span);
	for (; span != end; span++)
		if (span->in_blocks > 0 && ended_unused(span) > 0)
			return true;
	return false;
}

uint64_t model_block_unused(const struct model *model, const Pxe__Block *block)
{
	const ipaddr first_ip = msg_ip_get(block->first_ip);
	uint64_t unused = 0;
	for (unsigned i = 0; i < MODEL_BLOCK_IPS; i++)
		if ((block->mask >> i & 1) != 0 && internal_lease_at(model, first_ip + i) == NULL)
			unused |= UINT64_C(1) << i;
	return unused;
}

/* The survivor of a pair needs its share of every lease, and a pair reuses no address without it anyway. */
bool model_visit_ends_by_clock(const struct model *model, ipaddr ip, const struct lease_record *old)
{
	const struct pool_span *span = pool_map_span_of(&model->pools, ip);
	if (span == NULL || !ended_is_short(span) ||
		(old != NULL && internal_lease_is_shared(model, old)))
		return false;
	return (ended_has_turnover(span) ||
		       (old != NULL && old->tenure_ms == AGREEMENT_BY_CLOCK)) &&
	       internal_voters(model) >= 3;
}

/* Once visitors have left a pool, all of them are expected to be replaced. Their successors need other
 * addresses if the leases are shared. A pool whose residents leave it next to nothing runs out anyway. */
struct model_outage model_outage_of(const struct model *model, const Pxe__Pool *pool)
{
	const struct pool_span *span = pool_map_span_of(&model->pools, msg_ip_get(pool->first_ip));
	const unsigned servers = model->agreement.count;
	if (span == NULL || servers < 2 || !state_level_is(model, STATE_LEVEL_RESIDENTS) ||
		model_dhcp_mode(model, model_subnet(model, pool->subnet)) !=
			PXE__DHCP_MODE__DHCP_ON)
		return (struct model_outage){0};
	const size_t free = ended_usable(span) + span->in_blocks;
	const size_t least = ended_size(span) / ENDED_EMPTY_PART + 1;
	const size_t fallback = span->in_blocks / servers;
	const bool is_pair = internal_voters(model) < 3;
	struct model_outage outage = {.room = is_pair ? fallback : free - fallback};
	if (ended_has_turnover(span))
		outage.need = is_pair ? span->visitors : span->shared_visitors;
	if (span->ended.residents.count > 0 && free <= least)
		outage.need = internal_max(outage.need, least + 1);
	return outage;
}

/* ---- ends */

/* Stores the oldest addresses of a queue, up to the time until_ms, and returns their number. */
static size_t ended_oldest(const struct heap *queue, uint64_t until_ms, ipaddr *ret_ips, size_t max)
{
	struct heap_walk walk = {0};
	const struct heap_node *node;
	size_t count = 0;
	if (max == 0 || queue->count == 0)
		return 0;
	heap_walk_add(&walk, queue);
	while (count < max && (node = heap_walk_next(&walk)) != NULL && node->at_ms <= until_ms)
		ret_ips[count++] = node->ip;
	heap_walk_fini(&walk);
	return count;
}

/* How many more free addresses the pool needs. */
static size_t ended_shortage(const struct pool_span *span)
{
	const size_t usable = ended_usable(span), size = ended_size(span);
	const size_t wanted = (size + ENDED_FREE_PART - 1) / ENDED_FREE_PART;
	if (usable + span->in_blocks < wanted)
		return wanted - usable - span->in_blocks;
	return usable == 0 ? size / ENDED_EMPTY_PART + 1 : 0;
}

/* Returns true if the pool's next client would find no address, either in another pool of the subnet or
 * after the nodes have returned some. They do that when the whole subnet has none. */
static bool ended_is_exhausted(const struct model *model, const struct pool_span *span)
{
	const Pxe__Subnet *subnet = model_subnet(model, span->pool->subnet);
	const struct pool_span *other, *end = ended_spans(model, subnet, &other);
	bool awaits_returns = span->in_blocks > 0 && !agreement_has_absent(&model->agreement);
	for (; other != end; other++) {
		const bool is_open = other->pool->n_only + other->pool->n_except == 0;
		if (is_open && ended_usable(other) > 0)
			return false;
		awaits_returns = awaits_returns && pool_span_free_count(other) == 0;
	}
	return !awaits_returns;
}

/* Stores the addresses of the pool whose ends are due: those of visitors, else those of residents that
 * have been away for long, and those of other residents only if there is no other address. */
static size_t ended_due_in(
	const struct model *model, const struct pool_span *span, ipaddr *ret_ips, size_t max)
{
	const struct ended_pool *ended = &span->ended;
	const size_t needed = internal_min(ended_shortage(span), max);
	const bool ends_all = state_level_is(model, STATE_LEVEL_RESIDENTS) && ended_is_short(span);
	size_t count = ended_oldest(&ended->visitors, UINT64_MAX, ret_ips, ends_all ? max : needed);
	if (count == 0 && model->stamp_ms > ENDED_AWAY_MS)
		count = ended_oldest(
			&ended->residents, model->stamp_ms - ENDED_AWAY_MS, ret_ips, needed);
	if (count == 0 && ended->residents.count > 0 && ended_usable(span) == 0 &&
		ended_is_exhausted(model, span))
		count = ended_oldest(&ended->residents, UINT64_MAX, ret_ips,
			internal_min(ended_size(span) / ENDED_EMPTY_PART + 1, max));
	return count;
}

/* The table has too many records, and none that could simply be forgotten. */
static size_t ended_oldest_of_excess(const struct model *model, ipaddr *ret_ips, size_t max)
{
	const struct lease_table *table = &model->ended.table;
	if (table->count <= MODEL_LEASES_MAX || !ended_is_retained(lease_table_first(table)) ||
		table->released.count > 0 || agreement_has_absent(&model->agreement))
		return 0;
	return ended_oldest(&table->freeing, UINT64_MAX, ret_ips,
		internal_min(max, table->count - MODEL_LEASES_MAX));
}

size_t model_due_ends(const struct model *model, ipaddr *ret_ips, size_t max)
{
	if (model->ended.table.count == 0)
		return 0;
	size_t count = ended_oldest(&model->ended.unwanted, UINT64_MAX, ret_ips, max);
	for (size_t i = 0; i < model->pools.span_count && count < max; i++)
		count += ended_due_in(model, &model->pools.spans[i], ret_ips + count, max - count);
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
			ended_due_in(model, span, &(ipaddr){0}, 1) > 0)
			return true;
	return false;
}

bool model_frees_reserved_soon(const struct model *model, ipaddr ip, struct model_client client)
{
	const struct lease_record *record = lease_table_find(&model->ended.table, ip);
	return ended_is_retained(record) && !internal_lease_is_of(model, record, client) &&
	       agreement_blocker(&model->agreement, record->tenure_ms) == NULL;
}

/* ---- Free addresses, which nodes may suggest for new clients. */

bool model_is_free(const struct model *model, ipaddr ip)
{
	return pool_map_is_free(&model->pools, ip);
}

ipaddr model_next_free(const struct model *model, const Pxe__Subnet *subnet, ipaddr from)
{
	const struct model_client anybody = {.who = &(Pxe__ClientInfo)PXE__CLIENT_INFO__INIT};
	const struct pool_span *span, *end = ended_spans(model, subnet, &span);
	ipaddr ip = 0;
	for (; ip == 0 && span != end; span++)
		if (from <= span->last && internal_pool_admits(model, subnet, anybody, span->pool))
			ip = pool_map_next_free(span, from);
	return ip;
}
