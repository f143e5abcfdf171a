/* Keys for DNS as BIND and Knot write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "ctl/dns/dns_key.h"

static void expect(const char *text, const char *name, const char *algorithm)
{
	struct dns_key_text key;
	char error[200] = "";

	assert_true(dns_key_parse(text, &key, error, sizeof error));
	assert_string_equal(key.name, name);
	assert_string_equal(key.algorithm, algorithm);
	assert_int_equal(key.secret_bytes, 7);
	assert_memory_equal(key.secret, "a secre", 7);
}

static void files_of_bind_and_knot_are_read(void **state)
{
	(void)state;
	expect("key \"pxecluster\" {\n\talgorithm hmac-sha256;\n\tsecret \"YSBzZWNyZQ==\";\n};\n",
		"pxecluster", "hmac-sha256");
	expect("// a comment: key \"no\"\nkey other { secret \"YSBzZWNyZQ==\"; algorithm "
	       "hmac-sha512; };",
		"other", "hmac-sha512");
	expect("# hmac-sha256:pxecluster:YSBzZWNyZQ==\nkey:\n- id: pxecluster\n  algorithm: "
	       "hmac-sha256\n  secret: YSBzZWNyZQ==\n",
		"pxecluster", "hmac-sha256");
}

static void what_is_missing_is_told(void **state)
{
	static const char *const cases[][2] = {{"", "no key name"},
		{"key \"a\" { secret \"YQ==\"; };", "no algorithm"},
		{"key \"a\" { algorithm hmac-sha256; };", "no base64 secret"},
		{"key \"a\" { algorithm hmac-sha256; secret \"not base64!\"; };",
			"no base64 secret"}};
	struct dns_key_text key;
	char error[200];
	(void)state;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_false(dns_key_parse(cases[i][0], &key, error, sizeof error));
		assert_non_null(strstr(error, cases[i][1]));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(files_of_bind_and_knot_are_read),
		cmocka_unit_test(what_is_missing_is_told),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
