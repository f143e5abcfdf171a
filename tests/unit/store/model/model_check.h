/* tests/unit/store/model/model_check.h: checks that the indexes of a model agree with its records. */
#ifndef TESTS_UNIT_MODEL_CHECK_H
#define TESTS_UNIT_MODEL_CHECK_H

#include "store/model/lookup/lookup_next.h"
#include "store/model/state/internal.h"
#include "tests/unit/store/model/model_kit.h"

static bool is_usable(const struct model *model, const Pxe__Block *block, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet(model, block->subnet);
	const struct pool_span *span = pool_map_span_of(&model->pools, ip);
	return subnet != NULL && span != NULL && strcmp(span->pool->subnet, subnet->name) == 0 &&
	       !internal_pool_excludes(span->pool, ip) &&
	       !internal_never_leased(model, subnet, ip) && model_host_of_ip(model, ip) == NULL;
}

static bool check_block(void *ctx, const Pxe__Block *block)
{
	uint64_t leased, usable = model_block_usable(ctx, block, &leased);
	assert_true(block->free_at_ms != 0 || model_member(ctx, block->owner) != NULL);
	for (unsigned i = 0; i < MODEL_BLOCK_IPS; i++)
		assert_true((usable >> i & 1) ==
			    ((block->mask >> i & 1) != 0 &&
				    is_usable(ctx, block, msg_ip_get(block->first_ip) + i)));
	return kit_check_block(ctx, block);
}

static bool check_host(void *ctx, const void *object)
{
	const struct model *model = ctx;
	const Pxe__Host *host = object;
	assert_true(host->n_mac + host->n_client_id + host->n_circuit_id + host->uuid.len > 0);
	for (size_t i = 0; i < host->n_mac; i++)
		assert_ptr_equal(
			model_host_of_mac(model, host->mac[i].data, host->mac[i].len), host);
	if (host->ip.len > 0)
		assert_ptr_equal(model_host_of_ip(model, msg_ip_get(host->ip)), host);
	for (size_t i = 0; i < host->n_more_ip; i++)
		assert_ptr_equal(model_host_of_ip(model, msg_ip_get(host->more_ip[i])), host);
	return true;
}

static bool check_pool(void *ctx, const void *object)
{
	const Pxe__Pool *pool = object;
	const Pxe__Subnet *subnet = model_subnet(ctx, pool->subnet);
	assert_non_null(subnet);
	assert_ptr_equal(model_subnet_of(ctx, msg_ip_get(pool->first_ip)), subnet);
	assert_ptr_equal(model_subnet_of(ctx, msg_ip_get(pool->last_ip)), subnet);
	return true;
}

static void assert_same_tally(const struct tally *kept, struct tally *counted)
{
	const struct tally_entry *entry;
	assert_int_equal(kept->entries.count, counted->entries.count);
	for (size_t cursor = 0; (entry = tally_next(counted, &cursor)) != NULL;) {
		const struct tally_entry *own = tally_find(kept, entry->key, entry->key_bytes);
		assert_non_null(own);
		assert_int_equal(own->count, entry->count);
	}
	tally_fini(counted);
}

