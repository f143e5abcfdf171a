#include "ctl/boot/rollout_wait.h"

#include "ctl/boot/once_wait.h"
#include "ctl/boot/rollout_show.h"
#include "ctl/boot/wait_loop.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/msg/once_phase.h"
#include "proto/wording/event_text.h"

#include <inttypes.h>
#include <string.h>

#define POLL_MS 500

struct waiter {
	struct ctl *ctl;
	enum rollout_wait_role role;
	struct rollout_copy copy;
	uint32_t noted_batches;
	struct select_names
		to_start; /* the machines that this poll has found waiting for a restart */
	bool keeps;       /* the rollout depends on this command */
	bool was_read;    /* the copy is complete */
	bool is_cut_off;  /* the last poll failed */
	char *stop_error; /* why the request to pause the rollout failed; NULL: it did not */
};

/* ---- progress */

static bool is_boot_once(const struct waiter *waiter)
{
	return waiter->role == ROLLOUT_WAIT_KEEP || waiter->role == ROLLOUT_WAIT_DETACH;
}

static void note_batch(struct waiter *waiter, const Pxe__RolloutHost *first)
{
	const struct rollout_copy *copy = &waiter->copy;
	struct select_names batch = {0}; /* the names are borrowed */
	char text[SELECT_TEXT_BYTES];

	for (uint32_t i = 0; i < copy->rollout->total; i++)
		if (copy->hosts[i] != NULL && copy->hosts[i]->batch == first->batch)
			ARRAY_PUSH(batch.name, batch.count, copy->hosts[i]->host);
	ctl_note(waiter->ctl, "starting %s: %s",
		first->canary                           ? "canaries"
		: copy->rollout->options->parallel != 0 ? "next"
							: "batch",
		select_names_text(&batch, text));
	waiter->noted_batches = first->batch;
	free(batch.name);
}

/* The same members as for a power command without a rollout. */
static void print_power_json(const struct ctl *ctl, const Pxe__RolloutHost *host, char *text)
{
	Pxe__PowerReport report = PXE__POWER_REPORT__INIT, *reports[] = {&report};
	Pxe__PowerReports all = PXE__POWER_REPORTS__INIT;

	report.host = host->host;
	if (host->power != ROLLOUT_POWER(DONE)) {
		report.error = text;
	} else {
		static const Pxe__PowerResult not_sent = PXE__POWER_RESULT__INIT;
		const Pxe__PowerResult *result =
			host->power_result != NULL ? host->power_result : &not_sent;

		report.text = text;
		report.at_ms = host->power_ms;
		report.changed = result->changed;
		report.state = (Pxe__PowerState)result->state;
	}
	all.machines = reports;
	all.n_machines = 1;
	(void)ctl_print_json(ctl, &all.base);
}

static void print_power(const struct waiter *waiter, const Pxe__RolloutHost *host)
{
	const struct ctl *ctl = waiter->ctl;
	const bool is_done = host->power == ROLLOUT_POWER(DONE);
	char text[ROLLOUT_LINE_BYTES];

	event_text_clean(host->power_text, text, sizeof text);
	if (host->power == ROLLOUT_POWER(UNKNOWN))
		ctl_note(ctl,
			"%s: the result of its power command is unknown, so it stays armed: %s",
			host->host, text);
	if (!is_boot_once(waiter))
		return;
	if (ctl->format == CTL_JSON)
		print_power_json(ctl, host, text);
	else if (is_done)
		fprintf(ctl->out, "%s  %s\n", host->host, text);
}

/* A boot that ended well is still a failure if the installed system did not start. */
static void print_boot(const struct ctl *ctl, const Pxe__RolloutHost *host)
{
	Pxe__Once boot = *host->boot;

	if (host->state == ROLLOUT_HOST(FAILED) && once_phase(&boot) < ONCE_PHASE(FAILED)) {
		boot.phase = ONCE_PHASE(FAILED);
		boot.text = host->text;
	}
	boot = once_published(&boot);
	(void)ctl_print_json(ctl, &boot.base);
}

static void print_change(
	const struct waiter *waiter, const Pxe__RolloutHost *host, const char *line)
{
	const struct ctl *ctl = waiter->ctl;
	const bool has_result = host->state == ROLLOUT_HOST(DONE) ||
				host->state == ROLLOUT_HOST(FAILED) ||
				host->state == ROLLOUT_HOST(UNKNOWN);

	if (!has_result || !is_boot_once(waiter))
		ctl_note(ctl, "%s: %s", host->host, line);
	else if (ctl->format != CTL_JSON)
		fprintf(ctl->out, "%s: %s\n", host->host, line);
	else if (host->boot != NULL)
		print_boot(ctl, host);
	if (rollout_host_is_active(host->state))
		(void)once_wait_note_advice(ctl, host->host, host->boot);
}

