/* validate, diff, apply, export: the site file. */
#include "ctl/cli/command.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/object/subnet_reach.h"
#include "ctl/site/apply/site_apply.h"
#include "ctl/site/apply/site_confirm.h"
#include "ctl/site/apply/site_kept.h"
#include "ctl/site/apply/site_partial.h"
#include "ctl/site/apply/site_plan_json.h"
#include "ctl/site/check/site_check.h"
#include "ctl/site/export/site_write.h"
#include "ctl/site/plan/site_cards.h"
#include "ctl/site/plan/site_columns.h"
#include "ctl/site/plan/site_commit.h"
#include "ctl/site/plan/site_merge.h"
#include "ctl/site/plan/site_serial.h"
#include "ctl/site/site_review.h"
#include "proto/host/task_child.h"
#include "proto/msg/msg_address.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/site.h"
#include "proto/msg/msg_ip.h"

#define APPLY_TRIES 5
#define SHOWN_STEPS 100 /* of a large site only removals and the sum are told */

/* What diff and apply work on. */
struct run {
	struct ctl *ctl;
	struct site *site;
	struct site_have have;
	struct site_plan plan;
	struct site_review review;
	struct site_images images; /* that differ */
	bool prune, allows_empty, arms_all;
	char *agreed;         /* see site_confirm() */
	uint64_t if_revision; /* 0: any */
	size_t commits;       /* of the plan */
	struct site_outcome outcome;
	bool has_pushed, has_announced;
};

static const char *file_of(struct ctl *ctl, const struct invocation *in)
{
	const char *file = command_text(in, "file");

	if (file == NULL && in->arg_count > 0)
		file = in->args[0];
	if (file == NULL) {
		ctl_fail(ctl, CTL_USAGE, "name the site file: pxectl %s -f site.yaml",
			in->command->noun);
	}
	return file;
}

/* Errors and warnings told; CTL_USAGE when there are errors. */
static int report(struct run *run)
{
	size_t errors = site_errors(run->site);

	site_record(run->site, run->ctl);
	if (errors > 0 || !run->ctl->quiet)
		site_report(run->site, run->ctl->err);
	if (errors == 0)
		return CTL_OK;
	return ctl_fail(run->ctl, CTL_USAGE, "%zu error%s in the site file", errors,
		errors == 1 ? "" : "s");
}

static void print_counts(const struct site *site, const char *file, FILE *out)
{
	const char *separator = "";

	fprintf(out, "%s is valid:", strcmp(file, "-") == 0 ? "standard input" : file);
	for (const struct kind *kind = NULL; (kind = site_next_kind(kind)) != NULL;
		separator = ",") {
		size_t count = site_count_of(site, kind->id);
		fprintf(out, "%s %zu %s", separator, count,
			count == 1 ? kind->noun : kind_plural(kind));
	}
	fputs(site_warnings(site) > 0 ? "; see the warnings\n" : "\n", out);
}

static int cmd_validate(struct ctl *ctl, const struct invocation *in)
{
	const char *file = file_of(ctl, in);
	struct run run = {.ctl = ctl};
	int result;

	if (file == NULL)
		return CTL_USAGE;
	run.site = site_open(file, NULL, false);
	site_columns_settle(run.site, NULL);
	site_columns_note(ctl, run.site);
	site_merge_spellings(run.site, NULL);
	site_check(run.site, NULL);
	site_check_files(NULL, run.site);
	site_named_check(ctl, run.site);
	if (ctl->format == CTL_JSON) {
		site_record(run.site, ctl);
		site_report_json(run.site, ctl->out);
		result = site_errors(run.site) > 0 ? CTL_USAGE : CTL_OK;
	} else {
		result = report(&run);
		if (result == CTL_OK && !ctl->quiet)
			print_counts(run.site, file, ctl->out);
	}
	site_close(run.site);
	return result;
}

/* ---- export */

