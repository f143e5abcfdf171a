/* Rollouts: batches, stops, what withdraws a host, power commands, the pinned profile and the history. */
#include "store/model/lookup/lookup_rollout.h"
#include "tests/unit/store/model/boot_kit.h"

#define HOSTS 6

static char *names[HOSTS] = {(char[]){"n1"}, (char[]){"n2"}, (char[]){"n3"}, (char[]){"n4"},
	(char[]){"n5"}, (char[]){"n6"}};

/* Host nK is machine K. The installer of "os" asks for a permit, and that of "bold" does not. */
static int setup_at(void **state, uint32_t level)
{
	struct kit *kit = calloc(1, sizeof *kit);

	assert_non_null(kit);
	kit_init_at(kit, level);
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "curl {{permit_url}}");
	put_profile(kit, "bold", PXE__ENDS__ENDS_REPORT, "");
	put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, "");
	for (unsigned i = 0; i < HOSTS; i++)
		kit_expect(kit, kit_host(kit, names[i], i + 1, 0, NULL), V(OK), "");
	*state = kit;
	return 0;
}

static int setup(void **state)
{
	return setup_at(state, state_level_max());
}

static int setup_level_5(void **state)
{
	return setup_at(state, 5);
}

static void pass(struct kit *kit, uint64_t ms)
{
	kit_at(kit, kit->now_ms - KIT_START_MS + ms);
}

/* What the leader does. */
static void advance(struct kit *kit)
{
	Pxe__RolloutStep step = PXE__ROLLOUT_STEP__INIT;
	const Pxe__Rollout *rollout;

	pass(kit, 1);
	for (size_t i = 0; (rollout = model_rollout_at(kit->model, i)) != NULL;) {
		step.number = rollout->number;
		if (model_rollout_is_due(kit->model, rollout, kit->now_ms))
			kit_expect(
				kit, apply(kit, PXE__COMMAND__OP_ROLLOUT_STEP, &step), V(OK), "");
		else
			i++;
	}
}

static Pxe__RolloutOptions options_of(uint32_t canaries, uint32_t batch, uint32_t max_failures)
{
	Pxe__RolloutOptions options = PXE__ROLLOUT_OPTIONS__INIT;

	options.profile = text("os");
	options.canaries = canaries;
	options.batch = batch;
	options.max_failures = max_failures;
	return options;
}

static Pxe__Verdict add(struct kit *kit, uint8_t id, Pxe__RolloutOptions options, uint32_t first,
	uint32_t count, uint32_t total)
{
	Pxe__RolloutAdd message = PXE__ROLLOUT_ADD__INIT;
	uint8_t request_id[16] = {id};

	message.request_id = kit_bytes(request_id, sizeof request_id);
	message.options = &options;
	message.first = first;
	message.total = total;
	message.hosts = names + first;
	message.n_hosts = count;
	return apply(kit, PXE__COMMAND__OP_ROLLOUT_ADD, &message);
}

static void start(struct kit *kit, Pxe__RolloutOptions options)
{
	kit_expect(kit, add(kit, 1, options, 0, HOSTS, HOSTS), V(OK), "");
	advance(kit);
}

static Pxe__Verdict try_change(struct kit *kit, Pxe__RolloutAction action, bool retry_failed)
{
	Pxe__RolloutChange message = PXE__ROLLOUT_CHANGE__INIT;

	message.number = 1;
	message.action = action;
	message.retry_failed = retry_failed;
	return apply(kit, PXE__COMMAND__OP_ROLLOUT_CHANGE, &message);
}

static void change(struct kit *kit, Pxe__RolloutAction action, bool retry_failed)
{
	kit_expect(kit, try_change(kit, action, retry_failed), V(OK), "");
	advance(kit);
}

static void load(struct kit *kit, unsigned machine)
{
	const Pxe__Host *host = model_host_of_mac(kit->model, mac_of(machine).data, 6);

	kit_expect(kit, claim(kit, host->name, machine, "a"), V(OK), "");
}

static void install(struct kit *kit, unsigned machine, Pxe__BootEndKind result)
{
	load(kit, machine);
	kit_expect(kit, permit(kit, machine, "k"), V(OK), "");
	kit_expect(kit, report(kit, machine, result), V(OK), "");
	advance(kit);
}

