/* The intake's interface: each request becomes an op (intake_op.c).
 *
 * A blob's writer is closed after 10 s of silence (what is there is kept): it holds the blob's
 * lock, and the pusher may have gone on to another node, from which we then want to fetch. */
#include "node/files/images/intake/intake.h"

#include "node/files/images/intake/intake_impl.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/codec/manifest.h"
#include "proto/msg/msg_copy.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#define INTAKE_SWEEP_MS   2000
#define INTAKE_SILENCE_MS 10000

/* A file of the batch: its blob becomes the batch's until it is written. */
static void files_take(struct intake_op *op, size_t i, const struct blob_small *file)
{
	struct intake_blob *blob = intake_blob_of(op->intake, file->sha256);

	if (blob == NULL) {
		op->files[i].error = -ENOENT;
	} else if (blob->working || blob->writer != NULL) {
		op->files[i].error = -EBUSY;
	} else if (blob->bytes != file->bytes) {
		op->files[i].error = -EINVAL;
	} else {
		op->file_blobs[i] = blob;
		blob->working = true;
	}
}

static void files_copy(
	struct intake_op *op, const struct blob_small *files, size_t count, size_t total)
{
	size_t used = 0;

	op->data = mem_alloc(total);
	op->files = mem_calloc(count, sizeof *op->files);
	op->file_blobs = mem_calloc(count, sizeof(struct intake_blob *));
	op->file_count = count;
	for (size_t i = 0; i < count; i++) {
		op->files[i] = files[i];
		op->files[i].data = op->data + used;
		op->files[i].error = 0;
		if (files[i].bytes > 0)
			memcpy(op->data + used, files[i].data, files[i].bytes);
		used += files[i].bytes;
		files_take(op, i, &files[i]);
	}
}

void image_intake_begin(struct image_intake *intake, const Pxe__ImageVersion *version,
	image_intake_begin_cb *done, void *ctx)
{
	struct intake_op *op = intake_op_new(intake, INTAKE_BEGIN, ctx);

	assert(version != NULL && done != NULL);
	op->version = msg_copy(&version->base);
	op->done.begin = done;
	intake_op_start(op);
}

void image_intake_list(struct image_intake *intake, const Pxe__ImageVersion *version, uint64_t at,
	image_intake_list_cb *done, void *ctx)
{
	struct intake_op *op = intake_op_new(intake, INTAKE_LIST, ctx);

	assert(version != NULL && done != NULL);
	op->version = msg_copy(&version->base);
	op->list_at = at;
	op->done.list = done;
	intake_op_start(op);
}

void image_intake_data(struct image_intake *intake, const uint8_t sha256[32], uint64_t offset,
	const uint8_t *data, size_t bytes, bool last, image_intake_data_cb *done, void *ctx)
{
	struct intake_op *op = intake_op_new(intake, INTAKE_DATA, ctx);
	struct intake_blob *blob;

	assert((data != NULL || bytes == 0) && done != NULL);
	memcpy(op->sha256, sha256, 32);
	op->offset = offset;
	op->last = last;
	op->done.data = done;
	blob = intake_blob_of(intake, sha256);
	if (blob != NULL && blob->queued >= INTAKE_QUEUE_MAX) {
		blob = NULL;
		INTAKE_FAIL(op, -EBUSY, "too many outstanding chunks: wait for the replies");
	}
	if (blob == NULL) {
		intake_op_start(op); /* is it here already, or was it never declared? */
		return;
	}
	op->data_bytes = bytes;
	if (last && offset == 0 && bytes == blob->bytes && bytes <= INTAKE_FILES_BYTES &&
		!blob->working && blob->writer == NULL) {
		struct blob_small file = {.data = data, .bytes = bytes};
		memcpy(file.sha256, sha256, 32);
		files_copy(op, &file, 1, bytes);
		intake_add_to_batch(op);
		return;
	}
	op->data = mem_dup(data, bytes);
	op->blob = blob;
	if (!blob->working) {
		intake_op_start(op);
		return;
	}
	STAILQ_INSERT_TAIL(&blob->queue, op, link);
	blob->queued++;
}

void image_intake_files(struct image_intake *intake, const struct blob_small *files, size_t count,
	image_intake_files_cb *done, void *ctx)
{
	struct intake_op *op = intake_op_new(intake, INTAKE_FILES, ctx);
	size_t total = 0;

	assert(done != NULL);
	op->done.files = done;
	for (size_t i = 0; i < count && total <= INTAKE_FILES_BYTES; i++) {
		total += files[i].bytes <= INTAKE_FILES_BYTES ? files[i].bytes
							      : INTAKE_FILES_BYTES + 1;
	}
	if (count > INTAKE_FILES_MAX || total > INTAKE_FILES_BYTES) {
		INTAKE_FAIL(op, -EINVAL,
			"a request may contain at most %d files and %u bytes: send larger files "
			"in chunks",
			INTAKE_FILES_MAX, INTAKE_FILES_BYTES);
		intake_op_start(op);
		return;
	}
	files_copy(op, files, count, total);
	intake_add_to_batch(op);
}

void image_intake_commit(struct image_intake *intake, const Pxe__ImageVersion *version,
	const uint8_t *request_id, Pxe__Asker *asker, image_intake_commit_cb *done, void *ctx)
{
	struct intake_op *op = intake_op_new(intake, INTAKE_COMMIT, ctx);

	assert(version != NULL && done != NULL);
	op->version = msg_copy(&version->base);
	op->done.commit = done;
	op->asker = asker;
	if (request_id != NULL) {
		memcpy(op->request_id, request_id, sizeof op->request_id);
		op->has_request_id = true;
	}
	intake_op_start(op);
}

/* Writers that nobody feeds give their lock back; blobs that nobody sends are forgotten. */
static void on_sweep(uv_timer_t *timer)
{
	struct image_intake *intake = timer->data;
	uint64_t now_ms = clock_now_ms();

	timer_grid_align(timer, on_sweep);
	for (struct intake_blob *blob = LIST_FIRST(&intake->blobs), *next; blob != NULL;
		blob = next) {
		next = LIST_NEXT(blob, link);
		if (blob->working)
			continue;
		if (blob->writer != NULL && now_ms > blob->heard_ms + INTAKE_SILENCE_MS) {
			blob_writer_abort(blob->writer, true);
			blob->writer = NULL;
		}
		if (now_ms > blob->heard_ms + INTAKE_PIN_MS)
			intake_blob_forget(intake, blob);
	}
}

int image_intake_open(const struct image_intake_config *config, struct image_intake **ret_intake)
{
	struct image_intake *intake;

	assert(config != NULL && config->loop != NULL && config->blobs != NULL &&
		config->guard != NULL);
	assert(config->cluster.propose != NULL && ret_intake != NULL);
	intake = mem_calloc(1, sizeof *intake);
	intake->config = *config;
	blob_store_share(config->blobs);
	intake->references = 1;
	STAILQ_INIT(&intake->whole);
	uv_timer_init(config->loop, &intake->sweep);
	intake->sweep.data = intake;
	uv_timer_start(&intake->sweep, on_sweep, INTAKE_SWEEP_MS, INTAKE_SWEEP_MS);
	uv_unref((uv_handle_t *)&intake->sweep);
	*ret_intake = intake;
	return 0;
}

static void on_closed(uv_handle_t *handle)
{
	intake_unreference(handle->data);
}

void image_intake_close(struct image_intake *intake)
{
	assert(intake != NULL && !intake->closing);
	intake->closing = true;
	uv_close((uv_handle_t *)&intake->sweep, on_closed);
}
