#include "ctl/boot/once_wait.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/msg/event_text.h"
#include "proto/msg/once_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_PAUSE_MS   1000
#define WAIT_REQUEST_MS 5000
#define WAIT_LINE_BYTES 400

struct watched {
	const char *host;
	uint64_t armed_ms; /* identifies the boot; 0: not read yet */
	bool is_over, is_good, is_listed;
	char line[WAIT_LINE_BYTES]; /* the newest one that was printed */
};

struct wait {
	struct ctl *ctl;
	struct watched *hosts; /* sorted by name */
	size_t count, over, good;
	bool is_cut_off; /* the last request failed */
};

static int compare_hosts(const void *a, const void *b)
{
	return strcmp(((const struct watched *)a)->host, ((const struct watched *)b)->host);
}

static void describe(const Pxe__Once *once, char ret_line[WAIT_LINE_BYTES])
{
	const char *state = once_text_state(once->state, once->installation);
	char took[SHOW_BYTES];

	if (once->state == PXE__ONCE_STATE__ONCE_ARMED) {
		snprintf(ret_line, WAIT_LINE_BYTES, "armed: waiting for the machine to boot");
	} else if (once->state == PXE__ONCE_STATE__ONCE_CLAIMED) {
		snprintf(ret_line, WAIT_LINE_BYTES, "%s, try %" PRIu32 " of %" PRIu32 "%s%.255s",
			state, once->tries, once->tries_max, once->progress[0] != '\0' ? ": " : "",
			once->progress);
	} else if (once->state == PXE__ONCE_STATE__ONCE_DONE && once->installation) {
		snprintf(ret_line, WAIT_LINE_BYTES, "%s after %.40s", state,
			show_duration_s((once->ended_ms - once->claimed_ms) / 1000, took));
	} else {
		snprintf(ret_line, WAIT_LINE_BYTES, "%s: %.255s", state, once->text);
	}
	event_text_clean(ret_line, ret_line, WAIT_LINE_BYTES);
}

/* The boot is gone without a result of its own. */
static void abandon(struct wait *wait, struct watched *watched, const char *why)
{
	(void)ctl_fail(wait->ctl, CTL_NO, "the one-time boot of %s %s", watched->host, why);
	watched->is_over = true;
	wait->over++;
}

static void finish(struct wait *wait, struct watched *watched, const Pxe__Once *once)
{
	if (wait->ctl->format == CTL_JSON)
		(void)ctl_print_json(wait->ctl, &once->base);
	else
		fprintf(wait->ctl->out, "%s: %s\n", watched->host, watched->line);
	fflush(wait->ctl->out);
	watched->is_over = true;
	watched->is_good = once->state == PXE__ONCE_STATE__ONCE_DONE;
	wait->over++;
	wait->good += watched->is_good;
}

/* An installer may report a failure after its success, while other hosts are still awaited. */
static void revise(struct wait *wait, struct watched *watched, const Pxe__Once *once)
{
	if (once->armed_ms != watched->armed_ms || once->state != PXE__ONCE_STATE__ONCE_FAILED)
		return;
	wait->over--;
	wait->good--;
	describe(once, watched->line);
	finish(wait, watched, once);
}

static void follow(struct wait *wait, struct watched *watched, const Pxe__Once *once)
{
	bool is_done = once->state == PXE__ONCE_STATE__ONCE_DONE;
	char line[WAIT_LINE_BYTES];
	bool is_news;

	if (watched->armed_ms != 0 && watched->armed_ms != once->armed_ms) {
		abandon(wait, watched, "was replaced by another one");
		return;
	}
	if (is_done && strcmp(once->text, ONCE_TEXT_CANCELLED) == 0) {
		abandon(wait, watched, "was cancelled");
		return;
	}
	watched->armed_ms = once->armed_ms;
	describe(once, line);
	is_news = strcmp(line, watched->line) != 0;
	memcpy(watched->line, line, sizeof line);
	if (is_done || once->state == PXE__ONCE_STATE__ONCE_FAILED)
		finish(wait, watched, once);
	else if (is_news)
		ctl_note(wait->ctl, "%s: %s", watched->host, line);
}

