/* node/manage/task/task_ending.h: how a task ended, in the form that the cluster stores for its retries. Pure.
 *
 * An ending is the text of a JSON object with the task's members code, output, messages and result. It
 * is on the heap, and has at most TASK_RECORD_RESULT_MAX bytes.
 */
#ifndef NODE_MANAGE_TASK_TASK_ENDING_H
#define NODE_MANAGE_TASK_TASK_ENDING_H

#include <jansson.h>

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
