#include "node/manage/rollout/rollout_power.h"

#include "proto/base/mem.h"
#include "proto/wording/event_text.h"
#include "proto/wording/power_report.h"
#include "store/model/lookup/lookup_rollout.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define STEP_IN_MS 3000  /* after which a node other than the leader asks for a command */
#define REPEAT_MS  1000  /* between proposals of the same item */
#define RENEW_MS   3000  /* between renewals of an assignment */
#define WAIT_MS    15000 /* for the log to allow a reset, while the BMC's session stays open */
#define FRESH_MS   5000  /* after it was allowed, a reset is no longer sent */

enum stage {
	FREE,
	ASKING,    /* for the assignment */
	PREPARING, /* it logs in, and sets the boot device */
	WAITING,   /* for the log to allow the reset */
	SENDING,
	REFUSED, /* it logs out without a reset */
	REPORTING,
};

struct job {
	enum stage stage;
	Pxe__RolloutSwitch__Item item; /* its texts are set when it is proposed */
	Pxe__PowerResult result;
	char host[MODEL_NAME_MAX + 1], text[640], result_text[640], note[240];
	char fact[640];
	uint64_t due_ms, asked_ms; /* cluster time: of the next proposal, and of WAITING */
	bool is_wanted;            /* the state still has its command open */
};

struct rollout_power {
	struct rollout_power_config config;
	struct job jobs[ROLLOUT_POWER_JOBS];
};

struct rollout_power *rollout_power_new(const struct rollout_power_config *config)
{
	struct rollout_power *power = mem_calloc(1, sizeof *power);

	power->config = *config;
	return power;
}

void rollout_power_free(struct rollout_power *power)
{
	free(power);
}

/* ---- the dialogue with the BMC */

static void enter(struct job *job, enum stage stage)
{
	job->stage = stage;
	job->item.sends = stage == WAITING;
	job->due_ms = 0;
}

static void report(struct job *job, Pxe__RolloutPower outcome, const char *text)
{
	enter(job, REPORTING);
	job->item.power = outcome;
	snprintf(job->text, sizeof job->text, "%s", text);
}

void rollout_power_ask(struct rollout_power *power, size_t index)
{
	assert(index < ROLLOUT_POWER_JOBS);
	struct job *job = &power->jobs[index];

	assert(job->stage == PREPARING || job->stage == SENDING);
	enter(job, WAITING);
	job->asked_ms = replica_now_ms(power->config.replica);
}

static void answer(struct rollout_power *power, struct job *job, bool is_allowed)
{
	enter(job, is_allowed ? SENDING : REFUSED);
	power->config.proceed(power->config.ctx, (size_t)(job - power->jobs), is_allowed);
}

void rollout_power_done(struct rollout_power *power, size_t index, Pxe__RolloutPower outcome,
	const Pxe__PowerResult *result)
{
	assert(index < ROLLOUT_POWER_JOBS);
	struct job *job = &power->jobs[index];
	char text[sizeof job->text];

	assert(job->stage >= PREPARING && job->stage <= REFUSED);
	if (job->stage == REFUSED) {
		report(job, ROLLOUT_POWER(DUE),
			"the reset was not sent, because the host was no longer armed or the node was out of touch");
		return;
	}
	snprintf(text, sizeof text, "%s%s%s", result->text, result->note[0] != '\0' ? "; " : "",
		result->note);
	report(job, outcome, text);
	job->result = *result;
	job->result.text =
		event_text_clean(result->text, job->result_text, sizeof job->result_text);
	job->result.note = event_text_clean(result->note, job->note, sizeof job->note);
	job->result.fact = event_text_clean(result->fact, job->fact, sizeof job->fact);
	job->item.result = &job->result;
}

/* ---- following the state */

/* The host may have been renamed, so its name is not compared. */
static struct job *find_job(struct rollout_power *power, const Pxe__RolloutHost *host)
{
	for (struct job *job = power->jobs; job < power->jobs + ROLLOUT_POWER_JOBS; job++)
		if (job->stage != FREE && job->item.number == host->number &&
			job->item.position == host->position && job->item.attempt == host->attempts)
			return job;
	return NULL;
}

