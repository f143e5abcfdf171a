#include "node/task/tasks.h"

#include "node/task/task_process.h"
#include "node/task/task_result.h"
#include "node/task/task_words.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/msg/msg_json_text.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct task {
	char id[TASK_ID_BYTES];
	uint8_t owner[KEYFILE_KEY_BYTES];
	const struct task_kind *kind;
	struct task_process process;
	uint64_t body_hash, started_wall_ms, ended_ms;
	char subject[UPLOAD_FILE_BYTES];
	char scratch[UPLOAD_DIRECTORY_BYTES];
	char upload[UPLOAD_DIRECTORY_BYTES]; /* removed on success; or "" */
};

struct tasks {
	char *directory, *scratch;
	pthread_mutex_t lock; /* of the rest */
	bool is_clean;        /* the files of an earlier process were removed */
	char endpoint[64], server_key[2 * KEYFILE_KEY_BYTES + 1];
	struct task list[TASKS_KEPT_MAX]; /* oldest first */
	size_t count;
};

struct tasks *tasks_new(const char *directory, const char *data_dir)
{
	struct tasks *tasks = mem_calloc(1, sizeof *tasks);

	tasks->directory = mem_strdup(directory);
	tasks->scratch = mem_printf("%s/tasks", data_dir);
	pthread_mutex_init(&tasks->lock, NULL);
	return tasks;
}

void tasks_set_endpoint(
	struct tasks *tasks, const char *address, const uint8_t server_key[KEYFILE_KEY_BYTES])
{
	if (pthread_mutex_trylock(&tasks->lock) != 0)
		return;
	snprintf(tasks->endpoint, sizeof tasks->endpoint, "%s", address);
	text_hex_format(server_key, KEYFILE_KEY_BYTES, tasks->server_key, sizeof tasks->server_key);
	pthread_mutex_unlock(&tasks->lock);
}

void tasks_free(struct tasks *tasks)
{
	assert(tasks->count == 0);
	pthread_mutex_destroy(&tasks->lock);
	free(tasks->directory);
	free(tasks->scratch);
	free(tasks);
}

/* ---- the list */

static bool is_running(const struct task *task)
{
	return task->process.pid != 0;
}

static bool is_owned(const struct task *task, const uint8_t *owner)
{
	return memcmp(task->owner, owner, sizeof task->owner) == 0;
}

static struct task *find(struct tasks *tasks, const uint8_t *owner, const char *id)
{
	for (size_t i = 0; i < tasks->count; i++)
		if (is_owned(&tasks->list[i], owner) && strcmp(tasks->list[i].id, id) == 0)
			return &tasks->list[i];
	return NULL;
}

static void forget(struct tasks *tasks, struct task *task)
{
	task_process_fini(&task->process);
	tasks->count--;
	memmove(task, task + 1, (size_t)(tasks->list + tasks->count - task) * sizeof *task);
}

static void follow(struct task *task)
{
	task_process_poll(&task->process);
	if (!is_running(task)) {
		task->ended_ms = clock_now_ms();
		file_remove_tree(task->scratch);
		if (task->upload[0] != '\0' && task->process.code == 0)
			file_remove_tree(task->upload);
	} else if (task->kind->uses_disk && file_free_bytes(task->scratch) < TASK_DISK_RESERVE) {
		task_process_kill(&task->process,
			"stopped, because this node's disk is nearly full. Use another node, or pxectl on your own computer");
	}
}

void tasks_turn(struct tasks *tasks)
{
	pthread_mutex_lock(&tasks->lock);
	if (!tasks->is_clean)
		file_remove_tree(tasks->scratch);
	tasks->is_clean = true;
	for (size_t i = tasks->count; i-- > 0;) {
		struct task *task = &tasks->list[i];
		if (is_running(task))
			follow(task);
		else if (clock_now_ms() > task->ended_ms + TASKS_KEPT_MS)
			forget(tasks, task);
	}
	pthread_mutex_unlock(&tasks->lock);
}

void tasks_stop(struct tasks *tasks)
{
	while (tasks->count > 0) {
		task_process_kill(&tasks->list[0].process, "the API stops");
		forget(tasks, &tasks->list[0]);
	}
	file_remove_tree(tasks->scratch);
}

void tasks_remove(struct tasks *tasks, const uint8_t owner[KEYFILE_KEY_BYTES], const char *id)
{
	pthread_mutex_lock(&tasks->lock);
	struct task *task = find(tasks, owner, id);

	if (task != NULL && is_running(task))
		task_process_kill(&task->process, "stopped on request");
	else if (task != NULL)
		forget(tasks, task);
	pthread_mutex_unlock(&tasks->lock);
}

/* ---- starting */

static int make_room(struct tasks *tasks, char ret_error[TASK_ERROR_BYTES])
{
	size_t running = 0;

	for (size_t i = 0; i < tasks->count; i++)
		running += is_running(&tasks->list[i]);
	if (running == TASKS_RUNNING_MAX)
		return error_set(-EBUSY, ret_error, TASK_ERROR_BYTES,
			"this node already runs %d tasks; retry later, or use another node",
			TASKS_RUNNING_MAX);
	if (!tasks->is_clean || tasks->endpoint[0] == '\0')
		return error_set(-EBUSY, ret_error, TASK_ERROR_BYTES,
			"this node is starting; retry in a moment");
	for (size_t i = 0; tasks->count == TASKS_KEPT_MAX; i++)
		if (!is_running(&tasks->list[i]))
			forget(tasks, &tasks->list[i]);
	return 0;
}

