#include "proto/patch/hosts_job.h"

#include "proto/base/mem.h"
#include "proto/base/text_set.h"
#include "proto/codec/outcome.h"
#include "proto/codec/report.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/diag/codes/review.h"
#include "proto/filter/filter_notes.h"
#include "proto/msg/msg_copy.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define STATUS(name) PXE__ADMIN_STATUS__ADMIN_##name
/* Each conflict means that another change was committed, so this many jobs can run at once. */
#define PLANS_MAX 32

enum stage { PLANNING, APPLYING, ENDED };

struct hosts_job {
	const struct hosts_view *view;
	void *ctx;
	Pxe__HostsChange *change;
	enum stage stage;
	int code;
	unsigned plans;
	Pxe__HostsPlan *plan;
	char **names; /* of the plan's hosts */
	struct outcomes outcomes;
	size_t next, end; /* the hosts of the current request */
	struct {
		Pxe__HostsChange set;
		Pxe__HostsPlan plan;
		Pxe__Change change;
		Pxe__Command command;
		Pxe__Delete removal;
		Pxe__BootCancel cancel;
	} request;
};

struct hosts_job *hosts_job_new(
	const Pxe__HostsChange *change, const struct hosts_view *view, void *ctx)
{
	struct hosts_job *job = mem_alloc(sizeof *job);

	*job = (struct hosts_job){.view = view, .ctx = ctx, .change = msg_copy(&change->base)};
	return job;
}

void hosts_job_free(struct hosts_job *job)
{
	pxe__hosts_change__free_unpacked(job->change, NULL);
	pxe__hosts_plan__free_unpacked(job->plan, NULL);
	free(job->outcomes.of);
	free(job->names);
	free(job);
}

const Pxe__HostsPlan *hosts_job_plan(const struct hosts_job *job)
{
	return job->plan;
}

/* ---- reporting */

static void set_outcomes(struct hosts_job *job, size_t begin, size_t end, enum outcome outcome)
{
	for (size_t i = begin; i < end; i++) {
		job->outcomes.of[i] = outcome;
		job->view->outcome(job->ctx, job->names[i], outcome_word(outcome), NULL);
	}
}

/* The first failure gives the code, but none may hide an unknown outcome. */
static void fail(struct hosts_job *job, const char *host, Pxe__AdminStatus status,
	const Pxe__Refusal *refusal, const char *text)
{
	if (job->code == 0 || status == STATUS(UNKNOWN_OUTCOME))
		job->code = (int)status;
	job->view->error(job->ctx, host, (int)status, refusal, text);
}

static void report_done(const struct hosts_job *job, const char *host, const Pxe__AdminReply *reply,
	const Pxe__ChangeDone *done, const char *what)
{
	char *line = mem_printf("%s%s%s (revision %" PRIu64 ")", what,
		done->detail[0] != '\0' ? ": " : "", done->detail, done->revision);

	job->view->done(job->ctx, host, reply, done, line);
	free(line);
}

static void end_malformed(struct hosts_job *job)
{
	set_outcomes(job, job->next, job->end, OUTCOME_UNKNOWN);
	fail(job, NULL, job->stage == APPLYING ? STATUS(UNKNOWN_OUTCOME) : STATUS(REFUSED), NULL,
		"the node's reply is malformed");
	job->stage = ENDED;
}

/* ---- the plan */

static void adopt_plan(struct hosts_job *job, const Pxe__HostsPlan *plan)
{
	job->code = job->view->confirm(job->ctx, plan);
	job->stage = job->code == 0 ? APPLYING : ENDED;
	if (job->code != 0)
		return;
	pxe__hosts_plan__free_unpacked(job->plan, NULL);
	job->plan = msg_copy(&plan->base);
	job->names = mem_realloc(job->names, plan->n_hosts, sizeof *job->names);
	for (size_t i = 0; i < plan->n_hosts; i++)
		job->names[i] = job->plan->hosts[i]->name;
	job->outcomes = (struct outcomes){.plural = "hosts",
		.done = job->change->action == HOSTS_ACTION(REMOVE) ? "removed" : "disarmed",
		.names = (const char *const *)job->names,
		.of = mem_realloc(job->outcomes.of, plan->n_hosts, sizeof(enum outcome)),
		.count = plan->n_hosts};
	set_outcomes(job, 0, plan->n_hosts, OUTCOME_NOT_STARTED);
}