/* The checks of removals trust these counts instead of searching the records. */
static void check_census(const struct model *model)
{
	struct tally profiles = {0}, groups = {0}, boots = {0}, subnets = {0};
	const Pxe__Host *host;
	const Pxe__Once *once;
	for (size_t i = 0; (host = internal_at(model, RECORD_HOST, i)) != NULL; i++) {
		tally_note(&profiles, host->profile, true);
		for (size_t k = 0; k < host->n_profiles; k++)
			tally_note(&profiles, host->profiles[k]->profile, true);
		for (size_t k = 0; k < host->n_groups; k++)
			tally_note(&groups, host->groups[k], true);
		for (size_t k = 0; k < host->n_groups; k++) {
			const Pxe__Host *before =
				i > 0 ? internal_at(model, RECORD_HOST, i - 1) : NULL;
			assert_ptr_equal(model_group_host_after(model, host->groups[k],
						 before != NULL ? before->name : ""),
				host);
		}
		assert_true(model_has_host_label(model, host->name));
		const ipaddr ip = msg_ip_get(host->ip);
		const Pxe__Subnet *subnet = ip != 0 ? model_subnet_of(model, ip) : NULL;
		assert_true(subnet == NULL || internal_has_reservation(model, subnet, ip, ip));
	}
	for (size_t i = 0; (once = internal_at(model, RECORD_ONCE, i)) != NULL; i++)
		if (once_is_open(once))
			tally_note(&boots, once->profile, true);
	for (size_t i = 0; i < model->leases.count; i++) {
		const struct lease_record *lease = lease_table_at(&model->leases, i);
		const struct tally_entry *entry = tally_find(
			&model->leases.subnets, lease_record_subnet(lease), lease->subnet_bytes);
		tally_note(&subnets, lease_record_subnet(lease), true);
		assert_true(
			entry != NULL && entry->lowest <= lease->ip && lease->ip <= entry->highest);
		const ipaddr lowest =
			model_ip_of_mac(model, lease_record_mac(lease), lease->mac_bytes);
		assert_true(lease->mac_bytes == 0 || (lowest != 0 && lowest <= lease->ip));
	}
	assert_same_tally(&model->census.host_profiles, &profiles);
	assert_int_equal(model->census.group_members.count, groups.entries.count);
	assert_same_tally(&model->census.host_groups, &groups);
	assert_same_tally(&model->census.open_profiles, &boots);
	assert_same_tally(&model->leases.subnets, &subnets);
}

/* What belongs to one object only is found by it, and pools are where they say. */
static void check_configuration(struct model *model)
{
	model_each(model, PXE__OBJECT_KIND__OBJECT_HOST, check_host, model);
	model_each(model, PXE__OBJECT_KIND__OBJECT_POOL, check_pool, model);
	check_census(model);
}

struct holding {
	ipaddr first, last;
	uint64_t ips, owned; /* in blocks; of these, not of members that were removed */
};

static bool add_block(void *ctx, const Pxe__Block *block)
{
	struct holding *holding = ctx;
	ipaddr ip = msg_ip_get(block->first_ip);
	for (unsigned i = 0; i < MODEL_BLOCK_IPS; i++) {
		bool is_in = (block->mask >> i & 1) != 0 && ip + i >= holding->first &&
			     ip + i <= holding->last;
		holding->ips += is_in;
		holding->owned += is_in && block->free_at_ms == 0;
	}
	return true;
}

static bool check_held(void *ctx, const void *object)
{
	const struct model *model = ctx;
	const char *name = ((const Pxe__Subnet *)object)->name;
	size_t count, found_count = 0;
	const Pxe__Block *const *blocks = model_blocks_of_subnet(model, name, &count), *block;
	for (size_t i = 0; (block = internal_at(model, RECORD_BLOCK, i)) != NULL; i++)
		if (strcmp(block->subnet, name) == 0)
			assert_true(found_count < count && blocks[found_count++] == block);
	assert_int_equal(found_count, count);
	uint64_t free_count, held;
	for (uint64_t owner = 0; owner < 8; owner++) {
		struct holding found = {.ips = 0}, all = {.last = ~(ipaddr)0};
		internal_subnet_range(object, &found.first, &found.last);
		model_each_block(model, owner, add_block, &found);
		model_reserve_usage(model, object, owner, &free_count, &held);
		assert_int_equal(held, found.owned);
		model_each_block(model, owner, add_block, &all);
		assert_int_equal(model_reserve_held(model, owner), all.owned);
	}
	return true;
}

/* What is counted of the reserves is what one finds block by block. */
static void check_reserves(struct model *model)
{
	struct model_pool_use uses[64];
	size_t count = model_pool_uses(model, model_stamp_ms(model), uses, 64);
	for (size_t i = 0; i < count; i++) {
		struct holding found = {.first = msg_ip_get(uses[i].pool->first_ip),
			.last = msg_ip_get(uses[i].pool->last_ip)};
		model_each_block(model, 0, add_block, &found);
		assert_int_equal(uses[i].reserve, found.ips);
	}
	model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, check_held, model);
}

#endif
