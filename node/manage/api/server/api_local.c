#include "node/manage/api/server/api_local.h"

#include "node/log/log.h"
#include "node/manage/api/route/api_form.h"
#include "node/manage/task/task_limits.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/manifest_list.h"
#include "proto/codec/msg_json.h"
#include "store/blob/blob.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPIRE_EVERY_MS 1000
#define BUSY_S          5

/* One request. Its handlers return 0 and set `result`, or a negative errno and set `error`. */
struct local_request {
	struct api_local *local;
	struct api_local_input in;
	struct keyfile key;
	struct task_caller caller; /* sees_all: it is an admin */
	const char *address;       /* of the client */
	char new_id[TASK_ID_BYTES];
	json_t *result;
	char error[TASK_ERROR_BYTES];
};

struct api_local *api_local_new(const char *directory, const char *data_dir, struct api_keys *keys)
{
	struct api_local *local = mem_calloc(1, sizeof *local);

	local->uploads = mem_printf("%s/uploads", data_dir);
	pthread_mutex_init(&local->creating, NULL);
	local->keys = keys;
	local->tasks = tasks_new(directory, data_dir);
	local->activity.began_ms = clock_now_ms();
	return local;
}

void api_local_free(struct api_local *local)
{
	tasks_free(local->tasks);
	pthread_mutex_destroy(&local->creating);
	free(local->uploads);
	free(local);
}

/* NULL: the key has the right. */
static const char *check_key(struct api_keys *keys, const uint8_t *key, enum admin_right needed)
{
	struct known_key known;

	switch (api_keys_find(keys, key, &known)) {
	case API_KEY_UNKNOWN: return "stopped, because its key was revoked";
	case API_KEY_EXPIRED: return "stopped, because its key has expired";
	case API_KEY_SUSPENDED: return "stopped, because its key is suspended";
	case API_KEY_GOOD: break;
	}
	return admin_right_has(known.role, needed)
		       ? NULL
		       : "stopped, because its key no longer has the required role";
}

static const char *check_task(void *ctx, const uint8_t *key, const struct task_kind *kind)
{
	return check_key(ctx, key, kind->needs_admin ? ADMIN_RIGHT_ADMIN : ADMIN_RIGHT_OPERATOR);
}

static bool may_upload(void *ctx, const uint8_t *key)
{
	return check_key(ctx, key, ADMIN_RIGHT_OPERATOR) == NULL;
}

void api_local_turn(struct api_local *local)
{
	tasks_turn(local->tasks, check_task, local->keys);
	if (clock_now_ms() >= local->expire_at_ms && api_keys_are_set(local->keys)) {
		upload_expire(local->uploads, clock_wall_ms(), may_upload, local->keys);
		local->expire_at_ms = clock_now_ms() + EXPIRE_EVERY_MS;
	}
}

/* ---- responses */

static void refuse(struct api_answer *answer, int err, const char *error)
{
	api_answer_refuse(answer,
		err == -EINVAL                     ? PXE__ADMIN_STATUS__ADMIN_INVALID
		: err == -EACCES                   ? PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED
		: err == -ENOLINK                  ? PXE__ADMIN_STATUS__ADMIN_NO_QUORUM
		: err == -ENOENT                   ? PXE__ADMIN_STATUS__ADMIN_NOT_FOUND
		: err == -EEXIST || err == -ERANGE ? PXE__ADMIN_STATUS__ADMIN_CONFLICT
						   : PXE__ADMIN_STATUS__ADMIN_REFUSED,
		"%s", error);
	if (err == -EBUSY || err == -ENOLINK) {
		answer->status = 503;
		answer->retry_after_s = BUSY_S;
	}
}

static void respond(struct api_answer *answer, unsigned status, json_t *body)
{
	*answer = (struct api_answer){.status = status, .body = json_dumps(body, 0)};
	json_decref(body);
}

/* A list has the entries of other keys only on request, even for an admin. */
static int get_lister(struct local_request *request, struct task_caller *ret_caller)
{
	const char *all = json_string_value(json_object_get(request->in.params, "all"));

	*ret_caller = request->caller;
	ret_caller->sees_all = all != NULL && (strcmp(all, "true") == 0 || strcmp(all, "1") == 0);
	if (all != NULL && !ret_caller->sees_all && strcmp(all, "false") != 0 &&
		strcmp(all, "0") != 0)
		return error_set(
			-EINVAL, request->error, sizeof request->error, "all: write true or false");
	if (ret_caller->sees_all && !request->caller.sees_all)
		return error_set(-EACCES, request->error, sizeof request->error,
			"all=true requires an admin; without it, the list has your own entries");
	return 0;
}

