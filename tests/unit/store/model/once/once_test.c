/* What the phases of a one-time boot promise [P10]: every stop stops, and every success is true. */
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_status.h"
#include "tests/unit/store/model/once/once_kit.h"

static void start_over(struct kit *kit)
{
	kit_fini(kit);
	init_at(kit, state_level_max());
}

static Pxe__Verdict choose(struct kit *kit, const char *boot, const char *item)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.host = text("n1");
	message.mac = mac_of(1);
	message.boot = text(boot);
	message.item = text(item);
	return apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &message);
}

static Pxe__Verdict succeed_as(struct kit *kit, uint64_t armed_ms, uint32_t attempt)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.mac = mac_of(1);
	end.kind = END(OK);
	end.once_ms = armed_ms;
	end.attempt = attempt;
	return kit_boot_end(kit, end);
}

/* ---- stops */

static void by_cancel(struct kit *kit)
{
	cancel(kit, "n1");
}

/* The stop outlasts the lock. */
static void by_lock(struct kit *kit)
{
	ProtobufCBinaryData mac = mac_of(1);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	lock_host(kit, "n1");
	host.name = text("n1");
	host.mac = &mac;
	host.n_mac = 1;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.level = state_level_max();
	MUST(kit_put(kit, &put));
	assert_false(model_host(kit->model, "n1")->locked);
}

static void by_recovery(struct kit *kit)
{
	MUST(kit_recover(kit, 1, model_epoch(kit->model) + 1, true, 0));
}

static void by_time_limit(struct kit *kit)
{
	pass(kit, DEFAULT_TIME_LIMIT_H * HOUR_MS);
	(void)report(kit, 1, END(SILENT));
}

static void by_removal(struct kit *kit)
{
	MUST(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, "n1", false));
	MUST(kit_host(kit, "n1", 1, 0, NULL));
}

/* The stops of rollouts are in rollout_test.c. */
static void (*const stops[])(struct kit *) = {
	by_cancel, by_lock, by_recovery, by_time_limit, by_removal};
#define STOP_COUNT (sizeof stops / sizeof *stops)

static void each_stop_leaves_no_try_and_no_permit(void **state)
{
	struct kit *kit = *state;

	for (size_t i = 0; i < STOP_COUNT; i++)
		for (unsigned steps = 0; steps < 3; steps++) {
			start_over(kit);
			begin(kit, "os");
			if (steps >= 1)
				MUST(report(kit, 1, END(PROGRESS)));
			if (steps >= 2)
				MUST(permit(kit, 1, "k1"));
			stops[i](kit);
			expect_stopped(kit);
			assert_int_equal(n1(kit)->state, ONCE(FAILED));
		}
}

static void a_boot_that_has_succeeded_but_can_get_a_permit_can_be_stopped(void **state)
{
	struct kit *kit = *state;

	for (size_t i = 0; i < STOP_COUNT; i++) {
		start_over(kit);
		begin(kit, "quiet");
		MUST(report(kit, 1, END(ADDRESS)));
		EXPECT(RUNNING);
		MUST(permit(kit, 1, "k1"));
		EXPECT(SUCCEEDED);
		stops[i](kit);
		expect_stopped(kit);
	}
}

static void a_group_lock_stops_a_boot_that_has_succeeded_but_can_get_a_permit(void **state)
{
	struct kit *kit = *state;
	char *patterns[] = {text("*:01")};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	begin(kit, "quiet");
	MUST(report(kit, 1, END(ADDRESS)));
	MUST(permit(kit, 1, "k1"));
	match.mac = patterns;
	match.n_mac = 1;
	group.name = text("db");
	group.match = &match;
	group.locked = true;
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	put.level = state_level_max();
	MUST(kit_put(kit, &put));
	group.locked = false;
	MUST(kit_put(kit, &put));
	expect_stopped(kit);
}

/* ---- results */

