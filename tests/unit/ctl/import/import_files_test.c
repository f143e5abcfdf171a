/* Which files are read: those that stand beside a copied configuration, and what a directory holds. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "ctl/import/kea/import_kea.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <ftw.h>
#include <sys/stat.h>

/* A folder of its own for each test. */
static int begin(void **state)
{
	char *folder = strdup("/tmp/import_files.XXXXXX");

	*state = folder;
	return folder == NULL || mkdtemp(folder) == NULL ? -1 : 0;
}

static int drop(const char *path, const struct stat *status, int kind, struct FTW *at)
{
	(void)status;
	(void)kind;
	(void)at;
	return remove(path);
}

static int end(void **state)
{
	int result = nftw(*state, drop, 8, FTW_DEPTH | FTW_PHYS);

	free(*state);
	return result;
}

/* The path of what is put there, with its folders; the caller frees. */
static char *put(const char *folder, const char *name, const char *text)
{
	char *path = NULL;

	assert_true(asprintf(&path, "%s/%s", folder, name) > 0);
	for (char *slash = path + strlen(folder) + 1; (slash = strchr(slash, '/')) != NULL;
		slash++) {
		*slash = '\0';
		(void)mkdir(path, 0755);
		*slash = '/';
	}
	FILE *file = fopen(path, "we");
	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
	return path;
}

static void an_included_file_may_lie_beside_the_one_that_includes_it(void **state)
{
	struct import *im = import_new();
	char *file = put(*state, "kea.conf", ""), *expected = put(*state, "else/hosts", "x");
	const struct import_at at = {file, 1};

	assert_string_equal(import_path(im, "/nowhere/else/hosts", at), expected);
	assert_string_equal(import_path(im, "else/hosts", at), expected);
	assert_string_equal(import_path(im, "/nowhere/else/at.all", at), "/nowhere/else/at.all");
	assert_int_equal(import_remark_count(im), 0);
	free(file);
	free(expected);
	import_free(im);
}

/* This machine has such a file as well: the copy is meant, and that is told. */
static void of_two_files_the_copy_is_read(void **state)
{
	struct import *im = import_new();
	char *here = put(*state, "own/dnsmasq.d/a", "dhcp-boot=own"), *text = NULL;
	char *copy = put(*state, "copy/dnsmasq.d/a", "dhcp-boot=copied");

	*strrchr(here, '/') = '\0';
	assert_true(asprintf(&text, "conf-dir=%s\n", here) > 0);
	char *file = put(*state, "copy/dnsmasq.conf", text);
	const struct import_source source = {.path = file};

	assert_int_equal(import_dnsmasq(im, &source, 1), 0);
	assert_non_null(yaml_child(import_root(im), "profiles"));
	assert_non_null(import_recall(im, "profiles", "boot-copied"));
	assert_null(import_recall(im, "profiles", "boot-own"));
	*strrchr(copy, '/') = '\0';
	assert_string_equal(import_remark_at(im, 0)->at.file, file);
	assert_ptr_equal(
		strstr(import_remark_at(im, 0)->text, copy), import_remark_at(im, 0)->text);
	free(file);
	free(text);
	free(copy);
	free(here);
	import_free(im);
}

/* Nobody copied it: that of this machine may be another one. */
static void a_file_of_this_machine_is_told(void **state)
{
	struct import *im = import_new();
	char *here = put(*state, "own/more", "no-ping"), *text = NULL;

	assert_true(asprintf(&text, "conf-file=%s\n", here) > 0);
	char *file = put(*state, "copy/dnsmasq.conf", text);
	const struct import_source source = {.path = file};

	assert_int_equal(import_dnsmasq(im, &source, 1), 0);
	assert_int_equal(import_count(im, IMPORT_TODO), 1);
	assert_non_null(strstr(import_remark_at(im, 0)->text, "more was read from this host"));
	assert_string_equal(yaml_get(import_cluster(im), "probe"), "false");
	free(file);
	free(text);
	free(here);
	import_free(im);
}

