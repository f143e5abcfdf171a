#include "node/manage/task/task_claim.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/codec/msg_json.h"
#include "proto/msg/msg_oneof.h"
#include "store/model/state/real_time.h"
#include "store/replica/replica.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ELECTION_MS    3000 /* a claim waits so long for a leader */
#define PROPOSE_MS     5000
#define UNREACHABLE_MS 5000 /* then the outcome of a task on a silent node is unknown */

#define CHECK_FIRST                                                                                \
	"The task is not repeated. Check what it has changed; to run it again, use a new Idempotency-Key"

/* ---- the stored form of a result */

enum detail { ALL, ONLY_ERRORS, NOTHING };

static json_t *tail(const json_t *string, size_t max_bytes)
{
	const char *text = json_is_string(string) ? json_string_value(string) : "";
	const size_t bytes = strlen(text);

	if (bytes <= max_bytes)
		return json_string(text);
	const char *kept = text + bytes - max_bytes, *line = strchr(kept, '\n');
	char *cut = mem_printf("(the beginning is omitted)\n%s",
		line != NULL && line[1] != '\0' ? line + 1 : kept);
	json_t *json = msg_json_text(cut);

	free(cut);
	return json;
}

/* Takes over `errors`, which may be NULL. */
static json_t *result_with(json_t *errors)
{
	return json_pack("{s:[], s:[], s:o}", "warnings", "notes", "errors",
		errors != NULL ? errors : json_array());
}

static json_t *shorten(json_t *result, enum detail detail)
{
	if (detail == ALL && result != NULL)
		return json_incref(result);
	json_t *rest = result_with(
		detail == ONLY_ERRORS ? json_incref(json_object_get(result, "errors")) : NULL);

	json_object_set_new(rest, "truncated", json_true());
	return rest;
}

char *task_ending_of(const json_t *task)
{
	/* The last form fits even if each byte of both texts needs an escape sequence. */
	static const struct {
		size_t text_bytes;
		enum detail detail;
	} forms[] = {{TASK_RECORD_RESULT_MAX, ALL}, {1024, ALL}, {1024, ONLY_ERRORS},
		{1024, NOTHING}, {256, NOTHING}};
	char *text = NULL;

	for (size_t i = 0; text == NULL; i++) {
		assert(i < ARRAY_COUNT(forms));
		json_t *ending = mem_check(json_pack("{s:O, s:o, s:o, s:o}", "code",
			json_object_get(task, "code"), "output",
			tail(json_object_get(task, "output"), forms[i].text_bytes), "messages",
			tail(json_object_get(task, "messages"), forms[i].text_bytes), "result",
			shorten(json_object_get(task, "result"), forms[i].detail)));

		if (json_dumpb(ending, NULL, 0, JSON_COMPACT) <= TASK_RECORD_RESULT_MAX)
			text = mem_check(json_dumps(ending, JSON_COMPACT));
		json_decref(ending);
	}
	return text;
}

static json_t *error_json(enum task_ending_code code, const char *text)
{
	const char *kind = code == TASK_ENDING_CONFLICT  ? "conflict"
			   : code == TASK_ENDING_REFUSED ? "refused"
							 : "unknown";

	return mem_check(json_pack("{s:i, s:s, s:s+, s:o}", "code", (int)code, "output", "",
		"messages", text, "\n", "result",
		result_with(
			json_pack("[{s:s, s:s, s:s}]", "kind", kind, "code", kind, "text", text))));
}

char *task_ending_of_error(enum task_ending_code code, const char *text)
{
	json_t *json = error_json(code, text);
	char *ending = task_ending_of(json);

	json_decref(json);
	return ending;
}

json_t *task_ending_parse(const char *ending)
{
	if (ending == NULL)
		return json_pack("{s:s, s:s, s:o}", "output", "", "messages", "", "result",
			result_with(NULL));
	json_t *json = json_loads(ending, 0, NULL);

	if (json_is_integer(json_object_get(json, "code")))
		return json;
	json_decref(json);
	return error_json(TASK_ENDING_UNKNOWN, "the stored result of the task is malformed");
}

/* ---- the claim */

static bool propose(struct replica *replica, Pxe__TaskRecord *record)
{
	Pxe__Command command = msg_command(&record->base);

	return replica_propose(replica, &command, PROPOSE_MS, NULL, NULL) == REPLICA_APPLIED;
}

