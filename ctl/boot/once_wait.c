#include "ctl/boot/once_wait.h"

#include "ctl/boot/wait_loop.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/cli/table.h"
#include "ctl/client/client.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/once.h"
#include "proto/wording/event_text.h"
#include "proto/wording/once_summary.h"
#include "proto/wording/once_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define WAIT_PAUSE_MS   1000
#define WAIT_REQUEST_MS 5000

struct watched {
	const char *host;
	uint64_t armed_ms; /* identifies the boot; 0: not read yet */
	uint32_t tries;
	size_t erasures; /* that were printed */
	bool is_over, is_good, is_unknown, is_listed;
	char line[ONCE_WAIT_LINE_BYTES]; /* the latest state or result */
};

struct once_wait {
	struct ctl *ctl;
	const char *profile;
	struct watched *hosts;    /* in the order of the names */
	struct watched **by_name; /* sorted */
	size_t count, over, good, unknown;
};

static int compare_hosts(const void *a, const void *b)
{
	return strcmp((*(struct watched *const *)a)->host, (*(struct watched *const *)b)->host);
}

/* Only a rollout waits for the installed system. */
static bool has_succeeded(const Pxe__Once *once)
{
	return once_phase(once) == ONCE_PHASE(SUCCEEDED) && !once_first_boot_failed(once);
}

void once_wait_describe(const Pxe__Once *once, char ret_line[ONCE_WAIT_LINE_BYTES])
{
	struct strbuf line = strbuf_over(ret_line, ONCE_WAIT_LINE_BYTES);
	struct once_summary room;
	const Pxe__OnceSummary *summary = once_summary_of(once, &room);
	const bool is_installed = has_succeeded(once) && once_is_installation(once);
	const bool is_given_up =
		summary->status == ONCE_STATUS(FAILED) && (is_installed || once_is_withdrawn(once));
	char took[SHOW_BYTES];

	strbuf_add(&line, is_given_up || is_installed ? once_text_word(once) : summary->word);
	if (once_is_under_way(once))
		strbuf_printf(&line, ", try %" PRIu32 " of %" PRIu32, once->tries, once->tries_max);
	else if (is_installed && once->claimed_ms == 0)
		strbuf_add(&line, " by the installer that was already running");
	else if (is_installed)
		strbuf_printf(&line, " after %s",
			show_duration_s(MAX(1, (once->ended_ms - once->claimed_ms) / 1000), took));
	if (!is_installed && summary->reason[0] != '\0')
		strbuf_printf(&line, ": %s", summary->reason);
	if (is_given_up)
		strbuf_add(&line, "; its rollout counts it as failed");
	if (is_given_up && is_installed)
		strbuf_printf(&line, " (%s)", summary->reason);
	if (summary->waits_in_rollout != 0)
		strbuf_printf(
			&line, "; the host waits in rollout %" PRIu64, summary->waits_in_rollout);
	event_text_clean(ret_line, ret_line, ONCE_WAIT_LINE_BYTES);
}

bool once_wait_note_advice(const struct ctl *ctl, const char *host, const Pxe__Once *once)
{
	const Pxe__OnceSummary *summary = once != NULL ? once->summary : NULL;

	/* Each command ends with its own advice for a failure without a particular cause. */
	if (summary == NULL || summary->cause == PXE__BOOT_CAUSE__BOOT_CAUSE_ONCE_FAILED ||
		(summary->status != ONCE_STATUS(STALLED) && summary->status != ONCE_STATUS(FAILED)))
		return false;
	ctl_next(ctl, "%s: next step: %s", host, summary->advice);
	return true;
}

static void record(const struct once_wait *wait, const struct watched *watched)
{
	const char *result = watched->is_good      ? REPORT_DONE
			     : watched->is_unknown ? REPORT_UNKNOWN
						   : REPORT_FAILED;

	ctl_record_result(wait->ctl, watched->host, watched->is_over ? result : REPORT_RUNNING,
		json_pack("{s:o}", "text", msg_json_text(watched->line)));
}

/* The boot is gone without a result of its own. */
static void abandon(struct once_wait *wait, struct watched *watched, const char *why)
{
	(void)ctl_fail(wait->ctl, CTL_NO, "the one-time boot of %s %s", watched->host, why);
	snprintf(watched->line, sizeof watched->line, "%s", why);
	watched->is_over = true;
	wait->over++;
	record(wait, watched);
}

