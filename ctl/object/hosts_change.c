#include "ctl/object/hosts_change.h"

#include "ctl/cli/ctl_report.h"
#include "ctl/client/each.h"
#include "ctl/client/select.h"
#include "ctl/object/change_review.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/base/text_set.h"
#include "proto/codec/outcome.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/review.h"
#include "proto/filter/filter_notes.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"

#include <inttypes.h>

#define SET_IDLE_MS  20000
#define SET_TOTAL_MS 90000
/* Each conflict means that another change was committed, so this many commands can run at once. */
#define PLANS_MAX 32
/* Below this level, a plan may come from a node of 0.8.0, which probes a new address only in a trial. */
#define STATE_LEVEL_PLAN_PROBES 9

struct run {
	struct ctl *ctl;
	const struct invocation *in;
	Pxe__HostsChange change;
	Pxe__AdminReply *reply; /* the final one to the last HostsChange; empty if none has come */
	Pxe__HostsPlan *plan;
	struct select_names names; /* of the plan's hosts, from which it borrows them */
	struct each_job job;
	size_t next;  /* the host of the job's next step */
	bool is_late; /* a cancel may have come too late to save a disk */
};

/* ---- requests */

static void keep_reply(void *ctx, const Pxe__AdminReply *reply)
{
	struct run *run = ctx;

	pxe__admin_reply__free_unpacked(run->reply, NULL);
	run->reply = msg_copy(&reply->base);
}

static bool on_reply(void *run, const Pxe__AdminReply *reply)
{
	if (!reply->more)
		keep_reply(run, reply);
	return true;
}

/* Does not print its error. */
static int send_request(struct run *run, const Pxe__HostsChange *change, struct client_call call)
{
	keep_reply(run, &(Pxe__AdminReply)PXE__ADMIN_REPLY__INIT);
	call.on_reply = on_reply;
	call.on_refused = keep_reply;
	call.ctx = run;
	return client_try_stream(run->ctl, &change->base, &call);
}

static int request_plan(struct run *run)
{
	const int result = send_request(run, &run->change, (struct client_call){0});
	const Pxe__HostsPlan *plan = run->reply->body_case == PXE__ADMIN_REPLY__BODY_HOSTS_PLAN
					     ? run->reply->hosts_plan
					     : NULL;

	if (run->plan == NULL && plan != NULL)
		select_print_notes(run->ctl, plan->selected);
	if (result != CTL_OK)
		return client_report(run->ctl, result);
	if (plan == NULL || plan->n_hosts == 0 || plan->review == NULL)
		return client_malformed(run->ctl);
	pxe__hosts_plan__free_unpacked(run->plan, NULL);
	run->plan = msg_copy(&plan->base);
	run->names.name = mem_realloc(run->names.name, plan->n_hosts, sizeof(char *));
	run->names.count = plan->n_hosts;
	for (size_t i = 0; i < plan->n_hosts; i++)
		run->names.name[i] = run->plan->hosts[i]->name;
	return CTL_OK;
}

/* The node may have made the change. */
static int fail_malformed(const struct ctl *ctl)
{
	return ctl_fail(ctl, CTL_UNKNOWN, CLIENT_MALFORMED);
}

static void print_done(const struct ctl *ctl, const char *what, const Pxe__ChangeDone *done)
{
	ctl_record_done(ctl, report_part_message(&done->base));
	if (!ctl->quiet)
		fprintf(ctl->out, "%s%s%s (revision %" PRIu64 ")\n", what,
			done->detail[0] != '\0' ? ": " : "", done->detail, done->revision);
	fflush(ctl->out);
}

/* ---- host set: all hosts in one commit */

/* Such a command has the texts of any other object, and the time limits of a small change. */
static bool names_one_host(const struct run *run)
{
	return run->in->arg_count == 1 && select_is_plain(run->in->args[0]);
}

static void record_all(const struct run *run, const char *outcome)
{
	ctl_record_results(
		run->ctl, (const char *const *)run->names.name, run->names.count, outcome);
}

