#include "ctl/cli/table.h"

#include "ctl/cli/wrap.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/wording/event_text.h"

#include <assert.h>
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>
#include <unistr.h>

#define GAP 2u /* between columns, and before the cells that stand below their row */
/* A column is not made narrower than this, nor than its longest word of up to WORD_COLUMNS_MAX, which
 * is enough for any address. */
#define TEXT_COLUMNS_MIN 24u
#define WORD_COLUMNS_MAX 43u

struct table {
	const struct table_column *columns;
	size_t column_count;
	char **cells;
	size_t cell_count;
};

struct table *table_new(const struct table_column *columns, size_t count)
{
	struct table *table = mem_calloc(1, sizeof *table);

	assert(columns != NULL && count > 0 && count <= TABLE_COLUMNS_MAX);
	table->columns = columns;
	table->column_count = count;
	return table;
}

void table_free(struct table *table)
{
	if (table == NULL)
		return;
	for (size_t i = 0; i < table->cell_count; i++)
		free(table->cells[i]);
	free(table->cells);
	free(table);
}

void table_cell(struct table *table, const char *text)
{
	char *cell = mem_strdup(text == NULL || text[0] == '\0' ? "-" : text);

	assert(table != NULL);
	event_text_clean(cell, cell, strlen(cell) + 1);
	ARRAY_PUSH(table->cells, table->cell_count, cell);
}

void table_cellf(struct table *table, const char *format, ...)
{
	struct strbuf text = {0};
	va_list args;

	va_start(args, format);
	strbuf_vprintf(&text, format, args);
	va_end(args);
	table_cell(table, text.text);
	free(text.text);
}

size_t table_rows(const struct table *table)
{
	return table->cell_count / table->column_count;
}

/* ---- layout */

struct column {
	size_t index; /* in the table */
	size_t width;
	size_t least, most; /* its narrowest width, and that of its widest cell */
};

struct layout {
	const struct table *table;
	size_t width; /* of the terminal; 0: there is none */
	struct column columns[TABLE_COLUMNS_MAX];
	size_t count;
	size_t beside; /* the columns that stand side by side; the others go below each row */
};

/* In a pipe, columns are aligned by characters, as `cut` and `awk` count them. */
static size_t measure_text(const struct layout *layout, const char *text, size_t bytes)
{
	return layout->width > 0 ? wrap_width(text, bytes)
				 : u8_mbsnlen((const uint8_t *)text, bytes);
}

/* Row 0 is the header. */
static const char *cell_at(const struct layout *layout, size_t row, const struct column *column)
{
	const struct table *table = layout->table;

	return row == 0 ? table->columns[column->index].title
			: table->cells[(row - 1) * table->column_count + column->index];
}

static void measure_cell(const struct layout *layout, const char *text, struct column *column)
{
	const size_t width = measure_text(layout, text, strlen(text));

	column->most = MAX(column->most, width);
	column->least = MAX(column->least, MIN(width, TEXT_COLUMNS_MIN));
	for (size_t bytes; width > column->least && *text != '\0'; text += bytes) {
		text += strspn(text, " ");
		bytes = strcspn(text, " ");
		const size_t word = measure_text(layout, text, bytes);

		if (word <= WORD_COLUMNS_MAX)
			column->least = MAX(column->least, word);
	}
}

static void measure(struct layout *layout, bool wide, size_t first_row)
{
	for (size_t c = 0; c < layout->table->column_count; c++) {
		struct column column = {.index = c};

		if (layout->table->columns[c].wide_only && !wide)
			continue;
		for (size_t row = first_row; row <= table_rows(layout->table); row++)
			measure_cell(layout, cell_at(layout, row, &column), &column);
		column.width = column.most;
		layout->columns[layout->count++] = column;
	}
	layout->beside = layout->count;
}

/* Returns the narrowest column that still wraps a cell, or NULL. */
static struct column *find_column_to_widen(struct layout *layout)
{
	struct column *found = NULL;