static void take_plan(struct hosts_job *job, const Pxe__AdminReply *reply)
{
	const Pxe__HostsPlan *plan =
		reply->body_case == PXE__ADMIN_REPLY__BODY_HOSTS_PLAN ? reply->hosts_plan : NULL;

	if (job->plans++ == 0 && plan != NULL && plan->selected != NULL)
		job->view->selected(job->ctx, plan->selected);
	if (reply->status != STATUS(OK)) {
		fail(job, NULL, reply->status, reply->refusal, reply->message);
		job->stage = ENDED;
	} else if (plan == NULL || plan->n_hosts == 0 || plan->review == NULL) {
		end_malformed(job);
	} else {
		adopt_plan(job, plan);
	}
}

/* ---- all hosts in one commit */

static const Pxe__ChangesDone *changes_of(const Pxe__AdminReply *reply)
{
	return reply->body_case == PXE__ADMIN_REPLY__BODY_CHANGES_DONE ? reply->changes_done : NULL;
}

static bool is_outdated(const Pxe__AdminReply *reply)
{
	if (reply->status != STATUS(CONFLICT))
		return false;
	if (changes_of(reply) != NULL)
		return changes_of(reply)->refused == 0;
	/* The answer to a retry may lack the code. */
	return reply->refusal == NULL || reply->refusal->code[0] == '\0' ||
	       strcmp(reply->refusal->code, CODE_NAME(revision_changed)) == 0;
}

static void take_set_refusal(struct hosts_job *job, const Pxe__AdminReply *reply)
{
	const size_t refused = changes_of(reply) != NULL ? changes_of(reply)->refused : 0;
	const char *host =
		refused > 0 && refused <= job->end ? job->plan->hosts[refused - 1]->name : NULL;
	char *text = mem_printf("%s%s%s%s", host != NULL ? host : "", host != NULL ? ": " : "",
		reply->message, reply->message[0] != '\0' ? "\n  No host was changed" : "");

	set_outcomes(job, 0, job->end, host != NULL ? OUTCOME_NOT_STARTED : OUTCOME_FAILED);
	if (host != NULL)
		job->view->outcome(job->ctx, host, REPORT_FAILED, reply->message);
	fail(job, NULL, reply->status, reply->refusal, text);
	free(text);
}

/* A host that loses a card to a selected one has changed too. */
static void list_changed(const struct hosts_job *job, struct text_set *names)
{
	const Pxe__Review *review = job->plan->review;

	for (size_t i = 0; i < job->end; i++)
		text_set_add(names, job->names[i]);
	for (size_t i = 0; i < review->n_warnings; i++) {
		const Pxe__Diagnostic *warning = review->warnings[i];

		if (strcmp(warning->code, CODE_NAME(card_taken)) == 0 && warning->object != NULL &&
			text_set_add(names, warning->object->name))
			job->view->outcome(
				job->ctx, warning->object->name, outcome_word(OUTCOME_DONE), NULL);
	}
}

static void take_set_success(struct hosts_job *job, const Pxe__AdminReply *reply, uint64_t revision)
{
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	char what[48], names[FILTER_NAMES_BYTES];
	struct text_set changed = {0};

	set_outcomes(job, 0, job->end, OUTCOME_DONE);
	list_changed(job, &changed);
	done.revision = revision;
	done.detail = filter_notes_names(changed.texts, changed.count, changed.count, names);
	snprintf(what, sizeof what, "%zu host%s changed", changed.count,
		changed.count == 1 ? "" : "s");
	report_done(job, NULL, reply, &done, what);
	text_set_fini(&changed);
}

