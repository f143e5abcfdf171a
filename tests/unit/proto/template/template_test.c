/* Templates: what is filled in, what is an error, and where. */
#include "proto/base/strbuf.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char long_value[1000];

static const char *value(void *ctx, const char *name)
{
	(void)ctx;
	if (strcmp(name, "long") == 0) {
		memset(long_value, 'l', sizeof long_value - 1);
		return long_value;
	}
	return strcmp(name, "mac") == 0         ? "52:54:00:aa:00:01"
	       : strcmp(name, "vars.disk") == 0 ? "/dev/sda & \"x\" <y>"
	       : strcmp(name, "hw.serial") == 0 ? "7X rd.break"
	       : strcmp(name, "empty") == 0     ? ""
	       : strcmp(name, "ended") == 0     ? "Kim's\r\n"
	       : strcmp(name, "lines") == 0     ? "a\n\nb"
	       : strcmp(name, "joins") == 0     ? "a\\\n"
	       : strcmp(name, "no") == 0        ? "no"
						: NULL;
}

static const struct template_values values = {NULL, value};

static void expect(const char *text, const char *result)
{
	struct template_place place;
	char error[128], *filled;
	size_t bytes;

	assert_int_equal(template_check(text, &place, error, sizeof error), 0);
	assert_int_equal(
		template_render(text, &values, &filled, &bytes, &place, error, sizeof error), 0);
	assert_string_equal(filled, result);
	assert_int_equal(bytes, strlen(result));
	free(filled);
}

static void expect_error(
	const char *text, int code, unsigned line, unsigned column, const char *why)
{
	struct template_place place;
	char error[128], *filled;
	size_t bytes;

	assert_int_equal(
		template_render(text, &values, &filled, &bytes, &place, error, sizeof error), code);
	assert_null(filled);
	assert_non_null(strstr(error, why));
	assert_int_equal(place.line, line);
	assert_int_equal(place.column, column);
	if (code == -EINVAL) {
		assert_int_equal(template_check(text, &place, error, sizeof error), -EINVAL);
		assert_int_equal(place.line, line);
		assert_int_equal(place.column, column);
	}
}

static void test_values_are_filled_in_unescaped(void **state)
{
	(void)state;
	expect("a {{mac}} {{ vars.disk }}{{{mac}}}{{&mac}} ${ip} {x}",
		"a 52:54:00:aa:00:01 /dev/sda & \"x\" <y>52:54:00:aa:00:0152:54:00:aa:00:01 ${ip} "
		"{x}");
	expect("", "");
}

static void test_sections_ask_whether_a_value_is_set(void **state)
{
	(void)state;
	expect("{{#mac}}yes{{/mac}}{{^mac}}no{{/mac}}", "yes");
	expect("{{#empty}}a{{/empty}}{{#no}}b{{/no}}{{#nothing}}{{gone}}{{/nothing}}"
	       "{{^nothing}}c{{/nothing}}",
		"c");
	expect("{{#mac}}{{#no}}1{{/no}}2{{/mac}}", "2");
}

static void test_a_tag_alone_takes_its_line(void **state)
{
	(void)state;
	expect("a\n  {{#mac}}\n  b\n{{/mac}}\nc\n", "a\n  b\nc\n");
	expect("a\r\n{{! remark }}\r\nb", "a\r\nb");
	expect("a {{! remark }}\nb\n  {{! end }}", "a \nb\n");
	expect("{{mac}}\n", "52:54:00:aa:00:01\n");
}

static void test_other_delimiters(void **state)
{
	(void)state;
	expect("{{=<% %>=}}{{mac}} <%mac%> <%={{ }}=%>{{no}}", "{{mac}} 52:54:00:aa:00:01 no");
}

static void test_errors_name_their_place(void **state)
{
	(void)state;
	expect_error("a\nb {{mac", -EINVAL, 2, 3, "without '}}'");
	expect_error("a\n {{#mac}}\nb", -EINVAL, 2, 2, "'mac' is not closed");
	expect_error("{{/mac}}", -EINVAL, 1, 1, "was not opened");
	expect_error("{{#mac}}{{/no}}", -EINVAL, 1, 9, "closed while 'mac'");
	expect_error("\n\n  {{vars.gone}}", -ENOENT, 3, 3, "{{vars.gone}} is not defined");
	expect_error("{{ }}", -EINVAL, 1, 1, "names nothing");
	expect_error("{{a b}}", -EINVAL, 1, 1, "'a b' is not a name");
	expect_error("{{>file}}", -EINVAL, 1, 1, "cannot be included");
	expect_error("{{=x=}}", -EINVAL, 1, 1, "other delimiters");
	expect_error("{{=abcdefghijkl=}}", -EINVAL, 1, 1, "other delimiters");
	expect_error("{{=123456789 %=}}", -EINVAL, 1, 1, "delimiters are too long");
	expect_error("{{a\033[2J}}", -EINVAL, 1, 1, "'a?[2J' is not a name");
}

