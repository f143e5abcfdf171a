/* Rollouts that have started: their tables, their power commands and their events. */
#include "node/manage/admin/requests/admin_rollout.h"

#include "node/manage/rollout/rollout_power.h"
#include "node/manage/rollout/rollout_replan.h"
#include "node/manage/rollout/rollout_view.h"
#include "proto/base/array.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/power.h"
#include "proto/wording/once_summary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void admin_rollout_give(
	struct admin *admin, const struct admin_client *client, const Pxe__RolloutQuery *query)
{
	struct rollout_view *view =
		rollout_view_new(admin_model(admin), query, replica_now_ms(admin->config.replica));

	if (view == NULL) {
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE_ONLY(object_not_found),
			"there is no rollout %" PRIu64 ": see pxectl rollout list", query->number);
		return;
	}
	if (query->replans)
		view->list.replan = rollout_replan(admin_model(admin), query->number);
	admin_reply_body(admin, client, &view->list.base);
	pxe__rollout_replan__free_unpacked(view->list.replan, NULL);
	free(view);
}

void admin_rollout_propose_retry(struct admin_pending *pending, const Pxe__Command *command,
	const ProtobufCBinaryData *request_id)
{
	Pxe__RolloutChange change = *command->rollout_change;
	Pxe__Command planned = *command;

	planned.rollout_change = &change;
	change.replan = rollout_replan(admin_model(pending->admin), change.number);
	admin_propose_pending(pending->admin, pending, &planned, request_id);
	pxe__rollout_replan__free_unpacked(change.replan, NULL);
}

static void on_kept(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;

	if (admin_is_applied(pending, outcome, result, NULL))
		admin_reply_body(pending->admin, &pending->client, &done.base);
	admin_pending_free(pending);
}

void admin_rollout_keep(
	struct admin *admin, const struct admin_client *client, const Pxe__Command *command)
{
	struct admin_pending *pending = admin_pending_new(admin, client, ADMIN_PENDING_CHANGE);
	Pxe__Command plain = PXE__COMMAND__INIT;

	if (pending == NULL)
		return;
	plain.op_case = PXE__COMMAND__OP_ROLLOUT_CHANGE;
	plain.rollout_change = command->rollout_change;
	const enum replica_outcome outcome =
		replica_propose(admin->config.replica, &plain, ADMIN_PROPOSE_MS, on_kept, pending);
	if (outcome != REPLICA_APPLIED) {
		admin_reply_unproposed(admin, client, outcome);
		admin_pending_free(pending);
	}
}

/* ---- power */

static bool can_switch(void *admin, const char *host)
{
	return admin_power_is_ready(admin, host);
}

static void on_switched(struct admin_pending *pending, const Pxe__PowerResult *result)
{
	rollout_power_done(pending->admin->rollout_power, (size_t)pending->number,
		result->status == PXE__ADMIN_STATUS__ADMIN_OK ? ROLLOUT_POWER(DONE)
		: result->status == PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME
			? ROLLOUT_POWER(UNKNOWN)
			: ROLLOUT_POWER(FAILED),
		result);
}

static void on_ready(void *ctx)
{
	const struct admin_pending *pending = ctx;

	if (pending->admin != NULL)
		rollout_power_ask(pending->admin->rollout_power, (size_t)pending->number);
}

static void proceed(void *ctx, size_t job, bool is_allowed)
{
	struct admin *admin = ctx;
	struct admin_pending *pending = LIST_FIRST(&admin->pending);

	while (pending->on_ready == NULL || pending->number != job)
		pending = LIST_NEXT(pending, link);
	admin_power_proceed(pending, is_allowed);
}

static void begin_power(void *ctx, size_t job, const Pxe__Rollout *rollout, const char *host)
{
	struct admin *admin = ctx;
	struct admin_pending *pending = admin_pending_own(admin, ADMIN_PENDING_POWER);
	Pxe__PowerQuery query = PXE__POWER_QUERY__INIT;

	snprintf(pending->client.user, sizeof pending->client.user, "operator:rollout %" PRIu64,
		rollout->number);
	pending->number = job;
	pending->on_switched = on_switched;
	pending->on_ready = on_ready;
	query.host = (char *)(uintptr_t)host; /* only read */
	query.action = rollout->options->power_cycle ? PXE__POWER_ACTION__POWER_CYCLE
						     : PXE__POWER_ACTION__POWER_ON;
	query.pxe = true;
	query.boot_mode = rollout->options->boot_mode;
	admin_power_switch(pending, &query);
}

/* ---- events */

/* An event outlives the record, so it needs the literal of a stored code. */
static const char *power_code_of(const Pxe__PowerResult *result)
{
	static const char *const codes[] = {CODE_NAME(bmc_missing), CODE_NAME(bmc_shared),
		CODE_NAME(bmc_login_missing), CODE_NAME(bmc_login_unreadable),
		CODE_NAME(bmc_login_rejected), CODE_NAME(power_unavailable)};

	for (size_t i = 0; i < ARRAY_COUNT(codes); i++)
		if (strcmp(result->code, codes[i]) == 0)
			return codes[i];
	return CODE_NAME(power_failed);
}

