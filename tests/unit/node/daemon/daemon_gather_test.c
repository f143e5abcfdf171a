/* When the event loop waits for more to do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/daemon/daemon_turns.h"

/* `turns` of them, so many microseconds apart: how many are to wait? */
static unsigned count_waits(
	struct daemon_gather *gather, uint64_t *now_us, unsigned turns, uint64_t us)
{
	unsigned waits = 0;
	for (unsigned i = 0; i < turns; i++) {
		*now_us += us;
		waits += daemon_gather_is_busy(gather, *now_us);
	}
	return waits;
}

static void only_a_loop_that_is_woken_all_the_time_waits(void **state)
{
	(void)state;
	struct daemon_gather gather = {.last_us = 0};
	uint64_t now_us = 1000000000;
	assert_int_equal(count_waits(&gather, &now_us, 1000, 5000), 0);
	assert_in_range(count_waits(&gather, &now_us, 1000, 300), 900, 999);
	/* A client that comes after a pause is answered at once. */
	assert_int_equal(count_waits(&gather, &now_us, 1, 60000000), 0);
	assert_int_equal(count_waits(&gather, &now_us, 10, 100), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_loop_that_is_woken_all_the_time_waits),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
