/* sim_rollout_table.c: what `pxectl rollout show` says, judged by what happened to the
 * machines [P10]. */
#include "tests/sim/cluster/erase/sim_rollout.h"

#include "proto/msg/once_phase.h"
#include "store/model/lookup/lookup_rollout.h"

#include <string.h>

struct row {
	struct sim *sim;
	const struct model *model;
	const struct sim_rollout *rollout;
	const struct sim_rollout_host *host;
	const Pxe__Rollout *table;
	const Pxe__RolloutHost *shown;
	const struct sim_attempt *attempt; /* the one that is shown; NULL: nothing noticed it */
};

static void require(const struct row *row, bool holds, const char *text)
{
	sim_rollout_require(row->sim, holds, row->rollout, row->host->machine, text);
}

const Pxe__Rollout *sim_rollout_show(const struct model *model, const struct sim_rollout *rollout)
{
	return model_rollout_of_request(model,
		(ProtobufCBinaryData){sizeof rollout->id, (uint8_t *)(uintptr_t)rollout->id});
}

static const struct sim_attempt *find_attempt(const struct row *row)
{
	const struct sim_rollouts *rollouts = row->sim->erase->rollouts;

	for (unsigned i = 0; i < rollouts->attempt_count; i++)
		if (rollouts->attempts[i].host == row->host &&
			rollouts->attempts[i].armed_ms == row->shown->armed_ms)
			return &rollouts->attempts[i];
	return NULL;
}

/* A board that first shows the UUID of a locked neighbour after its arming looks like a card that was
 * moved into the locked machine. */
static bool is_stopped_by_neighbour(const struct row *row)
{
	const Pxe__Once *boot = row->shown->boot;
	const Pxe__Machine *machine =
		model_machine_seen(row->model, row->sim->client[row->host->machine].mac, 6);

	return boot != NULL && boot->stop == PXE__ONCE_STOP__ONCE_STOP_LOCK && machine != NULL &&
	       machine->uuid_ms >= boot->armed_ms &&
	       sim_site_was_locked(row->sim, row->host->machine ^ 1, row->host->added.us);
}

static bool may_be_withdrawn(const struct row *row)
{
	const struct sim_rollouts *rollouts = row->sim->erase->rollouts;

	for (unsigned i = 0; i < rollouts->count; i++) {
		const struct sim_rollout *other = &rollouts->all[i];

		for (unsigned k = 0; other != row->rollout && k < other->total; k++)
			if (other->is_started && other->hosts[k].machine == row->host->machine)
				return true;
	}
	return row->host->withdrawn.us != 0 || row->host->was_locked ||
	       row->rollout->lost_us != 0 || is_stopped_by_neighbour(row);
}

/* sim_erase_check.c decides whether the try that wrote last has succeeded. */
static void check_state(const struct row *row)
{
	const struct sim_attempt *attempt = row->attempt;
	const Pxe__RolloutHostState state = row->shown->state;

	if (state == ROLLOUT_HOST(DONE) || state == ROLLOUT_HOST(RESTARTING)) {
		require(row, attempt != NULL, "is shown as installed, but ran no installer");
		if (attempt != NULL)
			attempt->span->is_shown_installed = true;
	}
	require(row, state != ROLLOUT_HOST(WITHDRAWN) || may_be_withdrawn(row),
		"was withdrawn for no reason");
	if (attempt == NULL)
		return;
	require(row, state != ROLLOUT_HOST(DONE) || sim_attempt_has_succeeded(attempt),
		"is shown as done, but has not succeeded");
	require(row,
		row->shown->cause != ROLLOUT_CAUSE(FIRST_BOOT) ||
			(attempt->has_failed_first_boot && row->rollout->options.until_booted),
		"has failed for a first boot that did not fail, or was not awaited");
	require(row, state != ROLLOUT_HOST(WAITING) || !attempt->has_written,
		"is shown as untouched, but was erased");
	require(row, row->shown->cause != ROLLOUT_CAUSE(POWER) || !attempt->is_switched,
		"has failed for its power command, which the controller accepted");
}

/* A follower may apply a permit, and grant it, before the leader has applied it. */
static bool lags(const struct sim *sim, const struct model *model)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		if (sim->node[i].up &&
			model_stamp_ms(replica_model(sim->node[i].replica)) > model_stamp_ms(model))
			return true;
	return false;
}

static void check_erased(const struct row *row, const struct model *model)
{
	const struct sim_rollouts *rollouts = row->sim->erase->rollouts;

	if (row->rollout->lost_us != 0 || lags(row->sim, model))
		return;
	for (unsigned i = 0; i < rollouts->attempt_count; i++)
		require(row,
			rollouts->attempts[i].host != row->host ||
				!rollouts->attempts[i].has_written || row->shown->n_erasures > 0,
			"was erased, but is shown without an erased disk");
}

