/* Reading recipes, and matching them against lists of files. */
#include "ctl/system/recipe_answers.h"
#include "ctl/system/recipe_secret.h"

#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define FILES(...) ((const char *const[]){__VA_ARGS__, NULL})
#define BOOTS      "title: T\nkernel: k\n"
#define VALID      BOOTS "match: {has: [k]}\n"

struct fixture {
	char directory[64];
	struct recipe_set set;
	struct medium medium;
};

static int set_up(void **state)
{
	struct fixture *fixture = *state = calloc(1, sizeof *fixture);

	strcpy(fixture->directory, "/tmp/recipe_test.XXXXXX");
	return mkdtemp(fixture->directory) == NULL;
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *place)
{
	(void)st, (void)kind, (void)place;
	return remove(path);
}

static int tear_down(void **state)
{
	struct fixture *fixture = *state;
	int result = nftw(fixture->directory, remove_one, 8, FTW_DEPTH | FTW_PHYS);

	recipe_set_fini(&fixture->set);
	medium_fini(&fixture->medium);
	free(fixture);
	return result;
}

/* Writes the file and reads all recipes again. */
static void put(struct fixture *fixture, const char *folder, const char *name, const char *text)
{
	const char *directory = fixture->directory;
	char path[200];
	FILE *file;

	snprintf(path, sizeof path, "%s/%s", directory, folder);
	mkdir(path, 0700);
	snprintf(path, sizeof path, "%s/%s/%s", directory, folder, name);
	file = fopen(path, "w");
	assert_non_null(file);
	fputs(text, file);
	assert_int_equal(fclose(file), 0);
	recipe_set_fini(&fixture->set);
	recipe_set_read(&(struct recipe_texts){&directory, 1}, &fixture->set);
}

static bool read_text(void *ctx, const struct medium_file *file, char *ret_data, char *ret_error,
	size_t error_bytes)
{
	(void)ctx;
	if (strcmp(file->origin, "UNREADABLE") == 0) {
		snprintf(ret_error, error_bytes, "unreadable");
		return false;
	}
	memcpy(ret_data, file->origin, file->bytes);
	return true;
}

/* Each file is "PATH" or "PATH\tTEXT". */
static struct medium *medium_of(struct fixture *fixture, const char *const *files)
{
	struct medium *medium = &fixture->medium;

	medium_fini(medium);
	*medium = (struct medium){.read = read_text};
	for (; *files != NULL; files++) {
		const char *tab = strchrnul(*files, '\t'), *text = *tab != '\0' ? tab + 1 : tab;
		medium_add(medium, arena_copy(&medium->arena, *files, (size_t)(tab - *files)),
			strlen(text), text);
	}
	return medium;
}

/* "RECIPE in FOLDER", "RECIPE or TIED in FOLDER", or "none". */
static const char *match(struct fixture *fixture, const char *word, const char *const *files)
{
	const struct recipe_match found =
		recipe_match(&fixture->set, medium_of(fixture, files), word);
	static char text[200];

	assert_int_equal(fixture->set.invalid.count, 0);
	if (found.recipe == NULL)
		return "none";
	snprintf(text, sizeof text, "%s%s%s in /%s", found.recipe->name,
		found.tied != NULL ? " or " : "", found.tied != NULL ? found.tied->name : "",
		found.folder);
	return text;
}

/* ---- reading */

static void test_errors_name_file_and_line(void **state)
{
	static const char *const cases[][2] = {
		{VALID "initrds: [i]\n",
			"recipe.yaml:4: unknown key 'initrds'; did you mean 'initrd'?"},
		{VALID "unattended:\n  end: report\n", "recipe.yaml:5: unknown key 'end'"},
		{VALID "tried: maybe\n", ":4: unknown value 'maybe'; use one of: not, answers"},
		{VALID "tried: [not]\n", ":4: tried must be a string"},
		{VALID "vars: [disk]\n", ":4: vars must be a map"},
		{VALID "vars: {a-b: {}}\n", ":4: 'a-b' is not a variable name"},
		{VALID "args: \"@{nothing}\"\n", ":4: @{nothing} is not defined"},
		{VALID "templates: [t]\n", "a/t:2: @{typo} is not defined"},
		{VALID "templates: [gone]\n", ":4: template gone is neither"},
		{VALID "templates: [../a/t]\n", ":4: '../a/t' is not a template name"},
		{VALID "values: {v: {after: x}}\n", ":4: v needs the key 'file'"},
		{VALID "release:\n", ":4: release needs {file"},
		{VALID "unattended: {time_limit: soon}\n",
			":4: time_limit 'soon' is not a duration"},
		{VALID "unattended: {seed: [t]}\n", ":4: the seed lists 't'; list it under"},
		{VALID "secrets: {args: a}\n", ":4: 'secrets' needs either 'seed' or 'refuse'"},
		{VALID "refuse: no\n", ":2: a recipe with 'refuse' boots nothing: remove 'kernel'"},
		{VALID "title: again\n", ":4: 'title' is a duplicate"},
		{BOOTS, "at least one file"},
		{"title: T\nmatch: {has: k}\n", "needs 'kernel', 'loaders' or 'refuse'"},
		{"- a list\n", ":1: a recipe must be a map"},
		{"", ":1: a recipe needs the key 'title'"},
	};
	struct fixture *fixture = *state;

	put(fixture, "a", "t", "@{url} ${list[@]} @{ a = 1 }\n@{typo}\n");
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		put(fixture, "a", "recipe.yaml", cases[i][0]);
		assert_int_equal(fixture->set.invalid.count, 1);
		if (strstr(fixture->set.invalid.pair[0].value, cases[i][1]) == NULL)
			fail_msg("%s: %s", cases[i][1], fixture->set.invalid.pair[0].value);
	}
}

