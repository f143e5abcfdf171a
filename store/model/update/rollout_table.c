/* store/model/update/rollout_table.c: stores a rollout and its hosts, and keeps its counts right. Pure. */
#include "store/model/update/rollout.h"

#include "store/model/lookup/lookup_once.h"

#include <inttypes.h>
#include <stdio.h>

void rollout_audit(struct apply *a, const Pxe__Rollout *rollout, const char *what)
{
	char from[32], text[MODEL_ASKED_MAX + 1];
	Pxe__Asker asker = PXE__ASKER__INIT;

	snprintf(from, sizeof from, "rollout %" PRIu64, rollout->number);
	snprintf(text, sizeof text, "%s %s", from, what);
	asker.who = rollout->who;
	asker.from = from;
	asker.what = text;
	dedup_audit(a, &asker);
}

/* A late report can change the result of a rollout that has ended. */
static void settle(const struct apply *a, Pxe__Rollout *rollout)
{
	const bool has_ended =
		rollout->state == ROLLOUT_STATE(DONE) || rollout->state == ROLLOUT_STATE(FAILED);

	if (rollout->active == 0)
		rollout->deadline_ms = 0;
	if (!has_ended && !rollout_is_open(rollout))
		return;
	if (rollout->waiting + rollout->active == 0) {
		rollout->state = rollout->done == rollout->total ? ROLLOUT_STATE(DONE)
								 : ROLLOUT_STATE(FAILED);
		rollout->ended_ms = has_ended ? rollout->ended_ms : a->now_ms;
	} else if (has_ended) {
		rollout->state = ROLLOUT_STATE(RUNNING);
		rollout->ended_ms = 0;
	}
}

void rollout_put(struct apply *a, Pxe__Rollout *rollout)
{
	const Pxe__Rollout *old = model_rollout(a->model, rollout->number);

	settle(a, rollout);
	if (old == NULL || old->state != rollout->state)
		rollout->state_ms = a->now_ms;
	rollout->changed_ms = a->now_ms;
	mutate_put(a, RECORD_ROLLOUT, msg_copy(&rollout->base));
}

static void count(Pxe__Rollout *rollout, const Pxe__RolloutHost *host, int change)
{
	const Pxe__RolloutHostState state = model_rollout_state_of(rollout, host);
	uint32_t *counter = state == ROLLOUT_HOST(WAITING)  ? &rollout->waiting
			    : rollout_host_is_active(state) ? &rollout->active
			    : state == ROLLOUT_HOST(DONE)   ? &rollout->done
			    : state == ROLLOUT_HOST(FAILED) ? &rollout->failed
							    : &rollout->withdrawn;

	*counter += (uint32_t)change;
	if (state == ROLLOUT_HOST(FAILED) && !host->is_final)
		rollout->retryable += (uint32_t)change;
}

void rollout_put_host(
	struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *old, Pxe__RolloutHost *host)
{
	if (old != NULL)
		count(rollout, old, -1);
	count(rollout, host, 1);
	if (!rollout_host_is_active(host->state))
		host->deadline_ms = 0;
	if (host->deadline_ms != 0 &&
		(rollout->deadline_ms == 0 || host->deadline_ms < rollout->deadline_ms))
		rollout->deadline_ms = host->deadline_ms;
	if (host->state != ROLLOUT_HOST(ARMED) && rollout_power_is_unsent(host))
		host->power = ROLLOUT_POWER(NONE);
	host->changed_ms = a->now_ms;
	mutate_put(a, RECORD_ROLLOUT_HOST, msg_copy(&host->base));
}

/* ---- changes of hosts */

/* Could the host fail after this, so that a retry would arm it? The host's own record decides. */
static bool may_be_retried(
	const struct apply *a, const Pxe__RolloutHost *host, Pxe__RolloutCause cause)
{
	const Pxe__Once *once = model_rollout_boot_of(a->model, host);

	if (host->state == ROLLOUT_HOST(FAILED) ||
		(rollout_host_is_active(host->state) && cause == ROLLOUT_CAUSE(CHANGED)))
		return true;
	return cause != ROLLOUT_CAUSE(REPLACED) &&
	       (once_awaits_system(once) || once_may_still_fail(once, a->now_ms));
}

/* A failure just after the last success reopens a rollout that has ended. */
static bool may_arm_again(const struct apply *a, const Pxe__Rollout *rollout)
{
	return rollout_may_continue(rollout) ||
	       ((rollout->state == ROLLOUT_STATE(DONE) ||
			rollout->state == ROLLOUT_STATE(FAILED)) &&
		       a->now_ms < internal_after(rollout->changed_ms, ONCE_MAY_FAIL_MS));
}

