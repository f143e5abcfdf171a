#include "ctl/top/draw_impl.h"

#include "ctl/cli/show.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define BAR_COLS_MIN 12u

char *draw_clock(uint64_t at_ms, bool seconds, char ret_text[16])
{
	time_t at = (time_t)(at_ms / 1000);
	struct tm tm;

	ret_text[0] = '\0';
	if (localtime_r(&at, &tm) != NULL)
		strftime(ret_text, 16, seconds ? "%H:%M:%S" : "%H:%M", &tm);
	return ret_text;
}

const char *draw_name(const Pxe__Boot *boot, char ret_text[64])
{
	char mac[SHOW_BYTES];

	snprintf(
		ret_text, 64, "%s", boot->host[0] != '\0' ? boot->host : show_mac(&boot->mac, mac));
	return ret_text;
}

/* ---- a table of boots: columns as wide as what is in them */

struct row {
	const Pxe__Boot *boot;
	struct stages stages;
	char name[64], nodes[128], words[64];
};

struct rows {
	struct row *row;
	size_t count;
	unsigned when, name, profile, bar, nodes, words; /* widths */
	uint64_t scale_ms;
};

static void join_nodes(const struct stages *stages, bool utf8, char *text, size_t bytes)
{
	struct strbuf list = strbuf_over(text, bytes);

	for (size_t i = 0; i < stages->node_count; i++)
		strbuf_item(&list, utf8 ? " → " : " > ", "%s", stages->node[i]);
}

/* Widens a column for `text`, up to `most`. */
static void widen(unsigned *width, const char *text, unsigned most)
{
	unsigned needed = canvas_width(text);

	if (needed > *width)
		*width = needed < most ? needed : most;
}