static void test_depth_and_size_are_bounded(void **state)
{
	static char text[TEMPLATE_BYTES_MAX + 2];
	struct template_place place;
	char error[128], *filled;
	size_t used = 0, bytes;

	(void)state;
	for (unsigned i = 0; i <= TEMPLATE_DEPTH_MAX; i++)
		used += (size_t)snprintf(text + used, sizeof text - used, "{{#mac}}");
	assert_int_equal(template_check(text, &place, error, sizeof error), -EINVAL);
	assert_non_null(strstr(error, "too deep"));

	memset(text, 'x', sizeof text - 1);
	assert_int_equal(template_check(text, &place, error, sizeof error), -EINVAL);
	assert_non_null(strstr(error, "65536 bytes"));
	for (used = 0; used + 9 < TEMPLATE_BYTES_MAX;)
		used += (size_t)snprintf(text + used, sizeof text - used, "{{long}}");
	assert_int_equal(
		template_render(text, &values, &filled, &bytes, &place, error, sizeof error),
		-E2BIG);
	assert_null(filled);
}

struct names {
	char text[256];
};

static bool note(void *ctx, const char *name, struct template_place place, bool section)
{
	struct names *names = ctx;
	size_t used = strlen(names->text);

	snprintf(names->text + used, sizeof names->text - used, "%u:%u %s%s\n", place.line,
		place.column, section ? "#" : "", name);
	return true;
}

static void test_every_name_is_told(void **state)
{
	struct names names = {""};

	(void)state;
	template_each_name(
		"{{mac}}\n{{#vars.x}}{{vars.y}}{{/vars.x}}{{!c}}{{^ip}}{{/ip}}", note, &names);
	assert_string_equal(names.text, "1:1 mac\n2:1 #vars.x\n2:12 vars.y\n2:39 #ip\n");
}

static void test_known_names(void **state)
{
	(void)state;
	assert_true(template_name_is_known("base_url"));
	assert_true(template_name_is_known("vars.disk_2"));
	assert_false(template_name_is_known("vars."));
	assert_false(template_name_is_known("vars.a-b"));
	assert_false(template_name_is_known("diks"));
	assert_string_equal(template_name_variable("vars.disk"), "disk");
	assert_non_null(template_name_at(0));
	assert_null(template_name_at(1000));
}

static void filters_quote_values(void **state)
{
	(void)state;
	expect("{{vars.disk|sh}} {{empty|sh}}", "'/dev/sda & \"x\" <y>' ''");
	expect("{{ vars.disk | json }} {{no|json}}", "\"/dev/sda & \\\"x\\\" <y>\" \"no\"");
	expect("{{no|list}} {{empty|list}}", "[\"no\"] []");
	expect("{{vars.disk|xml}}", "/dev/sda &#38; &#34;x&#34; &#60;y&#62;");
	expect("{{vars.disk|url}}", "%2Fdev%2Fsda%20%26%20%22x%22%20%3Cy%3E");
	expect_error("a\n{{mac|upper}}", -EINVAL, 2, 1, "'upper' is not a filter");
	expect_error("{{#mac|sh}}{{/mac}}", -EINVAL, 1, 1, "is not a name");
	expect_error("{{absent|sh}}", -ENOENT, 1, 1, "{{absent}} is not defined");
}

static void test_line_filters_refuse_what_would_leave_the_line(void **state)
{
	(void)state;
	expect("{{ended|line}} {{ended|word}} {{joins|word}}{{empty|line}}",
		"Kim's 'Kim'\\''s' 'a\\'");
	expect_error("{{lines|line}}", -EDOM, 1, 1, "{{lines}} has several lines");
	expect_error("{{lines|word}}", -EDOM, 1, 1, "{{lines}} has several lines");
	expect_error("{{joins|line}}", -EDOM, 1, 1, "{{joins}} has a backslash");
}

