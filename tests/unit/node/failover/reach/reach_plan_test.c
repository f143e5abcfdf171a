/* Which machine's requests a node passes through its firewall. */
#include "node/failover/reach/reach_plan.h"
#include "tests/unit/store/model/boot_kit.h"

static struct reach_plan plan_of(const struct kit *kit)
{
	Pxe__Member self = PXE__MEMBER__INIT;
	self.serve_ip = kit_bytes("\x0a\0\0\2", 4);
	return reach_plan_of(kit->model, &self, "", 69, 80);
}

static bool is_tested(const struct kit *kit, enum firewall_service service)
{
	return plan_of(kit).flow[service].destination_port != 0;
}

static void see_firmware(struct kit *kit, unsigned number, uint32_t arch)
{
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__Seen seen = PXE__SEEN__INIT;
	machine.mac = mac_of(number);
	machine.has_arch = true;
	machine.arch = arch;
	machine.first_ms = machine.last_ms = kit->now_ms;
	seen.machines = machines;
	seen.n_machines = 1;
	assert_int_equal(apply(kit, PXE__COMMAND__OP_SEEN, &seen), V(OK));
}

static void a_port_is_tested_only_once_a_machine_needs_it(void **state)
{
	(void)state;
	enum { ARCH_UEFI = 7, ARCH_UEFI_HTTP = 16 };
	struct kit kit;
	kit_init_bare(&kit);
	assert_int_equal(kit_subnet(&kit, "nodes", "10.0.0.0", 24, "10.0.0.1"), V(OK));
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		assert_false(is_tested(&kit, i));
	assert_int_equal(kit_host(&kit, "db1", 1, 0, "10.0.0.50"), V(OK));
	assert_true(is_tested(&kit, FIREWALL_DHCP));
	assert_false(is_tested(&kit, FIREWALL_TFTP) || is_tested(&kit, FIREWALL_HTTP));
	put_profile(&kit, "live", 0, "answers");
	assert_true(is_tested(&kit, FIREWALL_TFTP) && is_tested(&kit, FIREWALL_HTTP));
	see_firmware(&kit, 1, ARCH_UEFI_HTTP);
	assert_true(!is_tested(&kit, FIREWALL_TFTP) && is_tested(&kit, FIREWALL_HTTP));
	see_firmware(&kit, 2, ARCH_UEFI);
	assert_true(is_tested(&kit, FIREWALL_TFTP));
	assert_false(is_tested(&kit, FIREWALL_HTTP6) || is_tested(&kit, FIREWALL_ND6));
	kit_fini(&kit);
}

static void the_machine_is_where_a_pool_is(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_bare(&kit);
	put_profile(&kit, "live", 0, "answers");
	assert_int_equal(plan_of(&kit).flow[FIREWALL_TFTP].destination_port, 0);
	assert_int_equal(kit_subnet(&kit, "far", "10.9.0.0", 24, "10.9.0.1"), V(OK));
	assert_int_equal(plan_of(&kit).flow[FIREWALL_TFTP].source, kit_ip("10.9.0.128"));
	assert_int_equal(kit_subnet(&kit, "nodes", "10.0.0.0", 24, "10.0.0.1"), V(OK));
	assert_int_equal(plan_of(&kit).flow[FIREWALL_TFTP].source, kit_ip("10.0.0.128"));

	assert_int_equal(kit_pool(&kit, "far", "far", "10.9.0.10", "10.9.0.19"), V(OK));
	assert_int_equal(plan_of(&kit).flow[FIREWALL_TFTP].source, kit_ip("10.9.0.19"));
	assert_int_equal(plan_of(&kit).flow[FIREWALL_DHCP].destination, kit_ip("10.0.0.2"));
	assert_int_equal(plan_of(&kit).alternative[FIREWALL_DHCP].source, kit_ip("10.9.0.1"));

	assert_int_equal(kit_pool(&kit, "near", "nodes", "10.0.0.10", "10.0.0.19"), V(OK));
	assert_int_equal(plan_of(&kit).flow[FIREWALL_TFTP].source, kit_ip("10.0.0.19"));
	assert_int_equal(plan_of(&kit).flow[FIREWALL_DHCP].destination_port, 67);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_port_is_tested_only_once_a_machine_needs_it),
		cmocka_unit_test(the_machine_is_where_a_pool_is),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
