/* store/model/lease/apply_reserve.c: blocks of free addresses that only their owner leases [R1]. Pure.
 *
 *   free --give--> in a block --merge--> leased
 *     ^                |
 *     '---- return ----'---- owner removed by force, and its leases are over [R7] ---> free
 *
 * When the previous client of such an address comes back, the address is recalled, and its owner returns it.
 *
 * No lease but a remembered one stands for an address that is in a block, and no address is in two. A bit of a
 * block is cleared only by its owner's own word, or when the owner can have no lease running any
 * more; so whatever old state another node acts on, it never leases the address, and the owner's
 * own old state is made good by its journal [R2].
 */
#include "proto/base/array.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/usage.h"
#include "store/model/state_level.h"
#include "store/model/update/mutate.h"

#define RESERVE_GIVE_MAX  1024 /* addresses of one command */
#define RESERVE_PARTS_MAX 1024 /* of one return */

void apply_reserve_clear(struct apply *a, const Pxe__Block *block, uint64_t mask)
{
	if ((block->mask & ~mask) == 0) {
		mutate_remove_same(a, RECORD_BLOCK, &block->base);
		return;
	}
	Pxe__Block *copy = msg_copy(&block->base);
	copy->mask &= ~mask;
	copy->recalled &= ~mask;
	mutate_put(a, RECORD_BLOCK, &copy->base);
}

/* ---- give ---- */

struct reserve_gift {
	uint64_t owner;
	const char *subnet;
	uint32_t left; /* addresses still to be given */
};

static unsigned reserve_count(uint64_t mask)
{
	return (unsigned)__builtin_popcountll(mask);
}

/* The highest addresses of a window, at most `max`. */
static uint64_t reserve_highest(uint64_t mask, uint32_t max)
{
	for (unsigned excess = reserve_count(mask); excess > max; excess--)
		mask &= mask - 1;
	return mask;
}

static void reserve_give_window(
	struct apply *a, struct reserve_gift *gift, ipaddr first_ip, uint64_t mask)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Block block = PXE__BLOCK__INIT;
	block.serial = ++a->model->serial;
	block.owner = gift->owner;
	block.first_ip = msg_ip_field(first_ip, ip_bytes);
	block.mask = mask;
	block.subnet = (char *)(uintptr_t)gift->subnet;
	mutate_put(a, RECORD_BLOCK, msg_copy(&block.base));
	gift->left -= reserve_count(mask);
}

/* From the top of a span downward: whole windows only, or whatever is free. */
static void reserve_give_span(
	struct apply *a, struct reserve_gift *gift, const struct pool_span *span, bool whole)
{
	ipaddr lowest = span->first / MODEL_BLOCK_IPS;
	for (ipaddr window = span->last / MODEL_BLOCK_IPS + 1; window > lowest; window--) {
		ipaddr first_ip = (window - 1) * MODEL_BLOCK_IPS;
		if (gift->left == 0 || (whole && gift->left < MODEL_BLOCK_IPS))
			return;
		uint64_t mask = pool_map_window(span, first_ip, POOL_FREE);
		if (mask != 0 && (!whole || mask == UINT64_MAX))
			reserve_give_window(a, gift, first_ip, reserve_highest(mask, gift->left));
	}
}

/* Gives the addresses that have been free the longest. A block lies within one pool. */
static void reserve_give_remembered(
	struct apply *a, struct reserve_gift *gift, const Pxe__Subnet *subnet, uint32_t max)
{
	ipaddr ips[RESERVE_GIVE_MAX];
	const size_t count =
		model_oldest_remembered(a->model, subnet, &(struct model_age){0}, ips, max);
	ARRAY_SORT(ips, count, ip_compare);
	for (size_t i = 0; i < count;) {
		const ipaddr first_ip = ips[i] - ips[i] % MODEL_BLOCK_IPS;
		const ipaddr last_ip = pool_map_span_of(&a->model->pools, ips[i])->last;
		uint64_t mask = 0;
		for (; i < count && ips[i] - first_ip < MODEL_BLOCK_IPS && ips[i] <= last_ip; i++)
			mask |= UINT64_C(1) << (unsigned)(ips[i] - first_ip);
		reserve_give_window(a, gift, first_ip, mask);
	}
}

