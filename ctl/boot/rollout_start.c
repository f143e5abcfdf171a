#include "ctl/boot/rollout_start.h"

#include "ctl/boot/rollout_show.h"
#include "ctl/boot/rollout_wait.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/review_print.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/once.h"
#include "proto/wording/event_text.h"
#include "proto/wording/once_text.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#define START_MS 75000 /* to check and store ROLLOUT_HOSTS_MAX hosts on a busy node */

static Pxe__RolloutStart request_of(
	const struct select_names *names, Pxe__RolloutOptions *options, bool is_dry_run)
{
	Pxe__RolloutStart request = PXE__ROLLOUT_START__INIT;

	request.hosts = names->name;
	request.n_hosts = names->count;
	request.options = options;
	request.dry_run = is_dry_run;
	return request;
}

/* The client owns the plan. Prints no error. */
static int send_start(
	struct ctl *ctl, const Pxe__RolloutStart *request, Pxe__RolloutPlan **ret_plan)
{
	const unsigned timeout_ms = ctl->timeout_ms;
	const Pxe__AdminReply *reply;
	int result;

	ctl->timeout_ms = timeout_ms != 0 ? timeout_ms : START_MS;
	result = client_try_request(
		ctl, &request->base, PXE__ADMIN_REPLY__BODY_ROLLOUT_PLAN, &reply);
	ctl->timeout_ms = timeout_ms;
	*ret_plan = result == CTL_OK ? reply->rollout_plan : NULL;
	return result;
}

/* ---- the plan */

struct footnotes {
	const char **text;
	size_t count;
};

/* From 1. */
static size_t footnote_of(struct footnotes *notes, const char *text)
{
	for (size_t i = 0; i < notes->count; i++)
		if (strcmp(notes->text[i], text) == 0)
			return i + 1;
	ARRAY_PUSH(notes->text, notes->count, text);
	return notes->count;
}

static void add_row(struct table *table, const Pxe__RolloutCheck *check, struct footnotes *notes)
{
	char disk[ONCE_TEXT_DISK_BYTES];

	table_cell(table, check->host);
	table_cellf(table, "%" PRIu32 "%s", check->batch, check->canary ? " (canary)" : "");
	table_cell(table, check->problem == ROLLOUT_PROBLEM(NONE) ? "yes" : "no");
	if (check->disk_note[0] != '\0' && check->problem != ROLLOUT_PROBLEM(DISK))
		table_cellf(table, "%s [%zu]",
			check->disk != NULL ? once_text_disk(check->disk, disk) : "unknown",
			footnote_of(notes, check->disk_note));
	else
		table_cell(table, check->disk != NULL ? once_text_disk(check->disk, disk) : NULL);
}

static void print_plan(const struct ctl *ctl, const Pxe__RolloutPlan *plan, FILE *out)
{
	static const struct table_column columns[] = {{.title = "HOST"}, {.title = "BATCH"},
		{.title = "READY"}, {.title = "WOULD ERASE"}};
	struct table *table = table_new(columns, ARRAY_COUNT(columns));
	struct footnotes notes = {0};
	struct ctl to_out = *ctl;
	char text[ROLLOUT_LINE_BYTES];

	for (size_t i = 0; i < plan->n_hosts; i++)
		add_row(table, plan->hosts[i], &notes);
	to_out.out = out;
	show_table(&to_out, table);
	for (size_t i = 0; i < notes.count; i++)
		fprintf(out, "%s[%zu] %s\n", i == 0 ? "\n" : "", i + 1,
			event_text_clean(notes.text[i], text, sizeof text));
	free(notes.text);
	fflush(out);
}

void rollout_start_print_disks(const struct ctl *ctl, const Pxe__RolloutPlan *plan)
{
	for (size_t i = 0; i < plan->n_hosts; i++) {
		if (plan->hosts[i]->disk != NULL) {
			print_plan(ctl, plan, ctl->err);
			return;
		}
	}
}

