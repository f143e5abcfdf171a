/* Tables, progress lines and values as people read them. */
#include "ctl/cli/progress.h"
#include "ctl/cli/show.h"
#include "ctl/cli/table.h"
#include "ctl/cli/wrap.h"
#include "proto/base/strbuf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const struct table_column columns[] = {{"NAME", false, false}, {"SIZE", true, false},
	{"NOTE", false, true}, {"STATE", false, false}};

static void prints(
	struct table *table, bool wide, bool no_header, unsigned width, const char *expected)
{
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	table_print(table, out, wide, no_header, width);
	fclose(out);
	assert_string_equal(text, expected);
	free(text);
}

static struct table *sample(void)
{
	struct table *table = table_new(columns, 4);

	table_cell(table, "n1");
	table_cellf(table, "%d", 7);
	table_cell(table, NULL);
	table_cell(table, "ok");
	table_cell(table, "much-longer");
	table_cellf(table, "%d", 12345);
	table_cell(table, "caf\xc3\xa9");
	table_cell(table, "");
	return table;
}

static void test_columns_are_as_wide_as_needed(void **state)
{
	(void)state;
	struct table *table = sample();
	prints(table, false, false, 0,
		"NAME          SIZE  STATE\nn1               7  ok\nmuch-longer  12345  -\n");
	prints(table, true, false, 0,
		"NAME          SIZE  NOTE  STATE\nn1               7  -     ok\nmuch-longer  12345 "
		" caf\xc3\xa9  -\n");
	prints(table, false, true, 0, "n1               7  ok\nmuch-longer  12345  -\n");
	table_free(table);
}

static struct table *row_of(const char *name, const char *state)
{
	struct table *table = table_new(columns, 4);

	table_cell(table, name);
	table_cell(table, "7");
	table_cell(table, NULL);
	table_cell(table, state);
	return table;
}

static void test_long_cells_wrap_in_their_columns(void **state)
{
	(void)state;
	struct table *table =
		row_of("n1", "failed: there are several disks; set the variable disk");
	prints(table, false, false, 40,
		"NAME  SIZE  STATE\n"
		"n1       7  failed: there are several\n"
		"            disks; set the variable disk\n");
	table_free(table);
	table = row_of("n1", "http://192.0.2.1/images/0123456789012345678901234567890123456789");
	prints(table, false, true, 31,
		"n1  7  http://192.0.2.1/images/\n"
		"       012345678901234567890123\n"
		"       4567890123456789\n");
	table_free(table);
}

static void test_columns_that_do_not_fit_go_below(void **state)
{
	(void)state;
	struct table *table = sample();
	prints(table, false, false, 18,
		"NAME          SIZE\n  STATE\nn1               7\n  STATE: ok\nmuch-longer  12345\n");
	table_free(table);
}

static void test_a_row_that_continues_below_has_no_blank_line(void **state)
{
	(void)state;
	struct table *table = row_of("much-longer", "ok");
	for (int i = 0; i < 3; i++)
		table_cell(table, " ");
	table_cell(table, "more");
	prints(table, false, true, 15, "much-longer  7\n  STATE: ok\n  STATE: more\n");
	table_free(table);
}

#define WIDE      "\u78c1\u76d8"
#define COMBINING "e\u0301"

static void test_only_a_terminal_aligns_by_the_width_of_characters(void **state)
{
	(void)state;
	struct table *table = row_of(WIDE WIDE COMBINING, "ok");
	prints(table, false, false, 80,
		"NAME       SIZE  STATE\n" WIDE WIDE COMBINING "     7  ok\n");
	prints(table, false, false, 0, "NAME    SIZE  STATE\n" WIDE WIDE COMBINING "     7  ok\n");
	table_free(table);
}

static size_t occurrences(const char *text, const char *part)
{
	size_t count = 0;

	for (; (text = strstr(text, part)) != NULL; text++)
		count++;
	return count;
}