static void reserve_give_subnet(
	struct apply *a, struct reserve_gift *gift, const Pxe__Subnet *subnet)
{
	const struct pool_map *pools = &a->model->pools;
	ipaddr first, last;
	size_t begin;
	internal_subnet_range(subnet, &first, &last);
	size_t end = pool_map_spans_in(pools, first, last, &begin);
	for (size_t i = end; i > begin; i--)
		reserve_give_span(a, gift, &pools->spans[i - 1], true);
	for (size_t i = end; i > begin; i--)
		reserve_give_span(a, gift, &pools->spans[i - 1], false);
}

static Pxe__Verdict reserve_may_own(struct apply *a, uint64_t owner)
{
	const Pxe__Member *member = model_member(a->model, owner);
	if (member == NULL)
		return internal_refuse(a, NOT_FOUND, "there is no such node");
	if (member->role != PXE__MEMBER_ROLE__MEMBER_FULL || member->removing)
		return internal_refuse(a, CONFLICT, "%s %s: it needs no fallback pool",
			member->name, member->removing ? "is leaving" : "serves no clients");
	if (a->model->shelf[RECORD_MEMBER].count < 2)
		return internal_refuse(a, CONFLICT,
			"%s is the only node: it needs no fallback pool", member->name);
	if (a->now_ms < a->model->unknown_until_ms)
		return internal_refuse(a, CONFLICT,
			"leases granted before the recovery may still be active: "
			"no fallback addresses are assigned");
	return OK;
}

Pxe__Verdict apply_reserve_give(struct apply *a, const Pxe__ReserveGive *give)
{
	if (give->count == 0)
		return internal_refuse(a, INVALID, "0 addresses: give 1 to %d", RESERVE_GIVE_MAX);
	Pxe__Verdict verdict = reserve_may_own(a, give->owner);
	if (verdict != OK)
		return verdict;
	const Pxe__Subnet *subnet = model_subnet(a->model, give->subnet);
	if (subnet == NULL)
		return internal_refuse(a, PXE__VERDICT__VERDICT_NO_SUBNET,
			"the subnet is not configured: see pxectl subnet list");
	if (a->model->shelf[RECORD_BLOCK].count + RESERVE_GIVE_MAX > USAGE_BLOCKS_MAX)
		return internal_refuse(a, PXE__VERDICT__VERDICT_LIMIT,
			"the fallback pools have reached the limit of %d blocks", USAGE_BLOCKS_MAX);
	uint32_t count = give->count < RESERVE_GIVE_MAX ? give->count : RESERVE_GIVE_MAX;
	struct reserve_gift gift = {.owner = give->owner, .subnet = subnet->name, .left = count};
	/* Each gift leaves half of the unused addresses to new machines, so that those displace nobody. */
	const struct model_free free = model_free_of(a->model, subnet);
	if (state_level_is(a->model, STATE_LEVEL_RECALL) && count > free.unused / 2)
		reserve_give_remembered(a, &gift, subnet, count - (uint32_t)(free.unused / 2));
	reserve_give_subnet(a, &gift, subnet);
	reserve_give_remembered(a, &gift, subnet, gift.left);
	if (gift.left == count)
		return internal_refuse(a, PXE__VERDICT__VERDICT_POOL_FULL,
			"no address of subnet %s is free", subnet->name);
	mutate_put_clock(a);
	return OK;
}

/* ---- return ---- */

/* The memory of the client becomes the newest, so the returned address is the last that another gets. */
void apply_reserve_recall(struct apply *a, const Pxe__Block *block, ipaddr ip)
{
	const uint64_t bit = UINT64_C(1) << (ip % MODEL_BLOCK_IPS);
	uint8_t ip_bytes[IP_BYTES_MAX];
	if ((block->recalled & bit) != 0)
		return;
	Pxe__Block *copy = msg_copy(&block->base);
	copy->recalled |= bit;
	mutate_put(a, RECORD_BLOCK, &copy->base);
	Pxe__Lease ended =
		lease_record_view(lease_table_find(&a->model->ended.table, ip), ip_bytes);
	ended.expires_ms = a->now_ms;
	mutate_put_lease(a, &ended);
}

