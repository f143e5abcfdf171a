/* store/model/rollout/rollout_follow.c: follows the one-time boots of a rollout's hosts, and stops it. Pure. */
#include "store/model/update/rollout.h"

#include "proto/base/array.h"
#include "store/model/state_level.h"
#include "store/model/update/once.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define ERASURES_MAX 64 /* of one host */

static const char *const reasons[] = {
	[ROLLOUT_STOP(NONE)] = "",
	[ROLLOUT_STOP(CANARY)] = "a canary failed",
	[ROLLOUT_STOP(FAILURES)] = "the failure limit was reached",
	[ROLLOUT_STOP(OPERATOR)] = "an operator stopped it",
	[ROLLOUT_STOP(INTERRUPTED)] = "the command was interrupted",
	[ROLLOUT_STOP(TIMEOUT)] = "the command's timeout expired",
	[ROLLOUT_STOP(CLIENT_LOST)] = "the command that followed it was lost",
	[ROLLOUT_STOP(IMAGE)] = "a version of an image that it uses was removed",
	[ROLLOUT_STOP(RECOVERY)] =
		("the cluster was restored or recovered, so further hosts may have "
		 "been installed than it shows"),
	[ROLLOUT_STOP(LAPSED)] = "it has waited too long for its machines",
};

uint64_t rollout_time_limit_ms(const Pxe__Rollout *rollout)
{
	const uint32_t limit_s = rollout->options->time_limit_s;

	return UINT64_C(1000) * (limit_s != 0 ? limit_s : ROLLOUT_TIME_LIMIT_S);
}

/* ---- stopping */

/* Returns the host's boot afterwards; NULL if it has none. */
static Pxe__Once *disarm(
	struct apply *a, const Pxe__RolloutHost *host, Pxe__OnceStop cause, const char *why)
{
	char text[ONCE_TEXT_BYTES];

	snprintf(text, sizeof text, "rollout %" PRIu64 ": %.200s", host->number, why);
	(void)once_stop(a, model_rollout_boot_of(a->model, host), cause, text);
	return (Pxe__Once *)(uintptr_t)model_rollout_boot_of(a->model, host); /* only read */
}

/* An installer that asks for no permit may be erasing as soon as it is loaded. */
static bool is_untouched(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__Once *once)
{
	const bool asks_permit = rollout_try_asks_permit(model, rollout, once);

	return once_phase(once) == ONCE_PHASE(ARMED) ||
	       (once_is_under_way(once) && asks_permit && once->n_erasures == 0);
}

/* Has the boot ended without a permit, although an installer may have done without one? */
static bool has_ended_in_doubt(const Pxe__Once *once)
{
	return once != NULL && !once_is_open(once) && once->n_erasures == 0 &&
	       (once->served_ms != 0 || (once->tries > 0 && once_last_try(once).expects_permit));
}

static bool is_final_stop(const Pxe__Rollout *rollout)
{
	return rollout->state == ROLLOUT_STATE(CANCELLED) ||
	       rollout->stop == ROLLOUT_STOP(CANARY) || rollout->stop == ROLLOUT_STOP(FAILURES);
}

/* A machine that was restarted for the rollout would otherwise have to be restarted again. If the client
 * stops, hosts that wait for a restart by hand stay armed, as they do without a rollout. */
static bool is_disarmed_by(const struct model *model, const Pxe__Rollout *rollout,
	const Pxe__RolloutHost *host, const Pxe__Once *once)
{
	const Pxe__RolloutStop stop = rollout->stop;

	if (once == NULL || !is_untouched(model, rollout, once))
		return false;
	if (is_final_stop(rollout))
		return true;
	if (rollout->options->together && stop != ROLLOUT_STOP(OPERATOR))
		return false;
	return once_phase(once) == ONCE_PHASE(ARMED) &&
	       (rollout_power_is_unsent(host) ||
		       (stop == ROLLOUT_STOP(OPERATOR) && !rollout->options->power_cycle));
}

