/* No unwanted erasure [P10]: permits, the machine that a boot belongs to, and locks. */
#include "proto/msg/msg_copy.h"
#include "store/model/lookup/lookup_once.h"
#include "tests/unit/store/model/boot_kit.h"

/* Hosts n1 and n2 are machines 1 and 2. */
static int setup(void **state)
{
	struct kit *kit = calloc(1, sizeof *kit);

	assert_non_null(kit);
	kit_init_bare(kit);
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "");
	put_profile(kit, "old", PXE__ENDS__ENDS_ADDRESS, "clearpart --all");
	put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, "");
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NULL), V(OK), "");
	kit_expect(kit, kit_host(kit, "n2", 2, 0, NULL), V(OK), "");
	*state = kit;
	return 0;
}

static Pxe__Verdict claim_usual(struct kit *kit, unsigned machine)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.mac = mac_of(machine);
	message.usual_profile = text("os");
	return apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &message);
}

static void begin(struct kit *kit, const char *profile, uint32_t tries, uint32_t serial)
{
	kit_expect(kit, arm(kit, "n1", profile, tries, serial), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
}

static const Pxe__Once *once_of(const struct kit *kit, const char *host)
{
	const Pxe__Once *once = model_once(kit->model, host);

	assert_non_null(once);
	return once;
}

/* ---- permits */

static void each_kernel_that_erases_uses_up_a_try(void **state)
{
	struct kit *kit = *state;
	Pxe__BootPermit second_disk = request_of(1, "k1", "sdb");

	begin(kit, "os", 2, 0);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &second_disk), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k1"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k1"), V(OK), "");
	assert_int_equal(once_of(kit, "n1")->tries, 1);
	assert_int_equal(once_of(kit, "n1")->n_erasures, 2);
	kit_expect(kit, permit(kit, 1, "k2"), V(OK), "");
	assert_int_equal(once_of(kit, "n1")->tries, 2);
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "no tries left");
	assert_int_equal(once_of(kit, "n1")->state, ONCE(FAILED));
	kit_expect(kit, permit(kit, 1, "k2"), V(DENIED), "has finished");
}

static void requests_without_a_boot_id_are_separate_erasures(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 1, 0);
	kit_expect(kit, permit(kit, 1, ""), V(OK), "");
	kit_expect(kit, permit(kit, 1, ""), V(DENIED), "no tries left");
}

static void the_same_number_is_a_further_try_once_the_system_has_started(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 3, 0);
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
	assert_int_equal(once_of(kit, "n1")->tries, 1);
	kit_expect(kit, report(kit, 1, END(PROGRESS)), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k2"), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, ""), V(OK), "");
	assert_int_equal(once_of(kit, "n1")->tries, 3);
}

static void no_permit_follows_a_cancel_until_the_machine_has_restarted(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 0, 0);
	cancel(kit, "n1");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "was cancelled");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "restart the machine");
	kit_expect(kit, claim_usual(kit, 1), V(CONFLICT), "has a one-time boot");
	cancel(kit, "n1");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "was cancelled");
	kit_expect(kit, claim_usual(kit, 1), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k2"), V(OK), "");
}

static void no_permit_follows_a_success_or_the_time_limit(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 0, 0);
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "has finished");
	begin(kit, "os", 0, 0);
	kit_at(kit, UINT64_C(3600000) * DEFAULT_TIME_LIMIT_H + 1000);
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "time limit");
}

static void a_boot_that_ends_with_its_address_gets_one_permit(void **state)
{
	struct kit *kit = *state;

	begin(kit, "old", 3, 0);
	kit_expect(kit, report(kit, 1, END(ADDRESS)), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k1"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k2"), V(DENIED), "has finished");
}

static void what_the_installer_says_of_itself_can_only_refuse(void **state)
{
	struct kit *kit = *state;
	ProtobufCBinaryData own_mac = mac_of(2);
	Pxe__BootPermit request = request_of(1, "k1", "sda");

	request.once_ms = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED), "has ended");
	begin(kit, "os", 0, 0);
	kit_expect(
		kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED), "not the one");
	request.once_ms = once_of(kit, "n1")->armed_ms;
	request.profile = text("old");
	kit_expect(
		kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED), "not the one");
	request.profile = text("os");
	request.own_mac = &own_mac;
	request.n_own_mac = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(DENIED),
		"another machine");
	own_mac = mac_of(1);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(OK), "");
}

