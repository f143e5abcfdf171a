/* node/manage/task/tasks.h: the pxectl commands that this node runs for clients of the API.
 *
 * Unpacking images, reading tables and restarting racks are done by pxectl, so the daemon neither
 * duplicates that code nor parses those files. The process connects with the client's own key: roles,
 * revocation and the audit log apply as they do to any remote pxectl. Only that key and admins see
 * the task. One that has an Idempotency-Key starts only when the cluster grants it (task_claim.h).
 *
 * Edge. Any thread but the event loop's, unless stated otherwise.
 */
#ifndef NODE_MANAGE_TASK_TASKS_H
#define NODE_MANAGE_TASK_TASKS_H

#include "node/manage/task/task_kind.h"
#include "node/manage/task/upload.h"
#include "proto/cred/keyfile.h"

#define TASKS_RUNNING_MAX 8
#define TASKS_KEPT_MAX    100 /* then the oldest that has ended is forgotten */
#define TASKS_KEPT_MS     (UINT64_C(3600) * 1000)

struct replica;
struct tasks;

struct task_order {
	const char *id;
	const struct task_kind *kind;
	json_t *body;                /* has passed task_members_check() */
	const struct upload *upload; /* that the body names; NULL if it does not exist */
	const struct keyfile *key;
	const char *key_name;
	const char *address; /* of the client, for the audit log */
	bool is_keyed;       /* the id follows from an Idempotency-Key */
};

struct task_caller {
	const uint8_t *key; /* public */
	const char *name;
	bool sees_all; /* the tasks of other keys too */
};

/* Returns NULL if the key may still run a task of this kind, and otherwise why it is stopped. */
typedef const char *tasks_check_cb(void *ctx, const uint8_t *key, const struct task_kind *kind);

/* These five do not block, and are for the event loop. The directories are the node's. */
struct tasks *tasks_new(const char *directory, const char *data_dir);
/* Call it periodically: it does nothing while another thread holds the lock. */
void tasks_set_endpoint(struct tasks *tasks, const char *address,
	const uint8_t server_key[KEYFILE_KEY_BYTES],
	const uint8_t origin_secret[KEYFILE_KEY_BYTES]);
/* Before other threads use the tasks. They call `wake` when tasks_sync() has work to do. */
void tasks_set_wake(struct tasks *tasks, void (*wake)(void *ctx), void *ctx);
/* Advances the claims. Returns true if it should be called again soon. Sets *ret_has_changed if
 * tasks_turn() has work to do. */
bool tasks_sync(struct tasks *tasks, struct replica *replica, uint64_t self, bool *ret_has_changed);
/* After tasks_stop(). */
void tasks_free(struct tasks *tasks);

/* On one thread, first before any task starts: starts those that were granted, reaps, cleans up, and
 * stops those that exceed a limit or fail the check. */
void tasks_turn(struct tasks *tasks, tasks_check_cb *check, void *ctx);
/* Kills and forgets all tasks. No other thread may use them any more. */
void tasks_stop(struct tasks *tasks);

/* Returns 0, also if the task exists with the same body, here or in the cluster's records; -EINPROGRESS
 * if the call must be repeated after the next tasks_turn(); or another negative errno and a message.
 * After -EBUSY and -ENOLINK (no quorum), the client may retry. */
int tasks_start(
	struct tasks *tasks, const struct task_order *order, char ret_error[TASK_ERROR_BYTES]);
/* {"tasks": [...]}, oldest first, without their texts. */
json_t *tasks_list(struct tasks *tasks, const struct task_caller *caller);
/* NULL if the caller sees no such task. */
json_t *tasks_show(struct tasks *tasks, const struct task_caller *caller, const char *id);
/* Kills a running task, or forgets one that has ended. Returns 0, or -EEXIST and a message if another
 * node runs it. */
int tasks_remove(struct tasks *tasks, const struct task_caller *caller, const char *id,
	char ret_error[TASK_ERROR_BYTES]);

#endif
