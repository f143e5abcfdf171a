#include "proto/rule/variable/ssh_key.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/rule/variable/private_key.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define BLOB  "AAAAC3NzaC1lZDI1NTE5AAAAIMOq2LHIzWJY98aGioRvv2bAvxNoEScD5tFlpkh9+RQl"
#define KEY   "ssh-ed25519 " BLOB
#define BEGIN "---- BEGIN SSH2 PUBLIC KEY ----"
#define END   "---- END SSH2 PUBLIC KEY ----"
#define ECDSA_HEAD                                                                                 \
	"ecdsa-sha2-nistp256 "                                                                     \
	"AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBGsX0fLhLEJH+Lzm5WOkQPJ3A32BLeszoPShOUXYmMKW"

static const char *const conversions[][2] = {
	{KEY " Kim's \"key\"\n\n# other\n", KEY " Kim's \"key\"\n\n# other\n"},
	{"\xef\xbb\xbf" KEY " a\r\n" KEY " b\r", KEY " a\n" KEY " b"},
	{KEY "\n" KEY "\n", KEY "\n"},
	{"\"" KEY "\"", KEY},
	{" '" KEY " a\n" KEY " b' \n", KEY " a\n" KEY " b\n"},
	{BEGIN "\nSubject: kim\nComment: \"long \\\r\nname\"\n" BLOB "\n" END "\n",
		KEY " long name\n"},
	{"\"" BEGIN " Comment: \"a\" " BLOB " " END "\"", KEY " a"},
	{BEGIN BLOB END, KEY},
	{"key.pub\r\n", "key.pub\r\n"},
};

static void test_keys_are_converted_and_other_texts_are_kept(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(conversions); i++) {
		char *text = ssh_key_convert(conversions[i][0], NULL);

		assert_string_equal(text, conversions[i][1]);
		free(text);
	}
}

static void test_a_line_is_usable_if_sshd_accepts_it(void **state)
{
	static const char *const usable[] = {"\t" KEY, "ssh-ed25519\t" BLOB "\tcomment",
		"restrict,PTY,no-user-rc " KEY, "command=\"echo \\\"a, b\\\"\",from=\"*\" " KEY,
		",pty,,user-rc, " KEY, "cert-authority " KEY,
		ECDSA_HEAD "T+NC4v4af5uO5+tKfA+eFivOM1drMV7Oy7ZAaDe/UfU="};
	static const char *const unusable[] = {BLOB, "ssh-rsa " BLOB, KEY "AAAA", KEY "comment",
		"SSH-ED25519 " BLOB, "ssh_key=" KEY, "- " KEY, "no-restrict " KEY, "from=a " KEY,
		"no-pty, no-user-rc " KEY, "command=\"a " KEY,
		"ssh-dss AAAAB3NzaC1kc3M=", "ssh-rsa AAAAB3NzaC1yc2EAAAABAwAAAAF/", BEGIN "\n" BLOB,
		ECDSA_HEAD "T+NC4v4af5uO5+tKfA+eFivOM1drMV7Oy7ZAaDe/UfY="};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(usable); i++)
		assert_int_equal(ssh_key_summarise(usable[i]).usable_count, 1);
	for (size_t i = 0; i < ARRAY_COUNT(unusable); i++) {
		const struct ssh_key_summary summary = ssh_key_summarise(unusable[i]);

		assert_int_equal(summary.usable_count, 0);
		assert_int_equal(summary.flawed_line, 1);
	}
	assert_int_equal(
		ssh_key_summarise("#\r\n" BEGIN "\n" BLOB "\n" END "\n\nx").flawed_line, 6);
}

/* The sanitizers find a read beyond the text. */
static void test_every_part_of_a_text_can_be_read(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(conversions); i++) {
		const char *whole = conversions[i][0];

		for (size_t cut = 0; cut <= strlen(whole); cut++) {
			char *head = mem_strndup(whole, cut);
			char *joined = mem_printf("%s%s", head, END);

			assert_in_range(ssh_key_summarise(head).usable_count, 0, 2);
			assert_in_range(ssh_key_summarise(joined).usable_count, 0, 2);
			assert_in_range(ssh_key_summarise(whole + cut).usable_count, 0, 2);
			free(head);
			free(joined);
		}
	}
}

static void test_a_comment_does_not_make_a_key_private(void **state)
{
	(void)state;
	assert_false(private_key_is_in_text(KEY " for my PRIVATE KEY"));
	assert_true(private_key_is_in_text(KEY "\n---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----"));
	assert_true(private_key_is_in_text("b3BlbnNzaC1rZXktdjEAAAAABG5vbmU"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_keys_are_converted_and_other_texts_are_kept),
		cmocka_unit_test(test_a_line_is_usable_if_sshd_accepts_it),
		cmocka_unit_test(test_every_part_of_a_text_can_be_read),
		cmocka_unit_test(test_a_comment_does_not_make_a_key_private),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
