/* sim_rollout_check.c: what rollouts did to disks and controllers, judged by what the
 * operator asked for [P10]. No node's state is read here.
 *
 * Armings are ordered against the operator's commands by cluster time, and the machines' requests by
 * true time. An arming that no machine and no controller noticed is unknown here, and does no harm.
 */
#include "tests/sim/cluster/erase/sim_rollout.h"

#include <assert.h>

/* A node sends a power command by a state that may be a second old, and messages take time. */
#define STALE_US (3 * (uint64_t)SIM_S)

void sim_rollout_require(struct sim *sim, bool holds, const struct sim_rollout *rollout,
	unsigned machine, const char *text)
{
	if (holds)
		return;
	sim->failed_client = (int)machine;
	sim_fail(sim, SIM_ERASURE, "machine %u, in the rollout of edition %u, %s", machine,
		rollout != NULL ? rollout->edition : 0, text);
}

static void require(
	struct sim *sim, bool holds, const struct sim_attempt *attempt, const char *text)
{
	sim_rollout_require(sim, holds, attempt->rollout, attempt->host->machine, text);
}

/* ---- attempts */

struct sim_attempt *sim_attempt_of(
	struct sim *sim, const struct sim_rollout *rollout, unsigned machine, uint64_t armed_ms)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;
	const struct sim_rollout_host *host = NULL;

	for (unsigned i = 0; rollout != NULL && i < rollout->total; i++)
		if (rollout->hosts[i].machine == machine)
			host = &rollout->hosts[i];
	sim_rollout_require(sim, host != NULL, rollout, machine,
		"is not listed, or got another edition of the profile than was pinned");
	for (unsigned i = 0; i < rollouts->attempt_count; i++)
		if (rollouts->attempts[i].host == host &&
			rollouts->attempts[i].armed_ms == armed_ms)
			return &rollouts->attempts[i];
	assert(rollout != NULL && rollouts->attempt_count < SIM_ATTEMPTS_MAX);
	struct sim_attempt *attempt = &rollouts->attempts[rollouts->attempt_count++];

	*attempt = (struct sim_attempt){.rollout = rollout, .host = host, .armed_ms = armed_ms};
	attempt->span = sim_span_open(sim, SIM_SPAN_ATTEMPT, 1u << machine);
	attempt->span->time.from_us = 0;
	attempt->span->tries = rollout->options.tries;
	return attempt;
}

void sim_rollout_on_start(struct sim *sim, struct sim_start *start, unsigned edition)
{
	const struct sim_rollouts *rollouts = sim->erase->rollouts;
	const struct sim_rollout *rollout = NULL;

	for (unsigned i = 0; i < rollouts->count; i++)
		if (rollouts->all[i].edition == edition)
			rollout = &rollouts->all[i];
	const struct sim_attempt *attempt =
		sim_attempt_of(sim, rollout, start->machine, start->armed_ms);
	start->attempt = attempt->span;
	start->is_unbootable = attempt->rollout->is_unbootable;
}

static void add_start(
	const struct sim *sim, struct sim_attempt *attempt, const struct sim_start *start)
{
	if (attempt->first_script_us == 0)
		attempt->first_script_us = start->script.until_us;
	if (attempt->first_permit_us == 0)
		attempt->first_permit_us = start->first_permit_us;
	if (!start->is_rerun)
		attempt->last_grant_us = start->script.from_us;
	if (start->permit.from_us != 0 && start->names_arming)
		attempt->last_grant_us = attempt->last_permit_us = start->permit.from_us;
	attempt->has_written |= start->has_written;
	attempt->has_installed |= start->has_succeeded;
	/* The system of an earlier try proves nothing, but only a permit tells the tries apart. */
	if (sim->options.has_first_boot && start->permit.from_us != 0)
		attempt->has_booted = false;
	attempt->has_booted |= start->has_booted;
	attempt->has_failed_first_boot |= start->has_sent_failure;
	attempt->is_boot_acknowledged =
		start->has_booted && start->first_boot_us != 0 &&
		start->first_boot_us < start->reported_us + attempt->rollout->options.time_limit_s *
								    (uint64_t)SIM_S / 2;
	attempt->has_reported_failure |= start->has_reported && !start->has_succeeded;
	attempt->is_acknowledged =
		start->has_succeeded && start->acknowledged_us != 0 &&
		start->acknowledged_us <
			attempt->first_script_us + SIM_EDITION_LIMIT_S / 3 * (uint64_t)SIM_S;
}