static void disarm_hosts(struct apply *a, Pxe__Rollout *rollout)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(a->model, rollout->number, NULL);
	const Pxe__RolloutHost *old;
	char text[] = "disarmed before any disk was erased";
	char repeated[] = "disarmed before this attempt erased a disk";
	char unsure[] = "disarmed, but its installer is not certain to need a permit";
	char changed[] = "disarmed, after the host was given another MAC address";

	while (rollout->active > 0 && (old = model_rollout_next(&hosts)) != NULL) {
		if (!rollout_host_is_active(old->state))
			continue;
		const bool waits_again = is_disarmed_by(
			a->model, rollout, old, model_rollout_boot_of(a->model, old));
		Pxe__RolloutHost host = *old;

		/* A host that has been touched ends as its boot does, but gets no further try. */
		if (waits_again || is_final_stop(rollout))
			(void)disarm(a, old, ONCE_STOP(ROLLOUT), rollout->reason);
		if (!waits_again || once_is_open(model_rollout_boot_of(a->model, old)))
			continue;
		host.state = ROLLOUT_HOST(WAITING);
		host.cause = ROLLOUT_CAUSE(STOPPED);
		host.text = host.attempts > 1 ? repeated : text;
		const Pxe__Once *once = model_rollout_boot_of(a->model, old);

		if (has_ended_in_doubt(once))
			host.text = unsure;
		/* The target of a retry is not in the plan, so the next attempt reads it here. */
		if (host.attempts > 1 && once != NULL && once->target != NULL)
			host.boot = (Pxe__Once *)(uintptr_t)once; /* only read */
		if (host.is_final) {
			host.state = ROLLOUT_HOST(WITHDRAWN);
			host.cause = ROLLOUT_CAUSE(CHANGED);
			host.text = changed;
		}
		rollout_put_host(a, rollout, old, &host);
	}
}

static void enter(
	struct apply *a, Pxe__Rollout *rollout, Pxe__RolloutState state, Pxe__RolloutStop stop)
{
	const bool is_news = rollout->state != state || rollout->stop != stop;
	char what[MODEL_ASKED_MAX + 1];

	rollout->state = state;
	rollout->stop = stop;
	rollout->reason = (char *)(uintptr_t)reasons[stop]; /* only read */
	disarm_hosts(a, rollout);
	snprintf(what, sizeof what, "%s: %s",
		state == ROLLOUT_STATE(PAUSED) ? "paused" : "cancelled", rollout->reason);
	if (is_news && a->command->asker == NULL)
		rollout_audit(a, rollout, what);
}

/* A failure remains the reason, whoever pauses the rollout afterwards. */
void rollout_stop(struct apply *a, Pxe__Rollout *rollout, Pxe__RolloutStop stop)
{
	const bool has_failed =
		rollout->stop == ROLLOUT_STOP(CANARY) || rollout->stop == ROLLOUT_STOP(FAILURES);

	if (rollout_is_open(rollout))
		enter(a, rollout, ROLLOUT_STATE(PAUSED), has_failed ? rollout->stop : stop);
}

void rollout_cancel(struct apply *a, Pxe__Rollout *rollout, Pxe__RolloutStop stop)
{
	rollout->ended_ms = a->now_ms;
	enter(a, rollout, ROLLOUT_STATE(CANCELLED), stop);
}

void rollout_on_recover(struct apply *a)
{
	const Pxe__Rollout *stored;

	for (size_t i = 0; (stored = model_rollout_at(a->model, i)) != NULL; i++) {
		Pxe__Rollout rollout = *stored;

		if (!rollout_may_continue(stored))
			continue;
		if (stored->state == ROLLOUT_STATE(DRAFT))
			rollout.state = ROLLOUT_STATE(EXPIRED);
		else
			rollout_cancel(a, &rollout, ROLLOUT_STOP(RECOVERY));
		rollout_put(a, &rollout);
	}
}

/* ---- failures */

static void put_failure(
	struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *old, Pxe__RolloutHost *host)
{
	const uint32_t limit = rollout->options->max_failures;

	host->run = rollout->run;
	rollout_put_host(a, rollout, old, host);
	rollout->failures++;
	if (host->canary)
		rollout_stop(a, rollout, ROLLOUT_STOP(CANARY));
	else if (limit != 0 && rollout->failures >= limit)
		rollout_stop(a, rollout, ROLLOUT_STOP(FAILURES));
}

