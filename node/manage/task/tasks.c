#include "node/manage/task/tasks.h"

#include "node/log/log.h"
#include "node/manage/task/task.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/base/url_mask.h"
#include "store/replica/replica.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define REFUSAL_KEPT_MS 2000  /* for the request that waits for it */
#define LARGE_KEPT_MS   10000 /* for the client that follows it */
#define ABANDON_MS      1000

struct tasks {
	char *directory, *scratch;
	void (*wake)(void *ctx);
	void *wake_ctx;
	pthread_mutex_t lock; /* of the rest */
	bool is_clean;        /* the files of an earlier process were removed */
	char endpoint[64], server_key[2 * KEYFILE_KEY_BYTES + 1];
	uint8_t origin_secret[KEYFILE_KEY_BYTES];
	uint64_t abandon_at_ms;
	struct task *list[TASKS_KEPT_MAX]; /* oldest first */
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

void tasks_set_endpoint(struct tasks *tasks, const char *address,
	const uint8_t server_key[KEYFILE_KEY_BYTES], const uint8_t origin_secret[KEYFILE_KEY_BYTES])
{
	if (pthread_mutex_trylock(&tasks->lock) != 0)
		return;
	snprintf(tasks->endpoint, sizeof tasks->endpoint, "%s", address);
	text_hex_format(server_key, KEYFILE_KEY_BYTES, tasks->server_key, sizeof tasks->server_key);
	memcpy(tasks->origin_secret, origin_secret, sizeof tasks->origin_secret);
	pthread_mutex_unlock(&tasks->lock);
}

void tasks_set_wake(struct tasks *tasks, void (*wake)(void *ctx), void *ctx)
{
	tasks->wake = wake;
	tasks->wake_ctx = ctx;
}

void tasks_free(struct tasks *tasks)
{
	assert(tasks->count == 0);
	pthread_mutex_destroy(&tasks->lock);
	free(tasks->directory);
	free(tasks->scratch);
	sodium_memzero(tasks->origin_secret, sizeof tasks->origin_secret);
	free(tasks);
}

/* ---- the list */

static bool is_owned(const struct task *task, const uint8_t *key)
{
	return memcmp(task->key.public_key, key, KEYFILE_KEY_BYTES) == 0;
}

static bool is_visible(const struct task *task, const struct task_caller *caller)
{
	return task_is_accepted(task) && (caller->sees_all || is_owned(task, caller->key));
}

/* Ids are random or derived from the owner's key, so they are unique among all keys. */
static struct task *find(struct tasks *tasks, const char *id)
{
	return ARRAY_FIND_POINTER(tasks->list, tasks->count, id, id);
}

static void forget(struct tasks *tasks, struct task *task)
{
	size_t kept = 0;

	for (size_t i = 0; i < tasks->count; i++)
		if (tasks->list[i] != task)
			tasks->list[kept++] = tasks->list[i];
	tasks->count = kept;
	task_fini(task);
	free(task);
}

/* Neither a process nor a request depends on it. */
static bool is_idle(const struct task *task)
{
	return task->ended_ms != 0;
}

static void forget_old(struct tasks *tasks)
{
	uint64_t output_bytes = 0;

	for (size_t i = tasks->count; i-- > 0;) {
		struct task *task = tasks->list[i];
		uint64_t kept_ms = task_is_accepted(task) ? TASKS_KEPT_MS : REFUSAL_KEPT_MS;

		if (!is_idle(task) || (task_is_accepted(task) && task_is_running(task)))
			continue;
		output_bytes += task->is_launched ? task_process_output_bytes(&task->process) : 0;
		if (task->is_launched && output_bytes > (uint64_t)TASK_OUTPUT_MIB << 20)
			kept_ms = LARGE_KEPT_MS;
		if (clock_now_ms() > task->ended_ms + kept_ms)
			forget(tasks, task);
	}
}

void tasks_turn(struct tasks *tasks, tasks_check_cb *check, void *ctx)
{
	pthread_mutex_lock(&tasks->lock);
	if (!tasks->is_clean)
		file_remove_tree(tasks->scratch);
	tasks->is_clean = true;
	for (size_t i = 0; i < tasks->count; i++) {
		struct task *task = tasks->list[i];

		if (task_follow(task))
			tasks->wake(tasks->wake_ctx);
		const char *why =
			task_is_active(task) ? check(ctx, task->key.public_key, task->kind) : NULL;

		if (why != NULL)
			task_stop(task, why);
	}
	forget_old(tasks);
	pthread_mutex_unlock(&tasks->lock);
}

void tasks_stop(struct tasks *tasks)
{
	while (tasks->count > 0) {
		task_stop(tasks->list[0], "the API stops");
		forget(tasks, tasks->list[0]);
	}
	file_remove_tree(tasks->scratch);
}

static void stop(struct task *task, const struct task_caller *caller)
{
	char *why = is_owned(task, caller->key)
			    ? mem_strdup("stopped on request")
			    : mem_printf("stopped by the admin %s", caller->name);

	if (!is_owned(task, caller->key) && task_is_active(task))
		log_info("%s has stopped the task %s of %s", caller->name, task->kind->name,
			task->key_name);
	task_stop(task, why);
	free(why);
}

int tasks_remove(struct tasks *tasks, const struct task_caller *caller, const char *id,
	char ret_error[TASK_ERROR_BYTES])
{
	int err = 0;

	pthread_mutex_lock(&tasks->lock);
	struct task *task = find(tasks, id);

	if (task != NULL && is_visible(task, caller)) {
		if (!task_is_running(task))
			forget(tasks, task);
		else if (task->is_launched)
			stop(task, caller);
		else
			err = error_set(-EEXIST, ret_error, TASK_ERROR_BYTES,
				"the task runs on %s; send this request to that node",
				task->claim.node);
	}
	pthread_mutex_unlock(&tasks->lock);
	return err;
}

/* ---- the cluster's records */

static bool has_attempt(const struct tasks *tasks, uint64_t attempt)
{
	for (size_t i = 0; i < tasks->count; i++)
		if (tasks->list[i]->claim.attempt == attempt &&
			tasks->list[i]->claim.state != TASK_CLAIM_NO_QUORUM)
			return true;
	return false;
}

static void abandon_lost(const struct tasks *tasks, struct replica *replica, uint64_t self)
{
	const Pxe__TaskRecord *record;

	for (size_t i = 0; (record = task_record_at(replica_model(replica), i)) != NULL; i++)
		if (record->node == self && record->result.len == 0 &&
			!has_attempt(tasks, record->attempt))
			task_claim_abandon(record, replica);
}

bool tasks_sync(struct tasks *tasks, struct replica *replica, uint64_t self, bool *ret_has_changed)
{
	const uint64_t now_ms = clock_now_ms();
	bool is_waiting = false;

	if (pthread_mutex_trylock(&tasks->lock) != 0)
		return true;
	for (size_t i = 0; i < tasks->count; i++) {
		struct task_claim *claim = &tasks->list[i]->claim;
		const enum task_claim_state before = claim->state;

		is_waiting |= task_claim_step(claim, replica, self, now_ms);
		*ret_has_changed |= claim->state != before;
	}
	if (now_ms >= tasks->abandon_at_ms) {
		abandon_lost(tasks, replica, self);
		tasks->abandon_at_ms = now_ms + ABANDON_MS;
	}
	pthread_mutex_unlock(&tasks->lock);
	return is_waiting;
}

/* ---- starting */

static int check_slot(const struct tasks *tasks, char ret_error[TASK_ERROR_BYTES])
{
	size_t running = 0;

	for (size_t i = 0; i < tasks->count; i++)
		running += task_needs_slot(tasks->list[i]);
	if (running == TASKS_RUNNING_MAX)
		return error_set(-EBUSY, ret_error, TASK_ERROR_BYTES,
			"this node already runs %d tasks; retry later, or use another node. An admin can list them with GET /tasks?all=true, and stop one with DELETE /tasks/ID",
			TASKS_RUNNING_MAX);
	if (!tasks->is_clean || tasks->endpoint[0] == '\0')
		return error_set(-EBUSY, ret_error, TASK_ERROR_BYTES,
			"this node is starting; retry in a moment");
	return 0;
}

static int make_room(struct tasks *tasks, char ret_error[TASK_ERROR_BYTES])
{
	for (size_t i = 0; tasks->count == TASKS_KEPT_MAX && i < tasks->count; i++)
		if (is_idle(tasks->list[i]))
			forget(tasks, tasks->list[i]);
	return tasks->count < TASKS_KEPT_MAX
		       ? 0
		       : error_set(-EBUSY, ret_error, TASK_ERROR_BYTES,
				 "this node has too many requests for tasks; retry in a moment");
}

/* The value of its first member. */
static void set_subject(struct task *task, const struct task_order *order)
{
	const struct task_member *member = &order->kind->members[0];
	const json_t *value = json_object_get(order->body, member->name);
	const char *text =
		json_string_value(json_is_array(value) ? json_array_get(value, 0) : value);
	struct strbuf subject = strbuf_over(task->subject, sizeof task->subject);

	if (member->type == TASK_TABLE || value == NULL)
		text = order->upload != NULL ? order->upload->file : NULL;
	if (text != NULL)
		strbuf_add(&subject, text);
	if (json_array_size(value) > 1)
		strbuf_printf(&subject, " and %zu more", json_array_size(value) - 1);
}

/* The hash is stored, so it must not allow a URL's password to be guessed. */
static uint64_t hash_body(const json_t *body)
{
	char *text = mem_check(json_dumps(body, JSON_SORT_KEYS)), *masked = url_mask_text(text);
	uint64_t hash = hash_fnv64(HASH_FNV64_START, masked, strlen(masked));

	free(masked);
	free(text);
	return hash;
}

static int set_command(const struct tasks *tasks, const struct task_order *order, struct task *task)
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
	err = task_words_of(&words, order->kind, order->body, order->upload, task->refusal_text);
	task->words = words;
	return err;
}

