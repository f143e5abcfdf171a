#include "ctl/boot/power_run.h"

#include "ctl/boot/power_batch.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/power.h"
#include "proto/msg/msg_copy.h"
#include "proto/wording/event_text.h"
#include "proto/wording/power_report.h"

#include <string.h>

#define BATCH_USUAL  10
#define ASKED_MOST   32    /* controllers that are asked at a time */
#define ANSWER_MS    90000 /* a node gives up before */
#define READY_MS     30000 /* for a new node to get the key of the cluster's secrets */
#define FAILED_BYTES 1200  /* of names */
#define PATIENCE_MS  (UINT64_C(5) * 60 * 1000) /* servers test their memory for minutes */

struct power_run {
	struct ctl *ctl;
	const struct power_order *order;
	struct power_batch batch;
	Pxe__PowerReport **reports; /* by machine; NULL: none yet */
	uint64_t watch;             /* number of the request; 0: there is none */
	uint64_t ready_ms;          /* until then, a node that is not ready is asked again */
	int exit_code;
};

int power_run_options(const struct ctl *ctl, const struct invocation *in, struct power_order *order)
{
	const char *mode = command_text(in, "boot-mode");
	uint64_t number = BATCH_USUAL;

	if (command_number(ctl, in, "batch", SELECT_MAX, &number) != CTL_OK)
		return CTL_USAGE;
	if (mode != NULL && strcmp(mode, "uefi") != 0 && strcmp(mode, "bios") != 0)
		return ctl_fail_field(
			ctl, "boot-mode", CTL_USAGE, "--boot-mode %s: write uefi or bios", mode);
	if (mode != NULL && !order->pxe)
		return ctl_fail(ctl, CTL_USAGE, "--boot-mode needs --pxe");
	order->batch = (size_t)number;
	order->boot_mode = mode;
	return CTL_OK;
}

/* ---- telling */

static const char *state_word(Pxe__PowerState state)
{
	return state == PXE__POWER_STATE__POWER_STATE_ON    ? "on"
	       : state == PXE__POWER_STATE__POWER_STATE_OFF ? "off"
							    : "?";
}

static bool is_question(const struct power_run *run)
{
	return run->order->login == NULL && run->order->action == PXE__POWER_ACTION__POWER_STATUS;
}

static void record(const struct power_run *run, const Pxe__PowerReport *report)
{
	const bool is_known = report->state != PXE__POWER_STATE__POWER_STATE_UNKNOWN;
	/* With `once`, the host was armed, so it is not skipped even if it was on already. */
	const bool is_skipped = !report->changed && !is_question(run) &&
				run->order->login == NULL && run->order->once == NULL;

	if (!run->order->only_check)
		ctl_record_result(run->ctl, report->host, is_skipped ? REPORT_SKIPPED : REPORT_DONE,
			json_pack("{s:o, s:s*}", "text", msg_json_text(report->text), "state",
				is_known ? state_word(report->state) : NULL));
}

static void tell(const struct power_run *run, const Pxe__PowerReport *report)
{
	const struct ctl *ctl = run->ctl;
	char text[SHOW_BYTES], key[80];

	if (ctl->format == CTL_JSON || is_question(run) || run->order->only_check)
		return; /* all together, at the end */
	fprintf(ctl->out, "%s  %s", report->host,
		event_text_clean(report->text, text, sizeof text));
	if (run->order->once != NULL && !report->changed)
		fprintf(ctl->out, ": boots %s when it next starts", run->order->once);
	fputc('\n', ctl->out);
	if (report->server_key[0] != '\0')
		ctl_note(ctl, "%s: its BMC's public key is now pinned: %s", report->host,
			event_text_clean(report->server_key, key, sizeof key));
	fflush(ctl->out);
}

static void tell_notes(const struct power_run *run, const Pxe__PowerReport *report)
{
	const struct power_order *order = run->order;
	char text[SHOW_BYTES];

	if (report->note[0] != '\0')
		ctl_note(run->ctl, "%s: %s", report->host,
			event_text_clean(report->note, text, sizeof text));
	if (order->pxe && order->once == NULL && !report->changed)
		ctl_advise(run->ctl, CTL_PLAIN, CODE(power_already_on, report->host),
			"%s: it was not restarted", report->host);
}

/* In the order in which they were named. */
static void print_states(const struct power_run *run)
{
	for (size_t i = 0; i < run->batch.count; i++)
		if (run->reports[i] != NULL && run->reports[i]->error[0] == '\0')
			fprintf(run->ctl->out, "%s  %s\n", run->reports[i]->host,
				state_word(run->reports[i]->state));
}

