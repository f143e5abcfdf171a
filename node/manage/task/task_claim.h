/* node/manage/task/task_claim.h: the cluster's permission to run a task that has an Idempotency-Key, and the
 * result that its retries get (store/model/apply/task_record.h).
 *
 *   PENDING --this attempt's record is committed--> GRANTED --`result` is committed--> RECORDED
 *      |-----another attempt's record exists------> REPLAYED
 *      |-----that record has another body---------> OTHER_BODY
 *      |-----no record, and `is_lookup`-----------> NOT_FOUND
 *      `-----no commit in time--------------------> NO_QUORUM
 *
 * A task runs at most once, because it starts only after GRANTED. Each step compares the claim with the
 * model, so it does not depend on the outcome of a proposal. For the event loop; nothing blocks.
 */
#ifndef NODE_MANAGE_TASK_TASK_CLAIM_H
#define NODE_MANAGE_TASK_TASK_CLAIM_H

#include "store/model/apply/task_record.h"

#include <jansson.h>

enum task_claim_state {
	TASK_CLAIM_NONE, /* the task has no key */
	TASK_CLAIM_PENDING,
	TASK_CLAIM_GRANTED,
	TASK_CLAIM_RECORDED,
	TASK_CLAIM_REPLAYED,
	TASK_CLAIM_OTHER_BODY,
	TASK_CLAIM_NOT_FOUND,
	TASK_CLAIM_NO_QUORUM,
};

struct task_claim {
	enum task_claim_state state;
	uint8_t id[TASK_RECORD_ID_BYTES];
	uint64_t body_hash, attempt;
	bool is_lookup;       /* this node cannot run the task, so it only looks for a record */
	uint64_t deadline_ms; /* for the commit, or for the first attempt's node to be heard */
	uint64_t proposed_ms; /* 0: not yet */
	/* On the heap; NULL while the task runs. The owner sets it when GRANTED. When
	 * REPLAYED, it is the first attempt's, as are the next two. */
	char *result;
	char node[MODEL_NAME_MAX + 1];
	uint64_t started_wall_ms;
};

struct replica;

/* Returns true while the claim waits for a commit. `self` is this node's member id. */
bool task_claim_step(
	struct task_claim *claim, struct replica *replica, uint64_t self, uint64_t now_ms);
/* Completes the record of a task that this node once ran, but no longer knows. */
void task_claim_abandon(const Pxe__TaskRecord *record, struct replica *replica);

/* How a task ended, in the form that the cluster stores for its retries. Pure.
 *
 * An ending is the text of a JSON object with the task's members code, output, messages and result. It
 * is on the heap, and has at most TASK_RECORD_RESULT_MAX bytes. */

/* pxectl's exit codes. */
enum task_ending_code {
	TASK_ENDING_CONFLICT = 7,
	TASK_ENDING_UNKNOWN = 8,
	TASK_ENDING_REFUSED = 9,
};

/* Of a task as the API shows it. Long texts lose their beginning, and a long result its details. */
char *task_ending_of(const json_t *task);
char *task_ending_of_error(enum task_ending_code code, const char *text);
/* The members as an object. NULL gives those of a task that still runs, without a code. */
json_t *task_ending_parse(const char *ending);

#endif
