#include "store/model/lease/apply_choose.h"

#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/lookup/waiting_hosts.h"
#include "store/model/state/levels.h"
#include "store/model/state_level.h"
#include <string.h>

/* Remove what is free for others anyway, first come first, until an address of the asker's pools is
 * free. */
static bool choose_reclaim(struct apply *a, const struct lease_asker *asker)
{
	struct lease_record *record;
	while ((record = apply_ended_next(a->model, a->now_ms)) != NULL) {
		ipaddr ip = record->ip;
		apply_ended_retire(a, record);
		if (ip >= asker->first && ip <= asker->last &&
			pool_map_is_free(&a->model->pools, ip))
			return true;
	}
	return false;
}

struct choose_guarded {
	const struct model *model;
	const struct lease_asker *asker;
};

static bool choose_guard_admits(void *ctx, const Pxe__Pool *pool)
{
	const struct choose_guarded *guarded = ctx;
	return internal_pool_admits(
		guarded->model, guarded->asker->subnet, guarded->asker->client, pool);
}

static bool choose_guard_skips(void *ctx, ipaddr ip)
{
	const struct choose_guarded *guarded = ctx;
	return model_is_relay_address(guarded->asker->client.who, ip);
}

/* A flood of strangers must leave something for declared machines. Looked at when the pools are
 * nearly full only. */
static bool choose_for_known_only(const struct apply *a, const struct lease_asker *asker)
{
	const Pxe__Settings *settings = model_settings(a->model);
	uint32_t percent = settings != NULL ? settings->known_percent : 0;
	uint64_t size = 0, free = 0;
	size_t begin, end = pool_map_spans_in(&a->model->pools, asker->first, asker->last, &begin);
	if (asker->client.host != NULL || a->model->shelf[RECORD_HOST].count == 0)
		return false;
	for (size_t i = begin; i < end; i++) {
		const struct pool_span *span = &a->model->pools.spans[i];
		size += (uint64_t)(span->last - span->first) + 1;
		free += pool_span_free_count(span);
		/* These leases end as soon as a host needs an address. */
		if (state_level_is(a->model, STATE_LEVEL_RESIDENTS))
			free += span->ended.residents.count + span->ended.count[ENDED_QUEUE_ENDING];
	}
	uint64_t most = size * (percent != 0 ? percent : DEFAULT_KNOWN_PERCENT) / 100;
	uint64_t in_pools, held;
	if (free > most || free == 0) /* none is left to keep; what has run out may be taken anew */
		return false;
	/* What nodes hold in reserve they give back before the pools are full. */
	model_reserve_usage(a->model, asker->subnet, 0, &in_pools, &held);
	free += held;
	return free <= most && waiting_hosts_reach(a->model, asker->subnet, free);
}

static bool choose_is_available(const struct apply *a, const struct lease_asker *asker, ipaddr ip)
{
	return lease_asker_right_to(a, asker, ip) == LEASE_RIGHT_POOL &&
	       !lease_asker_is_kept(a, asker, ip) &&
	       !lease_asker_is_taken(a, asker, internal_lease_at(a->model, ip));
}

/* No other client can have it, so it is safe after a recovery, too. 0: all are unusable. */
static ipaddr choose_derived(const struct apply *a, const struct lease_asker *asker, ipaddr wanted)
{
	ProtobufCBinaryData client = asker->client.who->client;
	if (choose_is_available(a, asker, wanted))
		return wanted;
	for (unsigned number = 0; number < DERIVED_IP_NUMBERS; number++) {
		ipaddr ip = derived_ip(asker->first, client.data, client.len, number);
		if (choose_is_available(a, asker, ip))
			return ip;
	}
	return 0;
}