static Pxe__Verdict report_now(struct kit *kit, unsigned machine, Pxe__BootEndKind kind)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.mac = mac_of(machine);
	end.kind = kind;
	end.arrived_ms = kit->now_ms;
	return kit_boot_end(kit, end);
}

static const Pxe__RolloutHost *host_of(const struct kit *kit, unsigned machine)
{
	return model_rollout_host(kit->model, 1, names[machine - 1], machine - 1);
}

/* One letter for each host of rollout 1: '.' waiting, 'a' armed, 'r' running, 'b' restarting, 'D' done,
 * 'F' failed, 'W' withdrawn. The counts and the one-time boots must agree with it. */
static void expect(const struct kit *kit, Pxe__RolloutState state, const char *letters)
{
	const Pxe__Rollout *rollout = model_rollout(kit->model, 1);
	struct model_rollout_hosts hosts = model_rollout_hosts(kit->model, 1, NULL);
	const Pxe__RolloutHost *host;
	uint32_t counts[128] = {0};
	char actual[HOSTS + 1] = "";

	while ((host = model_rollout_next(&hosts)) != NULL) {
		const Pxe__Once *once = model_rollout_boot_of(kit->model, host);
		const char letter = "?.arbDFW"[model_rollout_state_of(rollout, host)];

		actual[host->position] = letter;
		counts[(int)letter]++;
		assert_int_equal(once != NULL && once->state == ONCE(ARMED), letter == 'a');
		assert_int_equal(once != NULL && once->state == ONCE(CLAIMED), letter == 'r');
	}
	assert_string_equal(actual, letters);
	assert_int_equal(rollout->state, state);
	assert_int_equal(rollout->waiting, counts['.']);
	assert_int_equal(rollout->active, counts['a'] + counts['r'] + counts['b']);
	assert_int_equal(rollout->done, counts['D']);
	assert_int_equal(rollout->failed, counts['F']);
	assert_int_equal(rollout->withdrawn, counts['W']);
}

#define EXPECT(state, letters) expect(kit, ROLLOUT_STATE(state), letters)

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

static void a_canary_whose_system_does_not_start_stops_it(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(2, 2, 0);

	options.until_booted = true;
	start(kit, options);
	load(kit, 1);
	assert_int_not_equal(report_now(kit, 1, END(SYSTEM)), V(OK));
	kit_expect(kit, permit(kit, 1, "k"), V(OK), "");
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	install(kit, 2, END(OK));
	EXPECT(RUNNING, "bb....");
	kit_expect(kit, report_now(kit, 2, END(SYSTEM)), V(OK), "");
	pass(kit, UINT64_C(1000) * ROLLOUT_TIME_LIMIT_S);
	advance(kit);
	EXPECT(PAUSED, "FD....");
	assert_int_equal(host_of(kit, 1)->cause, ROLLOUT_CAUSE(NOT_BOOTED));
	kit_expect(kit, report_now(kit, 1, END(SYSTEM)), V(OK), "");
	EXPECT(PAUSED, "DD....");
}

/* The machine loads an installer that adds the unit, and installs. */
static void install_with_unit(struct kit *kit, unsigned machine, const char *boot)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.host = names[machine - 1];
	message.mac = mac_of(machine);
	message.boot = text(boot);
	message.reports_first_boot = true;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &message), V(OK), "");
	kit_expect(kit, permit(kit, machine, boot), V(OK), "");
}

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
	for (uint8_t id = 2; id < 250; id++)
		kit_expect(kit, add(kit, id, options, 0, 1, 1), V(OK), "");
	kit_expect(kit, add(kit, 250, options_of(0, 1, 0), 0, 1, 1), V(OK), "");
}

/* ---- the pinned profile */

static void push(struct kit *kit, uint8_t n)
{
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	uint8_t digest[32] = {n};

	version.image = held.image = text("os");
	version.digest = held.digest = kit_bytes(digest, sizeof digest);
	version.list_files = 1000;
	version.list_bytes = 100000;
	stage.version = &version;
	held.member = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_STAGE, &stage), V(OK), "");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_HELD, &held), V(OK), "");
}

static void its_installer_completes_a_repeated_boot_once_of_the_same_image(void **state)
{
	struct kit *kit = *state;

	push(kit, 1);
	start(kit, options_of(0, 2, 0));
	for (unsigned machine = 1; machine <= 2; machine++) {
		load(kit, machine);
		kit_expect(kit, permit(kit, machine, "k"), V(OK), "");
		pass(kit, 1000);
		if (machine == 2)
			push(kit, 2);
		kit_expect(kit, arm(kit, names[machine - 1], "os", 0, 0), V(OK), "");
		(void)report(kit, machine, END(OK));
		assert_int_equal(once_phase(model_once(kit->model, names[machine - 1])),
			machine == 1 ? ONCE_PHASE(SUCCEEDED) : ONCE_PHASE(ARMED));
	}
}

