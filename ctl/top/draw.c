#include "ctl/top/draw_impl.h"

#include "ctl/cli/show.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define STORY_BOOTS 5u
#define STORY_IN    14u

static void draw_keys(const struct view *view, struct canvas *canvas)
{
	static const char *const keys[] = {
		[VIEW_ALL] = "q quit   ? help   arrows or j, k select a machine   Enter details",
		[VIEW_STORY] = "q quit   ? help   arrows or j, k scroll   Esc back",
		[VIEW_HELP] = "q quit   Esc back"};

	canvas_put(canvas, canvas->rows - 1, 2, canvas->cols - 2, LOOK_SOFT, keys[view->page]);
}

static void draw_help(struct canvas *canvas)
{
	static const char text[] =
		"pxectl top: the cluster, live\n"
		"\n"
		"j, k, arrows, PageUp, PageDown   select a machine, or scroll its details\n"
		"g, G, Home, End                  go to the newest or the oldest boot\n"
		"Enter                            details: each step, what it boots and why\n"
		"Esc, Backspace                   back\n"
		"q, Ctrl-C                        quit\n"
		"Ctrl-Z                           suspend; resume with fg\n"
		"\n"
		"Behind     changes that a node does not have yet\n"
		"Transfers  HTTP and TFTP transfers in progress\n"
		"Pools      used addresses; the pale part is the nodes' fallback pools\n"
		"Served by  the node that sent the files; an arrow marks a failover\n"
		"Unknown    machines that are not declared as hosts: pxectl host adopt\n"
		"~          the window is too narrow for the rest\n"
		"\n"
		"For scripts: pxectl -o json status, boot history\n";
	const char *line = text;

	for (unsigned row = 0; *line != '\0' && row + 1 < canvas->rows; row++) {
		int bytes = (int)strcspn(line, "\n");
		canvas_putf(canvas, row, 2, canvas->cols - 2, row == 0 ? LOOK_BOLD : LOOK_PLAIN,
			"%.*s", bytes, line);
		line += bytes + 1;
	}
}

/* What is too long goes on below, further in. Returns the next row. */
static unsigned draw_line(const char *text, unsigned row, struct canvas *canvas)
{
	unsigned col = 2, width = canvas->cols > 40 ? canvas->cols - 2 : 38;

	do {
		size_t bytes = canvas_break(text, width);
		canvas_putf(canvas, row, col, width, LOOK_PLAIN, "%.*s", (int)bytes, text);
		text += bytes;
		text += strspn(text, " ");
		width -= col == 2 ? STORY_IN : 0;
		col = 2 + STORY_IN;
		row++;
	} while (*text != '\0' && row + 1 < canvas->rows);
	return row;
}

/* Returns the number of rows.  */
static unsigned draw_cause(const Pxe__Boot *boot, unsigned row, struct canvas *canvas)
{
	const bool has_stopped = boot->state == PXE__BOOT_STATE__BOOT_FAILED ||
				 boot->state == PXE__BOOT_STATE__BOOT_STALLED;
	const char *why = boot->why[0] != '\0' ? boot->why : boot->text;
	char advice[512];
	unsigned rows = 0;

	if (has_stopped || boot->advice[0] != '\0')
		rows = canvas_wrap(canvas, row, 2, canvas->cols - 2, 4, LOOK_WARN, why);
	if (boot->advice[0] == '\0')
		return rows;
	snprintf(advice, sizeof advice, "Next step: %s", boot->advice);
	return rows + canvas_wrap(canvas, row + rows, 2, canvas->cols - 2, 3, LOOK_PLAIN, advice);
}

/* Its boots stay on top, the rest is read line by line. */
static void draw_story(
	const struct known *known, const struct view *view, uint64_t now_ms, struct canvas *canvas)
{
	size_t chosen = view_chosen(view, known), skip = view->scroll;
	const char *line = view->story != NULL ? view->story : "\nLoading ...\n";
	char name[64], text[1024], ip[SHOW_BYTES];
	unsigned row = 0;

	if (draw_lost(known, text)[0] != '\0')
		canvas_put(canvas, row++, 2, canvas->cols, LOOK_BAD, text);
	if (chosen < known->boot_count) {
		const Pxe__Boot *boot = known->boot[chosen];
		unsigned col = canvas_put(canvas, row, 2, 40, LOOK_BOLD, draw_name(boot, name));
		canvas_putf(canvas, row++, col + 2, canvas->cols, LOOK_SOFT, "%s  %s",
			boot->host[0] != '\0' ? show_mac(&boot->mac, text)
					      : "not declared as a host",
			show_ip_pair(&boot->ip, &boot->ip6, ip));
		row += draw_cause(boot, row, canvas);
		row = draw_boots_of(known, view, now_ms, row + 1, STORY_BOOTS, canvas);
	}
	for (; skip > 0 && *line != '\0'; skip--)
		line += strcspn(line, "\n") + (strchr(line, '\n') != NULL);
	while (*line != '\0' && row + 1 < canvas->rows) {
		size_t bytes = strcspn(line, "\n");
		char *whole = mem_printf("%.*s", (int)bytes, line);

		row = draw_line(whole, row, canvas);
		free(whole);
		line += bytes + (line[bytes] == '\n');
	}
}

static void draw_all(
	const struct known *known, const struct view *view, uint64_t now_ms, struct canvas *canvas)
{
	bool is_low = canvas->rows < 20;
	unsigned row = draw_head(known, now_ms, canvas) + !is_low;

	row = draw_nodes(known, row, canvas) + !is_low;
	if (!is_low)
		row = draw_stores(known, row, canvas) + 1;
	if (row + 3 < canvas->rows)
		draw_boots(known, view, now_ms, row, canvas->rows - 1, canvas);
}

void draw(
	const struct known *known, const struct view *view, uint64_t now_ms, struct canvas *canvas)
{
	assert(known != NULL && view != NULL && canvas != NULL);
	if (view->page == VIEW_HELP)
		draw_help(canvas);
	else if (view->page == VIEW_STORY)
		draw_story(known, view, now_ms, canvas);
	else if (known->status != NULL)
		draw_all(known, view, now_ms, canvas);
	draw_keys(view, canvas);
}