static void the_success_of_the_newest_try_counts_after_a_stop(void **state)
{
	struct kit *kit = *state;

	for (size_t i = 0; i < STOP_COUNT; i++) {
		start_over(kit);
		begin(kit, "os");
		MUST(permit(kit, 1, "k1"));
		stops[i](kit);
		(void)report(kit, 1, END(OK));
		assert_int_equal(once_phase(n1(kit)),
			stops[i] == by_removal ? ONCE_PHASE(CANCELLED) : ONCE_PHASE(SUCCEEDED));
		expect_stopped(kit);
	}
}

static void only_the_same_installation_is_completed_by_the_running_installer(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os");
	MUST(permit(kit, 1, "k1"));
	pass(kit, 1000);
	MUST(arm(kit, "n1", "os", 0, 0));
	MUST(report(kit, 1, END(OK)));
	EXPECT(SUCCEEDED);
	expect_stopped(kit);
	for (unsigned change = 0; change < 3; change++) {
		begin(kit, "os");
		MUST(permit(kit, 1, "k1"));
		pass(kit, 1000);
		if (change == 2)
			put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, ASKS " --quiet");
		MUST(arm(kit, "n1", change == 0 ? "blind" : "os", 0, change == 1 ? 7 : 0));
		(void)report(kit, 1, END(OK));
		EXPECT(ARMED);
	}
}

static void a_new_usual_profile_does_not_repeat_the_running_installation(void **state)
{
	struct kit *kit = *state;
	Pxe__Host host = *model_host(kit->model, "n1");
	Pxe__Put put = PXE__PUT__INIT;

	host.profile = text("live");
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.level = state_level_max();
	begin(kit, "os");
	MUST(permit(kit, 1, "k1"));
	pass(kit, 1000);
	MUST(arm(kit, "n1", "os", 3, 0));
	MUST(kit_put(kit, &put));
	MUST(report(kit, 1, END(OK)));
	EXPECT(SUCCEEDED);
}

static void the_token_of_another_try_ends_nothing(void **state)
{
	struct kit *kit = *state;

	begin(kit, "blind");
	const uint64_t first_ms = n1(kit)->armed_ms;

	begin(kit, "blind");
	kit_expect(kit, succeed_as(kit, first_ms, 1), V(STALE), "not from the newest try");
	MUST(claim(kit, "n1", 1, "b"));
	kit_expect(kit, succeed_as(kit, n1(kit)->armed_ms, 1), V(STALE), "not from the newest try");
	EXPECT(LOADING);
	MUST(succeed_as(kit, n1(kit)->armed_ms, 2));
	EXPECT(SUCCEEDED);
}

static void no_result_counts_after_a_usual_installer_has_started(void **state)
{
	struct kit *kit = *state;
	Pxe__BootClaim usual = PXE__BOOT_CLAIM__INIT;

	begin(kit, "blind");
	by_time_limit(kit);
	usual.mac = mac_of(1);
	usual.usual_profile = text("os");
	MUST(apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &usual));
	NEVER(succeed_as(kit, n1(kit)->armed_ms, 1));
	EXPECT(FAILED);
}

static void a_failure_overrides_only_a_recent_success(void **state)
{
	struct kit *kit = *state;
	Pxe__BootEnd failure = PXE__BOOT_END__INIT;

	failure.mac = mac_of(1);
	failure.kind = END(FAILED);
	failure.is_assumed = true;
	begin(kit, "blind");
	MUST(report(kit, 1, END(OK)));
	pass(kit, ONCE_MAY_FAIL_MS);
	NEVER(kit_boot_end(kit, failure));
	EXPECT(SUCCEEDED);
	begin(kit, "blind");
	MUST(report(kit, 1, END(OK)));
	pass(kit, ONCE_MAY_FAIL_MS - 1);
	MUST(kit_boot_end(kit, failure));
	NEVER(report(kit, 1, END(OK)));
	EXPECT(FAILED);
}

static void a_new_host_inherits_the_serial_but_no_result(void **state)
{
	struct kit *kit = *state;

	MUST(arm(kit, "n1", "blind", 0, 4));
	MUST(claim(kit, "n1", 1, "a"));
	MUST(report(kit, 1, END(OK)));
	by_removal(kit);
	MUST(arm(kit, "n1", "blind", 0, 4));
	EXPECT(NOT_ARMED);
	assert_int_equal(n1(kit)->state, ONCE(FAILED));
	NEVER(report(kit, 1, END(OK)));
	MUST(arm(kit, "n1", "blind", 0, 5));
	MUST(claim(kit, "n1", 1, "b"));
	MUST(report(kit, 1, END(OK)));
	MUST(kit_host(kit, "n1", 2, 0, NULL));
	EXPECT(NOT_ARMED);
}