static int export_csv(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *hosts;

	if (ctl->format == CTL_JSON)
		return ctl_fail(ctl, CTL_USAGE, "give either --csv or -o json");
	const int result = in->arg_count > 0
				   ? select_list(ctl, KIND(HOST), in->args, in->arg_count, &hosts)
				   : client_objects(ctl, KIND(HOST), "", &hosts);

	if (result == CTL_OK && hosts->n_hosts == 0 && in->arg_count > 0)
		ctl_note(ctl, "no host matches");
	return result == CTL_OK ? site_write_csv(ctl, hosts) : result;
}

static int cmd_export(struct ctl *ctl, const struct invocation *in)
{
	struct site_have have;

	if (command_flag(in, "csv"))
		return export_csv(ctl, in);
	if (in->arg_count > 0)
		return ctl_fail(ctl, CTL_USAGE,
			"unexpected argument '%s': only --csv can select hosts. To write a file: pxectl export > FILE",
			in->args[0]);
	int result = site_plan_fetch(ctl, NULL, &have);

	if (result != CTL_OK)
		return result;
	if (ctl->format == CTL_JSON)
		return site_write_json(ctl, have.list);
	if (site_write(have.list, ctl->out) != 0)
		result = ctl_fail(ctl, CTL_REFUSED, "cannot write the site file");
	return result;
}

/* ---- diff and apply */

static int run_open(struct run *run, const struct invocation *in)
{
	const char *file = file_of(run->ctl, in), *revision = command_text(in, "if-revision");
	int result = file == NULL ? CTL_USAGE : CTL_OK;

	if (result == CTL_OK && revision != NULL &&
		(text_u64_parse(revision, UINT64_MAX, &run->if_revision) != 0 ||
			run->if_revision == 0)) {
		result = ctl_fail_field(run->ctl, "if-revision", CTL_USAGE,
			"--if-revision '%s': write a number, as pxectl diff prints it", revision);
	}
	if (result == CTL_OK) {
		run->prune = command_flag(in, "prune");
		run->allows_empty = command_flag(in, "allow-empty");
		run->arms_all = command_flag(in, "arm-after-restore");
		run->site = site_open(file, NULL, false);
		result = site_errors(run->site) > 0 ? report(run) : CTL_OK;
	}
	if (result == CTL_OK && command_flag(in, "merge") && !site_has_tables(run->site))
		result = ctl_fail(run->ctl, CTL_USAGE,
			"--merge applies to tables of hosts (CSV), and there is none here. An "
			"object in YAML always replaces the whole object");
	if (result == CTL_OK && run->prune && site_is_anonymous(run->site))
		result = ctl_fail(run->ctl, CTL_USAGE,
			"--prune removes what the same file created, but standard input has no "
			"file name: give the file's path, or put 'name: NAME' at the top of the "
			"YAML");
	return result;
}

static void run_close(struct run *run)
{
	site_plan_fini(&run->plan);
	site_review_fini(&run->review);
	site_close(run->site);
	free(run->agreed);
	json_decref(run->images.changes);
}

/* Errors are left: is the cluster itself so? Judged as a file that holds all of it. */
static void excuse(struct run *run, const struct site_rest *rest)
{
	struct site_rest beside;
	size_t bytes;
	char *text = NULL;
	FILE *out = mem_check(open_memstream(&text, &bytes));

	(void)site_write(run->have.list, out);
	if (fclose(out) != 0)
		abort();
	struct site *cluster = site_open("cluster", text, true);

	free(text);
	site_plan_rest(cluster, &run->have, false, &beside);
	site_check_known(cluster, &beside);
	site_plan_rest_fini(&beside);
	site_excuse(run->site, rest, cluster);
	site_close(cluster);
}