/* ---- images */

/* A version with too many files for its record has their list in a blob (proto/codec/manifest_list.h). */
#define API_FILES_MAX 200 /* in one response */

/* Returns the number of matches, or -1 if `in` cannot be read as a list of files. */
static json_int_t search_list(FILE *in, const char *text, json_t *files)
{
	char line[MANIFEST_LINE_MAX + 1];
	json_int_t matches = 0;

	while (fgets(line, sizeof line, in) != NULL) {
		struct manifest_list list = {line, strlen(line)};
		struct manifest_file file;

		if (manifest_list_next(&list, &file) != 1)
			return -1;
		if (strcasestr(file.path, text) != NULL && matches++ < API_FILES_MAX)
			json_array_append_new(
				files, json_pack("{s:o, s:I}", "path", msg_json_text(file.path),
					       "bytes", (json_int_t)file.bytes));
	}
	return ferror(in) == 0 ? matches : -1;
}

/* The result has the first files whose path contains the text in any case, and the number of all such files. */
static int search_files(struct local_request *request)
{
	const char *text = json_string_value(json_object_get(request->in.params, "contains"));
	uint8_t sha256[32];
	size_t count;

	if (text_hex_parse(request->in.name, sha256, sizeof sha256, &count) != 0 ||
		count != sizeof sha256)
		return error_set(-EINVAL, request->error, sizeof request->error,
			"write the version's digest as 64 hexadecimal digits");
	int fd = blob_open(request->local->blobs, sha256, &(uint64_t){0});
	if (fd < 0)
		return error_set(-ENOENT, request->error, sizeof request->error,
			"this node has no separate list of files for that version; its files are in "
			"/image-versions, or on a node that stores the image");
	FILE *in = mem_check(fdopen(fd, "r"));
	json_t *files = json_array();
	json_int_t matches = search_list(in, text != NULL ? text : "", files);

	fclose(in);
	if (matches < 0) {
		json_decref(files);
		return error_set(-ENOENT, request->error, sizeof request->error,
			"that digest does not name a readable list of files");
	}
	request->result = json_pack("{s:o, s:I}", "files", files, "matches", matches);
	return 0;
}

/* ---- uploads */

static json_t *upload_json(const struct upload *upload)
{
	return json_pack("{s:s, s:s, s:I, s:I}", "id", upload->id, "file", upload->file, "bytes",
		(json_int_t)upload->bytes, "received", (json_int_t)upload->received);
}

static int find_upload(struct local_request *request, const char *id, struct upload *ret_upload)
{
	return upload_find(
		&(struct upload_name){request->local->uploads, request->key.public_key, id},
		ret_upload, request->error);
}

static int create_upload(struct local_request *request)
{
	const struct upload_name name = {
		request->local->uploads, request->key.public_key, request->new_id};
	struct upload upload;

	pthread_mutex_lock(&request->local->creating);
	int err = upload_create(&name, json_string_value(json_object_get(request->in.body, "file")),
		(uint64_t)json_integer_value(json_object_get(request->in.body, "bytes")), &upload,
		request->error);

	pthread_mutex_unlock(&request->local->creating);
	request->result = err == 0 ? upload_json(&upload) : NULL;
	return err;
}

static int list_uploads(struct local_request *request)
{
	struct task_caller caller;
	size_t count;
	int err = get_lister(request, &caller);

	if (err != 0)
		return err;
	struct upload *uploads = upload_list(request->local->uploads, &count);
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++) {
		struct known_key owner = {.name = ""};

		if (!caller.sees_all &&
			memcmp(uploads[i].owner, caller.key, KEYFILE_KEY_BYTES) != 0)
			continue;
		json_t *json = upload_json(&uploads[i]);

		(void)api_keys_find(request->local->keys, uploads[i].owner, &owner);
		json_object_set_new(json, "owner", json_string(owner.name));
		json_array_append_new(list, json);
	}
	free(uploads);
	request->result = json_pack("{s:o}", "uploads", list);
	return 0;
}

static bool find_any_upload(const struct local_request *request, struct upload *ret_upload)
{
	size_t count;
	struct upload *uploads = upload_list(request->local->uploads, &count);
	const struct upload *found = ARRAY_FIND(uploads, count, id, request->in.name);

	if (found != NULL)
		*ret_upload = *found;
	free(uploads);
	return found != NULL;
}

static int show_upload(struct local_request *request, bool removes)
{
	struct upload upload;
	int err = find_upload(request, request->in.name, &upload);

	if (err != 0 && !(request->caller.sees_all && find_any_upload(request, &upload)))
		return err;
	if (removes && err != 0)
		log_info("%s has removed the upload %s of another key", request->caller.name,
			upload.id);
	if (removes)
		file_remove_tree(upload.directory);
	request->result = upload_json(&upload);
	return 0;
}

