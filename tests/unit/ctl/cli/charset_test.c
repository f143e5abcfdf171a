/* The conversions agree with those of the C library. */
#include "ctl/cli/charset.h"

#include <iconv.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

/* Frees `ours`. */
static void expect_as_iconv(const char *encoding, char *input, size_t bytes, char *ours)
{
	char theirs[16] = "", *end = theirs;
	size_t left = sizeof theirs;
	iconv_t converter = iconv_open("UTF-8", encoding);

	if (iconv(converter, &input, &bytes, &end, &left) == (size_t)-1) {
		assert_null(ours);
	} else {
		assert_non_null(ours);
		assert_string_equal(ours, theirs);
	}
	iconv_close(converter);
	free(ours);
}

static void every_byte_of_windows_1252(void **state)
{
	(void)state;
	for (int byte = 1; byte < 256; byte++) {
		char text[] = {(char)byte, '\0'};

		expect_as_iconv("CP1252", text, 1, charset_from_windows_1252(text));
	}
}

static void utf16_with_surrogates_and_truncation(void **state)
{
	static const char edges[] = "\x00\x07\x08\xd7\xd8\xdb\xdc\xdf\xe0\xff";
	size_t size;

	(void)state;
	for (size_t i = 0; i < 10000; i++) {
		char data[] = {
			edges[i % 10], edges[i / 10 % 10], edges[i / 100 % 10], edges[i / 1000]};

		for (size_t bytes = 2; bytes <= 4; bytes++) {
			expect_as_iconv("UTF-16LE", data, bytes,
				charset_from_utf16(data, bytes, false, &size));
			expect_as_iconv("UTF-16BE", data, bytes,
				charset_from_utf16(data, bytes, true, &size));
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_byte_of_windows_1252),
		cmocka_unit_test(utf16_with_surrogates_and_truncation),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