static void on_host(void *ctx, const Pxe__RolloutHost *old, const Pxe__RolloutHost *host)
{
	struct waiter *waiter = ctx;
	const bool is_same_attempt = old != NULL && old->attempts == host->attempts;
	char line[ROLLOUT_LINE_BYTES], before[ROLLOUT_LINE_BYTES];

	rollout_show_line(host, line);
	const bool is_news = !is_same_attempt || strcmp(line, rollout_show_line(old, before)) != 0;
	const bool is_renamed = old != NULL && strcmp(old->host, host->host) != 0;
	if (is_renamed)
		ctl_record_result(waiter->ctl, old->host, REPORT_SKIPPED,
			json_pack("{s:o}", "text", json_sprintf("was renamed to %s", host->host)));
	if (is_news || is_renamed)
		rollout_show_record_host(waiter->ctl, host);
	/* What was over before this command began is only in its table. */
	if (old == NULL && !rollout_host_is_active(host->state) &&
		(!is_boot_once(waiter) || host->attempts == 0))
		return;
	if (rollout_show_needs_start(host) && !(is_same_attempt && rollout_show_needs_start(old)))
		ARRAY_PUSH(waiter->to_start.name, waiter->to_start.count, mem_strdup(host->host));
	if (host->batch > waiter->noted_batches)
		note_batch(waiter, host);
	if (!is_same_attempt && is_boot_once(waiter) && !waiter->ctl->quiet)
		fprintf(waiter->ctl->out,
			"host %s boots %s once, at its next boot (rollout %" PRIu64 ")\n",
			host->host, waiter->copy.rollout->options->profile, host->number);
	if (host->power >= ROLLOUT_POWER(DONE) && (!is_same_attempt || old->power != host->power))
		print_power(waiter, host);
	if (host->boot != NULL)
		once_wait_note_erasures(waiter->ctl, host->host, host->boot,
			is_same_attempt && old->boot != NULL ? old->boot->n_erasures : 0);
	if (is_news && !rollout_show_awaits_power(host))
		print_change(waiter, host, line);
	fflush(waiter->ctl->out);
}

/* ---- following */

static void notice_resume(struct waiter *waiter)
{
	if (!waiter->keeps || waiter->copy.rollout->followed_until_ms != 0)
		return;
	waiter->keeps = false;
	ctl_note(waiter->ctl,
		"another command has resumed rollout %" PRIu64
		", so it no longer depends on this one",
		waiter->copy.number);
}

static int poll_cluster(void *ctx)
{
	struct waiter *waiter = ctx;
	struct ctl *ctl = waiter->ctl;
	const Pxe__Rollout *rollout = waiter->copy.rollout;
	const uint64_t state_ms = rollout != NULL ? rollout->state_ms : 0;
	const int result = rollout_copy_update(ctl, &waiter->copy);

	rollout_show_start(ctl, waiter->to_start.name, waiter->to_start.count);
	select_names_fini(&waiter->to_start);
	waiter->is_cut_off = result != CTL_OK;
	if (result != CTL_OK)
		return result;
	waiter->was_read = true;
	notice_resume(waiter);
	rollout = waiter->copy.rollout;
	if (rollout->state_ms == state_ms)
		return CTL_OK;
	rollout_show_record(ctl, rollout);
	if (rollout->active > 0 && rollout->state != ROLLOUT_STATE(RUNNING))
		ctl_note(ctl, "rollout %" PRIu64 " is %s, because %s", rollout->number,
			rollout_show_state(rollout), rollout->reason);
	return CTL_OK;
}

/* A pause for the loss of this command ends with its next request to keep the rollout. */
static bool is_over(void *ctx)
{
	const struct waiter *waiter = ctx;
	const Pxe__Rollout *rollout = waiter->copy.rollout;

	if (!waiter->was_read || waiter->is_cut_off || rollout->active > 0)
		return false;
	return rollout->state != ROLLOUT_STATE(RUNNING) &&
	       !(waiter->keeps && rollout->state == ROLLOUT_STATE(PAUSED) &&
		       rollout->stop == ROLLOUT_STOP(CLIENT_LOST));
}

static void keep(void *ctx)
{
	struct waiter *waiter = ctx;

	if (waiter->keeps)
		rollout_copy_keep(waiter->ctl, &waiter->copy);
}

/* A rollout that seems to have lost its command would make the cluster refuse a repetition. */
static void leave(struct waiter *waiter)
{
	struct ctl *ctl = waiter->ctl;
	const uint64_t number = waiter->copy.number;
	const Pxe__RolloutAction stop =
		ctl_is_ending() ? ROLLOUT_ACTION(INTERRUPT) : ROLLOUT_ACTION(TIMEOUT);

	if (is_over(waiter)) {
		if (waiter->copy.rollout->stop == ROLLOUT_STOP(CLIENT_LOST))
			(void)rollout_change(ctl, number, ROLLOUT_ACTION(KEEP));
	} else if (rollout_change(ctl, number, stop) == CTL_OK) {
		waiter->keeps = false;
		(void)poll_cluster(waiter); /* the verdict reports a failure */
	} else {
		waiter->stop_error =
			mem_strndup(client_error(ctl), strcspn(client_error(ctl), "\n"));
	}
}