static bool propose_claim(struct task_claim *claim, struct replica *replica)
{
	Pxe__TaskRecord record = PXE__TASK_RECORD__INIT;

	record.id = (ProtobufCBinaryData){sizeof claim->id, claim->id};
	record.body_hash = claim->body_hash;
	record.attempt = claim->attempt;
	if (claim->result != NULL)
		record.result =
			(ProtobufCBinaryData){strlen(claim->result), (uint8_t *)claim->result};
	return propose(replica, &record);
}

static char *lost_result(void)
{
	return task_ending_of_error(TASK_ENDING_UNKNOWN,
		"the first attempt was interrupted on its node, for example by a restart, so its outcome is unknown. " CHECK_FIRST);
}

void task_claim_abandon(const Pxe__TaskRecord *record, struct replica *replica)
{
	Pxe__TaskRecord ended = *record;
	char *result = lost_result();

	ended.result = (ProtobufCBinaryData){strlen(result), (uint8_t *)result};
	(void)propose(replica, &ended);
	free(result);
}

static void replay(struct task_claim *claim, const Pxe__TaskRecord *record,
	const struct replica *replica, uint64_t self, uint64_t now_ms)
{
	free(claim->result);
	claim->result = NULL;
	if (record != NULL && record->result.len > 0)
		claim->result = mem_dup(record->result.data, record->result.len);
	else if (record == NULL || record->node == self)
		claim->result = lost_result();
	else if (replica_is_live(replica, record->node))
		claim->deadline_ms = now_ms + UNREACHABLE_MS;
	else if (now_ms >= claim->deadline_ms)
		claim->result = task_ending_of_error(TASK_ENDING_UNKNOWN,
			"the node that runs the first attempt cannot be reached, so its outcome is unknown. " CHECK_FIRST);
}

static void on_record(struct task_claim *claim, const Pxe__TaskRecord *record,
	const struct model *model, uint64_t now_ms)
{
	const Pxe__Member *node = model_member(model, record->node);

	claim->state = record->attempt == claim->attempt       ? TASK_CLAIM_GRANTED
		       : record->body_hash == claim->body_hash ? TASK_CLAIM_REPLAYED
							       : TASK_CLAIM_OTHER_BODY;
	claim->proposed_ms = 0;
	claim->deadline_ms = now_ms + UNREACHABLE_MS;
	claim->started_wall_ms = real_time_of(model_real_time(model), record->started_ms);
	snprintf(claim->node, sizeof claim->node, "%s", node != NULL ? node->name : "");
}

static void request(struct task_claim *claim, struct replica *replica, uint64_t now_ms)
{
	if (claim->deadline_ms == 0)
		claim->deadline_ms = now_ms + ELECTION_MS;
	if (claim->is_lookup) {
		claim->state = TASK_CLAIM_NOT_FOUND;
	} else if (now_ms >= claim->deadline_ms) {
		claim->state = TASK_CLAIM_NO_QUORUM;
	} else if (claim->proposed_ms == 0 && propose_claim(claim, replica)) {
		claim->proposed_ms = now_ms;
		claim->deadline_ms = now_ms + PROPOSE_MS;
	}
}

/* Returns true while a proposal is outstanding. */
static bool record_result(struct task_claim *claim, const Pxe__TaskRecord *record,
	struct replica *replica, uint64_t now_ms)
{
	if (record == NULL || record->attempt != claim->attempt || record->result.len > 0) {
		claim->state = TASK_CLAIM_RECORDED;
		return false;
	}
	if (claim->proposed_ms == 0 || now_ms >= claim->proposed_ms + PROPOSE_MS)
		claim->proposed_ms = propose_claim(claim, replica) ? now_ms : 0;
	return claim->proposed_ms != 0;
}

bool task_claim_step(
	struct task_claim *claim, struct replica *replica, uint64_t self, uint64_t now_ms)
{
	const struct model *model = replica_model(replica);
	const Pxe__TaskRecord *record = task_record_find(model, claim->id);

	if (claim->state == TASK_CLAIM_PENDING && record != NULL)
		on_record(claim, record, model, now_ms);
	else if (claim->state == TASK_CLAIM_PENDING)
		request(claim, replica, now_ms);
	/* A result that was copied outlives its record. */
	if (claim->state == TASK_CLAIM_REPLAYED && (record != NULL || claim->result == NULL))
		replay(claim, record, replica, self, now_ms);
	if (claim->state == TASK_CLAIM_GRANTED && claim->result != NULL)
		return record_result(claim, record, replica, now_ms);
	return claim->state == TASK_CLAIM_PENDING;
}
