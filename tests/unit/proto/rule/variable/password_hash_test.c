#include "proto/rule/variable/password_hash.h"

#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static bool is_damaged(const char *value)
{
	return password_hash_is_damaged(PASSWORD_HASH_VARIABLE, value);
}

static void test_only_a_whole_hash_is_accepted(void **state)
{
	/* These are results of libxcrypt. */
	static const char *const hashes[] = {
		"$1$salt$Wkaz0M7IB2x/DGDnbtVB21",
		"$5$salt$tEwZKhXz1DyiU5V7Q/yLW9ImInAKtE/PxX8YhR/bL52",
		"$6$sixteen.letters/$EZRAr/htJ79Av/8mgNfgaoN2Tf7p5im/fvhWtW88TZMy4H9T72KOpS/PgfWVz95CeAtyops4Sb9Oqe82AoNxP.",
		"$6$rounds=1000$salt$ROo42zeYNA.um57820rOIyt9DmNZR7bQaCTXzPCkC5.J8SyVe9LPEXoDu.E3HoEzbFdLzayDXKOrH1MheMyO./",
		"$y$j9T$saltsaltsaltsalt$m/xvVH4.uOuNH5ygLm96aKzwRApnbuYTfhOl88lz7D9",
		"$gy$j9T$saltsaltsaltsalt$cYqVnbC.69XCdNRQzoUSXUkTOZ6UvBMnJOGV8gTdQKA",
		"$7$CU..../....salt$JSKiUYVvbnj/H19MIiKkNSNgVephb126QAJ1wv.krRD",
		"$2b$05$saltsaltsaltsaltsaltsuud/J4gaa14ymloNC9GhKyEpHGB6Bpha",
	};
	char text[200];

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(hashes); i++) {
		assert_false(is_damaged(hashes[i]));
		for (int bytes = 1; bytes < (int)strlen(hashes[i]); bytes++) {
			snprintf(text, sizeof text, "%.*s", bytes, hashes[i]);
			assert_true(is_damaged(text));
		}
		snprintf(text, sizeof text, "%s\r\n", hashes[i]);
		assert_false(is_damaged(text));
		snprintf(text, sizeof text, "%s:19000:0", hashes[i]);
		assert_true(is_damaged(text));
	}
}

static void test_other_values_are_not_judged(void **state)
{
	(void)state;
	assert_false(is_damaged(""));
	assert_false(is_damaged("!$6$locked"));
	assert_false(is_damaged("$argon2id$v=19$x"));
	assert_false(password_hash_is_damaged("price", "$6"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_a_whole_hash_is_accepted),
		cmocka_unit_test(test_other_values_are_not_judged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
