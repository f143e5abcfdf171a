/* node/manage/task/task_view.h: writes the progress of a hosts_job as a task's texts and report
 * (deploy/docs/json.md). Edge. */
#ifndef NODE_MANAGE_TASK_TASK_VIEW_H
#define NODE_MANAGE_TASK_TASK_VIEW_H

#include "node/manage/task/task_process.h"
#include "proto/base/text_set.h"
#include "proto/patch/hosts_job.h"

/* The context of task_view_functions. */
struct task_view {
	struct task_process *output;
	const struct hosts_job *job;
	bool is_confirmed;      /* the request has the member yes */
	struct text_set warned; /* a plan and the reply to its change may have the same warning */
};

extern const struct hosts_view task_view_functions;

void task_view_fini(struct task_view *view);

#endif