static const char *failure_outcome(const struct power_run *run, size_t index, enum ctl_exit code)
{
	if (code == CTL_UNKNOWN && !run->order->only_check)
		return REPORT_UNKNOWN;
	return run->batch.machine[index].stage == POWER_WAITS && run->order->once == NULL
		       ? REPORT_NOT_STARTED
		       : REPORT_FAILED;
}

/* A host has one line, but the refusal for lack of a quorum has several. */
static void join_lines(const char *why, char *ret_text, size_t text_bytes)
{
	size_t count = 0;

	for (; *why != '\0' && count + 1 < text_bytes; why++) {
		ret_text[count++] = *why == '\n' ? ' ' : *why;
		if (*why == '\n')
			why += strspn(why + 1, " ");
	}
	ret_text[count] = '\0';
	event_text_clean(ret_text, ret_text, text_bytes);
}

/* One that was perhaps switched starts, perhaps: it takes its place in the batch. */
void power_run_refuse(struct power_run *run, size_t index, enum ctl_exit code,
	const Pxe__Refusal *refusal, const char *why)
{
	bool starts = run->order->batch > 0 && code == CTL_UNKNOWN;
	Pxe__PowerReport report = PXE__POWER_REPORT__INIT;
	char text[640];

	join_lines(why, text, sizeof text);
	run->batch.machine[index].is_unsure = code == CTL_UNKNOWN;
	report.host = (char *)(uintptr_t)run->batch.machine[index].name; /* only read */
	report.error = text;
	report.code = refusal != NULL && refusal->code[0] != '\0'
			      ? refusal->code
			      : (char *)(uintptr_t)ctl_exit_name(code);
	run->reports[index] = msg_copy(&report.base);
	if (run->exit_code == CTL_OK)
		run->exit_code = (int)code;
	ctl_record_subject(run->ctl, report.host);
	ctl_fail_refusal(run->ctl, code, refusal, "%s: %s", report.host, text);
	ctl_record_subject(run->ctl, NULL);
	ctl_record_result(run->ctl, report.host, failure_outcome(run, index, code),
		json_pack("{s:o}", "text", msg_json_text(text)));
	power_batch_move(&run->batch, index, starts ? POWER_STARTS : POWER_DONE, clock_now_ms());
}

void power_run_fail(struct power_run *run, size_t index, enum ctl_exit code, const char *why)
{
	power_run_refuse(run, index, code, NULL, why);
}

/* ---- asking */

static int post(struct power_run *run, size_t index)
{
	struct power_machine *machine = &run->batch.machine[index];
	Pxe__PowerQuery query = PXE__POWER_QUERY__INIT;
	Pxe__PowerLogin login = PXE__POWER_LOGIN__INIT;
	int result;

	if (run->order->login != NULL) {
		login = *run->order->login;
		login.host = (char *)(uintptr_t)machine->name; /* only read, as below */
	} else {
		query.host = (char *)(uintptr_t)machine->name;
		query.action = run->order->action;
		query.pxe = run->order->pxe;
		query.again = run->order->again;
		if (run->order->boot_mode != NULL)
			query.boot_mode = (char *)(uintptr_t)run->order->boot_mode;
		query.only_check = run->order->only_check;
	}
	if (!run->order->only_check)
		ctl_record_result(run->ctl, machine->name, REPORT_RUNNING, NULL);
	result = client_send(run->ctl, run->order->login != NULL ? &login.base : &query.base,
		&machine->sequence);
	if (result == CTL_OK && machine->stage == POWER_WAITS)
		power_batch_move(&run->batch, index, POWER_ASKED, clock_now_ms());
	return result;
}

static bool has_queue(const struct power_run *run)
{
	return run->order->batch != 0 && run->batch.count > run->order->batch;
}

/* Who starts is heard of in the events. Only if somebody has to wait for that. */
static int watch(struct power_run *run)
{
	Pxe__WatchQuery query = PXE__WATCH_QUERY__INIT;

	return has_queue(run) ? client_send(run->ctl, &query.base, &run->watch) : CTL_OK;
}

/* ---- what comes back */

/* Does a machine send that when it starts? */
static bool is_sign_of_life(Pxe__EventKind kind)
{
	return kind >= PXE__EVENT_KIND__EVENT_DHCP_DISCOVER &&
	       kind <= PXE__EVENT_KIND__EVENT_SCRIPT && kind != PXE__EVENT_KIND__EVENT_DHCP_RELEASE;
}

