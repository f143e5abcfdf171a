#include "ctl/boot/rollout_show.h"

#include "ctl/boot/once_wait.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/each.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/once_status.h"
#include "proto/wording/event_text.h"
#include "proto/wording/once_summary.h"
#include "proto/wording/once_text.h"

#include <inttypes.h>
#include <string.h>

/* What has happened to a host. Those from ARMED on have no result yet. */
enum fate {
	SUCCEEDED,
	UNKNOWN,
	FAILED,
	WITHDRAWN,
	ARMED,
	STALLED,
	RUNNING,
	RESTARTING,
	DISARMED,
	WAITING,
	FATES
};

static const struct {
	const char *words, *outcome;
} fates[FATES] = {
	[SUCCEEDED] = {"succeeded", REPORT_DONE},
	[UNKNOWN] = {"unknown", REPORT_UNKNOWN},
	[FAILED] = {"failed", REPORT_FAILED},
	[WITHDRAWN] = {"withdrawn", REPORT_FAILED},
	[ARMED] = {"still armed", REPORT_RUNNING},
	[STALLED] = {"stalled", REPORT_RUNNING},
	[RUNNING] = {"still installing", REPORT_RUNNING},
	[RESTARTING] = {"still restarting", REPORT_RUNNING},
	[DISARMED] = {"disarmed", REPORT_NOT_STARTED},
	[WAITING] = {"not started", REPORT_NOT_STARTED},
};

static enum fate fate_of(const Pxe__RolloutHost *host)
{
	if (rollout_host_is_active(host->state) && once_status(host->boot) == ONCE_STATUS(STALLED))
		return STALLED;
	switch ((int)host->state) {
	case ROLLOUT_HOST(WAITING):
		return host->cause == ROLLOUT_CAUSE(STOPPED) ? DISARMED : WAITING;
	case ROLLOUT_HOST(ARMED): return ARMED;
	case ROLLOUT_HOST(RUNNING): return RUNNING;
	case ROLLOUT_HOST(RESTARTING): return RESTARTING;
	case ROLLOUT_HOST(DONE): return SUCCEEDED;
	case ROLLOUT_HOST(UNKNOWN): return UNKNOWN;
	case ROLLOUT_HOST(WITHDRAWN): return WITHDRAWN;
	default: return FAILED;
	}
}

static const char *fate_words(const Pxe__Rollout *rollout, enum fate fate)
{
	return fate == RUNNING && !rollout->erases ? "still running" : fates[fate].words;
}

const char *rollout_show_state(const Pxe__Rollout *rollout)
{
	switch ((int)rollout->state) {
	case ROLLOUT_STATE(RUNNING): return "running";
	case ROLLOUT_STATE(PAUSED): return "paused";
	case ROLLOUT_STATE(DONE): return "done";
	case ROLLOUT_STATE(FAILED): return "failed";
	case ROLLOUT_STATE(CANCELLED): return "cancelled";
	default: return "unknown";
	}
}

bool rollout_show_awaits_power(const Pxe__RolloutHost *host)
{
	return fate_of(host) == ARMED &&
	       (host->power == ROLLOUT_POWER(DUE) || host->power == ROLLOUT_POWER(ASSIGNED));
}

char *rollout_show_line(const Pxe__RolloutHost *host, char ret_line[ROLLOUT_LINE_BYTES])
{
	struct strbuf line = strbuf_over(ret_line, ROLLOUT_LINE_BYTES);
	const enum fate fate = fate_of(host);
	char boot[ONCE_WAIT_LINE_BYTES];

	if (fate == WAITING && host->cause == ROLLOUT_CAUSE(NONE)) {
		strbuf_add(&line, "not started");
	} else if (fate == WAITING) {
		strbuf_printf(&line, "not started again; it had failed: %s", host->text);
	} else if (rollout_show_awaits_power(host)) {
		strbuf_add(&line, "armed: its power command has no result yet");
	} else if (host->power == ROLLOUT_POWER(FAILED) && rollout_show_needs_start(host)) {
		strbuf_printf(&line, "armed, but %spower control failed: %s",
			fate == STALLED ? "stalled: " : "", host->power_text);
	} else if (fate == FAILED && host->cause != ROLLOUT_CAUSE(POWER)) {
		strbuf_printf(&line, "failed: %s", host->text);
	} else if (fate == FAILED || fate == WITHDRAWN || fate == DISARMED || host->boot == NULL) {
		strbuf_add(&line, host->text);
	} else {
		once_wait_describe(host->boot, boot);
		strbuf_printf(&line, "%s%s", boot,
			fate == RESTARTING           ? "; waiting for the installed system to start"
			: host->boot->system_ms != 0 ? "; the installed system has started"
						     : "");
	}
	if (fate == FAILED && host->is_final)
		strbuf_add(&line, "; taken out of the rollout");
	return event_text_clean(ret_line, ret_line, ROLLOUT_LINE_BYTES);
}