static void take_set(struct hosts_job *job, const Pxe__AdminReply *reply)
{
	if (is_outdated(reply) && job->plans < PLANS_MAX) {
		set_outcomes(job, 0, job->end, OUTCOME_NOT_STARTED);
		job->end = 0;
		job->stage = PLANNING;
		return;
	}
	if (reply->status == STATUS(UNKNOWN_OUTCOME)) {
		set_outcomes(job, 0, job->end, OUTCOME_UNKNOWN);
		fail(job, NULL, reply->status, reply->refusal, reply->message);
	} else if (reply->status != STATUS(OK)) {
		take_set_refusal(job, reply);
	} else if (reply->body_case == PXE__ADMIN_REPLY__BODY_DONE) {
		take_set_success(job, reply, reply->done->revision);
	} else if (changes_of(reply) != NULL && changes_of(reply)->n_done == job->end) {
		take_set_success(job, reply, changes_of(reply)->done[0]->revision);
	} else {
		end_malformed(job);
	}
	job->stage = ENDED;
}

/* ---- one commit for each host */

static char *describe(const struct hosts_job *job, const char *host, uint64_t rollout)
{
	if (job->change->action == HOSTS_ACTION(REMOVE))
		return mem_printf("host %s removed", host);
	return rollout != 0 ? mem_printf("host %s is taken out of rollout %" PRIu64, host, rollout)
			    : mem_printf("host %s boots normally again", host);
}

/* A script may accept the code for a host that was not armed, which must therefore not hide this one. */
static void fail_late(struct hosts_job *job, const char *host, const char *detail)
{
	Pxe__Refusal refusal = PXE__REFUSAL__INIT;

	refusal.code = (char *)(uintptr_t)CODE_NAME(cancelled_late); /* only read */
	refusal.fact = mem_printf(
		"host %s is disarmed, but what it has loaded may be erasing a disk", host);
	if (job->code == STATUS(NOT_FOUND))
		job->code = 0;
	fail(job, host, STATUS(NO), &refusal, refusal.fact);
	job->outcomes.of[job->next] = OUTCOME_FAILED;
	job->outcomes.done = "stopped in time"; /* this host is disarmed too */
	job->view->outcome(job->ctx, host, REPORT_FAILED, detail);
	free(refusal.fact);
}

/* A host without an armed boot is an error only if its name was typed, because it may be mistyped. A
 * refusal ends a removal. A cancel continues, so that no other host stays armed. */
static void take_host(struct hosts_job *job, const Pxe__AdminReply *reply)
{
	const Pxe__PlannedHost *host = job->plan->hosts[job->next];
	const bool cancels = job->change->action == HOSTS_ACTION(CANCEL);

	if (cancels && reply->status == STATUS(NOT_FOUND) && !host->is_named) {
		set_outcomes(job, job->next, job->end, OUTCOME_SKIPPED);
	} else if (reply->status != STATUS(OK)) {
		set_outcomes(job, job->next, job->end, outcome_of_code((int)reply->status));
		fail(job, host->name, reply->status, reply->refusal, reply->message);
		if (!cancels || outcome_ends_all((int)reply->status))
			job->stage = ENDED;
	} else if (reply->body_case == PXE__ADMIN_REPLY__BODY_DONE) {
		char *what = describe(job, host->name, host->rollout);

		set_outcomes(job, job->next, job->end, OUTCOME_DONE);
		report_done(job, host->name, reply, reply->done, what);
		if (outcome_is_late(reply->done->cancelled))
			fail_late(job, host->name, reply->done->detail);
		free(what);
	} else {
		end_malformed(job);
	}
	job->next++;
}

static void skip_idle_hosts(struct hosts_job *job)
{
	for (; job->next < job->plan->n_hosts; job->next++) {
		if (!job->plan->hosts[job->next]->is_idle || job->plan->hosts[job->next]->is_named)
			return;
		set_outcomes(job, job->next, job->next + 1, OUTCOME_SKIPPED);
	}
	job->stage = ENDED;
}

/* ---- the steps */

