/* What the intake does on workers: compare a file list with the store, write chunks, prove a
 * version. */
#include "node/files/images/intake/intake_impl.h"

#include "node/files/images/version_list.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/codec/manifest.h"
#include "store/blob/blob_writable.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* ---- what the blob store has of a push, and whether it has room for the rest */

static bool intake_is_here(const struct intake_op *op, const uint8_t sha256[32], uint64_t bytes)
{
	uint64_t actual;

	return blob_exists(op->intake->config.blobs, sha256, &actual) && actual == bytes;
}

/* An empty file has no bytes to send. */
static bool make_empty(const struct intake_op *op, const uint8_t sha256[32])
{
	struct blob_writer *writer;

	return blob_writer_open(op->intake->config.blobs, sha256, 0, false, &writer, NULL) == 0 &&
	       blob_writer_commit(writer) == 0;
}

/* Is it here now, or was it made, as an empty file has no bytes to send? */
static bool intake_have(const struct intake_op *op, const uint8_t sha256[32], uint64_t bytes)
{
	return intake_is_here(op, sha256, bytes) || (bytes == 0 && make_empty(op, sha256));
}

/* Before a byte travels: an image that would fill the disk is refused whole. What is here of
 * unfinished files is not counted, as it may be rubbish. */
static void intake_check_room(struct intake_op *op, uint64_t needed)
{
	uint64_t room;
	int err = blob_room(op->intake->config.blobs, &room);
	int fault = blob_writable_errno(op->intake->config.blobs);

	if (fault != 0 && needed > 0) {
		INTAKE_FAIL(op, -EIO,
			"this node cannot store images: %s. Repair its disk, or use another node: pxectl --node NAME image push",
			blob_writable_text(fault));
	} else if (err != 0) {
		INTAKE_FAIL(op, err, "disk error on the node: %s", strerror(-err));
	} else if (needed > room) {
		INTAKE_FAIL(op, -ENOSPC,
			"not enough disk space on the node: %" PRIu64
			" bytes are free for images (some space is reserved for the state), but "
			"the image needs %" PRIu64 "; remove images or enlarge the disk",
			room, needed);
	}
}

/* ---- a list that comes in parts
 * A push whose files stand in a list: the list comes first, as a blob of its own, then the files
 * that it names are compared with the store part by part, so that no answer grows with the image. */

#define LIST_PART_BYTES (1u << 20) /* some 10 000 files */

struct named {
	uint8_t sha256[32];
	uint64_t bytes;
};

static int compare_named(const void *a, const void *b)
{
	return memcmp(((const struct named *)a)->sha256, ((const struct named *)b)->sha256, 32);
}

/* What the text names, by hash; NULL: it is no sound list of this version. */
static struct named *read_named(const Pxe__ImageVersion *version, const char *text)
{
	struct named *named = mem_calloc(version->list_files, sizeof *named);
	struct manifest_list list = {text, version->list_bytes};
	struct manifest_order order = {.count = 0};
	struct manifest_file file;
	uint64_t left = version->bytes;
	size_t count = 0;

	while (count < version->list_files && manifest_list_next(&list, &file) == 1 &&
		manifest_order_next(&order, file.path, file.path_bytes) && file.bytes <= left) {
		memcpy(named[count].sha256, file.sha256, 32);
		named[count++].bytes = file.bytes;
		left -= file.bytes;
	}
	if (count < version->list_files || list.bytes > 0 || left > 0) {
		free(named);
		return NULL;
	}
	qsort(named, count, sizeof *named, compare_named);
	return named;
}

/* First held, then looked for: nothing can vanish in between. */
static void hold(const struct intake_op *op, const struct named *named)
{
	size_t count = op->version->list_files;
	uint8_t(*sha256)[32] = mem_calloc(count, sizeof *sha256);

	for (size_t i = 0; i < count; i++)
		memcpy(sha256[i], named[i].sha256, 32);
	image_guard_add_list(op->intake->config.guard, op->version->digest.data, sha256, count,
		clock_now_ms() + INTAKE_PIN_MS);
}

/* The whole list, judged, and held from now on. Heap; NULL: the op says why, or the list is what is
 * missing. */
static struct named *open_list(struct intake_op *op)
{
	struct named *named;
	char *text;
	int err = version_list_read_sound(op->intake->config.blobs, op->version, &text);