static void on_event(struct power_run *run, const Pxe__Event *event)
{
	size_t index = power_batch_find(&run->batch, event->host, 0);
	const struct power_machine *machine;

	if (index == POWER_BATCH_NONE || !is_sign_of_life(event->kind))
		return;
	machine = &run->batch.machine[index];
	if (machine->stage != POWER_STARTS || event->at_ms <= machine->switched_ms)
		return;
	ctl_note(run->ctl, "%s  booting: first request after %s", machine->name,
		TEXT_DURATION_SHORT(event->at_ms - machine->switched_ms));
	power_batch_move(&run->batch, index, POWER_DONE, clock_now_ms());
}

void power_run_report(struct power_run *run, size_t index, const Pxe__PowerReport *report)
{
	bool starts = run->order->batch > 0 && report->changed;

	run->reports[index] = msg_copy(&report->base);
	record(run, report);
	tell(run, report);
	tell_notes(run, report);
	run->batch.machine[index].switched_ms = report->at_ms;
	power_batch_move(&run->batch, index, starts ? POWER_STARTS : POWER_DONE, clock_now_ms());
}

void power_run_skip(struct power_run *run, size_t index, char *why, bool is_disarmed)
{
	Pxe__PowerReport report = PXE__POWER_REPORT__INIT;

	report.host = (char *)(uintptr_t)run->batch.machine[index].name; /* only read */
	report.text = event_text_clean(why, why, strlen(why) + 1);
	run->reports[index] = msg_copy(&report.base);
	ctl_record_result(run->ctl, report.host, is_disarmed ? REPORT_FAILED : REPORT_DONE,
		json_pack("{s:o}", "text", msg_json_text(why)));
	if (run->ctl->format != CTL_JSON)
		fprintf(run->ctl->out, "%s  %s\n", report.host, why);
	power_batch_move(&run->batch, index, POWER_DONE, clock_now_ms());
}

bool power_run_has_result(const struct power_run *run, size_t index)
{
	return run->reports[index] != NULL;
}

/* CTL_OK, unless the connection is lost. */
static int on_reply(struct power_run *run, const Pxe__AdminReply *reply)
{
	size_t index = power_batch_find(&run->batch, NULL, reply->sequence);

	if (run->watch != 0 && reply->sequence == run->watch) {
		if (reply->body_case == PXE__ADMIN_REPLY__BODY_EVENT)
			on_event(run, reply->event);
		else if (reply->status != PXE__ADMIN_STATUS__ADMIN_OK)
			ctl_note(run->ctl,
				"cannot watch the machines start (%s); waiting 5m for each",
				reply->message);
		return CTL_OK;
	}
	if (index == POWER_BATCH_NONE || run->batch.machine[index].stage != POWER_ASKED)
		return CTL_OK;
	if (reply->again && clock_now_ms() < run->ready_ms) {
		clock_sleep_ms(100);
		return post(run, index);
	}
	if (reply->status != PXE__ADMIN_STATUS__ADMIN_OK) {
		power_run_refuse(
			run, index, ctl_exit_of(reply->status), reply->refusal, reply->message);
	} else if (reply->body_case == PXE__ADMIN_REPLY__BODY_POWER) {
		power_run_report(run, index, reply->power);
	} else { /* of a login that was removed */
		Pxe__PowerReport report = PXE__POWER_REPORT__INIT;
		report.host = (char *)(uintptr_t)run->batch.machine[index].name; /* only read */
		report.text = (char *)(uintptr_t) "login removed";
		power_run_report(run, index, &report);
	}
	return CTL_OK;
}

static void look_at_time(struct power_run *run)
{
	uint64_t now_ms = clock_now_ms();
	size_t index;

	while ((index = power_batch_overdue(&run->batch, ANSWER_MS, now_ms)) != POWER_BATCH_NONE) {
		const char *name = run->batch.machine[index].name;
		if (run->batch.machine[index].stage == POWER_ASKED) {
			power_run_fail(run, index, CTL_UNKNOWN, POWER_TEXT_LOST);
			continue;
		}
		ctl_note(run->ctl, "no request from %s for 5m; continuing with the next one", name);
		power_batch_move(&run->batch, index, POWER_DONE, now_ms);
	}
}

/* ---- all of it */

