/* The state's addresses, read some at a time while it changes. */
#include "tests/unit/store/model/random_command.h"

#include "store/model/state/internal.h"
#include "store/model/state/lease_order.h"

#define IPS_MAX 4096

struct known {
	ipaddr ip[IPS_MAX];
	size_t count;
};

static void note(struct known *known, ProtobufCBinaryData ip)
{
	assert_true(known->count < IPS_MAX);
	if (ip.len == 4)
		known->ip[known->count++] = msg_ip4_get(ip);
}

static bool note_lease(void *ctx, const void *object)
{
	note(ctx, ((const Pxe__Lease *)object)->ip);
	return true;
}

struct search {
	ProtobufCBinaryData mac;
	uint32_t ip;
};

static bool find_mac(void *ctx, const void *object)
{
	struct search *search = ctx;
	const Pxe__Lease *lease = object;
	if (internal_same_bytes(lease->mac, search->mac))
		search->ip = msg_ip4_get(lease->ip);
	return search->ip == 0;
}

/* The first one that a machine has, by address. */
static bool check_mac(void *ctx, const void *object)
{
	const Pxe__Lease *lease = object;
	struct search search = {.mac = lease->mac};
	if (lease->mac.len > 0)
		model_each(ctx, PXE__OBJECT_KIND__OBJECT_LEASE, find_mac, &search);
	assert_int_equal(model_ip_of_mac(ctx, lease->mac.data, lease->mac.len), search.ip);
	return true;
}

static bool note_host(void *ctx, const void *object)
{
	const Pxe__Host *host = object;
	note(ctx, host->ip);
	for (size_t i = 0; i < host->n_more_ip; i++)
		note(ctx, host->more_ip[i]);
	return true;
}

static void forget_gone(struct known *known, const struct model *model)
{
	struct lease lease;
	size_t kept = 0;
	for (size_t i = 0; i < known->count; i++)
		if (model_lease_of_ip(model, known->ip[i], &lease) ||
			model_host_of_ip(model, known->ip[i]) != NULL)
			known->ip[kept++] = known->ip[i];
	known->count = kept;
}

static bool has(const struct known *known, uint32_t ip)
{
	for (size_t i = 0; i < known->count; i++)
		if (known->ip[i] == ip)
			return true;
	return false;
}

/* Returns how many addresses were there all the time. `changes`: commands between two looks. */
static size_t read_all(struct kit *kit, struct maker *maker, unsigned changes)
{
	struct known stay = {.count = 0}, seen = {.count = 0};
	struct model_ips ips = {.lease = 0};
	model_each(kit->model, PXE__OBJECT_KIND__OBJECT_LEASE, note_lease, &stay);
	model_each(kit->model, PXE__OBJECT_KIND__OBJECT_HOST, note_host, &stay);
	for (size_t count = 1; count > 0; seen.count += count) {
		assert_true(seen.count + 7 <= IPS_MAX);
		count = model_next_ips(kit->model, &ips, seen.ip + seen.count, 7);
		for (unsigned i = 0; i < changes; i++) {
			Pxe__Command *command = random_command(maker);
			kit_apply(kit, command);
			pxe__command__free_unpacked(command, NULL);
			forget_gone(&stay, kit->model);
		}
	}
	if (changes == 0)
		assert_int_equal(seen.count, stay.count);
	for (size_t i = 0; i < stay.count; i++)
		assert_true(has(&seen, ip_v4(stay.ip[i])));
	return stay.count;
}

static void none_is_left_out_while_others_come_and_go(void **state)
{
	(void)state;
	size_t stayed = 0;
	for (uint64_t seed = 1; seed <= 40; seed++) {
		struct kit kit;
		struct maker maker = {.seed = seed, .seq = 20};
		kit_init_bare(&kit);
		maker.model = kit.model;
		for (unsigned i = 0; i < 600; i++) {
			Pxe__Command *command = random_command(&maker);
			kit_apply(&kit, command);
			pxe__command__free_unpacked(command, NULL);
		}
		stayed += read_all(&kit, &maker, 0);
		model_each(kit.model, PXE__OBJECT_KIND__OBJECT_LEASE, check_mac, kit.model);
		stayed += read_all(&kit, &maker, 3);
		kit_fini(&kit);
	}
	assert_true(stayed > 400);
}

static void leases_are_read_by_address(void **state)
{
	(void)state;
	struct lease_table leases = {.count = 0};
	uint64_t seed = 7;
	for (unsigned i = 0; i < 5000; i++) {
		/* Some are neighbours, some anywhere. */
		uint32_t ip = (uint32_t)kit_random(&seed) >> (i % 2 == 0 ? 0 : 18);
		uint8_t bytes[4];
		Pxe__Lease lease = PXE__LEASE__INIT;
		msg_ip4_put(ip, bytes);
		lease.ip = (ProtobufCBinaryData){.len = 4, .data = bytes};
		lease_table_set(&leases, &lease);
	}
	struct lease_record **sorted = lease_table_sorted(&leases);
	assert_in_range(leases.count, 4000, 5000);
	for (size_t i = 1; i < leases.count; i++)
		assert_true(sorted[i - 1]->ip < sorted[i]->ip);
	free(sorted);
	lease_table_fini(&leases);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(none_is_left_out_while_others_come_and_go),
		cmocka_unit_test(leases_are_read_by_address),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
