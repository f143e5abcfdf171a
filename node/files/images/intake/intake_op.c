/* The life of an op on the loop. Everything that touches the disk is an op that goes to a worker and
 * comes back through after_op(), where its callback is called. The chunks of one blob wait in that
 * blob's queue and go to one worker at a time, so its writer is never shared. */
#include "node/files/images/intake/intake_impl.h"

#include "proto/base/clock.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/codec/manifest.h"
#include "proto/msg/msg_oneof.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the blobs that are being pushed; there may be hundreds of thousands */

static uint32_t hash_of(const uint8_t sha256[32])
{
	return hash_fnv32(HASH_FNV32_START, sha256, 8);
}

struct intake_blob *intake_blob_of(const struct image_intake *intake, const uint8_t sha256[32])
{
	struct intake_blob *blob;
	size_t cursor = 0;

	while ((blob = hash_table_next(&intake->by_hash, hash_of(sha256), &cursor)) != NULL)
		if (memcmp(blob->sha256, sha256, 32) == 0)
			return blob;
	return NULL;
}

void intake_blob_forget(struct image_intake *intake, struct intake_blob *blob)
{
	hash_table_remove(&intake->by_hash, hash_of(blob->sha256), blob);
	LIST_REMOVE(blob, link);
	free(blob);
}

void intake_unreference(struct image_intake *intake)
{
	struct intake_blob *blob;

	assert(intake->references > 0);
	if (--intake->references > 0)
		return;
	while ((blob = LIST_FIRST(&intake->blobs)) != NULL) {
		blob_writer_abort(blob->writer, true);
		intake_blob_forget(intake, blob);
	}
	hash_table_fini(&intake->by_hash);
	blob_store_close(intake->config.blobs);
	free(intake);
}

static void declare(struct image_intake *intake, const uint8_t sha256[32], uint64_t bytes)
{
	struct intake_blob *blob = intake_blob_of(intake, sha256);

	if (blob == NULL) {
		blob = mem_calloc(1, sizeof *blob);
		memcpy(blob->sha256, sha256, 32);
		STAILQ_INIT(&blob->queue);
		LIST_INSERT_HEAD(&intake->blobs, blob, link);
		hash_table_put(&intake->by_hash, hash_of(sha256), blob);
	}
	if (!blob->working && blob->writer == NULL)
		blob->bytes = bytes;
	blob->heard_ms = clock_now_ms();
}

/* ---- ops */

struct intake_op *intake_op_new(struct image_intake *intake, enum intake_kind kind, void *ctx)
{
	struct intake_op *op = mem_calloc(1, sizeof *op);

	assert(!intake->closing);
	intake->references++;
	op->intake = intake;
	op->kind = kind;
	op->ctx = ctx;
	op->work.data = op;
	return op;
}

static void after_op(uv_work_t *request, int status);

void intake_op_start(struct intake_op *op)
{
	if (op->blob != NULL)
		op->blob->working = true;
	if (uv_queue_work(op->intake->config.loop, &op->work, intake_work_run, after_op) != 0)
		abort(); /* only for arguments that make no sense */
}

static void op_call_back(struct intake_op *op)
{
	switch (op->kind) {
	case INTAKE_BEGIN:
		op->done.begin(op->ctx, op->error, op->message, (const uint8_t(*)[32])op->missing,
			op->error == 0 ? op->missing_count : 0);
		break;
	case INTAKE_LIST:
		op->done.list(op->ctx, op->error, op->message, (const uint8_t(*)[32])op->missing,
			op->error == 0 ? op->missing_count : 0, op->list_next);
		break;
	case INTAKE_DATA: op->done.data(op->ctx, op->error, op->message, op->received); break;
	case INTAKE_FILES: op->done.files(op->ctx, op->error, op->message); break;
	case INTAKE_COMMIT: op->done.commit(op->ctx, op->error, op->message, op->revision); break;
	}
}

static void op_finish(struct intake_op *op)
{
	struct image_intake *intake = op->intake;

	op_call_back(op);
	pxe__image_version__free_unpacked(op->version, NULL);
	free(op->missing);
	free(op->missing_bytes);
	free(op->data);
	free(op->files);
	free(op->file_blobs);
	free(op);
	intake_unreference(intake);
}

static void cancel_if_closing(struct intake_op *op)
{
	if (op->intake->closing && op->error == 0)
		INTAKE_FAIL(op, -ECANCELED,
			"the node is stopping: push again later, or to another node");
}