/* The commit requires the plan's revision, so it has no harms but those that the operator has accepted. */
static int commit_plan(struct run *run)
{
	Pxe__HostsChange change = run->change;
	Pxe__HostsPlan plan = PXE__HOSTS_PLAN__INIT;
	struct client_call call = {.is_confirmed = true};

	plan.id = run->plan->id;
	plan.revision = run->plan->revision;
	plan.hosts = run->plan->hosts;
	plan.n_hosts = run->plan->n_hosts;
	change.select = NULL;
	change.plan = &plan;
	if (!names_one_host(run)) {
		call.idle_ms = SET_IDLE_MS;
		call.total_ms = run->ctl->timeout_ms != 0 ? run->ctl->timeout_ms : SET_TOTAL_MS;
	}
	record_all(run, REPORT_RUNNING);
	return send_request(run, &change, call);
}

static const Pxe__ChangesDone *changes_of(const Pxe__AdminReply *reply)
{
	return reply->body_case == PXE__ADMIN_REPLY__BODY_CHANGES_DONE ? reply->changes_done : NULL;
}

static bool is_outdated(const Pxe__AdminReply *reply)
{
	if (changes_of(reply) != NULL)
		return changes_of(reply)->refused == 0;
	/* The answer to a retry may lack the code. */
	return reply->refusal == NULL || reply->refusal->code[0] == '\0' ||
	       strcmp(reply->refusal->code, CODE_NAME(revision_changed)) == 0;
}

static int report_set_failure(const struct run *run, int result)
{
	const struct ctl *ctl = run->ctl;
	const size_t refused = changes_of(run->reply) != NULL ? changes_of(run->reply)->refused : 0;
	const char *host = result != CTL_UNKNOWN && refused > 0 && refused <= run->names.count
				   ? run->names.name[refused - 1]
				   : NULL;

	record_all(run, host != NULL ? REPORT_NOT_STARTED : each_outcome(result));
	if (host != NULL)
		ctl_record_result(ctl, host, REPORT_FAILED,
			json_pack("{s:o}", "text", msg_json_text(client_error(ctl))));
	if (result == CTL_UNKNOWN || names_one_host(run))
		return client_report(ctl, result);
	return ctl_fail_refusal(ctl, (enum ctl_exit)result, client_refusal(ctl),
		"%s%s%s\n  No host was changed", host != NULL ? host : "", host != NULL ? ": " : "",
		client_error(ctl));
}

/* A host that loses a card to a selected one has changed too. The caller releases the set. */
static struct text_set list_changed(const struct run *run)
{
	const Pxe__Review *review = run->plan->review;
	struct text_set names = {0};

	for (size_t i = 0; i < run->names.count; i++)
		text_set_add(&names, run->names.name[i]);
	for (size_t i = 0; i < review->n_warnings; i++)
		if (strcmp(review->warnings[i]->code, CODE_NAME(card_taken)) == 0 &&
			review->warnings[i]->object != NULL)
			text_set_add(&names, review->warnings[i]->object->name);
	return names;
}

