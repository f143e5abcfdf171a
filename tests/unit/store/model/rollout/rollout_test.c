/* Rollouts: batches, stops, what withdraws a host, power commands and the history. */
#include "proto/msg/msg_copy.h"
#include "proto/wording/once_summary.h"
#include "tests/unit/store/model/rollout/rollout_kit.h"

/* ---- starting */

static void canaries_come_first_and_a_batch_waits_for_the_one_before(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(1, 3, 0));
	EXPECT(RUNNING, "a.....");
	install(kit, 1, END(OK));
	install(kit, 2, END(OK));
	install(kit, 4, END(FAILED));
	EXPECT(RUNNING, "DDaF..");
	install(kit, 3, END(OK));
	install(kit, 5, END(OK));
	install(kit, 6, END(OK));
	EXPECT(FAILED, "DDDFDD");
	assert_string_equal(host_of(kit, 4)->boot->erasures[0]->disk->name, "sda");
	change(kit, ROLLOUT_ACTION(RESUME), false);
	EXPECT(FAILED, "DDDFDD");
	change(kit, ROLLOUT_ACTION(RESUME), true);
	install(kit, 4, END(OK));
	EXPECT(DONE, "DDDDDD");
}

static void nothing_is_armed_before_the_last_part_and_a_retry_starts_nothing(void **state)
{
	struct kit *kit = *state;
	const Pxe__RolloutOptions options = options_of(0, 2, 0);

	kit_expect(kit, add(kit, 1, options, 0, 4, HOSTS), V(OK), "");
	kit_expect(kit, add(kit, 1, options, 0, 4, HOSTS), V(OK), "");
	advance(kit);
	assert_null(model_once(kit->model, "n1"));
	kit_expect(
		kit, add(kit, 1, options_of(1, 2, 0), 4, 2, HOSTS), V(CONFLICT), "another rollout");
	kit_expect(kit, add(kit, 1, options, 4, 2, HOSTS), V(OK), "");
	advance(kit);
	install(kit, 1, END(OK));
	kit_expect(kit, add(kit, 1, options, 0, 4, HOSTS), V(OK), "");
	assert_int_equal(kit->result.id, 1);
	assert_null(model_rollout_at(kit->model, 1));
	EXPECT(RUNNING, "Da....");
}

static void a_refused_host_leaves_only_a_draft_that_is_removed(void **state)
{
	struct kit *kit = *state;

	lock_host(kit, "n6");
	kit_expect(kit, add(kit, 1, options_of(0, 2, 0), 0, 4, HOSTS), V(OK), "");
	kit_expect(kit, add(kit, 1, options_of(0, 2, 0), 4, 2, HOSTS), V(CONFLICT), "n6 is locked");
	pass(kit, 600000);
	advance(kit);
	assert_null(model_rollout_at(kit->model, 0));
	assert_null(model_rollout_profile(kit->model, 1));
	assert_null(host_of(kit, 1));
	assert_null(model_once(kit->model, "n1"));
	kit_expect(kit, arm(kit, "n3", "live", 0, 0), V(OK), "");
	kit_expect(kit, add(kit, 2, options_of(0, 2, 0), 0, 4, 4), V(CONFLICT), "already armed");
}

static void a_repeated_command_is_refused_until_the_operator_has_decided(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 1, 0);

	options.followed = true;
	start(kit, options);
	kit_expect(kit, add(kit, 2, options, 0, HOSTS, HOSTS), V(CONFLICT), "started host n1");
	change(kit, ROLLOUT_ACTION(INTERRUPT), false);
	install(kit, 1, END(OK));
	EXPECT(PAUSED, "D.....");
	kit_expect(kit, add(kit, 2, options, 0, HOSTS, HOSTS), V(CONFLICT), "finished host n1");
	change(kit, ROLLOUT_ACTION(CANCEL), false);
	kit_expect(
		kit, try_change(kit, ROLLOUT_ACTION(RESUME), false), V(CONFLICT), "was cancelled");
	kit_expect(kit, add(kit, 2, options, 0, HOSTS, HOSTS), V(OK), "");
}