static int compare_took(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* A round time that most of the boots fit in. */
static uint64_t scale_of(const struct rows *rows)
{
	static const unsigned seconds[] = {10, 20, 30, 60, 120, 180, 300, 600, 1200, 1800};
	uint64_t took[CANVAS_ROWS_MAX], most_ms;
	size_t count = 0;

	for (size_t i = 0; i < rows->count; i++)
		if (!stages_is_wrong(&rows->row[i].stages))
			took[count++] = rows->row[i].stages.to_ms - rows->row[i].stages.from_ms;
	qsort(took, count, sizeof *took, compare_took);
	most_ms = count == 0 ? 0 : took[(count - 1) * 95 / 100];
	for (size_t i = 0; i < ARRAY_COUNT(seconds); i++)
		if (seconds[i] * UINT64_C(1000) >= most_ms)
			return seconds[i] * UINT64_C(1000);
	return 3600000;
}

static void measure(struct rows *rows, const struct canvas *canvas)
{
	bool wide = canvas->cols >= 100;
	unsigned used;

	rows->name = 7; /* as wide as the titles */
	rows->profile = 7;
	rows->nodes = 9;
	rows->words = 13; /* "up after 24 s" */
	for (size_t i = 0; i < rows->count; i++) {
		const struct row *row = &rows->row[i];
		widen(&rows->name, row->name, wide ? 30 : 17);
		widen(&rows->profile, row->boot->profile, wide ? 20 : 9);
		widen(&rows->nodes, row->nodes, wide ? 26 : 11);
		widen(&rows->words, row->words, sizeof row->words);
	}
	rows->when = wide ? 10 : 7;
	used = 2 + rows->when + rows->name + 2 + rows->profile + 2 + 1 + rows->nodes + 2 +
	       rows->words;
	rows->bar = canvas->cols > used + BAR_COLS_MIN ? canvas->cols - used : BAR_COLS_MIN;
}

/* ---- bars */

/* Half as high as the row, so that the bars of two rows do not touch; where there are no colours, or
 * no blocks, letters tell the stages apart. */
static void draw_mark(enum stage stage, unsigned row, unsigned col, struct canvas *canvas)
{
	char letter[2] = {stages_name(stage)[0], '\0'};

	canvas_cell(
		canvas, row, col, LOOK_STAGE + stage, canvas->utf8 && canvas->color ? "▄" : letter);
}

static enum canvas_look end_look(enum stages_end end)
{
	switch (end) {
	case END_UP:
	case END_INSTALLED:
	case END_HANDED_OVER: return LOOK_GOOD;
	case END_FAILED: return LOOK_BAD;
	case END_NOTHING:
	case END_STALLED: return LOOK_WARN;
	case END_INSTALLING:
	case END_RUNNING: return LOOK_PLAIN;
	case END_DISK: /* the system on it may fail its first boot */
	case END_UNKNOWN:
	case END_REPLACED: break;
	}
	return LOOK_SOFT;
}

/* Behind what went wrong stands why: such a bar is cut short, as its length says least. */
static void draw_bar(const struct row *boot, const struct rows *rows, unsigned row, unsigned col,
	struct canvas *canvas)
{
	bool is_wrong = stages_is_wrong(&boot->stages) && boot->boot->text[0] != '\0';
	unsigned most = is_wrong ? rows->bar / 4 : rows->bar, i;

	for (i = 0; i < most; i++) {
		enum stage stage = stages_at(
			&boot->stages, boot->stages.from_ms + i * rows->scale_ms / rows->bar);
		if (stage == STAGE_COUNT)
			break;
		draw_mark(stage, row, col + i, canvas);
	}
	if (is_wrong)
		canvas_put(canvas, row, col + i + 1, rows->bar - i - 1, end_look(boot->stages.end),
			boot->boot->text);
}

static void draw_row(const struct row *boot, const struct rows *rows, bool is_chosen, unsigned row,
	struct canvas *canvas)
{
	enum canvas_look look = is_chosen ? LOOK_BOLD : LOOK_PLAIN;
	char text[64];
	unsigned col = 2;

	if (is_chosen)
		canvas_put(canvas, row, 0, 1, LOOK_BOLD, ">");
	canvas_put(canvas, row, col, 8, LOOK_SOFT,
		draw_clock(boot->boot->started_ms, rows->when > 7, text));
	col += rows->when;
	canvas_put(canvas, row, col, rows->name, look, boot->name);
	col += rows->name + 2;
	canvas_put(canvas, row, col, rows->profile, LOOK_SOFT, boot->boot->profile);
	col += rows->profile + 2;
	draw_bar(boot, rows, row, col, canvas);
	col += rows->bar + 1;
	canvas_put(canvas, row, col, rows->nodes,
		boot->stages.node_count > 1 ? LOOK_BOLD : LOOK_SOFT, boot->nodes);
	col += rows->nodes + 2;
	canvas_put(canvas, row, col, rows->words, end_look(boot->stages.end), boot->words);
}

/* What the columns are, and the scale above the bars. */
static void draw_titles(const struct rows *rows, unsigned row, struct canvas *canvas)
{
	unsigned col = 2 + rows->when, steps = rows->bar >= 40 ? 5 : 2;
	char text[32];

	canvas_put(canvas, row, 2, 5, LOOK_SOFT, "Start");
	canvas_put(canvas, row, col, rows->name, LOOK_SOFT, "Machine");
	col += rows->name + 2;
	canvas_put(canvas, row, col, rows->profile, LOOK_SOFT, "Profile");
	col += rows->profile + 2;
	for (unsigned i = 0; i < steps; i++) {
		uint64_t at_s = rows->scale_ms * i / steps / 1000;
		bool minutes = rows->scale_ms >= 600000;
		snprintf(text, sizeof text, "%u %s", (unsigned)(minutes ? at_s / 60 : at_s),
			minutes ? "min" : "s");
		canvas_put(canvas, row, col + i * rows->bar / steps, 8, LOOK_SOFT, text);
	}
	canvas_put(canvas, row, col + rows->bar + 1, rows->nodes, LOOK_SOFT, "Served by");
}

/* "Boots  2 in progress" and what the colours or letters mean. */
static void draw_legend(const struct known *known, unsigned row, struct canvas *canvas)
{
	size_t running = 0;
	unsigned col;

	for (size_t i = 0; i < known->boot_count; i++)
		running += known->boot[i]->state == PXE__BOOT_STATE__BOOT_RUNNING;
	col = canvas_put(canvas, row, 2, 10, LOOK_BOLD, "Boots") + 1;
	if (running > 0)
		col = canvas_putf(canvas, row, col, 24, LOOK_PLAIN, "%zu in progress", running);
	col = canvas->cols > 60 ? canvas->cols - 42 : col + 2;
	for (enum stage stage = STAGE_DHCP; stage < STAGE_COUNT; stage++) {
		draw_mark(stage, row, col, canvas);
		col = canvas_put(canvas, row, col + 2, 8, LOOK_SOFT, stages_name(stage)) + 1;
	}
}

/* Draws `count` boots from `first` on, below their titles. Returns the next row. */
static unsigned draw_table(const struct known *known, size_t first, size_t count, size_t chosen,
	uint64_t now_ms, unsigned row, struct canvas *canvas)
{
	struct rows rows = {.count = count};

	rows.row = mem_calloc(count + 1, sizeof *rows.row);
	for (size_t i = 0; i < count; i++) {
		struct row *line = &rows.row[i];
		line->boot = known->boot[first + i];
		stages_read(line->boot, now_ms, &line->stages);
		if (known_is_stalled(known, line->boot))
			line->stages.end = END_STALLED;
		draw_name(line->boot, line->name);
		join_nodes(&line->stages, canvas->utf8, line->nodes, sizeof line->nodes);
		stages_words(&line->stages, line->words, sizeof line->words);
	}
	measure(&rows, canvas);
	rows.scale_ms = scale_of(&rows);
	draw_titles(&rows, row++, canvas);
	for (size_t i = 0; i < count; i++)
		draw_row(&rows.row[i], &rows, first + i == chosen, row++, canvas);
	free(rows.row);
	return row;
}

void draw_boots(const struct known *known, const struct view *view, uint64_t now_ms, unsigned row,
	unsigned end, struct canvas *canvas)
{
	size_t chosen = view_chosen(view, known), room = end > row + 2 ? end - row - 2 : 0, first;
	size_t count = known->boot_count < room ? known->boot_count : room;

	draw_legend(known, row++, canvas);
	if (known->boot_count == 0) {
		canvas_put(canvas, row, 2, canvas->cols, LOOK_SOFT,
			known->boots_told
				? "No machine has booted yet. Switch one on, and it appears here."
				: "Loading ...");
		return;
	}
	first = chosen == known->boot_count || chosen < count ? 0 : chosen - count + 1;
	draw_table(known, first, count, chosen, now_ms, row, canvas);
}

unsigned draw_boots_of(const struct known *known, const struct view *view, uint64_t now_ms,
	unsigned row, unsigned most, struct canvas *canvas)
{
	struct known own = {.boot_count = 0};

	for (size_t i = 0; i < known->boot_count && own.boot_count < most; i++) {
		const ProtobufCBinaryData *mac = &known->boot[i]->mac;
		if (mac->len == view->mac_bytes && memcmp(mac->data, view->mac, mac->len) == 0)
			own.boot[own.boot_count++] = known->boot[i];
	}
	return draw_table(&own, 0, own.boot_count, SIZE_MAX, now_ms, row, canvas);
}