/* The value of its first member. */
static void set_subject(struct task *task, const struct task_order *order)
{
	const struct task_member *member = &order->kind->members[0];
	const json_t *value = json_object_get(order->body, member->name);
	const char *text =
		json_string_value(json_is_array(value) ? json_array_get(value, 0) : value);
	struct strbuf subject = strbuf_over(task->subject, sizeof task->subject);

	if (text != NULL)
		strbuf_add(&subject, member->type == TASK_TABLE ? order->upload->file : text);
	if (json_array_size(value) > 1)
		strbuf_printf(&subject, " and %zu more", json_array_size(value) - 1);
}

static uint64_t hash_body(const json_t *body)
{
	char *text = mem_check(json_dumps(body, JSON_SORT_KEYS));
	uint64_t hash = hash_fnv64(HASH_FNV64_START, text, strlen(text));

	free(text);
	return hash;
}

static int launch(struct tasks *tasks, const struct task_order *order, char *const *args,
	char ret_error[TASK_ERROR_BYTES])
{
	struct task task = {.kind = order->kind,
		.body_hash = hash_body(order->body),
		.started_wall_ms = clock_wall_ms()};
	int err;

	snprintf(task.id, sizeof task.id, "%s", order->id);
	snprintf(task.scratch, sizeof task.scratch, "%s/%s", tasks->scratch, order->id);
	memcpy(task.owner, order->key->public_key, sizeof task.owner);
	set_subject(&task, order);
	if (order->upload != NULL && order->kind->uses_disk)
		memcpy(task.upload, order->upload->directory, sizeof task.upload);
	err = file_make_directories(task.scratch, 0700, 0700);
	if (err == 0)
		err = task_process_start(args, order->key,
			order->upload != NULL ? order->upload->directory : task.scratch,
			task.scratch, &task.process);
	if (err != 0) {
		file_remove_tree(task.scratch);
		return error_set(-EIO, ret_error, TASK_ERROR_BYTES,
			"this node cannot run pxectl: %s", strerror(-err));
	}
	tasks->list[tasks->count++] = task;
	return 0;
}

static int start(
	struct tasks *tasks, const struct task_order *order, char ret_error[TASK_ERROR_BYTES])
{
	struct task_words words = {0};
	int err;

	task_words_add(&words, mem_strdup("pxectl"));
	task_words_add(
		&words, mem_printf("--dir=%s", tasks->directory)); /* for the site's recipes */
	task_words_add(&words, mem_printf("--endpoint=%s", tasks->endpoint));
	task_words_add(&words, mem_printf("--server-key=%s", tasks->server_key));
	task_words_add(&words, mem_strdup("--key=" TASK_PROCESS_KEY_FILE));
	task_words_add(&words, mem_strdup("--report=" TASK_PROCESS_REPORT));
	if (task_kind_is_confirmed(order->kind))
		task_words_add(&words, mem_strdup("--yes"));
	err = task_words_of(&words, order->kind, order->body, order->upload, ret_error);
	if (err == 0)
		err = make_room(tasks, ret_error);
	if (err == 0)
		err = launch(tasks, order, words.word, ret_error);
	task_words_fini(&words);
	return err;
}

int tasks_start(
	struct tasks *tasks, const struct task_order *order, char ret_error[TASK_ERROR_BYTES])
{
	int err = 0;

	pthread_mutex_lock(&tasks->lock);
	const struct task *task = find(tasks, order->key->public_key, order->id);

	if (task == NULL)
		err = start(tasks, order, ret_error);
	else if (task->body_hash != hash_body(order->body))
		err = error_set(-EEXIST, ret_error, TASK_ERROR_BYTES,
			"this Idempotency-Key belongs to a task with another body");
	pthread_mutex_unlock(&tasks->lock);
	return err;
}

/* ---- as JSON */

static json_t *summary(const struct task *task)
{
	const char *state = is_running(task)          ? "running"
			    : task->process.code == 0 ? "done"
						      : "failed";

	return json_pack("{s:s, s:s, s:o, s:s, s:I, s:o*}", "id", task->id, "kind",
		task->kind->name, "subject", msg_json_text(task->subject), "state", state,
		"started_ms", (json_int_t)task->started_wall_ms, "code",
		is_running(task) ? NULL : json_integer(task->process.code));
}

static void add_text(json_t *json, const char *name, int fd)
{
	char *text = task_process_text(fd);

	json_object_set_new(json, name, msg_json_text(text));
	free(text);
}

json_t *tasks_list(struct tasks *tasks, const uint8_t owner[KEYFILE_KEY_BYTES])
{
	json_t *list = json_array();

	pthread_mutex_lock(&tasks->lock);
	for (size_t i = 0; i < tasks->count; i++)
		if (is_owned(&tasks->list[i], owner))
			json_array_append_new(list, summary(&tasks->list[i]));
	pthread_mutex_unlock(&tasks->lock);
	return json_pack("{s:o}", "tasks", list);
}

json_t *tasks_show(struct tasks *tasks, const uint8_t owner[KEYFILE_KEY_BYTES], const char *id)
{
	json_t *json = NULL;

	pthread_mutex_lock(&tasks->lock);
	const struct task *task = find(tasks, owner, id);

	if (task != NULL) {
		json = summary(task);
		add_text(json, "output", task->process.output);
		add_text(json, "messages", task->process.messages);
		json_object_set_new(json, "result",
			task_result(task->process.report, task->kind, !is_running(task)));
	}
	pthread_mutex_unlock(&tasks->lock);
	return json;
}