static void only_again_allows_the_repetition(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 1, 0);

	options.followed = true;
	start(kit, options);
	kit_expect(kit, kit_host(kit, "n6", 16, 0, NULL), V(OK), "");
	change(kit, ROLLOUT_ACTION(INTERRUPT), false);
	install(kit, 1, END(OK));
	EXPECT(PAUSED, "D....W");
	kit_expect(kit, add(kit, 2, options, 0, HOSTS, HOSTS), V(CONFLICT), "finished host n1");
	cancel(kit, "n2");
	kit_expect(kit, add(kit, 2, options, 0, HOSTS, HOSTS), V(CONFLICT), "--again");
	options.again = true;
	kit_expect(kit, add(kit, 2, options, 0, HOSTS, HOSTS), V(OK), "");
}

static void after_a_failed_canary_a_new_rollout_takes_the_hosts_over(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(1, 2, 0));
	install(kit, 1, END(FAILED));
	kit_expect(kit, add(kit, 2, options_of(0, 3, 0), 0, 3, 3), V(OK), "");
	advance(kit);
	for (unsigned machine = 1; machine <= 3; machine++)
		install(kit, machine, END(OK));
	change(kit, ROLLOUT_ACTION(RESUME), true);
	EXPECT(RUNNING, "FWWa..");
}

/* ---- findings */

/* Reports a finding about n1's arming, before any try, and returns the status afterwards. */
static Pxe__OnceStatus find(struct kit *kit, int after_ms, bool is_stalled)
{
	Pxe__OnceFinding finding = PXE__ONCE_FINDING__INIT;
	Pxe__SeenBoot boot = PXE__SEEN_BOOT__INIT, *boots = &boot;
	Pxe__Seen seen = PXE__SEEN__INIT;

	boot.host = (char[]){"n1"};
	boot.armed_ms = model_once(kit->model, "n1")->armed_ms;
	boot.finding = &finding;
	finding.seen_ms = boot.armed_ms + (uint64_t)after_ms;
	finding.stalled = is_stalled;
	if (is_stalled)
		finding.cause = PXE__BOOT_CAUSE__BOOT_CAUSE_SECURE_BOOT;
	seen.boots = &boots;
	seen.n_boots = 1;

	const uint64_t revision = model_revision(kit->model);
	Pxe__Once *before = msg_copy(&model_once(kit->model, "n1")->base);
	Pxe__RolloutHost *host = msg_copy(&host_of(kit, 1)->base);

	kit_expect(kit, apply(kit, PXE__COMMAND__OP_SEEN, &seen), V(OK), "");
	Pxe__Once after = *model_once(kit->model, "n1");

	after.finding = before->finding; /* Nothing else may change. */
	assert_true(msg_equal(&before->base, &after.base));
	assert_true(msg_equal(&host->base, &host_of(kit, 1)->base));
	assert_int_equal(model_revision(kit->model), revision);
	pxe__once__free_unpacked(before, NULL);
	pxe__rollout_host__free_unpacked(host, NULL);
	return once_status(model_once(kit->model, "n1"));
}

static void the_newest_finding_wins_and_a_try_clears_it(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 1, 0));
	pass(kit, 1000);
	assert_int_equal(find(kit, -1, true), ONCE_STATUS(ARMED));
	assert_int_equal(find(kit, 10, true), ONCE_STATUS(STALLED));
	assert_int_equal(find(kit, 10, false), ONCE_STATUS(STALLED));
	assert_int_equal(find(kit, 20, false), ONCE_STATUS(ARMED));
	assert_int_equal(find(kit, 10, true), ONCE_STATUS(ARMED));
	assert_int_equal(find(kit, 20, true), ONCE_STATUS(STALLED));
	EXPECT(RUNNING, "a.....");
	load(kit, 1);
	assert_int_equal(find(kit, 5000, true), ONCE_STATUS(RUNNING));
}

