/* The web page is whole, and its policy lets run what is in it, and nothing else. */
#include "node/manage/api/server/api_browser.h"
#include "node/manage/web/page.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* How often `word` stands in the page; *ret_end: behind the last one. */
static unsigned count(const char *text, const char *word, const char **ret_end)
{
	unsigned found = 0;

	for (const char *at = text; (at = strstr(at, word)) != NULL; found++)
		*ret_end = at += strlen(word);
	return found;
}

static void test_every_script_that_the_page_names_is_served(void **state)
{
	size_t bytes;
	const char *text = page_text(&bytes), *end = text;
	char path[128] = "/";

	(void)state;
	assert_int_equal(strlen(text), bytes);
	assert_int_equal(count(text, "<script", &end), 1);
	assert_int_equal(count(text, "@STYLE@", &end) + count(text, "@SCRIPTS@", &end), 0);
	assert_true(count(text, "\"page/", &end) > 20);
	for (const char *at = text; (at = strstr(at, "\"page/")) != NULL; at++) {
		const char *script;

		assert_int_equal(sscanf(at, "\"%126[^\"]", path + 1), 1);
		assert_true(api_browser_is_script("GET", path));
		script = (const char *)page_script_find(path)->text;
		assert_int_equal(strlen(script), page_script_find(path)->bytes);
		assert_int_equal(
			count(script, "innerHTML", &end) + count(script, "http://", &end), 0);
	}
	assert_false(api_browser_is_script("POST", path));
	assert_null(page_script_find("/page/0123456789abcdef/main.js")); /* of another version */
}

static void test_the_policy_permits_only_the_nodes_scripts(void **state)
{
	char policy[PAGE_POLICY_BYTES];

	(void)state;
	page_policy("https://10.20.0.11:7443", policy);
	assert_ptr_equal(strstr(policy, "default-src 'none';"), policy);
	assert_non_null(strstr(policy, "script-src 'self';"));
	assert_non_null(strstr(policy, "connect-src 'self' https://10.20.0.11:7443;"));
	assert_null(strstr(policy, "unsafe"));
}

static void test_only_pages_at_the_nodes_port_may_read_answers(void **state)
{
	(void)state;
	assert_true(api_browser_is_node("https://10.20.0.11:7443", 7443));
	assert_true(api_browser_is_node("https://pxe1.example.net:7443", 7443));
	assert_false(api_browser_is_node("https://example.net", 7443));
	assert_false(api_browser_is_node("http://pxe1:7443", 7443));
	assert_false(api_browser_is_node("https://pxe1:17443", 7443));
	assert_false(api_browser_is_node("https://:7443", 7443));
	assert_false(api_browser_is_node("null", 7443));
	assert_true(api_browser_is_node("https://pxe1", 443));
	assert_false(api_browser_is_node("https://pxe1:7443", 443));
	assert_true(api_browser_is_node("https://[2001:db8::11]:7443", 7443));
	assert_true(api_browser_is_node("https://[2001:db8::11]", 443));
	assert_false(api_browser_is_node("https://[2001:db8::11]:7443", 443));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_script_that_the_page_names_is_served),
		cmocka_unit_test(test_the_policy_permits_only_the_nodes_scripts),
		cmocka_unit_test(test_only_pages_at_the_nodes_port_may_read_answers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