static void a_profile_that_asks_for_a_permit_erases(void **state)
{
	struct kit *kit = *state;

	put_profile(kit, "own", PXE__ENDS__ENDS_ADDRESS, "wget '{{permit_url}}&disk=sda'");
	put_profile(kit, "comment", PXE__ENDS__ENDS_ADDRESS, "# {{permit_url}}");
	lock_host(kit, "n1");
	kit_expect(kit, arm(kit, "n1", "own", 0, 0), V(CONFLICT), "erases a disk");
	kit_expect(kit, arm(kit, "n1", "comment", 0, 0), V(CONFLICT), "cannot tell whether");
}

static void an_item_of_the_built_in_menu_gets_the_permit_of_a_one_time_menu(void **state)
{
	struct kit *kit = *state;
	Pxe__BootPermit request = request_of(1, "k1", "sda");

	request.profile = text("os");
	begin(kit, "menu", 0, 0);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &request), V(OK), "");
	assert_int_equal(once_of(kit, "n1")->n_erasures, 1);
}

/* ---- identity */

static void only_the_cards_that_were_armed_get_an_erasing_boot(void **state)
{
	struct kit *kit = *state;

	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	kit_expect(kit, kit_host(kit, "n1", 1, 3, NULL), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 3, "a"), V(CONFLICT), "another machine");
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
	kit_expect(kit, permit(kit, 3, "k1"), V(DENIED), "another machine");
	kit_expect(kit, report(kit, 3, END(OK)), V(NOT_FOUND), "no one-time boot");
	kit_expect(kit, arm(kit, "n1", "live", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 4, "b"), V(OK), "");
}

static void swapped_names_disarm_and_both_machines_keep_the_serial(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 0, 5);
	change_two(kit, "n1", 2, "n2", 1);
	assert_int_equal(once_of(kit, "n1")->state, ONCE(FAILED));
	assert_non_null(strstr(once_of(kit, "n1")->text, "disarmed"));
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "was disarmed");
	kit_expect(kit, arm(kit, "n1", "os", 0, 5), V(OK), "");
	kit_expect(kit, arm(kit, "n2", "os", 0, 5), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 2, "b"), V(CONFLICT), "no armed");
	kit_expect(kit, claim(kit, "n2", 1, "b"), V(CONFLICT), "no armed");
}

static void a_machine_brings_its_serial_to_a_host_with_a_lower_one(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 0, 5);
	kit_expect(kit, arm(kit, "n2", "live", 0, 1), V(OK), "");
	change_two(kit, "n1", 2, "n2", 1);
	kit_expect(kit, arm(kit, "n2", "os", 0, 5), V(OK), "");
	kit_expect(kit, claim(kit, "n2", 1, "b"), V(CONFLICT), "no armed");
}

static void a_delayed_claim_does_not_take_a_later_arming(void **state)
{
	struct kit *kit = *state;
	Pxe__BootClaim late = PXE__BOOT_CLAIM__INIT;

	kit_expect(kit, arm(kit, "n1", "os", 1, 0), V(OK), "");
	late.host = text("n1");
	late.armed_ms = once_of(kit, "n1")->armed_ms;
	cancel(kit, "n1");
	kit_at(kit, 1000);
	kit_expect(kit, arm(kit, "n1", "os", 1, 0), V(OK), "");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &late), V(CONFLICT), "armed again");
	assert_int_equal(once_of(kit, "n1")->state, ONCE(ARMED));
	late.armed_ms = once_of(kit, "n1")->armed_ms;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &late), V(OK), "");
}