static void a_host_that_runs_out_of_time_keeps_the_cause_of_its_stall(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 2, 0);
	struct once_summary room;

	options.time_limit_s = 60;
	start(kit, options);
	(void)find(kit, 0, true);
	pass(kit, 61000);
	advance(kit);
	EXPECT(RUNNING, "FFaa..");
	assert_int_equal(once_status(model_once(kit->model, "n1")), ONCE_STATUS(FAILED));
	assert_int_equal(once_summary_of(host_of(kit, 1)->boot, &room)->cause,
		PXE__BOOT_CAUSE__BOOT_CAUSE_SECURE_BOOT);
	assert_int_equal(once_summary_of(host_of(kit, 2)->boot, &room)->cause,
		PXE__BOOT_CAUSE__BOOT_CAUSE_NOT_SEEN);
}

/* ---- stops */

static void a_failed_canary_disarms_the_hosts_without_a_permit(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(4, 4, 0));
	load(kit, 2);
	load(kit, 3);
	kit_expect(kit, permit(kit, 3, "k"), V(OK), "");
	install(kit, 1, END(FAILED));
	EXPECT(PAUSED, "F.r...");
	kit_expect(kit, permit(kit, 2, "k"), V(DENIED), "disarmed");
	kit_expect(kit, report(kit, 3, END(OK)), V(OK), "");
	change(kit, ROLLOUT_ACTION(RESUME), false);
	EXPECT(RUNNING, "FaDaa.");
}

static void a_stop_fails_a_host_that_an_earlier_try_has_erased(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 1, 0));
	load(kit, 1);
	kit_expect(kit, permit(kit, 1, "k"), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "second"), V(OK), "");
	change(kit, ROLLOUT_ACTION(CANCEL), false);
	EXPECT(CANCELLED, "F.....");
}

static void an_installer_that_asks_for_no_permit_is_left_to_finish(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 3, 0);

	options.profile = text("bold");
	start(kit, options);
	load(kit, 2);
	change(kit, ROLLOUT_ACTION(CANCEL), false);
	EXPECT(CANCELLED, ".r....");
	kit_expect(kit, report(kit, 2, END(OK)), V(OK), "");
	advance(kit);
	EXPECT(CANCELLED, ".D....");
}

static void failures_add_up_to_the_limit_and_a_resume_counts_anew(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 1, 2));
	install(kit, 1, END(FAILED));
	install(kit, 2, END(OK));
	install(kit, 3, END(FAILED));
	EXPECT(PAUSED, "FDF...");
	change(kit, ROLLOUT_ACTION(RESUME), true);
	install(kit, 1, END(FAILED));
	EXPECT(RUNNING, "FDa...");
}

static void a_canary_that_retracts_its_success_stops_the_next_batch(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(1, 2, 0));
	install(kit, 1, END(OK));
	kit_expect(kit, report_now(kit, 1, END(FAILED)), V(OK), "");
	EXPECT(PAUSED, "F.....");
}

static void no_batch_starts_without_its_client(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 1, 0);

	options.followed = true;
	start(kit, options);
	change(kit, ROLLOUT_ACTION(KEEP), false);
	install(kit, 1, END(OK));
	EXPECT(RUNNING, "D.....");
	pass(kit, ROLLOUT_CLIENT_MS);
	advance(kit);
	EXPECT(PAUSED, "D.....");
	change(kit, ROLLOUT_ACTION(KEEP), false);
	EXPECT(RUNNING, "Da....");
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	change(kit, ROLLOUT_ACTION(KEEP), false);
	EXPECT(PAUSED, "D.....");
	change(kit, ROLLOUT_ACTION(RESUME), false);
	change(kit, ROLLOUT_ACTION(INTERRUPT), false);
	install(kit, 2, END(OK));
	EXPECT(RUNNING, "DDa...");
}