/* Ask the cluster, judge, plan. */
static int run_plan(struct run *run, bool is_first)
{
	struct site_rest rest;
	int result;

	site_plan_fini(&run->plan);
	result = site_plan_fetch(run->ctl, run->site, &run->have);
	if (result == CTL_OK && is_first && run->if_revision != 0 &&
		run->if_revision != run->have.revision) {
		result = ctl_fail_as(run->ctl, CTL_CONFLICT, CODE(revision_changed__diff),
			"the configuration is at revision %" PRIu64 ", not %" PRIu64
			": it has changed",
			run->have.revision, run->if_revision);
	}
	if (result == CTL_OK && is_first) {
		site_columns_settle(run->site, &run->have);
		site_columns_note(run->ctl, run->site);
		site_merge_spellings(run->site, &run->have);
	}
	if (result == CTL_OK)
		site_merge(run->site, &run->have);
	if (result == CTL_OK && is_first) {
		site_plan_rest(run->site, &run->have, run->prune, &rest);
		site_cards_yield(run->site, &rest);
		site_check(run->site, &rest);
		if (site_errors(run->site) > 0)
			excuse(run, &rest);
		site_named_check(run->ctl, run->site);
		site_plan_rest_fini(&rest);
	}
	if (result == CTL_OK) {
		site_plan_make(run->site, &run->have,
			(run->prune ? SITE_PRUNES : 0u) |
				(run->allows_empty ? SITE_ALLOWS_EMPTY : 0u) |
				(run->arms_all ? SITE_ARMS_AFTER_RESTORE : 0u),
			&run->plan);
		site_columns_check_removals(run->site, &run->plan);
		run->commits = site_commit_count(&run->plan);
		site_review_make(&run->review, run->ctl, run->site, &run->have, &run->plan);
		if (is_first)
			site_check_files(run->ctl, run->site);
		result = is_first || site_errors(run->site) > 0 ? report(run) : CTL_OK;
	}
	if (result == CTL_OK && is_first && run->prune)
		site_kept_note_unpruned(run->ctl, run->site, &run->have);
	return result;
}

static int compare_images(struct run *run, FILE *out)
{
	int result = site_apply_images(run->ctl, run->site, &run->have, false, out, &run->images);

	if (result == CTL_OK && site_errors(run->site) > 0)
		result = report(run);
	return result;
}

static size_t changes_of(const struct run *run)
{
	return run->plan.added + run->plan.changed + run->plan.removed + run->plan.armed +
	       run->images.count;
}

static size_t not_armed(const struct run *run)
{
	return run->plan.recorded + run->plan.unused;
}

static bool has_steps(const struct run *run)
{
	return !run->plan.together && run->plan.count > 1;
}

static void record_sum(const struct run *run, bool is_applied)
{
	const struct site_plan *plan = &run->plan;
	json_t *sum = json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b}", "revision",
		(json_int_t)run->have.revision, "added", (json_int_t)plan->added, "changed",
		(json_int_t)plan->changed, "removed", (json_int_t)plan->removed, "armed",
		(json_int_t)(plan->armed - plan->recorded), "recorded", (json_int_t)plan->recorded,
		"images", (json_int_t)run->images.count, "total", (json_int_t)changes_of(run),
		"applied", is_applied);

	json_object_set_new(sum, "erasing", json_integer((json_int_t)plan->erasing));
	json_object_set_new(sum, "not_armed", json_integer((json_int_t)not_armed(run)));
	if (has_steps(run)) {
		const size_t confirmed = site_partial_count(plan, run->outcome.made) +
					 (run->has_pushed ? run->images.count : 0);

		json_object_set_new(sum, "steps", json_integer((json_int_t)run->commits));
		json_object_set_new(sum, "confirmed", json_integer((json_int_t)confirmed));
	}
	ctl_record(run->ctl, json_pack("{s:o}", "plan", sum));
}

