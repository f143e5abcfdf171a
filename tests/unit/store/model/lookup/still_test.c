/* A still shows the state of its moment, whatever the model does while it is read. */
#include "tests/unit/store/model/model_kit.h"

#include "store/model/lookup/still.h"
#include "store/model/state/internal.h"
#include "store/model/update/mutate.h"

#define IP(last) (0x0a000000u + (last))
#define LEASES   8

/* With records whose keys are below those of leases, and above. */
static void init_with_leases(struct kit *kit)
{
	kit_init(kit);
	assert_int_equal(kit_host(kit, "n07", 70, 0, "10.0.0.7"), V(OK));
	for (unsigned n = LEASES; n >= 1; n--)
		assert_int_equal(kit_bind(kit, n, IP(9 + n), 0, true), V(OK));
}

/* Every lease is replaced or removed, another comes, and the host goes. */
static void change_all(struct kit *kit)
{
	kit_at(kit, 123000);
	assert_int_equal(kit_bind(kit, 20, IP(19), 0, true), V(OK));
	assert_int_equal(kit_bind(kit, 21, IP(15), 0, true), V(OK));
	assert_int_equal(kit_sweep(kit, 100), V(OK));
	assert_int_equal(model_lease_count(kit->model), 2);
	assert_int_equal(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, "n07", true), V(OK));
}

static void assert_same_rows(const struct kit_disk *a, const struct kit_disk *b)
{
	assert_int_equal(a->count, b->count);
	for (size_t i = 0; i < a->count; i++) {
		assert_int_equal(a->rows[i].key_bytes, b->rows[i].key_bytes);
		assert_memory_equal(a->rows[i].key, b->rows[i].key, a->rows[i].key_bytes);
		assert_int_equal(a->rows[i].value_bytes, b->rows[i].value_bytes);
		assert_memory_equal(a->rows[i].value, b->rows[i].value, a->rows[i].value_bytes);
	}
}

static void test_records_are_those_of_its_moment_in_pieces_of_any_size(void **state)
{
	(void)state;
	for (size_t max = 1; max <= 30; max++) {
		struct kit kit;
		struct kit_disk then = {0}, read = {0};
		struct model_sink visitor = {.ctx = &read, .put = kit_disk_append};
		init_with_leases(&kit);
		kit_dump(kit.model, &then);
		struct still *still = still_new(kit.model);
		bool more = still_next_records(still, max, &visitor);
		assert_int_equal(read.count, max < then.count ? max : then.count);
		change_all(&kit);
		while (more)
			more = still_next_records(still, max, &visitor);
		assert_same_rows(&then, &read);
		still_free(still);
		kit_disk_fini(&then);
		kit_disk_fini(&read);
		kit_fini(&kit);
	}
}

static bool on_next_lease(void *ctx, const void *object)
{
	const Pxe__Lease *lease = object;
	unsigned n = ++*(unsigned *)ctx;
	uint8_t mac[6];
	kit_mac(n, mac);
	assert_int_equal(msg_ip4_get(lease->ip), IP(9 + n));
	assert_memory_equal(lease->mac.data, mac, sizeof(mac));
	return true;
}

static void test_leases_come_by_address_when_their_model_is_gone(void **state)
{
	(void)state;
	struct kit kit;
	unsigned count = 0;
	init_with_leases(&kit);
	struct still *still = still_of_leases_new(kit.model);
	assert_true(still_next_leases(still, 3, on_next_lease, &count));
	assert_int_equal(count, 3);
	kit_fini(&kit);
	assert_false(still_next_leases(still, LEASES - 3, on_next_lease, &count));
	assert_int_equal(count, LEASES);
	still_free(still);
}

static bool on_lease_stop(void *ctx, const void *object)
{
	on_next_lease(ctx, object);
	return false;
}

static void test_one_that_is_given_up_leaves_the_model_and_others_whole(void **state)
{
	(void)state;
	struct kit kit;
	unsigned first_count = 0, second_count = 0;
	init_with_leases(&kit);
	struct still *first = still_new(kit.model), *second = still_of_leases_new(kit.model);
	assert_false(still_next_leases(first, 5, on_lease_stop, &first_count));
	assert_int_equal(first_count, 1);
	still_free(first);
	change_all(&kit);
	assert_false(still_next_leases(second, 100, on_next_lease, &second_count));
	assert_int_equal(second_count, LEASES);
	still_free(second);
	kit_fini(&kit);
}

