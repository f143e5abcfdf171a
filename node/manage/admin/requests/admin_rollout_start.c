/* Starts a rollout: checks every host, then proposes the hosts in parts. Nothing is armed before the last
 * part is applied, so a refusal or a lost node leaves only a draft, which the leader removes. */
#include "node/manage/admin/requests/admin_rollout.h"

#include "node/manage/admin/review/admin_harm.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "store/model/lookup/lookup_rollout.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define FEW_HOSTS 4 /* are checked at once, because only a few dozen requests can wait for a turn */

struct start {
	struct admin *admin;
	struct admin_client client;
	uint8_t request_id[16];
	enum { RECEIVED, CHECKING, CHECKED, CONCLUDED } stage;
	struct admin_plan plan;
	uint32_t added; /* hosts that the log has accepted */
	/* The request that awaits the outcome of a part. It owns this struct after the checks. */
	struct admin_pending *pending;
};

static void free_start(struct start *start)
{
	admin_plan_fini(&start->plan);
	free(start);
}

static void reply_started(struct admin *admin, const struct admin_client *client,
	Pxe__RolloutPlan plan, const Pxe__Rollout *rollout)
{
	plan.erases = plan.erases || rollout->erases;
	plan.revision = plan.revision != 0 ? plan.revision : model_revision(admin_model(admin));
	plan.rollout = (Pxe__Rollout *)(uintptr_t)rollout; /* only read while packing */
	admin_reply_body(client, &plan.base);
}

/* ---- proposing */

static void on_added(void *ctx, enum replica_outcome outcome, const struct model_result *result);

static void end(struct start *start)
{
	admin_pending_free(start->pending);
	free_start(start);
}

/* Only the last part is remembered and audited. */
static void propose_part(struct start *start)
{
	const Pxe__RolloutStart *request = start->plan.start;
	Pxe__RolloutAdd add = PXE__ROLLOUT_ADD__INIT;
	Pxe__Command command = msg_command(&add.base);
	struct admin_asked asked;
	char what[MODEL_ASKED_MAX + 1];

	snprintf(what, sizeof what, "rollout of %.63s started for host %.63s and %zu more",
		request->options->profile, request->hosts[0], request->n_hosts - 1);
	admin_audit(start->admin, &start->client, what, &command, &asked);
	add.request_id = (ProtobufCBinaryData){sizeof start->request_id, start->request_id};
	add.options = request->options;
	add.who = asked.who;
	add.total = (uint32_t)request->n_hosts;
	add.first = start->added;
	add.hosts = request->hosts + add.first;
	add.n_hosts = MIN(ROLLOUT_BATCH_MAX, add.total - add.first);
	add.planned_disks = start->plan.planned->planned_disks + add.first;
	add.n_planned_disks = add.n_hosts;
	start->added += (uint32_t)add.n_hosts;
	if (start->added < add.total)
		command = msg_command(&add.base);
	if (!admin_try_propose(&start->client, &command, on_added, start))
		end(start);
}

static void on_added(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct start *start = ctx;

	if (!admin_is_applied(start->pending, outcome, result,
		    "a majority of the nodes did not respond, so the rollout may or may not have "
		    "started: see pxectl rollout list")) {
		end(start);
		return;
	}
	const Pxe__Rollout *rollout = model_rollout_of_request(admin_model(start->admin),
		(ProtobufCBinaryData){sizeof start->request_id, start->request_id});
	if (rollout != NULL && rollout_is_listed(rollout)) {
		reply_started(start->admin, &start->client, *start->plan.plan, rollout);
	} else if (start->added < start->plan.start->n_hosts) {
		propose_part(start);
		return;
	} else {
		admin_reply_as(&start->client, PXE__ADMIN_STATUS__ADMIN_CONFLICT,
			CODE_ONLY(rollout_not_started),
			"the rollout was not started in time: run the command again");
	}
	end(start);
}

/* ---- checking */

Pxe__AdminStatus admin_plan_status(Pxe__RolloutProblem problem)
{
	if (problem == ROLLOUT_PROBLEM(NO_HOST))
		return PXE__ADMIN_STATUS__ADMIN_NOT_FOUND;
	return problem == ROLLOUT_PROBLEM(LOCKED) || problem == ROLLOUT_PROBLEM(ARMED) ||
			       problem == ROLLOUT_PROBLEM(ROLLOUT)
		       ? PXE__ADMIN_STATUS__ADMIN_CONFLICT
		       : PXE__ADMIN_STATUS__ADMIN_INVALID;
}