/* ---- what was armed */

static void a_profile_that_begins_to_erase_disarms_its_hosts(void **state)
{
	struct kit *kit = *state;

	for (unsigned is_loaded = 0; is_loaded < 2; is_loaded++) {
		put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, "");
		MUST(arm(kit, "n1", "live", 3, 0));
		if (is_loaded)
			MUST(claim(kit, "n1", 1, "a"));
		put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, "still harmless");
		assert_true(once_is_open(n1(kit)));
		put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, ASKS);
		EXPECT(CANCELLED);
		assert_non_null(strstr(n1(kit)->text, "erases a disk now"));
		assert_int_equal(n1(kit)->disarmed_revision, model_revision(kit->model));
		NEVER(claim(kit, "n1", 1, "b"));
	}
	expect_stopped(kit);
}

static void a_menu_whose_item_begins_to_erase_disarms_its_hosts(void **state)
{
	struct kit *kit = *state;

	put_profile(kit, "os", PXE__ENDS__ENDS_ADDRESS, "");
	put_profile(kit, "blind", PXE__ENDS__ENDS_ADDRESS, "");
	begin(kit, "choice");
	put_profile(kit, "blind", PXE__ENDS__ENDS_ADDRESS, BLIND);
	EXPECT(CANCELLED);
}

static void a_menu_fails_if_its_installation_is_abandoned(void **state)
{
	struct kit *kit = *state;

	begin(kit, "choice");
	MUST(choose(kit, "a", "os"));
	MUST(permit(kit, 1, "k1"));
	MUST(claim(kit, "n1", 1, "b"));
	MUST(report(kit, 1, END(ADDRESS)));
	EXPECT(FAILED);
}

static void a_one_time_menu_becomes_the_job_of_its_item(void **state)
{
	struct kit *kit = *state;
	const char *menus[] = {"choice", "menu"};

	for (size_t i = 0; i < 2; i++) {
		begin(kit, menus[i]);
		MUST(choose(kit, "a", "os"));
		assert_int_equal(n1(kit)->tries, 1);
		assert_string_equal(model_once_profile(kit->model, n1(kit))->name, "os");
		NEVER(report(kit, 1, END(ADDRESS)));
		MUST(permit(kit, 1, "k1"));
		MUST(report(kit, 1, END(OK)));
		EXPECT(SUCCEEDED);
		assert_true(once_is_installation(n1(kit)));
	}
	begin(kit, "choice");
	(void)choose(kit, "a", "quiet"); /* It is no item of this menu. */
	assert_string_equal(model_once_profile(kit->model, n1(kit))->name, "choice");
}

static void the_item_that_is_being_installed_cannot_be_removed(void **state)
{
	struct kit *kit = *state;

	put_profile(kit, "other", PXE__ENDS__ENDS_REPORT, ASKS);
	begin(kit, "menu");
	MUST(choose(kit, "a", "other"));
	NEVER(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_PROFILE, "other", false));
	cancel(kit, "n1");
	MUST(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_PROFILE, "other", false));
}

static void a_lock_stops_the_erasing_item_of_the_built_in_menu(void **state)
{
	struct kit *kit = *state;

	begin(kit, "menu");
	MUST(choose(kit, "a", "os"));
	by_lock(kit);
	expect_stopped(kit);
	lock_host(kit, "n1");
	begin(kit, "menu");
	kit_expect(kit, choose(kit, "a", "blind"), V(DENIED), "is locked");
	kit_expect(kit, choose(kit, "a", "live"), V(DENIED), "cannot tell whether");
	declare_harmless(kit, "live");
	MUST(choose(kit, "a", "live"));
}

/* ---- "in time" */

