/* ctl/site/read/csv.h: the cells of a CSV text (RFC 4180), each with its place. Pure; does not allocate.
 *
 * The text is UTF-8. A quoted cell may hold separators, doubled quotes and line breaks. Blanks
 * around a cell, also outside its quotes, are not part of it.
 */
#ifndef CTL_SITE_CSV_H
#define CTL_SITE_CSV_H

#include <stdbool.h>
#include <stddef.h>

/* A position in the text. Copy it to look ahead. */
struct csv {
	const char *at;
	unsigned line, column; /* from 1; the column counts characters */
	char separator;
};

enum csv_error { CSV_OK, CSV_OPEN_QUOTE, CSV_TEXT_AFTER_QUOTE };

struct csv_cell {
	struct csv start; /* of its content, inside any quotes */
	size_t bytes;     /* of its content as it is written */
	bool quoted;
	enum csv_error error;
};

/* Read one cell and the separator or line end after it. Returns true if the row continues. */
bool csv_next(struct csv *csv, struct csv_cell *ret_cell);
/* Move forward by `bytes`. */
void csv_advance(struct csv *csv, size_t bytes);
/* Move to the start of the next line, whatever quotes there are. */
void csv_skip_line(struct csv *csv);
/* The content with doubled quotes resolved, cut to fit `capacity` with its NUL. Returns ret_text. */
char *csv_text(const struct csv_cell *cell, char *ret_text, size_t capacity);
/* Take blanks and line breaks off both ends of a quoted cell's content, too. */
void csv_trim(struct csv_cell *cell);
/* Bytes of the blank at `text`: space, tab, line break, no-break or zero-width space. 0: none. */
size_t csv_blank_bytes(const char *text);
/* Is the cell what a spreadsheet writes for a formula that failed, such as #N/A or #REF!? */
bool csv_is_error_value(const struct csv_cell *cell);

#endif