static void a_file_of_hosts_may_also_be_an_argument(void **state)
{
	char *paths[] = {put(*state, "ethers", "02:00:00:00:00:01 one\n"),
		put(*state, "dnsmasq.conf", "read-ethers\ndhcp-hostsfile=/absent/hosts\n"),
		put(*state, "hosts", "02:00:00:00:00:02,two\n")};
	const struct import_source sources[] = {
		{.path = paths[0]}, {.path = paths[1]}, {.path = paths[2]}};
	const struct import_source folder = {.path = *state};

	for (size_t is_folder = 0; is_folder < 2; is_folder++) {
		struct import *im = import_new();

		assert_int_equal(
			import_dnsmasq(im, is_folder ? &folder : sources, is_folder ? 1 : 3), 0);
		assert_non_null(import_recall(im, "hosts", "one"));
		assert_non_null(import_recall(im, "hosts", "two"));
		assert_int_equal(import_count(im, IMPORT_LEFT_OUT), 0);
		import_free(im);
	}
	for (size_t i = 0; i < 3; i++)
		free(paths[i]);
}

static void what_packages_and_editors_leave_is_not_read(void **state)
{
	static const char *const left[] = {
		"d/a.dpkg-old", "d/a.dpkg-dist", "d/a.dpkg-new", "d/a~", "d/.a", "d/#a#"};
	struct import *im = import_new();
	char *folder = put(*state, "d/a", "dhcp-boot=right");
	const struct import_source source = {.path = folder};

	*strrchr(folder, '/') = '\0';
	for (size_t i = 0; i < sizeof left / sizeof left[0]; i++)
		free(put(*state, left[i], "dhcp-boot=wrong"));
	assert_int_equal(import_dnsmasq(im, &source, 1), 0);
	assert_non_null(import_recall(im, "profiles", "boot-right"));
	assert_null(import_recall(im, "profiles", "boot-wrong"));
	free(folder);
	import_free(im);
}

/* What is told of a line names its own file, before, in and behind an included one. */
static void included_json_keeps_its_places(void **state)
{
	static const struct {
		const char *file;
		unsigned line;
	} places[] = {{"kea.conf", 1}, {"kea.conf", 2}, {"in.json", 2}, {"kea.conf", 4}};
	struct import *im = import_new();
	char *inner = put(*state, "in.json", "[\n{ \"b\": 1 }]");
	char *file = put(*state, "kea.conf",
		"{ \"Dhcp4\": { \"a\": 1, /* one\n and */ \"subnet4\": <?include \"/etc/no\"?>,\n"
		"\"shared-networks\": <?include \"in.json\"?>,\n\"c\": \"\\u00e9\\ud83d\" // }\n} }");
	const struct import_source source = {.path = file};

	assert_int_equal(import_kea(im, &source, 1), 0);
	assert_int_equal(import_remark_count(im), sizeof places / sizeof places[0]);
	for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
		size_t found = 0;

		for (size_t at = 0; at < import_remark_count(im); at++) {
			const struct import_at where = import_remark_at(im, at)->at;

			found += where.line == places[i].line &&
				 strstr(where.file, places[i].file) != NULL;
		}
		assert_int_equal(found, 1);
	}
	free(file);
	free(inner);
	import_free(im);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			an_included_file_may_lie_beside_the_one_that_includes_it, begin, end),
		cmocka_unit_test_setup_teardown(of_two_files_the_copy_is_read, begin, end),
		cmocka_unit_test_setup_teardown(a_file_of_this_machine_is_told, begin, end),
		cmocka_unit_test_setup_teardown(
			a_file_of_hosts_may_also_be_an_argument, begin, end),
		cmocka_unit_test_setup_teardown(
			what_packages_and_editors_leave_is_not_read, begin, end),
		cmocka_unit_test_setup_teardown(included_json_keeps_its_places, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