	if (err == -ENOENT)
		return NULL;
	if (err != 0) {
		INTAKE_FAIL(op, err, "cannot read the image's file list: push again");
		return NULL;
	}
	named = read_named(op->version, text);
	free(text);
	if (named == NULL)
		INTAKE_FAIL(op, -EINVAL,
			"the image's file list is not valid: check that pxectl and the node have "
			"the same version");
	else
		hold(op, named);
	return named;
}

/* Of each content once. */
static size_t count_lacking(
	const struct intake_op *op, const struct named *named, uint64_t *ret_bytes)
{
	size_t lacking = 0;

	*ret_bytes = 0;
	for (size_t i = 0; i < op->version->list_files; i++) {
		if ((i > 0 && compare_named(&named[i - 1], &named[i]) == 0) ||
			intake_have(op, named[i].sha256, named[i].bytes))
			continue;
		lacking++;
		*ret_bytes += named[i].bytes;
	}
	return lacking;
}

static void add_missing(struct intake_op *op, const uint8_t sha256[32], uint64_t bytes)
{
	memcpy(op->missing[op->missing_count], sha256, 32);
	op->missing_bytes[op->missing_count++] = bytes;
}

static void compare_part(struct intake_op *op, const char *text, size_t bytes)
{
	struct manifest_list list = {text, bytes};
	struct manifest_file file;
	int result;

	op->missing = mem_calloc(bytes / 64 + 1, sizeof *op->missing);
	op->missing_bytes = mem_calloc(bytes / 64 + 1, sizeof *op->missing_bytes);
	while ((result = manifest_list_next(&list, &file)) == 1)
		if (!intake_have(op, file.sha256, file.bytes))
			add_missing(op, file.sha256, file.bytes);
	op->list_next = op->list_at + bytes;
	if (op->list_next == op->version->list_bytes)
		op->list_next = 0;
	if (result != 0 || bytes == 0)
		INTAKE_FAIL(op, -EINVAL,
			"the requested offset is not at a line of the file list: push again");
}

static void ask_for_list(struct intake_op *op)
{
	op->missing = mem_calloc(1, sizeof *op->missing);
	op->missing_bytes = mem_calloc(1, sizeof *op->missing_bytes);
	add_missing(op, op->version->digest.data, op->version->list_bytes);
	intake_check_room(op, op->version->list_bytes);
}

static bool is_sound(struct intake_op *op)
{
	const Pxe__ImageVersion *version = op->version;

	if (version->digest.len == 32 && version->n_files == 0 && version->list_files > 0 &&
		version->list_files <= MANIFEST_MANY_MAX && version->list_bytes > 0 &&
		version->list_bytes <= (uint64_t)MANIFEST_MANY_MAX * MANIFEST_LINE_MAX &&
		!manifest_name_is_taken(version->image))
		return true;
	INTAKE_FAIL(op, -EINVAL,
		"the image is not valid: its name must not be reserved in URLs, and it "
		"may have at most %d files",
		MANIFEST_MANY_MAX);
	return false;
}

static void intake_list_run(struct intake_op *op)
{
	struct named *named;
	uint64_t needed;
	size_t bytes;
	char *text;
	int err;

	if (!is_sound(op))
		return;
	image_guard_pin(
		op->intake->config.guard, op->version->digest.data, clock_now_ms() + INTAKE_PIN_MS);
	if (op->list_at == 0) {
		named = open_list(op);
		if (named == NULL && op->error == 0)
			ask_for_list(op);
		if (named == NULL)
			return;
		count_lacking(op, named, &needed);
		free(named);
		intake_check_room(op, needed);
		if (op->error != 0)
			return;
	}
	err = version_list_read_part(
		op->intake->config.blobs, op->version, op->list_at, LIST_PART_BYTES, &text, &bytes);
	if (err != 0) {
		INTAKE_FAIL(op, err, "the image's file list is not on this node: push again");
		return;
	}
	compare_part(op, text, bytes);
	free(text);
}

/* The whole list is sound, and all that it names is here. */
static void intake_list_commit(struct intake_op *op)
{
	struct named *named = is_sound(op) ? open_list(op) : NULL;
	size_t lacking = op->version->list_files;
	uint64_t bytes;

	if (op->error != 0)
		return;
	if (named != NULL)
		lacking = count_lacking(op, named, &bytes);
	free(named);
	if (lacking > 0) {
		INTAKE_FAIL(op, -ENOENT, "%zu of %u files are missing on this node: push again",
			lacking, op->version->list_files);
	}
}