/* `failure` is NULL unless the plan was refused or has stopped. */
static void record_plan(const struct run *run, const struct site_outcome *failure)
{
	json_t *changes;

	if (!ctl_is_recording(run->ctl))
		return;
	changes = json_deep_copy(run->images.changes);
	for (size_t i = 0; failure != NULL && i < json_array_size(changes); i++)
		json_object_set_new(json_array_get(changes, i), "outcome",
			json_string(run->has_pushed ? REPORT_DONE : REPORT_NOT_STARTED));
	/* A task must not spend its memory on a list that pxed would leave out. */
	const bool fits = site_plan_json_steps(&run->plan, failure,
		task_child_memory_mib() != 0 ? TASK_CHILD_REPORT_MAX : SIZE_MAX, changes);

	record_sum(run, false);
	ctl_record(run->ctl, fits ? json_pack("{s:O}", "changes", changes)
				  : json_pack("{s:b}", "truncated", true));
	json_decref(changes);
}

static void record_applied(const struct run *run, uint64_t revision)
{
	record_sum(run, true);
	ctl_record(run->ctl, json_pack("{s:I}", "revision", (json_int_t)revision));
}

static void print_not_armed(const struct run *run, FILE *out)
{
	if (not_armed(run) > 0)
		fprintf(out, ", but %zu once serial%s nothing", not_armed(run),
			not_armed(run) == 1 ? " arms" : "s arm");
}

static void print_sum(const struct run *run, FILE *out)
{
	fprintf(out, "%zu added, %zu changed, %zu removed", run->plan.added,
		run->plan.changed + run->plan.armed, run->plan.removed);
	if (run->images.count > 0)
		fprintf(out, ", %zu image%s to push", run->images.count,
			run->images.count == 1 ? "" : "s");
	print_not_armed(run, out);
}

/* Printed even with --quiet, because a boot that the file asks for will not happen, or another one will. */
static void note_serials(const struct run *run)
{
	const size_t count = run->plan.offered;

	ctl_print_remarks(
		run->ctl, CTL_HINT, "serial", CODE_ONLY(serial_used), run->plan.notes.text);
	if (count > 0)
		ctl_warn(run->ctl, "serial", CODE_ONLY(serial_recorded),
			"the first serial that the cluster sees for a host in the file '%s' is only "
			"recorded, because it may have run already. To arm one host, raise its serial. "
			"For a day, applying the file with --arm-after-restore arms %s%zu host%s: %s",
			site_owner(run->site), count == 1 ? "" : "all of these ", count,
			count == 1 ? "" : "s", run->plan.offered_hosts.text);
	site_armed_warn(run->ctl, run->site, &run->have, &run->plan, run->outcome.made > 0);
}

/* Printed even with --quiet, and before any question. */
static void note_steps(struct run *run)
{
	if (!has_steps(run) || run->has_announced)
		return;
	run->has_announced = true;
	ctl_warn(run->ctl, "steps", CODE(steps),
		"the changes do not fit into one commit, so they are applied in %zu steps, "
		"after the cluster has validated all of them. An interruption leaves the "
		"earlier steps applied",
		run->commits);
}

/* Does the operator see the plan's text on standard output? */
static bool shows_text(const struct ctl *ctl)
{
	return !ctl->quiet && ctl->format != CTL_JSON;
}

static struct site_effects effects_of(const struct run *run)
{
	struct site_effects effects = run->review.effects;

	effects.awaits_push = run->images.count > 0 && !run->has_pushed;
	return effects;
}

static int confirm(struct run *run)
{
	record_plan(run, NULL);
	note_steps(run);
	return site_confirm(run->ctl, run->site, &run->plan, effects_of(run), &run->agreed);
}

/* The images are there now: what else is to change? Nothing that others changed meanwhile, if a
 * revision was asked for: a push takes long, and makes revisions of its own. */
static int plan_after_push(struct run *run)
{
	struct site_have before = run->have;
	int result;

	result = run_plan(run, false);
	if (result == CTL_OK && run->if_revision != 0 && !site_plan_is_same(&before, &run->have)) {
		result = ctl_fail_as(run->ctl, CTL_CONFLICT, CODE(revision_changed__diff),
			"the configuration changed while images were pushed: the images were "
			"pushed, but nothing else was applied");
	}
	return result == CTL_OK ? confirm(run) : result;
}

