/* node/manage/task/task_result.h: the `result` of a task, from the report that its pxectl writes. */
#ifndef NODE_MANAGE_TASK_TASK_RESULT_H
#define NODE_MANAGE_TASK_TASK_RESULT_H

#include "node/manage/task/task_kind.h"
#include "proto/host/task_child.h"

/* Parts beyond this are left out, which bounds the memory of one request. */
#define TASK_RESULT_MAX TASK_CHILD_REPORT_MAX

/* Maps the file, which must not shrink. A `field` that is one of the command's options gets the name of
 * the task's member. */
json_t *task_result(int fd, const struct task_kind *kind, bool has_ended);

#endif