/* A stop lets a machine finish that may have erased its disk, and a pause one that was restarted. */
static void check_armed(const struct row *row, const struct model *model)
{
	const Pxe__Once *once = model_once(model, row->shown->host);
	const Pxe__Rollout *table = row->table;
	const Pxe__RolloutHostState state = row->shown->state;
	const bool is_own = once != NULL && once->rollout == table->number;

	require(row,
		(is_own && once_phase(once) == ONCE_PHASE(ARMED)) == (state == ROLLOUT_HOST(ARMED)),
		"is armed, or shown as armed, but not both");
	require(row, (is_own && once_is_under_way(once)) == (state == ROLLOUT_HOST(RUNNING)),
		"is being installed, or shown so, but not both");
	if (state != ROLLOUT_HOST(ARMED) || table->state == ROLLOUT_STATE(RUNNING))
		return;
	require(row,
		table->state == ROLLOUT_STATE(PAUSED) && table->stop != ROLLOUT_STOP(CANARY) &&
			table->stop != ROLLOUT_STOP(FAILURES) &&
			(!rollout_power_is_unsent(row->shown) ||
				(table->options->together &&
					table->stop != ROLLOUT_STOP(OPERATOR))) &&
			(table->stop != ROLLOUT_STOP(OPERATOR) || table->options->power_cycle),
		"stays armed after a stop");
}

static void check_final(const struct row *row)
{
	const Pxe__RolloutHostState state = model_rollout_state_of(row->table, row->shown);
	char name[16];

	require(row, !rollout_host_is_active(state), "is still active");
	if (row->rollout->lost_us != 0)
		return;
	require(row, state != ROLLOUT_HOST(WAITING) || row->rollout->is_cancelled, "was forgotten");
	require(row,
		row->host->withdrawn.us != 0 ||
			(sim_site_name(row->sim, row->host->machine, name) &&
				strcmp(name, row->shown->host) == 0),
		"is shown under another name than it has");
	require(row,
		row->attempt == NULL || !sim_attempt_must_succeed(row->attempt) ||
			state == ROLLOUT_HOST(DONE) || state == ROLLOUT_HOST(WITHDRAWN),
		"has succeeded, but is not shown as done");
}

static bool has_counts(const Pxe__Rollout *table, const unsigned *counts, unsigned retryable)
{
	const unsigned active = counts[ROLLOUT_HOST(ARMED)] + counts[ROLLOUT_HOST(RUNNING)] +
				counts[ROLLOUT_HOST(RESTARTING)];

	return table->waiting == counts[ROLLOUT_HOST(WAITING)] && table->active == active &&
	       table->done == counts[ROLLOUT_HOST(DONE)] &&
	       table->failed == counts[ROLLOUT_HOST(FAILED)] && table->retryable == retryable &&
	       table->withdrawn == counts[ROLLOUT_HOST(WITHDRAWN)] &&
	       (table->state == ROLLOUT_STATE(CANCELLED) ||
		       (table->state == ROLLOUT_STATE(DONE)) == (table->done == table->total));
}

void sim_rollout_check_table(struct sim *sim, const struct model *model,
	const struct sim_rollout *rollout, bool is_final)
{
	const Pxe__Rollout *table = sim_rollout_show(model, rollout);
	struct row row = {.sim = sim,
		.model = model,
		.rollout = rollout,
		.host = rollout->hosts,
		.table = table};
	unsigned counts[ROLLOUT_HOST(WITHDRAWN) + 1] = {0}, retryable = 0, positions = 0,
						  failures = 0;

	if (table == NULL || !rollout_is_listed(table)) {
		require(&row, !is_final || !rollout->is_started || rollout->lost_us != 0,
			"is in no table");
		return;
	}
	struct model_rollout_hosts hosts = model_rollout_hosts(model, table->number, NULL);
	while ((row.shown = model_rollout_next(&hosts)) != NULL) {
		const Pxe__RolloutHostState state = model_rollout_state_of(table, row.shown);

		row.host = &rollout->hosts[row.shown->position % rollout->total];
		row.attempt = find_attempt(&row);
		positions += 1u << row.shown->position;
		counts[state]++;
		retryable += state == ROLLOUT_HOST(FAILED) && !row.shown->is_final;
		failures += state == ROLLOUT_HOST(FAILED) && row.shown->run == table->run;
		check_state(&row);
		check_erased(&row, model);
		check_armed(&row, model);
		if (is_final)
			check_final(&row);
	}
	require(&row,
		table->state != ROLLOUT_STATE(RUNNING) || table->waiting == 0 ||
			table->options->max_failures == 0 ||
			failures < table->options->max_failures,
		"is in a rollout that runs beyond its failure limit");
	require(&row,
		table->options->together ||
			counts[ROLLOUT_HOST(ARMED)] + counts[ROLLOUT_HOST(RUNNING)] <=
				rollout_batch(table->options),
		"is in a rollout that has too many active hosts");
	require(&row, positions == (1u << rollout->total) - 1,
		"is in a table that does not list each host once");
	require(&row, table->total == rollout->total && has_counts(table, counts, retryable),
		"is in a table whose counts are wrong");
}
