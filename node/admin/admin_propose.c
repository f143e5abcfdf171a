/* Proposing one change, and replying once this node has applied it.
 *
 *   request id known to the state? -> the remembered outcome (a retry, perhaps by another node)
 *   else propose -> applied: verdict -> status
 *                -> no quorum: at once, nothing was done
 *                -> no outcome in time: unknown
 */
#include "node/admin/admin_impl.h"

#include "node/log/log.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

static void reply_done(struct admin *admin, const struct admin_client *client, Pxe__Verdict verdict,
	const char *detail, uint64_t revision, uint64_t id)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	char text[256];

	reply.status = admin_status_of_verdict(verdict);
	snprintf(
		text, sizeof text, "%s", detail[0] != '\0' ? detail : admin_verdict_words(verdict));
	if (reply.status == PXE__ADMIN_STATUS__ADMIN_OK) {
		done.revision = revision;
		done.id = id;
		done.detail = detail[0] != '\0' ? text : done.detail;
		reply.body_case = PXE__ADMIN_REPLY__BODY_DONE;
		reply.done = &done;
	} else {
		reply.message = text;
	}
	admin_reply(admin, client, &reply);
}

bool admin_answer_known(
	struct admin *admin, const struct admin_client *client, const uint8_t request_id[16])
{
	const Pxe__RequestOutcome *known = model_request(admin_model(admin), request_id);

	if (known != NULL) {
		reply_done(admin, client, (Pxe__Verdict)known->verdict, known->detail,
			known->revision, 0);
	}
	return known != NULL;
}

static void reply_token(struct admin *admin, const struct admin_pending *pending)
{
	Pxe__TokenCreated created = PXE__TOKEN_CREATED__INIT;
	char text[sizeof pending->text];

	snprintf(text, sizeof text, "%s", pending->text);
	created.token = text;
	created.expires_ms = pending->number;
	admin_reply_body(admin, &pending->client, &created.base);
	sodium_memzero(text, sizeof text);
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
		log_info("refused: %s, %s: %s", what, who,
			detail[0] != '\0' ? detail : admin_verdict_words(verdict));
		return;
	}
	if (pending->member_removed) {
		event.kind = PXE__EVENT_KIND__EVENT_NODE_REMOVED;
		what = strchr(what, ' ') != NULL ? strchr(what, ' ') + 1 : what; /* its name */
	}
	if (pending->boot_of[0] != '\0') {
		event.kind = PXE__EVENT_KIND__EVENT_BOOT_ONCE;
		admin_name_machine(admin, pending->boot_of, &event);
	}
	snprintf(event.text, sizeof event.text, "%.120s, %s (revision %" PRIu64 ")", what, who,
		revision);
	events_post(admin->config.events, &event);
}

static void answer(struct admin *admin, const struct admin_pending *pending, Pxe__Verdict verdict,
	const char *detail, uint64_t revision, uint64_t id)
{
	if (pending->kind == ADMIN_PENDING_TOKEN &&
		admin_status_of_verdict(verdict) == PXE__ADMIN_STATUS__ADMIN_OK)
		reply_token(admin, pending);
	else
		reply_done(admin, &pending->client, verdict, detail, revision, id);
	tell(admin, pending, verdict, detail, revision);
}

static void on_applied(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;
	struct admin *admin = pending->admin;
	const Pxe__RequestOutcome *known;

	if (admin != NULL && outcome == REPLICA_APPLIED) {
		known = result->verdict == PXE__VERDICT__VERDICT_DUPLICATE &&
					pending->has_request_id
				? model_request(admin_model(admin), pending->request_id)
				: NULL;
		if (known != NULL) {
			answer(admin, pending, (Pxe__Verdict)known->verdict, known->detail,
				known->revision, 0);
		} else {
			answer(admin, pending, result->verdict, result->detail, result->revision,
				result->id);
		}
	} else if (admin != NULL) {
		admin_reply_unproposed(admin, &pending->client, REPLICA_UNKNOWN);
	}
	admin_pending_free(pending);
}

/* Propose for a pending record; takes it over. The command may be part of the request: it is not
 * changed. */
void admin_propose_pending(struct admin *admin, struct admin_pending *pending,
	const Pxe__Command *command, const ProtobufCBinaryData *request_id)
{
	const char *what =
		pending->kind == ADMIN_PENDING_TOKEN ? "join token created" : pending->text;
	Pxe__Command proposed = *command;
	const Pxe__RequestOutcome *known = NULL;
	struct admin_asked asked;
	enum replica_outcome outcome;

	proposed.request_id = *request_id;
	if (request_id->len == 16) {
		memcpy(pending->request_id, request_id->data, 16);
		pending->has_request_id = true;
		known = model_request(admin_model(admin), pending->request_id);
	}
	if (known != NULL) {
		answer(admin, pending, (Pxe__Verdict)known->verdict, known->detail, known->revision,
			0);
		admin_pending_free(pending);
		return;
	}
	admin_audit(admin, &pending->client, what, &proposed, &asked);
	struct admin_values *values = admin_values_attach(admin_model(admin), &proposed);
	outcome = replica_propose(
		admin->config.replica, &proposed, ADMIN_PROPOSE_MS, on_applied, pending);
	admin_values_free(values);
	if (outcome == REPLICA_APPLIED)
		return; /* on_applied will come */
	admin_reply_unproposed(admin, &pending->client, outcome);
	admin_pending_free(pending);
}

void admin_propose(struct admin *admin, const struct admin_client *client,
	const Pxe__Command *command, const ProtobufCBinaryData *request_id, const char *what)
{
	struct admin_pending *pending = admin_pending_new(admin, client, ADMIN_PENDING_CHANGE);

	if (pending == NULL)
		return;
	snprintf(pending->text, sizeof pending->text, "%s", what);
	admin_propose_pending(admin, pending, command, request_id);
}

void admin_remove_secret(struct admin *admin, const struct admin_client *client, const char *name,
	const ProtobufCBinaryData *request_id, const char *what)
{
	Pxe__SecretRemove removal = PXE__SECRET_REMOVE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	removal.name = (char *)(uintptr_t)name; /* only read */
	command.op_case = PXE__COMMAND__OP_SECRET_REMOVE;
	command.secret_remove = &removal;
	admin_propose(admin, client, &command, request_id, what);
}
