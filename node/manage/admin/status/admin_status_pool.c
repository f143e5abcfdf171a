/* The pools of a status: how many addresses are in use, and how many new machines each can take. */
#include "node/manage/admin/status/admin_status_impl.h"

#include "proto/base/mem.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/state/agreement.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define POOL_LOW_PART 4 /* a pool that has less than this part left may run out */

const struct dhcp_service *admin_status_dhcp(const struct status *status)
{
	const struct admin_config *config = &status->admin->config;

	return config->dhcp != NULL ? config->dhcp(config->ctx) : NULL;
}

/* A sample, because a status must not visit every lease. */
static bool is_mostly_quarantined(const struct status *status, const struct model_pool_use *use)
{
	const unsigned samples = 16;
	ipaddr first = msg_ip_get(use->pool->first_ip), last = msg_ip_get(use->pool->last_ip);
	unsigned found = 0;
	struct lease lease;

	for (unsigned i = 0; use->used * 2 > use->size && i < samples; i++)
		found += model_lease_of_ip(admin_model(status->admin),
				 first + (last - first) * i / (samples - 1), &lease) &&
			 lease_state_at(&lease, status->message.cluster_ms) ==
				 PXE__LEASE_STATE__LEASE_DECLINED;
	return found > samples / 2;
}

static int compare_pool(const void *name, const void *pool)
{
	return strcmp(name, ((const Pxe__PoolStatus *)pool)->name);
}

/* NULL if no pool of the status has the address. The pools are in the order of their names. */
static Pxe__PoolStatus *find_pool(struct status *status, ipaddr ip)
{
	const Pxe__Pool *pool = model_pool_of(admin_model(status->admin), ip);

	return pool != NULL ? bsearch(pool->name, status->pools, status->message.n_pools,
				      sizeof *status->pools, compare_pool)
			    : NULL;
}

static void add_available(void *ctx, ipaddr ip, int addresses)
{
	Pxe__PoolStatus *pool = find_pool(ctx, ip);

	if (pool != NULL)
		pool->available += (uint64_t)(int64_t)addresses;
}

static Pxe__PoolStatus *pool_of_block(struct status *status, const Pxe__Block *block)
{
	return find_pool(
		status, msg_ip_get(block->first_ip) + (uint32_t)__builtin_ctzll(block->mask));
}

/* A running node returns its fallback addresses when the pool needs them. */
static bool add_block_of_live_node(void *ctx, const Pxe__Block *block)
{
	struct status *status = ctx;
	const struct replica_member_view *owner = replica_view_member(&status->view, block->owner);
	Pxe__PoolStatus *pool = pool_of_block(status, block);

	if (pool != NULL && block->free_at_ms == 0 && owner != NULL && owner->live)
		pool->available += (uint64_t)__builtin_popcountll(block->mask);
	return true;
}

/* Counts all of this node's fallback addresses as used, until the free ones are known. */
static bool use_own_block(void *ctx, const Pxe__Block *block)
{
	Pxe__PoolStatus *pool = pool_of_block(ctx, block);

	if (pool != NULL) {
		const uint64_t count =
			MIN((uint64_t)__builtin_popcountll(block->mask), pool->reserve);

		pool->used += count;
		pool->reserve -= count;
	}
	return true;
}

/* An address whose return could not be committed is blocked, and no machine uses it. */
static void release_returned(void *ctx, ipaddr ip)
{
	Pxe__PoolStatus *pool = find_pool(ctx, ip);

	if (pool != NULL && pool->used > 0) {
		pool->used--;
		pool->reserve++;
	}
}

static void use_retained(void *ctx, ipaddr ip)
{
	Pxe__PoolStatus *pool = find_pool(ctx, ip);

	if (pool != NULL)
		pool->used++;
}