static void test_no_width_loses_text_or_overflows(void **state)
{
	char cell[4000];
	struct strbuf long_text = strbuf_over(cell, sizeof cell);

	(void)state;
	for (int i = 0; i < 200; i++)
		strbuf_printf(&long_text, WIDE COMBINING "x%s", i > 100 && i % 3 == 0 ? " " : "");
	struct table *table = row_of(cell, cell);

	for (unsigned width = 2; width <= 130; width++) {
		char *text = NULL;
		size_t bytes;
		FILE *out = open_memstream(&text, &bytes);

		table_print(table, out, false, false, width);
		fclose(out);
		assert_int_equal(occurrences(text, "\u78c1"), 400);
		assert_int_equal(occurrences(text, COMBINING), 400);
		assert_int_equal(occurrences(text, "x"), 400);
		for (const char *line = text; *line != '\0'; line = strchr(line, '\n') + 1)
			assert_in_range(wrap_width(line, strcspn(line, "\n")), 1, width);
		free(text);
	}
	table_free(table);
}

static void test_an_empty_table_is_its_header(void **state)
{
	(void)state;
	struct table *table = table_new(columns, 4);
	prints(table, false, false, 0, "NAME  SIZE  STATE\n");
	prints(table, false, true, 0, "");
	assert_int_equal(table_rows(table), 0);
	table_free(table);
}

static void test_control_bytes_do_not_reach_the_terminal(void **state)
{
	(void)state;
	static const struct table_column one[] = {{"X", false, false}};
	struct table *table = table_new(one, 1);
	table_cell(table, "a\x1b[31mb\nc\td\x7f");
	prints(table, false, true, 0, "a?[31mb?c?d?\n");
	table_free(table);
}

static void test_progress_lines(void **state)
{
	(void)state;
	struct progress progress = {.phase = "upload", .total = 1000000, .done = 500000};
	char text[256];
	progress_line(&progress, 1000, text, sizeof text);
	assert_non_null(strstr(text, "██████████░░░░░░░░░░"));
	assert_non_null(strstr(text, "500 kB/s, 1s left"));
	progress.done = 1000000;
	progress_line(&progress, 2300, text, sizeof text);
	assert_non_null(strstr(text, "2.3 s"));
	progress.is_count = true;
	progress_line(&progress, 2300, text, sizeof text);
	assert_non_null(strstr(text, " 1000000 "));
	progress.total = progress.done = 0;
	assert_non_null(progress_line(&progress, 0, text, sizeof text));
}

static void test_values(void **state)
{
	(void)state;
	uint8_t ip[4] = {10, 20, 0, 1}, mac[6] = {0x52, 0x54, 0, 0xaa, 0, 2};
	ProtobufCBinaryData address = {4, ip}, none = {0, NULL}, machine = {6, mac};
	char text[SHOW_BYTES];
	assert_string_equal(show_ip(&address, text), "10.20.0.1");
	assert_string_equal(show_ip(&none, text), "");
	assert_string_equal(show_mac(&machine, text), "52:54:00:aa:00:02");
	assert_string_equal(show_when(10000, 10000, text), "now");
	assert_string_equal(show_when(0, 10000, text), "");
	assert_string_equal(show_when(10000 + 41 * 60000, 10000, text), "in 41m");
	assert_string_equal(show_when(10000, 10000 + 7200000, text), "2h ago");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_columns_are_as_wide_as_needed),
		cmocka_unit_test(test_long_cells_wrap_in_their_columns),
		cmocka_unit_test(test_columns_that_do_not_fit_go_below),
		cmocka_unit_test(test_a_row_that_continues_below_has_no_blank_line),
		cmocka_unit_test(test_only_a_terminal_aligns_by_the_width_of_characters),
		cmocka_unit_test(test_no_width_loses_text_or_overflows),
		cmocka_unit_test(test_an_empty_table_is_its_header),
		cmocka_unit_test(test_control_bytes_do_not_reach_the_terminal),
		cmocka_unit_test(test_progress_lines),
		cmocka_unit_test(test_values),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
