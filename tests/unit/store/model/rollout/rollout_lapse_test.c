/* A rollout may take many days, but does not continue when nobody attends to it [P10]. */
#include "tests/unit/store/model/rollout/rollout_kit.h"

#define HOUR_MS UINT64_C(3600000)

static void lapse(struct kit *kit, unsigned machine)
{
	assert_int_not_equal(claim(kit, names[machine - 1], machine, "a"), V(OK));
	advance(kit);
}

static void install_slowly(struct kit *kit, Pxe__RolloutOptions options, uint64_t wait_ms)
{
	start(kit, options);
	for (unsigned machine = 1; machine <= HOSTS; machine++) {
		pass(kit, wait_ms);
		load(kit, machine);
		pass(kit, HOUR_MS);
		install(kit, machine, END(OK));
	}
	EXPECT(DONE, "DDDDDD");
}

static void each_batch_has_a_day_of_its_own(void **state)
{
	install_slowly(*state, options_of(0, 1, 0), 24 * HOUR_MS - 1000);
}

static void within_applies_to_each_batch(void **state)
{
	Pxe__RolloutOptions options = options_of(0, 1, 0);

	options.within_s = 4 * 86400;
	install_slowly(*state, options, 90 * HOUR_MS);
}

static void a_longer_time_limit_replaces_the_day(void **state)
{
	Pxe__RolloutOptions options = options_of(0, 1, 0);

	options.time_limit_s = 4 * 86400;
	install_slowly(*state, options, 90 * HOUR_MS);
}

static void a_lapsed_host_pauses_the_rollout(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 2, 0));
	pass(kit, 12 * HOUR_MS);
	install(kit, 1, END(OK));
	pass(kit, 12 * HOUR_MS);
	lapse(kit, 2);
	EXPECT(PAUSED, "DF....");
	assert_int_equal(model_rollout(kit->model, 1)->stop, ROLLOUT_STOP(LAPSED));
	pass(kit, 100 * HOUR_MS);
	change(kit, ROLLOUT_ACTION(RESUME), true);
	EXPECT(RUNNING, "Daa...");
}

static void a_rollout_arms_no_batch_after_a_long_outage(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 2, 0);

	options.time_limit_s = 1800;
	start(kit, options);
	pass(kit, 24 * HOUR_MS);
	advance(kit);
	EXPECT(PAUSED, "FF....");
}

static void a_rollout_lapses_after_the_upgrade(void **state)
{
	struct kit *kit = *state;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	kit_fini(kit);
	kit_init_at(kit, STATE_LEVEL_MIN);
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "curl {{permit_url}}");
	for (unsigned i = 0; i < HOSTS; i++)
		kit_expect(kit, kit_host(kit, names[i], i + 1, 0, NULL), V(OK), "");
	start(kit, options_of(0, 1, 0));
	pass(kit, 100 * HOUR_MS);
	raise.level = STATE_LEVEL_LAPSE;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise), V(OK), "");
	install(kit, 1, END(FAILED));
	EXPECT(RUNNING, "Fa....");
	pass(kit, 23 * HOUR_MS);
	load(kit, 2);
	pass(kit, HOUR_MS);
	install(kit, 2, END(FAILED));
	EXPECT(PAUSED, "FF....");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_batch_has_a_day_of_its_own),
		TEST(within_applies_to_each_batch),
		TEST(a_longer_time_limit_replaces_the_day),
		TEST(a_lapsed_host_pauses_the_rollout),
		TEST(a_rollout_arms_no_batch_after_a_long_outage),
		TEST(a_rollout_lapses_after_the_upgrade),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