/* A retry gets the rollout that the first request has started, whatever has become of its hosts. */
static bool answer_retry(struct admin *admin, const struct admin_client *client,
	ProtobufCBinaryData request_id, const Pxe__RolloutStart *request)
{
	const Pxe__Rollout *known = model_rollout_of_request(admin_model(admin), request_id);

	if (known == NULL || !rollout_is_listed(known) || request->dry_run)
		return false;
	if (known->total == request->n_hosts && request->options != NULL &&
		strcmp(known->options->profile, request->options->profile) == 0)
		reply_started(admin, client, (Pxe__RolloutPlan)PXE__ROLLOUT_PLAN__INIT, known);
	else
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_CONFLICT,
			CODE_ONLY(request_id_reused),
			"this idempotency key has started rollout %" PRIu64
			", which is a different one",
			known->number);
	return true;
}

static void refuse_problems(struct start *start)
{
	const struct admin_plan *plan = &start->plan;

	if (answer_retry(start->admin, &start->client,
		    (ProtobufCBinaryData){sizeof start->request_id, start->request_id},
		    plan->start))
		return;
	admin_reply_as(&start->client, admin_plan_status(plan->first_problem->problem),
		ABOUT("host", plan->first_problem->host,
			(struct diag_advice){.code = plan->first_problem->code}),
		"%.500s. No host was armed; %" PRIu32 " of %zu cannot start, which a dry run lists",
		plan->first_problem->text, plan->plan->problems, plan->start->n_hosts);
}

static void conclude(struct start *start)
{
	if (start->plan.start->dry_run)
		admin_reply_body(&start->client, &start->plan.plan->base);
	else if (start->plan.first_problem != NULL)
		refuse_problems(start);
	else if (!admin_harm_refuse(&start->client, start->plan.plan->diagnostics,
			 start->plan.plan->n_diagnostics, NULL))
		start->pending = admin_pending_new(&start->client, ADMIN_PENDING_CHANGE);
}

/* Reading a large request and packing its reply each take a turn of the loop by themselves. */
static bool check_some(void *work)
{
	struct start *start = work;

	if (start->stage == CONCLUDED)
		return false;
	if (start->stage == CHECKED)
		conclude(start);
	if (start->stage != CHECKING || admin_plan_advance(&start->plan, start->admin))
		start->stage++;
	return start->pending == NULL;
}

static void end_checks(void *work)
{
	struct start *start = work;

	if (start->pending != NULL)
		propose_part(start);
	else
		free_start(start);
}

/* NULL: none. */
static const char *find_repeated(const Pxe__RolloutStart *request)
{
	char **names = mem_dup(request->hosts, request->n_hosts * sizeof(char *));
	const char *repeated = NULL;

	qsort(names, request->n_hosts, sizeof(char *), text_compare);
	for (size_t i = 1; i < request->n_hosts && repeated == NULL; i++)
		if (strcmp(names[i - 1], names[i]) == 0)
			repeated = names[i];
	free(names);
	return repeated;
}

/* False: the client has its refusal. */
static bool admit(
	struct admin *admin, const struct admin_client *client, const Pxe__RolloutStart *request)
{
	const struct model *model = admin_model(admin);
	Pxe__RolloutAdd add = PXE__ROLLOUT_ADD__INIT;
	Pxe__Command command = msg_command(&add.base);
	struct model_result result;
	const char *repeated;

	add.options = request->options;
	if (admin_refuse_level(client, &command))
		return false;
	if (!model_rollout_admits(model, request->options, request->n_hosts, &result))
		admin_reply_verdict(client, &result);
	else if ((repeated = find_repeated(request)) != NULL)
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"host %.63s is listed twice", repeated);
	else if (request->n_assumed_vars > (request->dry_run ? RULE_VARS_MAX : 0))
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"assumed_vars requires dry_run, and takes at most %d variables",
			RULE_VARS_MAX);
	else if (request->if_revision != 0 && request->if_revision != model_revision(model))
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_CONFLICT,
			CODE_ONLY(revision_changed),
			"the configuration has changed since the hosts were checked, so no host was "
			"armed: check them again");
	else
		return true;
	return false;
}

void admin_on_rollout_start(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	static const struct admin_maker checker = {.next = check_some, .free = end_checks};

	if (answer_retry(admin, client, request->request_id, request->rollout_start) ||
		!admit(admin, client, request->rollout_start))
		return;
	struct start *start = mem_calloc(1, sizeof *start);
	start->admin = admin;
	start->client = *client;
	if (request->request_id.len == sizeof start->request_id)
		memcpy(start->request_id, request->request_id.data, sizeof start->request_id);
	else
		randombytes_buf(start->request_id, sizeof start->request_id);
	admin_plan_init(&start->plan, admin, request->rollout_start);
	if (request->rollout_start->n_hosts > FEW_HOSTS) {
		admin_long_continue(client, &checker, start);
		return;
	}
	while (check_some(start))
		continue;
	end_checks(start);
}