static void sum_up(const struct sim *sim, struct sim_attempt *attempt)
{
	const struct sim_erase *erase = sim->erase;

	for (unsigned i = 0; i < erase->start_count; i++)
		if (erase->starts[i].attempt == attempt->span)
			add_start(sim, attempt, &erase->starts[i]);
}

bool sim_attempt_has_succeeded(const struct sim_attempt *attempt)
{
	return attempt->rollout->options.until_booted ? attempt->has_booted
						      : attempt->has_installed;
}

/* The other installer has a short time limit, and so has the start of an installed system. */
bool sim_attempt_must_succeed(const struct sim_attempt *attempt)
{
	const struct sim_rollout *rollout = attempt->rollout;

	return attempt->is_acknowledged && !attempt->has_reported_failure &&
	       rollout->installer == SIM_INSTALLER_PERMIT &&
	       (!rollout->options.until_booted || attempt->is_boot_acknowledged);
}

/* ---- the operator's commands */

static bool may_be_resumed(
	const struct sim_rollout *rollout, uint64_t from_ms, uint64_t until_ms, bool retries)
{
	for (unsigned i = 0; i < rollout->resume_count; i++) {
		const struct sim_resume *resume = &rollout->resumes[i];

		if (resume->from_ms <= until_ms && from_ms <= resume->until_ms &&
			(resume->retries || !retries))
			return true;
	}
	return false;
}

/* A computer that sleeps with its clock cannot know that its state is old. */
static bool is_commanded_after(
	const struct sim *sim, const struct sim_attempt *attempt, uint64_t us)
{
	return us != 0 && attempt->commanded_us > us + STALE_US && sim->chaos.sleep == 0;
}

static void check_stop(
	struct sim *sim, const struct sim_attempt *attempt, const struct sim_stop *stop)
{
	require(sim,
		attempt->armed_ms <= stop->at.ms ||
			may_be_resumed(attempt->rollout, stop->at.ms, attempt->armed_ms, false),
		attempt, "was armed after a stop");
	if (!stop->disarms || attempt->armed_ms >= stop->at.ms)
		return;
	require(sim,
		attempt->last_permit_us < stop->at.us || attempt->first_permit_us < stop->at.us,
		attempt, "got its first permit after a stop");
	require(sim, !is_commanded_after(sim, attempt, stop->at.us), attempt,
		"got a power command after a stop");
}

static void check_allowed(struct sim *sim, const struct sim_attempt *attempt)
{
	const struct sim_rollout *rollout = attempt->rollout;
	const struct sim_moment withdrawn = attempt->host->withdrawn;
	const struct sim_moment locked = attempt->host->locked;

	require(sim, rollout->is_started, attempt, "was armed although the rollout did not start");
	require(sim,
		rollout->lost_us == 0 || (attempt->last_grant_us < rollout->lost_us &&
						 attempt->commanded_us <= rollout->lost_us),
		attempt, "was installed or switched after a recovery");
	require(sim,
		withdrawn.us == 0 || (attempt->armed_ms <= withdrawn.ms &&
					     attempt->last_grant_us < withdrawn.us),
		attempt, "was armed or installed after it was withdrawn");
	require(sim, locked.us == 0 || attempt->armed_ms <= locked.ms, attempt,
		"was armed after it had been locked");
	require(sim, !is_commanded_after(sim, attempt, withdrawn.us), attempt,
		"got a power command after it was withdrawn");
	require(sim, !is_commanded_after(sim, attempt, attempt->first_script_us), attempt,
		"got a power command after its installation had begun");
	for (unsigned i = 0; i < rollout->stop_count; i++)
		check_stop(sim, attempt, &rollout->stops[i]);
}