/* The nodes choose automatic addresses in the commit, so only the stored hosts have them. */
static void print_addresses(const struct run *run)
{
	const Pxe__ObjectList *list;

	if (run->ctl->quiet || edit_auto_subnet(command_text(run->in, "ip")) == NULL ||
		client_try_objects(run->ctl, KIND(HOST), "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < run->names.count; i++) {
		const Pxe__Host *host =
			(const void *)kind_find(list, KIND(HOST), run->names.name[i]);

		for (size_t k = 0; host != NULL && msg_host_ip(host, k) != 0; k++)
			fprintf(run->ctl->out, "host %s reserves %s\n", host->name,
				TEXT_IP(msg_host_ip(host, k)));
	}
}

static void report_set_success(const struct run *run, uint64_t revision)
{
	struct text_set changed = list_changed(run);
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	char what[48], names[FILTER_NAMES_BYTES];

	ctl_record_results(
		run->ctl, (const char *const *)changed.texts, changed.count, REPORT_DONE);
	done.revision = revision;
	done.detail = filter_notes_names(changed.texts, changed.count, changed.count, names);
	snprintf(what, sizeof what, "%zu host%s changed", changed.count,
		changed.count == 1 ? "" : "s");
	if (names_one_host(run)) {
		objects_print_host(run->ctl, run->names.name[0], "changed", revision);
	} else {
		print_done(run->ctl, what, &done);
		print_addresses(run);
	}
	for (size_t i = 0; i < run->plan->n_notes; i++)
		edit_print_note(run->ctl, run->plan->notes[i]);
	change_review_print(run->ctl);
	text_set_fini(&changed);
}

static int report_set(const struct run *run, int result)
{
	const Pxe__ChangesDone *all = changes_of(run->reply);

	if (result != CTL_OK)
		return report_set_failure(run, result);
	if (run->reply->body_case != PXE__ADMIN_REPLY__BODY_DONE &&
		(all == NULL || all->n_done != run->names.count)) {
		record_all(run, REPORT_UNKNOWN);
		return fail_malformed(run->ctl);
	}
	report_set_success(run, all != NULL ? all->done[0]->revision : run->reply->done->revision);
	return CTL_OK;
}

static bool may_lack_probe(const struct run *run)
{
	const char *ip = command_text(run->in, "ip");

	return run->reply->level < STATE_LEVEL_PLAN_PROBES && names_one_host(run) && ip != NULL &&
	       edit_auto_subnet(ip) == NULL;
}

static int set_hosts(struct run *run)
{
	if (names_one_host(run) && edit_check_name(run->ctl, "host", run->in->args[0]) != CTL_OK)
		return CTL_USAGE;
	for (unsigned plans = 1;; plans++) {
		int result = request_plan(run);

		if (result == CTL_OK && may_lack_probe(run))
			return objects_set(run->ctl, run->in);
		if (result == CTL_OK)
			result = change_review_take(
				run->ctl, run->plan->review, !names_one_host(run));
		if (result != CTL_OK)
			return result;
		result = commit_plan(run);
		if (result != CTL_CONFLICT || !is_outdated(run->reply) || plans == PLANS_MAX)
			return report_set(run, result);
		record_all(run, REPORT_NOT_STARTED);
	}
}

/* ---- host remove and boot cancel: one commit for each host */

/* Does not print its error. */
static int send_command(
	struct ctl *ctl, const ProtobufCMessage *op, const Pxe__AdminReply **ret_reply)
{
	Pxe__Command command = msg_command(op);
	Pxe__Change change = PXE__CHANGE__INIT;

	change.command = &command;
	return client_try_request(ctl, &change.base, CLIENT_ANY_REPLY, ret_reply);
}

/* Frees `what`. */
static int report_host(const struct ctl *ctl, const Pxe__AdminReply *reply, char *what)
{
	const int result =
		reply->body_case == PXE__ADMIN_REPLY__BODY_DONE ? CTL_OK : fail_malformed(ctl);

	if (result == CTL_OK)
		print_done(ctl, what, reply->done);
	free(what);
	return result;
}

static int remove_host(struct ctl *ctl, const char *name, const void *ctx)
{
	Pxe__Delete removal = PXE__DELETE__INIT;
	const Pxe__AdminReply *reply;

	(void)ctx;
	removal.kind = KIND(HOST);
	removal.name = (char *)(uintptr_t)name; /* only read */
	const int result = send_command(ctl, &removal.base, &reply);

	return result != CTL_OK ? client_report(ctl, result)
				: report_host(ctl, reply, mem_printf("host %s removed", name));
}

static int fail_late(struct run *run, const char *name, const char *detail)
{
	Pxe__Refusal refusal = PXE__REFUSAL__INIT;

	refusal.code = (char *)(uintptr_t)CODE_NAME(cancelled_late); /* only read */
	refusal.fact = mem_printf(
		"host %s is disarmed, but what it has loaded may be erasing a disk", name);
	ctl_fail_refusal(run->ctl, CTL_NO, &refusal, "%s", refusal.fact);
	ctl_record_result(
		run->ctl, name, REPORT_FAILED, json_pack("{s:o}", "text", msg_json_text(detail)));
	free(refusal.fact);
	run->is_late = true;
	run->job.done = "stopped in time"; /* this host is disarmed too */
	return CTL_NO;
}

/* A host without an armed boot is an error only if its name was typed, because it may be mistyped. */
static int cancel_boot(struct ctl *ctl, const char *name, const void *ctx)
{
	struct run *run = *(struct run *const *)ctx;
	const Pxe__PlannedHost *host = run->plan->hosts[run->next++];
	Pxe__BootCancel cancel = PXE__BOOT_CANCEL__INIT;
	const Pxe__AdminReply *reply;

	if (host->is_idle && !host->is_named)
		return EACH_SKIPPED;
	cancel.host = host->name;
	int result = send_command(ctl, &cancel.base, &reply);

	if (result == CTL_NOT_FOUND && !host->is_named)
		return EACH_SKIPPED;
	if (result != CTL_OK)
		return client_report(ctl, result);
	result = report_host(ctl, reply,
		host->rollout != 0 ? mem_printf("host %s is taken out of rollout %" PRIu64, name,
					     host->rollout)
				   : mem_printf("host %s boots normally again", name));
	return result == CTL_OK && outcome_is_late(reply->done->cancelled)
		       ? fail_late(run, name, reply->done->detail)
		       : result;
}

static int run_job(struct run *run)
{
	int result = request_plan(run);

	if (result == CTL_OK && run->change.action == HOSTS_ACTION(REMOVE) &&
		!select_are_plain(run->in->args, run->in->arg_count))
		result = select_confirm(run->ctl, &run->names, "removed");
	if (result == CTL_OK)
		result = change_review_take(run->ctl, run->plan->review, true);
	return result != CTL_OK ? result
				: each_run(run->ctl, (const char *const *)run->names.name,
					  run->names.count, &run->job);
}

static int remove_hosts(struct run *run)
{
	run->job = (struct each_job){.plural = "hosts", .done = "removed", .step = remove_host};
	return run_job(run);
}

/* A refusal does not end the command, so that no other host stays armed. */
static int cancel_boots(struct run *run)
{
	size_t done = 0;

	run->job = (struct each_job){.plural = "hosts",
		.done = "disarmed",
		.continues = true,
		.step = cancel_boot,
		.ctx = &run,
		.ret_done = &done};
	const int result = run_job(run);

	/* A script may accept the code for a host that was not armed, so it must not hide a late cancel. */
	if (result != CTL_OK)
		return result == CTL_NOT_FOUND && run->is_late ? CTL_NO : result;
	if (done == 0)
		return ctl_fail(
			run->ctl, CTL_NOT_FOUND, "no selected host has an armed one-time boot");
	if (done < run->names.count)
		ctl_note(run->ctl, "%zu of the %zu selected hosts had no armed one-time boot",
			run->names.count - done, run->names.count);
	return CTL_OK;
}

/* ---- all three */

int hosts_change_run(struct ctl *ctl, const struct invocation *in, Pxe__HostsAction action)
{
	struct run run = {.ctl = ctl, .in = in, .change = PXE__HOSTS_CHANGE__INIT};
	Pxe__HostEdit edits[COMMAND_GIVEN_MAX], *patch[COMMAND_GIVEN_MAX];
	Pxe__Select select = PXE__SELECT__INIT;

	/* These strings are only read. */
	select.words = (char **)(uintptr_t)in->args;
	select.n_words = in->arg_count;
	select.use = action == HOSTS_ACTION(REMOVE) ? PXE__SELECT_FOR__SELECT_INTERRUPT
						    : PXE__SELECT_FOR__SELECT_CHANGE;
	for (size_t i = 0; action == HOSTS_ACTION(SET) && i < in->given_count; i++) {
		pxe__host_edit__init(&edits[i]);
		edits[i].option = (char *)(uintptr_t)in->given[i].option;
		edits[i].value = (char *)(uintptr_t)in->given[i].value;
		patch[run.change.n_patch++] = &edits[i];
	}
	run.change.action = action;
	run.change.select = &select;
	run.change.patch = patch;
	const int result = action == HOSTS_ACTION(SET)      ? set_hosts(&run)
			   : action == HOSTS_ACTION(REMOVE) ? remove_hosts(&run)
							    : cancel_boots(&run);

	pxe__admin_reply__free_unpacked(run.reply, NULL);
	pxe__hosts_plan__free_unpacked(run.plan, NULL);
	free(run.names.name);
	return result;
}
