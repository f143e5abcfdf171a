/* store/model/rollout/apply_rollout.c: an operator starts, pauses, resumes or cancels a rollout. Pure. */
#include "store/model/update/rollout.h"

#include "proto/base/array.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/rule/profile/erases.h"
#include "proto/wording/event_text.h"
#include "store/model/rollout/rollout_ready.h"
#include "store/model/update/once.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- starting */

static const Pxe__Rollout *create(struct apply *a, const Pxe__RolloutAdd *add)
{
	Pxe__RolloutProfile pinned = PXE__ROLLOUT_PROFILE__INIT;
	Pxe__Rollout rollout = PXE__ROLLOUT__INIT;
	const Pxe__Profile *profile = model_profile(a->model, add->options->profile);
	char who[MODEL_ASKER_MAX + 1];

	rollout.number = pinned.number = ++a->model->last_rollout;
	if (!add->options->together)
		pinned.profile = rollout_pin(a->model, profile);
	event_text_clean(add->who, who, sizeof who);
	rollout.options = add->options;
	rollout.state = ROLLOUT_STATE(DRAFT);
	rollout.who = who;
	rollout.total = add->total;
	if (pinned.profile != NULL) {
		profile = pinned.profile;
		rollout.image = profile->image;
		rollout.disk_image = profile->disk_image;
	}
	rollout.erases = model_may_erase(a->model, NULL, profile);
	rollout.asks_permit =
		profile != NULL && profile->menu == NULL && erasing_asks_permit(profile);
	rollout.request_id = add->request_id;
	rollout_put(a, &rollout);
	mutate_put(a, RECORD_ROLLOUT_PROFILE, msg_copy(&pinned.base));
	mutate_put_clock(a);
	pxe__profile__free_unpacked(pinned.profile, NULL);
	return model_rollout(a->model, rollout.number);
}

/* Hosts may have been withdrawn from a draft. */
static uint32_t added(const Pxe__Rollout *draft)
{
	return draft != NULL ? draft->waiting + draft->withdrawn : 0;
}

static bool is_listed_before(
	const struct apply *a, const Pxe__Rollout *draft, const Pxe__RolloutAdd *add, size_t index)
{
	if (ARRAY_HAS_TEXT(add->hosts, index, add->hosts[index]))
		return true;
	if (draft == NULL)
		return false;
	struct model_rollout_hosts hosts =
		model_rollout_hosts(a->model, draft->number, add->hosts[index]);
	return model_rollout_next(&hosts) != NULL;
}

static Pxe__Verdict check_hosts(
	struct apply *a, const Pxe__Rollout *draft, const Pxe__RolloutAdd *add)
{
	const Pxe__Profile *profile = draft != NULL
					      ? rollout_profile_now(a->model, draft)
					      : model_profile(a->model, add->options->profile);

	if (add->first != added(draft) || add->n_hosts == 0 || add->n_hosts > ROLLOUT_BATCH_MAX ||
		add->n_hosts > add->total - add->first)
		return internal_refuse_as(a, CONFLICT, CODE(rollout_not_started),
			"the rollout was not started in time");
	for (size_t i = 0; i < add->n_hosts; i++) {
		if (rollout_check_host(a, add->options, profile, add->hosts[i],
			    add->first + (uint32_t)i, add->total) != ROLLOUT_PROBLEM(NONE))
			return CONFLICT;
		if (is_listed_before(a, draft, add, i))
			return internal_refuse(
				a, INVALID, "host %s is listed twice", add->hosts[i]);
	}
	return OK;
}

static void add_hosts(struct apply *a, const Pxe__Rollout *draft, const Pxe__RolloutAdd *add)
{
	Pxe__Rollout rollout = *draft;

	for (size_t i = 0; i < add->n_hosts; i++) {
		Pxe__RolloutHost host = PXE__ROLLOUT_HOST__INIT;

		host.number = rollout.number;
		host.host = add->hosts[i];
		host.position = add->first + (uint32_t)i;
		host.state = ROLLOUT_HOST(WAITING);
		if (i < add->n_planned_disks)
			rollout_plan_disk(a->model, &host, add->planned_disks[i]);
		rollout_put_host(a, &rollout, NULL, &host);
	}
	if (added(&rollout) == rollout.total) {
		rollout.state = ROLLOUT_STATE(RUNNING);
		rollout.started_ms = a->now_ms;
		rollout_renew(a, &rollout);
		if (rollout.options->followed)
			rollout.followed_until_ms = internal_after(a->now_ms, ROLLOUT_CLIENT_MS);
		/* Many such commands at once must not queue for the leader's steps. */
		if (rollout.options->together)
			rollout_arm_batch(a, &rollout);
	}
	rollout_put(a, &rollout);
}