/* Returns an address that choose_reclaim() would free for the client, or 0. */
static ipaddr choose_reclaimable(const struct apply *a, const struct lease_asker *asker)
{
	for (size_t i = 0; i < a->model->leases.count; i++) {
		const struct lease_record *record = lease_table_at(&a->model->leases, i);
		if (internal_lease_has_ended(a->model, record, a->now_ms) &&
			choose_is_available(a, asker, record->ip))
			return record->ip;
	}
	return 0;
}

/* Returns the remembered address that has been free the longest, or 0. */
static ipaddr choose_oldest(
	const struct apply *a, const struct lease_asker *asker, const struct pool_guard *guard)
{
	const struct pool_map *pools = &a->model->pools;
	struct heap_walk walk = {0};
	const struct heap_node *node;
	size_t begin, end = pool_map_spans_in(pools, asker->first, asker->last, &begin);
	for (size_t i = begin; i < end; i++)
		if (pools->spans[i].ended.remembered.count > 0 &&
			guard->admits(guard->ctx, pools->spans[i].pool))
			heap_walk_add(&walk, &pools->spans[i].ended.remembered);
	while ((node = heap_walk_next(&walk)) != NULL && guard->skips(guard->ctx, node->ip))
		;
	heap_walk_fini(&walk);
	return node != NULL ? node->ip : 0;
}

/* An address from the pools; 0: none. Another client's previous address is the last choice. */
static ipaddr choose_dynamic(struct apply *a, const struct lease_asker *asker, ipaddr wanted)
{
	if (lease_is_unknown_time(a) || choose_for_known_only(a, asker))
		return 0;
	if (!choose_is_available(a, asker, wanted))
		wanted = 0;
	else if (lease_table_find(&a->model->ended.table, wanted) == NULL)
		return wanted;
	struct choose_guarded guarded = {a->model, asker};
	struct pool_guard guard = {&guarded, choose_guard_admits, choose_guard_skips};
	uint64_t hash =
		hash_mixed(asker->client.who->client.data, asker->client.who->client.len, 0);
	ipaddr ip;
	do {
		ip = pool_map_pick(&a->model->pools, asker->first, asker->last, hash, &guard);
		if (ip == 0)
			ip = wanted != 0 ? wanted : choose_oldest(a, asker, &guard);
	} while (ip == 0 && !a->is_preview && choose_reclaim(a, asker));
	return ip == 0 && a->is_preview ? choose_reclaimable(a, asker) : ip;
}

static bool choose_may_recall(const struct apply *a, const struct lease_asker *asker, ipaddr ip)
{
	const Pxe__Block *block = asker->recalls ? model_block_of(a->model, ip) : NULL;
	return block != NULL && block->free_at_ms == 0 &&
	       lease_asker_right_to(a, asker, ip) == LEASE_RIGHT_POOL &&
	       !model_is_relay_address(asker->client.who, ip) && !model_is_on_hold(a->model, ip);
}

/* The address of the asker's ended lease in this subnet, if it may have that again; 0: none. */
static ipaddr choose_previous(const struct apply *a, const struct lease_asker *asker)
{
	const struct lease_record *previous = lease_asker_previous(a, asker);
	if (previous == NULL)
		return 0;
	return choose_is_available(a, asker, previous->ip) ||
			       choose_may_recall(a, asker, previous->ip)
		       ? previous->ip
		       : 0;
}

/* The asker's reserved address, if it can have it now; 0: none or taken (said in the detail). */
static ipaddr choose_reserved(struct apply *a, const struct lease_asker *asker)
{
	ipaddr ip = model_reserved_ip(a->model, asker->subnet, asker->client);
	struct lease_record *record = ip == 0 ? NULL : internal_lease_at(a->model, ip);
	if (ip != 0 && lease_asker_is_kept(a, asker, ip)) {
		internal_refuse(a, OK,
			"reserved address %s of host %s is %s: "
			"the host gets a pool address until then",
			TEXT_IP(ip), asker->client.host->name,
			model_block_of(a->model, ip) != NULL
				? "in a node's fallback pool until the node returns it"
				: "blocked until all nodes know that its reservation "
				  "changed");
		return 0;
	}
	if (!lease_asker_is_taken(a, asker, record))
		return ip;
	internal_refuse(a, OK,
		"reserved address %s of host %s is %s for another %s: "
		"the host gets a pool address until then",
		TEXT_IP(ip), asker->client.host->name,
		record->state == PXE__LEASE_STATE__LEASE_DECLINED ? "in quarantine"
								  : "leased to another client",
		TEXT_DURATION_SHORT(internal_lease_left_ms(record, a->now_ms)));
	return 0;
}

