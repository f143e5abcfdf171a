/* tests/unit/store/model/rollout/rollout_kit.h: six hosts, and short ways to drive their rollouts. */
#ifndef TESTS_UNIT_MODEL_ROLLOUT_KIT_H
#define TESTS_UNIT_MODEL_ROLLOUT_KIT_H

#include "store/model/lookup/lookup_rollout.h"
#include "tests/unit/store/model/boot_kit.h"

#define HOSTS 6

static char *names[HOSTS] = {(char[]){"n1"}, (char[]){"n2"}, (char[]){"n3"}, (char[]){"n4"},
	(char[]){"n5"}, (char[]){"n6"}};

/* Host nK is machine K. The installer of "os" asks for a permit, and that of "bold" does not. */
KIT int setup_at(void **state, uint32_t level)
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

KIT int setup(void **state)
{
	return setup_at(state, state_level_max());
}

KIT int setup_before_upgrade(void **state)
{
	return setup_at(state, STATE_LEVEL_MIN);
}

KIT void pass(struct kit *kit, uint64_t ms)
{
	kit_at(kit, kit->now_ms - KIT_START_MS + ms);
}

/* What the leader does. */
KIT void advance(struct kit *kit)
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

KIT Pxe__RolloutOptions options_of(uint32_t canaries, uint32_t batch, uint32_t max_failures)
{
	Pxe__RolloutOptions options = PXE__ROLLOUT_OPTIONS__INIT;

	options.profile = text("os");
	options.canaries = canaries;
	options.batch = batch;
	options.max_failures = max_failures;
	return options;
}

KIT Pxe__Verdict add(struct kit *kit, uint8_t id, Pxe__RolloutOptions options, uint32_t first,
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

KIT void start(struct kit *kit, Pxe__RolloutOptions options)
{
	kit_expect(kit, add(kit, 1, options, 0, HOSTS, HOSTS), V(OK), "");
	advance(kit);
}

KIT Pxe__Verdict try_change(struct kit *kit, Pxe__RolloutAction action, bool retry_failed)
{
	Pxe__RolloutChange message = PXE__ROLLOUT_CHANGE__INIT;

	message.number = 1;
	message.action = action;
	message.retry_failed = retry_failed;
	return apply(kit, PXE__COMMAND__OP_ROLLOUT_CHANGE, &message);
}

KIT void change(struct kit *kit, Pxe__RolloutAction action, bool retry_failed)
{
	kit_expect(kit, try_change(kit, action, retry_failed), V(OK), "");
	advance(kit);
}

KIT void load(struct kit *kit, unsigned machine)
{
	const Pxe__Host *host = model_host_of_mac(kit->model, mac_of(machine).data, 6);

	kit_expect(kit, claim(kit, host->name, machine, "a"), V(OK), "");
}

KIT void install(struct kit *kit, unsigned machine, Pxe__BootEndKind result)
{
	load(kit, machine);
	kit_expect(kit, permit(kit, machine, "k"), V(OK), "");
	kit_expect(kit, report(kit, machine, result), V(OK), "");
	advance(kit);
}

/* The machine loads an installer that adds the unit, and installs. */
KIT void install_with_unit(struct kit *kit, unsigned machine, const char *boot)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.host = names[machine - 1];
	message.mac = mac_of(machine);
	message.boot = text(boot);
	message.reports_first_boot = true;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &message), V(OK), "");
	kit_expect(kit, permit(kit, machine, boot), V(OK), "");
}

KIT Pxe__Verdict report_now(struct kit *kit, unsigned machine, Pxe__BootEndKind kind)
{
	Pxe__BootEnd end = PXE__BOOT_END__INIT;

	end.mac = mac_of(machine);
	end.kind = kind;
	end.arrived_ms = kit->now_ms;
	return kit_boot_end(kit, end);
}

KIT const Pxe__RolloutHost *host_of(const struct kit *kit, unsigned machine)
{
	return model_rollout_host(kit->model, 1, names[machine - 1], machine - 1);
}

/* One letter for each host of rollout 1: '.' waiting, 'a' armed, 'r' running, 'b' restarting, 'D' done,
 * 'F' failed, 'W' withdrawn. The counts and the one-time boots must agree with it. */
KIT void expect(const struct kit *kit, Pxe__RolloutState state, const char *letters)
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