/* ---- tables */

static void add_disks(struct strbuf *disks, Pxe__Erasure *const *erasures, size_t count)
{
	char disk[ONCE_TEXT_DISK_BYTES];

	for (size_t i = 0; i < count; i++) {
		const char *text =
			erasures[i]->disk != NULL ? once_text_erased(erasures[i], disk) : "unknown";

		if (disks->text == NULL || strstr(disks->text, text) == NULL)
			strbuf_item(disks, ", ", "%s", text);
	}
}

/* Only a permit names the disk. Below feature level 5, a boot that was replaced took its permits along. */
static void add_erased(
	struct table *table, const Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	const Pxe__Once *boot = host->boot;
	struct strbuf disks = {0};

	add_disks(&disks, host->erasures, host->n_erasures);
	if (boot != NULL)
		add_disks(&disks, boot->erasures, boot->n_erasures);
	const bool asks_permit = boot != NULL && boot->last_try != NULL
					 ? boot->last_try->asks_permit == PXE__TOGGLE__TOGGLE_YES
					 : rollout->asks_permit;

	if (disks.text == NULL && rollout->erases && host->attempts > 0 &&
		fate_of(host) != DISARMED &&
		(boot != NULL ? boot->tries > 0 && !asks_permit
			      : host->cause != ROLLOUT_CAUSE(CANCELLED)))
		strbuf_add(&disks, "unknown");
	table_cell(table, disks.text);
	free(disks.text);
}

static struct table *make_table(const struct rollout_copy *copy, bool has_details)
{
	static const struct table_column brief[] = {
		{.title = "HOST"}, {.title = "TRIES", .right = true}, {.title = "RESULT"}};
	static const struct table_column detailed[] = {{.title = "HOST"}, {.title = "BATCH"},
		{.title = "TRIES", .right = true}, {.title = "ERASED"}, {.title = "RESULT"}};
	struct table *table = has_details ? table_new(detailed, ARRAY_COUNT(detailed))
					  : table_new(brief, ARRAY_COUNT(brief));
	char line[ROLLOUT_LINE_BYTES];

	for (uint32_t i = 0; i < copy->rollout->total; i++) {
		const Pxe__RolloutHost *host = copy->hosts[i];

		table_cell(table, host->host);
		if (has_details && host->batch == 0)
			table_cell(table, NULL);
		else if (has_details)
			table_cellf(table, "%" PRIu32 "%s", host->batch,
				host->canary ? " (canary)" : "");
		table_cellf(table, "%" PRIu32, host->boot != NULL ? host->boot->tries : 0);
		if (has_details)
			add_erased(table, copy->rollout, host);
		table_cell(table, rollout_show_line(host, line));
	}
	return table;
}

void rollout_show_results(const struct ctl *ctl, const struct rollout_copy *copy)
{
	if (copy->rollout->total < 2 || ctl->format == CTL_JSON)
		return;
	fputc('\n', ctl->out);
	show_table(ctl, make_table(copy, false));
	fflush(ctl->out);
}