static void finish(struct once_wait *wait, struct watched *watched, const Pxe__Once *once)
{
	if (wait->ctl->format == CTL_JSON)
		(void)ctl_print_json(wait->ctl, &once->base);
	else
		fprintf(wait->ctl->out, "%s: %s\n", watched->host, watched->line);
	fflush(wait->ctl->out);
	(void)once_wait_note_advice(wait->ctl, watched->host, once);
	watched->is_over = true;
	watched->is_good = has_succeeded(once);
	watched->is_unknown = once_lacks_result(once);
	wait->over++;
	wait->good += watched->is_good;
	wait->unknown += watched->is_unknown;
	record(wait, watched);
}

/* While other hosts are still awaited, a report may follow an unknown result, and a failure a success. */
static void revise(struct once_wait *wait, struct watched *watched, const Pxe__Once *once)
{
	if (once->armed_ms != watched->armed_ms ||
		(has_succeeded(once) ? watched->is_good : once_status(once) != ONCE_STATUS(FAILED)))
		return;
	wait->over--;
	wait->good -= watched->is_good;
	wait->unknown -= watched->is_unknown;
	once_wait_describe(once, watched->line);
	finish(wait, watched, once);
}

void once_wait_note_erasures(
	const struct ctl *ctl, const char *host, const Pxe__Once *once, size_t first)
{
	char disk[ONCE_TEXT_DISK_BYTES], when[SHOW_BYTES];

	for (size_t i = first; i < once->n_erasures; i++)
		ctl_note(ctl, "%s: began to erase %s at %s", host,
			once_text_erased(once->erasures[i], disk),
			show_time_of_day(once->erasures[i]->permitted_ms, when));
}

static void follow(struct once_wait *wait, struct watched *watched, const Pxe__Once *once)
{
	char line[ONCE_WAIT_LINE_BYTES];
	bool is_news;

	/* A boot can also be replaced before it is first read, while machines are powered on. */
	if (watched->armed_ms != 0
			? watched->armed_ms != once->armed_ms
			: wait->profile != NULL && strcmp(once->profile, wait->profile) != 0) {
		abandon(wait, watched, "was replaced by another one");
		return;
	}
	once_wait_note_erasures(wait->ctl, watched->host, once, watched->erasures);
	watched->erasures = once->n_erasures;
	if (once_phase(once) == ONCE_PHASE(CANCELLED) &&
		once_stop_cause(once) == ONCE_STOP(CANCEL)) {
		abandon(wait, watched, "was cancelled");
		return;
	}
	watched->armed_ms = once->armed_ms;
	watched->tries = once->tries;
	once_wait_describe(once, line);
	is_news = strcmp(line, watched->line) != 0;
	memcpy(watched->line, line, sizeof line);
	if (!once_is_open(once)) {
		finish(wait, watched, once);
	} else if (is_news) {
		ctl_note(wait->ctl, "%s: %s", watched->host, line);
		(void)once_wait_note_advice(wait->ctl, watched->host, once);
		record(wait, watched);
	}
}

static void follow_all(struct once_wait *wait, Pxe__Once *const *boots, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct watched *key = &(struct watched){.host = boots[i]->host};
		struct watched **found = bsearch(
			&key, wait->by_name, wait->count, sizeof(struct watched *), compare_hosts);
		struct watched *watched = found != NULL ? *found : NULL;
		if (watched != NULL && !watched->is_over) {
			watched->is_listed = true;
			follow(wait, watched, boots[i]);
		} else if (watched != NULL && (watched->is_good || watched->is_unknown)) {
			revise(wait, watched, boots[i]);
		}
	}
	for (size_t i = 0; i < wait->count; i++) {
		if (!wait->hosts[i].is_over && !wait->hosts[i].is_listed)
			abandon(wait, &wait->hosts[i],
				"was cancelled, or the host was renamed or removed");
		wait->hosts[i].is_listed = false;
	}
}