/* A failed host keeps its result. An active one may finish, but is not armed again. */
static void withdraw_from(struct apply *a, const Pxe__Rollout *stored, const char *name,
	Pxe__RolloutCause cause, const char *text)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(a->model, stored->number, name);
	Pxe__Rollout rollout = *stored;
	const Pxe__RolloutHost *old;
	bool has_changed = false;

	while ((old = model_rollout_next(&hosts)) != NULL) {
		Pxe__RolloutHost host = *old;

		if (model_rollout_state_of(&rollout, old) == ROLLOUT_HOST(WAITING)) {
			host.state = ROLLOUT_HOST(WITHDRAWN);
			host.cause = cause;
			host.text = (char *)(uintptr_t)text; /* only read */
		} else if (!old->is_final && may_be_retried(a, old, cause)) {
			host.is_final = true;
		} else {
			continue;
		}
		rollout_put_host(a, &rollout, old, &host);
		has_changed = true;
	}
	if (has_changed)
		rollout_put(a, &rollout);
}

void rollout_withdraw(struct apply *a, const char *host, Pxe__RolloutCause cause, const char *text)
{
	const Pxe__Rollout *rollout;

	for (size_t i = 0; (rollout = model_rollout_at(a->model, i)) != NULL; i++)
		if (may_arm_again(a, rollout))
			withdraw_from(a, rollout, host, cause, text);
}

static bool is_waiting(const struct model *model, const Pxe__Rollout *rollout, const char *name)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, name);
	const Pxe__RolloutHost *entry;

	while ((entry = model_rollout_next(&hosts)) != NULL)
		if (model_rollout_state_of(rollout, entry) == ROLLOUT_HOST(WAITING))
			return true;
	return false;
}

/* A waiting host always leaves, because it would be erased without a further command [P10]. A failed
 * one may be inspected before its retry. */
void rollout_on_arming(struct apply *a, const char *host, uint64_t number, Pxe__Erases erases)
{
	const Pxe__Rollout *rollout;

	for (size_t i = 0; (rollout = model_rollout_at(a->model, i)) != NULL; i++)
		if (rollout->number != number && rollout_may_continue(rollout) &&
			(is_waiting(a->model, rollout, host) ||
				!model_rollout_outlasts(rollout, erases)))
			withdraw_from(a, rollout, host, ROLLOUT_CAUSE(REPLACED),
				"another one-time boot was armed before its turn");
}

void rollout_on_report(struct apply *a, const char *host)
{
	const Pxe__OnceTry last = once_last_try(model_once(a->model, host));
	const Pxe__Rollout *rollout;
	const Pxe__RolloutHost *entry;

	if (!last.superseded || last.end != TRY_END(SUCCESS))
		return;
	for (size_t i = 0; (rollout = model_rollout_at(a->model, i)) != NULL; i++) {
		struct model_rollout_hosts hosts =
			model_rollout_hosts(a->model, rollout->number, host);

		while ((entry = model_rollout_next(&hosts)) != NULL)
			if (entry->armed_ms == last.armed_ms)
				withdraw_from(a, model_rollout_at(a->model, i), host,
					ROLLOUT_CAUSE(REPLACED),
					"its installer succeeded after another one-time boot was armed");
	}
}

static void withdraw_if_locked(struct apply *a, uint64_t number, const char *name)
{
	const Pxe__Host *host = model_host(a->model, name);
	char lock[MODEL_LOCK_BYTES], text[MODEL_LOCK_BYTES + 16];

	if (host == NULL || !model_is_locked(a->model, host, (ProtobufCBinaryData){0, NULL}, lock))
		return;
	snprintf(text, sizeof text, "%s was locked", lock);
	withdraw_from(a, model_rollout(a->model, number), host->name, ROLLOUT_CAUSE(CHANGED), text);
}

static bool is_lockable(const struct model *model, const Pxe__Rollout *rollout)
{
	const Pxe__Profile *pinned = model_rollout_profile(model, rollout->number);

	return rollout->erases ||
	       model_is_undeclared(model, NULL,
		       pinned != NULL ? pinned : model_profile(model, rollout->options->profile));
}

void rollout_on_lock(struct apply *a, const char *host)
{
	const Pxe__Rollout *rollout;
	const Pxe__RolloutHost *entry;

	for (size_t i = 0; (rollout = model_rollout_at(a->model, i)) != NULL; i++) {
		if (!may_arm_again(a, rollout) || !is_lockable(a->model, rollout))
			continue;
		const uint64_t number = rollout->number;
		struct model_rollout_hosts hosts = model_rollout_hosts(a->model, number, host);
		while ((entry = model_rollout_next(&hosts)) != NULL)
			withdraw_if_locked(a, number, entry->host);
	}
}

void rollout_on_rename(struct apply *a, const char *host, const char *name)
{
	const Pxe__Rollout *rollout;

	for (size_t i = 0; (rollout = model_rollout_at(a->model, i)) != NULL; i++) {
		for (;;) {
			struct model_rollout_hosts hosts =
				model_rollout_hosts(a->model, rollout->number, host);
			const Pxe__RolloutHost *old = model_rollout_next(&hosts);

			if (old == NULL)
				break;
			Pxe__RolloutHost *moved = msg_copy(&old->base);
			mutate_remove_same(a, RECORD_ROLLOUT_HOST, &old->base);
			edit_set_text(&moved->host, name);
			moved->changed_ms = a->now_ms;
			mutate_put(a, RECORD_ROLLOUT_HOST, &moved->base);
		}
	}
}
