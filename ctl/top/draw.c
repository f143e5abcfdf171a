#include "ctl/top/draw_impl.h"

#include "ctl/cli/show.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/failover.h"
#include "proto/finding/node_state.h"
#include "proto/wording/server_names.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#define STORY_BOOTS 5u
#define STORY_IN    14u

/* ---- nodes */

#define NODES_MAX   16
#define LABEL_COLS  10u
#define NAME_COLS   20u
#define METER_CELLS 10u
#define MORE_COLS   16u

enum column {
	COL_NODE,
	COL_STATE,
	COL_SERVICE,
	COL_BEHIND,
	COL_DHCP,
	COL_SENDS,
	COL_IMAGES,
	COL_FREE,
	COL_COUNT
};

struct nodes {
	char cell[NODES_MAX + 1][COL_COUNT][SHOW_BYTES]; /* the first row: titles */
	enum canvas_look look[NODES_MAX + 1];
	size_t rows;
	unsigned width[COL_COUNT];
};

static void fill_node(const Pxe__NodeStatus *node, char cell[COL_COUNT][SHOW_BYTES])
{
	bool is_down = node_is(node, NODE_DOWN);
	const char *host = server_names_differ(node->name, node->host_name) ? node->host_name : "";
	char text[SHOW_BYTES];

	snprintf(cell[COL_NODE], SHOW_BYTES, "%.60s%s%.*s%s%s", node->name,
		host[0] != '\0' ? " on " : "", (int)strcspn(host, "."), host,
		is_down || strcmp(node->raft_role, "voter") == 0 ? "" : " ",
		is_down || strcmp(node->raft_role, "voter") == 0 ? "" : node->raft_role);
	for (unsigned c = COL_SERVICE; is_down && c < COL_COUNT; c++)
		snprintf(cell[c], SHOW_BYTES, "-");
	if (is_down)
		return;
	snprintf(cell[COL_SERVICE], SHOW_BYTES, "%s",
		node->n_held_ip > 0 ? show_ips(node->held_ip, node->n_held_ip, text) : "none");
	snprintf(cell[COL_BEHIND], SHOW_BYTES, "%" PRIu64, node->behind);
	snprintf(cell[COL_DHCP], SHOW_BYTES, "%" PRIu32, node->dhcp_per_s);
	snprintf(cell[COL_SENDS], SHOW_BYTES, "%" PRIu32, node->busy);
	snprintf(cell[COL_IMAGES], SHOW_BYTES, "%" PRIu32 " of %" PRIu32, node->images_held,
		node->images);
	snprintf(cell[COL_FREE], SHOW_BYTES, "%s",
		node->free_bytes == 0 ? "-" : show_size(node->free_bytes, text));
}

/* Addresses take what the others leave; of what does not fit the last columns go. */
static void measure(struct nodes *nodes, unsigned cols)
{
	unsigned used = 2;

	for (unsigned c = 0; c < COL_COUNT; c++) {
		for (size_t r = 0; r < nodes->rows; r++) {
			unsigned width = canvas_width(nodes->cell[r][c]);
			nodes->width[c] = width > nodes->width[c] ? width : nodes->width[c];
		}
		used += nodes->width[c] + 2;
	}
	for (unsigned c = COL_COUNT; c-- > COL_SERVICE && used > cols + 2;) {
		if (c == COL_SERVICE)
			continue;
		used -= nodes->width[c] + 2;
		nodes->width[c] = 0;
	}
	/* If columns are left out, the end of the row stays free for the mark. */
	used += nodes->width[COL_COUNT - 1] == 0 ? 2 : 0;
	if (used < cols + 2)
		nodes->width[COL_SERVICE] += cols + 2 - used;
}

static unsigned draw_nodes(const struct known *known, unsigned row, struct canvas *canvas)
{
	static const char *const titles[COL_COUNT] = {"Node", "State", "Service addresses",
		"Behind", "DHCP/s", "Transfers", "Images", "Disk free"};
	const Pxe__Status *status = known->status;
	struct nodes nodes = {.rows = 1};

	for (unsigned c = 0; c < COL_COUNT; c++)
		snprintf(nodes.cell[0][c], SHOW_BYTES, "%s", titles[c]);
	for (size_t i = 0; i < status->n_nodes && i < NODES_MAX; i++) {
		nodes.look[nodes.rows] = draw_look(
			summary_of_node(status->nodes[i], nodes.cell[nodes.rows][COL_STATE]));
		fill_node(status->nodes[i], nodes.cell[nodes.rows++]);
	}
	measure(&nodes, canvas->cols);
	for (size_t r = 0; r < nodes.rows; r++, row++) {
		enum canvas_look look = nodes.look[r];
		unsigned col = 2;
		if (r > 0)
			canvas_put(canvas, row, 0, 1, look,
				look != LOOK_GOOD ? "!"
				: canvas->utf8    ? "●"
						  : "*");
		for (unsigned c = 0; c < COL_COUNT; c++) {
			enum canvas_look here = r == 0              ? LOOK_SOFT
						: look == LOOK_GOOD ? LOOK_PLAIN
								    : look;
			unsigned width = nodes.width[c];
			if (width == 0)
				continue;
			if (c > COL_SERVICE)
				canvas_put_right(
					canvas, row, col + width, width, here, nodes.cell[r][c]);
			else
				canvas_put(canvas, row, col, width, here, nodes.cell[r][c]);
			col += width + 2;
		}
		if (r == 0 && nodes.width[COL_COUNT - 1] == 0)
			canvas_mark_cut(canvas, row);
	}
	return row;
}

