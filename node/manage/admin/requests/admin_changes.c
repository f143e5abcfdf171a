/* Many changes in one request: proposed in their order, a window of them at a time, so that a
 * thousand share the log entries that one would take.
 *
 *   commands: done ... done | under way (at most WINDOW) | not yet proposed
 *
 * Those under way are of one kind: the first of another kind waits until they are applied, for it
 * may name them. The first refusal ends it: what is under way by then is still awaited and told,
 * nothing more is proposed. Each command has a request id of its own, so the same request, sent
 * again to any node, makes nothing twice.
 *
 * Changes `together` are one command, under the id of the first.
 */
#include "node/manage/admin/requests/admin_changes.h"

#include "node/boot/check/boot_ready.h"
#include "node/boot/check/boot_review.h"
#include "node/log/log.h"
#include "node/manage/admin/requests/admin_var_secret.h"
#include "node/manage/admin/review/admin_harm.h"
#include "node/manage/admin/review/admin_probe.h"
#include "node/manage/admin/server/admin_once.h"
#include "node/manage/admin/server/admin_rollout_warn.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_phase.h"
#include "store/model/lookup/lookup_request.h"
#include "store/plan/plan_set.h"

#include <inttypes.h>
#include <stdio.h>

#define CHANGES_WINDOW 64

enum change_state { CHANGE_WAITS, CHANGE_UNDER_WAY, CHANGE_DONE, CHANGE_REFUSED };

struct change {
	struct admin_changes *all;
	enum change_state state;
	uint64_t revision, id;
	char detail[256];
	struct model_refusal refusal;
};

struct admin_changes {
	struct admin_pending *pending; /* ours */
	Pxe__Changes *request;         /* ours */
	struct plan_set *set;          /* ours; NULL: they are not made together */
	Pxe__Command **commands;       /* to propose: the request's, or one of all of them */
	size_t count;
	struct change *change; /* one for each command */
	size_t next, under_way;
	size_t refused; /* 1 + index of the first; 0: none */
	Pxe__AdminStatus status;
	char message[ADMIN_TEXT_BYTES];
};

static void free_changes(struct admin_changes *all)
{
	admin_pending_free(all->pending);
	plan_set_free(all->set);
	pxe__changes__free_unpacked(all->request, NULL);
	free(all->change);
	free(all);
}

/* ---- the outcome of one */

static void stop(struct admin_changes *all, size_t index, Pxe__AdminStatus status, const char *text)
{
	const bool is_unknown = status == PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME;
	const bool was_unknown = all->status == PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME;

	/* The reply names the first failure, except that a refusal must not hide an unknown outcome. */
	if (all->refused != 0 &&
		(is_unknown == was_unknown ? all->refused <= index + 1 : was_unknown))
		return;
	all->refused = index + 1;
	all->status = status;
	snprintf(all->message, sizeof all->message, "%s", text);
}

static void settle(struct admin_changes *all, size_t index, const struct model_result *result)
{
	struct change *change = &all->change[index];
	Pxe__AdminStatus status = admin_status_of_verdict(result->verdict);

	change->state = status == PXE__ADMIN_STATUS__ADMIN_OK ? CHANGE_DONE : CHANGE_REFUSED;
	change->revision = result->revision;
	change->id = result->id;
	change->refusal = result->refusal;
	snprintf(change->detail, sizeof change->detail, "%s", result->detail);
	if (change->state == CHANGE_REFUSED)
		stop(all, index, status, admin_verdict_text(result->verdict, result->detail));
}

/* If the command was decided before, settles it with that outcome and returns true. */
static bool settle_known(struct admin_changes *all, size_t index)
{
	struct model_result result;

	if (!model_request_result(admin_model(all->pending->admin),
		    all->commands[index]->request_id.data, &result))
		return false;
	settle(all, index, &result);
	return true;
}

static void go_on(struct admin_changes *all);

static void on_applied(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct change *change = ctx;
	struct admin_changes *all = change->all;
	size_t index = (size_t)(change - all->change);
	struct admin *admin = all->pending->admin;

	all->under_way--;
	if (admin != NULL && outcome == REPLICA_APPLIED) {
		if (result->verdict != PXE__VERDICT__VERDICT_DUPLICATE || !settle_known(all, index))
			settle(all, index, result);
	} else {
		change->state = CHANGE_REFUSED;
		stop(all, index, PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			"a majority did not respond in time, so the change may or may not have "
			"been applied.\n  It is safe to run it again: a change is never applied "
			"twice");
	}
	go_on(all);
}

/* ---- proposing */

