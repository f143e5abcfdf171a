/* Why pxed ended, for who asks on this machine. */
#include "proto/host/last_words.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static void the_newest_words_are_there_until_they_are_cleared(void **state)
{
	char directory[] = "/tmp/last-words-XXXXXX", path[64], file[80], text[16];
	struct stat info;
	time_t when = 0;

	(void)state;
	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof path, "%s/api.sock", directory);
	snprintf(file, sizeof file, "%s.ended", path);
	assert_false(last_words_get(path, text, sizeof text, &when));
	umask(0077);
	last_words_put(path, "the first words, which were longer");
	last_words_put(path, "the disk is full: free some space");
	assert_true(last_words_get(path, text, sizeof text, &when));
	assert_string_equal(text, "the disk is ful");
	assert_true(when > 0);
	assert_int_equal(stat(file, &info), 0);
	assert_int_equal(info.st_mode & 0777, 0640);
	last_words_clear(path);
	assert_false(last_words_get(path, text, sizeof text, &when));
	assert_int_equal(rmdir(directory), 0);
}

static void nothing_is_written_without_a_place(void **state)
{
	char text[16], longest[400];
	time_t when;

	(void)state;
	memset(longest, 'a', sizeof longest - 1);
	longest[0] = '/';
	longest[sizeof longest - 1] = '\0';
	last_words_put("", "words");
	last_words_put(longest, "words");
	last_words_put("/nowhere/at/all/api.sock", "words");
	assert_false(last_words_get("", text, sizeof text, &when));
	assert_false(last_words_get(longest, text, sizeof text, &when));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_newest_words_are_there_until_they_are_cleared),
		cmocka_unit_test(nothing_is_written_without_a_place),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