static int poll_cluster(void *ctx)
{
	struct once_wait *wait = ctx;
	const Pxe__ObjectList *list;
	size_t mark = client_mark(wait->ctl);
	int result = client_try_objects(wait->ctl, PXE__OBJECT_KIND__OBJECT_ONCE,
		wait->count == 1 ? wait->hosts[0].host : "", &list);

	if (result != CTL_OK && result != CTL_NOT_FOUND)
		return result;
	follow_all(wait, list != NULL ? list->once : NULL, list != NULL ? list->n_once : 0);
	client_release(wait->ctl, mark);
	return CTL_OK;
}

int once_wait_fail_unknown(const struct ctl *ctl, size_t unknown, size_t total)
{
	return ctl_fail_as(ctl, CTL_NO_RESULT, CODE(once_unknown),
		"the result of %zu of %zu one-time boots is unknown, because their installers have "
		"not reported one",
		unknown, total);
}

static int verdict(const struct once_wait *wait)
{
	for (size_t i = 0; i < wait->count; i++) {
		if (!wait->hosts[i].is_over) {
			return ctl_fail_as(wait->ctl, CTL_NO,
				CODE(once_unfinished, wait->hosts[i].host),
				"%s, but %zu of %zu one-time boots have not "
				"ended; they stay in effect",
				ctl_is_ending() ? "interrupted" : "--timeout has expired",
				wait->count - wait->over, wait->count);
		}
	}
	if (wait->good == wait->count)
		return CTL_OK;
	if (wait->good + wait->unknown == wait->count)
		return once_wait_fail_unknown(wait->ctl, wait->unknown, wait->count);
	return ctl_fail_as(wait->ctl, CTL_NO,
		CODE(once_failed, wait->count == 1 ? wait->hosts[0].host : "HOST"),
		"%zu of %zu one-time boots did not succeed", wait->count - wait->good, wait->count);
}

static void start(struct once_wait *wait, const struct select_names *names)
{
	wait->count = names->count;
	wait->hosts = mem_calloc(names->count, sizeof *wait->hosts);
	wait->by_name = mem_calloc(names->count, sizeof(struct watched *));
	for (size_t i = 0; i < names->count; i++) {
		wait->hosts[i] = (struct watched){.host = names->name[i], .line = "armed"};
		wait->by_name[i] = &wait->hosts[i];
		record(wait, &wait->hosts[i]);
	}
	qsort(wait->by_name, wait->count, sizeof(struct watched *), compare_hosts);
}

static bool is_over(void *ctx)
{
	const struct once_wait *wait = ctx;

	return wait->over == wait->count;
}

/* Fails only if the cluster refuses the query. */
static int follow_until_over(struct once_wait *wait)
{
	struct ctl *ctl = wait->ctl;
	const struct wait_loop loop = {.poll = poll_cluster,
		.is_over = is_over,
		.ctx = wait,
		.pause_ms = WAIT_PAUSE_MS,
		.limit_ms = ctl->timeout_ms};

	fflush(ctl->out);
	ctl->timeout_ms = WAIT_REQUEST_MS;
	const int result = wait_loop_run(ctl, &loop);

	ctl->timeout_ms = loop.limit_ms;
	return client_report(ctl, result);
}

static void print_results(const struct once_wait *wait)
{
	static const struct table_column columns[] = {
		{.title = "HOST"}, {.title = "TRIES", .right = true}, {.title = "RESULT"}};
	struct table *table;

	if (wait->count < 2 || wait->ctl->format == CTL_JSON)
		return;
	table = table_new(columns, ARRAY_COUNT(columns));
	for (size_t i = 0; i < wait->count; i++) {
		table_cell(table, wait->hosts[i].host);
		table_cellf(table, "%" PRIu32, wait->hosts[i].tries);
		table_cell(table, wait->hosts[i].line);
	}
	fputc('\n', wait->ctl->out);
	show_table(wait->ctl, table);
	fflush(wait->ctl->out);
}

int once_wait(struct ctl *ctl, const struct select_names *names, const char *profile)
{
	struct once_wait wait = {.ctl = ctl, .profile = profile};
	sigset_t before;
	int result;

	ctl_hold_signals(&before);
	start(&wait, names);
	result = follow_until_over(&wait);
	print_results(&wait);
	if (result == CTL_OK)
		result = verdict(&wait);
	free(wait.by_name);
	free(wait.hosts);
	ctl_release_signals(ctl, &before);
	return result;
}