static void a_cancel_is_judged_by_what_was_loaded(void **state)
{
	struct kit *kit = *state;

	MUST(arm(kit, "n1", "blind", 0, 0));
	assert_int_equal(cancel_n1(kit), TOLD(NOT_LOADED));
	begin(kit, "local");
	assert_int_equal(cancel_n1(kit), TOLD(HARMLESS));
	begin(kit, "live");
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
	begin(kit, "os");
	assert_int_equal(cancel_n1(kit), TOLD(NO_PERMIT));
	begin(kit, "os");
	MUST(permit(kit, 1, "k1"));
	MUST(claim(kit, "n1", 1, "b"));
	assert_int_equal(cancel_n1(kit), TOLD(PERMITTED));
	begin(kit, "blind");
	MUST(arm(kit, "n1", "live", 0, 0));
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
}

static void declare_live(struct kit *kit, Pxe__Erases erases)
{
	Pxe__Profile *profile = msg_copy(&model_profile(kit->model, "live")->base);
	Pxe__Put put = PXE__PUT__INIT;

	profile->erases = erases;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = profile;
	put.level = state_level_max();
	MUST(kit_put(kit, &put));
	pxe__profile__free_unpacked(profile, NULL);
}

static void a_cancel_is_harmless_only_if_all_that_was_loaded_is_known_to_be(void **state)
{
	struct kit *kit = *state;

	begin(kit, "live");
	declare_live(kit, PXE__ERASES__ERASES_NO);
	MUST(claim(kit, "n1", 1, "b"));
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
	begin(kit, "live");
	assert_int_equal(cancel_n1(kit), TOLD(HARMLESS));
	begin(kit, "live");
	declare_live(kit, PXE__ERASES__ERASES_UNKNOWN);
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
}

static void a_new_arming_shows_the_disks_of_an_unfinished_installation(void **state)
{
	static const char *const profiles[] = {"os", "live", "os"};
	struct kit *kit = *state;

	begin(kit, "os");
	MUST(permit(kit, 1, "k1"));
	for (size_t i = 0; i < 3; i++) {
		MUST(arm(kit, "n1", profiles[i], 0, 0));
		assert_int_equal(n1(kit)->n_erasures, 0);
		assert_int_equal(n1(kit)->n_earlier_erasures, 1);
	}
	MUST(claim(kit, "n1", 1, "b"));
	MUST(permit(kit, 1, "k2"));
	MUST(report(kit, 1, END(OK)));
	MUST(arm(kit, "n1", "os", 0, 0));
	assert_int_equal(n1(kit)->n_earlier_erasures, 0);
}

/* That installer may have died, and the request may be the new job's installer on virtual media. */
static void the_installer_of_another_job_explains_no_request_for_answers(void **state)
{
	struct kit *kit = *state;

	begin(kit, "os");
	MUST(permit(kit, 1, "k1"));
	MUST(arm(kit, "n1", "os", 0, 0));
	assert_false(once_answers_are_unrecorded(n1(kit), model_stamp_ms(kit->model)));
	MUST(arm(kit, "n1", "blind", 0, 0));
	assert_true(once_answers_are_unrecorded(n1(kit), model_stamp_ms(kit->model)));
}

static void an_edit_after_the_claim_does_not_make_a_cancel_timely(void **state)
{
	struct kit *kit = *state;

	begin(kit, "blind");
	put_profile(kit, "blind", PXE__ENDS__ENDS_REPORT, ASKS);
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
	begin(kit, "os");
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, BLIND);
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
	begin(kit, "os");
	put_profile(kit, "os", PXE__ENDS__ENDS_ADDRESS, "");
	MUST(claim(kit, "n1", 1, "b"));
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
}

static void a_menu_is_cancelled_in_time_only_if_all_its_choices_are_known(void **state)
{
	struct kit *kit = *state;

	begin(kit, "choice");
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
	begin(kit, "choice");
	MUST(choose(kit, "a", "os"));
	assert_int_equal(cancel_n1(kit), TOLD(NO_PERMIT));
	begin(kit, "choice");
	MUST(choose(kit, "a", "blind"));
	MUST(claim(kit, "n1", 1, "b"));
	MUST(choose(kit, "b", "live"));
	assert_int_equal(cancel_n1(kit), TOLD(MAY_ERASE));
}