static void a_restore_cancels_it(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 1, 0));
	kit_expect(kit, kit_recover(kit, 1, model_epoch(kit->model) + 1, true, 0), V(OK), "");
	advance(kit);
	EXPECT(CANCELLED, "F.....");
	kit_expect(kit, try_change(kit, ROLLOUT_ACTION(RESUME), true), V(CONFLICT), "restored");
}

/* ---- hosts that change */

static void a_waiting_host_is_withdrawn_by_what_would_disarm_it(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 1, 0));
	cancel(kit, "n2");
	change_two(kit, "n3", 4, "n4", 3);
	kit_expect(kit, arm(kit, "n5", "live", 0, 0), V(OK), "");
	lock_host(kit, "n6");
	EXPECT(RUNNING, "aWWWWW");
	install(kit, 1, END(OK));
	EXPECT(FAILED, "DWWWWW");
	assert_non_null(strstr(host_of(kit, 6)->text, "was locked"));
	change(kit, ROLLOUT_ACTION(RESUME), true);
	EXPECT(FAILED, "DWWWWW");
}

static void a_mac_address_that_an_active_host_gains_is_never_armed(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 3, 0));
	for (unsigned machine = 1; machine <= 3; machine++)
		kit_expect(kit, kit_host(kit, names[machine - 1], machine, 10 + machine, NULL),
			V(OK), "");
	install(kit, 1, END(OK));
	install(kit, 2, END(FAILED));
	EXPECT(RUNNING, "DFa...");
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	change(kit, ROLLOUT_ACTION(RESUME), true);
	EXPECT(RUNNING, "DFWaaa");
}

static void a_renamed_host_keeps_its_place_and_its_old_name_does_not(void **state)
{
	struct kit *kit = *state;
	Pxe__HostRename rename = PXE__HOST_RENAME__INIT;

	start(kit, options_of(0, 1, 0));
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, "n2", true), V(OK), "");
	rename.host = names[0];
	rename.name = names[1];
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_HOST_RENAME, &rename), V(OK), "");
	kit_expect(kit, kit_host(kit, "n1", 7, 0, NULL), V(OK), "");
	install(kit, 1, END(OK));
	EXPECT(RUNNING, "DWa...");
	assert_null(model_once(kit->model, "n1"));
	change_two(kit, "n3", 0, "other", 3);
	advance(kit);
	EXPECT(RUNNING, "DWWa..");
	assert_int_equal(model_once(kit->model, "other")->state, ONCE(FAILED));
}

/* ---- time limits and power */

/* `output` is NULL for a success. */
static Pxe__Verdict first_boot(
	struct kit *kit, unsigned machine, uint32_t attempt, const char *output)
{
	Pxe__FirstBoot result = PXE__FIRST_BOOT__INIT;
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	result.state = output == NULL ? FIRST_BOOT(SUCCEEDED) : FIRST_BOOT(FAILED);
	result.text = text("code\n3");
	result.output = text(output != NULL ? output : "");
	end.mac = mac_of(machine);
	end.kind = END(FIRST_BOOT);
	end.once_ms = host_of(kit, machine)->armed_ms;
	end.attempt = attempt;
	end.first_boot = &result;
	return apply(kit, PXE__COMMAND__OP_BOOT_END, &end);
}

static void a_canary_whose_system_does_not_start_stops_it(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(2, 2, 0);

	options.until_booted = true;
	start(kit, options);
	for (unsigned machine = 1; machine <= 2; machine++) {
		install_with_unit(kit, machine, "a");
		kit_expect(kit, report(kit, machine, END(OK)), V(OK), "");
	}
	advance(kit);
	EXPECT(RUNNING, "bb....");
	kit_expect(kit, first_boot(kit, 2, 1, NULL), V(OK), "");
	pass(kit, UINT64_C(1000) * ROLLOUT_TIME_LIMIT_S);
	advance(kit);
	EXPECT(PAUSED, "FD....");
	assert_int_equal(host_of(kit, 1)->cause, ROLLOUT_CAUSE(NOT_BOOTED));
	assert_false(host_of(kit, 1)->is_final);
	kit_expect(kit, first_boot(kit, 1, 1, NULL), V(OK), "");
	EXPECT(PAUSED, "DD....");
}