/* What the client has in this subnet and may keep; *still_mine: a lease that only runs out. */
static ipaddr choose_own(struct apply *a, const struct lease_asker *asker, ipaddr *still_mine)
{
	const struct lease_record *own = lease_asker_own(a, asker);
	if (own == NULL || lease_asker_is_kept(a, asker, own->ip))
		return 0;
	if (lease_is_live(a, own, OFFERED) ||
		lease_asker_right_to(a, asker, own->ip) >= LEASE_RIGHT_POOL)
		return own->ip;
	if (lease_is_live(a, own, BOUND))
		*still_mine = own->ip;
	return 0;
}

/* The asker has a lease in this subnet that runs. */
static bool choose_runs(const struct apply *a, const struct lease_asker *asker)
{
	const struct lease_record *own = lease_asker_own(a, asker);
	return own != NULL && lease_is_live(a, own, BOUND);
}

/* Of the link's subnets, those where the asker has a lease that runs come first [P6]. */
static void choose_running_first(const struct apply *a, const struct lease_asker *asker,
	const Pxe__Subnet *subnets[], size_t count)
{
	struct lease_asker at = *asker;
	size_t running = 0;
	if (count < 2)
		return;
	for (size_t i = 0; i < count; i++) {
		const Pxe__Subnet *subnet = subnets[i];
		lease_asker_look_at(&at, subnet);
		if (!choose_runs(a, &at))
			continue;
		memmove(&subnets[running + 1], &subnets[running], (i - running) * sizeof *subnets);
		subnets[running++] = subnet;
	}
}

/* Unless `uses_pools`, it changes nothing, and returns 0 where a pool would be next. */
static ipaddr choose(struct apply *a, struct lease_asker *asker, ipaddr wanted, bool uses_pools)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(a->model, asker->client.link, subnets);
	ipaddr ip = 0, still_mine = 0;
	size_t still_at = 0; /* the subnet that the lease names: its address may be in none now */
	for (size_t i = 0; ip == 0 && i < count; i++) {
		lease_asker_look_at(asker, subnets[i]);
		ip = choose_reserved(a, asker);
	}
	if (ip == 0)
		choose_running_first(a, asker, subnets, count);
	for (size_t i = 0; ip == 0 && i < count; i++) {
		ipaddr before = still_mine;
		lease_asker_look_at(asker, subnets[i]);
		ip = choose_own(a, asker, &still_mine);
		still_at = still_mine != before ? i : still_at;
	}
	for (size_t i = 0; ip == 0 && i < count; i++) {
		lease_asker_look_at(asker, subnets[i]);
		ip = choose_previous(a, asker);
	}
	for (size_t i = 0; ip == 0 && i < count; i++) {
		lease_asker_look_at(asker, subnets[i]);
		if (!model_subnet_assigns(subnets[i], asker->client.who))
			continue;
		if (model_subnet_derives(a->model, subnets[i]))
			ip = choose_derived(a, asker, wanted);
		else if (uses_pools)
			ip = choose_dynamic(a, asker, wanted);
		else
			return 0;
	}
	if (ip == 0 && still_mine != 0) {
		lease_asker_look_at(asker, subnets[still_at]);
		return still_mine;
	}
	if (ip == 0)
		lease_asker_look_at(asker, asker->client.link);
	return ip;
}