static int go_on(struct power_run *run)
{
	Pxe__AdminReply *reply = NULL;
	size_t index;
	int result = CTL_OK;

	while (result == CTL_OK && (index = power_batch_next(&run->batch)) != POWER_BATCH_NONE)
		result = post(run, index);
	if (result == CTL_OK)
		result = client_take(run->ctl, 500, &reply);
	if (reply != NULL) {
		result = on_reply(run, reply);
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	look_at_time(run);
	return result;
}

/* The node is gone, or the operator ends it: what was asked for may be done or not, the rest is not. */
static void give_up(struct power_run *run)
{
	for (size_t i = 0; i < run->batch.count; i++)
		if (run->batch.machine[i].stage == POWER_ASKED)
			power_run_fail(run, i, CTL_UNKNOWN,
				"the request was sent, but the node has not answered yet; see: "
				"pxectl host power status");
		else if (run->batch.machine[i].stage == POWER_WAITS)
			power_run_fail(run, i, CTL_UNREACHABLE, "nothing was done");
}

/* "n07 n08 ... n40": those that failed. */
static size_t list_failed(
	const struct power_run *run, bool with_unsure, char ret_text[FAILED_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, FAILED_BYTES);
	size_t count = 0;

	for (size_t i = 0; i < run->batch.count; i++) {
		if (run->reports[i] == NULL || run->reports[i]->error[0] == '\0' ||
			(run->batch.machine[i].is_unsure && !with_unsure))
			continue;
		if (text.bytes < FAILED_BYTES - 80)
			strbuf_item(&text, " ", "%.63s", run->batch.machine[i].name);
		else if (ret_text[text.bytes - 1] != '.')
			strbuf_add(&text, " ...");
		count++;
	}
	return count;
}

/* What is easily overlooked: whoever says it all again switches the others once more, and who is armed
 * stays so. */
static void tell_failed(const struct power_run *run)
{
	bool again = run->order->action == PXE__POWER_ACTION__POWER_CYCLE;
	char names[FAILED_BYTES];
	size_t count;

	if (list_failed(run, true, names) > 0 && run->order->once != NULL)
		ctl_advise(run->ctl, CTL_PLAIN, CODE(still_armed__power),
			"these hosts are still set to boot %s at their next start: %s",
			run->order->once, names);
	count = list_failed(run, false, names);
	if (count > 0 && count < run->batch.count && again)
		ctl_note(run->ctl,
			"run it again only for %s: the others would be power-cycled again", names);
}

static void record_all(const struct power_run *run)
{
	Pxe__PowerReports all = PXE__POWER_REPORTS__INIT;

	all.machines = run->reports;
	all.n_machines = run->batch.count;
	/* A one-time boot may go on for long, and its caller reads each document as it comes. */
	if (run->ctl->format == CTL_JSON && (is_question(run) || run->order->once != NULL))
		(void)ctl_print_json(run->ctl, &all.base);
	else
		ctl_record_done(run->ctl, report_part_message(&all.base));
}

static void print(const struct power_run *run)
{
	if (run->order->only_check)
		return;
	record_all(run);
	if (is_question(run) && run->ctl->format != CTL_JSON)
		print_states(run);
	tell_failed(run);
	fflush(run->ctl->out);
}

struct power_run *power_run_new(
	struct ctl *ctl, const struct select_names *names, const struct power_order *order)
{
	struct power_run *run = mem_alloc(sizeof *run);

	*run = (struct power_run){.ctl = ctl,
		.order = order,
		.batch = {.machine = mem_calloc(names->count, sizeof *run->batch.machine),
			.count = names->count,
			.most = order->batch != 0 ? order->batch : SIZE_MAX,
			.asked_most = ASKED_MOST,
			.patience_ms = PATIENCE_MS},
		.reports = mem_calloc(names->count, sizeof(Pxe__PowerReport *)),
		.ready_ms = clock_now_ms() + (ctl->timeout_ms != 0 ? ctl->timeout_ms : READY_MS),
		.exit_code = CTL_OK};
	for (size_t i = 0; i < names->count; i++)
		run->batch.machine[i].name = names->name[i];
	ctl_record_results(ctl, (const char *const *)names->name, names->count,
		order->once != NULL ? REPORT_RUNNING : REPORT_NOT_STARTED);
	if (has_queue(run))
		ctl_note(ctl,
			"at most %zu start at a time (--batch); the next is powered on when one of them "
			"sends a request",
			order->batch);
	return run;
}

int power_run_end(struct power_run *run, int result)
{
	const int exit_code = run->exit_code != CTL_OK ? run->exit_code : result;

	print(run);
	for (size_t i = 0; i < run->batch.count; i++)
		pxe__power_report__free_unpacked(run->reports[i], NULL);
	free(run->reports);
	free(run->batch.machine);
	free(run);
	return exit_code;
}

int power_run(struct ctl *ctl, const struct select_names *names, const struct power_order *order)
{
	struct power_run *run = power_run_new(ctl, names, order);
	sigset_t before;
	int result;

	ctl_hold_signals(&before);
	result = watch(run);
	while (result == CTL_OK && !power_batch_is_over(&run->batch) && !ctl_is_ending())
		result = go_on(run);
	give_up(run);
	result = power_run_end(run, result);
	ctl_release_signals(ctl, &before);
	return result;
}
