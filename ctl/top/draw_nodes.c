#include "ctl/top/draw_impl.h"

#include "ctl/cli/show.h"
#include "proto/finding/node_state.h"
#include "proto/wording/server_names.h"

#include <inttypes.h>
#include <string.h>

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

unsigned draw_nodes(const struct known *known, unsigned row, struct canvas *canvas)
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

unsigned draw_stores(const struct known *known, unsigned row, struct canvas *canvas)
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