static void later_changes_of_the_profile_and_its_image_do_not_reach_it(void **state)
{
	struct kit *kit = *state;
	const uint8_t first[32] = {1};

	push(kit, 1);
	start(kit, options_of(0, 1, 0));
	assert_false(model_rollout_is_outdated(kit->model, model_rollout(kit->model, 1)));
	push(kit, 2);
	assert_true(model_rollout_is_outdated(kit->model, model_rollout(kit->model, 1)));
	push(kit, 3);
	put_profile(kit, "os", PXE__ENDS__ENDS_ADDRESS, "");
	pass(kit, 2 * MODEL_REPLACED_MS);
	kit_expect(kit, kit_sweep(kit, 100), V(OK), "");
	assert_non_null(model_image_version(kit->model, "os", first));
	install(kit, 1, END(OK));
	const Pxe__Once *once = model_once(kit->model, "n2");
	assert_true(once->installation);
	assert_string_equal(model_once_profile(kit->model, once)->image, "os@0100000000000000");
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_IMAGE, "os", true), V(OK), "");
	install(kit, 2, END(OK));
	EXPECT(PAUSED, "DD....");
	kit_expect(kit, try_change(kit, ROLLOUT_ACTION(RESUME), false), V(CONFLICT), "was removed");
}

/* ---- plain commands that switch power */

static Pxe__RolloutOptions plain(const char *profile, bool cycles)
{
	Pxe__RolloutOptions options = options_of(0, 0, 0);

	options.profile = text(profile);
	options.together = true;
	options.power_cycle = cycles;
	options.wake = !cycles;
	return options;
}

static const char *answers_of(const struct kit *kit, const char *host)
{
	return model_once_profile(kit->model, model_once(kit->model, host))->templates[0]->text;
}

static void a_woken_host_boots_the_profile_as_it_is_when_it_starts(void **state)
{
	struct kit *kit = *state;

	push(kit, 1);
	start(kit, plain("os", false));
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "corrected, and without a permit");
	push(kit, 2);
	assert_string_equal(answers_of(kit, "n1"), "corrected, and without a permit");
	assert_string_equal(
		model_once_profile(kit->model, model_once(kit->model, "n1"))->image, "os");
	assert_false(model_rollout_is_outdated(kit->model, model_rollout(kit->model, 1)));
	load(kit, 1);
	assert_int_equal(host_of(kit, 1)->n_erasures, 1);
	kit_expect(kit, add(kit, 2, plain("os", true), 0, 1, 1), V(CONFLICT), "--again");
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	change(kit, ROLLOUT_ACTION(RESUME), false);
	EXPECT(RUNNING, "raaaaa");
}

static void the_end_of_the_upgrade_gives_woken_hosts_the_current_profile(void **state)
{
	struct kit *kit = *state;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	start(kit, plain("bold", false));
	put_profile(kit, "bold", PXE__ENDS__ENDS_REPORT, "corrected");
	assert_string_equal(answers_of(kit, "n1"), "");
	raise.level = STATE_LEVEL_UNPINNED;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise), V(OK), "");
	assert_string_equal(answers_of(kit, "n1"), "corrected");
	EXPECT(RUNNING, "aaaaaa");
}

static void a_harmless_profile_that_begins_to_erase_is_not_resumed(void **state)
{
	struct kit *kit = *state;

	start(kit, plain("live", false));
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	put_profile(kit, "live", PXE__ENDS__ENDS_REPORT, "curl {{permit_url}}");
	change(kit, ROLLOUT_ACTION(RESUME), false);
	EXPECT(FAILED, "WWWWWW");
}