static void show_options(const struct ctl *ctl, const Pxe__RolloutOptions *options)
{
	char text[SHOW_BYTES];
	struct strbuf words = strbuf_over(text, sizeof text);

	strbuf_printf(&words, "--%s %" PRIu32, options->parallel != 0 ? "parallel" : "batch",
		rollout_batch(options));
	if (options->canaries != 0)
		strbuf_printf(&words, " --canary %" PRIu32, options->canaries);
	if (options->max_failures != 0)
		strbuf_printf(&words, " --max-failures %" PRIu32, options->max_failures);
	if (options->tries != 0)
		strbuf_printf(&words, " --tries %" PRIu32, options->tries);
	if (options->within_s != 0)
		strbuf_printf(
			&words, " --within %s", TEXT_DURATION(UINT64_C(1000) * options->within_s));
	if (rollout_switches_power(options))
		strbuf_add(&words, options->power_cycle ? " --power-cycle" : " --wake");
	if (options->boot_mode[0] != '\0')
		strbuf_printf(&words, " --boot-mode %s", options->boot_mode);
	if (options->again)
		strbuf_add(&words, " --again");
	if (options->until_booted)
		strbuf_add(&words, " --until booted");
	if (options->time_limit_s != 0)
		strbuf_printf(&words, " --time-limit %s",
			TEXT_DURATION(UINT64_C(1000) * options->time_limit_s));
	show_pair(ctl, "options", text);
}

static void show_counts(const struct ctl *ctl, const struct rollout_copy *copy)
{
	size_t counts[FATES] = {0};
	char text[SHOW_BYTES];
	struct strbuf words = strbuf_over(text, sizeof text);

	for (uint32_t i = 0; i < copy->rollout->total; i++)
		counts[fate_of(copy->hosts[i])]++;
	for (enum fate fate = SUCCEEDED; fate < FATES; fate++)
		if (counts[fate] > 0)
			strbuf_item(&words, ", ", "%zu %s", counts[fate],
				fate_words(copy->rollout, fate));
	show_pair(ctl, "hosts", text);
}

void rollout_show(const struct ctl *ctl, const struct rollout_copy *copy)
{
	const Pxe__Rollout *rollout = copy->rollout;
	struct table *table = make_table(copy, true);
	char when[SHOW_BYTES], text[2 * SHOW_BYTES];

	show_count(ctl, "rollout", rollout->number);
	show_pair(ctl, "state", rollout_show_state(rollout));
	if (rollout->state != ROLLOUT_STATE(DONE))
		show_pair(ctl, "why", rollout->reason);
	show_counts(ctl, copy);
	show_pair(ctl, "profile", rollout->options->profile);
	show_pair(ctl, "image", rollout->image);
	show_pair(ctl, "disk image", rollout->disk_image);
	show_options(ctl, rollout->options);
	snprintf(text, sizeof text, "%s, by %.200s",
		show_when(rollout->started_ms, copy->now_ms, when), rollout->who);
	show_pair(ctl, "started", text);
	show_pair(ctl, "ended", show_when(rollout->ended_ms, copy->now_ms, when));
	fputc('\n', ctl->out);
	show_table(ctl, table);
	fflush(ctl->out);
}

/* ---- notes */

void rollout_show_unfinished(const struct ctl *ctl, const struct rollout_copy *copy)
{
	for (enum fate fate = WAITING; fate >= ARMED; fate--) {
		const char **names = NULL;
		size_t count = 0;

		for (uint32_t i = 0; i < copy->rollout->total; i++)
			if (fate_of(copy->hosts[i]) == fate)
				ARRAY_PUSH(names, count, copy->hosts[i]->host);
		each_print(ctl, fate_words(copy->rollout, fate), names, count);
		free(names);
	}
}

void rollout_show_change(const struct ctl *ctl, const Pxe__Rollout *rollout)
{
	ctl_warn(ctl, "profile_changed", CODE_ONLY(profile_changed),
		"profile %s or its image has changed, but rollout %" PRIu64 " keeps the old one.\n"
		"  To use the new one, run pxectl rollout cancel %" PRIu64
		", and then pxectl boot once for the hosts that have not succeeded",
		rollout->options->profile, rollout->number, rollout->number);
}