static void tell_cause(const struct run *run, int result)
{
	site_review_print_failure(&run->review, run->ctl, &run->plan, &run->outcome, result);
	record_plan(run, &run->outcome);
}

static int tell_refusal(const struct run *run, int result)
{
	const struct site_outcome *outcome = &run->outcome;
	const size_t made = site_partial_count(&run->plan, outcome->made);
	const size_t total = site_partial_count(&run->plan, run->plan.count);
	const char *nothing =
		run->has_pushed ? "the images were pushed, but nothing else was" : "nothing was";

	tell_cause(run, result);
	if (outcome->made + outcome->unknown == 0 && total == 1)
		return ctl_fail(run->ctl, (enum ctl_exit)result, "%s changed", nothing);
	if (outcome->made + outcome->unknown == 0 && run->plan.together)
		return ctl_fail(run->ctl, (enum ctl_exit)result,
			"%s changed: the %zu changes are applied together or not at all", nothing,
			total);
	if (outcome->made + outcome->unknown == 0)
		return ctl_fail(run->ctl, (enum ctl_exit)result,
			"%s changed: none of the %zu changes was applied", nothing, total);
	if (result == CTL_UNKNOWN)
		ctl_fail_as(run->ctl, CTL_UNKNOWN, CODE(applied_partly__unknown),
			"%zu of %zu changes are confirmed, and more may have been applied", made,
			total);
	else
		ctl_fail_as(run->ctl, (enum ctl_exit)result, CODE(applied_partly),
			"only %zu of %zu changes were applied", made, total);
	if (!run->plan.together)
		site_partial_print(run->ctl, &run->plan, outcome);
	return result;
}

/* Has another change come between reading the configuration and the first commit? */
static bool is_outdated(const struct run *run, int result)
{
	return result == CTL_CONFLICT && run->outcome.refused == NULL &&
	       run->outcome.made + run->outcome.unknown == 0;
}

static int try_plan(struct run *run)
{
	struct site_trial *trial = &run->review.trial;

	site_send_trial(run->ctl, &run->plan, run->have.revision, trial);
	run->outcome = trial->outcome;
	return trial->result;
}

static int push_images(struct run *run)
{
	struct site_images pushed;
	FILE *nowhere;
	int result;

	if (run->images.count == 0)
		return CTL_OK;
	/* A plan that the cluster refuses must not leave its images pushed. A plan that is only
	 * outdated is made again after the push. */
	result = run->plan.count > 0 ? try_plan(run) : CTL_OK;
	if (result != CTL_OK && !is_outdated(run, result))
		return tell_refusal(run, result);
	/* One question for all images, so that a refusal leaves all of them as they are. */
	if (run->images.has_suspect) {
		result = (int)ctl_confirm(
			run->ctl, "A web page or an empty file will replace content of an image.");
		if (result != CTL_OK)
			return result;
	}
	nowhere = fopen("/dev/null", "we"); /* they were told before */
	if (nowhere == NULL)
		return ctl_fail(run->ctl, CTL_REFUSED, "cannot open /dev/null");
	run->ctl->trusts_content = run->images.has_suspect;
	for (size_t i = 0; i < run->plan.count; i++)
		run->ctl->adapts_profiles |= run->plan.steps[i].kind == KIND(PROFILE);
	result = site_apply_images(run->ctl, run->site, &run->have, true, nowhere, &pushed);
	run->has_pushed = result == CTL_OK;
	json_decref(pushed.changes);
	fclose(nowhere);
	return result == CTL_OK ? plan_after_push(run) : result;
}

/* For a reader of the report, in case this program is killed. */
static void on_commit(void *ctx)
{
	const struct run *run = ctx;

	if (has_steps(run))
		record_sum(run, false);
}

