/* Which serials arm a one-time boot, and which boots a site file takes back [P10]. */
#include "store/model/lookup/lookup_serial.h"
#include "store/model/state/internal.h"
#include "tests/unit/store/model/boot_kit.h"

#define API ""

/* Hosts n1 and n2 are machines 1 and 2. */
static int setup_at(void **state, uint32_t level)
{
	struct kit *kit = calloc(1, sizeof *kit);

	assert_non_null(kit);
	kit_init_at(kit, level);
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "{{permit_url}}");
	put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, "");
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NULL), V(OK), "");
	kit_expect(kit, kit_host(kit, "n2", 2, 0, NULL), V(OK), "");
	*state = kit;
	return 0;
}

static int setup(void **state)
{
	return setup_at(state, state_level_max());
}

static int setup_level_8(void **state)
{
	return setup_at(state, STATE_LEVEL_MIN);
}

static void restore(struct kit *kit)
{
	kit_expect(kit, kit_recover(kit, 1, model_epoch(kit->model) + 1, true, 0), V(OK), "");
}

static void raise_level(struct kit *kit)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	raise.level = STATE_LEVEL_SERIAL_SOURCES;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise), V(OK), "");
}

static bool is_open(const struct kit *kit, const char *host)
{
	return once_is_open(model_once(kit->model, host));
}

/* These three return whether the host is armed afterwards. */
static bool request(
	struct kit *kit, const char *file, const char *host, uint32_t serial, bool is_new)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	once.host = text(host);
	once.profile = text("os");
	once.serial = serial;
	once.serial_is_new = is_new;
	once.file = text(file);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once), V(OK), "");
	return is_open(kit, host);
}

static bool arms(struct kit *kit, const char *file, const char *host, uint32_t serial)
{
	return request(kit, file, host, serial, false);
}

static bool take_back(struct kit *kit, const char *file, const char *host, uint32_t serial)
{
	Pxe__BootCancel message = PXE__BOOT_CANCEL__INIT;

	message.host = text(host);
	message.serial = serial;
	message.file = text(file);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CANCEL, &message), V(OK), "");
	return is_open(kit, host);
}

static void install(struct kit *kit, const char *host, unsigned machine)
{
	kit_expect(kit, claim(kit, host, machine, "a"), V(OK), "");
	kit_expect(kit, permit(kit, machine, "k1"), V(OK), "");
	kit_expect(kit, report(kit, machine, END(OK)), V(OK), "");
}

/* ---- first serials */

static void the_first_serial_of_each_source_is_only_recorded(void **state)
{
	struct kit *kit = *state;

	assert_false(arms(kit, "rack", "n1", 2));
	assert_false(arms(kit, "rack", "n1", 2));
	assert_int_not_equal(claim(kit, "n1", 1, "a"), V(OK));
	assert_false(arms(kit, "rack", "n2", 1));
	assert_false(arms(kit, "other", "n1", 3));
	assert_false(arms(kit, API, "n1", 4));
	assert_true(arms(kit, API, "n1", 5));
	install(kit, "n1", 1);
	assert_false(arms(kit, API, "n1", 5));
	assert_true(arms(kit, "rack", "n2", 2));
}

static void after_a_restore_each_serial_is_a_first_one(void **state)
{
	struct kit *kit = *state;

	assert_false(arms(kit, API, "n1", 1));
	assert_true(request(kit, API, "n2", 1, true));
	restore(kit);
	assert_false(arms(kit, API, "n2", 2));
	assert_false(arms(kit, API, "n1", 1));
	assert_true(arms(kit, API, "n1", 2));
	kit_expect(kit, kit_recover(kit, 1, model_epoch(kit->model) + 1, false, 0), V(OK), "");
	assert_false(arms(kit, API, "n1", 3));
}

static void a_removed_host_leaves_its_source_with_the_machine_until_a_restore(void **state)
{
	struct kit *kit = *state;

	for (uint32_t serial = 1; serial <= 3; serial++) {
		assert_int_equal(arms(kit, "rack", "n1", serial), serial == 2);
		kit_expect(kit, kit_delete(kit, KIND(HOST), "n1", false), V(OK), "");
		if (serial == 2)
			restore(kit);
		kit_expect(kit, kit_host(kit, "n1", 1, 0, NULL), V(OK), "");
	}
}

static void a_recorded_serial_is_armed_once_on_request(void **state)
{
	struct kit *kit = *state;

	assert_false(arms(kit, API, "n1", 1));
	assert_true(request(kit, API, "n1", 1, true));
	cancel(kit, "n1");
	assert_false(request(kit, API, "n1", 1, true));

	/* An installation by command stands for the serial that is recorded after it. */
	assert_true(arms(kit, API, "n2", 0));
	install(kit, "n2", 2);
	assert_false(arms(kit, API, "n2", 1));
	assert_false(request(kit, API, "n2", 1, true));
	assert_int_equal(model_once(kit->model, "n2")->state, ONCE(DONE));
}