/* ---- files */

/* The version's name must be the hash of its list. A missing name is accepted by begin. */
static bool check_digest(struct intake_op *op, bool needed)
{
	uint8_t digest[32];
	size_t bytes;
	char *text;

	if (op->version->digest.len == 0 && !needed)
		return true;
	if (manifest_text(op->version, &text, &bytes) != 0) {
		INTAKE_FAIL(op, -EINVAL, "the file list is not valid");
		return false;
	}
	sha256_of(text, bytes, digest);
	free(text);
	if (op->version->digest.len != 32 || memcmp(digest, op->version->digest.data, 32) != 0) {
		INTAKE_FAIL(op, -EINVAL,
			"the digest does not match the file list: check that pxectl and the node "
			"have the same version");
		return false;
	}
	return true;
}

static int compare_files(const void *a, const void *b)
{
	return memcmp((*(Pxe__ImageFile *const *)a)->sha256.data,
		(*(Pxe__ImageFile *const *)b)->sha256.data, 32);
}

static void run_begin(struct intake_op *op)
{
	uint64_t needed = 0;
	Pxe__ImageVersion *version = op->version;
	uint64_t until_ms = clock_now_ms() + INTAKE_PIN_MS;
	int err = manifest_check(version, op->message, sizeof op->message);

	if (err != 0 || !check_digest(op, false)) {
		op->error = -EINVAL;
		return;
	}
	op->missing = mem_alloc(version->n_files * 32);
	op->missing_bytes = mem_alloc(version->n_files * sizeof *op->missing_bytes);
	qsort(version->files, version->n_files, sizeof(Pxe__ImageFile *), compare_files);
	for (size_t i = 0; i < version->n_files; i++) {
		const Pxe__ImageFile *file = version->files[i];
		if (i > 0 && memcmp(version->files[i - 1]->sha256.data, file->sha256.data, 32) == 0)
			continue;
		/* First held, then looked for: it cannot vanish in between. */
		image_guard_pin(op->intake->config.guard, file->sha256.data, until_ms);
		if (intake_have(op, file->sha256.data, file->bytes))
			continue;
		add_missing(op, file->sha256.data, file->bytes);
		needed += file->bytes;
	}
	intake_check_room(op, needed);
}

static void run_commit(struct intake_op *op)
{
	Pxe__ImageVersion *version = op->version;
	uint64_t until_ms = clock_now_ms() + INTAKE_PIN_MS;
	size_t lacking = 0;

	if (version->list_files != 0) {
		intake_list_commit(op);
		return;
	}
	if (manifest_check(version, op->message, sizeof op->message) != 0) {
		op->error = -EINVAL;
		return;
	}
	if (!check_digest(op, true))
		return;
	for (size_t i = 0; i < version->n_files; i++) {
		image_guard_pin(op->intake->config.guard, version->files[i]->sha256.data, until_ms);
		lacking += !intake_is_here(
			op, version->files[i]->sha256.data, version->files[i]->bytes);
	}
	if (lacking > 0) {
		INTAKE_FAIL(op, -ENOENT, "%zu of %zu files are missing on this node: push again",
			lacking, version->n_files);
	}
}

static void fail_disk(struct intake_op *op, int err)
{
	if (err == -ENOSPC)
		INTAKE_FAIL(op, err, "the node's disk is full: remove images or free disk space");
	else if (err == -EBUSY)
		INTAKE_FAIL(op, err, "another transfer is writing this file: try again");
	else if (err == -EBADMSG)
		INTAKE_FAIL(op, err, "the data does not match its SHA-256 digest: push again");
	else
		INTAKE_FAIL(op, -EIO, "disk error on the node: %s", strerror(-err));
}

/* Nobody declared it: then it is here, or the pusher must begin. */
static void run_undeclared(struct intake_op *op)
{
	if (op->error != 0)
		return;
	if (!blob_exists(op->intake->config.blobs, op->sha256, &op->received))
		INTAKE_FAIL(op, -ENOENT, "this file was not declared on this node: push again");
}

/* Append what of the chunk is new. A chunk from beyond what is here is not taken: `received` says
 * where to go on. */
