/* Whom a node waits for before it sends further than the others could go on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/daemon/daemon_heard.h"
#include "node/files/tftp/tftp_handover.h"

#define NOW_MS 1000000u

static const uint64_t others[] = {2, 3};

static struct daemon_heard three_nodes(void)
{
	struct daemon_heard heard = {0};
	daemon_heard_set_members(&heard, others, 2, NOW_MS);
	return heard;
}

static void what_both_have_answered_for_is_heard(void **state)
{
	(void)state;
	struct daemon_heard heard = three_nodes();
	assert_true(daemon_heard_by_all(&heard, NOW_MS) == 0);
	daemon_heard_on_sent(&heard, 1, NOW_MS);
	daemon_heard_on_sent(&heard, 2, NOW_MS + 10);
	assert_true(daemon_heard_by_all(&heard, NOW_MS + 10) == 0);
	daemon_heard_on_answer(&heard, 2, 2, NOW_MS + 11);
	daemon_heard_on_answer(&heard, 3, 1, NOW_MS + 11);
	assert_true(daemon_heard_by_all(&heard, NOW_MS + 11) == 1);
	daemon_heard_on_answer(&heard, 3, 3, NOW_MS + 12); /* not said yet */
	daemon_heard_on_answer(&heard, 9, 2, NOW_MS + 12);
	assert_true(daemon_heard_by_all(&heard, NOW_MS + 12) == 1);
	daemon_heard_on_answer(&heard, 3, 2, NOW_MS + 13);
	daemon_heard_on_answer(&heard, 3, 1, NOW_MS + 14);
	assert_true(daemon_heard_by_all(&heard, NOW_MS + 14) == 2);
}

/* Nobody answers whoever is cut off, and the next holder may be any of them. One that is deaf for
 * good holds nothing up, whether it is heard or not. */
static void a_node_that_does_not_answer_is_waited_for_but_not_for_ever(void **state)
{
	(void)state;
	struct daemon_heard heard = three_nodes();
	uint64_t end_ms = NOW_MS + 500 + TFTP_HANDOVER_FOLLOW_MS, number = 1;
	daemon_heard_on_sent(&heard, number, NOW_MS);
	daemon_heard_on_answer(&heard, 2, number, NOW_MS);
	daemon_heard_on_answer(&heard, 3, number, NOW_MS);
	for (uint64_t now_ms = NOW_MS + 500; now_ms < end_ms; now_ms += 100) {
		daemon_heard_on_sent(&heard, ++number, now_ms);
		daemon_heard_on_answer(&heard, 2, number, now_ms + 1);
		daemon_heard_set_members(&heard, others, 2, now_ms + 50);
		assert_true(daemon_heard_by_all(&heard, now_ms + 99) == 1);
	}
	assert_true(daemon_heard_by_all(&heard, end_ms) == number);
	daemon_heard_on_sent(&heard, ++number, end_ms + 100000);
	assert_true(daemon_heard_by_all(&heard, end_ms + 100000) == number - 1);
	daemon_heard_on_answer(&heard, 2, number, end_ms + 100000);
	assert_true(daemon_heard_by_all(&heard, end_ms + 100000) == number);
	daemon_heard_on_answer(&heard, 3, number, end_ms + 100001); /* it is back, and counts */
	daemon_heard_on_sent(&heard, ++number, end_ms + 200000);
	daemon_heard_on_answer(&heard, 2, number, end_ms + 200000);
	assert_true(daemon_heard_by_all(&heard, end_ms + 200000) == number - 1);
}

/* It answers late, but it answers: each answer shows that it keeps up. */
static void a_slow_node_is_waited_for(void **state)
{
	(void)state;
	struct daemon_heard heard = three_nodes();
	for (uint64_t number = 1; number <= 100; number++) {
		uint64_t now_ms = NOW_MS + 100 * number;
		daemon_heard_on_sent(&heard, number, now_ms);
		daemon_heard_on_answer(&heard, 2, number, now_ms);
		if (number > 10)
			daemon_heard_on_answer(&heard, 3, number - 10, now_ms);
		assert_true(daemon_heard_by_all(&heard, now_ms) == (number > 10 ? number - 10 : 0));
	}
}

static void who_cannot_go_on_is_not_waited_for(void **state)
{
	(void)state;
	struct daemon_heard heard = three_nodes();
	daemon_heard_on_sent(&heard, 1, NOW_MS);
	daemon_heard_on_answer(&heard, 2, 1, NOW_MS);
	assert_true(daemon_heard_by_all(&heard, NOW_MS) == 0);
	daemon_heard_set_members(&heard, others, 1, NOW_MS); /* 3 stops */
	assert_true(daemon_heard_by_all(&heard, NOW_MS) == 1);
	daemon_heard_set_members(&heard, others, 2, NOW_MS + 60000); /* and begins anew */
	assert_true(daemon_heard_by_all(&heard, NOW_MS + 60000) == 0);
	daemon_heard_set_members(&heard, others, 0, NOW_MS + 60000);
	assert_true(daemon_heard_by_all(&heard, NOW_MS + 60000) == 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_both_have_answered_for_is_heard),
		cmocka_unit_test(a_node_that_does_not_answer_is_waited_for_but_not_for_ever),
		cmocka_unit_test(a_slow_node_is_waited_for),
		cmocka_unit_test(who_cannot_go_on_is_not_waited_for),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