static bool is_same_kind(const Pxe__Command *a, const Pxe__Command *b)
{
	if (a->op_case != b->op_case)
		return false;
	if (a->op_case == PXE__COMMAND__OP_PUT) {
		return a->put->object_case == b->put->object_case &&
		       (a->put->object_case != PXE__PUT__OBJECT_PROFILE ||
			       b->put->profile->menu == NULL);
	}
	return a->op_case != PXE__COMMAND__OP_REMOVE || a->remove->kind == b->remove->kind;
}

/* False: it is to be tried again when another one is applied, or all is over. */
static bool propose(struct admin_changes *all, size_t index)
{
	struct admin *admin = all->pending->admin;
	Pxe__Command *command = all->commands[index];
	Pxe__Command proposed = *command;
	struct admin_asked asked;
	char text[ADMIN_TEXT_BYTES];
	enum replica_outcome outcome;

	if (settle_known(all, index))
		return true;
	if (all->set != NULL) {
		admin_describe_all(admin_model(admin), all->request->commands,
			all->request->n_commands, text, MODEL_ASKED_MAX + 1);
	} else {
		admin_describe(admin_model(admin), command, text, sizeof text);
	}
	admin_audit(admin, &all->pending->client, text, &proposed, &asked);
	struct admin_values *values = admin_values_attach(admin_model(admin), &proposed);
	outcome = replica_propose(admin->config.replica, &proposed, ADMIN_PROPOSE_MS, on_applied,
		&all->change[index]);
	admin_values_free(values);
	if (outcome == REPLICA_APPLIED) {
		all->change[index].state = CHANGE_UNDER_WAY;
		all->under_way++;
		return true;
	}
	if (outcome == REPLICA_BUSY && all->under_way > 0)
		return false;
	if (outcome == REPLICA_NO_QUORUM) {
		stop(all, index, PXE__ADMIN_STATUS__ADMIN_NO_QUORUM,
			admin_quorum_text(admin, text));
	} else if (outcome == REPLICA_NO_SPACE) {
		stop(all, index, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"no space: the disks of a majority are nearly full; free space on them "
			"('pxectl status' lists them), then run it again");
	} else if (outcome == REPLICA_BUSY) {
		stop(all, index, PXE__ADMIN_STATUS__ADMIN_REFUSED,
			"this node is busy with other changes; run it again in a moment");
	} else {
		stop(all, index, PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			"the change may or may not have been applied. It is safe to run it again");
	}
	return false;
}

/* ---- the answer */

static void tell(struct admin_changes *all, size_t done, uint64_t revision)
{
	struct admin *admin = all->pending->admin;
	char who[ADMIN_USER_BYTES + 8];

	admin_asker(admin, &all->pending->client, who, sizeof who);
	if (all->refused != 0)
		log_info("refused: %s, %s: %.300s", all->pending->text, who, all->message);
	if (done > 0)
		events_printf(admin->config.events, PXE__EVENT_KIND__EVENT_CONFIG_CHANGED, 0,
			"%zu change%s, %s (revision %" PRIu64 ")", done, done == 1 ? "" : "s", who,
			revision);
}

/* Arming alone makes no revision: its outcome has the revision of an earlier change. */
static void report_disarmed(const struct admin_changes *all, struct admin_warnings *warnings)
{
	uint64_t first = 0, last = 0;

	for (size_t i = 0; i < all->count; i++) {
		const uint64_t revision = all->change[i].revision;

		if (all->change[i].state != CHANGE_DONE ||
			all->commands[i]->op_case == PXE__COMMAND__OP_BOOT_ONCE)
			continue;
		first = first == 0 || revision < first ? revision : first;
		last = revision > last ? revision : last;
	}
	admin_report_disarmed(all->pending, first, last, warnings);
}

static void report_rollouts(const struct admin_changes *all, struct admin_warnings *warnings)
{
	const struct warning_check check = admin_warn_into(warnings);

	for (size_t i = 0; all->refused == 0 && i < all->request->n_commands; i++)
		admin_rollout_warn_of_profile(admin_model(all->pending->admin),
			admin_rollout_profile_of(all->request->commands[i]), &check);
}

