/* store/model/rollout/apply_rollout_step.c: the cluster advances a rollout. Pure.
 *
 * A command says only which rollout is meant. The state decides what happens,
 * so a command from a former leader, or a repeated one, does no harm. */
#include "store/model/update/rollout.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/once.h"
#include "store/model/host/apply_finding.h"
#include "store/model/update/once.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- arming */

/* A host that waits for a resume is disarmed by the same changes of an unpinned profile as an armed one. */
static Pxe__Verdict check_unpinned(struct apply *a, const Pxe__Rollout *rollout)
{
	const char *name = rollout->options->profile;

	if (!model_rollout_is_unpinned(a->model, rollout->number))
		return OK;
	if (!rollout->erases && model_may_erase(a->model, NULL, model_profile(a->model, name)))
		return internal_refuse_as(a, CONFLICT,
			ABOUT("profile", name, CODE_ONLY(profile_changed)),
			"profile %s has begun to erase a disk", name);
	return once_check_request(a, name, rollout->options->tries);
}

static void arm(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *old)
{
	const Pxe__RolloutOptions *options = rollout->options;
	const bool is_plain =
		model_rollout_is_unpinned(a->model, rollout->number) && !options->again;
	const struct once_origin origin = {rollout_profile_now(a->model, rollout), rollout->number,
		old->position, options->until_booted, is_plain,
		is_plain && !rollout_switches_power(options)};
	Pxe__RolloutHost host = PXE__ROLLOUT_HOST__INIT;
	Pxe__BootOnce request = PXE__BOOT_ONCE__INIT;

	host.number = old->number;
	host.position = old->position;
	host.host = request.host = old->host;
	host.attempts = old->attempts;
	host.erasures = old->erasures;
	host.n_erasures = old->n_erasures;
	host.planned_disk = request.planned_disk = old->planned_disk;
	host.planned_rule = old->planned_rule;
	request.profile = options->profile;
	request.tries = options->tries;
	request.within_s = rollout_within_s(a->model, options);
	if (once_check_host(a, old->host) != OK || check_unpinned(a, rollout) != OK ||
		once_arm(a, &request, &origin) != OK) {
		host = *old; /* It keeps the record of an earlier attempt. */
		host.state = ROLLOUT_HOST(WITHDRAWN);
		host.cause = ROLLOUT_CAUSE(CHANGED);
		host.text = a->result->detail;
	} else {
		host.state = ROLLOUT_HOST(ARMED);
		host.batch = rollout->batches + 1;
		host.canary = rollout->done < options->canaries;
		host.attempts++;
		host.armed_ms = model_once(a->model, old->host)->armed_ms;
		if (rollout_switches_power(options))
			host.power = ROLLOUT_POWER(DUE);
		if ((options->power_cycle && !options->together) || options->time_limit_s != 0)
			host.deadline_ms =
				internal_after(a->now_ms, rollout_time_limit_ms(rollout));
	}
	rollout_put_host(a, rollout, old, &host);
	a->result->detail[0] = '\0';
}

/* A failure may pause the rollout, so the next step arms the others. `waiting` is by position. */
static bool fail_unready(struct apply *a, Pxe__Rollout *rollout,
	const Pxe__RolloutHost *const *waiting, uint32_t room)
{
	const uint32_t before = rollout->failed;

	for (uint32_t i = 0; i < rollout->total && room > 0; i++) {
		if (waiting[i] == NULL)
			continue;
		(void)rollout_stop_unready(a, rollout, waiting[i]);
		room--;
	}
	return rollout->failed != before;
}

void rollout_arm_batch(struct apply *a, Pxe__Rollout *rollout)
{
	const Pxe__RolloutHost **waiting = mem_calloc(rollout->total, sizeof(Pxe__RolloutHost *));
	struct model_rollout_hosts hosts = model_rollout_hosts(a->model, rollout->number, NULL);
	uint32_t room = rollout->options->together ? ROLLOUT_BATCH_MAX : rollout_room(rollout);
	char what[MODEL_ASKED_MAX + 1], first[MODEL_NAME_MAX + 1] = "";
	const uint32_t before = rollout->active;
	const Pxe__RolloutHost *host;

	while ((host = model_rollout_next(&hosts)) != NULL)
		if (model_rollout_state_of(rollout, host) == ROLLOUT_HOST(WAITING) &&
			host->position < rollout->total)
			waiting[host->position] = host;
	if (fail_unready(a, rollout, waiting, room))
		room = 0;
	for (uint32_t i = 0; i < rollout->total && room > 0; i++) {
		if (waiting[i] == NULL)
			continue;
		if (rollout->active == before)
			snprintf(first, sizeof first, "%s", waiting[i]->host);
		arm(a, rollout, waiting[i]);
		room--;
	}
	free(waiting);
	if (rollout->active <= before)
		return;
	rollout->batches++;
	rollout->awaits_client = rollout->followed_until_ms != 0;
	snprintf(what, sizeof what,
		"armed %.63s for batch %" PRIu32 ": host %s and %" PRIu32 " more",
		rollout->options->profile, rollout->batches, first, rollout->active - before - 1);
	rollout_audit(a, rollout, what);
}