static Pxe__Verdict restate(struct kit *kit, const char *profile, uint32_t within_s, bool is_new)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	once.host = text("n1");
	once.profile = text(profile);
	once.serial = 1;
	once.within_s = within_s;
	once.serial_is_new = is_new;
	return apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once);
}

static void a_recorded_serial_is_new_for_a_day(void **state)
{
	struct kit *kit = *state;

	assert_false(arms(kit, API, "n1", 1));
	assert_false(arms(kit, API, "n2", 1));
	kit_at(kit, 23 * 3600 * 1000);
	assert_false(arms(kit, API, "n1", 1));
	assert_true(request(kit, API, "n2", 1, true));
	kit_at(kit, 25 * 3600 * 1000);
	kit_expect(kit, restate(kit, "os", 0, true), V(CONFLICT), "higher serial");
	assert_false(arms(kit, API, "n1", 1));
	assert_true(arms(kit, API, "n1", 2));
}

static void an_open_boot_is_not_edited_with_the_same_serial(void **state)
{
	struct kit *kit = *state;

	kit_expect(kit, restate(kit, "os", 7200, true), V(OK), "");
	kit_expect(kit, restate(kit, "os", 7200, false), V(OK), "");
	kit_expect(kit, restate(kit, "os", 3600, false), V(CONFLICT), "'within'");
	kit_expect(kit, restate(kit, "os", 0, false), V(CONFLICT), "'within'");
	kit_expect(kit, restate(kit, "live", 7200, false), V(CONFLICT), "higher serial");
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
	kit_expect(kit, restate(kit, "live", 7200, false), V(CONFLICT), "higher serial");
	install(kit, "n1", 1);
	kit_expect(kit, restate(kit, "live", 0, false), V(OK), "");
	kit_expect(kit, arm(kit, "n1", "live", 0, 0), V(OK), "");
	kit_expect(kit, restate(kit, "os", 7200, false), V(OK), "");
}

static void at_level_8_a_repeated_serial_is_never_refused(void **state)
{
	struct kit *kit = *state;

	restore(kit);
	assert_false(arms(kit, API, "n1", 1));
	kit_at(kit, 48 * 3600 * 1000);
	assert_true(request(kit, API, "n1", 1, true));
	kit_expect(kit, restate(kit, "live", 0, false), V(OK), "");
	raise_level(kit);
	kit_expect(kit, restate(kit, "live", 0, false), V(CONFLICT), "higher serial");
}

static void a_boot_of_another_profile_does_not_stand_for_a_serial(void **state)
{
	struct kit *kit = *state;

	kit_expect(kit, arm(kit, "n1", "live", 0, 0), V(OK), "");
	assert_true(arms(kit, "rack", "n1", 1));
	assert_string_equal(model_once(kit->model, "n1")->profile, "live");
	assert_true(request(kit, "rack", "n1", 1, true));
	assert_string_equal(model_once(kit->model, "n1")->profile, "os");
}

static void a_recorded_serial_does_not_show_an_earlier_success(void **state)
{
	struct kit *kit = *state;

	assert_true(request(kit, "rack", "n1", 1, true));
	install(kit, "n1", 1);
	assert_false(arms(kit, "copy", "n1", 2));
	assert_int_equal(once_phase(model_once(kit->model, "n1")), ONCE_PHASE(NOT_ARMED));
}

/* ---- taking a serial back */

static void a_serial_that_is_taken_back_in_time_arms_again(void **state)
{
	struct kit *kit = *state;

	assert_true(request(kit, "rack", "n1", 5, true));
	assert_true(take_back(kit, "rack", "n1", 4));
	assert_false(take_back(kit, "rack", "n1", 5));
	assert_false(arms(kit, "rack", "n1", 4));
	assert_true(arms(kit, "rack", "n1", 5));
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
	assert_false(take_back(kit, "rack", "n1", 5));
	assert_int_equal(permit(kit, 1, "k1"), V(DENIED));
	assert_true(arms(kit, "rack", "n1", 5));
}

static void a_serial_that_had_its_permit_is_spent(void **state)
{
	struct kit *kit = *state;

	assert_true(request(kit, "rack", "n1", 2, true));
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "k1"), V(OK), "");
	assert_false(take_back(kit, "rack", "n1", 2));
	assert_false(request(kit, "rack", "n1", 2, true));
}