static void a_repeated_wake_lets_a_writing_host_finish_and_erases_it_once(void **state)
{
	struct kit *kit = *state;

	start(kit, plain("os", false));
	load(kit, 1);
	kit_expect(kit, permit(kit, 1, "k"), V(OK), "");
	pass(kit, 1000);
	kit_expect(kit, add(kit, 2, plain("os", false), 0, HOSTS, HOSTS), V(OK), "");
	kit_expect(kit, add(kit, 3, plain("os", true), 0, 1, 1), V(CONFLICT), "--again");
	kit_expect(kit, report(kit, 1, END(OK)), V(OK), "");
	assert_int_equal(once_phase(model_once(kit->model, "n1")), ONCE_PHASE(SUCCEEDED));
	kit_expect(kit, add(kit, 3, plain("os", false), 0, HOSTS, HOSTS), V(CONFLICT),
		"finished host n1");
}

static void a_running_installer_does_not_complete_a_wake_after_its_group_was_corrected(void **state)
{
	struct kit *kit = *state;
	Pxe__Variable variable = PXE__VARIABLE__INIT, *variables[] = {&variable};
	char *patterns[] = {text("*")};
	Pxe__Match match = PXE__MATCH__INIT;
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	match.mac = patterns;
	match.n_mac = 1;
	group.name = text("rack");
	group.match = &match;
	group.vars = variables;
	group.n_vars = 1;
	variable.name = text("disk");
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	put.level = state_level_max();
	for (unsigned machine = 1; machine <= 2; machine++) {
		const bool is_corrected = machine == 2;

		variable.value = text("sda");
		kit_expect(kit, kit_put(kit, &put), V(OK), "");
		kit_expect(kit, arm(kit, names[machine - 1], "os", 0, 0), V(OK), "");
		load(kit, machine);
		kit_expect(kit, permit(kit, machine, "k"), V(OK), "");
		pass(kit, 1000);
		variable.value = text(is_corrected ? "sdb" : "sda");
		kit_expect(kit, kit_put(kit, &put), V(OK), "");
		kit_expect(kit, add(kit, (uint8_t)machine, plain("os", false), 0, machine, machine),
			V(OK), "");
		(void)report(kit, machine, END(OK));
		assert_int_equal(once_phase(model_once(kit->model, names[machine - 1])),
			is_corrected ? ONCE_PHASE(ARMED) : ONCE_PHASE(SUCCEEDED));
	}
}

static void a_host_without_a_permit_is_reset_unless_its_installer_needs_none(void **state)
{
	struct kit *kit = *state;

	start(kit, plain("os", true));
	load(kit, 1);
	kit_expect(kit, add(kit, 2, plain("os", true), 0, HOSTS, HOSTS), V(OK), "");
	pass(kit, 1000);
	kit_expect(kit, add(kit, 3, plain("bold", true), 0, HOSTS, HOSTS), V(OK), "");
	kit_expect(kit, claim(kit, "n2", 2, "b"), V(OK), "");
	kit_expect(kit, add(kit, 4, plain("bold", true), 0, HOSTS, HOSTS), V(CONFLICT), "--again");
	kit_expect(kit, add(kit, 4, plain("bold", false), 0, HOSTS, HOSTS), V(OK), "");
}

/* ---- when the flags are required */

static void put_changed(struct kit *kit, Pxe__Profile profile)
{
	Pxe__Put put = PXE__PUT__INIT;

	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = msg_copy(&profile.base); /* It may point into the record that it replaces. */
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	pxe__profile__free_unpacked(put.profile, NULL);
}

static void a_profile_that_erases_nothing_needs_neither_flag(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 1, 1);
	Pxe__Profile profile = *model_profile(kit->model, "bold");

	profile.erases = PXE__ERASES__ERASES_NO;
	put_changed(kit, profile);
	options.profile = text("bold");
	start(kit, options);
	for (unsigned machine = 1; machine <= 2; machine++) {
		load(kit, machine);
		kit_expect(
			kit, report(kit, machine, machine == 1 ? END(OK) : END(FAILED)), V(OK), "");
		advance(kit);
	}
	EXPECT(PAUSED, "DF....");
	kit_expect(kit, add(kit, 2, options, 0, 2, 2), V(OK), "");
	profile = *model_profile(kit->model, "bold");
	profile.args = text("other=answers");
	put_changed(kit, profile);
	change(kit, ROLLOUT_ACTION(RESUME), false);
}

static void a_host_that_has_lost_its_installation_needs_no_again(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(2, 2, 0));
	install(kit, 1, END(OK));
	install(kit, 2, END(FAILED));
	kit_expect(kit, add(kit, 2, options_of(0, 2, 0), 0, 2, 2), V(CONFLICT), "--again");
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "b"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "l"), V(OK), "");
	kit_expect(kit, report(kit, 1, END(FAILED)), V(OK), "");
	kit_expect(kit, add(kit, 2, options_of(0, 2, 0), 0, 2, 2), V(OK), "");
}

