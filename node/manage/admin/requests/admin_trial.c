#include "node/manage/admin/requests/admin_trial.h"

#include "node/manage/admin/requests/admin_changes.h"
#include "node/manage/admin/review/admin_probe.h"
#include "node/manage/admin/review/admin_review.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "store/model/apply/tentative.h"
#include "store/model/lookup/still.h"
#include "store/model/lookup/usage.h"

#include <stdlib.h>
#include <string.h>

#define TRIAL_ID_BYTES      16
#define TRIAL_IDLE_MS       10000 /* a client sends its steps without a pause */
#define TRIAL_PIECE_RECORDS 32 /* a pool costs as much as a hundred leases, so the clock decides */
#define TRIAL_ITERATION_NS  4000000 /* of copying or reviewing in one event-loop iteration */
#define TRIAL_COPIES_MAX    8
#define TRIAL_COPIES_BYTES  (32u << 20) /* of records in all copies but the first */

struct admin_trial {
	struct admin_trial *next;
	struct admin *admin;
	struct admin_client client; /* that waits for the copy */
	uint8_t id[TRIAL_ID_BYTES];
	struct model *copy;
	struct still *records;       /* that remain to be copied; NULL: copying has ended */
	struct admin_review *review; /* NULL until the copy is complete, or if it is not wanted */
	bool is_complete, has_lost_record, wants_review, is_preview;
	uint64_t used_ms;
	uv_work_t work;
};

/* ---- the end */

static void free_copy(uv_work_t *work)
{
	struct admin_trial *trial = work->data;

	admin_review_free(trial->review);
	model_free(trial->copy);
}

static void on_copy_freed(uv_work_t *work, int status)
{
	(void)status;
	free(work->data);
}

/* `link` points to the trial in the node's list. */
static void discard(struct admin_trial **link)
{
	struct admin_trial *trial = *link;

	*link = trial->next;
	uv_queue_work(trial->admin->config.loop, &trial->work, free_copy, on_copy_freed);
}

void admin_trial_tick(struct admin *admin, uint64_t now_ms)
{
	for (struct admin_trial **link = &admin->trial; *link != NULL;) {
		struct admin_trial *trial = *link;

		if (trial->records == NULL &&
			(!trial->is_complete || now_ms > trial->used_ms + TRIAL_IDLE_MS))
			discard(link);
		else
			link = &trial->next;
	}
}

void admin_trial_close(struct admin *admin)
{
	while (admin->trial != NULL) {
		struct admin_trial *trial = admin->trial;

		admin->trial = trial->next;
		free_copy(&trial->work);
		free(trial);
	}
}

/* ---- replies */

struct verdict {
	struct model_result result;
	Pxe__Plan *plan;  /* NULL: the request has no changes */
	const char *text; /* replaces the result's detail, which is too short for it; may be NULL */
};

/* `review` may be NULL. */
static void answer(
	const struct admin_client *client, const struct verdict *verdict, Pxe__Review *review)
{
	const struct model_result *result = &verdict->result;
	const char *text = verdict->text;
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__ChangesDone body = PXE__CHANGES_DONE__INIT;

	reply.status = admin_status_of_verdict(result->verdict);
	if (reply.status != PXE__ADMIN_STATUS__ADMIN_OK) {
		reply.message =
			(char *)(uintptr_t)(text != NULL ? text
							 : admin_verdict_text(result->verdict,
								   result->detail));
		body.refused = (uint32_t)result->id;
	}
	body.review = review;
	body.plan = verdict->plan;
	reply.body_case = PXE__ADMIN_REPLY__BODY_CHANGES_DONE;
	reply.changes_done = &body;
	admin_reply_refusal(client, reply, &result->refusal);
}

static void answer_ok(const struct admin_client *client, Pxe__Review *review)
{
	answer(client, &(struct verdict){.result.verdict = PXE__VERDICT__VERDICT_OK}, review);
}

/* ---- the copy */

static enum admin_review_scope scope_of(bool is_preview)
{
	return is_preview ? ADMIN_REVIEW_PREVIEW : ADMIN_REVIEW_CHANGE;
}

static void copy_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct admin_trial *trial = ctx;

	if (model_load(trial->copy, key, key_bytes, value, value_bytes) != 0)
		trial->has_lost_record = true;
}

