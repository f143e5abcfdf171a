/* A pool that is filled 64 addresses at a time is as if each had been judged by itself. */
#include "tests/unit/store/model/model_kit.h"

#include "store/model/update/mutate.h"
#include "store/model/update/pool_fill.h"

#define NET   0x0a000000u /* 10.0.0.0/21 */
#define SIZE  2048u
#define SEEDS 20

static uint32_t any_ip(uint64_t *seed)
{
	return NET + (uint32_t)kit_below(seed, SIZE);
}

/* `seen` counts how often each use was met. */
static void assert_as_judged(struct model *model, size_t seen[POOL_USES + 1])
{
	for (size_t i = 0; i < model->pools.span_count; i++) {
		struct pool_span *span = &model->pools.spans[i];
		size_t count[POOL_USES + 1] = {0};
		for (uint32_t ip = ip_v4(span->first); ip <= span->last; ip++) {
			enum pool_use filled = 0;
			while (filled < POOL_USES && !pool_map_is(span, ip, filled))
				filled++;
			pool_fill_one(model, span, model_subnet(model, span->pool->subnet), ip);
			for (enum pool_use use = 0; use < POOL_USES; use++)
				assert_int_equal(pool_map_is(span, ip, use), use == filled);
			count[filled]++;
			seen[filled]++;
		}
		assert_memory_equal(count, span->count, sizeof(span->count));
		assert_int_equal(span->ended.remembered.count, count[POOL_REMEMBERED]);
	}
}

/* Of any length, at any place, with two ranges left out that may overlap. */
static void put_any_pool(struct kit *kit, uint64_t *seed)
{
	uint32_t first = any_ip(seed), room = NET + SIZE - first;
	uint32_t size =
		1 + (uint32_t)kit_below(seed, kit_below(seed, 3) == 0 ? 1 + room / 64 : room);
	uint8_t bytes[6][4];
	Pxe__AddressRange ranges[2], *exclude[] = {&ranges[0], &ranges[1]};
	Pxe__Pool pool = PXE__POOL__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	for (size_t i = 0; i < 2; i++) {
		uint32_t from = (uint32_t)kit_below(seed, size);
		msg_ip4_put(first + from, bytes[2 * i]);
		msg_ip4_put(first + from + (uint32_t)kit_below(seed, 1 + (size - from - 1) / 3),
			bytes[2 * i + 1]);
		pxe__address_range__init(&ranges[i]);
		ranges[i].first_ip = kit_bytes(bytes[2 * i], 4);
		ranges[i].last_ip = kit_bytes(bytes[2 * i + 1], 4);
	}
	msg_ip4_put(first, bytes[4]);
	msg_ip4_put(first + size - 1, bytes[5]);
	pool.name = (char *)(uintptr_t) "all";
	pool.subnet = (char *)(uintptr_t) "lab";
	pool.first_ip = kit_bytes(bytes[4], 4);
	pool.last_ip = kit_bytes(bytes[5], 4);
	pool.exclude = exclude;
	pool.n_exclude = (size_t)kit_below(seed, 3);
	put.object_case = PXE__PUT__OBJECT_POOL;
	put.pool = &pool;
	assert_int_equal(kit_put(kit, &put), V(OK));
}

/* Leases, hosts, holds of hosts that are gone, and reserves. What collides is refused. */
static void populate(struct kit *kit, uint64_t *seed)
{
	char name[16], ip[TEXT_IP4_BYTES];

	assert_int_equal(kit_join(kit, 2, PXE__MEMBER_ROLE__MEMBER_FULL), 2);
	assert_int_equal(kit_subnet(kit, "lab", "10.0.0.0", 21, "10.0.0.1"), V(OK));
	assert_int_equal(kit_pool(kit, "all", "lab", "10.0.0.0", "10.0.7.255"), V(OK));
	for (unsigned n = 301; n <= 500; n++)
		(void)kit_bind(kit, n, any_ip(seed), 0, true);
	kit_at(kit, 86400000);
	assert_int_equal(kit_sweep(kit, 1000), V(OK));
	for (unsigned n = 1; n <= 300; n++)
		(void)kit_bind(kit, n, any_ip(seed), 0, true);
	for (unsigned n = 1; n <= 40; n++) {
		snprintf(name, sizeof(name), "h%u", n);
		unsigned machine = n % 4 == 0 ? 1000 + n : n;
		if (kit_host(kit, name, machine, 0, text_ip4_format(any_ip(seed), ip)) == V(OK) &&
			n % 3 == 0)
			(void)kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, name, true);
	}
	assert_int_equal(kit_give(kit, 1, 500), V(OK));
	assert_true(kit->model->shelf[RECORD_HOLD].count > 0);
}

static void test_whatever_a_pool_or_its_subnet_becomes(void **state)
{
	size_t seen[POOL_USES + 1] = {0};
	char gateway[TEXT_IP4_BYTES];

	(void)state;
	for (uint64_t number = 1; number <= SEEDS; number++) {
		uint64_t seed = number;
		struct kit kit;
		kit_init_bare(&kit);
		populate(&kit, &seed);
		for (unsigned i = 0; i < 30; i++) {
			put_any_pool(&kit, &seed);
			assert_as_judged(kit.model, seen);
			(void)kit_subnet(&kit, "lab", "10.0.0.0", 21,
				text_ip4_format(any_ip(&seed), gateway));
			assert_as_judged(kit.model, seen);
		}
		struct model *loaded = kit_load(&kit.disk);
		assert_as_judged(loaded, seen);
		model_free(loaded);
		kit_fini(&kit);
	}
	for (size_t use = 0; use <= POOL_USES; use++)
		assert_true(seen[use] > 1000);
}

/* As while a state is loaded, or a set of changes is taken back. */
static void test_a_pool_without_its_subnet_has_its_leases_alone(void **state)
{
	size_t seen[POOL_USES + 1] = {0};
	uint64_t seed = 1;
	struct kit kit;

	(void)state;
	kit_init_bare(&kit);
	populate(&kit, &seed);
	struct model *model = kit_load(&kit.disk);
	mutate_remove(&(struct apply){.model = model}, RECORD_SUBNET, "lab", 3);
	assert_as_judged(model, seen);
	assert_int_equal(seen[POOL_LEASED] + seen[POOL_RESERVED], model_lease_count(model));
	assert_int_equal(seen[POOL_NEVER], SIZE - model_lease_count(model));
	model_free(model);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_whatever_a_pool_or_its_subnet_becomes),
		cmocka_unit_test(test_a_pool_without_its_subnet_has_its_leases_alone),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
