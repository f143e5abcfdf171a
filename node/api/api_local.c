#include "node/api/api_local.h"

#include "node/api/api_files.h"
#include "node/api/api_form.h"
#include "node/api/api_keys.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <errno.h>
#include <stdlib.h>

#define EXPIRE_EVERY_MS 600000
#define BUSY_S          5

/* One request. Its handlers return 0 and set `result`, or a negative errno and set `error`. */
struct local_request {
	struct api_local *local;
	struct api_local_input in;
	struct keyfile key;
	char new_id[TASK_ID_BYTES];
	json_t *result;
	char error[TASK_ERROR_BYTES];
};

struct api_local *api_local_new(const char *directory, const char *data_dir)
{
	struct api_local *local = mem_calloc(1, sizeof *local);

	local->uploads = mem_printf("%s/uploads", data_dir);
	local->tasks = tasks_new(directory, data_dir);
	local->activity.began_ms = clock_now_ms();
	return local;
}

void api_local_free(struct api_local *local)
{
	tasks_free(local->tasks);
	free(local->uploads);
	free(local);
}

void api_local_turn(struct api_local *local)
{
	tasks_turn(local->tasks);
	if (clock_now_ms() >= local->expire_at_ms) {
		upload_expire(local->uploads, clock_wall_ms());
		local->expire_at_ms = clock_now_ms() + EXPIRE_EVERY_MS;
	}
}

void api_local_stop(struct api_local *local)
{
	tasks_stop(local->tasks);
}

/* ---- responses */

static void refuse(struct api_answer *answer, int err, const char *error)
{
	api_answer_refuse(answer,
		err == -EINVAL                     ? PXE__ADMIN_STATUS__ADMIN_INVALID
		: err == -ENOENT                   ? PXE__ADMIN_STATUS__ADMIN_NOT_FOUND
		: err == -EEXIST || err == -ERANGE ? PXE__ADMIN_STATUS__ADMIN_CONFLICT
						   : PXE__ADMIN_STATUS__ADMIN_REFUSED,
		"%s", error);
	if (err == -EBUSY) {
		answer->status = 503;
		answer->retry_after_s = BUSY_S;
	}
}

static void respond(struct api_answer *answer, unsigned status, json_t *body)
{
	*answer = (struct api_answer){.status = status, .body = json_dumps(body, 0)};
	json_decref(body);
}

/* ---- images */

static int search_files(struct local_request *request)
{
	const char *text = json_string_value(json_object_get(request->in.params, "contains"));

	return api_files_search(request->local->blobs, request->in.name, text != NULL ? text : "",
		&request->result, request->error);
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
	int err = upload_create(&name, json_string_value(json_object_get(request->in.body, "file")),
		(uint64_t)json_integer_value(json_object_get(request->in.body, "bytes")), &upload,
		request->error);

	request->result = err == 0 ? upload_json(&upload) : NULL;
	return err;
}

static int show_upload(struct local_request *request, bool removes)
{
	struct upload upload;
	int err = find_upload(request, request->in.name, &upload);

	if (err != 0)
		return err;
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
	request->result = tasks_show(request->local->tasks, request->key.public_key, id);
	return request->result != NULL
		       ? 0
		       : error_set(-ENOENT, request->error, sizeof request->error,
				 "your key has no such task on this node. A task is known only to the node that runs it, and is lost if that node restarts");
}

static int start_task(struct local_request *request)
{
	const char *upload_id = json_string_value(json_object_get(request->in.body, "upload"));
	struct task_order order = {.id = request->new_id,
		.kind = request->in.route->task,
		.body = request->in.body,
		.key = &request->key};
	struct upload upload;
	int err;

	/* The upload of a task that is retried may be gone. */
	if (upload_id != NULL && find_upload(request, upload_id, &upload) == 0)
		order.upload = &upload;
	err = tasks_start(request->local->tasks, &order, request->error);
	return err == 0 ? show_task(request, order.id) : err;
}

static int remove_task(struct local_request *request)
{
	int err = show_task(request, request->in.name);

	if (err == 0)
		tasks_remove(request->local->tasks, request->key.public_key, request->in.name);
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
	case API_UPLOAD_SHOW: return show_upload(request, false);
	case API_UPLOAD_REMOVE: return show_upload(request, true);
	case API_TASK_START: return start_task(request);
	case API_TASK_LIST:
		request->result = tasks_list(request->local->tasks, request->key.public_key);
		return 0;
	case API_TASK_SHOW: return show_task(request, request->in.name);
	case API_TASK_REMOVE: return remove_task(request);
	case API_UPLOAD_WRITE:
	case API_LOCAL_NONE: break;
	}
	abort();
}

void api_local_answer(struct api_local *local, struct api_call *call, const char *authorization)
{
	struct local_request request = {.local = local, .in = api_call_local(call)};
	int err;

	(void)api_keys_read_pair(authorization, &request.key);
	text_hex_format(request.in.seed, TASK_ID_BYTES / 2, request.new_id, sizeof request.new_id);
	err = handle(&request);
	keyfile_wipe(&request.key);
	if (err != 0)
		refuse(api_call_answer(call), err, request.error);
	else
		respond(api_call_answer(call), api_route_status(request.in.route), request.result);
}