static bool copy_next(void *work)
{
	struct admin_trial *trial = work;
	const struct model_sink visitor = {.ctx = trial, .put = copy_record};
	const uint64_t end_ns = uv_hrtime() + TRIAL_ITERATION_NS;

	while (still_next_records(trial->records, TRIAL_PIECE_RECORDS, &visitor))
		if (uv_hrtime() >= end_ns)
			return true;
	trial->is_complete = !trial->has_lost_record;
	if (trial->is_complete && trial->wants_review)
		trial->review =
			admin_review_new(trial->admin, trial->copy, scope_of(trial->is_preview));
	if (trial->is_complete)
		answer_ok(&trial->client, NULL);
	else
		admin_reply_text(&trial->client, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node cannot copy its state to validate the changes; retry, or use another node "
			"with --node");
	return false;
}

static void copy_end(void *work)
{
	struct admin_trial *trial = work;

	still_free(trial->records);
	trial->records = NULL;
	trial->used_ms = uv_now(trial->admin->config.loop);
}

/* A repeated request must not give one trial two copies. */
static bool has_room(const struct admin *admin, const uint8_t *id)
{
	size_t count = 0;

	for (const struct admin_trial *trial = admin->trial; trial != NULL; trial = trial->next) {
		if (memcmp(trial->id, id, TRIAL_ID_BYTES) == 0)
			return false;
		count++;
	}
	return count < TRIAL_COPIES_MAX &&
	       count * usage_of(admin_model(admin), USAGE_RECORD_BYTES).used <= TRIAL_COPIES_BYTES;
}

static void begin(
	struct admin *admin, const struct admin_client *client, const Pxe__TrialQuery *query)
{
	static const struct admin_maker maker = {.next = copy_next, .free = copy_end};
	const struct model *model = admin_model(admin);

	if (query->revision < model_revision(model)) {
		admin_changes_reply_outdated(admin, client, query->revision);
	} else if (query->revision > model_revision(model)) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NO, CODE_ONLY(busy),
			"this node has not received the newest configuration yet");
	} else if (!has_room(admin, query->id.data)) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NO, CODE_ONLY(busy),
			"this node is validating the changes of another command");
	} else {
		struct admin_trial *trial = mem_alloc(sizeof *trial);

		*trial = (struct admin_trial){.next = admin->trial,
			.admin = admin,
			.client = *client,
			.copy = model_new_for_trial(),
			.records = still_new(model),
			.wants_review = query->reviews,
			.is_preview = query->is_preview,
			.work.data = trial};
		memcpy(trial->id, query->id.data, TRIAL_ID_BYTES);
		admin->trial = trial;
		admin_long_continue(client, &maker, trial);
	}
}

/* ---- the changes */

/* A commit cannot read the files of images, so only the plan has the refusals of plan_arm(). */
static void refuse_unbootable(struct verdict *verdict)
{
	if (admin_status_of_verdict(verdict->result.verdict) != PXE__ADMIN_STATUS__ADMIN_OK)
		return;
	for (size_t i = 0; i < verdict->plan->n_steps; i++) {
		if (verdict->plan->steps[i]->n_refusals == 0)
			continue;
		const Pxe__Refusal *refusal = verdict->plan->steps[i]->refusals[0];

		verdict->text = refusal->text;
		verdict->result = (struct model_result){
			.verdict = strcmp(refusal->code, CODE_NAME(locked)) == 0
					   ? PXE__VERDICT__VERDICT_CONFLICT
					   : PXE__VERDICT__VERDICT_INVALID,
			.id = i + 1,
			.refusal = {.code = refusal->code[0] != '\0' ? refusal->code : NULL,
				.fact_bytes = strlen(refusal->fact)}};
		return;
	}
}

/* A review skips a refused object that is malformed. A low feature level may still accept it in the
 * commit, so the client must not conclude that it has no warnings. */
static bool is_fully_reviewed(const Pxe__Changes *changes, const struct model_result *result)
{
	struct review_change change;

	for (size_t i = 0; result->verdict != PXE__VERDICT__VERDICT_OK && i < changes->n_commands;
		i++)
		if (review_change_of(changes->commands[i], i, &change) &&
			!review_accepts(change.after))
			return false;
	return true;
}

