/* Which part of a URL is a password. */
#include "proto/base/url_mask.h"

#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void assert_masked(const char *text, const char *expected)
{
	char *masked = url_mask_text(text);

	assert_string_equal(masked, expected);
	free(masked);
}

static void a_password_that_begins_like_a_port_is_masked(void **state)
{
	(void)state;
	assert_masked("http://kim:123/x@host/a: failed", "http://***@host/a: failed");
	assert_masked("https://kim.lee:1#x@10.0.0.1:80/a", "https://***@10.0.0.1:80/a");
}

static void a_port_before_a_path_with_an_at_sign_is_kept(void **state)
{
	static const char *const urls[] = {"http://pxe1:8080/os/linux",
		"http://pxe1:8080/os@prev/linux", "http://pxe1:8080/os@0a1b2c3d/linux",
		"http://10.0.0.1:8080/a@b/c", "http://host:8080/a@2x.iso",
		"http://host:8080/a or kim@host/b"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(urls); i++)
		assert_masked(urls[i], urls[i]);
}

/* A request to the HTTP API may be this large. Searching the word again for each URL takes minutes. */
static void a_long_word_is_searched_once(void **state)
{
	static char text[1 << 20];
	static const char unit[] = "a://a:1/";

	(void)state;
	for (size_t at = 0; at + sizeof unit < sizeof text; at += strlen(unit))
		memcpy(text + at, unit, sizeof unit);
	assert_masked(text, text);
	memset(text, '1', sizeof text - 1);
	memcpy(text, "a://", 4);
	strcpy(text + sizeof text - 20, ".1:80/a@b/c");
	assert_masked(text, text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_password_that_begins_like_a_port_is_masked),
		cmocka_unit_test(a_long_word_is_searched_once),
		cmocka_unit_test(a_port_before_a_path_with_an_at_sign_is_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