void rollout_fail(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *old,
	Pxe__RolloutCause cause, const char *text)
{
	Pxe__RolloutHost host = *old;

	host.state = ROLLOUT_HOST(FAILED);
	host.cause = cause;
	host.text = (char *)(uintptr_t)text; /* only read */
	if (rollout_host_is_active(old->state))
		host.boot = disarm(a, old, ONCE_STOP(GIVEN_UP), text);
	else
		host.canary = rollout->done < rollout->options->canaries;
	put_failure(a, rollout, old, &host);
}

bool rollout_stop_unready(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	char text[ROLLOUT_TEXT_BYTES];

	if (!rollout_is_unready(a->model, rollout, host, text))
		return false;
	if (once_phase(model_rollout_boot_of(a->model, host)) == ONCE_PHASE(ERASING))
		(void)disarm(a, host, ONCE_STOP(ROLLOUT), text);
	else
		rollout_fail(a, rollout, host, ROLLOUT_CAUSE(NOT_READY), text);
	return true;
}

bool rollout_stop_all_unready(struct apply *a, const Pxe__Rollout *stored)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(a->model, stored->number, NULL);
	Pxe__Rollout rollout = *stored;
	const Pxe__RolloutHost *host;
	size_t stopped = 0;

	while (rollout.active > 0 && stopped < ROLLOUT_BATCH_MAX &&
		(host = model_rollout_next(&hosts)) != NULL)
		if (rollout_host_is_active(host->state) && rollout_stop_unready(a, &rollout, host))
			stopped++;
	if (stopped > 0)
		rollout_put(a, &rollout);
	return stopped > 0;
}

/* ---- following */

static Pxe__RolloutHostState state_of(const Pxe__Once *once)
{
	const Pxe__OncePhase phase = once_phase(once);

	/* It has lost its disk in an earlier try, so it is not merely taken out. */
	if (phase == ONCE_PHASE(CANCELLED) && once_stop_cause(once) == ONCE_STOP(ROLLOUT))
		return ROLLOUT_HOST(FAILED);
	if (once == NULL || once_is_withdrawn(once))
		return ROLLOUT_HOST(WITHDRAWN);
	if (once_is_open(once))
		return phase == ONCE_PHASE(ARMED) ? ROLLOUT_HOST(ARMED) : ROLLOUT_HOST(RUNNING);
	if (phase != ONCE_PHASE(SUCCEEDED) ||
		(once_awaits_system(once) && once_first_boot_failed(once)))
		return ROLLOUT_HOST(FAILED);
	return once_awaits_system(once) ? ROLLOUT_HOST(RESTARTING) : ROLLOUT_HOST(DONE);
}

bool rollout_awaits_in_vain(const struct model *model, const Pxe__RolloutHost *host)
{
	return state_level_is(model, STATE_LEVEL_BOOT_REPORT) &&
	       host->state == ROLLOUT_HOST(RESTARTING) &&
	       !once_last_try(model_rollout_boot_of(model, host)).reports_first_boot;
}

static void explain_withdrawal(const struct model *model, Pxe__RolloutHost *host)
{
	const Pxe__Once *current = model_once(model, host->host);
	const char *text = "was cancelled";

	host->cause = ROLLOUT_CAUSE(CANCELLED);
	if (model_host(model, host->host) == NULL) {
		host->cause = ROLLOUT_CAUSE(CHANGED);
		text = "the host was removed";
	} else if (current != NULL && current != host->boot) {
		host->cause = ROLLOUT_CAUSE(REPLACED);
		text = "was replaced by another one";
	} else if (current != NULL && once_stop_cause(current) != ONCE_STOP(CANCEL)) {
		host->cause = ROLLOUT_CAUSE(CHANGED);
		text = once_phase(current) == ONCE_PHASE(CANCELLED)
			       ? current->text
			       : "the host was given another machine";
	}
	host->text = (char *)(uintptr_t)text; /* only read */
}

/* A host that has ended changes only by a late report: a failure just after a success, a success that
 * had waited for the quorum, or an installed system that starts after the time limit. */