static struct task *new_task(const struct tasks *tasks, const struct task_order *order)
{
	struct task *task = mem_calloc(1, sizeof *task);

	snprintf(task->id, sizeof task->id, "%s", order->id);
	snprintf(task->key_name, sizeof task->key_name, "%s", order->key_name);
	snprintf(task->scratch, sizeof task->scratch, "%s/%s", tasks->scratch, order->id);
	task->key = *order->key;
	task->kind = order->kind;
	task->claim.body_hash = hash_body(order->body);
	task->started_wall_ms = clock_wall_ms();
	task_origin_sign(
		tasks->origin_secret, order->key->public_key, order->address, task->origin);
	set_subject(task, order);
	if (order->upload != NULL)
		memcpy(task->upload, order->upload->directory, sizeof task->upload);
	task->refusal = set_command(tasks, order, task);
	if (task->refusal == 0)
		task->refusal = check_slot(tasks, task->refusal_text);
	return task;
}

/* Even a node that cannot run the task reports an earlier attempt. */
static void begin_claim(const struct tasks *tasks, struct task *task)
{
	size_t bytes = 0;
	int err = text_hex_parse(task->id, task->claim.id, sizeof task->claim.id, &bytes);

	assert(err == 0 && bytes == sizeof task->claim.id);
	randombytes_buf(&task->claim.attempt, sizeof task->claim.attempt);
	task->claim.is_lookup = task->refusal != 0;
	task->claim.state = TASK_CLAIM_PENDING;
	tasks->wake(tasks->wake_ctx);
}