/* A retry sends the same parts again, perhaps through another node. */
static Pxe__Verdict check_retry(
	struct apply *a, const Pxe__Rollout *known, const Pxe__RolloutAdd *add)
{
	const ProtobufCBinaryData before = msg_pack(&known->options->base);
	const ProtobufCBinaryData now = msg_pack(&add->options->base);
	bool is_same = known->total == add->total && internal_same_bytes(before, now);

	free(before.data);
	free(now.data);
	if (known->state == ROLLOUT_STATE(DRAFT) && add->first < added(known))
		for (size_t i = 0; is_same && i < add->n_hosts; i++)
			is_same = model_rollout_host(a->model, known->number, add->hosts[i],
					  add->first + (uint32_t)i) != NULL;
	return is_same ? OK
		       : internal_refuse_as(a, CONFLICT, CODE(request_id_reused),
				 "this request id was used for another rollout");
}

Pxe__Verdict apply_rollout_add(struct apply *a, const Pxe__RolloutAdd *add)
{
	if (add->request_id.len != 16 || add->options == NULL)
		return internal_refuse(
			a, INVALID, "the rollout lacks its request id or its options");
	const Pxe__Rollout *rollout = model_rollout_of_request(a->model, add->request_id);
	Pxe__Verdict verdict = rollout != NULL ? check_retry(a, rollout, add)
					       : rollout_check_options(a, add->options, add->total);
	const bool is_new = rollout == NULL || (rollout->state == ROLLOUT_STATE(DRAFT) &&
						       add->first >= added(rollout));

	if (verdict == OK && is_new)
		verdict = check_hosts(a, rollout, add);
	if (verdict != OK)
		return verdict;
	if (rollout == NULL)
		rollout = create(a, add);
	a->result->id = rollout->number;
	if (is_new)
		add_hosts(a, rollout, add);
	return OK;
}

/* ---- changes */

static void clear_stop(Pxe__Rollout *rollout)
{
	rollout->stop = ROLLOUT_STOP(NONE);
	rollout->reason = (char *)(uintptr_t) ""; /* only read */
	if (rollout->state == ROLLOUT_STATE(PAUSED))
		rollout->state = ROLLOUT_STATE(RUNNING);
}

static bool needs_old_profile(const struct model *model, const Pxe__Rollout *rollout)
{
	return rollout->erases && rollout_has_old_answers(model, rollout);
}

/* A failed host that is not listed keeps its plan, and fails again if its rule has left it. */
static void replan(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutReplan *plan)
{
	const Pxe__RolloutHost *old;

	for (size_t i = 0; plan != NULL && i < plan->n_hosts && i < ROLLOUT_REPLAN_MAX; i++) {
		struct model_rollout_hosts hosts =
			model_rollout_hosts(a->model, rollout->number, plan->hosts[i]->host);

		while ((old = model_rollout_next(&hosts)) != NULL) {
			Pxe__RolloutHost host = *old;
			Pxe__Once boot;

			if (!rollout_may_replan(rollout, old))
				continue;
			/* The next attempt must not inherit the disk of the former plan. */
			if (old->boot != NULL) {
				boot = *old->boot;
				boot.target = NULL;
				host.boot = &boot;
			}
			rollout_plan_disk(a->model, &host, plan->hosts[i]->disk);
			rollout_put_host(a, rollout, old, &host);
		}
	}
}