static void a_system_without_a_report_is_no_success_after_the_upgrade(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 3, 0);
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	options.until_booted = true;
	start(kit, options);
	install(kit, 1, END(OK));
	install(kit, 2, END(OK));
	kit_expect(kit, report_now(kit, 1, END(SYSTEM)), V(OK), "");
	EXPECT(RUNNING, "Dba...");
	raise.level = STATE_LEVEL_BOOT_REPORT;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise), V(OK), "");
	assert_int_not_equal(report_now(kit, 2, END(SYSTEM)), V(OK));
	install(kit, 3, END(OK));
	EXPECT(RUNNING, "DbF...");
	assert_non_null(strstr(host_of(kit, 3)->text, "not known whether it has booted"));
	pass(kit, UINT64_C(1000) * ROLLOUT_TIME_LIMIT_S);
	advance(kit);
	EXPECT(RUNNING, "DFFaaa");
	assert_int_equal(model_rollout(kit->model, 1)->retryable, 0);
}

static void only_the_report_of_the_newest_try_confirms_a_system_with_the_unit(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(1, 2, 0);

	options.until_booted = true;
	start(kit, options);
	install_with_unit(kit, 1, "a");
	install_with_unit(kit, 1, "b");
	assert_int_equal(first_boot(kit, 1, 2, NULL), V(CONFLICT));
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	assert_int_not_equal(report_now(kit, 1, END(SYSTEM)), V(OK));
	assert_int_equal(first_boot(kit, 1, 1, NULL), V(STALE));
	EXPECT(RUNNING, "b.....");
	kit_expect(kit, first_boot(kit, 1, 2, NULL), V(OK), "");
	assert_int_equal(first_boot(kit, 1, 2, "a second report"), V(NOT_FOUND));
	EXPECT(RUNNING, "D.....");
}

static void a_failed_first_boot_fails_a_canary_and_keeps_the_end_of_its_output(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(1, 2, 0);
	char output[2 * ONCE_OUTPUT_MAX];

	snprintf(output, sizeof output, "%*s\n\033[2Jno\xff space\n", ONCE_OUTPUT_MAX, "");
	options.until_booted = true;
	start(kit, options);
	install_with_unit(kit, 1, "a");
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	kit_expect(kit, first_boot(kit, 1, 1, output), V(OK), "");
	assert_int_not_equal(first_boot(kit, 1, 1, NULL), V(OK));
	advance(kit);
	EXPECT(PAUSED, "F.....");
	assert_int_equal(host_of(kit, 1)->cause, ROLLOUT_CAUSE(FIRST_BOOT));
	const Pxe__FirstBoot *shown = host_of(kit, 1)->boot->first_boot;

	assert_string_equal(shown->text, "code?3");
	assert_int_equal(strlen(shown->output), ONCE_OUTPUT_MAX);
	assert_string_equal(strchr(shown->output, '\n'), "\n?[2Jno? space\n");
}

static void a_host_that_is_done_is_not_retried_because_of_its_first_boot(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(1, 2, 0));
	install_with_unit(kit, 1, "a");
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	advance(kit);
	kit_expect(kit, first_boot(kit, 1, 1, "no space"), V(OK), "");
	EXPECT(PAUSED, "D.....");
	assert_int_equal(model_rollout(kit->model, 1)->retryable, 0);
	assert_true(once_first_boot_failed(host_of(kit, 1)->boot));
}

#define SENDS ROLLOUT_POWER(NONE)

