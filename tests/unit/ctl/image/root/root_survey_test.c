/* Root file systems as they are read: what a tar may not hold, what a finished one should not. */
#include "ctl/image/root/root_survey.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <archive.h>
#include <cmocka.h>

struct file {
	const char *path, *text; /* NULL: a folder */
	unsigned mode;
};

static void write_tar(const char *path, const struct file *files, size_t count)
{
	struct archive *archive = archive_write_new();

	archive_write_set_format_pax_restricted(archive);
	assert_int_equal(archive_write_open_filename(archive, path), ARCHIVE_OK);
	for (size_t i = 0; i < count; i++) {
		struct archive_entry *entry = archive_entry_new();
		size_t bytes = files[i].text != NULL ? strlen(files[i].text) : 0;
		archive_entry_set_pathname(entry, files[i].path);
		archive_entry_set_filetype(entry, files[i].text != NULL ? AE_IFREG : AE_IFDIR);
		archive_entry_set_perm(entry, files[i].mode);
		archive_entry_set_size(entry, (int64_t)bytes);
		assert_int_equal(archive_write_header(archive, entry), ARCHIVE_OK);
		assert_int_equal(archive_write_data(archive, files[i].text, bytes), bytes);
		archive_entry_free(entry);
	}
	assert_int_equal(archive_write_free(archive), ARCHIVE_OK);
}

/* What root_survey() says of a tar with these files; what it told must hold `expected`. */
static int survey(const struct file *files, size_t count, const char *expected,
	struct root_survey *ret_survey)
{
	char path[] = "/tmp/root_survey_test.XXXXXX", *told = NULL;
	const struct root_wanted wanted = {NULL, NULL};
	struct root_source *source;
	struct ctl ctl = {.directory = "/etc/pxecluster"};
	size_t told_bytes;
	int fd = mkstemp(path), result;

	assert_true(fd >= 0);
	close(fd);
	ctl.err = open_memstream(&told, &told_bytes);
	write_tar(path, files, count);
	assert_int_equal(root_source_open(&ctl, path, "a.tar", &source), CTL_OK);
	result = root_survey(&ctl, source, "/tmp", &wanted, ret_survey);
	root_source_close(source);
	unlink(path);
	fclose(ctl.err);
	assert_non_null(strstr(told, expected));
	free(told);
	return result;
}

static void test_a_path_that_comes_twice_is_refused(void **state)
{
	const struct file files[] = {{"./etc/", NULL, 0755}, {"./etc/passwd", "old", 0644},
		{"etc", NULL, 0755}, {"etc/passwd", "new", 0644}};
	const struct file folders[] = {{"etc", NULL, 0755}, {"etc", NULL, 0700}};
	struct root_survey found;

	(void)state;
	assert_int_equal(survey(files, 3, "", &found), CTL_OK); /* the same folder again */
	root_survey_fini(&found);
	assert_int_equal(survey(files, 4, "a.tar contains 'etc/passwd' twice", &found), CTL_USAGE);
	root_survey_fini(&found);
	assert_int_equal(survey(folders, 2, "a.tar contains 'etc' twice", &found), CTL_USAGE);
	root_survey_fini(&found);
}

static void test_what_each_machine_must_make_itself_is_found(void **state)
{
	struct file files[] = {{"etc/ssh/ssh_host_rsa_key.pub", "public", 0644},
		{"etc/machine-id", "uninitialized\n", 0444},
		{"etc/ssh/ssh_host_rsa_key", "secret", 0600}};
	struct root_survey found;

	(void)state;
	assert_int_equal(survey(files, 2, "", &found), CTL_OK);
	assert_false(found.has_host_keys || found.has_machine_id);
	root_survey_fini(&found);
	files[1].text = "0123456789abcdef0123456789abcdef\n";
	assert_int_equal(survey(files, 3, "", &found), CTL_OK);
	assert_true(found.has_host_keys && found.has_machine_id);
	root_survey_fini(&found);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_path_that_comes_twice_is_refused),
		cmocka_unit_test(test_what_each_machine_must_make_itself_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
