/* Leases of another server that come many in a command. */
#include "tests/unit/store/model/model_kit.h"

#define IP(last) (0x0a000000u + (last))

struct bundle {
	Pxe__LeaseImport import;
	Pxe__Lease lease[RULE_IMPORT_MAX + 1], *list[RULE_IMPORT_MAX + 1];
	uint8_t ip[RULE_IMPORT_MAX + 1][4], mac[RULE_IMPORT_MAX + 1][6];
};

static struct bundle *bundle_new(void)
{
	struct bundle *bundle = calloc(1, sizeof *bundle);
	assert_non_null(bundle);
	pxe__lease_import__init(&bundle->import);
	bundle->import.leases = bundle->list;
	return bundle;
}

static Pxe__Lease *add(struct bundle *bundle, unsigned n, uint32_t ip)
{
	size_t i = bundle->import.n_leases++;
	Pxe__Lease *lease = bundle->list[i] = &bundle->lease[i];
	pxe__lease__init(lease);
	kit_mac(n, bundle->mac[i]);
	msg_ip4_put(ip, bundle->ip[i]);
	lease->mac = kit_bytes(bundle->mac[i], 6);
	lease->ip = kit_bytes(bundle->ip[i], 4);
	lease->expires_ms = KIT_START_MS + 500000;
	return lease;
}

static Pxe__Verdict apply(struct kit *kit, struct bundle *bundle)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	command.op_case = PXE__COMMAND__OP_LEASE_IMPORT;
	command.lease_import = &bundle->import;
	return kit_apply(kit, &command);
}

static void test_each_is_judged_on_its_own(void **state)
{
	(void)state;
	struct kit kit;
	struct bundle *bundle = bundle_new();
	struct model_result judged;
	kit_init(&kit);
	for (unsigned n = 1; n <= 20; n++)
		add(bundle, n, IP(10 + n));
	add(bundle, 1, IP(40));      /* has one */
	add(bundle, 30, IP(12));     /* another's */
	add(bundle, 31, 0x0b000001); /* nowhere */
	add(bundle, 32, IP(41))->expires_ms = KIT_START_MS;
	add(bundle, 33, IP(42));
	assert_false(model_import_is_known(kit.model, bundle->list[0]));
	kit_expect(&kit, apply(&kit, bundle), V(OK), "");
	struct model_result result = kit.result;
	for (size_t i = 0; i < bundle->import.n_leases; i++) {
		bool refused = i >= 20 && i < 24;
		assert_int_equal(model_import_refused(&result, i), refused);
		assert_int_equal(model_import_is_known(kit.model, bundle->list[i]), !refused);
		model_import_judge(kit.model, bundle->list[i], &judged);
		assert_int_equal(judged.verdict == V(OK), !refused);
	}
	assert_int_equal(model_lease_count(kit.model), 21);
	model_import_judge(kit.model, bundle->list[21], &judged);
	assert_non_null(strstr(judged.detail, "10.0.0.12 is leased to another client"));
	/* One that would run longer is news. */
	bundle->list[0]->expires_ms++;
	assert_false(model_import_is_known(kit.model, bundle->list[0]));
	/* The clients go on with them, and who gave its own up has none. */
	assert_int_equal(kit_bind(&kit, 33, IP(42), 0, false), V(OK));
	assert_int_equal(kit_release(&kit, 2, IP(12), false), V(OK));
	assert_false(model_import_is_known(kit.model, bundle->list[1]));
	free(bundle);
	kit_fini(&kit);
}

static void test_they_become_what_single_ones_become(void **state)
{
	(void)state;
	struct kit kits[2];
	struct bundle *bundle = bundle_new();
	struct lease lease[2];
	for (unsigned n = 1; n <= 3; n++)
		add(bundle, n, IP(10 + n));
	for (size_t i = 0; i < 2; i++)
		kit_init(&kits[i]);
	assert_int_equal(apply(&kits[0], bundle), V(OK));
	bundle->import.n_leases = 0;
	for (size_t i = 0; i < 3; i++) {
		bundle->import.lease = bundle->list[i];
		assert_int_equal(apply(&kits[1], bundle), V(OK));
	}
	for (unsigned n = 1; n <= 3; n++) {
		memset(lease, 0, sizeof lease);
		for (size_t i = 0; i < 2; i++)
			assert_true(model_lease_of_ip(kits[i].model, IP(10 + n), &lease[i]));
		assert_memory_equal(&lease[0], &lease[1], sizeof lease[0]);
	}
	for (size_t i = 0; i < 2; i++)
		kit_fini(&kits[i]);
	free(bundle);
}

