/* How many new machines this node could give an address from its fallback pool. */
#include "node/lease/reserve/reserve_impl.h"

#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_ended.h"

/* The blocks of a larger fallback pool take too long to examine. An address of it that the
 * configuration no longer permits then counts as free until it is returned. */
#define USAGE_EXAMINED_MAX 32768

struct usage {
	const struct reserve *reserve;
	struct reserve_ask ask; /* of a client that does not exist */
	void (*count)(void *ctx, ipaddr ip, int addresses);
	void *ctx;
	uint32_t total;
};

/* The rules are consulted only for addresses of which the state or this node has a record. */
static bool add_block(void *ctx, const Pxe__Block *block)
{
	struct usage *usage = ctx;
	const ipaddr base = msg_ip_get(block->first_ip);
	uint64_t leased, usable = model_block_usable(usage->ask.view->model, block, &leased);
	usage->total += (uint32_t)__builtin_popcountll(block->mask);
	if (block->free_at_ms != 0)
		return true;
	/* A block lies within one pool. */
	if ((usable & ~leased) != 0)
		usage->count(usage->ctx, base + (uint32_t)__builtin_ctzll(usable & ~leased),
			__builtin_popcountll(usable & ~leased));
	for (; leased != 0; leased &= leased - 1) {
		const ipaddr ip = base + (uint32_t)__builtin_ctzll(leased);
		if (reserve_rule_is_free(usage->reserve, &usage->ask, ip))
			usage->count(usage->ctx, ip, 1);
	}
	return true;
}

/* Corrects the count for an address that add_block() took to be free. */
static void take_off(struct usage *usage, ipaddr ip)
{
	const struct reserve_view *view = usage->ask.view;
	const Pxe__Block *block = reserve_rule_block(view, ip);
	uint64_t leased;
	if (block == NULL)
		return;
	uint64_t usable = model_block_usable(view->model, block, &leased);
	if (((usable & ~leased) >> (ip % MODEL_BLOCK_IPS) & 1) != 0 &&
		!reserve_rule_is_free(usage->reserve, &usage->ask, ip))
		usage->count(usage->ctx, ip, -1);
}

static void take_off_own(struct usage *usage)
{
	const struct reserve_view *view = usage->ask.view;
	const struct reserve_table *table = &usage->reserve->table;
	const struct reserve_entry *entry = TAILQ_FIRST(&table->entries);
	for (; entry != NULL && entry->serial != 0; entry = TAILQ_NEXT(entry, link))
		take_off(usage, entry->ip);
	for (size_t i = 0; i < table->offered_end; i++) {
		const struct reserve_offered *offered = &table->offered[i];
		if (!offered->is_used ||
			reserve_table_offered(table, offered->ip, view->boot_ms) != offered)
			continue;
		entry = reserve_table_entry(table, offered->ip);
		if (entry == NULL || entry->serial == 0)
			take_off(usage, offered->ip);
	}
}

static uint32_t count_running(const struct reserve *reserve, const struct reserve_view *view)
{
	const struct reserve_entry *entry = TAILQ_FIRST(&reserve->table.entries);
	uint32_t running = 0;
	for (; entry != NULL; entry = TAILQ_NEXT(entry, link))
		running += !entry->is_removing && entry->kind == PXE__JOURNAL_KIND__JOURNAL_LEASE &&
			   view->boot_ms < reserve_rule_over_ms(reserve, view, entry);
	return running;
}

static void add_to_sum(void *ctx, ipaddr ip, int addresses)
{
	(void)ip;
	*(uint32_t *)ctx += (uint32_t)addresses;
}

void reserve_usage(const struct reserve *reserve, const struct reserve_view *view,
	uint32_t *ret_total, uint32_t *ret_free, uint32_t *ret_leased)
{
	struct usage usage = {reserve, {.view = view}, add_to_sum, ret_free, 0};
	const uint64_t held = model_reserve_held(view->model, view->self);
	*ret_free = 0;
	if (held > USAGE_EXAMINED_MAX)
		usage.total = *ret_free = (uint32_t)held;
	else
		model_each_block(view->model, view->self, add_block, &usage);
	take_off_own(&usage);
	if (ret_leased != NULL)
		*ret_leased = count_running(reserve, view);
	*ret_total = usage.total;
}

void reserve_count_free(const struct reserve *reserve, const struct reserve_view *view,
	void (*count)(void *ctx, ipaddr ip, int addresses), void *ctx)
{
	struct usage usage = {reserve, {.view = view}, count, ctx, 0};
	model_each_block(view->model, view->self, add_block, &usage);
	take_off_own(&usage);
}

void reserve_count_returned(const struct reserve *reserve, const struct reserve_view *view,
	void (*count)(void *ctx, ipaddr ip), void *ctx)
{
	const struct reserve_entry *entry = TAILQ_FIRST(&reserve->table.entries);
	for (; entry != NULL && entry->serial != 0; entry = TAILQ_NEXT(entry, link))
		if (entry->kind == PXE__JOURNAL_KIND__JOURNAL_RETURNED &&
			reserve_rule_block(view, entry->ip) != NULL)
			count(ctx, entry->ip);
}

void reserve_count_retained(const struct reserve *reserve, const struct reserve_view *view,
	void (*count)(void *ctx, ipaddr ip), void *ctx)
{
	const struct reserve_entry *entry = TAILQ_FIRST(&reserve->table.entries);
	struct lease lease;
	for (; entry != NULL; entry = TAILQ_NEXT(entry, link))
		if (entry->serial == 0 &&
			model_retained_lease_of_ip(view->model, entry->ip, &lease))
			count(ctx, entry->ip);
}