static struct job *add_job(struct rollout_power *power, const Pxe__RolloutHost *host)
{
	struct job *job = power->jobs;

	while (job < power->jobs + ROLLOUT_POWER_JOBS && job->stage != FREE)
		job++;
	if (job == power->jobs + ROLLOUT_POWER_JOBS ||
		!power->config.is_ready(power->config.ctx, host->host))
		return NULL;
	*job = (struct job){.stage = ASKING, .item = PXE__ROLLOUT_SWITCH__ITEM__INIT};
	job->item.number = host->number;
	job->item.position = host->position;
	job->item.attempt = host->attempts;
	job->item.power = ROLLOUT_POWER(ASSIGNED);
	return job;
}

/* A node that was paused or cut off does not know what the machine is doing by now. */
static void decide(struct rollout_power *power, struct job *job, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *host, const struct replica_view *view)
{
	const bool is_allowed = host->sending_ms != job->item.sending_ms;
	const uint64_t now_ms = replica_now_ms(power->config.replica);

	if (host->state != ROLLOUT_HOST(ARMED) ||
		(rollout->state != ROLLOUT_STATE(RUNNING) && rollout_power_is_unsent(host)) ||
		(is_allowed && now_ms > host->sending_ms + FRESH_MS))
		answer(power, job, false);
	else if (view->fresh && is_allowed)
		answer(power, job, true);
}

static void follow_own(struct rollout_power *power, struct job *job, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *host, const struct replica_view *view)
{
	if (job->stage == ASKING && host->state != ROLLOUT_HOST(ARMED)) {
		report(job, ROLLOUT_POWER(DONE), POWER_TEXT_NOT_NEEDED);
	} else if (job->stage == ASKING) {
		enter(job, PREPARING);
		job->due_ms = host->power_ms + RENEW_MS;
		job->item.sending_ms = host->sending_ms;
		power->config.begin(
			power->config.ctx, (size_t)(job - power->jobs), rollout, host->host);
	} else if (job->stage == WAITING) {
		decide(power, job, rollout, host, view);
	}
	if (job->stage != WAITING)
		job->item.sending_ms = host->sending_ms;
}

static void look_at_host(struct rollout_power *power, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *host, bool is_its_turn, const struct replica_view *view)
{
	const uint64_t now_ms = replica_now_ms(power->config.replica);
	const bool is_own = host->power == ROLLOUT_POWER(ASSIGNED) &&
			    host->power_node == view->self &&
			    host->power_incarnation == replica_incarnation(power->config.replica);
	const bool is_free = is_its_turn && rollout_power_is_free(host, now_ms);
	const bool is_lost = rollout_power_is_lost(host, now_ms);

	if (!is_own && !is_free && !is_lost)
		return;
	struct job *job = find_job(power, host);
	if (job == NULL && (is_free || is_lost) && view->fresh &&
		(view->is_leader || now_ms >= host->armed_ms + STEP_IN_MS))
		job = add_job(power, host);
	if (job == NULL)
		return;
	snprintf(job->host, sizeof job->host, "%s", host->host);
	if (is_lost && job->stage == ASKING) {
		report(job, ROLLOUT_POWER(UNKNOWN), POWER_TEXT_LOST);
		job->item.sending_ms = host->sending_ms;
	}
	if (is_own && !(is_free && job->stage == ASKING))
		follow_own(power, job, rollout, host, view);
	job->is_wanted = is_own || is_lost || job->stage == ASKING;
}

/* Does the machine count against the number that may start at a time? */
static bool is_starting(const Pxe__RolloutHost *host, uint64_t now_ms)
{
	if (host->state != ROLLOUT_HOST(ARMED) || host->power == ROLLOUT_POWER(FAILED) ||
		(host->power == ROLLOUT_POWER(DONE) && host->power_result != NULL &&
			!host->power_result->changed))
		return false;
	return host->power < ROLLOUT_POWER(DONE) || now_ms < host->power_ms + ROLLOUT_START_MS;
}

