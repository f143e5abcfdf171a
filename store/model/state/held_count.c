#include "store/model/state/held_count.h"

#include "proto/base/array.h"
#include "store/model/state/internal.h"
#include <assert.h>

static struct held_share *held_share_of(struct held_count *held, uint64_t owner)
{
	for (size_t i = 0; i < held->count; i++)
		if (held->share[i].owner == owner)
			return &held->share[i];
	ARRAY_PUSH(held->share, held->count, (struct held_share){.owner = owner});
	return &held->share[held->count - 1];
}

static uint64_t held_bits(const Pxe__Block *block, ipaddr first, ipaddr last)
{
	uint64_t bits = block->mask & model_window_bits(msg_ip_get(block->first_ip), first, last);
	return (uint64_t)__builtin_popcountll(bits);
}

/* Addresses come to a member, or go. */
static void held_note(struct held_count *held, const Pxe__Block *block, uint64_t ips, bool come)
{
	if (ips == 0 || block->free_at_ms != 0)
		return;
	struct held_share *share = held_share_of(held, block->owner);
	assert(come || share->ips >= ips);
	share->ips = come ? share->ips + ips : share->ips - ips;
}

static void held_note_subnet(void *into, const Pxe__Block *block, bool comes)
{
	struct pool_subnet *subnet = into;
	held_note(&subnet->held, block, held_bits(block, subnet->first, subnet->last), comes);
}

static void held_note_span(void *into, const Pxe__Block *block, bool comes)
{
	struct pool_span *span = into;
	uint64_t ips = held_bits(block, span->first, span->last);
	span->in_blocks = comes ? span->in_blocks + ips : span->in_blocks - ips;
}

static void held_note_all(struct model *model, const Pxe__Block *block, bool comes)
{
	ipaddr first = msg_ip_get(block->first_ip), last = first + (MODEL_BLOCK_IPS - 1);
	struct pool_map *pools = &model->pools;
	held_note(&model->reserves.held, block, held_bits(block, first, last), comes);
	for (size_t i = pool_map_subnet_from(pools, first);
		i < pools->subnet_count && pools->subnets[i].first <= last; i++)
		held_note_subnet(&pools->subnets[i], block, comes);
	for (size_t i = pool_map_span_from(pools, first);
		i < pools->span_count && pools->spans[i].first <= last; i++)
		held_note_span(&pools->spans[i], block, comes);
}

void held_count_on_block(struct model *model, const Pxe__Block *old, const Pxe__Block *now)
{
	if (old != NULL)
		held_note_all(model, old, false);
	if (now != NULL)
		held_note_all(model, now, true);
}

/* All blocks of the range, and maybe others: by window, or all that there are if these are fewer. */
static void held_fill(const struct model *model, ipaddr first, ipaddr last,
	void (*note)(void *into, const Pxe__Block *block, bool comes), void *into)
{
	const struct shelf *blocks = &model->shelf[RECORD_BLOCK];
	ipaddr window = first / MODEL_BLOCK_IPS, windows = last / MODEL_BLOCK_IPS - window + 1;
	const Pxe__Block *block;
	if (windows > blocks->count) {
		for (size_t i = 0; i < blocks->count; i++)
			note(into, (const Pxe__Block *)blocks->records[i]->message, true);
		return;
	}
	for (; windows > 0; windows--, window++)
		for (size_t cursor = 0; (block = reserve_map_next_block(
						 &model->reserves, window, &cursor)) != NULL;)
			note(into, block, true);
}

void held_count_fill_subnet(const struct model *model, struct pool_subnet *subnet)
{
	held_fill(model, subnet->first, subnet->last, held_note_subnet, subnet);
}

void held_count_fill_span(const struct model *model, struct pool_span *span)
{
	held_fill(model, span->first, span->last, held_note_span, span);
}

uint64_t held_count_of(const struct held_count *held, uint64_t owner)
{
	uint64_t ips = 0;
	for (size_t i = 0; i < held->count; i++)
		if (owner == 0 || held->share[i].owner == owner)
			ips += held->share[i].ips;
	return ips;
}
