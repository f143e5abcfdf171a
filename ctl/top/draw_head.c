#include "ctl/top/draw_impl.h"

#include "ctl/cli/show.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/failover.h"

#include <inttypes.h>
#include <string.h>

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

char *draw_lost(const struct known *known, char ret_text[DRAW_LOST_BYTES])
{
	char when[16];

	ret_text[0] = '\0';
	if (known->lost_ms != 0)
		snprintf(ret_text, DRAW_LOST_BYTES,
			"No node has responded since %s. The data shown is from then.",
			draw_clock(known->lost_ms, true, when));
	return ret_text;
}

unsigned draw_head(const struct known *known, uint64_t now_ms, struct canvas *canvas)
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