static void a_claim_from_before_the_permit_is_not_a_restart(void **state)
{
	struct kit *kit = *state;
	Pxe__BootClaim late = PXE__BOOT_CLAIM__INIT;

	kit_expect(kit, arm(kit, "n1", "os", 1, 0), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
	late.host = text("n1");
	late.boot = text("a");
	late.requested_ms = kit->now_ms + 1;
	kit_at(kit, 1000);
	kit_expect(kit, permit(kit, 1, "first"), V(OK), "");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &late), V(CONFLICT), "older than");
	assert_int_equal(once_of(kit, "n1")->state, ONCE(CLAIMED));
	late.requested_ms = kit->now_ms;
	kit_expect(
		kit, apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &late), V(CONFLICT), "no tries left");
	assert_int_equal(once_of(kit, "n1")->state, ONCE(FAILED));
}

static void a_running_installer_is_remembered_under_a_name_with_a_harmless_record(void **state)
{
	struct kit *kit = *state;

	kit_expect(kit, arm(kit, "n2", "os", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "n2", 2, "b"), V(OK), "");
	kit_expect(kit, report(kit, 2, END(OK)), V(OK), "");
	begin(kit, "os", 0, 0);
	change_two(kit, "n1", 2, "n2", 1);
	kit_expect(kit, arm(kit, "n2", "os", 0, 0), V(OK), "");
	cancel(kit, "n2");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "was cancelled");
}

static void a_running_installer_is_remembered_until_the_machine_restarts(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 0, 0);
	kit_expect(kit, arm(kit, "n1", "live", 0, 0), V(OK), "");
	kit_expect(kit, arm(kit, "n1", "live", 0, 0), V(OK), "");
	cancel(kit, "n1");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "was cancelled");
	begin(kit, "live", 0, 0);
	kit_expect(kit, arm(kit, "n1", "live", 0, 0), V(OK), "");
	cancel(kit, "n1");
	assert_null(model_once(kit->model, "n1"));
}

static void a_new_name_in_one_set_keeps_the_installation(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 0, 1);
	change_two(kit, "n1", 0, "db1", 1);
	kit_expect(kit, permit(kit, 1, "k1"), V(OK), "");
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	change_two(kit, "db1", 0, "db2", 1);
	kit_expect(kit, arm(kit, "db2", "os", 0, 1), V(OK), "");
	assert_int_equal(once_of(kit, "db2")->state, ONCE(DONE));
	assert_null(model_detached_once(kit->model, mac_of(1)));
}

static void a_removed_host_is_disarmed_and_its_machine_keeps_the_serial(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 0, 1);
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, "n1", false), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "no longer host n1");
	kit_expect(kit, claim_usual(kit, 1), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k2"), V(OK), "");
	kit_expect(kit, kit_host(kit, "db1", 1, 0, NULL), V(OK), "");
	kit_expect(kit, arm(kit, "db1", "os", 0, 1), V(OK), "");
	assert_int_equal(once_of(kit, "db1")->state, ONCE(FAILED));
	kit_expect(kit, arm(kit, "db1", "os", 0, 2), V(OK), "");
	assert_int_equal(once_of(kit, "db1")->state, ONCE(ARMED));
}

static void see(struct kit *kit, unsigned machine, ProtobufCBinaryData uuid)
{
	Pxe__Machine record = PXE__MACHINE__INIT, *records[] = {&record};
	Pxe__Seen seen = PXE__SEEN__INIT;

	record.mac = mac_of(machine);
	record.uuid = uuid;
	seen.machines = records;
	seen.n_machines = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_SEEN, &seen), V(OK), "");
}

static void a_host_with_only_a_uuid_is_erased_on_one_board(void **state)
{
	struct kit *kit = *state;
	Pxe__Host host = PXE__HOST__INIT;

	host.name = text("u1");
	host.uuid = kit_bytes("0123456789abcdef", 16);
	kit_expect(kit, kit_put_host(kit, &host), V(OK), "");
	see(kit, 3, host.uuid);
	kit_expect(kit, arm(kit, "u1", "os", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "u1", 3, "a"), V(OK), "");
	kit_expect(kit, claim(kit, "u1", 4, "b"), V(CONFLICT), "another machine");
	see(kit, 4, host.uuid);
	kit_expect(kit, arm(kit, "u1", "os", 0, 0), V(INVALID), "--mac");
	kit_expect(kit, arm(kit, "u1", "live", 0, 0), V(OK), "");
}

