#include "ctl/site/apply/site_send.h"

#include "ctl/client/client.h"
#include "ctl/site/plan/site_commit.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/codec/outcome.h"
#include "proto/msg/msg_copy.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define IDLE_MS        20000
#define TOTAL_MS       90000
#define TRIAL_RETRY_MS 500
/* A node tries so many changes in one event-loop iteration, without a copy of its state. */
#define IN_PLACE_MAX 256

/* The changes from `first` to `end` as a request, and what the reply says about them. */
struct commit {
	size_t first, end;
	Pxe__Changes changes;
	struct site_command *commands;
	uint8_t (*ids)[16];
	size_t done, refused; /* as in ChangesDone */
	uint64_t revision;
	Pxe__Review **review;     /* where to put a complete review; NULL: none is expected */
	bool has_more;            /* the review is not complete yet */
	struct site_trial *trial; /* gets the steps; NULL: none are expected */
	struct site_step *steps;  /* of the plan, from `first` on */
};

static void commit_init(struct commit *commit, const struct site_plan *plan, size_t first)
{
	const size_t end = site_commit_end(plan, first), count = end - first;

	*commit = (struct commit){.first = first,
		.end = end,
		.steps = plan->steps + first,
		.changes = PXE__CHANGES__INIT,
		.commands = mem_calloc(count, sizeof *commit->commands),
		.ids = mem_calloc(count, sizeof *commit->ids)};
	commit->changes.commands = mem_calloc(count, sizeof(Pxe__Command *));
	commit->changes.n_commands = count;
	commit->changes.together = true;
	randombytes_buf(commit->ids, count * sizeof *commit->ids);
	for (size_t i = 0; i < count; i++) {
		site_plan_command(&plan->steps[first + i], &commit->commands[i]);
		commit->changes.commands[i] = &commit->commands[i].command;
		commit->changes.commands[i]->request_id = (ProtobufCBinaryData){16, commit->ids[i]};
	}
}

static void commit_fini(struct commit *commit)
{
	free(commit->changes.commands);
	free(commit->commands);
	free(commit->ids);
}

static void drop_steps(struct site_trial *trial, size_t kept)
{
	while (trial->step_count > kept)
		pxe__plan_step__free_unpacked(trial->steps[--trial->step_count], NULL);
}

void site_trial_fini(struct site_trial *trial)
{
	drop_steps(trial, 0);
	free(trial->steps);
	pxe__review__free_unpacked(trial->review, NULL);
}

static void take_steps(const struct commit *commit, const Pxe__Plan *plan)
{
	struct site_trial *trial = commit->trial;

	drop_steps(trial, commit->first); /* the trial may have begun again */
	if (trial->step_count != commit->first || plan->n_steps != commit->end - commit->first)
		return;
	for (size_t i = 0; i < plan->n_steps; i++)
		ARRAY_PUSH(trial->steps, trial->step_count, msg_copy(&plan->steps[i]->base));
	trial->is_cut = plan->is_cut;
}

static void on_refused(void *ctx, const Pxe__AdminReply *reply)
{
	struct commit *commit = ctx;

	if (reply->body_case != PXE__ADMIN_REPLY__BODY_CHANGES_DONE)
		return;
	const Pxe__ChangesDone *done = reply->changes_done;
	commit->has_more = done->review != NULL && done->review->has_more;
	if (done->review != NULL && !commit->has_more && commit->review != NULL &&
		*commit->review == NULL)
		*commit->review = msg_copy(&done->review->base);
	if (commit->trial != NULL && done->plan != NULL)
		take_steps(commit, done->plan);
	commit->done = done->n_done;
	commit->refused = done->refused <= commit->end - commit->first ? done->refused : 0;
	for (size_t i = 0; i < done->n_done; i++) {
		if (done->done[i]->revision > commit->revision)
			commit->revision = done->done[i]->revision;
		if (i < commit->end - commit->first && commit->steps[i].too_late == NULL &&
			outcome_is_late(done->done[i]->cancelled))
			commit->steps[i].too_late = mem_strdup(done->done[i]->detail);
	}
}

static bool on_reply(void *ctx, const Pxe__AdminReply *reply)
{
	on_refused(ctx, reply);
	return true;
}

static unsigned total_ms(const struct ctl *ctl)
{
	return ctl->timeout_ms != 0 ? ctl->timeout_ms : TOTAL_MS;
}

/* `is_sticky`: only the node that replied last can answer. */
static int ask(struct ctl *ctl, const ProtobufCMessage *body, bool is_sticky, struct commit *commit)
{
	const struct client_call call = {.idle_ms = IDLE_MS,
		.total_ms = total_ms(ctl),
		.sticky = is_sticky,
		.on_reply = on_reply,
		.on_refused = on_refused,
		.ctx = commit};

	return client_try_stream(ctl, body, &call);
}

static void note_failure(const struct ctl *ctl, const struct site_plan *plan,
	const struct commit *commit, struct site_outcome *outcome)
{
	outcome->refused =
		commit->refused > 0 ? &plan->steps[commit->first + commit->refused - 1] : NULL;
	snprintf(outcome->text, sizeof outcome->text, "%s", client_error(ctl));
	const Pxe__Refusal *refusal = client_refusal(ctl);

	if (refusal != NULL && pxe__refusal__get_packed_size(refusal) <= sizeof outcome->refusal)
		outcome->refusal_bytes = pxe__refusal__pack(refusal, outcome->refusal);
}