/* The position from which hosts wait for their power commands. Every node finds the same one. */
static uint32_t find_turn(const struct model *model, const Pxe__Rollout *rollout, uint64_t now_ms)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, NULL);
	uint32_t room = rollout_batch(rollout->options), end = 0;
	const Pxe__RolloutHost *host;

	if (rollout->state != ROLLOUT_STATE(RUNNING))
		return 0;
	if (rollout->active <= room)
		return rollout->total;
	bool *starts = mem_calloc(rollout->total, sizeof *starts);
	while ((host = model_rollout_next(&hosts)) != NULL)
		starts[host->position % rollout->total] = is_starting(host, now_ms);
	while (end < rollout->total && room > 0)
		room -= starts[end++];
	free(starts);
	return end;
}

/* The state shows whether a proposal was applied, so nobody waits for its outcome. */
static void propose(struct rollout_power *power)
{
	const uint64_t now_ms = replica_now_ms(power->config.replica);
	Pxe__RolloutSwitch__Item *items[ROLLOUT_POWER_JOBS];
	Pxe__RolloutSwitch body = PXE__ROLLOUT_SWITCH__INIT;

	for (struct job *job = power->jobs; job < power->jobs + ROLLOUT_POWER_JOBS; job++) {
		if (!job->is_wanted || job->stage == SENDING || job->stage == REFUSED ||
			now_ms < job->due_ms)
			continue;
		job->due_ms = now_ms + (job->stage == PREPARING ? RENEW_MS : REPEAT_MS);
		job->item.host = job->host;
		job->item.text = job->text;
		items[body.n_items++] = &job->item;
	}
	body.items = items;
	if (body.n_items > 0)
		(void)replica_propose_op(power->config.replica, &body.base, NULL, NULL);
}

static bool has_jobs_of(const struct rollout_power *power, uint64_t number)
{
	for (size_t i = 0; i < ROLLOUT_POWER_JOBS; i++)
		if (power->jobs[i].stage != FREE && power->jobs[i].item.number == number)
			return true;
	return false;
}

static void look_at_rollout(
	struct rollout_power *power, const Pxe__Rollout *rollout, const struct replica_view *view)
{
	const struct model *model = replica_model(power->config.replica);
	const Pxe__RolloutHost *host;

	if (!rollout_switches_power(rollout->options))
		return;
	if (rollout->active == 0 && !has_jobs_of(power, rollout->number))
		return;
	const uint32_t turn = find_turn(model, rollout, replica_now_ms(power->config.replica));
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, NULL);
	while ((host = model_rollout_next(&hosts)) != NULL)
		look_at_host(power, rollout, host, host->position < turn, view);
}

void rollout_power_tick(struct rollout_power *power)
{
	const struct model *model = replica_model(power->config.replica);
	const uint64_t now_ms = replica_now_ms(power->config.replica);
	struct job *const end = power->jobs + ROLLOUT_POWER_JOBS;
	const Pxe__Rollout *rollout;
	struct replica_view view;

	for (struct job *job = power->jobs; job < end; job++)
		if (job->stage == WAITING && now_ms > job->asked_ms + WAIT_MS)
			answer(power, job, false);
	replica_get_view(power->config.replica, &view);
	if (!view.has_quorum || replica_is_suspended(&view))
		return;
	for (struct job *job = power->jobs; job < end; job++)
		job->is_wanted = false;
	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++)
		look_at_rollout(power, rollout, &view);
	for (struct job *job = power->jobs; job < end; job++)
		if (!job->is_wanted && job->stage == WAITING)
			answer(power, job, false);
		else if (!job->is_wanted && (job->stage == ASKING || job->stage == REPORTING))
			job->stage = FREE;
	propose(power);
}
