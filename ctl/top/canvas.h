/* ctl/top/canvas.h: a screen of text: cells with a look each, drawn into, then turned into what a terminal
 * understands.
 *
 * Pure but for the heap. A cell holds one character that is one column wide: controls, and what is
 * wider, narrower or changes the direction of writing, become '?', so that no text can move the
 * cursor. A row whose text goes beyond the edge ends in "~".
 */
#ifndef CTL_TOP_CANVAS_H
#define CTL_TOP_CANVAS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define CANVAS_ROWS_MAX 500u
#define CANVAS_COLS_MAX 500u

enum canvas_look {
	LOOK_PLAIN,
	LOOK_BOLD,
	LOOK_SOFT,
	LOOK_GOOD,
	LOOK_WARN,
	LOOK_BAD,
	LOOK_STAGE, /* the first stage of a boot; the other four follow */
	LOOK_COUNT = LOOK_STAGE + 5,
};

struct canvas_cell {
	char text[4]; /* no NUL when it has four bytes */
	unsigned char look;
};

struct canvas {
	unsigned rows, cols;
	bool utf8;  /* the terminal shows more than ASCII */
	bool color; /* else looks are bold and dim at most */
	struct canvas_cell *cells;
};

/* All blank. Sizes are brought within 1 and the limits above. Asserts that there is memory. */
void canvas_init(struct canvas *canvas, unsigned rows, unsigned cols, bool utf8, bool color);
void canvas_fini(struct canvas *canvas);

/* Write text from (row, col) on, at most `width` columns; what is longer ends in "~". Returns the
 * column behind it. */
unsigned canvas_put(struct canvas *canvas, unsigned row, unsigned col, unsigned width,
	enum canvas_look look, const char *text);
/* Ends the row with "~", for a caller that leaves something out. */
void canvas_mark_cut(struct canvas *canvas, unsigned row);
/* As canvas_put(), with a format. Cut at 1 KiB. */
unsigned canvas_putf(struct canvas *canvas, unsigned row, unsigned col, unsigned width,
	enum canvas_look look, const char *format, ...) __attribute__((format(printf, 6, 7)));
/* So that it ends before column `end`. */
void canvas_put_right(struct canvas *canvas, unsigned row, unsigned end, unsigned width,
	enum canvas_look look, const char *text);
/* Over several rows, broken between words; the last row ends in "~" when there is more. Returns the
 * number of rows used. */
unsigned canvas_wrap(struct canvas *canvas, unsigned row, unsigned col, unsigned width,
	unsigned rows, enum canvas_look look, const char *text);
/* Bytes of the first line that text is broken into, between words where it can be. */
size_t canvas_break(const char *text, unsigned width);
/* One cell. */
void canvas_cell(
	struct canvas *canvas, unsigned row, unsigned col, enum canvas_look look, const char *text);
/* Columns that the text takes. */
unsigned canvas_width(const char *text);

/* Escape sequences that make a terminal which shows `before` show `canvas`. before: NULL, or of
 * another size or kind: it shows anything. */
void canvas_paint(const struct canvas *canvas, const struct canvas *before, FILE *out);

#endif
