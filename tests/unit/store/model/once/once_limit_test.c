/* Every permission to erase ends [P10]. No test waits for the nodes to propose that end. */
#include "store/model/host/apply_waiting.h"
#include "tests/unit/store/model/once/once_kit.h"

#define DAY_MS   (24 * HOUR_MS)
#define LIMIT_MS (DEFAULT_TIME_LIMIT_H * HOUR_MS)

static Pxe__Verdict arm_within(struct kit *kit, const char *profile, uint32_t within_s)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;

	once.host = text("n1");
	once.profile = text(profile);
	once.within_s = within_s;
	return apply(kit, PXE__COMMAND__OP_BOOT_ONCE, &once);
}

static Pxe__Verdict request(struct kit *kit, const char *item, bool for_answers)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.host = text("n1");
	message.mac = mac_of(1);
	message.boot = text("a");
	message.item = text(item);
	message.for_answers = message.by_installer = for_answers;
	return apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &message);
}

static Pxe__Verdict set_limit(struct kit *kit, uint32_t limit_s)
{
	Pxe__Settings settings = *model_settings(kit->model);
	Pxe__Put put = PXE__PUT__INIT;

	settings.arming_limit_s = limit_s;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = msg_copy(&settings.base);
	put.level = state_level_max();
	const Pxe__Verdict verdict = kit_put(kit, &put);

	pxe__settings__free_unpacked(put.settings, NULL);
	return verdict;
}

static void declare(struct kit *kit, const char *name, Pxe__Erases erases, uint32_t time_limit_s)
{
	Pxe__Put put = PXE__PUT__INIT;

	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = msg_copy(&model_profile(kit->model, name)->base);
	put.profile->erases = erases;
	put.profile->time_limit_s = time_limit_s;
	put.level = state_level_max();
	MUST(kit_put(kit, &put));
	pxe__profile__free_unpacked(put.profile, NULL);
}

static void start_at_level_8(struct kit *kit)
{
	kit_fini(kit);
	init_at(kit, STATE_LEVEL_MIN);
}

static void upgrade(struct kit *kit)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	raise.level = STATE_LEVEL_LAPSE;
	MUST(apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise));
}

static void correct_time(struct kit *kit, int64_t offset_ms)
{
	Pxe__TimeCorrect correct = PXE__TIME_CORRECT__INIT;

	correct.offset_ms = offset_ms;
	MUST(apply(kit, PXE__COMMAND__OP_TIME_CORRECT, &correct));
}

/* ---- armings */

static void an_arming_that_may_erase_lapses_after_a_day(void **state)
{
	struct kit *kit = *state;
	const char *profiles[] = {"os", "blind", "quiet", "live", "choice", "menu"};

	for (size_t i = 0; i < sizeof profiles / sizeof *profiles; i++) {
		MUST(arm(kit, "n1", profiles[i], 3, 0));
		pass(kit, DAY_MS - 1);
		assert_true(once_applies(n1(kit), "a", kit->now_ms));
		pass(kit, 1);
		NEVER(request(kit, "", true));
		NEVER(permit(kit, 1, "k1"));
		kit_expect(kit, claim(kit, "n1", 1, "a"), V(CONFLICT), "has lapsed");
		EXPECT(FAILED);
	}
}

static void a_harmless_arming_waits_for_as_long_as_it_is_harmless(void **state)
{
	struct kit *kit = *state;

	declare(kit, "live", ERASES(NO), 0);
	MUST(arm(kit, "n1", "live", 3, 0));
	pass(kit, 30 * DAY_MS);
	assert_true(once_applies(n1(kit), "a", kit->now_ms));
	declare(kit, "live", ERASES(UNKNOWN), 0);
	EXPECT(CANCELLED);
}

static void an_arming_with_its_own_time_ignores_the_setting(void **state)
{
	struct kit *kit = *state;

	NEVER(arm_within(kit, "os", 59));
	NEVER(arm_within(kit, "os", 366 * 86400));
	assert_null(n1(kit));
	MUST(arm_within(kit, "os", 60 * 86400));
	MUST(set_limit(kit, 3600));
	pass(kit, 60 * DAY_MS - 1);
	assert_true(once_applies(n1(kit), "a", kit->now_ms));
	pass(kit, 1);
	NEVER(claim(kit, "n1", 1, "a"));
}

static void the_limit_can_be_removed_and_restored(void **state)
{
	struct kit *kit = *state;

	MUST(arm(kit, "n1", "os", 3, 0));
	MUST(set_limit(kit, FIELD_NO_LIMIT));
	pass(kit, 400 * DAY_MS);
	assert_true(once_applies(n1(kit), "a", kit->now_ms));
	MUST(set_limit(kit, 0));
	MUST(set_limit(kit, FIELD_NO_LIMIT));
	NEVER(claim(kit, "n1", 1, "a"));
}

static void an_outage_that_only_the_clocks_show_counts(void **state)
{
	struct kit *kit = *state;

	MUST(arm(kit, "n1", "os", 3, 0));
	correct_time(kit, (int64_t)HOUR_MS);
	assert_int_equal(n1(kit)->lapses_ms, kit->now_ms + DAY_MS - HOUR_MS);
	correct_time(kit, (int64_t)DAY_MS);
	NEVER(claim(kit, "n1", 1, "a"));

	begin(kit, "os");
	const uint64_t claimed_ms = n1(kit)->claimed_ms;

	assert_true(once_is_of_boot(n1(kit), "", kit->now_ms));
	correct_time(kit, (int64_t)(DAY_MS + 12 * HOUR_MS));
	assert_int_equal(n1(kit)->claimed_ms, claimed_ms);
	assert_false(once_is_of_boot(n1(kit), "", kit->now_ms));
	MUST(permit(kit, 1, "k1"));
	NEVER(claim(kit, "n1", 1, "b"));

	begin(kit, "os");
	correct_time(kit, (int64_t)(30 * DAY_MS));
	NEVER(permit(kit, 1, "k2"));
}

