/* The web page is whole, and its policy lets run what is in it, and nothing else. */
#include "node/manage/api/server/api_browser.h"
#include "node/manage/web/page.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

/* How often `word` stands in the page; *ret_end: behind the last one. */
static unsigned count(const char *text, const char *word, const char **ret_end)
{
	unsigned found = 0;

	for (const char *at = text; (at = strstr(at, word)) != NULL; found++)
		*ret_end = at += strlen(word);
	return found;
}

static void test_the_page_is_one_file_that_loads_nothing(void **state)
{
	size_t bytes;
	const char *text = page_text(&bytes), *end = text;

	(void)state;
	assert_int_equal(strlen(text), bytes);
	assert_int_equal(count(text, "<script>", &end), 1);
	assert_int_equal(count(text, "</script>", &end), 1);
	assert_int_equal(count(text, "<style>", &end), 1);
	assert_int_equal(count(text, "@STYLE@", &end) + count(text, "@SCRIPT@", &end), 0);
	assert_int_equal(count(text, " src=", &end) + count(text, "@import", &end), 0);
	assert_int_equal(count(text, "innerHTML", &end) + count(text, "http://", &end), 0);
	assert_int_equal(count(text, "</html>\n", &end), 1);
	assert_ptr_equal(end, text + bytes);
}

static void test_the_policy_has_the_hash_of_the_script(void **state)
{
	char policy[PAGE_POLICY_BYTES], hash[64], wanted[96];
	size_t bytes;
	const char *text = page_text(&bytes);
	const char *begin = strstr(text, "<script>") + strlen("<script>");
	uint8_t sum[32];

	(void)state;
	crypto_hash_sha256(
		sum, (const uint8_t *)begin, (size_t)(strstr(begin, "</script>") - begin));
	sodium_bin2base64(hash, sizeof hash, sum, sizeof sum, sodium_base64_VARIANT_ORIGINAL);
	strcpy(wanted, "script-src 'sha256-");
	strcat(strcat(wanted, hash), "';");
	page_policy("https://10.20.0.11:7443", policy);
	assert_ptr_equal(strstr(policy, "default-src 'none';"), policy);
	assert_non_null(strstr(policy, wanted));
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
		cmocka_unit_test(test_the_page_is_one_file_that_loads_nothing),
		cmocka_unit_test(test_the_policy_has_the_hash_of_the_script),
		cmocka_unit_test(test_only_pages_at_the_nodes_port_may_read_answers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