/* One host stands for all, because a site file may arm thousands that share their variables. */
static void report_variables(const struct admin_changes *all, struct admin_warnings *warnings)
{
	const struct admin *admin = all->pending->admin;
	const struct model *model = admin_model(admin);
	struct warning_check check = admin_warn_into(warnings);
	struct boot_review review = {0};

	check.ignored |= WARNING_BIT(WARNING_SSH_KEY_MISSING);
	for (size_t i = 0; all->refused == 0 && i < all->request->n_commands; i++) {
		const Pxe__Command *command = all->request->commands[i];
		const Pxe__Once *once = command->op_case == PXE__COMMAND__OP_BOOT_ONCE
						? model_once(model, command->boot_once->host)
						: NULL;

		if (!once_is_open(once))
			continue;
		if (boot_ready_warn(
			    model, admin->config.lists, once->host, once->profile, &review, &check))
			check.ignored |= WARNING_BIT(WARNING_VARIABLE_UNDECLARED);
	}
	boot_review_fini(&review);
}

/* A site file may have planned the cancel before the boot ended by itself, or by another of its changes. */
static void judge_cancel(const struct model *model, const char *host, Pxe__ChangeDone *done)
{
	const Pxe__Once *once = model_once(model, host);
	char text[ADMIN_ONCE_TEXT_BYTES];

	done->cancelled = admin_once_cancelled(model, host, text);
	if (done->cancelled == PXE__CANCELLED__CANCELLED_UNKNOWN && once->tries > 0 &&
		once->erases != PXE__ERASES__ERASES_NO) {
		done->cancelled = PXE__CANCELLED__CANCELLED_MAY_ERASE;
		snprintf(text, sizeof text, "too late, the machine has already loaded the profile");
	}
	done->detail = mem_strdup(text);
}

static void answer(struct admin_changes *all)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__ChangesDone body = PXE__CHANGES_DONE__INIT;
	size_t count = all->request->n_commands;
	Pxe__ChangeDone *done = mem_calloc(count, sizeof *done);
	Pxe__ChangeDone **list = mem_calloc(count, sizeof *list);
	struct admin_warnings warnings = admin_warnings_for(&all->pending->client);
	uint64_t revision = 0;

	for (size_t i = 0; i < count; i++) {
		struct change *change = &all->change[all->set != NULL ? 0 : i];
		const Pxe__Command *command = all->request->commands[i];
		if (change->state != CHANGE_DONE)
			continue;
		pxe__change_done__init(&done[i]);
		done[i].revision = change->revision;
		done[i].id = change->id;
		if (command->op_case == PXE__COMMAND__OP_BOOT_CANCEL)
			judge_cancel(admin_model(all->pending->admin), command->boot_cancel->host,
				&done[i]);
		else
			done[i].detail = mem_strdup(change->detail);
		list[body.n_done++] = &done[i];
		revision = change->revision > revision ? change->revision : revision;
	}
	report_disarmed(all, &warnings);
	report_rollouts(all, &warnings);
	report_variables(all, &warnings);
	body.warnings = admin_warnings_finish(&warnings, &reply);
	body.done = list;
	/* Of a set the model says which one it was. */
	body.refused = (uint32_t)(all->set != NULL && all->refused != 0 ? all->change[0].id
									: all->refused);
	reply.status = all->status;
	reply.message = all->message;
	reply.body_case = PXE__ADMIN_REPLY__BODY_CHANGES_DONE;
	reply.changes_done = &body;
	tell(all, body.n_done, revision);
	admin_reply_refusal(&all->pending->client, reply,
		all->refused > 0 && all->refused <= all->count
			? &all->change[all->refused - 1].refusal
			: &(struct model_refusal){0});
	admin_warnings_fini(&warnings);
	for (size_t i = 0; i < count; i++)
		free(done[i].detail);
	free(list);
	free(done);
}

/* Propose what may be proposed now; answer when all is over. Frees `all` then. */
static void go_on(struct admin_changes *all)
{
	Pxe__Command **commands = all->commands;

	/* A failure stops the rest, and so does the end of the server. */
	while (all->refused == 0 && all->pending->admin != NULL && all->next < all->count &&
		all->under_way < CHANGES_WINDOW) {
		if (all->under_way > 0 &&
			!is_same_kind(commands[all->next - 1], commands[all->next]))
			break;
		if (!propose(all, all->next))
			break;
		all->next++;
	}
	if (all->under_way == 0) {
		if (all->pending->admin != NULL)
			answer(all);
		free_changes(all);
	}
}

/* ---- the request */

