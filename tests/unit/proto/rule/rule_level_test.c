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
		{0, "a newer version", "a newer version"},
		{1, "0.1.0", "0.1.0 or newer"},
		{2, "0.2.0", "0.2.0 or newer"},
		{3, "0.3.0", "0.3.0 or newer"},
		{4, "0.4.0", "0.4.0 or newer"},
		{5, "0.5.0", "0.5.0 or newer"},
		{6, "0.6.0", "0.6.0 or newer"},
		{7, "0.7.0", "0.7.0 or newer"},
		{8, "0.8.0", "0.8.0 or newer"},
		{9, "a newer version", "a newer version"},
		{UINT32_MAX, "a newer version", "a newer version"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_string_equal(rule_level_release(cases[i].level), cases[i].release);
		assert_string_equal(rule_level_needs(cases[i].level), cases[i].needs);
	}
	/* A build for tests of upgrades knows one more. */
	assert_true(rule_level_max() == 8 || rule_level_max() == 9);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_level_has_a_release)};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