static void a_finished_host_that_is_being_reinstalled_is_not_reset_by_a_repeat(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(2, 2, 0));
	install(kit, 1, END(OK));
	install(kit, 2, END(FAILED));
	kit_expect(kit, arm(kit, "n1", "os", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "n1", 1, "b"), V(OK), "");
	kit_expect(kit, permit(kit, 1, "l"), V(OK), "");
	kit_expect(kit, add(kit, 2, plain("os", true), 0, 2, 2), V(CONFLICT), "--again");
}

static bool resumes_with(struct kit *kit, Pxe__Profile profile)
{
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	put_changed(kit, profile);
	return try_change(kit, ROLLOUT_ACTION(RESUME), false) == V(OK);
}

static void only_changed_answers_need_old_profile(void **state)
{
	struct kit *kit = *state;
	Pxe__Variable variable = PXE__VARIABLE__INIT, *variables[] = {&variable};
	Pxe__Template template = PXE__TEMPLATE__INIT, *templates[] = {&template};

	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "{{vars.layout}} {{permit_url}}");
	push(kit, 1);
	start(kit, options_of(0, 1, 0));
	Pxe__Profile *first = msg_copy(&model_profile(kit->model, "os")->base), next = *first;

	push(kit, 2);
	next.title = next.kernel = text("newer");
	next.args = text("console=ttyS0 quiet");
	variable.name = variable.value = text("note");
	next.vars = variables;
	next.n_vars = 1;
	assert_true(resumes_with(kit, next));
	variable.name = text("layout");
	assert_false(resumes_with(kit, next));
	variable.name = text("disk");
	assert_false(resumes_with(kit, next));
	next = *first;
	next.args = text("console=ttyS0 coreos.inst.install_dev=/dev/sdb");
	assert_false(resumes_with(kit, next));
	next = *first;
	template.name = text("answers");
	template.text = text("disk=sdb {{permit_url}}");
	next.templates = templates;
	assert_false(resumes_with(kit, next));
	assert_true(resumes_with(kit, *first));
	pxe__profile__free_unpacked(first, NULL);
}

static void a_push_to_a_large_image_that_has_the_answers_needs_old_profile(void **state)
{
	struct kit *kit = *state;

	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "%include {{image_url}}/ks.cfg");
	push(kit, 1);
	start(kit, options_of(0, 1, 0));
	change(kit, ROLLOUT_ACTION(PAUSE), false);
	push(kit, 2);
	kit_expect(
		kit, try_change(kit, ROLLOUT_ACTION(RESUME), false), V(CONFLICT), "--old-profile");
}

static void another_file_in_the_initramfs_needs_old_profile(void **state)
{
	struct kit *kit = *state;
	char *initrds[] = {text("initrd.gz"), text("old.cfg=preseed.cfg")},
	     *seeds[] = {text("answers")};
	Pxe__Profile next = *model_profile(kit->model, "os");

	next.initrd = initrds;
	next.n_initrd = 2;
	put_changed(kit, next);
	start(kit, options_of(0, 1, 0));
	Pxe__Profile *first = msg_copy(&model_profile(kit->model, "os")->base);

	next = *first;
	next.seed = seeds;
	next.n_seed = 1;
	assert_false(resumes_with(kit, next));
	next = *first;
	next.initrd = initrds;
	initrds[1] = text("corrected.cfg=preseed.cfg");
	assert_false(resumes_with(kit, next));
	initrds[0] = text("newer.gz");
	initrds[1] = first->initrd[1];
	assert_true(resumes_with(kit, next));
	pxe__profile__free_unpacked(first, NULL);
}

/* Version `n` of an image whose only file has other content in each version. NULL: a large image. */
static void push_file(struct kit *kit, uint8_t n, const char *path)
{
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files[] = {&file};
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	uint8_t digest[32] = {n};

	if (path == NULL) {
		push(kit, n);
		return;
	}
	version.image = held.image = text("os");
	version.digest = held.digest = file.sha256 = kit_bytes(digest, sizeof digest);
	file.path = text(path);
	file.bytes = 100;
	version.files = files;
	version.n_files = 1;
	stage.version = &version;
	held.member = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_STAGE, &stage), V(OK), "");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IMAGE_HELD, &held), V(OK), "");
}