static bool is_change(const Pxe__RolloutHost *old, Pxe__RolloutHostState state)
{
	if (state == old->state || rollout_host_is_active(old->state))
		return state != old->state;
	if (old->state == ROLLOUT_HOST(WITHDRAWN))
		return state == ROLLOUT_HOST(DONE);
	if (old->state == ROLLOUT_HOST(DONE))
		return state == ROLLOUT_HOST(FAILED);
	return old->state == ROLLOUT_HOST(FAILED) &&
	       (state == ROLLOUT_HOST(DONE) ||
		       (state == ROLLOUT_HOST(RESTARTING) && old->cause == ROLLOUT_CAUSE(BOOT)));
}

static void explain_first_boot(Pxe__RolloutHost *host, char ret_text[ROLLOUT_TEXT_BYTES])
{
	if (host->state != ROLLOUT_HOST(FAILED) || once_phase(host->boot) != ONCE_PHASE(SUCCEEDED))
		return;
	snprintf(ret_text, ROLLOUT_TEXT_BYTES, "installed, but its first boot failed: %.127s",
		host->boot->first_boot->text);
	host->cause = ROLLOUT_CAUSE(FIRST_BOOT);
	host->text = ret_text;
}

/* Has a report given the host's boot the result that it lacked? */
static bool is_settled(const struct apply *a, const Pxe__RolloutHost *old, const Pxe__Once *once)
{
	return state_level_is(a->model, STATE_LEVEL_LATE_RESULTS) && once_lacks_result(old->boot) &&
	       once_last_try(once).end != TRY_END(NONE);
}

/* The rollout no longer waits for this host, or never did. A host that is done stays so, because a
 * retry would otherwise erase it [P10]. Further hosts would probably fail like a canary. */
static void note_late_report(struct apply *a, const Pxe__Rollout *stored,
	const Pxe__RolloutHost *old, const Pxe__Once *once)
{
	Pxe__Rollout rollout = *stored;
	Pxe__RolloutHost host = *old;
	char text[ROLLOUT_TEXT_BYTES];

	if (once == NULL || old->boot == NULL ||
		((once->first_boot == NULL || old->boot->first_boot != NULL) &&
			!is_settled(a, old, once)))
		return;
	host.boot = (Pxe__Once *)(uintptr_t)once; /* only read */
	explain_first_boot(&host, text);
	rollout_put_host(a, &rollout, old, &host);
	if (host.state == ROLLOUT_HOST(DONE) && host.canary && once_first_boot_failed(once))
		rollout_stop(a, &rollout, ROLLOUT_STOP(CANARY));
	rollout_put(a, &rollout);
}

static void follow(struct apply *a, const Pxe__Rollout *stored, const Pxe__RolloutHost *old)
{
	const Pxe__Once *once = model_rollout_boot_of(a->model, old);
	Pxe__Rollout rollout = *stored;
	Pxe__RolloutHost host = *old;
	const bool was_active = rollout_host_is_active(old->state);
	const bool is_lapse =
		state_level_is(a->model, STATE_LEVEL_LAPSE) && once_ended_unused(once);
	char text[ROLLOUT_TEXT_BYTES] = "";

	host.state = state_of(once);
	if (!is_change(old, host.state)) {
		if (host.state == old->state)
			note_late_report(a, stored, old, once);
		return;
	}
	if (old->state == ROLLOUT_HOST(FAILED) && old->run == rollout.run && rollout.failures > 0)
		rollout.failures--;
	/* No cancel or lock has been noted for a host whose result was unknown, so it is not repeated. */
	host.is_final =
		host.is_final || old->state == ROLLOUT_HOST(WITHDRAWN) || is_settled(a, old, once);
	host.cause = host.state == ROLLOUT_HOST(FAILED) ? ROLLOUT_CAUSE(BOOT) : ROLLOUT_CAUSE(NONE);
	host.text = text;
	if (once != NULL && !once_is_open(once)) {
		host.boot = (Pxe__Once *)(uintptr_t)once; /* only read */
		explain_first_boot(&host, text);
	}
	/* An installation has the time limit of its profile. */
	if (rollout.options->together ||
		(host.state == ROLLOUT_HOST(RUNNING) && once_is_installation(once)))
		host.deadline_ms = 0;
	else if (rollout_awaits_in_vain(a->model, &host))
		host.deadline_ms = a->now_ms;
	else
		host.deadline_ms = internal_after(a->now_ms, rollout_time_limit_ms(&rollout));
	if (host.state == ROLLOUT_HOST(WITHDRAWN))
		explain_withdrawal(a->model, &host);
	if (host.state == ROLLOUT_HOST(WITHDRAWN) || host.state == ROLLOUT_HOST(FAILED))
		put_failure(a, &rollout, old, &host);
	else
		rollout_put_host(a, &rollout, old, &host);
	if (host.state == ROLLOUT_HOST(DONE) && was_active)
		rollout_renew(a, &rollout);
	/* Nobody has attended to this batch, so nobody expects the next one to be armed [P10]. */
	if (is_lapse && rollout.waiting > 0 && rollout.state == ROLLOUT_STATE(RUNNING))
		rollout_stop(a, &rollout, ROLLOUT_STOP(LAPSED));
	rollout_put(a, &rollout);
}

