/* Asynchronous operations (DSP0266): a change that returns 202 is followed to its end.
 *
 * The task monitor returns 202 while the operation runs, and then the operation's own response.
 * OpenBMC's monitor returns 204 however the task has ended, so the Task resource is read as well.
 *
 * The exception is a task for the boot override that does not start: settings that apply on reset
 * (iDRAC) stay queued until the restart, so the override is read back without waiting further.
 */
#include "node/outbound/power/redfish_impl.h"

#include <stdio.h>
#include <string.h>

#define QUEUED_MAX_MS 10000

static const char *state_of(const struct redfish_reply *reply)
{
	return redfish_reply_string(reply->body, "TaskState");
}

static bool has_failed(const struct redfish_reply *reply)
{
	const char *state = state_of(reply);

	return strcmp(state, "Exception") == 0 || strcmp(state, "Killed") == 0 ||
	       strcmp(state, "Cancelled") == 0 ||
	       (strcmp(state, "Completed") == 0 &&
		       strcmp(redfish_reply_string(reply->body, "TaskStatus"), "Critical") == 0);
}

static bool is_running(const struct redfish_reply *reply)
{
	const char *state = state_of(reply);

	return state[0] != '\0' ? strcmp(state, "Completed") != 0 : reply->status == 202;
}

static bool is_queued(const struct redfish_reply *reply)
{
	const char *state = state_of(reply);

	return strcmp(state, "New") == 0 || strcmp(state, "Pending") == 0 ||
	       strcmp(state, "Starting") == 0;
}

/* The status becomes 0, so that no caller takes the failure for a refusal that can be retried. */
static void set_failed(struct redfish_reply *reply)
{
	const char *reason = reply->message[0] != '\0' ? reply->message : state_of(reply);

	snprintf(reply->problem, sizeof reply->problem, "the BMC's task failed: %.*s",
		(int)sizeof reply->message, reason[0] != '\0' ? reason : "no reason was given");
	reply->verdict = REDFISH_REFUSED;
	reply->status = 0;
}

bool redfish_task_begin(struct redfish *redfish, struct redfish_reply *reply)
{
	struct redfish_task *task = &redfish->task;

	*task = (struct redfish_task){.of = redfish->step};
	if (reply->status / 100 != 2)
		return false;
	if (has_failed(reply)) {
		set_failed(reply);
		return false;
	}
	if (!is_running(reply))
		return false;
	if (!redfish_reply_path(reply->answer->location, NULL, task->monitor))
		(void)redfish_reply_path(
			redfish_reply_string(reply->body, "TaskMonitor"), NULL, task->monitor);
	if (state_of(reply)[0] != '\0')
		(void)redfish_reply_link(reply->body, NULL, task->resource);
	if (task->monitor[0] == '\0' && task->resource[0] == '\0')
		return false; /* only reading the state back can show the result */
	redfish->reset.is_open = task->of == REDFISH_RESET;
	redfish->delay_ms = redfish_reply_delay_ms(reply, 0);
	redfish->step = REDFISH_TASK;
	return true;
}

const char *redfish_task_path(const struct redfish *redfish)
{
	const struct redfish_task *task = &redfish->task;

	return task->monitor[0] != '\0' ? task->monitor : task->resource;
}

/* Does the status concern this GET, and not the operation? */
static bool is_unreadable(const struct redfish_reply *reply, bool is_monitor)
{
	unsigned status = reply->status;

	if (status / 100 == 2)
		return false;
	return !is_monitor || status < 400 || status == 403 || status == 404 || status == 410 ||
	       status == 502 || status == 504 || redfish_reply_is_busy(reply);
}

bool redfish_task_on_poll(struct redfish *redfish, struct redfish_reply *reply)
{
	struct redfish_task *task = &redfish->task;
	bool is_monitor = task->monitor[0] != '\0', is_lost = is_unreadable(reply, is_monitor);

	if (task->resource[0] == '\0' && state_of(reply)[0] != '\0')
		(void)redfish_reply_link(reply->body, NULL, task->resource);
	if (!is_lost && (reply->status >= 400 || has_failed(reply))) {
		set_failed(reply);
	} else if (task->of == REDFISH_BOOT && is_queued(reply) &&
		   task->queued_ms >= QUEUED_MAX_MS) {
		redfish->boot.is_queued = true;
	} else if (!is_lost && is_running(reply)) {
		redfish->delay_ms = redfish_reply_delay_ms(reply, POWER_POLL_MS);
		task->queued_ms = is_queued(reply) ? task->queued_ms + redfish->delay_ms : 0;
		return false;
	} else if (is_monitor && task->resource[0] != '\0' &&
		   (is_lost || (state_of(reply)[0] == '\0' && reply->message[0] == '\0'))) {
		task->monitor[0] = '\0';
		task->has_ended = !is_lost;
		return false;
	} else if (is_lost) {
		reply->verdict = task->has_ended ? REDFISH_ACCEPTED : REDFISH_DOUBTFUL;
		reply->status = 0;
		snprintf(reply->problem, sizeof reply->problem,
			"cannot read the result of the BMC's task");
	} else {
		reply->status = 200; /* a monitor may return a completed task with 202 */
	}
	redfish->step = task->of;
	return true;
}
