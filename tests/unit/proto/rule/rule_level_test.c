/* Levels of the state, as people are told of them. */
#include "proto/rule/rule_level.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_each_level_has_a_release(void **state)
{
	static const struct {
		uint32_t level;
		const char *release, *needs;
	} cases[] = {
		{7, "an earlier version", "0.8.0 or newer"},
		{8, "0.8.0", "0.8.0 or newer"},
		{9, "0.9.0", "0.9.0 or newer"},
		{10, "a newer version", "a newer version"},
		{UINT32_MAX, "a newer version", "a newer version"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_string_equal(rule_level_release(cases[i].level), cases[i].release);
		assert_string_equal(rule_level_needs(cases[i].level), cases[i].needs);
	}
	/* A build for tests of upgrades knows one more. */
	assert_true(rule_level_max() == 9 || rule_level_max() == 10);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_level_has_a_release)};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