bool rollout_start_asks(const struct ctl *ctl, const Pxe__RolloutPlan *plan, bool cycles_power)
{
	bool has_harm = false;

	for (size_t i = 0; i < plan->n_diagnostics; i++)
		has_harm = has_harm || diagnostic_is_harm(plan->diagnostics[i]);
	return select_will_ask(ctl) && (cycles_power || has_harm);
}

static enum ctl_exit exit_of(Pxe__RolloutProblem problem)
{
	switch ((int)problem) {
	case ROLLOUT_PROBLEM(NO_HOST): return CTL_NOT_FOUND;
	case ROLLOUT_PROBLEM(LOCKED):
	case ROLLOUT_PROBLEM(ROLLOUT): return CTL_CONFLICT;
	case ROLLOUT_PROBLEM(ARMED): return CTL_NO;
	default: return CTL_USAGE;
	}
}

/* The exit code is that of a lock or an earlier rollout, or else that of the first problem. */
static int fail_problems(const struct ctl *ctl, const Pxe__RolloutPlan *plan)
{
	enum ctl_exit code = CTL_OK;
	size_t locked = 0;

	for (size_t i = 0; i < plan->n_hosts; i++) {
		const Pxe__RolloutCheck *check = plan->hosts[i];

		if (check->problem == ROLLOUT_PROBLEM(NONE))
			continue;
		locked += check->problem == ROLLOUT_PROBLEM(LOCKED);
		ctl_record_result(ctl, check->host, REPORT_FAILED, NULL);
		ctl_record_subject(ctl, check->host);
		ctl_fail(ctl, exit_of(check->problem), "%s", check->text);
		ctl_record_subject(ctl, NULL);
		if (code == CTL_OK || exit_of(check->problem) == CTL_CONFLICT)
			code = exit_of(check->problem);
	}
	return ctl_fail_as(ctl, code != CTL_OK ? code : CTL_REFUSED,
		CODE_FOR(rollout_hosts_not_ready,
			locked > 0 && locked < plan->n_hosts ? CODE(locked__skip) : NO_CODE),
		"%" PRIu32 " of the %zu selected hosts cannot start. No host was armed",
		plan->problems, plan->n_hosts);
}

/* Sets request->if_revision if an operator has read the plan. */
static int check(struct ctl *ctl, const struct select_names *names,
	const struct rollout_start *start, Pxe__RolloutStart *request)
{
	char question[200];
	Pxe__RolloutPlan *plan;
	int result = send_start(ctl, request, &plan);

	if (result != CTL_OK)
		return client_report(ctl, result);
	if (start->is_dry_run) {
		print_plan(ctl, plan, ctl->out);
		ctl_record(ctl, json_pack("{s:o}", "check", report_part_message(&plan->base)));
	} else if (!ctl->quiet && plan->problems == 0) {
		rollout_start_print_disks(ctl, plan);
	}
	review_print_reply(ctl, plan->diagnostics, plan->n_diagnostics);
	if (plan->problems > 0)
		return fail_problems(ctl, plan);
	if (start->is_dry_run)
		return CTL_OK;
	result = review_confirm_reply(ctl, plan->diagnostics, plan->n_diagnostics);
	if (rollout_start_asks(ctl, plan, start->options.power_cycle))
		request->if_revision = plan->revision;
	if (result != CTL_OK || !start->options.power_cycle)
		return result;
	snprintf(question, sizeof question, "power-cycled to boot %.63s%s", start->options.profile,
		plan->erases ? ", which ERASES A DISK" : "");
	return select_confirm(ctl, names, question);
}

int rollout_start_try_plan(struct ctl *ctl, const struct select_names *names,
	Pxe__RolloutOptions *options, Pxe__RolloutPlan **ret_plan)
{
	const Pxe__RolloutStart request = request_of(names, options, true);

	return send_start(ctl, &request, ret_plan);
}

/* ---- starting */