static void expect_for(enum template_use use, const char *wanted)
{
	static const char text[] =
		"{{hw.serial}} {{hw.serial|sh}} {{hw.serial|line}} {{hw.serial|json}} {{hw.serial|url}}";
	struct template_place place;
	char error[128], *filled;
	size_t bytes;

	assert_int_equal(template_render_for(
				 use, text, &values, &filled, &bytes, &place, error, sizeof error),
		0);
	assert_string_equal(filled, wanted);
	free(filled);
}

static void a_machines_text_loses_its_spaces_only_for_a_loader(void **state)
{
	(void)state;
	expect("{{hw.serial}}", "7X rd.break");
	expect_for(template_use_of_file("ks.cfg", "text"),
		"7X rd.break '7X rd.break' 7X rd.break \"7X rd.break\" 7X%20rd.break");
	expect_for(TEMPLATE_LOADER_FILE,
		"7X_rd.break '7X rd.break' 7X rd.break \"7X rd.break\" 7X%20rd.break");
	expect_for(TEMPLATE_LOADER,
		"7X_rd.break '7X_rd.break' 7X_rd.break \"7X rd.break\" 7X%20rd.break");
	assert_int_equal(template_use_of_file("next", "#!ipxe\n"), TEMPLATE_LOADER_FILE);
	assert_int_equal(template_use_of_file("grub-2.cfg", ""), TEMPLATE_LOADER_FILE);
	assert_int_equal(template_use_of_file("cmdline.txt", ""), TEMPLATE_LOADER_FILE);
}

static const char *count_comments(void *count, const char *name)
{
	static char comment[16384];

	(void)name;
	++*(size_t *)count;
	return memset(comment, '#', sizeof comment - 1);
}

static void values_that_a_filter_drops_are_bounded_too(void **state)
{
	static char text[TEMPLATE_BYTES_MAX];
	struct template_place place;
	char error[128], *filled;
	size_t bytes, count = 0;

	(void)state;
	for (size_t at = 0; at + 10 < sizeof text; at += 10)
		memcpy(text + at, "{{x|list}}", 11);
	assert_int_equal(template_render(text, &(struct template_values){&count, count_comments},
				 &filled, &bytes, &place, error, sizeof error),
		-E2BIG);
	assert_in_range(count, 1, 2 * TEMPLATE_OUTPUT_MAX / 16384 + 1);
}

static void note_name(void *names, const char *name)
{
	strbuf_item(names, " ", "%s", name);
}

static void only_values_in_shown_sections_are_visited(void **state)
{
	char text[64];
	struct strbuf names = strbuf_over(text, sizeof text);

	(void)state;
	template_each_shown("{{a}}{{#mac}}{{b|sh}}{{#no}}{{c}}{{/no}}{{/mac}}{{^no}}{{d}}{{/no}}",
		&(struct template_values){&names, value}, note_name);
	assert_string_equal(text, "a b d");
}

static void a_name_is_found_whole_or_by_its_family(void **state)
{
	static const char text[] = "{{#vars.a}}{{vars.disk|sh}}{{/vars.a}}{{network.mtu}}{{mac}}";

	(void)state;
	assert_true(template_has_name(text, "vars.disk", false));
	assert_false(template_has_name(text, "vars.dis", true));
	assert_false(template_has_name(text, "vars.disks", true));
	assert_false(template_has_name(text, "vars.a", false));
	assert_true(template_has_name(text, "vars.a", true));
	assert_true(template_has_name(text, "network.", false));
	assert_false(template_has_name(text, "installed.", true));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(filters_quote_values),
		cmocka_unit_test(a_machines_text_loses_its_spaces_only_for_a_loader),
		cmocka_unit_test(test_line_filters_refuse_what_would_leave_the_line),
		cmocka_unit_test(test_values_are_filled_in_unescaped),
		cmocka_unit_test(test_sections_ask_whether_a_value_is_set),
		cmocka_unit_test(test_a_tag_alone_takes_its_line),
		cmocka_unit_test(test_other_delimiters),
		cmocka_unit_test(test_errors_name_their_place),
		cmocka_unit_test(test_depth_and_size_are_bounded),
		cmocka_unit_test(values_that_a_filter_drops_are_bounded_too),
		cmocka_unit_test(only_values_in_shown_sections_are_visited),
		cmocka_unit_test(a_name_is_found_whole_or_by_its_family),
		cmocka_unit_test(test_every_name_is_told),
		cmocka_unit_test(test_known_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