/* ---- the trial */

/* CTL_NO: it has to begin again. */
static int try_commits(struct ctl *ctl, const struct site_plan *plan, Pxe__TrialQuery query,
	struct site_trial *trial)
{
	struct site_outcome *outcome = &trial->outcome;
	struct commit commit = {.end = 0};
	int result = CTL_OK;

	while (commit.end < plan->count && result == CTL_OK) {
		commit_init(&commit, plan, commit.end);
		commit.trial = trial;
		query.changes = &commit.changes;
		result = ask(ctl, &query.base, true, &commit);
		note_failure(ctl, plan, &commit, outcome);
		commit_fini(&commit);
	}
	if (result == CTL_UNREACHABLE || (result == CTL_NO && outcome->refused == NULL))
		return CTL_NO;
	outcome->is_judged = outcome->refused != NULL || result == CTL_USAGE ||
			     result == CTL_CONFLICT || result == CTL_REFUSED;
	query.changes = NULL;
	query.reviews = query.reviews && result == CTL_OK;
	commit.review = &trial->review;
	/* The last of these requests discards the copy. If it fails, the node does that later. */
	do
		commit.has_more = false;
	while (ask(ctl, &query.base, true, &commit) == CTL_OK && commit.has_more);
	return result;
}

static int try_on_copy(
	struct ctl *ctl, const struct site_plan *plan, uint64_t revision, struct site_trial *trial)
{
	const uint64_t end_ms = clock_now_ms() + total_ms(ctl);
	Pxe__TrialQuery query = PXE__TRIAL_QUERY__INIT;
	uint8_t id[16];

	query.reviews = trial->review == NULL;
	query.is_preview = trial->is_preview;
	query.id = (ProtobufCBinaryData){sizeof id, id};
	for (;; clock_sleep_ms(TRIAL_RETRY_MS)) {
		struct commit none = {.end = 0};

		randombytes_buf(id, sizeof id);
		query.revision = revision;
		int result = ask(ctl, &query.base, false, &none);
		note_failure(ctl, plan, &none, &trial->outcome);
		query.revision = 0;
		if (result == CTL_OK)
			result = try_commits(ctl, plan, query, trial);
		if (result != CTL_NO || trial->outcome.refused != NULL)
			return result;
		if (clock_now_ms() >= end_ms)
			return CTL_REFUSED;
	}
}

void site_send_trial(
	struct ctl *ctl, const struct site_plan *plan, uint64_t revision, struct site_trial *trial)
{
	if (!trial->is_done)
		trial->result = try_on_copy(ctl, plan, revision, trial);
	trial->is_done = true;
}

void site_send_review(
	struct ctl *ctl, const struct site_plan *plan, uint64_t revision, struct site_trial *trial)
{
	Pxe__TrialQuery query = PXE__TRIAL_QUERY__INIT;
	struct commit commit;

	if (!plan->together || plan->count > IN_PLACE_MAX) {
		site_send_trial(ctl, plan, revision, trial);
		return;
	}
	commit_init(&commit, plan, 0);
	commit.changes.if_revision = revision;
	commit.review = &trial->review;
	commit.trial = trial;
	query.changes = &commit.changes;
	query.is_preview = trial->is_preview;
	trial->result = ask(ctl, &query.base, false, &commit);
	trial->is_done = trial->review != NULL;
	note_failure(ctl, plan, &commit, &trial->outcome);
	trial->outcome.is_judged = trial->is_done && trial->result != CTL_OK;
	commit_fini(&commit);
}

/* ---- applying */

/* One at a time, changes after a refused one may have been applied, too. */
static void count_changes(const struct commit *commit, int result, struct site_outcome *outcome)
{
	const size_t count = commit->end - commit->first;
	const size_t before =
		commit->changes.together || commit->refused == 0 ? 0 : commit->refused - 1;
	const size_t made = result == CTL_OK ? count : commit->done >= before ? before : 0;

	outcome->made += made;
	outcome->unknown = result == CTL_UNKNOWN || commit->done > made ? count - made : 0;
	if (commit->revision > outcome->revision)
		outcome->revision = commit->revision;
}

int site_send(struct ctl *ctl, const struct site_plan *plan, uint64_t revision,
	void (*on_commit)(void *ctx), void *ctx, struct site_outcome *ret_outcome)
{
	struct commit commit = {.end = 0};
	int result = CTL_OK;

	*ret_outcome = (struct site_outcome){.made = 0};
	while (commit.end < plan->count && result == CTL_OK) {
		if (ctl_is_ending()) {
			snprintf(ret_outcome->text, sizeof ret_outcome->text, "interrupted");
			return CTL_REFUSED;
		}
		commit_init(&commit, plan, commit.end);
		/* What others change after the first commit counts as changed after the plan. */
		commit.changes.if_revision = commit.first == 0 ? revision : 0;
		result = ask(ctl, &commit.changes.base, false, &commit);
		if (result == CTL_OK && commit.done != commit.end - commit.first)
			result = client_set_error(ctl, CTL_UNKNOWN, CLIENT_MALFORMED);
		note_failure(ctl, plan, &commit, ret_outcome);
		count_changes(&commit, result, ret_outcome);
		commit_fini(&commit);
		on_commit(ctx);
	}
	return result;
}