/* A commit arms a host whatever its values are, and only a trial checks them. If the trial itself
 * fails, the commit reports its own outcome, and the nodes check the values when the machine boots. */
static int try_boots(struct run *run)
{
	bool arms = false;

	for (size_t i = 0; i < run->plan.count; i++)
		arms = arms || run->plan.steps[i].step == SITE_ARM;
	if (!arms)
		return CTL_OK;
	const int result = try_plan(run);

	return run->outcome.refused != NULL ? result : CTL_OK;
}

/* Returns with the signals held if the plan has several steps, so that Ctrl-C ends the program only
 * after the current step and the report. */
static int send_plan(struct run *run)
{
	sigset_t before;
	int result = has_steps(run) ? try_plan(run) : try_boots(run);

	if (result != CTL_OK)
		return result;
	if (has_steps(run))
		ctl_hold_signals(&before);
	/* A node that saw only one step of the plan could find harms that the next step removes. */
	struct ctl sender = *run->ctl;

	sender.yes |= run->review.is_complete;
	return site_send(&sender, &run->plan, run->have.revision, on_commit, run, &run->outcome);
}

/* The plan is made again if it is outdated and no revision was asked for. `signals` is the mask to
 * restore for that. */
static int make_changes(struct run *run, const sigset_t *signals)
{
	for (unsigned tries = 1;; tries++) {
		int result = send_plan(run);

		if (!is_outdated(run, result) || run->if_revision != 0 || tries == APPLY_TRIES)
			return result;
		ctl_release_signals(run->ctl, signals);
		result = run_plan(run, false);
		result = result == CTL_OK ? confirm(run) : result;
		if (result != CTL_OK) {
			snprintf(run->outcome.text, sizeof run->outcome.text,
				"the changes could not be planned again");
			return result;
		}
	}
}

/* The nodes choose automatic addresses in the commit, so only the stored hosts have them. */
static void report_addresses(const struct run *run)
{
	struct site_have stored = {0};
	size_t count = 0;

	for (size_t i = 0; i < run->plan.count; i++) {
		struct site_step *step = &run->plan.steps[i];

		if (!site_step_chooses_ip(step))
			continue;
		if (count++ == 0 && (client_try_objects(run->ctl, KIND(HOST), "",
					     &stored.list[KIND(HOST)]) != CTL_OK ||
					    client_try_objects(run->ctl, KIND(SUBNET), "",
						    &stored.list[KIND(SUBNET)]) != CTL_OK))
			return;
		const Pxe__Host *host =
			(const void *)site_plan_find(&stored, KIND(HOST), step->name);
		const Pxe__Subnet *subnet = (const void *)site_plan_find(
			&stored, KIND(SUBNET), step->object->ip_subnet);

		step->chosen_ip = host != NULL ? msg_host_auto_ip(host, subnet) : 0;
		if (step->chosen_ip != 0 && run->plan.count <= SHOWN_STEPS)
			fprintf(run->ctl->out, "host %s reserves %s\n", step->name,
				TEXT_IP(step->chosen_ip));
	}
	if (count > 0)
		record_plan(run, NULL);
	if (count > 0 && run->plan.count > SHOWN_STEPS)
		ctl_next(run->ctl, "for the automatic addresses, see: pxectl host list");
}

static void tell_success(const struct run *run)
{
	const uint64_t revision =
		run->outcome.revision != 0 ? run->outcome.revision : run->have.revision;

	report_addresses(run);
	record_applied(run, revision);
	note_serials(run);
	site_serials_confirm(run->ctl, run->site, &run->have);
	print_sum(run, run->ctl->out);
	fprintf(run->ctl->out, " (revision %" PRIu64 ")\n", revision);
}

