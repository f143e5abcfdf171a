/* The mapping from cluster time to real time. */
#include "store/model/state/real_time.h"
#include "tests/unit/store/model/model_kit.h"

#define HOUR_MS  INT64_C(3600000)
#define YEAR_MS  (8760 * HOUR_MS)
#define START_MS UINT64_C(1700000000000)

static uint64_t at(unsigned hours)
{
	return START_MS + hours * (uint64_t)HOUR_MS;
}

static void earlier_events_keep_their_dates_after_an_outage(void **state)
{
	struct real_time time = {0};

	(void)state;
	real_time_correct(&time, at(10), 5 * HOUR_MS);
	assert_int_equal(real_time_of(&time, at(9)), at(9));
	assert_int_equal(real_time_of(&time, at(11)), at(16));
	assert_int_equal(real_time_to_cluster(&time, at(9)), at(9));
	assert_int_equal(real_time_to_cluster(&time, at(12)), at(10));
	assert_int_equal(real_time_to_cluster(&time, at(16)), at(11));
	assert_int_equal(real_time_of(&time, 0), 0);
	assert_int_equal(real_time_of(&time, UINT64_MAX), UINT64_MAX);
}

static void a_period_of_wrong_clocks_leaves_no_trace(void **state)
{
	static const int64_t wrong_ms[] = {YEAR_MS, -10 * YEAR_MS};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct real_time time = {0};

		real_time_correct(&time, at(10), 5 * HOUR_MS);
		real_time_correct(&time, at(20), wrong_ms[i]);
		real_time_correct(&time, at(30), 5 * HOUR_MS);
		real_time_correct(&time, at(40), 7 * HOUR_MS);
		assert_int_equal(real_time_of(&time, at(9)), at(9));
		for (unsigned hours = 11; hours < 40; hours++)
			assert_int_equal(real_time_of(&time, at(hours)), at(hours + 5));
		assert_int_equal(real_time_of(&time, at(41)), at(48));
	}
}

static void any_history_is_increasing_and_can_be_inverted(void **state)
{
	struct real_time time = {0};

	(void)state;
	for (unsigned step = 1; step < 100; step++) {
		int64_t offset_ms = ((int64_t)(step * 7919 % 13 + step) - 20) * HOUR_MS;

		real_time_correct(&time, at(2 * step), offset_ms);
		assert_int_equal(real_time_offset_ms(&time), offset_ms);
		for (unsigned hours = 0; hours < 2 * step + 2; hours++) {
			uint64_t real_ms = real_time_of(&time, at(hours));

			assert_true(real_ms < real_time_of(&time, at(hours + 1)));
			assert_int_equal(real_time_to_cluster(&time, real_ms), at(hours));
		}
	}
	assert_int_equal(time.count, REAL_TIME_OFFSETS_MAX);
}

static Pxe__Verdict correct(struct kit *kit, int64_t offset_ms)
{
	Pxe__TimeCorrect correction = PXE__TIME_CORRECT__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	correction.offset_ms = offset_ms;
	command.op_case = PXE__COMMAND__OP_TIME_CORRECT;
	command.time_correct = &correction;
	return kit_apply(kit, &command);
}

static void a_correction_moves_no_cluster_time(void **state)
{
	struct kit kit;

	(void)state;
	kit_init_bare(&kit);
	uint64_t stamp_ms = model_stamp_ms(kit.model);
	assert_int_equal(correct(&kit, INT64_MIN), V(INVALID));
	assert_int_equal(correct(&kit, YEAR_MS), V(OK));
	assert_int_equal(real_time_offset_ms(model_real_time(kit.model)), YEAR_MS);
	assert_int_equal(model_stamp_ms(kit.model), stamp_ms);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(earlier_events_keep_their_dates_after_an_outage),
		cmocka_unit_test(a_period_of_wrong_clocks_leaves_no_trace),
		cmocka_unit_test(any_history_is_increasing_and_can_be_inverted),
		cmocka_unit_test(a_correction_moves_no_cluster_time),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
