/* Which node is asked for a blob. */
#include "node/files/images/fetch/sources.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define NOW_MS 100000
#define MIB    (UINT64_C(1) << 20)

static const char urls[3][FETCH_URL_BYTES] = {"a", "b", "c"};

static void expect_order(const struct sources *sources, uint64_t now_ms, const char *expected)
{
	char sorted[3][FETCH_URL_BYTES], text[8] = "";

	sources_sort(sources, urls, 3, now_ms, sorted);
	for (size_t i = 0; i < 3; i++)
		strcat(text, sorted[i]);
	assert_string_equal(text, expected);
}

static void request(struct sources *sources, const char *url, uint64_t bytes, uint64_t took_ms)
{
	sources_begin(sources, url);
	sources_end(sources, url, bytes, took_ms, false, NOW_MS);
}

static void test_one_that_failed_comes_last_for_a_while(void **state)
{
	struct sources sources = {0};

	(void)state;
	expect_order(&sources, NOW_MS, "abc");
	sources_begin(&sources, "a");
	sources_end(&sources, "a", 0, 10, true, NOW_MS);
	expect_order(&sources, NOW_MS + SOURCES_SHUN_MS - 1, "bca");
	expect_order(&sources, NOW_MS + SOURCES_SHUN_MS, "abc");
	sources_blame(&sources, "b", NOW_MS);
	expect_order(&sources, NOW_MS, "cab");
	request(&sources, "a", 1, 1); /* it is well again */
	expect_order(&sources, NOW_MS, "acb");
}

static void test_one_that_is_busy_comes_later(void **state)
{
	struct sources sources = {0};

	(void)state;
	for (unsigned i = 0; i < SOURCES_REQUESTS_MAX; i++) {
		expect_order(&sources, NOW_MS, "abc");
		sources_begin(&sources, "a");
	}
	expect_order(&sources, NOW_MS, "bca");
	sources_end(&sources, "a", 1, 1, false, NOW_MS);
	expect_order(&sources, NOW_MS, "abc");
}

static void test_a_slow_one_comes_later(void **state)
{
	struct sources sources = {0};

	(void)state;
	assert_int_equal(sources_slow_bytes(&sources), 0);
	request(&sources, "a", 10 * MIB, 1000);
	request(&sources, "b", 32 * MIB, 1000);
	request(&sources, "c", 1000, 1000); /* too little to tell */
	expect_order(&sources, NOW_MS, "bca");
	assert_int_equal(sources_slow_bytes(&sources), 2 * MIB);
	/* Newer requests count for a quarter each. */
	request(&sources, "a", 50 * MIB, 1000);
	expect_order(&sources, NOW_MS, "abc");
}

static void test_old_addresses_make_room_for_new_ones(void **state)
{
	struct sources sources = {0};
	char url[FETCH_URL_BYTES];

	(void)state;
	sources_begin(&sources, "a");
	sources_begin(&sources, "a");
	sources_blame(&sources, "b", NOW_MS);
	for (unsigned i = 0; i < SOURCES_MAX - 2; i++) {
		snprintf(url, sizeof url, "old%u", i);
		sources_blame(&sources, url, NOW_MS);
	}
	assert_int_equal(sources.count, SOURCES_MAX);
	expect_order(&sources, NOW_MS, "cab"); /* asking for the order forgets nothing */
	sources_begin(&sources, "c");
	assert_int_equal(sources.count, 2);
	expect_order(&sources, NOW_MS, "bca");
	/* With all of them busy another one is asked all the same, and not remembered. */
	for (unsigned i = 0; i < SOURCES_MAX; i++) {
		snprintf(url, sizeof url, "new%u", i);
		sources_begin(&sources, url);
	}
	assert_int_equal(sources.count, SOURCES_MAX);
	sources_end(&sources, url, 1, 1, true, NOW_MS);
	expect_order(&sources, NOW_MS, "bca");
}

static void test_several_are_asked_as_long_as_they_help(void **state)
{
	struct sources sources = {0};
	bool asked[3] = {false};

	(void)state;
	assert_int_equal(sources_choose(&sources, urls, 3, asked, true, NOW_MS), 0);
	asked[0] = true;
	assert_int_equal(sources_choose(&sources, urls, 3, asked, false, NOW_MS), 1);
	/* Not one that is busy, unless there is no other. */
	for (unsigned i = 0; i < SOURCES_REQUESTS_MAX; i++)
		sources_begin(&sources, "b");
	assert_int_equal(sources_choose(&sources, urls, 3, asked, false, NOW_MS), 2);
	asked[2] = true;
	assert_int_equal(sources_choose(&sources, urls, 3, asked, false, NOW_MS), 3);
	assert_int_equal(sources_choose(&sources, urls, 3, asked, true, NOW_MS), 1);
	/* Not one that failed, even then; after a while it may try again. */
	sources_blame(&sources, "b", NOW_MS);
	assert_int_equal(sources_choose(&sources, urls, 3, asked, true, NOW_MS), 3);
	assert_int_equal(
		sources_choose(&sources, urls, 3, asked, true, NOW_MS + SOURCES_SHUN_MS), 1);
}

static void test_a_slow_one_does_not_hold_up_the_others(void **state)
{
	struct sources sources = {0};
	const bool asked[3] = {true, false, true};

	(void)state;
	request(&sources, "a", 40 * MIB, 1000);
	request(&sources, "b", 9 * MIB, 1000);
	assert_int_equal(sources_choose(&sources, urls, 3, asked, false, NOW_MS), 3);
	assert_int_equal(sources_choose(&sources, urls, 3, asked, true, NOW_MS), 1);
	assert_int_equal(
		sources_choose(&sources, urls, 3, asked, false, NOW_MS + SOURCES_SHUN_MS), 1);
	request(&sources, "b", 20 * MIB, 1000);
	assert_int_equal(sources_choose(&sources, urls, 3, asked, false, NOW_MS), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_one_that_failed_comes_last_for_a_while),
		cmocka_unit_test(test_one_that_is_busy_comes_later),
		cmocka_unit_test(test_a_slow_one_comes_later),
		cmocka_unit_test(test_several_are_asked_as_long_as_they_help),
		cmocka_unit_test(test_a_slow_one_does_not_hold_up_the_others),
		cmocka_unit_test(test_old_addresses_make_room_for_new_ones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