/* The state does not have the leases that this node has granted in isolation. */
static void count_in_isolation(struct status *status, const struct dhcp_service *dhcp)
{
	model_each_block(admin_model(status->admin), status->view.self, use_own_block, status);
	dhcp_service_count_fallback(dhcp, add_available, release_returned, use_retained, status);
	for (size_t i = 0; i < status->message.n_pools; i++) {
		Pxe__PoolStatus *pool = &status->pools[i];

		pool->available = MIN(pool->available, pool->used);
		pool->used -= pool->available;
		pool->reserve += pool->available;
	}
}

static void count_with_quorum(struct status *status, const struct model_pool_use *uses)
{
	const bool is_unknown = status->message.unknown_until_ms > status->message.cluster_ms;

	model_each_block(admin_model(status->admin), 0, add_block_of_live_node, status);
	for (size_t i = 0; !is_unknown && i < status->message.n_pools; i++) {
		Pxe__PoolStatus *pool = &status->pools[i];

		pool->available +=
			pool->size - MIN(pool->used + pool->reserve + uses[i].retained, pool->size);
	}
}

static void count_available(struct status *status, const struct model_pool_use *uses)
{
	const struct dhcp_service *dhcp = admin_status_dhcp(status);

	if (status->view.has_quorum)
		count_with_quorum(status, uses);
	else if (dhcp != NULL && !replica_is_suspended(&status->view) &&
		 !admin_is_removed(status->admin))
		count_in_isolation(status, dhcp);
	for (size_t i = 0; i < status->message.n_pools; i++) {
		Pxe__PoolStatus *pool = &status->pools[i];
		const uint64_t unused = pool->size - MIN(pool->used, pool->size);

		pool->available = MIN(pool->available, unused);
		pool->blocked = unused - pool->available;
	}
}

/* Warns of the pool with the fewest addresses left, among those that an absent server is filling up. */
static void warn_of_retained(struct status *status, const struct model_pool_use *uses)
{
	const struct model *model = admin_model(status->admin);
	const struct agreement_member *absent = agreement_blocker(model_agreement(model), 0);
	const Pxe__Member *member = absent != NULL ? model_member(model, absent->id) : NULL;
	const Pxe__PoolStatus *worst = NULL;

	for (size_t i = 0; member != NULL && !member->forced && i < status->message.n_pools; i++) {
		const Pxe__PoolStatus *pool = &status->pools[i];

		if (uses[i].retained > 0 && pool->available * POOL_LOW_PART < pool->size &&
			(worst == NULL || pool->available < worst->available))
			worst = pool;
	}
	if (worst != NULL)
		admin_status_warn(status,
			ABOUT("pool", worst->name, CODE(pool_blocked, member->name, member->name)),
			"pool %s has room for %llu more machines; %llu addresses of expired leases stay "
			"blocked while %s is down",
			worst->name, (unsigned long long)worst->available,
			(unsigned long long)uses[worst - status->pools].retained, member->name);
}

void admin_status_add_pools(struct status *status)
{
	struct model_pool_use *uses = mem_alloc(MODEL_POOLS_MAX * sizeof *uses);
	size_t count = model_pool_uses(
		admin_model(status->admin), status->message.cluster_ms, uses, MODEL_POOLS_MAX);

	for (size_t i = 0; i < count; i++) {
		Pxe__PoolStatus *shown = &status->pools[i];
		pxe__pool_status__init(shown);
		shown->name = uses[i].pool->name;
		shown->subnet = uses[i].pool->subnet;
		shown->size = uses[i].size;
		shown->used = uses[i].used;
		shown->reserve = uses[i].reserve;
		const struct model_outage outage =
			model_outage_of(admin_model(status->admin), uses[i].pool);
		shown->outage_room = outage.room;
		shown->outage_need = outage.need;
		shown->mostly_quarantined = is_mostly_quarantined(status, &uses[i]);
		status->pool_list[i] = shown;
	}
	status->message.n_pools = count;
	count_available(status, uses);
	if (status->view.has_quorum)
		warn_of_retained(status, uses);
	free(uses);
}
