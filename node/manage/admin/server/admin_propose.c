/* Proposing one change, and replying once this node has applied it.
 *
 *   request id known to the state? -> the remembered outcome (a retry, perhaps by another node)
 *   else propose -> applied: verdict -> status
 *                -> no quorum: at once, nothing was done
 *                -> no outcome in time: unknown
 */
#include "node/manage/admin/server/admin_impl.h"

#include "node/log/log.h"
#include "node/manage/admin/server/admin_once.h"
#include "node/manage/admin/server/admin_rollout_warn.h"
#include "proto/wording/once_text.h"
#include "store/model/lookup/lookup_request.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool admin_answer_known(const struct admin_client *client, const uint8_t request_id[16])
{
	struct admin *admin = client->door->admin;
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	struct model_result result;

	if (!model_request_result(admin_model(admin), request_id, &result))
		return false;
	done.revision = result.revision;
	done.detail = result.detail;
	if (admin_status_of_verdict(result.verdict) == PXE__ADMIN_STATUS__ADMIN_OK)
		admin_reply_body(client, &done.base);
	else
		admin_reply_verdict(client, &result);
	return true;
}

static void reply_token(const struct admin_pending *pending)
{
	Pxe__TokenCreated created = PXE__TOKEN_CREATED__INIT;

	created.token = (char *)(uintptr_t)pending->text; /* only read while packing */
	created.expires_ms = pending->number;
	admin_reply_body(&pending->client, &created.base);
}

/* With the warnings, and with what the change did to one-time boots. */
static void reply_changed(struct admin *admin, const struct admin_pending *pending,
	const char *detail, uint64_t revision, uint64_t id)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	struct admin_warnings warnings = admin_warnings_for(&pending->client);
	char text[ADMIN_ONCE_TEXT_BYTES];

	done.revision = revision;
	done.id = id;
	done.detail = (char *)(uintptr_t)detail; /* only read while packing */
	if (pending->cancels) {
		done.cancelled = admin_once_cancelled(admin_model(admin), pending->boot_of, text);
		done.detail = text;
	} else if (pending->cancels_rollout != 0) {
		done.cancelled = admin_once_cancelled_rollout(
			admin_model(admin), pending->cancels_rollout, text);
		done.detail = text;
	} else if (pending->boot_of[0] != '\0' && detail[0] == '\0') {
		done.detail = admin_once_armed(admin_model(admin), pending->boot_of, text);
	}
	if (pending->warnings != NULL)
		strbuf_add(&warnings.lines, pending->warnings);
	const struct warning_check check = admin_warn_into(&warnings);
	admin_rollout_warn_of_profile(admin_model(admin), pending->profile, &check);
	admin_rollout_warn_of_cancel(admin_model(admin), pending->left_rollout, &check);
	if (pending->may_disarm)
		admin_report_disarmed(pending, revision, revision, &warnings);
	reply.message = admin_warnings_finish(&warnings, &reply);
	reply.body_case = PXE__ADMIN_REPLY__BODY_DONE;
	reply.done = &done;
	admin_reply(&pending->client, &reply);
	admin_warnings_fini(&warnings);
}

/* A change is an event, on every node; a refusal is told here only. */
static void tell(struct admin *admin, const struct admin_pending *pending, Pxe__Verdict verdict,
	const char *detail, uint64_t revision)
{
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_CONFIG_CHANGED};
	const char *what =
		pending->kind == ADMIN_PENDING_TOKEN ? "join token created" : pending->text;
	char who[ADMIN_USER_BYTES + 8];

	if (pending->imported && verdict == PXE__VERDICT__VERDICT_OK) {
		admin_import_count(admin, &pending->client, 1);
		return;
	}
	admin_asker(admin, &pending->client, who, sizeof who);
	if (verdict != PXE__VERDICT__VERDICT_OK) {
		log_info("refused: %s, %s: %s", what, who, admin_verdict_text(verdict, detail));
		return;
	}
	if (pending->member_removed) {
		event.kind = PXE__EVENT_KIND__EVENT_NODE_REMOVED;
		what = strchr(what, ' ') != NULL ? strchr(what, ' ') + 1 : what; /* its name */
	}
	if (pending->boot_of[0] != '\0') {
		event.kind = PXE__EVENT_KIND__EVENT_BOOT_ONCE;
		event.by_command = true;
		admin_name_machine(admin, pending->boot_of, &event);
	}
	snprintf(event.text, sizeof event.text, "%.120s, %s (revision %" PRIu64 ")", what, who,
		revision);
	events_post(admin->config.events, &event);
}

static void answer(
	struct admin *admin, const struct admin_pending *pending, const struct model_result *result)
{
	if (admin_status_of_verdict(result->verdict) != PXE__ADMIN_STATUS__ADMIN_OK)
		admin_reply_verdict(&pending->client, result);
	else if (pending->kind == ADMIN_PENDING_TOKEN)
		reply_token(pending);
	else
		reply_changed(admin, pending, result->detail, result->revision, result->id);
	tell(admin, pending, result->verdict, result->detail, result->revision);
}

/* If the request was decided before, replies with that outcome and returns true. */
static bool answer_again(struct admin *admin, const struct admin_pending *pending)
{
	struct model_result result;

	if (!pending->has_request_id ||
		!model_request_result(admin_model(admin), pending->request_id, &result))
		return false;
	answer(admin, pending, &result);
	return true;
}

static void on_applied(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;

	if (admin != NULL && outcome != REPLICA_APPLIED)
		admin_reply_unproposed(&pending->client, REPLICA_UNKNOWN);
	else if (admin != NULL && (result->verdict != PXE__VERDICT__VERDICT_DUPLICATE ||
					  !answer_again(admin, pending)))
		answer(admin, pending, result);
	admin_pending_free(pending);
}

void admin_propose_pending(struct admin *admin, struct admin_pending *pending,
	const Pxe__Command *command, const ProtobufCBinaryData *request_id)
{
	const char *what =
		pending->kind == ADMIN_PENDING_TOKEN ? "join token created" : pending->text;
	Pxe__Command proposed = *command;
	struct admin_asked asked;

	proposed.request_id = *request_id;
	if (request_id->len == 16) {
		memcpy(pending->request_id, request_id->data, 16);
		pending->has_request_id = true;
	}
	if (answer_again(admin, pending)) {
		admin_pending_free(pending);
		return;
	}
	admin_audit(admin, &pending->client, what, &proposed, &asked);
	struct admin_values *values = admin_values_attach(admin_model(admin), &proposed);
	if (!admin_try_propose(&pending->client, &proposed, on_applied, pending))
		admin_pending_free(pending);
	admin_values_free(values);
}

void admin_propose(struct admin *admin, const struct admin_client *client,
	const Pxe__Command *command, const ProtobufCBinaryData *request_id, const char *what)
{
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);

	if (pending == NULL)
		return;
	snprintf(pending->text, sizeof pending->text, "%s", what);
	admin_propose_pending(admin, pending, command, request_id);
}

void admin_remove_secret(struct admin *admin, const struct admin_client *client, const char *name,
	const ProtobufCBinaryData *request_id, const char *what)
{
	Pxe__SecretRemove removal = PXE__SECRET_REMOVE__INIT;
	Pxe__Command command = msg_command(&removal.base);

	removal.name = (char *)(uintptr_t)name; /* only read */
	admin_propose(admin, client, &command, request_id, what);
}
