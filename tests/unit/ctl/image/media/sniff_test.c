/* What counts as a web page or an empty file. */
#include "ctl/image/media/sniff.h"

#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void assert_all(const char *const *texts, size_t count, enum sniff expected)
{
	for (size_t i = 0; i < count; i++)
		if (sniff_head(texts[i], strlen(texts[i])) != expected)
			fail_msg("wrong for '%s'", texts[i]);
}

static void pages_are_recognised_behind_a_prologue(void **state)
{
	static const char *const texts[] = {"<!doctype HTML>", "\r\n\r\n<HTML lang=en>",
		"\xef\xbb\xbf<html>", "<!-- portal -->\n<meta http-equiv=refresh>",
		"<?xml version=\"1.0\"?>\n<!DOCTYPE html PUBLIC>", "<h1>Not found</h1>",
		"<?xml version=\"1.0\"?><Error><Code>AccessDenied</Code></Error>"};

	(void)state;
	assert_all(texts, ARRAY_COUNT(texts), SNIFF_WEB_PAGE);
}

static void white_space_is_empty_and_zeros_are_not(void **state)
{
	static const char *const texts[] = {"", "\n", " \r\n"};

	(void)state;
	assert_all(texts, ARRAY_COUNT(texts), SNIFF_EMPTY);
	assert_int_equal(sniff_head("\0\0\0", 3), SNIFF_CONTENT);
}

static void answer_files_and_scripts_are_content(void **state)
{
	static const char *const texts[] = {"<?xml version=\"1.0\"?>\n<!-- x -->\n<unattend>",
		"<?xml version=\"1.0\"?><!DOCTYPE profile><profile>", "#!ipxe\necho <html>", "<",
		"<!-- <html>", "<b", "MZ"};

	(void)state;
	assert_all(texts, ARRAY_COUNT(texts), SNIFF_CONTENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pages_are_recognised_behind_a_prologue),
		cmocka_unit_test(white_space_is_empty_and_zeros_are_not),
		cmocka_unit_test(answer_files_and_scripts_are_content),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