/* ---- what follows an op */

static void after_begin(struct intake_op *op)
{
	for (size_t i = 0; op->error == 0 && i < op->missing_count; i++)
		declare(op->intake, op->missing[i], op->missing_bytes[i]);
	op_finish(op);
}

static struct intake_op *blob_take(struct intake_blob *blob)
{
	struct intake_op *op = STAILQ_FIRST(&blob->queue);

	if (op != NULL) {
		STAILQ_REMOVE_HEAD(&blob->queue, link);
		blob->queued--;
	}
	return op;
}

/* Chains further queued chunks to `first`, so that the worker does not wait for the loop after each. */
static void chain_chunks(struct intake_blob *blob, struct intake_op *first)
{
	struct intake_op *last = first;

	for (unsigned count = 1; count < INTAKE_CHAIN_MAX && blob->queued > 0; count++) {
		STAILQ_NEXT(last, link) = blob_take(blob);
		last = STAILQ_NEXT(last, link);
	}
	STAILQ_NEXT(last, link) = NULL;
}

/* The blob's next ops, or, once it is complete, its end. */
static void blob_next(struct image_intake *intake, struct intake_blob *blob)
{
	struct intake_op *op = blob_take(blob);

	blob->working = false;
	blob->heard_ms = clock_now_ms();
	while (op != NULL && intake->closing) {
		cancel_if_closing(op);
		op_finish(op);
		op = blob_take(blob);
	}
	if (op != NULL) {
		chain_chunks(blob, op);
		intake_op_start(op);
	} else if (blob->complete) {
		intake_blob_forget(intake, blob);
	}
}

static void after_data(struct intake_op *first)
{
	struct image_intake *intake = first->intake;
	struct intake_blob *blob = first->blob;
	struct intake_op *next;

	intake->references++; /* the callbacks may be the last that hold it */
	for (struct intake_op *op = first; op != NULL; op = next) {
		next = STAILQ_NEXT(op, link);
		cancel_if_closing(op);
		op_finish(op);
	}
	if (blob != NULL)
		blob_next(intake, blob);
	intake_unreference(intake);
}

/* ---- batches
 *
 * Files that arrive whole go to a worker together with those that arrived while others were written.
 * They share the disk's syncs, which cost more than small files themselves. */

#define INTAKE_BATCHES 3 /* while one waits for the disk, the next is written */
/* A third of the requests that pxectl has under way. A batch that took them all would leave nothing
 * to write during its syncs. */
#define INTAKE_BATCH_REQUESTS 10

static void finish_files(struct intake_op *op)
{
	struct image_intake *intake = op->intake;
	struct intake_blob **blobs = op->file_blobs;
	size_t count = op->file_count;

	op->file_blobs = NULL;
	for (size_t i = 0; i < count; i++)
		if (blobs[i] != NULL)
			blobs[i]->complete = op->files[i].error == 0;
	intake->references++; /* the callback may be the last that holds it */
	op_finish(op);
	for (size_t i = 0; i < count; i++)
		if (blobs[i] != NULL)
			blob_next(intake, blobs[i]);
	free(blobs);
	intake_unreference(intake);
}

static void start_batches(struct image_intake *intake)
{
	while (intake->batches < INTAKE_BATCHES && !STAILQ_EMPTY(&intake->whole)) {
		struct intake_op *first = STAILQ_FIRST(&intake->whole), *last, *next = first;
		size_t files = 0, requests = 0;
		do {
			last = next;
			files += last->file_count;
			next = STAILQ_NEXT(last, link);
		} while (next != NULL && ++requests < INTAKE_BATCH_REQUESTS &&
			 files + next->file_count <= INTAKE_FILES_MAX);
		if (next == NULL && intake->batches > 0)
			return; /* it may fill up until the others have ended */
		while (STAILQ_FIRST(&intake->whole) != next)
			STAILQ_REMOVE_HEAD(&intake->whole, link);
		STAILQ_NEXT(last, link) = NULL; /* the ops of the batch stay chained */
		intake->batches++;
		intake_op_start(first);
	}
}

void intake_add_to_batch(struct intake_op *op)
{
	STAILQ_INSERT_TAIL(&op->intake->whole, op, link);
	start_batches(op->intake);
}

