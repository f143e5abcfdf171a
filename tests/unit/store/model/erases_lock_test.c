/* Locks hold against declared and guessed erasure [P10]. */
#include "proto/rule/kind.h"
#include "tests/unit/store/model/boot_kit.h"

#define KICKSTART "inst.ks=http://10.0.0.1/ks.cfg"

static int setup(void **state)
{
	*state = calloc(1, sizeof(struct kit));
	assert_non_null(*state);
	return 0;
}

static Pxe__Verdict put_os(struct kit *kit, const char *args, Pxe__Erases erases, bool keeps)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	profile.name = profile.kernel = profile.image = text("os");
	profile.args = text(args);
	profile.erases = erases;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	put.level = state_level_max();
	put.keep_protection = keeps;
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

static void begin_armed(struct kit *kit, const char *args)
{
	kit_init_bare(kit);
	kit_expect(kit, put_os(kit, args, ERASES(NO), false), V(OK), "");
	put_locked_host(kit, "");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
}

static void assert_disarmed(struct kit *kit)
{
	assert_int_equal(model_once(kit->model, "n1")->state, ONCE(FAILED));
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(CONFLICT), "is locked");
}

static void a_declaration_disarms_a_locked_host(void **state)
{
	struct kit *kit = *state;

	begin_armed(kit, "");
	kit_expect(kit, put_os(kit, "", ERASES(YES), false), V(OK), "");
	assert_disarmed(kit);
}

/* Only feature level 8 lets a locked host be armed with an undeclared profile. */
static void the_arguments_of_a_locked_host_disarm_it(void **state)
{
	struct kit *kit = *state;

	kit_init_at(kit, STATE_LEVEL_MIN);
	kit_expect(kit, put_os(kit, "", ERASES(UNKNOWN), false), V(OK), "");
	put_locked_host(kit, "");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	put_locked_host(kit, KICKSTART);
	assert_disarmed(kit);
}

static void a_withdrawn_declaration_disarms_a_locked_host(void **state)
{
	struct kit *kit = *state;

	begin_armed(kit, "");
	kit_expect(kit, put_os(kit, "", ERASES(UNKNOWN), false), V(OK), "");
	assert_disarmed(kit);
}

static void a_lock_stops_an_undeclared_boot(void **state)
{
	struct kit *kit = *state;

	kit_init_bare(kit);
	kit_expect(kit, put_os(kit, "", ERASES(UNKNOWN), false), V(OK), "");
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NULL), V(OK), "");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	put_locked_host(kit, "");
	assert_disarmed(kit);
}

static void the_upgrade_stops_the_undeclared_boot_of_a_locked_host(void **state)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	struct kit *kit = *state;

	kit_init_at(kit, STATE_LEVEL_MIN);
	kit_expect(kit, put_os(kit, "", ERASES(UNKNOWN), false), V(OK), "");
	put_locked_host(kit, "");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	raise.level = STATE_LEVEL_FIRM_LOCKS;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise), V(OK), "");
	assert_disarmed(kit);
	kit_expect(kit, kit_delete(kit, KIND(HOST), "n1", true), V(CONFLICT), "lose the lock");
}

static void a_kept_declaration_of_no_lapses_with_an_installer(void **state)
{
	struct kit *kit = *state;

	begin_armed(kit, "");
	kit_expect(kit, put_os(kit, "", ERASES(NO), false), V(OK), "");
	kit_expect(kit, put_os(kit, "quiet", ERASES(UNKNOWN), true), V(OK), "");
	assert_int_equal(model_profile(kit->model, "os")->erases, ERASES(NO));
	kit_expect(kit, put_os(kit, KICKSTART, ERASES(UNKNOWN), true), V(OK), "");
	assert_disarmed(kit);
}

static void a_profile_that_asks_for_a_permit_cannot_be_declared_harmless(void **state)
{
	struct kit *kit = *state;

	kit_init(kit);
	kit_expect(kit, put_os(kit, "p={{permit_url}}", ERASES(NO), false), V(INVALID),
		"cannot be no");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_declaration_disarms_a_locked_host),
		TEST(the_arguments_of_a_locked_host_disarm_it),
		TEST(a_withdrawn_declaration_disarms_a_locked_host),
		TEST(a_lock_stops_an_undeclared_boot),
		TEST(the_upgrade_stops_the_undeclared_boot_of_a_locked_host),
		TEST(a_kept_declaration_of_no_lapses_with_an_installer),
		TEST(a_profile_that_asks_for_a_permit_cannot_be_declared_harmless),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