struct upload_writer *api_local_upload_begin(
	const struct api_local *local, struct api_call *call, const uint8_t key[KEYFILE_KEY_BYTES])
{
	const struct api_local_input in = api_call_local(call);
	const char *text = json_string_value(json_object_get(in.params, "offset"));
	char error[TASK_ERROR_BYTES] = "offset: write a number of bytes";
	struct upload_writer *writer = NULL;
	uint64_t offset = UPLOAD_NO_OFFSET;
	int err = -EINVAL;

	if (text == NULL || text_u64_parse(text, INT64_MAX, &offset) == 0)
		err = upload_writer_open(&(struct upload_name){local->uploads, key, in.name},
			offset, &writer, error);
	if (err != 0)
		refuse(api_call_answer(call), err, error);
	return writer;
}

void api_local_upload_end(struct upload_writer *writer, struct api_answer *answer)
{
	char error[TASK_ERROR_BYTES];
	struct upload upload;
	int err = upload_writer_finish(writer, &upload, error);

	if (err != 0)
		refuse(answer, err, error);
	else
		respond(answer, 200, upload_json(&upload));
}

/* ---- tasks */

static int show_task(struct local_request *request, const char *id)
{
	request->result = tasks_show(request->local->tasks, &request->caller, id);
	return request->result != NULL
		       ? 0
		       : error_set(-ENOENT, request->error, sizeof request->error,
				 "your key has no such task on this node. A task is listed only by the node that runs it, until that node restarts. If it has an Idempotency-Key, repeat the request that started it to get its result");
}

static int start_task(struct local_request *request)
{
	const char *upload_id = json_string_value(json_object_get(request->in.body, "upload"));
	struct task_order order = {.id = request->new_id,
		.kind = request->in.route->task,
		.body = request->in.body,
		.key = &request->key,
		.key_name = request->caller.name,
		.address = request->address,
		.is_keyed = request->in.is_keyed};
	struct upload upload;
	int err;

	/* The upload of a task that is retried may be gone. */
	if (upload_id != NULL && find_upload(request, upload_id, &upload) == 0)
		order.upload = &upload;
	err = tasks_start(request->local->tasks, &order, request->error);
	return err == 0 ? show_task(request, order.id) : err;
}

static int list_tasks(struct local_request *request)
{
	struct task_caller caller;
	int err = get_lister(request, &caller);

	request->result = err == 0 ? tasks_list(request->local->tasks, &caller) : NULL;
	return err;
}

static int remove_task(struct local_request *request)
{
	int err = show_task(request, request->in.name);

	if (err == 0)
		err = tasks_remove(
			request->local->tasks, &request->caller, request->in.name, request->error);
	if (err != 0)
		json_decref(request->result);
	return err;
}

static int handle(struct local_request *request)
{
	switch (request->in.route->local) {
	case API_FIELDS: request->result = api_form_fields(); return 0;
	case API_ACTIVITY:
		request->result = api_activity_json(&request->local->activity, clock_now_ms());
		return 0;
	case API_IMAGE_FILES: return search_files(request);
	case API_UPLOAD_CREATE: return create_upload(request);
	case API_UPLOAD_LIST: return list_uploads(request);
	case API_UPLOAD_SHOW: return show_upload(request, false);
	case API_UPLOAD_REMOVE: return show_upload(request, true);
	case API_TASK_START: return start_task(request);
	case API_TASK_LIST: return list_tasks(request);
	case API_TASK_SHOW: return show_task(request, request->in.name);
	case API_TASK_REMOVE: return remove_task(request);
	case API_UPLOAD_WRITE:
	case API_LOCAL_NONE: break;
	}
	abort();
}

bool api_local_answer(struct api_local *local, struct api_call *call, const char *authorization,
	const struct known_key *caller, const char *address)
{
	struct local_request request = {.local = local,
		.in = api_call_local(call),
		.address = address,
		.caller = {caller->key, caller->name,
			admin_right_has(caller->role, ADMIN_RIGHT_ADMIN)}};
	int err;

	(void)api_keys_read_pair(authorization, &request.key);
	text_hex_format(request.in.seed, TASK_ID_BYTES / 2, request.new_id, sizeof request.new_id);
	err = handle(&request);
	keyfile_wipe(&request.key);
	if (err == -EINPROGRESS)
		return false;
	if (err != 0)
		refuse(api_call_answer(call), err, request.error);
	else
		respond(api_call_answer(call), api_route_status(request.in.route), request.result);
	return true;
}