static int start(
	struct tasks *tasks, const struct task_order *order, char ret_error[TASK_ERROR_BYTES])
{
	const bool needs_claim = order->is_keyed && !task_kind_only_reads(order->kind, order->body);
	struct task *task = new_task(tasks, order);
	int err = task->refusal != 0 && !needs_claim
			  ? error_set(task->refusal, ret_error, TASK_ERROR_BYTES, "%s",
				    task->refusal_text)
			  : make_room(tasks, ret_error);

	if (err == 0 && !needs_claim)
		err = task_launch(task, ret_error);
	if (err != 0) {
		task_fini(task);
		free(task);
		return err;
	}
	tasks->list[tasks->count++] = task;
	if (needs_claim)
		begin_claim(tasks, task);
	return needs_claim ? -EINPROGRESS : 0;
}

static int refuse_body(char ret_error[TASK_ERROR_BYTES])
{
	return error_set(-EEXIST, ret_error, TASK_ERROR_BYTES,
		"this Idempotency-Key belongs to a task with another body");
}

/* For a task that is in the list already. A refusal is given once, so that a retry begins again. */
static int resume(struct tasks *tasks, struct task *task, const struct task_order *order,
	char ret_error[TASK_ERROR_BYTES])
{
	const enum task_claim_state state = task->claim.state;
	const bool has_same_body = task->claim.body_hash == hash_body(order->body);
	int err;

	if (task_is_accepted(task))
		return has_same_body ? 0 : refuse_body(ret_error);
	if (state == TASK_CLAIM_PENDING || task_needs_slot(task) || !has_same_body)
		return -EINPROGRESS;
	if (state == TASK_CLAIM_OTHER_BODY)
		err = refuse_body(ret_error);
	else if (state == TASK_CLAIM_NO_QUORUM)
		err = error_set(-ENOLINK, ret_error, TASK_ERROR_BYTES,
			"this node has no quorum, so it has not started the task; an earlier attempt may have. Retry with the same Idempotency-Key, here or at another node");
	else
		err = error_set(
			task->refusal, ret_error, TASK_ERROR_BYTES, "%s", task->refusal_text);
	forget(tasks, task);
	return err;
}

int tasks_start(
	struct tasks *tasks, const struct task_order *order, char ret_error[TASK_ERROR_BYTES])
{
	pthread_mutex_lock(&tasks->lock);
	struct task *task = find(tasks, order->id);
	int err = task == NULL ? start(tasks, order, ret_error)
			       : resume(tasks, task, order, ret_error);

	pthread_mutex_unlock(&tasks->lock);
	return err;
}

/* ---- as JSON */

json_t *tasks_list(struct tasks *tasks, const struct task_caller *caller)
{
	json_t *list = json_array();

	pthread_mutex_lock(&tasks->lock);
	for (size_t i = 0; i < tasks->count; i++)
		if (is_visible(tasks->list[i], caller))
			json_array_append_new(list, task_json(tasks->list[i], false));
	pthread_mutex_unlock(&tasks->lock);
	return json_pack("{s:o}", "tasks", list);
}

json_t *tasks_show(struct tasks *tasks, const struct task_caller *caller, const char *id)
{
	json_t *json = NULL;

	pthread_mutex_lock(&tasks->lock);
	const struct task *task = find(tasks, id);

	if (task != NULL && is_visible(task, caller))
		json = task_json(task, !task->kind->outputs_secret || is_owned(task, caller->key));
	pthread_mutex_unlock(&tasks->lock);
	return json;
}
