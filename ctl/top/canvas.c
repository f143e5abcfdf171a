#include "ctl/top/canvas.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"

#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>
#include <unistr.h>

void canvas_init(struct canvas *canvas, unsigned rows, unsigned cols, bool utf8, bool color)
{
	*canvas = (struct canvas){.rows = MIN(MAX(rows, 1u), CANVAS_ROWS_MAX),
		.cols = MIN(MAX(cols, 1u), CANVAS_COLS_MAX),
		.utf8 = utf8,
		.color = color};
	canvas->cells = mem_calloc((size_t)canvas->rows * canvas->cols, sizeof *canvas->cells);
	for (size_t i = 0; i < (size_t)canvas->rows * canvas->cols; i++)
		canvas->cells[i].text[0] = ' ';
}

void canvas_fini(struct canvas *canvas)
{
	free(canvas->cells);
	canvas->cells = NULL;
}

/* ---- characters */

/* Latin, Greek, Cyrillic, and the marks, arrows and blocks that we draw with: what any terminal
 * shows in one column, in the order in which it was written. */
static bool is_one_column(uint32_t code)
{
	return (code >= ' ' && code < 0x7f) || (code > 0xa0 && code < 0x300 && code != 0xad) ||
	       (code >= 0x370 && code < 0x483) || (code >= 0x2010 && code < 0x2028) ||
	       (code >= 0x2190 && code < 0x2300) || (code >= 0x2500 && code < 0x25fd);
}

/* The next character of `text` into the cell. */
static void take(const struct canvas *canvas, const char *text, struct canvas_cell *cell)
{
	ucs4_t code;
	const int bytes = u8_strmbtouc(&code, (const uint8_t *)text);
	const bool good = bytes > 0 && is_one_column(code) && (bytes == 1 || canvas->utf8);

	memset(cell->text, 0, sizeof cell->text);
	cell->text[0] = '?';
	if (good)
		memcpy(cell->text, text, (size_t)bytes);
}

unsigned canvas_width(const char *text)
{
	unsigned width = 0;

	for (size_t bytes; *text != '\0'; text += bytes, width++) {
		bytes = text_utf8_bytes(text);
		bytes = bytes > 0 ? bytes : 1;
	}
	return width;
}

/* ---- writing */

static struct canvas_cell *cell_at(const struct canvas *canvas, unsigned row, unsigned col)
{
	return row < canvas->rows && col < canvas->cols
		       ? &canvas->cells[(size_t)row * canvas->cols + col]
		       : NULL;
}

void canvas_cell(
	struct canvas *canvas, unsigned row, unsigned col, enum canvas_look look, const char *text)
{
	struct canvas_cell *cell = cell_at(canvas, row, col);

	if (cell != NULL) {
		take(canvas, text, cell);
		cell->look = (unsigned char)look;
	}
}

void canvas_mark_cut(struct canvas *canvas, unsigned row)
{
	canvas_cell(canvas, row, canvas->cols - 1, LOOK_SOFT, "~");
}

unsigned canvas_put(struct canvas *canvas, unsigned row, unsigned col, unsigned width,
	enum canvas_look look, const char *text)
{
	unsigned end = col + width;

	if (col >= canvas->cols && width > 0 && text[strspn(text, " ")] != '\0')
		canvas_mark_cut(canvas, row);
	end = end > canvas->cols ? canvas->cols : end;
	while (*text != '\0' && col < end) {
		size_t bytes = text_utf8_bytes(text);
		bytes = bytes > 0 ? bytes : 1;
		canvas_cell(
			canvas, row, col, look, col + 1 == end && text[bytes] != '\0' ? "~" : text);
		text += bytes;
		col++;
	}
	return col;
}