static bool is_noted(const Pxe__RolloutHost *host, const Pxe__Disk *disk)
{
	for (size_t i = 0; i < host->n_erasures; i++) {
		const Pxe__Disk *noted = host->erasures[i]->disk;

		if (noted == NULL || disk == NULL
				? noted == disk
				: noted->bytes == disk->bytes &&
					  strcmp(noted->name, disk->name) == 0 &&
					  strcmp(noted->serial, disk->serial) == 0)
			return true;
	}
	return host->n_erasures >= ERASURES_MAX;
}

/* The host's record outlives its one-time boots. Returns the record afterwards. */
static const Pxe__RolloutHost *note_erasures(
	struct apply *a, const Pxe__Rollout *rollout, const Pxe__RolloutHost *old)
{
	const Pxe__Once *once = model_rollout_boot_of(a->model, old);
	Pxe__Erasure unasked = PXE__ERASURE__INIT;

	if (once == NULL)
		return old;
	Pxe__RolloutHost *host = msg_copy(&old->base);
	for (size_t i = 0; i < once->n_erasures; i++)
		if (!is_noted(host, once->erasures[i]->disk))
			ARRAY_PUSH(host->erasures, host->n_erasures,
				msg_copy(&once->erasures[i]->base));
	if (((once->tries > 0 && rollout_try_erases_unasked(a->model, rollout, once)) ||
		    has_ended_in_doubt(once)) &&
		!is_noted(host, NULL))
		ARRAY_PUSH(host->erasures, host->n_erasures, msg_copy(&unasked.base));
	if (host->n_erasures == old->n_erasures) {
		pxe__rollout_host__free_unpacked(host, NULL);
		return old;
	}
	mutate_put(a, RECORD_ROLLOUT_HOST, &host->base);
	return model_rollout_host(a->model, rollout->number, once->host, once->rollout_position);
}

/* A stop changes further boots, so the list grows during the loop. */
static void follow_boots(struct apply *a)
{
	for (size_t i = 0; i < a->changed_boot_count; i++) {
		const struct changed_boot changed = a->changed_boots[i];
		const Pxe__Rollout *rollout = model_rollout(a->model, changed.rollout);
		const Pxe__RolloutHost *host = model_rollout_host(
			a->model, changed.rollout, changed.host, changed.position);

		if (rollout != NULL && host != NULL && rollout_is_listed(rollout))
			follow(a, rollout, note_erasures(a, rollout, host));
	}
	free(a->changed_boots);
	a->changed_boots = NULL;
	a->changed_boot_count = 0;
}

/* No answers may be rendered with another disk than the plan has, so this cannot wait for a step. Hosts
 * that are armed together have no plan. */
void rollout_follow(struct apply *a, bool has_new_revision)
{
	const Pxe__Rollout *rollout;

	follow_boots(a);
	for (size_t i = 0; has_new_revision && (rollout = model_rollout_at(a->model, i)) != NULL;
		i++)
		if (!rollout->options->together && rollout_stop_all_unready(a, rollout))
			follow_boots(a);
}