static Pxe__Verdict resume(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutChange *change)
{
	const bool retries = change->retry_failed;
	const uint32_t again = retries ? rollout->retryable : 0;
	const char *lost = rollout_lost_image(a->model, rollout);

	if (rollout->state == ROLLOUT_STATE(CANCELLED))
		return internal_refuse_as(a, CONFLICT, CODE(rollout_cancelled),
			"rollout %" PRIu64 " was cancelled (%s)", rollout->number, rollout->reason);
	if (lost != NULL && rollout->waiting + again > 0)
		return internal_refuse_as(a, CONFLICT, CODE(rollout_lost_object),
			"rollout %" PRIu64 " uses %s, which was removed", rollout->number, lost);
	if (rollout->state == ROLLOUT_STATE(PAUSED) || again > 0) {
		if (!change->old_profile &&
			(rollout->waiting + again > 0 || rollout->options->together) &&
			needs_old_profile(a->model, rollout))
			return internal_refuse_as(a, CONFLICT,
				ABOUT("profile", rollout->options->profile,
					CODE(profile_changed, rollout->number)),
				"the answers or the disk rule of profile %s have changed since "
				"rollout %" PRIu64 " started",
				rollout->options->profile, rollout->number);
		rollout->run++;
		rollout->failures = 0;
	}
	if (again > 0) {
		replan(a, rollout, change->replan);
		rollout->retry_run = rollout->run;
		rollout->waiting += again;
		rollout->failed -= again;
		rollout->retryable = 0;
		rollout->state = ROLLOUT_STATE(RUNNING);
		rollout->ended_ms = 0;
	}
	rollout->followed_until_ms = 0;
	rollout->awaits_client = false;
	rollout_renew(a, rollout);
	clear_stop(rollout);
	return OK;
}

/* A client that only seemed lost, during a loss of the quorum for example, continues its rollout. */
static void keep(const struct apply *a, Pxe__Rollout *rollout)
{
	rollout->followed_until_ms = internal_after(a->now_ms, ROLLOUT_CLIENT_MS);
	rollout->awaits_client = rollout_room(rollout) == 0;
	if (rollout->stop == ROLLOUT_STOP(CLIENT_LOST))
		clear_stop(rollout);
}

static void change_followed(struct apply *a, Pxe__Rollout *rollout, Pxe__RolloutAction action)
{
	if (action == ROLLOUT_ACTION(KEEP)) {
		keep(a, rollout);
		return;
	}
	rollout->followed_until_ms = 0;
	rollout_stop(a, rollout,
		action == ROLLOUT_ACTION(TIMEOUT) ? ROLLOUT_STOP(TIMEOUT)
						  : ROLLOUT_STOP(INTERRUPTED));
}

static Pxe__Verdict change_state(
	struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutChange *change)
{
	switch ((int)change->action) {
	case ROLLOUT_ACTION(RESUME): return resume(a, rollout, change);
	case ROLLOUT_ACTION(PAUSE): rollout_stop(a, rollout, ROLLOUT_STOP(OPERATOR)); return OK;
	case ROLLOUT_ACTION(CANCEL):
		if (rollout_may_continue(rollout))
			rollout_cancel(a, rollout, ROLLOUT_STOP(OPERATOR));
		else if (rollout->state != ROLLOUT_STATE(CANCELLED))
			clear_stop(rollout); /* Its hosts may be installed again now. */
		return OK;
	case ROLLOUT_ACTION(KEEP):
	case ROLLOUT_ACTION(INTERRUPT):
	case ROLLOUT_ACTION(TIMEOUT):
		if (rollout->followed_until_ms != 0)
			change_followed(a, rollout, change->action);
		return OK;
	default: return internal_refuse(a, INVALID, "the action must be pause, resume or cancel");
	}
}

Pxe__Verdict apply_rollout_change(struct apply *a, const Pxe__RolloutChange *change)
{
	const Pxe__Rollout *stored = model_rollout(a->model, change->number);

	if (stored == NULL || !rollout_is_listed(stored))
		return internal_refuse_as(a, NOT_FOUND, CODE(object_not_found__rollout),
			"there is no rollout %" PRIu64, change->number);
	Pxe__Rollout rollout = *stored;
	const Pxe__Verdict verdict = change_state(a, &rollout, change);

	if (verdict != OK)
		return verdict;
	a->result->id = rollout.number;
	rollout_put(a, &rollout);
	return OK;
}