/* ---- pools */

static unsigned taken(const Pxe__PoolStatus *pool)
{
	return pool->size == 0 ? 100 : (unsigned)(pool->used * 100 / pool->size);
}

/* The fullest one after `before`; NULL: none is left. Equal ones in their order. */
static const Pxe__PoolStatus *next_pool(const Pxe__Status *status, const Pxe__PoolStatus *before)
{
	const Pxe__PoolStatus *best = NULL;
	bool passed = before == NULL;

	for (size_t i = 0; i < status->n_pools; i++) {
		const Pxe__PoolStatus *pool = status->pools[i];
		bool is_after = before == NULL || taken(pool) < taken(before) ||
				(passed && taken(pool) == taken(before));
		passed = passed || pool == before;
		if (pool != before && is_after && (best == NULL || taken(pool) > taken(best)))
			best = pool;
	}
	return best;
}

/* Taken, kept by the nodes for times when they are cut off, free. */
static unsigned draw_pool(const Pxe__PoolStatus *pool, const char *used, unsigned row, unsigned col,
	struct canvas *canvas)
{
	enum canvas_look look = taken(pool) >= 95   ? LOOK_BAD
				: taken(pool) >= 80 ? LOOK_WARN
						    : LOOK_STAGE + STAGE_LOADER;
	uint64_t size = pool->size == 0 ? 1 : pool->size;
	uint64_t held = pool->used + pool->reserve;

	col = canvas_put(canvas, row, col, NAME_COLS, LOOK_PLAIN, pool->name) + 1;
	for (uint64_t i = 0; i < METER_CELLS; i++, col++) {
		bool is_taken = i * size < pool->used * METER_CELLS || pool->size == 0;
		bool is_held = i * size < held * METER_CELLS;
		canvas_cell(canvas, row, col, is_taken ? look : LOOK_SOFT,
			is_taken  ? canvas->utf8 ? "█" : "#"
			: is_held ? canvas->utf8 ? "▒" : "="
				  : (canvas->utf8 ? "░" : "."));
	}
	return canvas_put(
		canvas, row, col + 1, canvas->cols, taken(pool) >= 80 ? look : LOOK_SOFT, used);
}

/* The fullest first, as many as there is room for. */
static unsigned draw_pools(
	const Pxe__Status *status, unsigned row, unsigned end, struct canvas *canvas)
{
	const Pxe__PoolStatus *pool = next_pool(status, NULL);
	unsigned col = LABEL_COLS;
	size_t left = status->n_pools;
	char used[64];

	if (pool == NULL)
		canvas_put(canvas, row, col, canvas->cols, LOOK_SOFT, "none: pxectl pool add");
	for (; pool != NULL; pool = next_pool(status, pool), left--) {
		bool is_last = row + 1 == end;
		unsigned width = canvas_width(pool->name),
			 more = is_last && left > 1 ? MORE_COLS : 0;
		snprintf(used, sizeof used, "%" PRIu64 " of %" PRIu64, pool->used, pool->size);
		width = (width > NAME_COLS ? NAME_COLS : width) + METER_CELLS + 2 +
			canvas_width(used);
		if (col > LABEL_COLS && col + width + more > canvas->cols) {
			if (is_last) {
				canvas_putf(
					canvas, row, col, MORE_COLS, LOOK_SOFT, "%zu more", left);
				break;
			}
			col = LABEL_COLS;
			row++;
		}
		col = draw_pool(pool, used, row, col, canvas) + 3;
	}
	return row + 1;
}

/* ---- images, machines */

