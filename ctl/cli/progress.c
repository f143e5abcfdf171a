#include "ctl/cli/progress.h"

#include "ctl/cli/ctl_report.h"
#include "proto/base/clock.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#define PROGRESS_BAR      20u
#define PROGRESS_DRAW_MS  100u
#define PROGRESS_QUIET_MS 1000u /* what is done at once needs no lines in a log */

/* "1.2 MiB", or "1200" of things. */
static char *amount(const struct progress *progress, uint64_t count, char ret_text[TEXT_SIZE_BYTES])
{
	if (!progress->is_count)
		return text_size_format(count, ret_text);
	snprintf(ret_text, TEXT_SIZE_BYTES, "%llu", (unsigned long long)count);
	return ret_text;
}

char *progress_line(
	const struct progress *progress, uint64_t elapsed_ms, char *ret_text, size_t text_bytes)
{
	char size[TEXT_SIZE_BYTES];
	struct strbuf line = strbuf_over(ret_text, text_bytes);
	uint64_t per_s = elapsed_ms == 0 ? 0 : progress->done * 1000 / elapsed_ms;
	unsigned filled = progress->total == 0
				  ? PROGRESS_BAR
				  : (unsigned)(progress->done * PROGRESS_BAR / progress->total);

	strbuf_printf(
		&line, "%-8s %8s  ", progress->phase, amount(progress, progress->total, size));
	for (unsigned i = 0; i < PROGRESS_BAR; i++)
		strbuf_add(&line, i < filled ? "█" : "░");
	if (progress->done >= progress->total) {
		strbuf_printf(&line, " %llu.%llu s", (unsigned long long)(elapsed_ms / 1000),
			(unsigned long long)(elapsed_ms % 1000 / 100));
	} else if (per_s > 0) {
		uint64_t left_ms = (progress->total - progress->done) * 1000 / per_s;
		strbuf_printf(&line, " %s/s, %s left", amount(progress, per_s, size),
			TEXT_DURATION_SHORT(left_ms < 1000 ? 1000 : left_ms));
	}
	return ret_text;
}

/* At most once for each percent, so that the report stays small. */
static void record(struct progress *progress, bool last)
{
	const unsigned percent =
		progress->total == 0 ? 0 : (unsigned)(progress->done * 100 / progress->total);

	if (!last && percent == progress->recorded_percent)
		return;
	progress->recorded_percent = percent;
	ctl_record(progress->ctl,
		json_pack("{s:{s:s, s:I, s:I, s:s}}", "progress", "phase", progress->phase, "done",
			(json_int_t)progress->done, "total", (json_int_t)progress->total, "unit",
			progress->is_count ? "items" : "bytes"));
}

static void draw(struct progress *progress, bool last)
{
	char line[256];
	uint64_t now = clock_now_ms();
	unsigned tenth =
		progress->total == 0 ? 10 : (unsigned)(progress->done * 10 / progress->total);

	record(progress, last);
	if (progress->ctl->quiet)
		return;
	progress_line(progress, now - progress->start_ms, line, sizeof line);
	if (progress->tty && (last || now - progress->drawn_ms >= PROGRESS_DRAW_MS)) {
		fprintf(progress->ctl->err, "\r%s   %s", line, last ? "\n" : "");
		fflush(progress->ctl->err);
		progress->drawn_ms = now;
	} else if (!progress->tty && tenth > progress->told_tenth &&
		   (tenth == 10 || now - progress->start_ms >= PROGRESS_QUIET_MS)) {
		fprintf(progress->ctl->err, "%s %u %%\n", progress->phase, tenth * 10);
		progress->told_tenth = tenth;
	}
}

void progress_start(
	struct progress *progress, const struct ctl *ctl, const char *phase, uint64_t total)
{
	memset(progress, 0, sizeof *progress);
	progress->ctl = ctl;
	progress->phase = phase;
	progress->total = total;
	progress->start_ms = clock_now_ms();
	progress->recorded_percent = UINT_MAX;
	progress->tty = isatty(fileno(ctl->err));
}

void progress_add(struct progress *progress, uint64_t bytes)
{
	progress->done += bytes;
	draw(progress, false);
}

void progress_end(struct progress *progress)
{
	draw(progress, true);
}
