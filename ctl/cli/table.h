/* ctl/cli/table.h: rows in columns, as people read them: capital header, no borders, columns as wide as
 * they need. Pure but for the stream that it is printed to.
 *
 * Nothing is cut. On a terminal, long cells wrap within their columns, and the columns that still do
 * not fit go below each row. In a pipe, each row is one line. Cells are cleaned of control bytes. */
#ifndef CTL_CLI_TABLE_H
#define CTL_CLI_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define TABLE_COLUMNS_MAX 16

struct table_column {
	const char *title;
	bool right;     /* numbers */
	bool wide_only; /* only with -o wide */
};

struct table;

/* columns is borrowed until table_free(). */
struct table *table_new(const struct table_column *columns, size_t count);
void table_free(struct table *table);
/* Add a cell, row by row; the text is copied. NULL is shown as "-", as is "". */
void table_cell(struct table *table, const char *text);
void table_cellf(struct table *table, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
size_t table_rows(const struct table *table);
/* `width` is that of the terminal; with 0, each row is one line. */
void table_print(const struct table *table, FILE *out, bool wide, bool no_header, unsigned width);

#endif