static void describe_failure(
	const Pxe__Rollout *rollout, const Pxe__RolloutHost *host, struct event *event)
{
	const Pxe__PowerResult *result = host->power_result;
	char label[128];
	struct diag failure;

	snprintf(label, sizeof label, "failed %.63s in rollout %" PRIu64 ": ",
		rollout->options->profile, rollout->number);
	if (host->cause == ROLLOUT_CAUSE(POWER) && result != NULL && result->code[0] != '\0') {
		/* The text of the host has the same words, but not the extent of the remedy. */
		const struct diag error =
			diagnostic_read(power_code_of(result), result->text, result->fact);

		diag_set(&failure, ADVICE_OF(&error), "%spower control failed: %.*s", label,
			DIAG_FACT(&error));
	} else {
		diag_set(&failure, NO_CODE, "%s%.130s", label, host->text);
	}
	event_set_diag(event, &failure);
	event->detail_at = (uint8_t)strlen(label);
}

/* Has the machine begun a boot since its arming, and not completed it? `once` may be NULL. */
static bool was_booting(const Pxe__Once *once)
{
	return once != NULL && once_is_withdrawn(once) &&
	       (once->tries > 0 ||
		       (once->finding != NULL && !once_summary_is_unstarted(once->finding->cause)));
}

/* The results that a machine reports are posted by the node that receives them. */
static void post_host(
	struct admin *admin, const Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_BOOT_ONCE};
	const char *profile = rollout->options->profile;

	event.failed = model_rollout_state_of(rollout, host) == ROLLOUT_HOST(FAILED) &&
		       host->cause != ROLLOUT_CAUSE(BOOT) && !host->is_final;
	event.by_command = !event.failed || !was_booting(host->boot);
	if (host->armed_ms > admin->rollouts_posted_ms)
		snprintf(event.text, sizeof event.text, "armed %.63s, by rollout %" PRIu64, profile,
			rollout->number);
	else if (event.failed)
		describe_failure(rollout, host, &event);
	else if (host->cause == ROLLOUT_CAUSE(STOPPED))
		snprintf(event.text, sizeof event.text,
			"disarmed %.63s in rollout %" PRIu64 ": %.130s", profile, rollout->number,
			rollout->reason);
	else
		return;
	admin_name_machine(admin, host->host, &event);
	snprintf(event.profile, sizeof event.profile, "%s", profile);
	events_post(admin->config.events, &event);
}

static void post_state(struct admin *admin, const Pxe__Rollout *rollout)
{
	static const char *const words[] = {[ROLLOUT_STATE(PAUSED)] = "is paused",
		[ROLLOUT_STATE(DONE)] = "is done",
		[ROLLOUT_STATE(FAILED)] = "has failed",
		[ROLLOUT_STATE(CANCELLED)] = "was cancelled",
		[ROLLOUT_STATE(UNKNOWN)] = "has ended with unknown results"};
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_CONFIG_CHANGED};

	snprintf(event.text, sizeof event.text,
		"rollout %" PRIu64 " of %.63s %s, %" PRIu32 " of %" PRIu32
		" hosts succeeded%s%.100s",
		rollout->number, rollout->options->profile,
		rollout->state == ROLLOUT_STATE(RUNNING) ? "is running" : words[rollout->state],
		rollout->done, rollout->total, rollout->reason[0] != '\0' ? ": " : "",
		rollout->reason);
	events_post(admin->config.events, &event);
}

/* Every node keeps up, so that a new leader does not post old changes again. */
static void post_changes(struct admin *admin)
{
	const struct model *model = admin_model(admin);
	const Pxe__Rollout *rollout;
	const Pxe__RolloutHost *host;
	struct replica_view view;

	replica_get_view(admin->config.replica, &view);
	for (size_t i = 0; view.is_leader && (rollout = model_rollout_at(model, i)) != NULL; i++) {
		if (!rollout_is_listed(rollout) || rollout->changed_ms <= admin->rollouts_posted_ms)
			continue;
		struct model_rollout_hosts hosts =
			model_rollout_hosts(model, rollout->number, NULL);
		while ((host = model_rollout_next(&hosts)) != NULL)
			if (host->changed_ms > admin->rollouts_posted_ms)
				post_host(admin, rollout, host);
		const Pxe__Rollout shown = rollout_view_counted(model, rollout);

		if (rollout->state_ms > admin->rollouts_posted_ms)
			post_state(admin, &shown);
	}
	admin->rollouts_posted_ms = model_stamp_ms(model);
}

/* ---- life cycle */

void admin_rollout_open(struct admin *admin)
{
	admin->rollout_power = rollout_power_new(&(struct rollout_power_config){
		admin->config.replica, admin, can_switch, begin_power, proceed});
	admin->rollouts_posted_ms = model_stamp_ms(admin_model(admin));
}

void admin_rollout_close(struct admin *admin)
{
	rollout_power_free(admin->rollout_power);
	admin->rollout_power = NULL;
}

void admin_rollout_tick(struct admin *admin)
{
	post_changes(admin);
	rollout_power_tick(admin->rollout_power);
}