static int append_new(struct intake_blob *blob, const struct intake_op *op)
{
	uint64_t skip = blob->have - op->offset;
	int err;

	if (op->offset > blob->have || skip >= op->data_bytes)
		return 0;
	err = blob_writer_append(blob->writer, op->data + skip, op->data_bytes - (size_t)skip);
	if (err == 0)
		blob->have += op->data_bytes - skip;
	return err;
}

static void run_data(struct intake_op *op)
{
	struct intake_blob *blob = op->blob;
	int err = 0;

	image_guard_pin(op->intake->config.guard, op->sha256, clock_now_ms() + INTAKE_PIN_MS);
	if (blob->complete ||
		(blob->writer == NULL && intake_is_here(op, blob->sha256, blob->bytes))) {
		blob->complete = true;
		op->received = blob->bytes;
		return;
	}
	if (op->offset > blob->bytes || op->data_bytes > blob->bytes - op->offset ||
		(op->last && op->offset + op->data_bytes != blob->bytes)) {
		INTAKE_FAIL(op, -EINVAL,
			"the file was declared with %" PRIu64 " bytes, not %" PRIu64, blob->bytes,
			op->offset + op->data_bytes);
		op->received = blob->have;
		return;
	}
	if (blob->writer == NULL) {
		err = blob_writer_open(op->intake->config.blobs, blob->sha256, blob->bytes, true,
			&blob->writer, &blob->have);
	}
	if (err == 0)
		err = append_new(blob, op);
	if (err == 0 && blob->have == blob->bytes) {
		err = blob_writer_commit(blob->writer);
		blob->writer = NULL;
		blob->complete = err == 0;
		blob->have = err == 0 ? blob->bytes : 0;
	} else if (err != 0 && blob->writer != NULL) {
		blob_writer_abort(blob->writer, true);
		blob->writer = NULL;
	}
	if (err != 0)
		fail_disk(op, err);
	op->received = blob->have;
}

static void run_chain(struct intake_op *first)
{
	for (struct intake_op *op = first; op != NULL; op = STAILQ_NEXT(op, link))
		run_data(op);
}

/* Not declared any more, but here: a repeated request. */
static void files_settle(struct intake_op *op, struct blob_small *file)
{
	if (file->error == -ENOENT && intake_is_here(op, file->sha256, file->bytes))
		file->error = 0;
	if (file->error == 0 || op->error != 0)
		return;
	if (file->error == -ENOENT)
		INTAKE_FAIL(op, -ENOENT, "a file was not declared on this node: push again");
	else if (file->error == -EINVAL)
		INTAKE_FAIL(op, -EINVAL, "a file was declared with a different size");
	else
		fail_disk(op, file->error);
}

/* All that wait for it together. */
static void run_files(struct intake_op *first)
{
	struct blob_small wanted[INTAKE_FILES_MAX], *from[INTAKE_FILES_MAX];
	size_t count = 0;

	for (struct intake_op *op = first; op != NULL; op = STAILQ_NEXT(op, link)) {
		for (size_t i = 0; i < op->file_count; i++) {
			if (op->file_blobs[i] == NULL)
				continue;
			image_guard_pin(op->intake->config.guard, op->files[i].sha256,
				clock_now_ms() + INTAKE_PIN_MS);
			from[count] = &op->files[i];
			wanted[count++] = op->files[i];
		}
	}
	blob_write_many(first->intake->config.blobs, wanted, count);
	for (size_t i = 0; i < count; i++)
		from[i]->error = wanted[i].error;
	for (struct intake_op *op = first; op != NULL; op = STAILQ_NEXT(op, link)) {
		for (size_t i = 0; i < op->file_count; i++)
			files_settle(op, &op->files[i]);
		op->received = op->kind == INTAKE_DATA && op->error == 0 ? op->data_bytes : 0;
	}
}

void intake_work_run(uv_work_t *request)
{
	struct intake_op *op = request->data;

	switch (op->kind) {
	case INTAKE_BEGIN: run_begin(op); break;
	case INTAKE_LIST: intake_list_run(op); break;
	case INTAKE_DATA:
		if (op->files != NULL)
			run_files(op);
		else if (op->blob == NULL)
			run_undeclared(op);
		else
			run_chain(op);
		break;
	case INTAKE_FILES: run_files(op); break;
	case INTAKE_COMMIT: run_commit(op); break;
	}
}