unsigned canvas_putf(struct canvas *canvas, unsigned row, unsigned col, unsigned width,
	enum canvas_look look, const char *format, ...)
{
	char text[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	return canvas_put(canvas, row, col, width, look, text);
}

void canvas_put_right(struct canvas *canvas, unsigned row, unsigned end, unsigned width,
	enum canvas_look look, const char *text)
{
	unsigned wide = canvas_width(text);

	wide = wide > width ? width : wide;
	if (wide <= end)
		canvas_put(canvas, row, end - wide, wide, look, text);
}

size_t canvas_break(const char *text, unsigned width)
{
	size_t at = 0, blank = 0;
	unsigned used = 0;

	while (text[at] != '\0' && text[at] != '\n') {
		size_t bytes = text_utf8_bytes(text + at);
		if (text[at] == ' ')
			blank = at;
		if (used++ == width)
			return blank > 0 ? blank : at;
		at += bytes > 0 ? bytes : 1;
	}
	return at;
}

unsigned canvas_wrap(struct canvas *canvas, unsigned row, unsigned col, unsigned width,
	unsigned rows, enum canvas_look look, const char *text)
{
	unsigned used = 0;

	while (*text != '\0' && used < rows && width > 0) {
		size_t bytes = canvas_break(text, width);
		bool is_last = used + 1 == rows;
		char line[4 * CANVAS_COLS_MAX + 1];
		snprintf(line, sizeof line, "%.*s", (int)(is_last ? strcspn(text, "\n") : bytes),
			text);
		canvas_put(canvas, row + used, col, width, look, line);
		text += bytes;
		text += strspn(text, " \n");
		used++;
	}
	if (*text != '\0' && used > 0)
		canvas_cell(canvas, row + used - 1,
			(col + width < canvas->cols ? col + width : canvas->cols) - 1, look, "~");
	return used;
}

/* ---- the terminal */

/* SGR (ECMA-48): the eight colours that each person's terminal fits to its own ground. */
static const struct {
	const char *plain, *color; /* without and with colours */
} looks[LOOK_COUNT] = {
	[LOOK_PLAIN] = {"", ""},
	[LOOK_BOLD] = {";1", ";1"},
	[LOOK_SOFT] = {";2", ";2"},
	[LOOK_GOOD] = {"", ";32"},
	[LOOK_WARN] = {";1", ";33"},
	[LOOK_BAD] = {";1", ";1;31"},
	[LOOK_STAGE] = {"", ";35"},
	[LOOK_STAGE + 1] = {"", ";34"},
	[LOOK_STAGE + 2] = {"", ";36"},
	[LOOK_STAGE + 3] = {"", ";32"},
	[LOOK_STAGE + 4] = {";2", ";2"},
};

static void paint_row(const struct canvas *canvas, unsigned row, FILE *out)
{
	unsigned char look = LOOK_PLAIN;

	fprintf(out, "\033[%u;1H\033[0m", row + 1);
	for (unsigned col = 0; col < canvas->cols; col++) {
		const struct canvas_cell *cell = cell_at(canvas, row, col);
		if (cell->look != look) {
			look = cell->look;
			fprintf(out, "\033[0%sm",
				canvas->color ? looks[look].color : looks[look].plain);
		}
		fwrite(cell->text, 1, strnlen(cell->text, sizeof cell->text), out);
	}
	fputs("\033[0m", out);
}

void canvas_paint(const struct canvas *canvas, const struct canvas *before, FILE *out)
{
	size_t row_bytes = canvas->cols * sizeof *canvas->cells;
	bool is_like = before != NULL && before->cells != NULL && before->rows == canvas->rows &&
		       before->cols == canvas->cols && before->utf8 == canvas->utf8 &&
		       before->color == canvas->color;

	if (!is_like)
		fputs("\033[0m\033[2J", out);
	for (unsigned row = 0; row < canvas->rows; row++) {
		size_t at = (size_t)row * canvas->cols;
		if (!is_like || memcmp(canvas->cells + at, before->cells + at, row_bytes) != 0)
			paint_row(canvas, row, out);
	}
}