/* ---- time limits */

static void fail_overdue(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	const char *limit = TEXT_DURATION_SHORT(rollout_time_limit_ms(rollout));
	Pxe__RolloutHost last = *host;
	char text[ROLLOUT_TEXT_BYTES];

	if (rollout_awaits_in_vain(a->model, host)) {
		snprintf(text, sizeof text,
			"installed, but its system sends no report, so it is not known whether it has booted");
		last.is_final = true; /* A retry would erase the system, and learn no more. */
	} else if (host->state == ROLLOUT_HOST(RESTARTING) &&
		   once_last_try(model_rollout_boot_of(a->model, host)).reports_first_boot)
		snprintf(text, sizeof text,
			"installed, but the installed system did not report its first boot within %s",
			limit);
	else if (host->state == ROLLOUT_HOST(RESTARTING))
		snprintf(text, sizeof text,
			"installed, but the installed system requested no address within %s",
			limit);
	else if (host->state == ROLLOUT_HOST(RUNNING))
		snprintf(text, sizeof text, "no result within %s", limit);
	else
		snprintf(text, sizeof text, "the machine did not boot from the network within %s%s",
			limit,
			host->power == ROLLOUT_POWER(DONE) || host->power == ROLLOUT_POWER(NONE)
				? ""
				: ", and its power command was not confirmed");
	apply_finding_of_time_limit(a, model_rollout_boot_of(a->model, host), text);
	rollout_fail(a, rollout, &last,
		host->state == ROLLOUT_HOST(RESTARTING) ? ROLLOUT_CAUSE(NOT_BOOTED)
							: ROLLOUT_CAUSE(TIME_LIMIT),
		text);
}

static void check_deadlines(struct apply *a, Pxe__Rollout *rollout)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(a->model, rollout->number, NULL);
	const Pxe__RolloutHost *host;
	uint64_t next_ms = 0;

	while ((host = model_rollout_next(&hosts)) != NULL)
		if (host->deadline_ms != 0 && host->deadline_ms <= a->now_ms)
			fail_overdue(a, rollout, host);
		else if (host->deadline_ms != 0 && (next_ms == 0 || host->deadline_ms < next_ms))
			next_ms = host->deadline_ms;
	rollout->deadline_ms = next_ms;
}

/* The command that arms hosts together ends when the last of them has been switched. */
static void lose_client(struct apply *a, Pxe__Rollout *rollout)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(a->model, rollout->number, NULL);
	bool is_needed = !rollout->options->together || rollout->waiting > 0;
	const Pxe__RolloutHost *host;

	while (!is_needed && (host = model_rollout_next(&hosts)) != NULL)
		is_needed = rollout_power_is_unsent(host);
	if (is_needed)
		rollout_stop(a, rollout, ROLLOUT_STOP(CLIENT_LOST));
	else
		rollout->followed_until_ms = 0;
}

/* ---- the history */

/* A large rollout takes several steps. */
static void forget(struct apply *a, const Pxe__Rollout *stored)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(a->model, stored->number, NULL);
	Pxe__RolloutProfile pinned = PXE__ROLLOUT_PROFILE__INIT;
	Pxe__Rollout rollout = *stored;

	for (size_t i = 0; i < ROLLOUT_BATCH_MAX && hosts.at < hosts.end; i++)
		mutate_remove_same(a, RECORD_ROLLOUT_HOST,
			internal_at(a->model, RECORD_ROLLOUT_HOST, --hosts.end));
	if (hosts.at < hosts.end) {
		rollout.state = ROLLOUT_STATE(EXPIRED);
		rollout_put(a, &rollout);
		return;
	}
	pinned.number = stored->number;
	mutate_remove_same(a, RECORD_ROLLOUT_PROFILE, &pinned.base);
	mutate_remove_same(a, RECORD_ROLLOUT, &stored->base);
}

Pxe__Verdict apply_rollout_step(struct apply *a, const Pxe__RolloutStep *step)
{
	const Pxe__Rollout *stored = model_rollout(a->model, step->number);

	if (stored == NULL)
		return PXE__VERDICT__VERDICT_STALE;
	if (!model_rollout_is_due(a->model, stored, a->now_ms))
		return rollout_stop_all_unready(a, stored) ? OK : PXE__VERDICT__VERDICT_STALE;
	if (rollout_has_expired(a->model, stored, a->now_ms)) {
		forget(a, stored);
		return OK;
	}
	Pxe__Rollout rollout = *stored;
	if (rollout.deadline_ms != 0 && a->now_ms >= rollout.deadline_ms)
		check_deadlines(a, &rollout);
	else if (rollout_lost_client(&rollout, a->now_ms))
		lose_client(a, &rollout);
	else if (rollout_lost_image(a->model, &rollout) != NULL)
		rollout_stop(a, &rollout, ROLLOUT_STOP(IMAGE));
	else if (rollout.lapses_ms != 0 && a->now_ms >= rollout.lapses_ms)
		rollout_stop(a, &rollout, ROLLOUT_STOP(LAPSED));
	else
		rollout_arm_batch(a, &rollout);
	rollout_put(a, &rollout);
	return OK;
}