static void follow_all(struct wait *wait, Pxe__Once *const *boots, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct watched key = {.host = boots[i]->host};
		struct watched *watched =
			bsearch(&key, wait->hosts, wait->count, sizeof key, compare_hosts);
		if (watched != NULL && !watched->is_over) {
			watched->is_listed = true;
			follow(wait, watched, boots[i]);
		} else if (watched != NULL && watched->is_good) {
			revise(wait, watched, boots[i]);
		}
	}
	for (size_t i = 0; i < wait->count; i++) {
		if (!wait->hosts[i].is_over && !wait->hosts[i].is_listed)
			abandon(wait, &wait->hosts[i], "was cancelled, or the host was renamed");
		wait->hosts[i].is_listed = false;
	}
}

/* Returns an exit code only for errors that waiting does not cure. */
static int poll_cluster(struct wait *wait)
{
	const Pxe__ObjectList *list;
	size_t mark = client_mark(wait->ctl);
	int result = client_try_objects(wait->ctl, PXE__OBJECT_KIND__OBJECT_ONCE,
		wait->count == 1 ? wait->hosts[0].host : "", &list);

	if (result == CTL_NOT_ALLOWED || result == CTL_USAGE)
		return client_report(wait->ctl, result);
	if (result != CTL_OK && result != CTL_NOT_FOUND) {
		if (!wait->is_cut_off)
			ctl_note(wait->ctl, "still waiting, but the cluster does not answer: %s",
				client_error(wait->ctl));
		wait->is_cut_off = true;
		return CTL_OK;
	}
	wait->is_cut_off = false;
	follow_all(wait, list != NULL ? list->once : NULL, list != NULL ? list->n_once : 0);
	client_release(wait->ctl, mark);
	return CTL_OK;
}

static int conclude(const struct wait *wait)
{
	for (size_t i = 0; i < wait->count; i++) {
		if (!wait->hosts[i].is_over) {
			return ctl_fail(wait->ctl, CTL_NO,
				"--timeout has expired, but %zu of %zu one-time boots have not "
				"ended; they stay in effect. To keep waiting: pxectl boot show "
				"%s --wait",
				wait->count - wait->over, wait->count, wait->hosts[i].host);
		}
	}
	if (wait->good == wait->count)
		return CTL_OK;
	return ctl_fail(wait->ctl, CTL_NO,
		"%zu of %zu one-time boots did not succeed. For details: pxectl boot log %s",
		wait->count - wait->good, wait->count,
		wait->count == 1 ? wait->hosts[0].host : "HOST");
}

int once_wait(struct ctl *ctl, const struct select_names *names)
{
	struct wait wait = {.ctl = ctl, .count = names->count};
	const unsigned limit_ms = ctl->timeout_ms;
	const uint64_t start_ms = clock_now_ms();
	int result;

	wait.hosts = mem_calloc(names->count, sizeof *wait.hosts);
	for (size_t i = 0; i < names->count; i++)
		wait.hosts[i].host = names->name[i];
	qsort(wait.hosts, wait.count, sizeof *wait.hosts, compare_hosts);
	fflush(ctl->out);
	/* A node that lags behind could show the result of an earlier boot. */
	ctl->reads_newest = true;
	ctl->timeout_ms = WAIT_REQUEST_MS;
	while ((result = poll_cluster(&wait)) == CTL_OK && wait.over < wait.count &&
		(limit_ms == 0 || clock_now_ms() - start_ms < limit_ms))
		clock_sleep_ms(WAIT_PAUSE_MS);
	ctl->timeout_ms = limit_ms;
	if (result == CTL_OK)
		result = conclude(&wait);
	free(wait.hosts);
	return result;
}