static bool defers(const struct admin_client *client, const Pxe__AdminRequest *request,
	admin_handler *handler, const struct model *model, bool is_preview)
{
	const Pxe__Changes *changes = request->trial->changes;

	return admin_probe_defers_review(client, request, handler, model, changes) ||
	       (is_preview && admin_probe_defers(client, request, handler, model, changes));
}

/* The node must be up to date, or it could miss that a profile has begun to erase disks. */
static void try_in_place(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__TrialQuery *query = request->trial;
	Pxe__Changes set = *query->changes;
	struct verdict verdict = {0};
	struct tentative tentative;

	if (set.if_revision != 0 && set.if_revision != model_revision(admin_model(admin))) {
		admin_changes_reply_outdated(admin, client, set.if_revision);
		return;
	}
	if (defers(client, request, try_in_place, admin_model(admin), query->is_preview))
		return;
	struct model *model = tentative_begin(&tentative, admin_model(admin));
	struct admin_review *review = admin_review_new(admin, model, scope_of(query->is_preview));

	set.together = true;
	verdict.plan = admin_review_apply(review, &set, &verdict.result);
	refuse_unbootable(&verdict);
	Pxe__Review *warnings = admin_review_continue(review, UINT64_MAX);

	admin_review_free(review);
	tentative_revert(&tentative);
	answer(client, &verdict, is_fully_reviewed(&set, &verdict.result) ? warnings : NULL);
	pxe__plan__free_unpacked(verdict.plan, NULL);
	pxe__review__free_unpacked(warnings, NULL);
}

static void try_step(
	struct admin_trial *trial, const struct admin_client *client, const Pxe__Changes *changes)
{
	struct verdict verdict = {0};

	verdict.plan =
		trial->review != NULL
			? admin_review_apply(trial->review, changes, &verdict.result)
			: admin_review_plan(trial->admin, trial->copy, changes, &verdict.result);
	if (verdict.plan == NULL) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"the trial takes no further changes");
		return;
	}
	refuse_unbootable(&verdict);
	answer(client, &verdict, NULL);
	pxe__plan__free_unpacked(verdict.plan, NULL);
}

/* The warnings come only once, so a repeated request must not look like a plan without any. */
static void continue_review(struct admin_trial **link, const struct admin_client *client)
{
	Pxe__Review *warnings =
		admin_review_continue((*link)->review, uv_hrtime() + TRIAL_ITERATION_NS);
	Pxe__Review unfinished = PXE__REVIEW__INIT;

	unfinished.has_more = true;
	answer_ok(client, warnings != NULL ? warnings : &unfinished);
	if (warnings != NULL)
		discard(link);
	pxe__review__free_unpacked(warnings, NULL);
}

static void continue_trial(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__TrialQuery *query = request->trial;
	struct admin_trial **link = &admin->trial;

	while (*link != NULL &&
		(!(*link)->is_complete || memcmp((*link)->id, query->id.data, TRIAL_ID_BYTES) != 0))
		link = &(*link)->next;
	if (*link == NULL) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_NO,
			"the validation of the changes was interrupted");
		return;
	}
	(*link)->used_ms = uv_now(admin->config.loop);
	if (query->changes != NULL) {
		if (!admin_changes_refuse(admin, client, request, query->changes) &&
			!defers(client, request, continue_trial, (*link)->copy,
				(*link)->is_preview))
			try_step(*link, client, query->changes);
	} else if (query->reviews && (*link)->review != NULL) {
		continue_review(link, client);
	} else {
		discard(link);
		answer_ok(client, NULL);
	}
}

void admin_on_trial(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__TrialQuery *query = request->trial;

	if (model_settings(admin_model(admin)) == NULL) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_NO,
			"this node has not received the configuration yet");
	} else if (query->id.len == 0 && query->changes != NULL) {
		if (!admin_changes_refuse(admin, client, request, query->changes))
			admin_when_newest(admin, client, request, try_in_place);
	} else if (query->id.len != TRIAL_ID_BYTES) {
		admin_reply_text(
			client, PXE__ADMIN_STATUS__ADMIN_INVALID, "the trial lacks a 16-byte id");
	} else if (query->revision != 0) {
		begin(admin, client, query);
	} else {
		continue_trial(admin, client, request);
	}
}
