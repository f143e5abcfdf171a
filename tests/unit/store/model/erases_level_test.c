/* Locks hold against declared and guessed erasure from STATE_LEVEL_ERASES on [P10]. */
#include "tests/unit/store/model/boot_kit.h"

#define KICKSTART "inst.ks=http://10.0.0.1/ks.cfg"

static int setup(void **state)
{
	*state = calloc(1, sizeof(struct kit));
	assert_non_null(*state);
	return 0;
}

static Pxe__Verdict put_os(struct kit *kit, const char *args, Pxe__Erases erases, uint32_t writer)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	profile.name = profile.kernel = profile.image = text("os");
	profile.args = text(args);
	profile.erases = erases;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	put.level = writer;
	return kit_put(kit, &put);
}

static void put_locked_host(struct kit *kit, const char *more_args)
{
	ProtobufCBinaryData mac = mac_of(1);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	host.name = text("n1");
	host.mac = &mac;
	host.n_mac = 1;
	host.locked = true;
	host.more_args = text(more_args);
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

static void begin_armed(struct kit *kit, uint32_t level, const char *args)
{
	kit_init_at(kit, level);
	kit_expect(kit, put_os(kit, args, ERASES(UNKNOWN), level), V(OK), "");
	put_locked_host(kit, "");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
}

static void assert_disarmed(struct kit *kit)
{
	assert_int_equal(model_once(kit->model, "n1")->state, ONCE(FAILED));
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(CONFLICT), "is locked");
}

static void raising_the_level_disarms_a_locked_host(void **state)
{
	struct kit *kit = *state;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	begin_armed(kit, STATE_LEVEL_ERASES - 1, KICKSTART);
	assert_int_equal(put_os(kit, "", ERASES(YES), STATE_LEVEL_ERASES), V(UNSUPPORTED));
	raise.level = STATE_LEVEL_ERASES;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise), V(OK), "");
	assert_disarmed(kit);
}

static void below_the_level_a_locked_host_stays_armed_but_cannot_claim(void **state)
{
	struct kit *kit = *state;

	begin_armed(kit, STATE_LEVEL_ERASES - 1, "");
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "");
	kit_expect(kit, claim(kit, "n1", 1, "a"), V(DENIED), "host n1 is locked");
}

static void a_declaration_disarms_a_locked_host(void **state)
{
	struct kit *kit = *state;

	begin_armed(kit, STATE_LEVEL_ERASES, "");
	kit_expect(kit, put_os(kit, "", ERASES(YES), STATE_LEVEL_ERASES), V(OK), "");
	assert_disarmed(kit);
}

static void the_arguments_of_a_locked_host_disarm_it(void **state)
{
	struct kit *kit = *state;

	begin_armed(kit, STATE_LEVEL_ERASES, "");
	put_locked_host(kit, KICKSTART);
	assert_disarmed(kit);
}

static void an_older_writer_keeps_no_until_it_writes_an_installer(void **state)
{
	struct kit *kit = *state;

	begin_armed(kit, STATE_LEVEL_ERASES, "");
	kit_expect(kit, put_os(kit, "", ERASES(NO), STATE_LEVEL_ERASES), V(OK), "");
	kit_expect(kit, put_os(kit, "quiet", ERASES(UNKNOWN), STATE_LEVEL_ERASES - 1), V(OK), "");
	assert_int_equal(model_profile(kit->model, "os")->erases, ERASES(NO));
	kit_expect(kit, put_os(kit, KICKSTART, ERASES(UNKNOWN), STATE_LEVEL_ERASES - 1), V(OK), "");
	assert_disarmed(kit);
}

static void a_profile_that_asks_for_a_permit_cannot_be_declared_harmless(void **state)
{
	struct kit *kit = *state;

	kit_init(kit);
	kit_expect(kit, put_os(kit, "p={{permit_url}}", ERASES(NO), STATE_LEVEL_ERASES), V(INVALID),
		"cannot be no");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(raising_the_level_disarms_a_locked_host),
		TEST(below_the_level_a_locked_host_stays_armed_but_cannot_claim),
		TEST(a_declaration_disarms_a_locked_host),
		TEST(the_arguments_of_a_locked_host_disarm_it),
		TEST(an_older_writer_keeps_no_until_it_writes_an_installer),
		TEST(a_profile_that_asks_for_a_permit_cannot_be_declared_harmless),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