static void after_batch(struct intake_op *first)
{
	struct image_intake *intake = first->intake;
	struct intake_op *next;

	intake->references++; /* the callbacks may be the last that hold it */
	intake->batches--;
	for (struct intake_op *op = first; op != NULL; op = next) {
		next = STAILQ_NEXT(op, link);
		cancel_if_closing(op);
		finish_files(op);
	}
	start_batches(intake);
	intake_unreference(intake);
}

/* ---- commit: ImageStage, then ImageHeld of this node */

static bool is_repeated_push(const struct intake_op *op)
{
	return op->version->order != NULL && op->version->order->is_repeat;
}

static void tell_staged(const struct intake_op *op)
{
	const struct image_cluster *cluster = &op->intake->config.cluster;
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_IMAGE_STAGED};
	char digits[65];

	if (cluster->on_event == NULL || is_repeated_push(op))
		return;
	event.bytes = op->version->list_files != 0 ? op->version->bytes : 0;
	for (size_t i = 0; i < op->version->n_files; i++)
		event.bytes += op->version->files[i]->bytes;
	text_hex_format(op->version->digest.data, 32, digits, sizeof digits);
	snprintf(event.text, sizeof event.text, "%.63s@%.12s, %zu files", op->version->image,
		digits, manifest_file_count(op->version));
	cluster->on_event(cluster->ctx, &event);
}

/* Held or not: the push is staged, and the puller tells again what is not told. */
static void held_done(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct intake_op *op = ctx;

	if (outcome == REPLICA_APPLIED && result->revision > op->revision)
		op->revision = result->revision;
	op_finish(op);
}

static void propose_held(struct intake_op *op)
{
	const struct image_cluster *cluster = &op->intake->config.cluster;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	Pxe__Command command = msg_command(&held.base);

	held.image = op->version->image;
	held.digest = op->version->digest;
	held.member = cluster->self;
	if (cluster->propose(cluster->ctx, &command, 0, held_done, op) != REPLICA_APPLIED)
		op_finish(op);
}

static void stage_done(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct intake_op *op = ctx;

	if (outcome == REPLICA_NO_QUORUM || outcome == REPLICA_BUSY) {
		INTAKE_FAIL(op, -EAGAIN,
			"no quorum: the image is not staged; push again when the cluster has a "
			"quorum");
	} else if (outcome == REPLICA_NO_SPACE) {
		INTAKE_FAIL(op, -ENOSPC,
			"no space: the disks of a majority are nearly full, so the image is not "
			"staged; free space there, then push again");
	} else if (outcome == REPLICA_UNKNOWN) {
		INTAKE_FAIL(op, -ETIMEDOUT,
			"the cluster did not respond in time: it is safe to push again");
	} else if (result->verdict != PXE__VERDICT__VERDICT_OK &&
		   result->verdict != PXE__VERDICT__VERDICT_DUPLICATE) {
		INTAKE_FAIL(op, result->verdict == PXE__VERDICT__VERDICT_CONFLICT ? -EBUSY : -EPERM,
			"%s", result->detail);
	}
	if (op->error != 0) {
		op_finish(op);
		return;
	}
	op->revision = result->revision;
	tell_staged(op);
	propose_held(op);
}

static void after_commit(struct intake_op *op)
{
	const struct image_cluster *cluster = &op->intake->config.cluster;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__Command command = msg_command(&stage.base);
	enum replica_outcome outcome;

	if (op->error != 0) {
		op_finish(op);
		return;
	}
	Pxe__ImageVersion version = *op->version;

	if (is_repeated_push(op))
		version.n_files = 0;
	stage.version = &version;
	command.asker = op->asker;
	if (op->has_request_id) {
		command.request_id.data = op->request_id;
		command.request_id.len = sizeof op->request_id;
	}
	outcome = cluster->propose(cluster->ctx, &command, 0, stage_done, op);
	if (outcome != REPLICA_APPLIED)
		stage_done(op, outcome, NULL);
}

static void after_op(uv_work_t *request, int status)
{
	struct intake_op *op = request->data;

	(void)status; /* nothing is ever cancelled */
	if (op->files != NULL) {
		after_batch(op);
		return;
	}
	cancel_if_closing(op);
	switch (op->kind) {
	case INTAKE_BEGIN:
	case INTAKE_LIST: after_begin(op); break;
	case INTAKE_DATA: after_data(op); break;
	case INTAKE_FILES: op_finish(op); break; /* it was refused */
	case INTAKE_COMMIT: after_commit(op); break;
	}
}