static ProtobufCMessage *request_set(struct hosts_job *job)
{
	Pxe__HostsPlan *plan = &job->request.plan;

	pxe__hosts_plan__init(plan);
	plan->id = job->plan->id;
	plan->revision = job->plan->revision;
	plan->hosts = job->plan->hosts;
	plan->n_hosts = job->plan->n_hosts;
	job->request.set = *job->change;
	job->request.set.select = NULL;
	job->request.set.plan = plan;
	return &job->request.set.base;
}

static ProtobufCMessage *request_host(struct hosts_job *job, const Pxe__PlannedHost *host)
{
	Pxe__Command *command = &job->request.command;

	pxe__command__init(command);
	if (job->change->action == HOSTS_ACTION(REMOVE)) {
		command->op_case = PXE__COMMAND__OP_REMOVE;
		command->remove = &job->request.removal;
		pxe__delete__init(command->remove);
		command->remove->kind = PXE__OBJECT_KIND__OBJECT_HOST;
		command->remove->name = host->name;
	} else {
		command->op_case = PXE__COMMAND__OP_BOOT_CANCEL;
		command->boot_cancel = &job->request.cancel;
		pxe__boot_cancel__init(command->boot_cancel);
		command->boot_cancel->host = host->name;
	}
	pxe__change__init(&job->request.change);
	job->request.change.command = command;
	return &job->request.change.base;
}

ProtobufCMessage *hosts_job_next(struct hosts_job *job, bool should_stop)
{
	const bool is_set = job->change->action == HOSTS_ACTION(SET);

	if (job->stage == APPLYING && !is_set)
		skip_idle_hosts(job);
	if (should_stop && job->stage != ENDED) {
		set_outcomes(job, job->next, job->end, OUTCOME_NOT_STARTED);
		if (job->code == 0)
			fail(job, NULL, STATUS(NO), NULL, "interrupted");
		job->stage = ENDED;
	}
	if (job->stage != APPLYING)
		return job->stage == PLANNING ? &job->change->base : NULL;
	job->end = is_set ? job->plan->n_hosts : job->next + 1;
	if (job->outcomes.of[job->next] != OUTCOME_RUNNING)
		set_outcomes(job, job->next, job->end, OUTCOME_RUNNING);
	return is_set ? request_set(job) : request_host(job, job->plan->hosts[job->next]);
}

bool hosts_job_is_planning(const struct hosts_job *job)
{
	return job->stage == PLANNING;
}

bool hosts_job_is_reviewed(const struct hosts_job *job)
{
	/* A single host may get a new address, which only its commit probes. */
	return job->stage == APPLYING && job->change->action == HOSTS_ACTION(SET) &&
	       job->plan->n_hosts > 1;
}

const char *hosts_job_host(const struct hosts_job *job)
{
	return job->stage == APPLYING && job->change->action != HOSTS_ACTION(SET)
		       ? job->names[job->next]
		       : NULL;
}

void hosts_job_take(struct hosts_job *job, const Pxe__AdminReply *reply)
{
	if (job->stage == PLANNING)
		take_plan(job, reply);
	else if (job->change->action == HOSTS_ACTION(SET))
		take_set(job, reply);
	else
		take_host(job, reply);
}

/* ---- the summary */

static void list_outcomes(struct hosts_job *job)
{
	char *summary = outcome_summary(&job->outcomes), *lists = outcome_lists(&job->outcomes);

	fail(job, NULL, STATUS(NO), NULL, summary);
	job->view->list(job->ctx, lists);
	free(lists);
	free(summary);
}

int hosts_job_finish(struct hosts_job *job)
{
	const size_t count = job->outcomes.count,
		     done = outcome_count(&job->outcomes, OUTCOME_DONE);
	char text[128];

	if (job->plan == NULL || job->change->action == HOSTS_ACTION(SET))
		return job->code;
	if (job->code != 0 && count > 1) {
		list_outcomes(job);
	} else if (job->code == 0 && done == 0) {
		fail(job, NULL, STATUS(NOT_FOUND), NULL,
			"no selected host has an armed one-time boot");
	} else if (job->code == 0 && done < count) {
		snprintf(text, sizeof text,
			"%zu of the %zu selected hosts had no armed one-time boot", count - done,
			count);
		job->view->note(job->ctx, text);
	}
	return job->code;
}