Pxe__Verdict apply_reserve_return(struct apply *a, const Pxe__ReserveReturn *given)
{
	if (given->n_part == 0 || given->n_part > RESERVE_PARTS_MAX)
		return internal_refuse(a, INVALID, "%zu parts of blocks: give 1 to %d",
			given->n_part, RESERVE_PARTS_MAX);
	uint64_t returned = 0;
	for (size_t i = 0; i < given->n_part; i++) {
		const Pxe__BlockPart *part = given->part[i];
		const Pxe__Block *block = model_block(a->model, part->serial);
		if (block == NULL || block->owner != a->command->origin)
			continue;
		uint64_t mask = block->mask & part->mask;
		if (mask == 0)
			continue;
		apply_reserve_clear(a, block, mask);
		returned += reserve_count(mask);
	}
	if (returned == 0)
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE,
			"none of the addresses is in the fallback pool of this node");
	return OK;
}

/* ---- owners that were removed by force ---- */

/* The next block from this serial on that `owner` has; NULL: none. Serials only grow. */
static const Pxe__Block *reserve_next_of(
	const struct model *model, uint64_t owner, bool is_orphan, uint64_t from_serial)
{
	uint8_t key[RECORD_KEY_MAX];
	const struct shelf *blocks = &model->shelf[RECORD_BLOCK];
	size_t bytes = record_key_u64(RECORD_BLOCK, from_serial, key);
	for (size_t i = shelf_lower_bound(blocks, key, bytes); i < blocks->count; i++) {
		const Pxe__Block *block = (const Pxe__Block *)blocks->records[i]->message;
		if ((owner == 0 || block->owner == owner) && (block->free_at_ms != 0) == is_orphan)
			return block;
	}
	return NULL;
}

void apply_reserve_orphan(struct apply *a, uint64_t owner, uint64_t free_at_ms)
{
	const Pxe__Block *block;
	uint64_t serial = 0;
	while ((block = reserve_next_of(a->model, owner, false, serial)) != NULL) {
		Pxe__Block *copy = msg_copy(&block->base);
		serial = block->serial;
		copy->free_at_ms = free_at_ms;
		mutate_put(a, RECORD_BLOCK, &copy->base);
	}
}

void apply_reserve_known(struct apply *a)
{
	const Pxe__Block *block;
	uint64_t serial = 0;
	while ((block = reserve_next_of(a->model, 0, true, serial)) != NULL) {
		serial = block->serial + 1;
		/* What a member leased alone from its own may not be merged yet. */
		if (block->free_at_ms <= a->now_ms || model_member(a->model, block->owner) != NULL)
			continue;
		Pxe__Block *copy = msg_copy(&block->base);
		copy->free_at_ms = a->now_ms;
		mutate_put(a, RECORD_BLOCK, &copy->base);
	}
}

void apply_reserve_drop_all(struct apply *a)
{
	const struct shelf *blocks = &a->model->shelf[RECORD_BLOCK];
	while (blocks->count > 0)
		mutate_remove_same(a, RECORD_BLOCK, blocks->records[blocks->count - 1]->message);
}

bool apply_reserve_sweep_due(const struct model *model, uint64_t now_ms)
{
	uint64_t serial = 0;
	const Pxe__Block *block;
	while (model->reserves.orphans > 0 &&
		(block = reserve_next_of(model, 0, true, serial)) != NULL) {
		if (block->free_at_ms <= now_ms)
			return true;
		serial = block->serial + 1;
	}
	return false;
}

uint32_t apply_reserve_sweep(struct apply *a, uint32_t max)
{
	uint32_t removed = 0;
	uint64_t serial = 0;
	const Pxe__Block *block;
	while (removed < max && a->model->reserves.orphans > 0 &&
		(block = reserve_next_of(a->model, 0, true, serial)) != NULL) {
		serial = block->serial + 1;
		if (block->free_at_ms > a->now_ms)
			continue;
		mutate_remove_same(a, RECORD_BLOCK, &block->base);
		removed++;
	}
	return removed;
}