/* The changes are applied, but a disk that the file should have saved may be lost. */
static int tell_late_stops(const struct run *run, int result)
{
	for (size_t i = 0; i < run->plan.count; i++) {
		const struct site_step *step = &run->plan.steps[i];

		if (step->too_late == NULL)
			continue;
		ctl_fail_as(run->ctl, CTL_NO, CODE(cancelled_late), "host %s is disarmed: %s",
			step->name, step->too_late);
		result = result == CTL_OK ? CTL_NO : result;
	}
	return result;
}

/* For diff and --dry-run: reports the refusal that applying the plan would meet. The differences are
 * useful without that, so a viewer or a node without a quorum gets only a warning. */
static int preview(struct run *run)
{
	if (run->plan.count == 0)
		return CTL_OK;
	const int result = try_plan(run);
	const char *why = run->outcome.text;

	if (run->outcome.is_judged) {
		tell_cause(run, result);
		/* For diff, CTL_NO means that the changes can be applied. */
		return ctl_fail(run->ctl, result == CTL_NO ? CTL_REFUSED : (enum ctl_exit)result,
			"the cluster would refuse these changes, and apply none of them");
	}
	if (result != CTL_OK)
		ctl_warn(run->ctl, "not_validated", CODE(not_validated),
			"the cluster has not validated these changes, so it may refuse them: %.*s",
			(int)strcspn(why, "\n"), why);
	return CTL_OK;
}

static int cmd_diff(struct ctl *ctl, const struct invocation *in)
{
	struct run run = {.ctl = ctl, .review.trial.is_preview = true};
	int result = run_open(&run, in);

	if (result == CTL_OK)
		result = run_plan(&run, true);
	if (result == CTL_OK)
		result = compare_images(&run, ctl->out);
	if (result == CTL_OK) {
		record_plan(&run, NULL);
		site_plan_show(&run.plan, false, ctl->out);
		note_serials(&run);
		note_steps(&run);
		site_confirm_warn(ctl, &run.plan, effects_of(&run));
	}
	if (result == CTL_OK)
		result = preview(&run);
	if (result == CTL_OK) {
		print_sum(&run, ctl->out);
		if (changes_of(&run) > 0) {
			fprintf(ctl->out,
				"   apply with: pxectl apply -f %s%s%s%s --if-revision %" PRIu64,
				file_of(ctl, in), run.prune ? " --prune" : "",
				run.allows_empty ? " --allow-empty" : "",
				run.arms_all ? " --arm-after-restore" : "", run.have.revision);
			if (site_confirm_has_harm(&run.plan, effects_of(&run)))
				fputs("   # a script also needs --yes", ctl->out);
			result = CTL_NO;
		}
		fputc('\n', ctl->out);
	}
	run_close(&run);
	return result;
}

static int apply(struct run *run, bool dry_run)
{
	FILE *out = run->ctl->out;
	sigset_t signals;
	int result = compare_images(run, out);

	if (result != CTL_OK)
		return result;
	if (dry_run || changes_of(run) == 0)
		record_plan(run, NULL);
	if (changes_of(run) == 0) {
		note_serials(run);
		if (!dry_run) {
			site_serials_confirm(run->ctl, run->site, &run->have);
			record_applied(run, run->have.revision);
		}
		fputs("0 changes: ", out);
		site_kept_print(run->site, &run->have, out);
		print_not_armed(run, out);
		fprintf(out, " (revision %" PRIu64 ")\n", run->have.revision);
		return CTL_OK;
	}
	if (dry_run || shows_text(run->ctl))
		site_plan_show(&run->plan, !dry_run && run->plan.count > SHOWN_STEPS, out);
	else if (!run->ctl->yes)
		site_plan_show(&run->plan, true, run->ctl->err); /* what is asked for */
	if (dry_run) {
		note_serials(run);
		note_steps(run);
		site_confirm_warn(run->ctl, &run->plan, effects_of(run));
		result = preview(run);
		print_sum(run, out);
		fprintf(out, "; nothing was done (revision %" PRIu64 ")\n", run->have.revision);
		return result;
	}
	result = confirm(run);
	if (result == CTL_OK)
		result = push_images(run);
	if (result != CTL_OK)
		return result;
	sigprocmask(SIG_BLOCK, NULL, &signals);
	result = make_changes(run, &signals);
	if (run->images.count > 0)
		site_apply_check_images(run->ctl, run->site);
	if (result == CTL_OK)
		tell_success(run);
	else
		tell_refusal(run, result);
	for (size_t i = 0; i < run->plan.count && result == CTL_OK; i++)
		if (run->plan.steps[i].step != SITE_MAKE_WAY)
			subnet_reach_note_change(
				run->ctl, run->plan.steps[i].before, run->plan.steps[i].after);
	fflush(out);
	result = tell_late_stops(run, result);
	ctl_release_signals(run->ctl, &signals);
	return result;
}

