/* Rollouts that have started: their tables, their power commands and their events. */
#include "node/manage/admin/requests/admin_rollout.h"

#include "node/manage/rollout/rollout_power.h"
#include "node/tracking/timeline/timeline_once.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/power.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"
#include "proto/wording/once_summary.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/rollout/rollout_ready.h"
#include "store/model/state/census.h"
#include "store/model/target/boot_disk.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the reply to a RolloutQuery */

#define ROLLOUT_VIEW_HOSTS 1000 /* of one reply */

struct rollout_view {
	Pxe__RolloutList list; /* borrows from the model and from this struct */
	Pxe__Rollout rollouts[MODEL_ROLLOUTS_ALL_MAX], *rollout_list[MODEL_ROLLOUTS_ALL_MAX];
	Pxe__RolloutHost hosts[ROLLOUT_VIEW_HOSTS], *host_list[ROLLOUT_VIEW_HOSTS];
	struct timeline_once_shown boots[ROLLOUT_VIEW_HOSTS];
};

static void *borrowed(const void *object)
{
	return (void *)(uintptr_t)object; /* only read while packing */
}

static uint32_t count_of(const struct tally *tally, uint64_t number)
{
	const struct tally_entry *entry = tally_find(tally, &number, sizeof number);

	return entry != NULL ? (uint32_t)entry->count : 0;
}

/* A shallow copy with the state and the counts that replies show. The model keeps a host done if its first
 * boot fails later, so that no retry erases it [P10]. Replies show it as failed and taken out. */
static Pxe__Rollout rollout_view_counted(const struct model *model, const Pxe__Rollout *stored)
{
	const struct census *census = model_census(model);
	const uint32_t failed_late = count_of(&census->failed_first_boots, stored->number);
	Pxe__Rollout shown = *stored;

	shown.stalled = count_of(&census->stalled_boots, stored->number);
	shown.unknown = count_of(&census->unknown_results, stored->number);
	shown.done -= failed_late + shown.unknown;
	shown.failed += failed_late;
	if (shown.state == ROLLOUT_STATE(DONE) && shown.done < shown.total)
		shown.state = failed_late > 0 ? ROLLOUT_STATE(FAILED) : ROLLOUT_STATE(UNKNOWN);
	return shown;
}

static void add_host(struct rollout_view *view, const struct model *model,
	const Pxe__Rollout *rollout, const Pxe__RolloutHost *stored)
{
	Pxe__RolloutHost *host = &view->hosts[view->list.n_hosts];
	struct timeline_once_shown *boot = &view->boots[view->list.n_hosts];

	view->host_list[view->list.n_hosts++] = host;
	*host = *stored;
	host->state = model_rollout_state_of(rollout, stored);
	if (rollout_host_is_active(host->state))
		host->boot = borrowed(model_rollout_boot_of(model, stored));
	if (host->boot == NULL)
		return;
	const bool has_finding = host->boot->finding != NULL && host->boot->finding->why[0] != '\0';

	host->boot = timeline_once_show(host->boot, boot);
	if (host->state == ROLLOUT_HOST(DONE) && once_first_boot_failed(host->boot)) {
		host->state = ROLLOUT_HOST(FAILED);
		host->cause = ROLLOUT_CAUSE(FIRST_BOOT);
		host->is_final = true;
	} else if (host->state == ROLLOUT_HOST(DONE) && once_lacks_result(host->boot)) {
		host->state = ROLLOUT_HOST(UNKNOWN);
	}
	/* The rollout's own text lacks the stall that has made the host run out of time. */
	if (host->state == ROLLOUT_HOST(FAILED) &&
		(host->text[0] == '\0' ||
			(has_finding && host->cause == ROLLOUT_CAUSE(TIME_LIMIT))))
		host->text = host->boot->summary->reason;
	else if (host->text[0] == '\0')
		host->text = host->state == ROLLOUT_HOST(RUNNING)
				     ? host->boot->progress
				     : borrowed(once_text_reason(host->boot));
}

static void add_hosts(struct rollout_view *view, const struct model *model,
	const Pxe__Rollout *rollout, const Pxe__RolloutQuery *query)
{
	const Pxe__RolloutHost **wanted = mem_calloc(rollout->total, sizeof(Pxe__RolloutHost *));
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, NULL);
	const Pxe__RolloutHost *host;

	/* A host that is to be repeated has changed without being written. */
	while ((host = model_rollout_next(&hosts)) != NULL)
		if (host->position < rollout->total &&
			(host->changed_ms >= query->since_ms ||
				rollout_host_is_active(host->state) ||
				model_rollout_state_of(rollout, host) != host->state))
			wanted[host->position] = host;
	for (uint32_t i = query->first; i < rollout->total && view->list.next == 0; i++)
		if (wanted[i] != NULL && view->list.n_hosts == ROLLOUT_VIEW_HOSTS)
			view->list.next = i;
		else if (wanted[i] != NULL)
			add_host(view, model, rollout, wanted[i]);
	free(wanted);
}

