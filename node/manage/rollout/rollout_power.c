#include "node/manage/rollout/rollout_power.h"

#include "proto/base/mem.h"
#include "proto/msg/power_text.h"
#include "store/model/lookup/lookup_rollout.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define STEP_IN_MS 3000  /* after which a node other than the leader asks for a command */
#define REPEAT_MS  1000  /* between proposals of the same item */
#define STALE_MS   30000 /* after its assignment, a command is no longer sent */

enum stage { FREE, ASKING, SENDING, REPORTING };

struct job {
	enum stage stage;
	Pxe__RolloutSwitch__Item item; /* its texts are set when it is proposed */
	char host[MODEL_NAME_MAX + 1], text[640];
	uint64_t proposed_ms; /* cluster time; 0: not in this stage */
	bool is_wanted;       /* the state still has its command open */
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

void rollout_power_done(
	struct rollout_power *power, size_t index, Pxe__RolloutPower result, const char *text)
{
	assert(index < ROLLOUT_POWER_JOBS && power->jobs[index].stage == SENDING);
	struct job *job = &power->jobs[index];

	job->stage = REPORTING;
	job->item.power = result;
	job->proposed_ms = 0;
	snprintf(job->text, sizeof job->text, "%s", text);
}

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
static void send_command(struct rollout_power *power, struct job *job, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *host, const struct replica_view *view)
{
	const size_t index = (size_t)(job - power->jobs);
	const bool is_late = replica_now_ms(power->config.replica) > host->power_ms + STALE_MS;

	if (host->state == ROLLOUT_HOST(ARMED) && !is_late && !view->fresh)
		return;
	job->stage = SENDING;
	if (host->state != ROLLOUT_HOST(ARMED))
		rollout_power_done(power, index, ROLLOUT_POWER(DONE), POWER_TEXT_NOT_NEEDED);
	else if (is_late)
		rollout_power_done(power, index, ROLLOUT_POWER(FAILED),
			"the command was not sent, because its node was out of touch for too long");
	else
		power->config.send(power->config.ctx, index, rollout, host->host);
}

static void look_at_host(struct rollout_power *power, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *host, const struct replica_view *view)
{
	const bool is_due = host->power == ROLLOUT_POWER(DUE);

	if (!is_due &&
		(host->power != ROLLOUT_POWER(ASSIGNED) || host->power_node != view->self ||
			host->power_incarnation != replica_incarnation(power->config.replica)))
		return;
	struct job *job = find_job(power, host);
	if (job == NULL && is_due && view->fresh &&
		(view->is_leader ||
			replica_now_ms(power->config.replica) >= host->armed_ms + STEP_IN_MS))
		job = add_job(power, host);
	if (job == NULL)
		return;
	job->is_wanted = true;
	snprintf(job->host, sizeof job->host, "%s", host->host);
	if (!is_due && job->stage == ASKING)
		send_command(power, job, rollout, host, view);
}

/* The state shows whether a proposal was applied, so nobody waits for its outcome. */
static void propose(struct rollout_power *power)
{
	const uint64_t now_ms = replica_now_ms(power->config.replica);
	Pxe__RolloutSwitch__Item *items[ROLLOUT_POWER_JOBS];
	Pxe__RolloutSwitch body = PXE__ROLLOUT_SWITCH__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	for (struct job *job = power->jobs; job < power->jobs + ROLLOUT_POWER_JOBS; job++) {
		if (job->stage == FREE || job->stage == SENDING ||
			now_ms < job->proposed_ms + REPEAT_MS)
			continue;
		job->proposed_ms = now_ms;
		job->item.host = job->host;
		job->item.text = job->text;
		items[body.n_items++] = &job->item;
	}
	body.items = items;
	command.op_case = PXE__COMMAND__OP_ROLLOUT_SWITCH;
	command.rollout_switch = &body;
	if (body.n_items > 0)
		(void)replica_propose(power->config.replica, &command, 0, NULL, NULL);
}

static bool has_jobs_of(const struct rollout_power *power, uint64_t number)
{
	for (size_t i = 0; i < ROLLOUT_POWER_JOBS; i++)
		if (power->jobs[i].stage != FREE && power->jobs[i].item.number == number)
			return true;
	return false;
}

void rollout_power_tick(struct rollout_power *power)
{
	const struct model *model = replica_model(power->config.replica);
	const Pxe__Rollout *rollout;
	const Pxe__RolloutHost *host;
	struct replica_view view;

	replica_get_view(power->config.replica, &view);
	if (!view.has_quorum || view.diverged || view.left_behind)
		return;
	for (size_t i = 0; i < ROLLOUT_POWER_JOBS; i++)
		power->jobs[i].is_wanted = false;
	for (size_t i = 0; (rollout = model_rollout_at(model, i)) != NULL; i++) {
		if (!rollout_switches_power(rollout->options) ||
			(rollout->active == 0 && !has_jobs_of(power, rollout->number)))
			continue;
		struct model_rollout_hosts hosts =
			model_rollout_hosts(model, rollout->number, NULL);
		while ((host = model_rollout_next(&hosts)) != NULL)
			look_at_host(power, rollout, host, &view);
	}
	for (size_t i = 0; i < ROLLOUT_POWER_JOBS; i++)
		if (!power->jobs[i].is_wanted && power->jobs[i].stage != SENDING)
			power->jobs[i].stage = FREE;
	propose(power);
}