static int send_real_start(
	struct ctl *ctl, const Pxe__RolloutStart *request, const Pxe__RolloutPlan **ret_plan)
{
	Pxe__RolloutPlan *plan;
	const int result = send_start(ctl, request, &plan);

	*ret_plan = plan;
	/* Another command would have another request id, and so could start a second rollout. */
	if (result == CTL_UNKNOWN)
		return ctl_fail(ctl, CTL_UNKNOWN,
			"the cluster did not confirm the request, so it is unknown whether the rollout "
			"has started. Before you run the command again, see: pxectl rollout list");
	if (result != CTL_OK)
		return client_report(ctl, result);
	return plan->rollout != NULL ? CTL_OK : client_malformed(ctl);
}

int rollout_start_send(struct ctl *ctl, const struct select_names *names,
	Pxe__RolloutOptions *options, const Pxe__RolloutPlan **ret_plan)
{
	const Pxe__RolloutStart request = request_of(names, options, false);

	return send_real_start(ctl, &request, ret_plan);
}

/* A machine that starts before its turn boots its disk, and nothing would restart it. */
static void note_manual_start(const struct ctl *ctl, const Pxe__RolloutStart *request, bool waits)
{
	const size_t first = MIN(rollout_next_batch(request->options, 0), request->n_hosts);

	if (rollout_switches_power(request->options))
		return;
	if (first < request->n_hosts)
		ctl_note(ctl,
			"This rollout switches no power, and arms %zu of its %zu hosts first. Restart the "
			"machines of each later batch when %s names them",
			first, request->n_hosts, waits ? "this command" : "pxectl rollout show");
	if (!waits)
		rollout_show_start(ctl, request->hosts, first);
}

static int begin(
	struct ctl *ctl, const struct rollout_start *start, const Pxe__RolloutStart *request)
{
	const Pxe__RolloutPlan *plan;
	const int result = send_real_start(ctl, request, &plan);

	if (result != CTL_OK)
		return result;
	const uint64_t number = plan->rollout->number;
	rollout_show_record(ctl, plan->rollout);
	if (plan->rollout->erases)
		ctl_note(ctl, "Profile %s erases a disk. On each host, %s", start->options.profile,
			once_text_promise(plan->rollout->asks_permit,
				start->options.tries != 0 ? start->options.tries
							  : ONCE_DEFAULT_TRIES,
				(char[ONCE_TEXT_PLAN_BYTES]){0}));
	if (plan->rollout->erases && plan->rollout->lapses_ms != 0)
		ctl_note(ctl, "The rollout pauses if it waits for a machine for more than %s.",
			TEXT_DURATION(plan->rollout->lapses_ms - plan->rollout->started_ms));
	if (start->waits) {
		ctl_note(ctl, "rollout %" PRIu64 " has started", number);
		note_manual_start(ctl, request, true);
		return rollout_wait(ctl, number,
			start->options.followed ? ROLLOUT_WAIT_KEEP : ROLLOUT_WAIT_DETACH);
	}
	if (ctl->format == CTL_NAME)
		fprintf(ctl->out, "%" PRIu64 "\n", number);
	else if (!ctl->quiet)
		fprintf(ctl->out, "rollout %" PRIu64 " has started\n", number);
	fflush(ctl->out);
	note_manual_start(ctl, request, false);
	ctl_note(ctl, "To follow it: pxectl rollout show %" PRIu64 " --wait", number);
	return CTL_OK;
}

int rollout_start_run(
	struct ctl *ctl, const struct select_names *names, const struct rollout_start *start)
{
	Pxe__RolloutOptions options = start->options;
	Pxe__RolloutStart request = request_of(names, &options, true);
	sigset_t before;
	int result;

	if (options.together)
		options.batch = ROLLOUT_BATCH_MAX;
	result = check(ctl, names, start, &request);
	if (result != CTL_OK || start->is_dry_run)
		return result;
	request.dry_run = false;
	ctl_hold_signals(&before);
	result = begin(ctl, start, &request);
	ctl_release_signals(ctl, &before);
	return result;
}