static void draw_names(const struct known_names *names, unsigned row, unsigned col,
	enum canvas_look look, struct canvas *canvas)
{
	for (size_t i = 0; i < names->count && i < KNOWN_NAMES; i++) {
		unsigned width = canvas_width(names->name[i]);
		if (col + width + (i + 1 < names->count ? 7 : 2) > canvas->cols) {
			canvas_put(canvas, row, col, 5, look, i > 0 ? ", ..." : "...");
			return;
		}
		col = canvas_putf(canvas, row, col, canvas->cols, look, "%s%s", i > 0 ? ", " : "",
			names->name[i]);
	}
}

static void draw_images(const struct known *known, unsigned row, struct canvas *canvas)
{
	bool everywhere = known_images_are_everywhere(known->status);
	uint32_t versions = 0;

	for (size_t i = 0; i < known->status->n_nodes; i++)
		if (known->status->nodes[i]->images > versions)
			versions = known->status->nodes[i]->images;
	if (versions == 0)
		canvas_put(canvas, row, LABEL_COLS, canvas->cols, LOOK_SOFT,
			"none: pxectl image push");
	else if (!everywhere && known->lacking.count > 0)
		draw_names(&known->lacking, row, LABEL_COLS, LOOK_WARN, canvas);
	else
		canvas_put(canvas, row, LABEL_COLS, canvas->cols,
			everywhere ? LOOK_PLAIN : LOOK_WARN,
			everywhere ? "on all nodes" : "being copied to all nodes");
}

static unsigned draw_stores(const struct known *known, unsigned row, struct canvas *canvas)
{
	unsigned most = canvas->rows > 32 ? canvas->rows / 8 : 1, col;

	canvas_put(canvas, row, 2, LABEL_COLS - 3, LOOK_SOFT, "Pools");
	row = draw_pools(known->status, row, row + most, canvas);
	canvas_put(canvas, row, 2, LABEL_COLS - 3, LOOK_SOFT, "Images");
	draw_images(known, row++, canvas);
	if (known->unknown.count > 0) {
		canvas_put(canvas, row, 2, LABEL_COLS - 3, LOOK_SOFT, "Unknown");
		col = canvas_putf(canvas, row, LABEL_COLS, 40, LOOK_PLAIN,
			"%zu machine%s: ", known->unknown.count,
			known->unknown.count == 1 ? "" : "s");
		draw_names(&known->unknown, row++, col, LOOK_PLAIN, canvas);
	}
	return row;
}

/* ---- the head */

#define DRAW_LOST_BYTES 80

#define HEAD_TEXT_BYTES 2048
#define MOVED_MS        120000u /* so long it is told that another node answers */
#define STUCK_MS        900000u /* boots that went wrong since */

/* Who leads, who has which address: as much as there is room for. */
static void draw_facts(const Pxe__Status *status, unsigned row, struct canvas *canvas)
{
	const char *between = canvas->utf8 ? " · " : ", ";
	char text[SHOW_BYTES], ip[SHOW_BYTES];
	unsigned col = 2;

	if (status->leader[0] != '\0')
		col = canvas_putf(canvas, row, col, 70, LOOK_PLAIN, "leader %s", status->leader);
	else
		col = canvas_put(canvas, row, col, 70, LOOK_BAD, "no leader");
	col = canvas_putf(canvas, row, col, 30, LOOK_SOFT, "%sDHCP %s", between,
		status->dhcp[0] != '\0' ? status->dhcp : "off");
	col = canvas_putf(canvas, row, col, 40, LOOK_SOFT, "%s%" PRIu64 " lease%s", between,
		status->leases, status->leases == 1 ? "" : "s");
	for (size_t i = 0; i < status->n_service; i++) {
		const Pxe__ServiceAddress *address = status->service[i];
		char piece[2 * SHOW_BYTES];
		snprintf(piece, sizeof piece, "%s%s %s", between, show_ip(&address->ip, ip),
			finding_service_state(status, address, text, sizeof text));
		if (col + canvas_width(piece) > canvas->cols) {
			canvas_mark_cut(canvas, row);
			break;
		}
		col = canvas_put(canvas, row, col, canvas->cols,
			address->taken && address->problem[0] == '\0' ? LOOK_SOFT : LOOK_WARN,
			piece);
	}
}

/* Returns the number of rows that it has used. */
static unsigned draw_failover(const Pxe__Diagnostic *failover, unsigned row, struct canvas *canvas)
{
	char text[HEAD_TEXT_BYTES];

	snprintf(text, sizeof text, "FAILOVER %s", failover->text);
	return canvas_wrap(canvas, row, 2, canvas->cols - 2, canvas->rows < 20 ? 1 : 3,
		strcmp(failover->code, CODE_NAME(failover_full)) == 0 ? LOOK_SOFT : LOOK_WARN,
		text);
}

/* ---- what stands in the way */