/* The profile "own" is a site's kickstart, which requests no permit and needs no report. */
static void end_by_address(struct kit *kit)
{
	put_profile(kit, "own", PXE__ENDS__ENDS_ADDRESS, BLIND);
	begin(kit, "own");
	MUST(report(kit, 1, END(ADDRESS)));
}

static void expect_shown(const struct kit *kit, Pxe__OnceStatus status, Pxe__OncePhase phase)
{
	assert_int_equal(once_status(n1(kit)), status);
	assert_int_equal(once_published(n1(kit)).phase, phase);
	assert_int_equal(once_published(n1(kit)).state, once_state_of_phase(phase));
	assert_false(once_applies(n1(kit), "b", kit->now_ms));
}

#define EXPECT_SHOWN(name) expect_shown(kit, ONCE_STATUS(name), ONCE_PHASE(name))

static void only_a_report_gives_an_erasing_boot_a_result(void **state)
{
	struct kit *kit = *state;

	end_by_address(kit);
	EXPECT_SHOWN(UNKNOWN);
	MUST(report(kit, 1, END(OK)));
	EXPECT_SHOWN(SUCCEEDED);
	assert_null(strstr(n1(kit)->text, "unknown"));

	begin(kit, "quiet");
	MUST(report(kit, 1, END(ADDRESS)));
	MUST(permit(kit, 1, "k1"));
	EXPECT_SHOWN(UNKNOWN);
	MUST(report(kit, 1, END(FAILED)));
	EXPECT_SHOWN(FAILED);
	NEVER(permit(kit, 1, "k2"));

	begin(kit, "live");
	MUST(report(kit, 1, END(ADDRESS)));
	EXPECT_SHOWN(SUCCEEDED);
}

static void a_success_of_the_previous_level_without_a_report_is_unknown(void **state)
{
	struct kit *kit = *state;

	kit_fini(kit);
	init_at(kit, STATE_LEVEL_MIN);
	end_by_address(kit);
	EXPECT(SUCCEEDED);
	EXPECT_SHOWN(UNKNOWN);
	NEVER(report(kit, 1, END(FAILED)));
	EXPECT_SHOWN(UNKNOWN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_a_report_gives_an_erasing_boot_a_result),
		TEST(a_success_of_the_previous_level_without_a_report_is_unknown),
		TEST(each_stop_leaves_no_try_and_no_permit),
		TEST(a_boot_that_has_succeeded_but_can_get_a_permit_can_be_stopped),
		TEST(a_group_lock_stops_a_boot_that_has_succeeded_but_can_get_a_permit),
		TEST(the_success_of_the_newest_try_counts_after_a_stop),
		TEST(only_the_same_installation_is_completed_by_the_running_installer),
		TEST(a_new_usual_profile_does_not_repeat_the_running_installation),
		TEST(the_token_of_another_try_ends_nothing),
		TEST(no_result_counts_after_a_usual_installer_has_started),
		TEST(a_failure_overrides_only_a_recent_success),
		TEST(a_new_host_inherits_the_serial_but_no_result),
		TEST(a_profile_that_begins_to_erase_disarms_its_hosts),
		TEST(a_menu_whose_item_begins_to_erase_disarms_its_hosts),
		TEST(a_menu_fails_if_its_installation_is_abandoned),
		TEST(a_one_time_menu_becomes_the_job_of_its_item),
		TEST(the_item_that_is_being_installed_cannot_be_removed),
		TEST(a_lock_stops_the_erasing_item_of_the_built_in_menu),
		TEST(a_cancel_is_judged_by_what_was_loaded),
		TEST(a_cancel_is_harmless_only_if_all_that_was_loaded_is_known_to_be),
		TEST(a_new_arming_shows_the_disks_of_an_unfinished_installation),
		TEST(the_installer_of_another_job_explains_no_request_for_answers),
		TEST(an_edit_after_the_claim_does_not_make_a_cancel_timely),
		TEST(a_menu_is_cancelled_in_time_only_if_all_its_choices_are_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