static void a_pushed_answer_file_is_found_however_the_profile_names_it(void **state)
{
	static const struct {
		const char *text, *path;
		bool is_refused;
	} cases[] = {
		{"{{image_url}}/ks/{{name}}.cfg", "ks/n2.cfg", true},
		{"{{image_url}}/ks/{{name}}.cfg", "README", false},
		{"{{image_url}}/ks", "ks.old", false},
		{"ds=nocloud;s={{image_url}}/", "user-data", true},
		{"ds=nocloud;s={{image_url}}/", NULL, true},
		{"{{image_url}}/ks/{{name}}", NULL, true},
		{"inst.repo={{image_url}}/BaseOS/", NULL, false},
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		teardown(state);
		setup(state);
		struct kit *kit = *state;

		put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, cases[i].text);
		push_file(kit, 1, cases[i].path);
		start(kit, options_of(0, 1, 0));
		change(kit, ROLLOUT_ACTION(PAUSE), false);
		push_file(kit, 2, cases[i].path);
		if ((try_change(kit, ROLLOUT_ACTION(RESUME), false) != V(OK)) !=
			cases[i].is_refused)
			fail_msg("case %zu: %s", i, cases[i].text);
	}
}

static void level_5_keeps_its_wider_guards(void **state)
{
	struct kit *kit = *state;
	Pxe__Profile profile = *model_profile(kit->model, "bold");

	start(kit, plain("bold", false));
	load(kit, 1);
	kit_expect(kit, add(kit, 2, plain("bold", false), 0, HOSTS, HOSTS), V(CONFLICT), "--again");
	profile.title = text("newer");
	assert_false(resumes_with(kit, profile));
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

#define TEST(name)         cmocka_unit_test_setup_teardown(name, setup, teardown)
#define TEST_LEVEL_5(name) cmocka_unit_test_setup_teardown(name, setup_level_5, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(canaries_come_first_and_a_batch_waits_for_the_one_before),
		TEST(nothing_is_armed_before_the_last_part_and_a_retry_starts_nothing),
		TEST(a_refused_host_leaves_only_a_draft_that_is_removed),
		TEST(a_repeated_command_is_refused_until_the_operator_has_decided),
		TEST(only_again_allows_the_repetition),
		TEST(after_a_failed_canary_a_new_rollout_takes_the_hosts_over),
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
		TEST(only_the_report_of_the_newest_try_confirms_a_system_with_the_unit),
		TEST(a_failed_first_boot_fails_a_canary_and_keeps_the_end_of_its_output),
		TEST(a_host_that_is_done_is_not_retried_because_of_its_first_boot),
		TEST(a_power_command_is_assigned_once_and_the_boot_decides_an_unknown_one),
		TEST(a_power_command_passes_to_another_node_only_until_it_is_sent),
		TEST(hosts_that_are_armed_together_stay_armed_without_a_limit),
		TEST(its_installer_completes_a_repeated_boot_once_of_the_same_image),
		TEST(later_changes_of_the_profile_and_its_image_do_not_reach_it),
		TEST(a_woken_host_boots_the_profile_as_it_is_when_it_starts),
		TEST_LEVEL_5(the_end_of_the_upgrade_gives_woken_hosts_the_current_profile),
		TEST(a_harmless_profile_that_begins_to_erase_is_not_resumed),
		TEST(a_repeated_wake_lets_a_writing_host_finish_and_erases_it_once),
		TEST(a_running_installer_does_not_complete_a_wake_after_its_group_was_corrected),
		TEST(a_host_without_a_permit_is_reset_unless_its_installer_needs_none),
		TEST(a_profile_that_erases_nothing_needs_neither_flag),
		TEST(a_host_that_has_lost_its_installation_needs_no_again),
		TEST(a_finished_host_that_is_being_reinstalled_is_not_reset_by_a_repeat),
		TEST(only_changed_answers_need_old_profile),
		TEST(a_push_to_a_large_image_that_has_the_answers_needs_old_profile),
		TEST(another_file_in_the_initramfs_needs_old_profile),
		TEST(a_pushed_answer_file_is_found_however_the_profile_names_it),
		TEST_LEVEL_5(level_5_keeps_its_wider_guards),
		TEST(a_full_history_keeps_the_rollout_that_has_just_ended),
		TEST(the_history_forgets_ended_rollouts_before_paused_ones),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