static bool on_higher_lease(void *ctx, const void *object)
{
	uint32_t *last_ip = ctx, ip = msg_ip4_get(((const Pxe__Lease *)object)->ip);
	assert_true(ip > *last_ip);
	*last_ip = ip;
	return true;
}

static void test_many_leases_are_sorted_over_several_calls(void **state)
{
	(void)state;
	struct model *model = model_new();
	uint32_t last_ip = 0, highest_ip = 0;
	for (uint32_t i = 1; i <= STILL_SORTED_AT_ONCE + 1; i++) {
		uint8_t bytes[4];
		uint32_t ip = i * 0x9e3779b1u;
		Pxe__Lease lease = PXE__LEASE__INIT;
		msg_ip4_put(ip, bytes);
		lease.ip = (ProtobufCBinaryData){sizeof(bytes), bytes};
		lease_table_set(&model->leases, &lease);
		highest_ip = ip > highest_ip ? ip : highest_ip;
	}
	struct still *read = still_of_leases_new(model), *given_up = still_of_leases_new(model);
	assert_true(still_next_leases(read, SIZE_MAX, on_higher_lease, &last_ip));
	assert_true(still_next_leases(given_up, SIZE_MAX, on_higher_lease, &last_ip));
	assert_int_equal(last_ip, 0);
	model_free(model);
	still_free(given_up);
	while (still_next_leases(read, SIZE_MAX, on_higher_lease, &last_ip))
		;
	assert_int_equal(last_ip, highest_ip);
	still_free(read);
}

static size_t count_machines_since(const struct model *model, uint64_t version)
{
	struct still *still = still_empty_new();
	size_t count = 0;
	assert_true(model_knows_version(model, RECORD_MACHINE, version));
	still_add(still, model, (struct still_part){.kind = RECORD_MACHINE, .version = version});
	while (still_next_message(still) != NULL)
		count++;
	still_free(still);
	return count;
}

static void test_a_machine_counts_as_changed_when_its_host_comes_or_goes(void **state)
{
	(void)state;
	struct kit kit;
	uint8_t mac[6], uuid[16] = {1, 2, 3};
	Pxe__Machine machine = PXE__MACHINE__INIT;
	Pxe__Host board = PXE__HOST__INIT;
	kit_init(&kit);
	machine.mac = kit_bytes(mac, sizeof mac);
	for (unsigned n = 1; n <= 3; n++) {
		kit_mac(n, mac);
		mutate_put(&(struct apply){.model = kit.model,
				   .sink = &(struct model_sink){&kit.disk, kit_disk_put,
					   kit_disk_remove}},
			RECORD_MACHINE, msg_copy(&machine.base));
	}
	uint64_t version = model_version(kit.model);
	assert_int_equal(kit_host(&kit, "n2", 2, 0, NULL), V(OK));
	assert_int_equal(count_machines_since(kit.model, version), 1);
	version = model_version(kit.model);
	assert_int_equal(count_machines_since(kit.model, version), 0);
	assert_int_equal(kit_delete(&kit, PXE__OBJECT_KIND__OBJECT_HOST, "n2", true), V(OK));
	assert_int_equal(count_machines_since(kit.model, version), 1);
	version = model_version(kit.model);
	board.name = (char[]){"board"};
	board.uuid = kit_bytes(uuid, sizeof uuid);
	assert_int_equal(kit_put_host(&kit, &board), V(OK));
	assert_false(model_knows_version(kit.model, RECORD_MACHINE, version));
	assert_true(model_knows_version(kit.model, RECORD_HOST, version));
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_machine_counts_as_changed_when_its_host_comes_or_goes),
		cmocka_unit_test(test_records_are_those_of_its_moment_in_pieces_of_any_size),
		cmocka_unit_test(test_leases_come_by_address_when_their_model_is_gone),
		cmocka_unit_test(test_one_that_is_given_up_leaves_the_model_and_others_whole),
		cmocka_unit_test(test_many_leases_are_sorted_over_several_calls),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