static void power(struct kit *kit, uint64_t node, unsigned machine, Pxe__RolloutPower value)
{
	Pxe__RolloutSwitch__Item item = PXE__ROLLOUT_SWITCH__ITEM__INIT, *items[] = {&item};
	Pxe__RolloutSwitch message = PXE__ROLLOUT_SWITCH__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	static uint64_t seq;

	item.number = item.attempt = 1;
	item.host = names[machine - 1];
	item.position = machine - 1;
	item.power = value == SENDS ? ROLLOUT_POWER(ASSIGNED) : value;
	item.sends = value == SENDS;
	item.sending_ms = host_of(kit, machine)->sending_ms;
	message.items = items;
	message.n_items = 1;
	command.origin = node;
	command.seq = ++seq;
	command.op_case = PXE__COMMAND__OP_ROLLOUT_SWITCH;
	command.rollout_switch = &message;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

static void a_power_command_is_assigned_once_and_the_boot_decides_an_unknown_one(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 5, 0);

	options.power_cycle = true;
	start(kit, options);
	load(kit, 4);
	for (unsigned machine = 1; machine <= 4; machine++)
		power(kit, 1, machine, ROLLOUT_POWER(ASSIGNED));
	power(kit, 2, 1, ROLLOUT_POWER(ASSIGNED));
	power(kit, 2, 1, ROLLOUT_POWER(FAILED));
	assert_int_equal(host_of(kit, 1)->power_node, 1);
	assert_int_equal(host_of(kit, 4)->power, ROLLOUT_POWER(NONE));
	power(kit, 1, 1, SENDS);
	power(kit, 1, 2, ROLLOUT_POWER(UNKNOWN));
	power(kit, 1, 3, ROLLOUT_POWER(FAILED));
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	EXPECT(PAUSED, "aaFr..");
	install(kit, 2, END(OK));
	pass(kit, UINT64_C(1000) * ROLLOUT_TIME_LIMIT_S);
	advance(kit);
	EXPECT(PAUSED, "FDFr..");
}

static void a_power_command_passes_to_another_node_only_until_it_is_sent(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 3, 0);

	options.power_cycle = true;
	start(kit, options);
	for (unsigned machine = 1; machine <= 3; machine++)
		power(kit, 1, machine, ROLLOUT_POWER(ASSIGNED));
	power(kit, 1, 2, SENDS);
	cancel(kit, "n3");
	pass(kit, ROLLOUT_HOLD_MS);
	power(kit, 2, 1, ROLLOUT_POWER(ASSIGNED));
	power(kit, 2, 2, ROLLOUT_POWER(ASSIGNED));
	power(kit, 2, 2, ROLLOUT_POWER(UNKNOWN));
	power(kit, 1, 1, SENDS);
	power(kit, 1, 3, SENDS);
	assert_int_equal(host_of(kit, 1)->power_node, 2);
	assert_int_equal(host_of(kit, 1)->sending_ms, 0);
	assert_int_equal(host_of(kit, 2)->power_node, 1);
	assert_int_equal(host_of(kit, 2)->power, ROLLOUT_POWER(ASSIGNED));
	assert_int_equal(host_of(kit, 3)->sending_ms, 0);
	pass(kit, ROLLOUT_RESULT_MS);
	power(kit, 2, 2, ROLLOUT_POWER(UNKNOWN));
	assert_int_equal(host_of(kit, 2)->power, ROLLOUT_POWER(UNKNOWN));
}

static void hosts_that_are_armed_together_stay_armed_without_a_limit(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 1, 0);

	options.profile = text("local");
	options.together = options.power_cycle = true;
	start(kit, options);
	power(kit, 1, 1, ROLLOUT_POWER(ASSIGNED));
	power(kit, 1, 1, ROLLOUT_POWER(FAILED));
	pass(kit, 2 * ROLLOUT_DAY_MS);
	advance(kit);
	EXPECT(RUNNING, "aaaaaa");
	assert_int_equal(once_status(model_once(kit->model, "n1")), ONCE_STATUS(STALLED));
	assert_int_equal(find(kit, 1, false), ONCE_STATUS(ARMED));
	for (uint8_t id = 2; id < 250; id++)
		kit_expect(kit, add(kit, id, options, 0, 1, 1), V(OK), "");
	kit_expect(kit, add(kit, 250, options_of(0, 1, 0), 0, 1, 1), V(OK), "");
}

