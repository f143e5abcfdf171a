/* node/manage/task/task.h: one task, from its claim to its result. Edge. tasks.c holds its lock for each call.
 *
 * A task that was not launched either has not been accepted yet, or stands for an ending in its claim: that
 * of an earlier attempt, or the failure to start.
 */
#ifndef NODE_MANAGE_TASK_TASK_H
#define NODE_MANAGE_TASK_TASK_H

#include "node/manage/task/task_claim.h"
#include "node/manage/task/task_process.h"
#include "node/manage/task/task_words.h"
#include "proto/cred/task_origin.h"

struct task {
	char id[TASK_ID_BYTES];
	struct keyfile key; /* of its owner; the secret half is wiped when the process starts */
	char key_name[MODEL_NAME_MAX + 1];
	char origin[TASK_ORIGIN_BYTES];
	const struct task_kind *kind;
	struct task_claim claim;
	struct task_words words; /* until the process starts */
	int refusal;             /* why this node cannot run it: a negative errno, or 0 */
	char refusal_text[TASK_ERROR_BYTES];
	bool is_launched;
	struct task_process process;
	uint64_t started_wall_ms;
	uint64_t ended_ms; /* or when it was refused; 0: not yet */
	char subject[UPLOAD_FILE_BYTES];
	char scratch[UPLOAD_DIRECTORY_BYTES];
	char upload[UPLOAD_DIRECTORY_BYTES]; /* or "" */
};

/* Whether a client may see it. */
bool task_is_accepted(const struct task *task);
/* Whether it was launched, and has not ended. */
bool task_is_active(const struct task *task);
/* Stops it if it is active. */
void task_stop(struct task *task, const char *why);
/* Whether it is active, or may still be launched. */
bool task_needs_slot(const struct task *task);
/* Whether clients see it as running. */
bool task_is_running(const struct task *task);
/* Returns 0, or a negative errno and a message. */
int task_launch(struct task *task, char ret_error[TASK_ERROR_BYTES]);
/* Periodic work: launches it once it may run, enforces its limits, reaps it and cleans up. Returns true
 * if the claim has got a result to commit. */
bool task_follow(struct task *task);
void task_fini(struct task *task);

json_t *task_json(const struct task *task, bool with_output);

#endif