static int cmd_apply(struct ctl *ctl, const struct invocation *in)
{
	struct run run = {.ctl = ctl};
	bool dry_run = command_flag(in, "dry-run");
	int result = run_open(&run, in);

	ctl->reads_newest = !dry_run;
	run.review.trial.is_preview = dry_run;
	if (result == CTL_OK)
		result = run_plan(&run, true);
	if (result == CTL_OK)
		result = apply(&run, dry_run);
	run_close(&run);
	return result;
}

/* validate and diff take only the first of these. */
#define VALIDATE_OPTIONS site_options, 1, 0, NULL
#define DIFF_OPTIONS     site_options, 5, 0, NULL

static const struct command_option site_options[] = {
	{"file", "FILE", false, "the site file or CSV table (or -f FILE); - is standard input"},
	/* diff and apply */
	{"prune", NULL, false, "also remove what this file created and no longer contains"},
	{"allow-empty", NULL, false,
		"with --prune: also if the file has no object, or includes an empty one"},
	{"merge", NULL, false,
		"the default: hosts of a table keep the settings that have no column"},
	{"arm-after-restore", NULL, false,
		"also arm first once serials, as for new machines; they are otherwise only recorded"},
	/* only apply */
	{"dry-run", NULL, false, "show what would change, change nothing"},
	{"if-revision", "N", false,
		"apply only if the cluster is still at revision N, which diff prints"},
};

static const struct command_option export_options[] = {
	{"csv", NULL, false, "print only the hosts, as a table that apply reads back unchanged"},
};

const struct command site_commands[] = {
	{"validate", NULL, "[FILE]", 0, 1, "check a site file, without contacting the cluster",
		"Errors are reported with file, line and column. Included files, scripts and "
		"templates are read, too. A name that the file does not define causes only a "
		"warning, as it may exist in the cluster; diff and apply look there.",
		"  pxectl validate -f site.yaml", VALIDATE_OPTIONS, cmd_validate},
	{"diff", NULL, "[FILE]", 0, 1, "show what applying a site file would change",
		"Exit code 0: nothing would change. 1: something would. If the cluster would refuse "
		"the changes, the reason and the exit code are those of apply.",
		"  pxectl diff -f site.yaml", DIFF_OPTIONS, cmd_diff},
	{"apply", NULL, "[FILE]", 0, 1, "make the cluster match a site file",
		"Objects that are not in the file are kept. It is safe to run this again, even "
		"after an interruption.",
		"  pxectl apply -f site.yaml --dry-run\n"
		"  pxectl apply -f rack7.csv\n"
		"  pxectl apply -f site.yaml --if-revision 18342",
		OPTIONS(site_options), cmd_apply},
	{"export", NULL, "[HOST ...]", 0, COMMAND_ARGS_MAX,
		"print the cluster's configuration as a site file",
		"Exports everything except nodes, keys, leases and image files. With --csv, "
		"hosts can be selected as for host list.",
		"  pxectl export > site.yaml\n"
		"  pxectl export --csv @rack7 > rack7.csv",
		OPTIONS(export_options), cmd_export},
	{0},
};
