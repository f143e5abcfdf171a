/* The result of a power request: sent to the client, and committed for retries.
 *
 * A retry never reaches the controller. It gets the committed result, and waits for it while the
 * first request runs. If no result comes, for example because that node has crashed, the outcome is
 * reported as unknown.
 */
#include "node/manage/admin/server/admin_impl.h"

#include "node/outbound/power/power.h"
#include "proto/diag/codes/power.h"
#include "proto/wording/power_report.h"

#include <string.h>

/* A job, its last request and its logout; less than the HTTP API waits. */
#define RESULT_WAIT_MS (POWER_TIME_MS + 12000)

static uint64_t now_ms(const struct admin_pending *pending)
{
	return replica_now_ms(pending->admin->config.replica);
}

/* The message borrows its texts from `pending`. */
static Pxe__PowerResult message_of(struct admin_pending *pending)
{
	struct admin_power_result *result = &pending->power_result;
	Pxe__PowerResult message = PXE__POWER_RESULT__INIT;

	message.status = (uint32_t)result->status;
	message.state = (uint32_t)result->state;
	message.changed = result->changed;
	message.at_ms = result->at_ms;
	message.text = result->text;
	message.note = result->note;
	message.fact = result->fact;
	if (result->code != NULL)
		message.code = (char *)(uintptr_t)result->code;
	return message;
}

static void reply(struct admin_pending *pending, const Pxe__PowerResult *result)
{
	if (result->status != PXE__ADMIN_STATUS__ADMIN_OK) {
		/* The API's `text` of an unknown result includes its remedy. */
		const bool is_unknown = result->status == PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME;
		Pxe__AdminReply refusal = PXE__ADMIN_REPLY__INIT;

		refusal.status = (Pxe__AdminStatus)result->status;
		refusal.message = result->text;
		admin_reply_refusal(&pending->client, refusal,
			&(struct model_refusal){
				.code = result->code[0] != '\0' ? result->code : NULL,
				.field = pending->power_result.field,
				.fact_bytes = is_unknown ? 0 : strlen(result->fact)});
		return;
	}
	Pxe__PowerReport report = power_report_of(pending->text, result);

	admin_reply_body(&pending->client, &report.base);
}

/* ---- the first request */

static void on_stored(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct admin_pending *pending = ctx;

	(void)result;
	if (pending->admin == NULL || outcome == REPLICA_APPLIED)
		admin_pending_free(pending);
	else
		pending->kind = ADMIN_PENDING_POWER_STORE;
}

/* The proposal is repeated through a loss of quorum, for as long as a retry would wait. */
static void store(struct admin_pending *pending)
{
	Pxe__PowerResult result = message_of(pending);
	Pxe__HostPower power = PXE__HOST_POWER__INIT;
	Pxe__Command command = msg_command(&power.base);

	if (now_ms(pending) > result.at_ms + RESULT_WAIT_MS) {
		admin_pending_free(pending);
		return;
	}
	power.ended_request_id =
		(ProtobufCBinaryData){sizeof pending->request_id, pending->request_id};
	power.result = &result;
	power.host = pending->text;
	power.action = pending->power.action;
	pending->kind = ADMIN_PENDING_POWER;
	if (replica_propose(pending->admin->config.replica, &command, ADMIN_PROPOSE_MS, on_stored,
		    pending) != REPLICA_APPLIED)
		pending->kind = ADMIN_PENDING_POWER_STORE;
}

void admin_power_conclude(struct admin_pending *pending)
{
	Pxe__PowerResult result = message_of(pending);

	if (pending->on_switched != NULL)
		pending->on_switched(pending, &result);
	else
		reply(pending, &result);
	if (pending->has_request_id)
		store(pending);
	else
		admin_pending_free(pending);
}

/* ---- its retries */

bool admin_power_is_retry(const struct admin *admin, const uint8_t request_id[16])
{
	const Pxe__RequestOutcome *known = model_request(admin_model(admin), request_id);

	for (const struct admin_pending *first = LIST_FIRST(&admin->pending); first != NULL;
		first = LIST_NEXT(first, link))
		if (first->kind == ADMIN_PENDING_POWER && first->has_request_id &&
			memcmp(first->request_id, request_id, sizeof first->request_id) == 0)
			return true;
	return known != NULL && known->verdict == PXE__VERDICT__VERDICT_OK;
}

/* False: the result may still come. */
static bool answer_retry(struct admin_pending *pending)
{
	struct admin *admin = pending->admin;
	const Pxe__RequestOutcome *known = model_request(admin_model(admin), pending->request_id);
	uint64_t begun_ms = known != NULL && known->at_ms < pending->since_ms ? known->at_ms
									      : pending->since_ms;

	if (known != NULL && known->power != NULL)
		reply(pending, known->power);
	else if (known != NULL && known->verdict != PXE__VERDICT__VERDICT_OK)
		(void)admin_answer_known(&pending->client, pending->request_id);
	else if (admin_power_is_retry(admin, pending->request_id) &&
		 now_ms(pending) < begun_ms + RESULT_WAIT_MS)
		return false;
	else
		admin_reply_as(&pending->client, PXE__ADMIN_STATUS__ADMIN_UNKNOWN_OUTCOME,
			CODE(power_unknown__retry, pending->text),
			"this request was received before and is not repeated, but its result is unknown");
	return true;
}

void admin_power_replay(struct admin_pending *pending)
{
	pending->kind = ADMIN_PENDING_POWER_RETRY;
	pending->since_ms = now_ms(pending);
	if (answer_retry(pending))
		admin_pending_free(pending);
}

void admin_power_tick(struct admin *admin)
{
	struct admin_pending *next;

	for (struct admin_pending *pending = LIST_FIRST(&admin->pending); pending != NULL;
		pending = next) {
		next = LIST_NEXT(pending, link);
		if (pending->kind == ADMIN_PENDING_POWER_STORE)
			store(pending);
		else if (pending->kind == ADMIN_PENDING_POWER_RETRY && answer_retry(pending))
			admin_pending_free(pending);
	}
}
