/* A host that waits for its turn to download uses up no time limit. */
#include "store/model/host/apply_waiting.h"
#include "tests/unit/store/model/rollout/rollout_kit.h"

/* The first host waits. */
static void wait_for(struct kit *kit, unsigned seconds)
{
	Pxe__Seen seen = PXE__SEEN__INIT;

	seen.n_waiting = 1;
	seen.waiting = names;
	for (unsigned ms = 0; ms < seconds * 1000; ms += WAITING_REPORT_MS) {
		pass(kit, WAITING_REPORT_MS);
		if (waiting_needs_time(kit->model, names[0], kit->now_ms))
			assert_int_equal(
				apply(kit, PXE__COMMAND__OP_SEEN, &seen), PXE__VERDICT__VERDICT_OK);
		advance(kit);
	}
}

static void a_rollout_keeps_a_host_for_as_long_as_it_waits(void **state)
{
	struct kit *kit = *state;
	Pxe__RolloutOptions options = options_of(0, 2, HOSTS);

	options.time_limit_s = 100;
	start(kit, options);
	wait_for(kit, 1000);
	assert_int_equal(host_of(kit, 1)->state, ROLLOUT_HOST(ARMED));
	assert_int_equal(host_of(kit, 2)->cause, ROLLOUT_CAUSE(TIME_LIMIT));
	pass(kit, 120000);
	advance(kit);
	assert_int_equal(host_of(kit, 1)->cause, ROLLOUT_CAUSE(TIME_LIMIT));
}

static void an_installation_gets_back_the_time_that_it_has_waited(void **state)
{
	struct kit *kit = *state;

	start(kit, options_of(0, 2, HOSTS));
	load(kit, 1);
	const uint64_t deadline_ms = model_once(kit->model, names[0])->deadline_ms;

	wait_for(kit, 1000);
	assert_int_equal(model_once(kit->model, names[0])->deadline_ms, deadline_ms + 1000000);
	assert_false(waiting_needs_time(kit->model, "unknown", kit->now_ms));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_rollout_keeps_a_host_for_as_long_as_it_waits),
		TEST(an_installation_gets_back_the_time_that_it_has_waited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
