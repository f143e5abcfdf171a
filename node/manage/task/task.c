#include "node/manage/task/task.h"

#include "node/manage/task/task_kind.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/strbuf.h"
#include "proto/codec/msg_json.h"
#include "proto/codec/report.h"
#include "proto/host/task_child.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

/* A task is shown as running until its result is committed, so that a client which has seen its end
 * gets that result from other nodes too; but no longer than this. */
#define RECORD_WAIT_MS 2000

bool task_is_active(const struct task *task)
{
	return task->process.pid != 0;
}

void task_stop(struct task *task, const char *why)
{
	if (task_is_active(task))
		task_process_kill(&task->process, why);
}

bool task_is_accepted(const struct task *task)
{
	return task->is_launched || task->claim.result != NULL ||
	       task->claim.state == TASK_CLAIM_REPLAYED;
}

static bool may_launch(const struct task *task)
{
	return task->words.count > 0 && task->refusal == 0 &&
	       (task->claim.state == TASK_CLAIM_GRANTED || task->claim.state == TASK_CLAIM_NONE);
}

bool task_needs_slot(const struct task *task)
{
	return task_is_active(task) || may_launch(task) ||
	       (task->claim.state == TASK_CLAIM_PENDING && !task->claim.is_lookup);
}

bool task_is_running(const struct task *task)
{
	if (!task->is_launched)
		return task->claim.result == NULL;
	return task_is_active(task) || (task->claim.state == TASK_CLAIM_GRANTED &&
					       clock_now_ms() < task->ended_ms + RECORD_WAIT_MS);
}

static void drop_command(struct task *task)
{
	task_words_fini(&task->words);
	task->words = (struct task_words){0};
	explicit_bzero(task->key.secret_key, sizeof task->key.secret_key);
}

int task_launch(struct task *task, char ret_error[TASK_ERROR_BYTES])
{
	int err = file_make_directories(task->scratch, 0700, 0700);

	if (err == 0)
		err = task_process_start(task->words.word, &task->key, task->origin,
			task->upload[0] != '\0' ? task->upload : task->scratch, task->scratch,
			&task->process);
	task->is_launched = err == 0;
	drop_command(task);
	if (err == 0)
		return 0;
	file_remove_tree(task->scratch);
	return error_set(-EIO, ret_error, TASK_ERROR_BYTES, "this node cannot run pxectl: %s",
		strerror(-err));
}

void task_fini(struct task *task)
{
	if (task->is_launched)
		task_process_fini(&task->process);
	drop_command(task);
	free(task->claim.result);
}

/* ---- as JSON */

/* `code` is borrowed, and NULL while it runs. */
static json_t *summary(const struct task *task, json_t *code)
{
	const bool is_replayed = task->claim.state == TASK_CLAIM_REPLAYED;
	const char *state = code == NULL                    ? "running"
			    : json_integer_value(code) == 0 ? "done"
							    : "failed";

	return json_pack("{s:s, s:s, s:o, s:s, s:s*, s:s, s:I, s:O*}", "id", task->id, "kind",
		task->kind->name, "subject", msg_json_text(task->subject), "owner", task->key_name,
		"node", is_replayed ? task->claim.node : NULL, "state", state, "started_ms",
		(json_int_t)(is_replayed ? task->claim.started_wall_ms : task->started_wall_ms),
		"code", code);
}

static void add_text(json_t *json, const char *name, int fd)
{
	char *text = task_process_text(fd);

	json_object_set_new(json, name, msg_json_text(text));
	free(text);
}

/* Parts beyond this are left out, which bounds the memory of one request. */
#define TASK_RESULT_MAX TASK_CHILD_REPORT_MAX

static void name_fields(json_t *remarks, const struct task_kind *kind)
{
	for (size_t i = 0; i < json_array_size(remarks); i++) {
		json_t *remark = json_array_get(remarks, i);
		const char *field = json_string_value(json_object_get(remark, "field"));
		const struct task_member *member = kind->members;

		if (field == NULL || json_object_get(remark, "file") != NULL)
			continue;
		while (member->name != NULL &&
			(member->option == NULL || strcmp(member->option, field) != 0))
			member++;
		if (member->name != NULL)
			json_object_set_new(remark, "field", json_string(member->name));
	}
}