static void test_a_missing_template_comes_from_common(void **state)
{
	struct fixture *fixture = *state;

	put(fixture, "common", "one", "common one");
	put(fixture, "common", "two", "common two");
	put(fixture, "a", "one", "\xef\xbb\xbfown\r\n");
	put(fixture, "a", "recipe.yaml", VALID "templates: [one, two]\r\n");
	assert_int_equal(fixture->set.count, 1);
	assert_string_equal(fixture->set.recipes[0]->always.templates[0].text, "own\n");
	assert_string_equal(fixture->set.recipes[0]->always.templates[1].text, "common two");
}

/* ---- patterns and values */

static void test_patterns_match_whole_components_in_any_case(void **state)
{
	static const char *const cases[][2] = {{"boot/linux", "BOOT/Linux"}, {"boot/lin", NULL},
		{"linux", NULL}, {"*/linux", "BOOT/Linux"}, {"*", "top"}, {"b*x", NULL},
		{"boot/*-*.img", "boot/a-b-c.img"}, {"none|top|boot/linux", "top"},
		{"*/repomd.xml", NULL}, {"*/*/repomd.xml", "os/repodata/repomd.xml"},
		{"top*", "top"}, {"", NULL}};
	struct medium *medium = medium_of(
		*state, FILES("top", "BOOT/Linux", "boot/a-b-c.img", "os/repodata/repomd.xml"));

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const struct medium_file *file = medium_find(medium, "", cases[i][0]);
		assert_string_equal(
			file != NULL ? file->path : "", cases[i][1] != NULL ? cases[i][1] : "");
	}
}

static void test_values_are_words_or_lines(void **state)
{
	struct medium *medium = medium_of(*state, FILES("f\tv=  /a /b\r\nw=\n", "bad\tUNREADABLE"));
	struct recipe_value value = {.file = "f", .after = "v="};

	assert_string_equal(medium_value(medium, "", &value), "/a");
	value.to_line_end = true;
	value.drop = "/";
	assert_string_equal(medium_value(medium, "", &value), "a b");
	value.after = "x=";
	assert_null(medium_value(medium, "", &value));
	value.fallback = "else";
	assert_string_equal(medium_value(medium, "", &value), "else");
	assert_string_equal(medium->error, "");
	assert_null(medium_text(medium, "", "bad"));
	assert_string_equal(medium->error, "unreadable");
}

/* ---- matching */

static void test_the_most_conditions_win(void **state)
{
	put(*state, "a", "recipe.yaml", VALID);
	put(*state, "b", "recipe.yaml", BOOTS "match: {has: [k], lacks: [live]}\n");
	put(*state, "c", "recipe.yaml", BOOTS "match: {has: [k], contains: {file: id, text: C}}\n");
	assert_string_equal(match(*state, NULL, FILES("k")), "b in /");
	assert_string_equal(match(*state, NULL, FILES("k", "live", "id\tD")), "a in /");
	assert_string_equal(match(*state, NULL, FILES("k", "live", "id\tis C")), "c in /");
	assert_string_equal(match(*state, NULL, FILES("k", "id\tC")), "b or c in /");
	assert_string_equal(match(*state, "c", FILES("k", "id\tC")), "c in /");
	assert_string_equal(match(*state, "a", FILES("k")), "none");
	assert_string_equal(match(*state, NULL, FILES("notk", "k/file")), "none");
}

static void test_the_folder_nearest_to_the_top_wins(void **state)
{
	put(*state, "a", "recipe.yaml", BOOTS "match: {has: [d/k, d/i]}\n");
	put(*state, "b", "recipe.yaml", BOOTS "match: {has: [x, y, z]}\n");
	assert_string_equal(match(*state, NULL, FILES("p/d/k", "q/d/i")), "none");
	assert_string_equal(
		match(*state, NULL, FILES("a/b/d/k", "a/b/d/i", "z/d/k", "z/d/i")), "a in /z/");
	assert_string_equal(
		match(*state, NULL, FILES("q/d/k", "q/d/i", "p/d/k", "p/d/i")), "a in /p/");
	assert_string_equal(
		match(*state, NULL, FILES("d/k", "d/i", "s/x", "s/y", "s/z")), "a in /");
	assert_string_equal(
		match(*state, "b", FILES("d/k", "d/i", "s/x", "s/y", "s/z")), "b in /s/");
}