	for (struct column *one = layout->columns; one < layout->columns + layout->beside; one++)
		if (one->width < one->most && (found == NULL || one->width < found->width))
			found = one;
	return found;
}

/* Places as many columns side by side as fit at their narrowest, and divides the rest of the line. */
static void fit(struct layout *layout)
{
	struct column *column = layout->columns;
	size_t used = column->width = MIN(column->least, layout->width);

	for (layout->beside = 1; layout->beside < layout->count; layout->beside++) {
		column = &layout->columns[layout->beside];
		if (used + GAP + column->least > layout->width)
			break;
		column->width = column->least;
		used += GAP + column->width;
	}
	for (; used < layout->width && (column = find_column_to_widen(layout)) != NULL; used++)
		column->width++;
}

/* ---- printing */

/* Prints the next line of each cell, and advances `rest`. Returns true if any text remains. */
static bool print_line(const struct layout *layout, const char **rest, FILE *out)
{
	size_t pending = 0; /* blanks are printed only before text, so that no line ends in them */
	bool has_more = false;

	for (size_t c = 0; c < layout->beside; c++) {
		const struct column *column = &layout->columns[c];
		const bool is_right = layout->table->columns[column->index].right;
		const size_t bytes =
			layout->width > 0 ? wrap_line(rest[c], column->width) : strlen(rest[c]);
		const size_t fill =
			column->width - MIN(column->width, measure_text(layout, rest[c], bytes));

		pending += is_right ? fill : 0;
		if (bytes > 0) {
			fprintf(out, "%*s%.*s", (int)pending, "", (int)bytes, rest[c]);
			pending = 0;
		}
		pending += (is_right ? 0 : fill) + GAP;
		rest[c] += bytes + strspn(rest[c] + bytes, " ");
		has_more = has_more || rest[c][0] != '\0';
	}
	fputc('\n', out);
	return has_more;
}

/* Returns true for a row that only continues the cells below the previous one. */
static bool is_only_below(const struct layout *layout, const char *const *cells)
{
	for (size_t c = 0; c < layout->beside; c++)
		if (cells[c][strspn(cells[c], " ")] != '\0')
			return false;
	return layout->beside < layout->count;
}

/* The cells that found no room beside the others follow as "TITLE: text", except for empty ones. */
static void print_below(const struct layout *layout, size_t row, FILE *out)
{
	const size_t indent = layout->width > 2 * GAP ? GAP : 0;
	struct strbuf line = {0};

	for (size_t c = layout->beside; c < layout->count; c++) {
		const char *title = cell_at(layout, 0, &layout->columns[c]);
		const char *text = cell_at(layout, row, &layout->columns[c]);

		text += strspn(text, " ");
		if (text[0] == '\0' || strcmp(text, "-") == 0)
			continue;
		if (row == 0 || title[0] == '\0')
			strbuf_item(&line, "  ", "%s", text);
		else
			strbuf_item(&line, "  ", "%s: %s", title, text);
	}
	if (line.bytes > 0) {
		fprintf(out, "%*s", (int)indent, "");
		wrap_print(out, line.text, indent, layout->width);
	}
	free(line.text);
}

void table_print(const struct table *table, FILE *out, bool wide, bool no_header, unsigned width)
{
	struct layout layout = {.table = table, .width = width};
	const size_t first_row = no_header ? 1 : 0;

	assert(table != NULL && out != NULL && table->cell_count % table->column_count == 0);
	measure(&layout, wide, first_row);
	if (width > 0)
		fit(&layout);
	for (size_t row = first_row; row <= table_rows(table); row++) {
		const char *rest[TABLE_COLUMNS_MAX];

		for (size_t c = 0; c < layout.beside; c++)
			rest[c] = cell_at(&layout, row, &layout.columns[c]);
		for (bool has_more = !is_only_below(&layout, rest); has_more;)
			has_more = print_line(&layout, rest, out);
		print_below(&layout, row, out);
	}
}