/* Maps the file, which must not shrink. A `field` that is one of the command's options gets the name of
 * the task's member. */
static json_t *task_result(int fd, const struct task_kind *kind, bool has_ended)
{
	struct report report;
	struct stat st;
	const size_t bytes = fstat(fd, &st) == 0 ? (size_t)st.st_size : 0;
	void *text = bytes > 0 ? mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
	json_t *json;

	report_init(&report);
	if (text != MAP_FAILED) {
		report_merge_lines(&report, text, bytes, TASK_RESULT_MAX);
		munmap(text, bytes);
	} else if (bytes > 0) {
		json_object_set_new(report.json, "truncated", json_true());
	}
	if (has_ended)
		report_end(&report);
	name_fields(json_object_get(report.json, "warnings"), kind);
	name_fields(json_object_get(report.json, "errors"), kind);
	json = json_incref(report.json);
	report_fini(&report);
	return json;
}

/* The members that an ending has. */
static json_t *outcome(const struct task *task, bool has_ended, bool with_output)
{
	if (!task->is_launched)
		return task_ending_parse(task->claim.result);
	json_t *json =
		json_pack("{s:o*}", "code", has_ended ? json_integer(task->process.code) : NULL);

	if (with_output) {
		add_text(json, "output", task->process.output);
		add_text(json, "messages", task->process.messages);
		json_object_set_new(
			json, "result", task_result(task->process.report, task->kind, has_ended));
	}
	return json;
}

json_t *task_json(const struct task *task, bool with_output)
{
	json_t *members = outcome(task, !task_is_running(task), with_output);
	json_t *json = summary(task, json_object_get(members, "code"));

	if (with_output)
		json_object_update_missing(json, members);
	json_decref(members);
	return json;
}

/* ---- following it */

/* A success without its token would be of no use to a client, so the retry gets a failure. */
static char *ending_of(const struct task *task)
{
	const bool is_secret = task->kind->outputs_secret;

	if (is_secret && task->process.code == 0)
		return task_ending_of_error(TASK_ENDING_CONFLICT,
			"the first attempt has created the key, but the cluster does not store its token. Read the task at the node that ran it, or revoke the key and add it again with a new Idempotency-Key");
	json_t *json = outcome(task, true, true);

	if (is_secret) {
		json_object_del(json, "output");
		json_object_del(json, "result");
	}
	char *ending = task_ending_of(json);

	json_decref(json);
	return ending;
}

static void on_exit_of(struct task *task)
{
	file_remove_tree(task->scratch);
	if (task->upload[0] != '\0' && task->kind->uses_disk && task->process.code == 0)
		file_remove_tree(task->upload);
	else if (task->upload[0] != '\0')
		upload_mark_used(task->upload);
	if (task->claim.state == TASK_CLAIM_GRANTED)
		task->claim.result = ending_of(task);
}

static void enforce_limits(struct task *task)
{
	char text[TASK_ERROR_BYTES];

	if (task->kind->uses_disk && file_free_bytes(task->scratch) < TASK_DISK_RESERVE) {
		task_process_kill(&task->process,
			"stopped, because this node's disk is nearly full. Use another node, or pxectl on your own computer");
	} else if (task_process_output_bytes(&task->process) > (uint64_t)TASK_OUTPUT_MIB << 20) {
		snprintf(text, sizeof text,
			"stopped, because its output exceeds %d MiB. Divide the work, or use pxectl on your own computer",
			TASK_OUTPUT_MIB);
		task_process_kill(&task->process, text);
	}
}

bool task_follow(struct task *task)
{
	const bool had_result = task->claim.result != NULL;
	char error[TASK_ERROR_BYTES];

	if (may_launch(task) && task_launch(task, error) != 0)
		task->claim.result = task_ending_of_error(TASK_ENDING_REFUSED, error);
	if (task->claim.state != TASK_CLAIM_PENDING)
		drop_command(task);
	if (task_is_active(task)) {
		task_process_poll(&task->process);
		if (task_is_active(task))
			enforce_limits(task);
		else
			on_exit_of(task);
	}
	if (task->ended_ms == 0 && task->claim.state != TASK_CLAIM_PENDING && !task_is_active(task))
		task->ended_ms = clock_now_ms();
	return !had_result && task->claim.result != NULL;
}