/* Machines whose newest boot went wrong lately. */
static size_t stuck(const struct known *known, uint64_t now_ms, struct strbuf *names)
{
	size_t count = 0;
	char name[64];

	for (size_t i = 0; i < known->boot_count; i++) {
		const Pxe__Boot *boot = known->boot[i];
		bool newest = true;
		if ((boot->state != PXE__BOOT_STATE__BOOT_FAILED &&
			    boot->state != PXE__BOOT_STATE__BOOT_STALLED) ||
			boot->newest_ms + STUCK_MS < now_ms)
			continue;
		for (size_t j = 0; j < i && newest; j++)
			newest = known->boot[j]->mac.len != boot->mac.len ||
				 memcmp(known->boot[j]->mac.data, boot->mac.data, boot->mac.len) !=
					 0;
		if (newest && count++ < KNOWN_NAMES)
			strbuf_printf(names, "%s%s", count == 1 ? "" : ", ", draw_name(boot, name));
	}
	if (count > KNOWN_NAMES)
		strbuf_printf(names, ", ...");
	return count;
}

static unsigned note(
	struct canvas *canvas, unsigned row, unsigned end, enum canvas_look look, const char *text)
{
	unsigned most = end > row ? end - row : 0;

	if (most == 0)
		return row;
	canvas_put(canvas, row, 0, 1, look, "!");
	return row + canvas_wrap(canvas, row, 2, canvas->cols - 2, most > 2 ? 2 : most, look, text);
}

static unsigned draw_notes(const struct known *known, uint64_t now_ms, unsigned row, unsigned end,
	struct canvas *canvas)
{
	const Pxe__Status *status = known->status;
	char text[HEAD_TEXT_BYTES], names[HEAD_TEXT_BYTES / 2], when[16];
	struct strbuf list = strbuf_over(names, sizeof names);
	size_t count = stuck(known, now_ms, &list);

	if (known->moved_from[0] != '\0' && known->moved_ms + MOVED_MS > now_ms) {
		snprintf(text, sizeof text, "%s stopped responding at %s; now connected to %s.",
			known->moved_from, draw_clock(known->moved_ms, true, when), status->node);
		row = note(canvas, row, end, LOOK_GOOD, text);
	}
	for (size_t i = 0; i < status->n_warnings; i++) {
		if (row + 1 == end && (i + 1 < status->n_warnings || count > 0)) {
			snprintf(text, sizeof text, "%zu more: pxectl status",
				status->n_warnings - i + (count > 0));
			return note(canvas, row, end, LOOK_WARN, text);
		}
		row = note(canvas, row, end, LOOK_WARN, status->warnings[i]);
	}
	if (count > 0) {
		snprintf(text, sizeof text, "%zu machine%s did not boot in the last 15 minutes: %s",
			count, count == 1 ? "" : "s", names);
		row = note(canvas, row, end, LOOK_WARN, text);
	}
	return row;
}

/* "No node answers since 05:13:20. ..."; "" if one does. */
static char *draw_lost(const struct known *known, char ret_text[DRAW_LOST_BYTES])
{
	char when[16];

	ret_text[0] = '\0';
	if (known->lost_ms != 0)
		snprintf(ret_text, DRAW_LOST_BYTES,
			"No node has responded since %s. The data shown is from then.",
			draw_clock(known->lost_ms, true, when));
	return ret_text;
}

/* Is the cluster well, who leads, what stands in the way. */
static unsigned draw_head(const struct known *known, uint64_t now_ms, struct canvas *canvas)
{
	const Pxe__Status *status = known->status;
	char text[SUMMARY_BYTES], when[16], corner[128];
	enum canvas_look look = draw_lost(known, text)[0] != '\0'
					? LOOK_BAD
					: draw_look(summary_of_cluster(status, text));
	unsigned right, row;

	snprintf(corner, sizeof corner, "%.40s  %s", status->node, draw_clock(now_ms, true, when));
	right = canvas_width(corner) + 2;
	canvas_put(canvas, 0, 0, 1, look, look == LOOK_GOOD ? canvas->utf8 ? "●" : "*" : "!");
	canvas_put_right(canvas, 0, canvas->cols, right, LOOK_SOFT, corner);
	row = canvas_wrap(canvas, 0, 2, canvas->cols > right + 20 ? canvas->cols - right - 2 : 20,
		canvas->rows >= 30 ? 3 : 2, look == LOOK_GOOD ? LOOK_BOLD : look, text);
	draw_facts(status, row++, canvas);
	if (status->failover != NULL && known->lost_ms == 0)
		row += draw_failover(status->failover, row, canvas);
	return draw_notes(
		known, now_ms, row, row + (canvas->rows < 20 ? 1 : canvas->rows / 6), canvas);
}

/* ---- the screen */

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