/* ---- attempts in relation to each other */

static void check_repeat(
	struct sim *sim, const struct sim_attempt *earlier, const struct sim_attempt *attempt)
{
	if (earlier->rollout != attempt->rollout) {
		require(sim,
			attempt->rollout->lost_us != 0 || earlier->rollout->lost_us != 0 ||
				earlier->armed_ms <= attempt->host->added.ms,
			attempt, "was armed although another rollout had taken it");
		return;
	}
	require(sim, !sim_attempt_must_succeed(earlier), attempt,
		"was armed again after its success");
	require(sim,
		may_be_resumed(attempt->rollout, earlier->armed_ms, attempt->armed_ms,
			earlier->has_written),
		attempt,
		earlier->has_written ? "was erased, and armed again without retry_failed"
				     : "was armed again without a resume");
}

/* The attempts of one rollout up to a given one. */
struct progress {
	unsigned batch;     /* armed together with it */
	unsigned overlaps;  /* armed earlier, and still being installed after it had begun */
	unsigned run;       /* armed since the last resume */
	unsigned failures;  /* of those, in earlier batches */
	unsigned successes; /* in earlier batches of any run */
};

static void add_earlier(struct sim *sim, const struct sim_attempt *earlier,
	const struct sim_attempt *attempt, struct progress *progress)
{
	const struct sim_rollout *rollout = attempt->rollout;

	if (earlier->armed_ms == attempt->armed_ms) {
		progress->batch++;
		progress->run++;
		return;
	}
	if (rollout->options.together)
		return;
	progress->overlaps +=
		attempt->first_script_us != 0 && earlier->last_grant_us >= attempt->first_script_us;
	require(sim, progress->overlaps == 0 || rollout->options.parallel != 0, earlier,
		"was still being installed after the next batch had begun");
	require(sim, !rollout->needs_client || earlier->armed_ms <= rollout->kept_ms, attempt,
		"is in the second batch since the last word of the client");
	progress->successes += sim_attempt_has_succeeded(earlier);
	if (may_be_resumed(rollout, earlier->armed_ms, attempt->armed_ms, false))
		return;
	progress->run++;
	progress->failures += !sim_attempt_has_succeeded(earlier);
}

static void check_turn(struct sim *sim, const struct sim_attempt *attempt)
{
	const struct sim_rollouts *rollouts = sim->erase->rollouts;
	const Pxe__RolloutOptions *options = &attempt->rollout->options;
	struct progress progress = {.batch = 0};

	for (unsigned i = 0; i < rollouts->attempt_count; i++) {
		const struct sim_attempt *other = &rollouts->attempts[i];

		if (other->armed_ms < attempt->armed_ms &&
			other->host->machine == attempt->host->machine)
			check_repeat(sim, other, attempt);
		if (other->armed_ms <= attempt->armed_ms && other->rollout == attempt->rollout)
			add_earlier(sim, other, attempt, &progress);
	}
	require(sim,
		progress.batch + progress.overlaps <= rollout_batch(options) || options->together,
		attempt, "is in too large a batch");
	require(sim, progress.successes >= options->canaries || progress.run <= options->canaries,
		attempt, "was armed before the canaries had succeeded");
	/* The hosts in the other places have not succeeded yet, but need not have failed. */
	const unsigned active = options->parallel != 0 ? options->parallel - progress.batch : 0;

	require(sim,
		options->max_failures == 0 || progress.failures < options->max_failures + active,
		attempt, "was armed beyond the failure limit");
}

void sim_rollout_check(struct sim *sim)
{
	struct sim_rollouts *rollouts = sim->erase->rollouts;

	for (unsigned i = 0; i < rollouts->attempt_count; i++)
		sum_up(sim, &rollouts->attempts[i]);
	for (unsigned i = 0; i < rollouts->attempt_count; i++) {
		check_allowed(sim, &rollouts->attempts[i]);
		check_turn(sim, &rollouts->attempts[i]);
	}
}