/* ADMIN_OK, or what is wrong with the n-th (from 0) in ret_refusal. */
static Pxe__AdminStatus refuse(const struct admin *admin, const Pxe__AdminRequest *request,
	const Pxe__Changes *changes, size_t *ret_index, struct diag *ret_refusal)
{
	char text[ADMIN_TEXT_BYTES];

	*ret_index = 0;
	size_t most = changes->together ? MODEL_SET_MAX : ADMIN_CHANGES_MAX;
	if (changes->n_commands == 0 || changes->n_commands > most) {
		diag_set(ret_refusal, NO_CODE, "a request must contain 1 to %zu changes", most);
		return PXE__ADMIN_STATUS__ADMIN_INVALID;
	}
	for (size_t i = 0; i < changes->n_commands; i++) {
		const Pxe__Command *command = changes->commands[i];
		const char *refusal = admin_refuse_change(admin, command, changes->if_revision);
		*ret_index = i;
		if (refusal == NULL && command->op_case == PXE__COMMAND__OP_LEASE_IMPORT &&
			command->lease_import->n_leases > 0)
			refusal = "a list of leases must be sent as a separate request";
		if (refusal == NULL && command->request_id.len != 16 &&
			request->body_case != PXE__ADMIN_REQUEST__BODY_TRIAL)
			refusal = "the change lacks a 16-byte request id";
		if (refusal != NULL) {
			diag_set(ret_refusal, NO_CODE, "%s", refusal);
			return PXE__ADMIN_STATUS__ADMIN_INVALID;
		}
		if (admin_level_refuse(admin, command, text, sizeof text) != NULL) {
			diag_set(ret_refusal, CODE(level_too_low), "%s", text);
			return PXE__ADMIN_STATUS__ADMIN_REFUSED;
		}
		if (admin_var_secret_refuse_lost(admin, command, ret_refusal))
			return PXE__ADMIN_STATUS__ADMIN_INVALID;
	}
	return PXE__ADMIN_STATUS__ADMIN_OK;
}

bool admin_changes_refuse(struct admin *admin, const struct admin_client *client,
	const Pxe__AdminRequest *request, const Pxe__Changes *changes)
{
	size_t index;
	struct diag diag;
	Pxe__AdminStatus status = refuse(admin, request, changes, &index, &diag);

	if (status != PXE__ADMIN_STATUS__ADMIN_OK)
		admin_reply_as(client, status, ADVICE_OF(&diag), "change %zu of %zu: %.*s",
			index + 1, changes->n_commands, DIAG_FACT(&diag));
	return status != PXE__ADMIN_STATUS__ADMIN_OK;
}

void admin_changes_reply_outdated(
	struct admin *admin, const struct admin_client *client, uint64_t revision)
{
	admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_CONFLICT, CODE_ONLY(revision_changed),
		"the configuration is at revision %" PRIu64 ", not %" PRIu64
		": read it again, then retry",
		model_revision(admin_model(admin)), revision);
}

static bool is_retry(const struct admin *admin, const Pxe__Changes *changes)
{
	return model_request(admin_model(admin), changes->commands[0]->request_id.data) != NULL;
}

/* A node that lags behind the client cannot judge a set's revision, and another node may be proposing
 * the same request. The model checks the revision of a set when it is applied. */
static bool is_outdated(const Pxe__Changes *changes, uint64_t revision)
{
	return changes->if_revision != 0 && (changes->together ? changes->if_revision < revision
							       : changes->if_revision != revision);
}

void admin_on_changes(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__Changes *changes = request->changes;
	uint64_t revision = model_revision(admin_model(admin));

	if (admin_changes_refuse(admin, client, request, changes))
		return;
	/* What was begun before is gone on with: its own changes moved the revision. */
	if (is_outdated(changes, revision) && !is_retry(admin, changes)) {
		admin_changes_reply_outdated(admin, client, changes->if_revision);
		return;
	}
	const bool needs_review = !client->is_confirmed && !is_retry(admin, changes);

	if ((needs_review && admin_probe_defers_review(client, request, admin_on_changes,
				     admin_model(admin), changes)) ||
		admin_probe_defers(
			client, request, admin_on_changes, admin_model(admin), changes) ||
		(needs_review && admin_harm_refuse_changes(client, changes)))
		return;
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);

	if (pending == NULL)
		return;
	struct admin_changes *all = mem_calloc(1, sizeof *all);

	all->pending = pending;
	all->request = msg_copy(&changes->base);
	all->change = mem_calloc(changes->n_commands, sizeof *all->change);
	for (size_t i = 0; i < changes->n_commands; i++)
		all->change[i].all = all;
	all->set = changes->together ? plan_set_new(all->request) : NULL;
	all->commands = all->set != NULL ? all->set->commands : all->request->commands;
	all->count = all->set != NULL ? 1 : all->request->n_commands;
	snprintf(all->pending->text, sizeof all->pending->text, "%zu changes", changes->n_commands);
	go_on(all);
}