/* ---- the end */

static const char *stop_reason(const Pxe__Rollout *rollout)
{
	if (rollout->stop == ROLLOUT_STOP(FAILURES))
		return "--max-failures was reached";
	return rollout->stop == ROLLOUT_STOP(TIMEOUT) ? "--timeout has expired" : rollout->reason;
}

static int fail_uncertain(const struct waiter *waiter)
{
	const uint64_t number = waiter->copy.number;

	if (waiter->stop_error != NULL)
		ctl_fail(waiter->ctl, CTL_NO,
			"the request to pause rollout %" PRIu64 " failed: %s\n"
			"  Unless it was resumed, it pauses by itself within %d seconds, or when the "
			"quorum returns.\n"
			"  To continue it then: pxectl rollout resume %" PRIu64 " --wait",
			number, waiter->stop_error, ROLLOUT_CLIENT_MS / 1000, number);
	return ctl_fail(waiter->ctl, CTL_NO,
		"%s, and the current state of the hosts is unknown. See: pxectl rollout show %" PRIu64,
		ctl_is_ending() ? "interrupted" : "--timeout has expired", number);
}

static int verdict(const struct waiter *waiter)
{
	const struct ctl *ctl = waiter->ctl;
	const Pxe__Rollout *rollout = waiter->copy.rollout;

	if (waiter->is_cut_off || waiter->stop_error != NULL)
		return fail_uncertain(waiter);
	if (rollout->done == rollout->total)
		return CTL_OK;
	if (rollout->done + rollout->unknown == rollout->total)
		return once_wait_fail_unknown(ctl, rollout->unknown, rollout->total);
	if (rollout->failed + rollout->withdrawn > 0)
		ctl_fail(ctl, CTL_NO,
			"%" PRIu32 " of %" PRIu32
			" one-time boots did not succeed. For details: pxectl boot log %s",
			rollout->failed + rollout->withdrawn, rollout->total - rollout->waiting,
			rollout->total == 1 ? waiter->copy.hosts[0]->host : "HOST");
	if (rollout->state == ROLLOUT_STATE(RUNNING))
		ctl_fail(ctl, CTL_NO,
			"%s, but rollout %" PRIu64
			" continues%s. To stop it: pxectl rollout pause %" PRIu64,
			ctl_is_ending() ? "interrupted" : "--timeout has expired", rollout->number,
			waiter->role == ROLLOUT_WAIT_KEEP ? ", because another command resumed it"
							  : "",
			rollout->number);
	else if (rollout->waiting + rollout->active > 0)
		ctl_fail(ctl, CTL_NO, "rollout %" PRIu64 " %s because %s", rollout->number,
			rollout->state == ROLLOUT_STATE(CANCELLED) ? "was cancelled" : "stopped",
			stop_reason(rollout));
	rollout_show_unfinished(ctl, &waiter->copy);
	rollout_show_advice(ctl, &waiter->copy);
	return CTL_NO;
}

static void print_table(const struct waiter *waiter)
{
	const Pxe__RolloutList list = rollout_copy_message(&waiter->copy);

	rollout_show_record(waiter->ctl, waiter->copy.rollout);
	if (is_boot_once(waiter))
		rollout_show_results(waiter->ctl, &waiter->copy);
	else if (waiter->role == ROLLOUT_WAIT_SHOW && waiter->ctl->format == CTL_JSON)
		(void)ctl_print_json(waiter->ctl, &list.base);
	else
		rollout_show(waiter->ctl, &waiter->copy);
}

int rollout_wait(struct ctl *ctl, uint64_t number, enum rollout_wait_role role)
{
	struct waiter waiter = {.ctl = ctl,
		.role = role,
		.copy = {.number = number,
			.on_host = on_host,
			.ctx = &waiter,
			.kept_ms = clock_now_ms()},
		.keeps = role == ROLLOUT_WAIT_KEEP};
	const struct wait_loop loop = {.poll = poll_cluster,
		.is_over = is_over,
		.keep = keep,
		.ctx = &waiter,
		.pause_ms = POLL_MS,
		.limit_ms = ctl->timeout_ms};

	ctl->timeout_ms = ROLLOUT_REQUEST_MS;
	int result = client_report(ctl, wait_loop_run(ctl, &loop));

	if (result == CTL_OK && waiter.keeps)
		leave(&waiter);
	ctl->timeout_ms = loop.limit_ms;
	if (waiter.was_read)
		print_table(&waiter);
	if (result == CTL_OK)
		result = verdict(&waiter);
	rollout_copy_fini(&waiter.copy);
	free(waiter.stop_error);
	return result;
}