ipaddr apply_choose(struct apply *a, struct lease_asker *asker, ipaddr wanted)
{
	return choose(a, asker, wanted, true);
}

ipaddr model_address_without_offer(
	const struct model *model, struct model_client client, uint64_t now_ms)
{
	struct model_result unused;
	struct lease_asker asker;
	struct apply a = {.model = (struct model *)(uintptr_t)model, /* only read */
		.result = &unused,
		.now_ms = internal_max(now_ms, model->stamp_ms)};
	if (lease_asker_init(&a, client, &asker) != OK)
		return 0;
	ipaddr ip = choose(&a, &asker, 0, false);
	if (ip == 0 || lease_asker_right_to(&a, &asker, ip) == LEASE_RIGHT_RESERVED ||
		model_is_derived_for(model, asker.subnet, client.who, ip))
		return ip;
	const struct lease_record *own = lease_table_find(&model->leases, ip);
	return own != NULL && lease_is_live(&a, own, BOUND) ? ip : 0;
}

ipaddr apply_choose_reserved(struct apply *a, const struct lease_asker *asker)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(a->model, asker->client.link, subnets);
	struct lease_asker at = *asker;
	for (size_t i = 0; i < count; i++) {
		lease_asker_look_at(&at, subnets[i]);
		ipaddr ip = model_reserved_ip(a->model, subnets[i], asker->client);
		if (ip != 0 && !lease_asker_is_kept(a, &at, ip) &&
			!lease_asker_is_taken(a, &at, internal_lease_at(a->model, ip)))
			return ip;
	}
	return 0;
}

Pxe__Verdict apply_choose_none(struct apply *a, const struct lease_asker *asker)
{
	size_t begin, size = 0, retained = 0;
	size_t end = pool_map_spans_in(&a->model->pools, asker->first, asker->last, &begin);
	for (size_t i = begin; i < end; i++) {
		const struct ended_pool *ended = &a->model->pools.spans[i].ended;
		size += pool_span_size(&a->model->pools.spans[i]);
		for (enum ended_queue queue = ENDED_QUEUE_VISITORS; queue < ENDED_QUEUES; queue++)
			retained += ended->count[queue];
	}
	const char *name = asker->subnet->name;
	uint64_t in_pools, held;
	if (model_subnet_derives(a->model, asker->subnet))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL, CODE_ONLY(pool_full),
			"all derived addresses of this client in subnet %s are in quarantine or in "
			"use: look for a device that answers for every address",
			name);
	if (size == 0)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL,
			CODE_ONLY(pool_missing),
			"subnet %s has no pool, and the machine has no reservation: "
			"run pxectl pool add",
			name);
	if (lease_is_unknown_time(a))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL,
			CODE_ONLY(leases_unknown),
			"leases granted before the recovery may be active for another %s: "
			"until then, new clients get addresses only from this node's fallback pool",
			TEXT_DURATION_SHORT(a->model->unknown_until_ms - a->now_ms));
	if (choose_for_known_only(a, asker))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL, CODE_ONLY(pool_full),
			"the remaining pool addresses of subnet %s are kept for declared hosts: "
			"run pxectl host add, or add a pool",
			name);
	if (retained > 0)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL, CODE_ONLY(pool_full),
			"subnet %s has no free address, and those of %zu expired leases are blocked "
			"until every server has confirmed their end: see pxectl status",
			name, retained);
	model_reserve_usage(a->model, asker->subnet, 0, &in_pools, &held);
	if (held > 0)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL, CODE_ONLY(pool_full),
			"none of the %zu pool addresses of subnet %s is free, "
			"except %llu in fallback pools: add a pool or shorten its lease time",
			size, name, (unsigned long long)held);
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_POOL_FULL, CODE_ONLY(pool_full),
		"none of the %zu pool addresses of subnet %s is free: "
		"add a pool or shorten its lease time",
		size, name);
}
