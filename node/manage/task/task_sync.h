/* node/manage/task/task_sync.h: calls tasks_sync() on the event loop, often while a claim waits for its commit.
 * Edge. */
#ifndef NODE_MANAGE_TASK_TASK_SYNC_H
#define NODE_MANAGE_TASK_TASK_SYNC_H

#include "node/manage/task/tasks.h"

#include <uv.h>

struct task_sync_config {
	uv_loop_t *loop;
	struct replica *replica;
	uint64_t self; /* member id */
	struct tasks *tasks;
	void (*on_change)(void *ctx); /* tasks_turn() has work to do */
	void *ctx;
};

struct task_sync;

/* For the event loop. Open it before other threads use the tasks, and close it when they have ended. */
struct task_sync *task_sync_open(const struct task_sync_config *config);
void task_sync_close(struct task_sync *sync);

#endif
