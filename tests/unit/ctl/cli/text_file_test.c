/* Text files as other systems save them give the same text. */
#include "ctl/cli/text_file.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static char path[] = "/tmp/text_file_test.XXXXXX";

/* Through a file, so that both functions are asked. */
static int read_back(const char *data, size_t bytes, size_t max_bytes, char **ret_text, char *why)
{
	FILE *file = fopen(path, "w");
	size_t size = 0;

	assert_non_null(file);
	assert_int_equal(fwrite(data, 1, bytes, file), bytes);
	fclose(file);
	*ret_text = NULL;
	int result = text_file_read(path, max_bytes, ret_text, &size, why, 128);
	if (result == 0)
		assert_int_equal(strlen(*ret_text), size);
	return result;
}

#define READS(data, expected) reads(data, sizeof(data) - 1, expected)
static void reads(const char *data, size_t bytes, const char *expected)
{
	char *text, why[128];

	assert_int_equal(read_back(data, bytes, 1000, &text, why), 0);
	assert_string_equal(text, expected);
	free(text);
}

#define REFUSES(data, max_bytes, error, words)                                                     \
	refuses(data, sizeof(data) - 1, max_bytes, error, words)
static void refuses(const char *data, size_t bytes, size_t max_bytes, int error, const char *words)
{
	char *text, why[128];

	assert_int_equal(read_back(data, bytes, max_bytes, &text, why), -error);
	assert_null(text);
	assert_non_null(strstr(why, words));
}

static void a_byte_order_mark_is_removed(void **state)
{
	(void)state;
	READS("", "");
	READS("a", "a");
	READS("h\xc3\xa9\n", "h\xc3\xa9\n");
	READS("\xef\xbb\xbfh\xc3\xa9\n", "h\xc3\xa9\n");
}

static void every_end_of_a_line_is_one(void **state)
{
	(void)state;
	READS("a\r\nb\rc\nd\r", "a\nb\nc\nd\n");
	READS("a\r\r\nb", "a\n\nb");
}

static void another_code_page_stays(void **state)
{
	(void)state;
	READS("h\xe9\n", "h\xe9\n");
}

static void utf_16_is_refused_with_the_remedy(void **state)
{
	(void)state;
	REFUSES("\xff\xfeh\0\xe9\0\n\0", 1000, EILSEQ, "it is UTF-16: save it as UTF-8");
	REFUSES("\xfe\xff\0h\0\xe9\0\n", 1000, EILSEQ, "it is UTF-16: save it as UTF-8");
	REFUSES("\xff\xfe\x31\x72", 1000, EILSEQ, "it is UTF-16"); /* no zero byte */
	REFUSES("h\0\xe9\0\n\0", 1000, EILSEQ, "zero byte at 1, as in UTF-16");
	REFUSES("\0h\0\xe9\0\n", 1000, EILSEQ, "zero byte at 0, as in UTF-16");
}

static void what_is_no_text_is_refused_with_the_reason(void **state)
{
	(void)state;
	REFUSES("abc\0d", 1000, EILSEQ, "zero byte at 3");
	REFUSES("\xef\xbb\xbf"
		"abc\0d",
		1000, EILSEQ, "zero byte at 6");
	REFUSES("abcd", 3, EFBIG, "larger than");
	char *text = NULL, why[128];
	size_t bytes;
	assert_int_equal(
		text_file_read("/nowhere/at/all", 9, &text, &bytes, why, sizeof why), -ENOENT);
	assert_string_equal(why, "No such file or directory");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_byte_order_mark_is_removed),
		cmocka_unit_test(every_end_of_a_line_is_one),
		cmocka_unit_test(another_code_page_stays),
		cmocka_unit_test(utf_16_is_refused_with_the_remedy),
		cmocka_unit_test(what_is_no_text_is_refused_with_the_reason),
	};
	int fd = mkstemp(path);

	if (fd < 0)
		return 1;
	close(fd);
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	unlink(path);
	return failed;
}
