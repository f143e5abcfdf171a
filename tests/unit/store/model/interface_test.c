/* Additional interfaces: the subnets that name them, and the members' addresses on them. */
#include "tests/unit/store/model/model_kit.h"

#include "store/model/lookup/lookup_interface.h"

#define ADDRESS(vlan, host) (0xac100000u + ((vlan) << 8) + (host)) /* 172.16.vlan.host */

static int setup(void **state)
{
	struct kit *kit = calloc(1, sizeof *kit);
	assert_non_null(kit);
	kit_init(kit);
	kit_join(kit, 2, PXE__MEMBER_ROLE__MEMBER_FULL);
	*state = kit;
	return 0;
}

static int teardown(void **state)
{
	struct kit *kit = *state;
	kit_assert_disk_is(&kit->disk, kit->model);
	kit_fini(kit);
	free(kit);
	return 0;
}

static Pxe__Verdict put_with(struct kit *kit, Pxe__Subnet subnet, const char *interface)
{
	Pxe__Put put = PXE__PUT__INIT;
	subnet.interface = (char *)(uintptr_t)interface;
	put.level = state_level_max();
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	return kit_put(kit, &put);
}

static Pxe__Verdict put_vlan(struct kit *kit, unsigned vlan, const char *interface)
{
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	uint8_t bytes[IP_BYTES_MAX];
	char name[16];
	snprintf(name, sizeof name, "vlan%u", vlan);
	subnet.name = name;
	subnet.network_ip = msg_ip_field(ADDRESS(vlan, 0), bytes);
	subnet.prefix_len = 24;
	return put_with(kit, subnet, interface);
}

static Pxe__Verdict update_member(
	struct kit *kit, Pxe__Member member, Pxe__InterfaceAddress *address, bool withdraw)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	member.n_interface_addresses = 0;
	update.member = &member;
	update.interface_address = address;
	update.withdraw = withdraw;
	command.op_case = PXE__COMMAND__OP_MEMBER_UPDATE;
	command.member_update = &update;
	return kit_apply(kit, &command);
}

static Pxe__Verdict publish(
	struct kit *kit, uint64_t id, const char *interface, ipaddr ip, bool withdraw)
{
	Pxe__InterfaceAddress address = PXE__INTERFACE_ADDRESS__INIT;
	uint8_t bytes[IP_BYTES_MAX];
	address.interface = (char *)(uintptr_t)interface;
	address.ip = msg_ip_field(ip, bytes);
	return update_member(kit, *model_member(kit->model, id), &address, withdraw);
}

static void test_invalid_interfaces_are_refused(void **state)
{
	struct kit *kit = *state;
	const char *const names[] = {
		"..", "a/b", "eth1,eth2", "eth1:0", "eth 1", "sixteen-letters0"};
	char shared[] = "shared";
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		kit_expect(kit, put_vlan(kit, 1, names[i]), V(INVALID), "such as eth1.30");
	kit_expect(kit, put_vlan(kit, 1, "fifteen-letters"), V(OK), "");
	Pxe__Subnet subnet = *model_subnet(kit->model, "vlan1");
	subnet.shared_network = shared;
	kit_expect(kit, put_with(kit, subnet, "eth1"), V(INVALID), "remove the shared network");
}

static void test_the_boot_segment_is_on_no_additional_interface(void **state)
{
	struct kit *kit = *state;
	Pxe__Member member = *model_member(kit->model, 2);
	uint8_t bytes[IP_BYTES_MAX];
	kit_expect(kit, put_vlan(kit, 1, "eth1"), V(OK), "");
	member.serve_ip = msg_ip_field(ADDRESS(1, 2), bytes);
	kit_expect(kit, update_member(kit, member, NULL, false), V(CONFLICT),
		"additional interface eth1");
	member.serve_ip = msg_ip_field(ADDRESS(2, 2), bytes);
	kit_expect(kit, update_member(kit, member, NULL, false), V(OK), "");
	kit_expect(kit, put_vlan(kit, 2, "eth0"), V(CONFLICT), "omit the interface");
}

static void test_the_limit_counts_interfaces_and_not_subnets(void **state)
{
	struct kit *kit = *state;
	char name[MSG_INTERFACE_BYTES];
	for (unsigned i = 0; i < MSG_INTERFACES_MAX; i++) {
		snprintf(name, sizeof name, "eth%u", i);
		kit_expect(kit, put_vlan(kit, i, name), V(OK), "");
	}
	kit_expect(kit, put_vlan(kit, 99, "other"), V(LIMIT), "through a relay");
	kit_expect(kit, put_vlan(kit, 99, "eth1"), V(CONFLICT), "can have only one");
	Pxe__Subnet subnet = *model_subnet(kit->model, "vlan1");
	uint8_t bytes[IP_BYTES_MAX];
	subnet.name = name;
	subnet.network_ip = msg_ip_field(IP6(0xfd00000100000000, 0), bytes);
	subnet.prefix_len = 64;
	kit_expect(kit, put_with(kit, subnet, "eth1"), V(OK), "");
	kit_expect(kit, put_vlan(kit, 1, "other"), V(LIMIT), "through a relay");
	kit_expect(kit, put_vlan(kit, 2, "other"), V(OK), "");
}

static void test_a_member_has_one_unique_address_on_each_interface(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, put_vlan(kit, 1, "eth1"), V(OK), "");
	kit_expect(kit, put_vlan(kit, 2, "eth2"), V(OK), "");
	kit_expect(kit, publish(kit, 2, "eth1", ADDRESS(1, 12), false), V(OK), "");
	kit_expect(kit, publish(kit, 1, "eth1", ADDRESS(1, 12), false), V(CONFLICT),
		"belongs to node");
	kit_expect(
		kit, publish(kit, 1, "eth1", ADDRESS(2, 11), false), V(CONFLICT), "in no subnet");
	kit_expect(kit, publish(kit, 1, "eth2", ADDRESS(2, 11), false), V(OK), "");
	kit_expect(kit, publish(kit, 1, "eth1", ADDRESS(1, 11), false), V(OK), "");
	kit_expect(kit, publish(kit, 1, "eth1", ADDRESS(1, 21), false), V(OK), "");
	assert_null(model_member_of_ip(kit->model, ADDRESS(1, 11)));
	/* An older pxectl does not send these addresses. */
	kit_expect(kit, update_member(kit, *model_member(kit->model, 1), NULL, false), V(OK), "");
	assert_int_equal(model_server_ip_on(kit->model, "eth1"), ADDRESS(1, 21));
	kit_expect(kit, publish(kit, 1, "eth1", ADDRESS(1, 21), true), V(OK), "");
	assert_int_equal(model_server_ip_on(kit->model, "eth1"), ADDRESS(1, 12));
	assert_int_equal(model_server_ip_on(kit->model, "eth2"), ADDRESS(2, 11));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_invalid_interfaces_are_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_boot_segment_is_on_no_additional_interface, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_limit_counts_interfaces_and_not_subnets, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_member_has_one_unique_address_on_each_interface, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