/* ---- locks */

static void a_lock_disarms_and_refuses_only_what_erases(void **state)
{
	struct kit *kit = *state;
	ProtobufCBinaryData own_macs[] = {mac_of(5), mac_of(1)};
	Pxe__BootPermit by_other_card = request_of(5, "k1", "sda");

	begin(kit, "os", 0, 0);
	lock_host(kit, "n1");
	assert_string_equal(once_of(kit, "n1")->text, "disarmed: host n1 was locked");
	kit_expect(kit, arm(kit, "n1", "old", 0, 0), V(CONFLICT), "host set n1 --locked no");
	kit_expect(kit, claim_usual(kit, 1), V(DENIED), "host n1 is locked");
	kit_expect(kit, permit(kit, 1, "k1"), V(DENIED), "host n1 is locked");
	by_other_card.own_mac = own_macs;
	by_other_card.n_own_mac = 2;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &by_other_card), V(DENIED),
		"n1 is locked");
	declare_harmless(kit, "live");
	kit_expect(kit, arm(kit, "n1", "live", 0, 0), V(OK), "");
	put_profile(kit, "live", PXE__ENDS__ENDS_REPORT, "");
	assert_string_equal(once_of(kit, "n1")->text, "disarmed: host n1 was locked");
}

static void a_lock_lets_a_permitted_installation_finish_but_not_restart(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os", 3, 0);
	kit_expect(kit, permit(kit, 1, "k1"), V(OK), "");
	lock_host(kit, "n1");
	assert_int_equal(once_of(kit, "n1")->tries_max, 1);
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
}

static void a_group_locks_the_machines_that_match_it(void **state)
{
	struct kit *kit = *state;
	char *patterns[] = {text("*:01")};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	kit_expect(kit, arm(kit, "n2", "os", 0, 0), V(OK), "");
	match.mac = match.user_class = patterns;
	match.n_mac = match.n_user_class = 1;
	group.name = text("db");
	group.match = &match;
	group.locked = true;
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(INVALID), "cannot be locked");
	match.n_user_class = 0;
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	assert_string_equal(once_of(kit, "n1")->text, "disarmed: group db was locked");
	assert_int_equal(once_of(kit, "n2")->state, ONCE(ARMED));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_kernel_that_erases_uses_up_a_try),
		TEST(requests_without_a_boot_id_are_separate_erasures),
		TEST(the_same_number_is_a_further_try_once_the_system_has_started),
		TEST(no_permit_follows_a_cancel_until_the_machine_has_restarted),
		TEST(no_permit_follows_a_success_or_the_time_limit),
		TEST(a_boot_that_ends_with_its_address_gets_one_permit),
		TEST(what_the_installer_says_of_itself_can_only_refuse),
		TEST(a_profile_that_asks_for_a_permit_erases),
		TEST(an_item_of_the_built_in_menu_gets_the_permit_of_a_one_time_menu),
		TEST(only_the_cards_that_were_armed_get_an_erasing_boot),
		TEST(swapped_names_disarm_and_both_machines_keep_the_serial),
		TEST(a_machine_brings_its_serial_to_a_host_with_a_lower_one),
		TEST(a_delayed_claim_does_not_take_a_later_arming),
		TEST(a_claim_from_before_the_permit_is_not_a_restart),
		TEST(a_running_installer_is_remembered_under_a_name_with_a_harmless_record),
		TEST(a_running_installer_is_remembered_until_the_machine_restarts),
		TEST(a_new_name_in_one_set_keeps_the_installation),
		TEST(a_removed_host_is_disarmed_and_its_machine_keeps_the_serial),
		TEST(a_host_with_only_a_uuid_is_erased_on_one_board),
		TEST(a_lock_disarms_and_refuses_only_what_erases),
		TEST(a_lock_lets_a_permitted_installation_finish_but_not_restart),
		TEST(a_group_locks_the_machines_that_match_it),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
