/* A push whose files stand in a list: the list comes first, as a blob of its own, then the files
 * that it names are compared with the store part by part, so that no answer grows with the image.
 */
#include "node/files/images/intake/intake_impl.h"

#include "node/files/images/version_list.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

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

void intake_list_run(struct intake_op *op)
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

void intake_list_commit(struct intake_op *op)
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