static void test_a_command_that_holds_none_or_too_many_is_refused(void **state)
{
	(void)state;
	struct kit kit;
	struct bundle *bundle = bundle_new();
	kit_init(&kit);
	kit_expect(&kit, apply(&kit, bundle), V(INVALID), "holds no lease");
	for (unsigned n = 0; n <= RULE_IMPORT_MAX; n++)
		add(bundle, n, 0x0b000000 + n);
	kit_expect(&kit, apply(&kit, bundle), V(INVALID), "a list of 1 to 512");
	bundle->import.n_leases = 1;
	bundle->import.lease = bundle->list[0];
	kit_expect(&kit, apply(&kit, bundle), V(INVALID), "one lease, or a list");
	free(bundle);
	kit_fini(&kit);
}

/* A rehearsal, and the move some days later: machines have moved meanwhile. */
static void test_newer_leases_replace_older_ones_while_another_server_serves(void **state)
{
	(void)state;
	struct kit kit;
	struct bundle *monday = bundle_new(), *friday = bundle_new();
	struct lease lease;
	Pxe__Put put = PXE__PUT__INIT;
	kit_init(&kit);
	add(monday, 1, IP(11));
	add(monday, 2, IP(12));
	assert_int_equal(apply(&kit, monday), V(OK));
	add(friday, 2, IP(11))->expires_ms += 1000;
	add(friday, 1, IP(13))->expires_ms += 1000;
	/* What the cluster gave is not for others to take. */
	assert_int_equal(apply(&kit, friday), V(OK));
	assert_int_equal(kit.result.refused[0], 3);
	Pxe__Settings settings = *model_settings(kit.model);
	settings.dhcp = PXE__DHCP_MODE__DHCP_OFF;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	assert_int_equal(kit_put(&kit, &put), V(OK));
	assert_int_equal(apply(&kit, friday), V(OK));
	assert_int_equal(kit.result.refused[0], 0);
	assert_int_equal(model_lease_count(kit.model), 2);
	assert_true(model_import_is_known(kit.model, friday->list[0]));
	assert_true(model_import_is_known(kit.model, friday->list[1]));
	assert_false(model_lease_of_ip(kit.model, IP(12), &lease));
	/* An older one brings nothing back. */
	assert_int_equal(apply(&kit, monday), V(OK));
	assert_int_equal(kit.result.refused[0], 3);
	free(monday);
	free(friday);
	kit_fini(&kit);
}

/* Machines of one hardware address: clones, or a system and its guests. */
static void test_clients_are_told_apart_as_their_subnet_says(void **state)
{
	(void)state;
	static uint8_t ids[2][3] = {{0, 1, 1}, {0, 1, 2}};
	struct kit kit;
	struct bundle *bundle = bundle_new();
	struct lease lease;
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	char name[] = "clones";
	uint8_t network[4] = {10, 9, 0, 0};
	kit_init(&kit);
	subnet.name = name;
	subnet.network_ip = kit_bytes(network, 4);
	subnet.prefix_len = 24;
	subnet.identify = PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID;
	assert_int_equal(kit_put_subnet(&kit, &subnet), V(OK));
	for (unsigned i = 0; i < 2; i++)
		add(bundle, 7, 0x0a090005 + i)->client_id = kit_bytes(ids[i], 3);
	add(bundle, 8, 0x0a090007);
	assert_int_equal(apply(&kit, bundle), V(OK));
	assert_int_equal(kit.result.refused[0], 0);
	assert_true(model_lease_of_ip(kit.model, 0x0a090006, &lease));
	assert_int_equal(lease.client_len, 4);
	assert_memory_equal(lease.client, "\xff\x00\x01\x02", 4);
	/* Who sends no identifier is known by its hardware address. */
	assert_true(model_lease_of_ip(kit.model, 0x0a090007, &lease));
	assert_int_equal(lease.client_len, 7);
	free(bundle);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_is_judged_on_its_own),
		cmocka_unit_test(test_they_become_what_single_ones_become),
		cmocka_unit_test(test_a_command_that_holds_none_or_too_many_is_refused),
		cmocka_unit_test(test_newer_leases_replace_older_ones_while_another_server_serves),
		cmocka_unit_test(test_clients_are_told_apart_as_their_subnet_says),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
