/* The patterns of group matches: their meaning, which all releases share, and their effort. */
#include "proto/rule/machine/wildcard.h"

#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static unsigned draw(uint32_t *seed, unsigned count)
{
	*seed = *seed * 1664525 + 1013904223;
	return (*seed >> 16) % count;
}

/* The pattern is made from the text, so that about half of them fit, also across words. */
static void test_random_patterns_agree_with_fnmatch(void **state)
{
	static struct wildcard_text indexed;
	unsigned fitting = 0;
	uint32_t seed = 1;

	(void)state;
	for (unsigned round = 0; round < 5000; round++) {
		char text[WILDCARD_TEXT_MAX + 1] = "", pattern[2 * sizeof text] = "";
		const unsigned length = draw(&seed, round % 8 == 0 ? sizeof text : 8);
		size_t used = 0;

		for (unsigned i = 0; i < length; i++)
			text[i] = "aAb*\xe4"[draw(&seed, 5)];
		for (unsigned i = 0; i <= length; i++) {
			const unsigned choice = draw(&seed, length + 8);

			if (choice < 3) {
				pattern[used++] = '*';
				i += draw(&seed, length + 1) / 2;
			} else if (choice < 6) {
				pattern[used++] = "?Ba"[choice - 3];
			} else if (i < length) {
				pattern[used++] = text[i] == '*' ? '?' : text[i];
			}
		}
		wildcard_text_init(&indexed, text);
		const bool fits = wildcard_fits(&indexed, pattern);

		assert_int_equal(fits, fnmatch(pattern, text, FNM_CASEFOLD) == 0);
		fitting += fits;
	}
	assert_in_range(fitting, 500, 4500);
}

static void test_a_pattern_that_nearly_fits_everywhere_is_read_once(void **state)
{
	static struct wildcard_text indexed;
	char text[WILDCARD_TEXT_MAX + 1] = "", pattern[256] = "*";

	(void)state;
	memset(text, 'a', WILDCARD_TEXT_MAX);
	memset(pattern + 1, 'a', 252);
	memcpy(pattern + 253, "b*", 3);
	wildcard_text_init(&indexed, text);
	assert_false(wildcard_fits(&indexed, pattern));
	assert_in_range(indexed.steps, 1, strlen(pattern) * WILDCARD_WORDS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_random_patterns_agree_with_fnmatch),
		cmocka_unit_test(test_a_pattern_that_nearly_fits_everywhere_is_read_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