/* ---- tries */

static void a_try_without_a_report_has_the_time_limit(void **state)
{
	struct kit *kit = *state;

	begin(kit, "quiet");
	pass(kit, LIMIT_MS - 1);
	MUST(claim(kit, "n1", 1, "b"));
	pass(kit, LIMIT_MS);
	NEVER(request(kit, "", true));
	NEVER(claim(kit, "n1", 1, "c"));
	assert_string_equal(n1(kit)->text, "no result within the time limit of 2h");
	expect_stopped(kit);
}

static void a_slow_installer_has_the_time_limit_of_its_profile(void **state)
{
	struct kit *kit = *state;
	Pxe__BootPermit second = request_of(1, "k1", "sda");

	declare(kit, "quiet", ERASES(YES), 8 * 3600);
	begin(kit, "quiet");
	MUST(report(kit, 1, END(ADDRESS)));
	pass(kit, 8 * HOUR_MS - 1);
	MUST(permit(kit, 1, "k1"));
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &second));
	pass(kit, 1);
	NEVER(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &second));
}

static void a_menu_that_stays_open_starts_no_installer_after_the_limit(void **state)
{
	struct kit *kit = *state;

	begin(kit, "choice");
	pass(kit, LIMIT_MS);
	NEVER(request(kit, "blind", false));
	EXPECT(FAILED);
}

static void the_items_of_a_menu_extend_a_try_only_until_the_lapse(void **state)
{
	struct kit *kit = *state;
	unsigned hours = 0;

	begin(kit, "choice");
	while (hours < 100 && request(kit, hours % 2 == 0 ? "os" : "blind", false) == V(OK)) {
		pass(kit, HOUR_MS);
		hours++;
	}
	assert_int_equal(hours, 24 + DEFAULT_TIME_LIMIT_H);
}

static void a_queue_extends_a_try_only_until_the_lapse(void **state)
{
	struct kit *kit = *state;
	Pxe__Seen seen = PXE__SEEN__INIT;
	char *host = text("n1");

	seen.waiting = &host;
	seen.n_waiting = 1;
	begin(kit, "os");
	MUST(permit(kit, 1, "k1"));
	for (uint64_t ms = 0; ms < DAY_MS + HOUR_MS; ms += WAITING_REPORT_MS) {
		pass(kit, WAITING_REPORT_MS);
		MUST(apply(kit, PXE__COMMAND__OP_SEEN, &seen));
	}
	assert_int_equal(n1(kit)->deadline_ms, n1(kit)->armed_ms + DAY_MS + LIMIT_MS);
	MUST(permit(kit, 1, "k2"));
	assert_int_equal(n1(kit)->deadline_ms, kit->now_ms + LIMIT_MS);
}

/* ---- the upgrade */

static void an_existing_arming_gets_a_day_from_the_upgrade(void **state)
{
	struct kit *kit = *state;

	start_at_level_8(kit);
	NEVER(arm_within(kit, "os", 3600));
	NEVER(set_limit(kit, FIELD_NO_LIMIT));
	MUST(arm(kit, "n1", "live", 3, 0));
	pass(kit, 30 * DAY_MS);
	upgrade(kit);
	MUST(set_limit(kit, 0)); /* Any change of the settings stores the limit again. */
	pass(kit, DAY_MS - 1);
	assert_true(once_applies(n1(kit), "a", kit->now_ms));
	pass(kit, 1);
	NEVER(claim(kit, "n1", 1, "a"));
}

static void an_existing_limit_outlasts_the_upgrade(void **state)
{
	struct kit *kit = *state;

	start_at_level_8(kit);
	MUST(set_limit(kit, 7 * 86400));
	MUST(arm(kit, "n1", "os", 3, 0));
	pass(kit, DAY_MS);
	upgrade(kit);
	assert_int_equal(n1(kit)->lapses_ms, n1(kit)->armed_ms + 7 * DAY_MS);
}

static void an_existing_try_gets_its_time_limit_from_the_upgrade(void **state)
{
	struct kit *kit = *state;

	start_at_level_8(kit);
	begin(kit, "quiet");
	pass(kit, 30 * DAY_MS);
	upgrade(kit);
	pass(kit, LIMIT_MS - 1);
	assert_true(once_applies(n1(kit), "a", kit->now_ms));
	pass(kit, 1);
	expect_stopped(kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_arming_that_may_erase_lapses_after_a_day),
		TEST(a_harmless_arming_waits_for_as_long_as_it_is_harmless),
		TEST(an_arming_with_its_own_time_ignores_the_setting),
		TEST(the_limit_can_be_removed_and_restored),
		TEST(an_outage_that_only_the_clocks_show_counts),
		TEST(a_try_without_a_report_has_the_time_limit),
		TEST(a_slow_installer_has_the_time_limit_of_its_profile),
		TEST(a_menu_that_stays_open_starts_no_installer_after_the_limit),
		TEST(the_items_of_a_menu_extend_a_try_only_until_the_lapse),
		TEST(a_queue_extends_a_try_only_until_the_lapse),
		TEST(an_existing_arming_gets_a_day_from_the_upgrade),
		TEST(an_existing_limit_outlasts_the_upgrade),
		TEST(an_existing_try_gets_its_time_limit_from_the_upgrade),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