/* --wake leaves a running machine alone. */
bool rollout_show_needs_start(const Pxe__RolloutHost *host)
{
	const bool has_started = host->boot != NULL && host->boot->summary != NULL &&
				 !once_summary_is_unstarted(host->boot->summary->cause);

	return host->state == ROLLOUT_HOST(ARMED) && !has_started &&
	       (host->power == ROLLOUT_POWER(NONE) || host->power == ROLLOUT_POWER(FAILED) ||
		       (host->power == ROLLOUT_POWER(DONE) && host->power_result != NULL &&
			       !host->power_result->changed &&
			       host->power_result->state == PXE__POWER_STATE__POWER_STATE_ON));
}

void rollout_show_start(const struct ctl *ctl, char *const *names, size_t count)
{
	for (size_t at = 0; at < count;) {
		struct strbuf line = {0};

		while (at < count && line.bytes < ROLLOUT_LINE_BYTES / 2)
			strbuf_item(&line, " ", "%s", names[at++]);
		ctl_note(ctl, "start these machines now: %s", line.text);
		free(line.text);
	}
}

static void show_machines_to_start(const struct ctl *ctl, const struct rollout_copy *copy)
{
	char **names = NULL;
	size_t count = 0;

	for (uint32_t i = 0; i < copy->rollout->total; i++)
		if (rollout_show_needs_start(copy->hosts[i]))
			ARRAY_PUSH(names, count, copy->hosts[i]->host);
	rollout_show_start(ctl, names, count);
	free(names);
}

/* A whole rack tends to stop for one cause, so only the first host of each gets the advice. */
static void show_next_steps(const struct ctl *ctl, const struct rollout_copy *copy)
{
	bool is_shown[UINT8_MAX + 1] = {false};

	for (uint32_t i = 0; i < copy->rollout->total; i++) {
		const Pxe__RolloutHost *host = copy->hosts[i];
		const Pxe__OnceSummary *summary = host->boot != NULL ? host->boot->summary : NULL;

		if (summary != NULL && !is_shown[(uint8_t)summary->cause])
			is_shown[(uint8_t)summary->cause] =
				once_wait_note_advice(ctl, host->host, host->boot);
	}
}

void rollout_show_advice(const struct ctl *ctl, const struct rollout_copy *copy)
{
	const Pxe__Rollout *rollout = copy->rollout;
	const bool may_retry = rollout->retryable > 0 && rollout->state != ROLLOUT_STATE(CANCELLED);
	const uint64_t number = rollout->number;

	show_next_steps(ctl, copy);
	if (rollout->state == ROLLOUT_STATE(RUNNING))
		show_machines_to_start(ctl, copy);
	if (rollout->state == ROLLOUT_STATE(PAUSED) && rollout->stop != ROLLOUT_STOP(IMAGE))
		ctl_note(ctl, "To continue: pxectl rollout resume %" PRIu64 " --wait", number);
	else if (rollout->state == ROLLOUT_STATE(RUNNING) || rollout->active > 0)
		ctl_note(ctl, "To follow it: pxectl rollout show %" PRIu64 " --wait", number);
	if (may_retry)
		ctl_note(ctl,
			"To repeat the failed hosts%s: pxectl rollout resume %" PRIu64
			" --retry-failed --wait",
			rollout->waiting > 0 ? " as well" : "", number);
	if (rollout->state == ROLLOUT_STATE(PAUSED))
		ctl_note(ctl, "To end it: pxectl rollout cancel %" PRIu64, number);
	if (copy->profile_changed && (may_retry || rollout_is_open(rollout)))
		rollout_show_change(ctl, rollout);
}

/* ---- the report */

void rollout_show_record(const struct ctl *ctl, const Pxe__Rollout *rollout)
{
	ctl_record(ctl, json_pack("{s:o}", "rollout", report_part_message(&rollout->base)));
}

void rollout_show_record_host(const struct ctl *ctl, const Pxe__RolloutHost *host)
{
	const ProtobufCEnumValue *state = protobuf_c_enum_descriptor_get_value(
		&pxe__rollout_host_state__descriptor, (int)host->state);
	char line[ROLLOUT_LINE_BYTES];

	if (ctl_is_recording(ctl))
		ctl_record_result(ctl, host->host, fates[fate_of(host)].outcome,
			json_pack("{s:o, s:s*}", "text",
				msg_json_text(rollout_show_line(host, line)), "state",
				state != NULL ? state->name : NULL));
}
