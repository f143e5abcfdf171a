/* node/manage/api/server/api_task_link.h: connects the claims of tasks to the event loop. Edge. */
#ifndef NODE_MANAGE_API_SERVER_API_TASK_LINK_H
#define NODE_MANAGE_API_SERVER_API_TASK_LINK_H

#include "node/manage/task/tasks.h"

#include <uv.h>

struct api_task_link_config {
	uv_loop_t *loop;
	struct replica *replica;
	uint64_t self; /* member id */
	struct tasks *tasks;
	void (*on_change)(void *ctx); /* on the event loop: tasks_turn() has work to do */
	void *ctx;
};

/* For the event loop. Open it before other threads use the tasks, and close it when they have ended. */
struct api_task_link *api_task_link_open(const struct api_task_link_config *config);
void api_task_link_close(struct api_task_link *link);

#endif