static void a_deleted_serial_returns_as_a_first_one(void **state)
{
	struct kit *kit = *state;

	assert_true(request(kit, "rack", "n1", 2, true));
	assert_false(take_back(kit, "", "n1", 2));
	assert_false(arms(kit, "rack", "n1", 2));
	assert_true(request(kit, "rack", "n1", 2, true));
}

static void the_arming_of_an_operator_is_not_taken_back(void **state)
{
	struct kit *kit = *state;

	assert_true(request(kit, "rack", "n1", 2, true));
	assert_true(arms(kit, API, "n1", 0));
	assert_true(take_back(kit, "rack", "n1", 2));

	/* This command keeps the try. */
	assert_true(request(kit, "rack", "n2", 2, true));
	kit_expect(kit, claim(kit, "n2", 2, "a"), V(OK), "");
	assert_true(arms(kit, API, "n2", 0));
	assert_true(take_back(kit, "rack", "n2", 2));
}

/* ---- feature level 8 */

static void the_upgrade_keeps_serials_and_lets_a_file_disarm(void **state)
{
	struct kit *kit = *state;

	assert_true(arms(kit, API, "n1", 1));
	install(kit, "n1", 1);
	assert_true(arms(kit, API, "n2", 2));
	raise_level(kit);
	assert_true(arms(kit, "rack", "n1", 2));
	assert_false(take_back(kit, "rack", "n2", 2));
	kit_expect(kit, kit_host(kit, "n3", 3, 0, NULL), V(OK), "");
	assert_false(arms(kit, "rack", "n3", 1));
}

static void the_upgrade_keeps_the_doubt_of_a_restore(void **state)
{
	struct kit *kit = *state;

	assert_true(arms(kit, API, "n1", 1));
	assert_true(arms(kit, API, "n2", 1));
	restore(kit);
	assert_false(arms(kit, API, "n1", 2));
	raise_level(kit);
	assert_null(internal_at(kit->model, RECORD_KNOWN_HOST, 0));
	assert_true(arms(kit, "rack", "n1", 3));
	assert_false(arms(kit, "rack", "n2", 2));
}

/* Machine 3 may have run serial 7 after the backup was taken. */
static void at_level_8_a_host_with_another_machine_is_in_doubt_again(void **state)
{
	struct kit *kit = *state;

	restore(kit);
	assert_false(arms(kit, API, "n1", 3));
	kit_expect(kit, kit_host(kit, "n1", 3, 0, NULL), V(OK), "");
	assert_false(arms(kit, API, "n1", 7));
	assert_true(arms(kit, API, "n1", 8));
}

static void at_level_8_an_operator_ends_only_the_doubt_that_they_saw(void **state)
{
	struct kit *kit = *state;
	Pxe__SerialsKnown known = PXE__SERIALS_KNOWN__INIT;

	restore(kit);
	known.all = true;
	known.lost_ms = model_serials_lost_ms(kit->model);
	restore(kit);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_SERIALS_KNOWN, &known), V(CONFLICT), "again");
	assert_false(arms(kit, API, "n1", 1));
	known.lost_ms = model_serials_lost_ms(kit->model);
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_SERIALS_KNOWN, &known), V(OK), "");
	assert_null(internal_at(kit->model, RECORD_KNOWN_HOST, 0));
	assert_true(arms(kit, API, "n2", 1));
}

#define TEST(name)     cmocka_unit_test_setup_teardown(name, setup, teardown)
#define OLD_TEST(name) cmocka_unit_test_setup_teardown(name, setup_level_8, teardown)
int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_first_serial_of_each_source_is_only_recorded),
		TEST(after_a_restore_each_serial_is_a_first_one),
		TEST(a_removed_host_leaves_its_source_with_the_machine_until_a_restore),
		TEST(a_recorded_serial_is_armed_once_on_request),
		TEST(a_recorded_serial_is_new_for_a_day),
		TEST(an_open_boot_is_not_edited_with_the_same_serial),
		OLD_TEST(at_level_8_a_repeated_serial_is_never_refused),
		TEST(a_boot_of_another_profile_does_not_stand_for_a_serial),
		TEST(a_recorded_serial_does_not_show_an_earlier_success),
		TEST(a_serial_that_is_taken_back_in_time_arms_again),
		TEST(a_serial_that_had_its_permit_is_spent),
		TEST(a_deleted_serial_returns_as_a_first_one),
		TEST(the_arming_of_an_operator_is_not_taken_back),
		OLD_TEST(the_upgrade_keeps_serials_and_lets_a_file_disarm),
		OLD_TEST(the_upgrade_keeps_the_doubt_of_a_restore),
		OLD_TEST(at_level_8_a_host_with_another_machine_is_in_doubt_again),
		OLD_TEST(at_level_8_an_operator_ends_only_the_doubt_that_they_saw),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