static void test_a_named_release_selects_its_folder(void **state)
{
	const char *const *files = FILES("old/k", "old/v\tV 1.9", "ten/k", "ten/v\tV 10");

	put(*state, "a", "recipe.yaml",
		VALID "names: [b]\nrelease: {file: v, after: V}\nreleases: {1: {}, 10: {}}\n");
	assert_string_equal(match(*state, "a-1", files), "a in /old/");
	assert_string_equal(match(*state, "b-10", files), "a in /ten/");
	assert_string_equal(match(*state, "a-2", files), "none");
}

/* Every folder is a candidate: a search that scans all files for each would not finish. */
static void test_the_largest_image_is_matched(void **state)
{
	enum { COUNT = 500000 };
	struct fixture *fixture = *state;
	struct medium *medium = &fixture->medium;
	char path[32];

	put(fixture, "a", "recipe.yaml", BOOTS "match: {has: [k, \"*/i\"]}\n");
	*medium = (struct medium){.read = read_text};
	for (unsigned i = 1; i < COUNT; i++) {
		snprintf(path, sizeof path, "%u/k", i);
		medium_add(medium, arena_copy(&medium->arena, path, strlen(path)), 0, "");
	}
	medium_add(medium, "4711/x/i", 0, "");
	assert_string_equal(recipe_match(&fixture->set, medium, NULL).folder, "4711/");
}

static void test_what_follows_three_dashes_stays_last(void **state)
{
	static const char *const cases[][3] = {{"a --- b", "c --- d", "a c --- b d"},
		{"a", "--- d", "a --- d"}, {"a ---", "c", "a c ---"}, {NULL, "c", "c"},
		{"a\nb\n", NULL, "a b"}, {"a---b ----", "c", "a---b ---- c"},
		{"{{#ip}} --- b{{/ip}}", "c", "{{#ip}} --- b{{/ip}} c"}};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char *args = recipe_profile_join_args(cases[i], 2);
		assert_string_equal(args, cases[i][2]);
		free(args);
	}
}

static void test_a_secret_replaces_its_variable_and_is_required(void **state)
{
	static const char *const cases[][2] = {
		{"{{vars.x}} {{ vars.x | json }}", "{{secret.x}} {{ secret.x | json }}"},
		{"{{vars.xy}} {{vars.x_}} myvars.x", "{{vars.xy}} {{vars.x_}} myvars.x"},
		{"a {{#vars.x}}{{vars.x}}{{/vars.x}}{{^vars.x}}*{{/vars.x}}\nb",
			"a {{secret.x}}\nb"},
		{"{{#vars.x}}\nset\n{{/vars.x}}\n{{^vars.x}}\nunset\n{{/vars.x}}\nb", "set\nb"},
		{"{{^vars.x}}*{{/vars.x}} b\n", " b\n"},
		{"{{#vars.y}}\n{{vars.x}}\n{{/vars.y}}\n",
			"{{#vars.y}}\n{{secret.x}}\n{{/vars.y}}\n"},
		{"{{=<% %>=}}<%vars.x%>", "{{=<% %>=}}<%secret.x%>"},
		{"{{^vars.x}}unclosed", "{{^secret.x}}unclosed"},
		{"", ""},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char *text = recipe_secret_rewrite(cases[i][0], "x");
		assert_string_equal(text, cases[i][1]);
		free(text);
	}
}

static void test_the_basic_form_has_no_sections_for_the_installed_system(void **state)
{
	static const char *const cases[][2] = {
		{"a\n{{#installed.script}}\n{{installed.script}}\n{{/installed.script}}\nb\n",
			"a\nb\n"},
		{"a{{#installed.ignition}}, {{installed.ignition|url}}{{/installed.ignition}}\nb",
			"a\nb"},
		{"{{#installed.script}} is not closed", "{{#installed.script}} is not closed"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char *text = recipe_basic_form(cases[i][0]);
		assert_string_equal(text, cases[i][1]);
		free(text);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_errors_name_file_and_line),
		TEST(test_a_missing_template_comes_from_common),
		TEST(test_patterns_match_whole_components_in_any_case),
		TEST(test_values_are_words_or_lines),
		TEST(test_the_most_conditions_win),
		TEST(test_the_folder_nearest_to_the_top_wins),
		TEST(test_a_named_release_selects_its_folder),
		TEST(test_the_largest_image_is_matched),
		TEST(test_what_follows_three_dashes_stays_last),
		TEST(test_a_secret_replaces_its_variable_and_is_required),
		TEST(test_the_basic_form_has_no_sections_for_the_installed_system),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
