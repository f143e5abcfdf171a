/* node/task/tasks.h: the pxectl commands that this node runs for clients of the API.
 *
 * Unpacking images, reading tables and restarting racks are done by pxectl, so the daemon neither
 * duplicates that code nor parses those files. The process connects with the client's own key: roles,
 * revocation and the audit log apply as they do to any remote pxectl. Only that key sees the task.
 *
 * Edge. Any thread but the event loop's, unless stated otherwise.
 */
#ifndef NODE_TASK_TASKS_H
#define NODE_TASK_TASKS_H

#include "node/task/task_kind.h"
#include "node/task/upload.h"
#include "proto/cred/keyfile.h"

#define TASKS_RUNNING_MAX 8
#define TASKS_KEPT_MAX    100 /* then the oldest that has ended is forgotten */
#define TASKS_KEPT_MS     (UINT64_C(3600) * 1000)

struct tasks;

struct task_order {
	const char *id;
	const struct task_kind *kind;
	json_t *body;                /* has passed task_members_check() */
	const struct upload *upload; /* that the body names; NULL if it does not exist */
	const struct keyfile *key;
};

/* These three do not block, and are for the event loop. The directories are the node's. */
struct tasks *tasks_new(const char *directory, const char *data_dir);
/* Call it periodically: it does nothing while another thread holds the lock. */
void tasks_set_endpoint(
	struct tasks *tasks, const char *address, const uint8_t server_key[KEYFILE_KEY_BYTES]);
/* After tasks_stop(). */
void tasks_free(struct tasks *tasks);

/* On one thread, first before any task starts: reaps, cleans up, and guards the disk's reserve. */
void tasks_turn(struct tasks *tasks);
/* Kills and forgets all tasks. No other thread may use them any more. */
void tasks_stop(struct tasks *tasks);

/* Returns 0, also if the task exists with the same body; or a negative errno (-EBUSY: retry) and a message. */
int tasks_start(
	struct tasks *tasks, const struct task_order *order, char ret_error[TASK_ERROR_BYTES]);
/* {"tasks": [...]}, oldest first, without their texts. */
json_t *tasks_list(struct tasks *tasks, const uint8_t owner[KEYFILE_KEY_BYTES]);
/* NULL if the key has no such task. */
json_t *tasks_show(struct tasks *tasks, const uint8_t owner[KEYFILE_KEY_BYTES], const char *id);
/* Kills a running task, or forgets one that has ended. */
void tasks_remove(struct tasks *tasks, const uint8_t owner[KEYFILE_KEY_BYTES], const char *id);

#endif