/* ---- the history */

static void a_full_history_keeps_the_rollout_that_has_just_ended(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, HOSTS, 0));
	for (unsigned machine = 1; machine < HOSTS; machine++)
		install(kit, machine, END(OK));
	for (uint8_t id = 2; id < MODEL_ROLLOUTS_MAX; id++) {
		Pxe__RolloutOptions options = options_of(0, 1, 0);

		options.profile = text("bold");
		kit_expect(kit, add(kit, id, options, 0, 1, 1), V(OK), "");
		advance(kit);
		install(kit, 1, END(OK));
	}
	install(kit, HOSTS, END(OK));
	assert_non_null(model_rollout(kit->model, 1));
	EXPECT(DONE, "DDDDDD");
}

static void the_history_forgets_ended_rollouts_before_paused_ones(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(1, 1, 0));
	install(kit, 1, END(FAILED));
	for (uint8_t id = 2; id < 2 * MODEL_ROLLOUTS_MAX; id++) {
		kit_expect(kit, add(kit, id, options_of(0, 1, 0), 0, 1, 1), V(OK), "");
		assert_int_equal(kit->result.id, id);
		advance(kit);
		install(kit, 1, END(OK));
	}
	EXPECT(PAUSED, "F.....");
	assert_null(model_rollout(kit->model, 2));
	assert_null(model_rollout_host(kit->model, 2, "n1", 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(canaries_come_first_and_a_batch_waits_for_the_one_before),
		TEST(nothing_is_armed_before_the_last_part_and_a_retry_starts_nothing),
		TEST(a_refused_host_leaves_only_a_draft_that_is_removed),
		TEST(a_repeated_command_is_refused_until_the_operator_has_decided),
		TEST(only_again_allows_the_repetition),
		TEST(after_a_failed_canary_a_new_rollout_takes_the_hosts_over),
		TEST(the_newest_finding_wins_and_a_try_clears_it),
		TEST(a_host_that_runs_out_of_time_keeps_the_cause_of_its_stall),
		TEST(a_failed_canary_disarms_the_hosts_without_a_permit),
		TEST(a_stop_fails_a_host_that_an_earlier_try_has_erased),
		TEST(an_installer_that_asks_for_no_permit_is_left_to_finish),
		TEST(failures_add_up_to_the_limit_and_a_resume_counts_anew),
		TEST(a_canary_that_retracts_its_success_stops_the_next_batch),
		TEST(no_batch_starts_without_its_client),
		TEST(a_restore_cancels_it),
		TEST(a_waiting_host_is_withdrawn_by_what_would_disarm_it),
		TEST(a_mac_address_that_an_active_host_gains_is_never_armed),
		TEST(a_renamed_host_keeps_its_place_and_its_old_name_does_not),
		TEST(a_canary_whose_system_does_not_start_stops_it),
		cmocka_unit_test_setup_teardown(
			a_system_without_a_report_is_no_success_after_the_upgrade,
			setup_before_upgrade, teardown),
		TEST(only_the_report_of_the_newest_try_confirms_a_system_with_the_unit),
		TEST(a_failed_first_boot_fails_a_canary_and_keeps_the_end_of_its_output),
		TEST(a_host_that_is_done_is_not_retried_because_of_its_first_boot),
		TEST(a_power_command_is_assigned_once_and_the_boot_decides_an_unknown_one),
		TEST(a_power_command_passes_to_another_node_only_until_it_is_sent),
		TEST(hosts_that_are_armed_together_stay_armed_without_a_limit),
		TEST(a_full_history_keeps_the_rollout_that_has_just_ended),
		TEST(the_history_forgets_ended_rollouts_before_paused_ones),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