/* To be freed with free(). NULL: there is no rollout with that number. */
static struct rollout_view *rollout_view_new(
	const struct model *model, const Pxe__RolloutQuery *query, uint64_t now_ms)
{
	struct rollout_view *view = mem_alloc(sizeof *view);
	Pxe__RolloutList *list = &view->list;
	const Pxe__Rollout *rollout;

	pxe__rollout_list__init(list);
	list->rollouts = view->rollout_list;
	list->hosts = view->host_list;
	list->now_ms = now_ms;
	list->stamp_ms = model_stamp_ms(model);
	for (size_t i = 0;
		i < MODEL_ROLLOUTS_ALL_MAX && (rollout = model_rollout_at(model, i)) != NULL; i++)
		if (rollout_is_listed(rollout) &&
			(query->number == 0 || query->number == rollout->number)) {
			view->rollouts[list->n_rollouts] = rollout_view_counted(model, rollout);
			view->rollout_list[list->n_rollouts] = &view->rollouts[list->n_rollouts];
			list->n_rollouts++;
		}
	if (query->number == 0)
		return view;
	if (list->n_rollouts == 0) {
		free(view);
		return NULL;
	}
	rollout = model_rollout(model, query->number);
	list->profile_changed = model_rollout_is_outdated(model, rollout);
	add_hosts(view, model, rollout, query);
	return view;
}

/* ---- the plan of a retry */

/* A failed host may also have got its first rule. */
static bool has_new_rule(const struct model *model, const Pxe__RolloutHost *entry)
{
	return model_rollout_leaves_plan(model, entry) ||
	       (entry->state == ROLLOUT_HOST(FAILED) && entry->planned_disk == NULL &&
		       model_rollout_declared_rule(model, entry) != entry->planned_rule);
}

/* A failed host whose plan has no disk may have been inspected since. */
static bool may_change(const struct model *model, const Pxe__RolloutHost *entry)
{
	const Pxe__Host *host = model_host(model, entry->host);

	return host != NULL &&
	       (has_new_rule(model, entry) ||
		       (entry->state == ROLLOUT_HOST(FAILED) && entry->planned_disk == NULL &&
			       model_host_inventory(model, host) != NULL));
}

/* A host whose installer would refuse its rule keeps the plan, so it fails again without a restart. */
static void replan_host(
	const struct model *model, const Pxe__RolloutHost *entry, Pxe__RolloutReplan *plan)
{
	Pxe__RolloutDisk item = PXE__ROLLOUT_DISK__INIT;
	struct boot_disk disk;

	boot_disk_predict(model, model_host(model, entry->host),
		model_rollout_profile(model, entry->number), &disk);
	if (disk.verdict == BOOT_DISK_REFUSED || (disk.disk == NULL && !has_new_rule(model, entry)))
		return;
	item.host = entry->host;
	item.disk = (Pxe__Disk *)(uintptr_t)disk.disk; /* only read */
	ARRAY_PUSH(plan->hosts, plan->n_hosts, msg_copy(&item.base));
}

static void replan_hosts(const struct model *model, const Pxe__Rollout *rollout,
	Pxe__RolloutHostState state, size_t *left, Pxe__RolloutReplan *plan)
{
	struct model_rollout_hosts hosts = model_rollout_hosts(model, rollout->number, NULL);
	const Pxe__RolloutHost *entry;

	while (*left > 0 && (entry = model_rollout_next(&hosts)) != NULL) {
		if (model_rollout_state_of(rollout, entry) != state ||
			!rollout_may_replan(rollout, entry) || !may_change(model, entry))
			continue;
		replan_host(model, entry, plan);
		(*left)--;
	}
}

/* The hosts whose planned disks a retry would change, on the heap. NULL if there is no such rollout. */
static Pxe__RolloutReplan *rollout_replan(const struct model *model, uint64_t number)
{
	const Pxe__Rollout *rollout = model_rollout(model, number);

	if (rollout == NULL)
		return NULL;
	Pxe__RolloutReplan *plan = edit_new(&pxe__rollout_replan__descriptor);
	size_t left =
		rollout->options->together || rollout->retryable == 0 ? 0 : ROLLOUT_REPLAN_MAX;

	replan_hosts(model, rollout, ROLLOUT_HOST(FAILED), &left, plan);
	replan_hosts(model, rollout, ROLLOUT_HOST(WAITING), &left, plan);
	return plan;
}

/* ---- requests */

void admin_rollout_give(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__RolloutQuery *query = request->rollouts;
	struct rollout_view *view =
		rollout_view_new(admin_model(admin), query, replica_now_ms(admin->config.replica));

	if (view == NULL) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			CODE_ONLY(object_not_found),
			"there is no rollout %" PRIu64 ": see pxectl rollout list", query->number);
		return;
	}
	if (query->replans)
		view->list.replan = rollout_replan(admin_model(admin), query->number);
	admin_reply_body(client, &view->list.base);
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
		admin_reply_body(&pending->client, &done.base);
	admin_pending_free(pending);
}

void admin_rollout_keep(const struct admin_client *client, const Pxe__Command *command)
{
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);
	Pxe__Command plain = msg_command(&command->rollout_change->base);

	if (pending != NULL && !admin_try_propose(client, &plain, on_kept, pending))
		admin_pending_free(pending);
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

	events_printf(admin->config.events, PXE__EVENT_KIND__EVENT_CONFIG_CHANGED, 0,
		"rollout %" PRIu64 " of %.63s %s, %" PRIu32 " of %" PRIu32
		" hosts succeeded%s%.100s",
		rollout->number, rollout->options->profile,
		rollout->state == ROLLOUT_STATE(RUNNING) ? "is running" : words[rollout->state],
		rollout->done, rollout->total, rollout->reason[0] != '\0' ? ": " : "",
		rollout->reason);
}

/* Every node keeps up, so that a new leader does not post old changes again. */
static void post_changes(struct admin *admin)
{
	const struct model *model = admin_model(admin);
	const Pxe__Rollout *rollout;
	const Pxe__RolloutHost *host;
	const struct replica_view view = admin_view(admin);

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
