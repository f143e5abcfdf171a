#include "ctl/backup/backup_images.h"

#include "ctl/cli/progress.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/base/strbuf.h"
#include "proto/codec/manifest_list.h"
#include "proto/diag/codes/cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define IMAGES_CHUNK_BYTES (256u << 10)

/* ---- one file */

static int pour(struct seal_reader *reader, uint8_t *chunk, struct sha256 *hash,
	int (*put)(void *ctx, const void *data, size_t bytes), void *ctx, uint64_t *ret_bytes)
{
	ssize_t got;
	int result = 0;

	*ret_bytes = 0;
	while (result == 0 && (got = seal_read(reader, chunk, IMAGES_CHUNK_BYTES)) != 0) {
		if (got < 0)
			return got == -EBADMSG ? 0 : (int)got; /* the hash will be wrong */
		*ret_bytes += (uint64_t)got;
		sha256_update(hash, chunk, (size_t)got);
		result = put == NULL ? 0 : put(ctx, chunk, (size_t)got);
	}
	return result;
}

/* The caller closes *ret_reader, also on failure. */
static int open_reader(int fd, const struct seal_key *key, struct seal_reader **ret_reader)
{
	struct seal_salt salt;
	bool is_sealed = false;
	int result = key == NULL ? seal_reader_open_plain(fd, ret_reader)
				 : seal_reader_open(fd, ret_reader, &salt, &is_sealed);

	if (result != 0 || key == NULL)
		return result;
	return is_sealed ? seal_reader_unlock(*ret_reader, key) : -EBADMSG;
}

int backup_blob_read(const char *folder, const struct seal_key *key, const struct backup_blob *blob,
	int (*put)(void *ctx, const void *data, size_t bytes), void *ctx, bool *ret_right)
{
	uint8_t *chunk = mem_alloc(IMAGES_CHUNK_BYTES), sha256[32];
	struct seal_reader *reader = NULL;
	char path[PATH_MAX];
	uint64_t bytes = 0;
	int fd = open(backup_folder_file(folder, key, blob->sha256, path), O_RDONLY | O_CLOEXEC);
	int result = fd < 0 ? -errno : open_reader(fd, key, &reader);

	*ret_right = false;
	if (result == 0) {
		(void)posix_fadvise(
			fd, 0, 0, POSIX_FADV_DONTNEED); /* the cache would hide damage */
		struct sha256 *hash = sha256_new();
		result = pour(reader, chunk, hash, put, ctx, &bytes);
		sha256_finish(hash, sha256);
		*ret_right = result == 0 && bytes == blob->bytes &&
			     memcmp(sha256, blob->sha256, sizeof sha256) == 0;
	}
	if (fd >= 0)
		close(fd);
	seal_reader_close(reader);
	free(chunk);
	return result;
}

/* ---- what a state needs */

static void add(struct backup_needs *needs, const uint8_t sha256[32], uint64_t bytes,
	const Pxe__ImageVersion *version)
{
	struct backup_need *need = ARRAY_APPEND(needs->at, needs->count);

	memcpy(need->blob.sha256, sha256, 32);
	need->blob.bytes = bytes;
	need->version = version;
}

static int compare(const void *a, const void *b)
{
	return memcmp(((const struct backup_need *)a)->blob.sha256,
		((const struct backup_need *)b)->blob.sha256, 32);
}

static void put_in_order(struct backup_needs *needs)
{
	size_t used = 0;

	ARRAY_SORT(needs->at, needs->count, compare);
	needs->bytes = 0;
	for (size_t i = 0; i < needs->count; i++) {
		if (used > 0 && compare(&needs->at[used - 1], &needs->at[i]) == 0)
			continue;
		needs->at[used++] = needs->at[i];
		needs->bytes += needs->at[i].blob.bytes;
	}
	needs->count = used;
}

bool backup_is_held(const Pxe__ImageVersion *version)
{
	return version->n_holders > 0 && version->digest.len == 32;
}

static void add_version(struct backup_needs *needs, const Pxe__ImageVersion *version)
{
	if (version->list_files != 0)
		add(needs, version->digest.data, version->list_bytes, version);
	for (size_t i = 0; i < version->n_files; i++)
		if (version->files[i]->sha256.len == 32)
			add(needs, version->files[i]->sha256.data, version->files[i]->bytes,
				version);
}

void backup_needs_begin(const struct backup_content *content, struct backup_needs *ret_needs)
{
	*ret_needs = (struct backup_needs){.count = 0};
	for (size_t i = 0; i < content->version_count; i++)
		if (backup_is_held(content->version[i]))
			add_version(ret_needs, content->version[i]);
	put_in_order(ret_needs);
}

static int keep_text(void *ctx, const void *data, size_t bytes)
{
	struct strbuf *text = ctx;

	strbuf_add_bytes(text, data, bytes);
	return text->overflowed ? -EFBIG : 0;
}

/* False: it is damaged. */
static bool add_list(
	const struct strbuf *text, const Pxe__ImageVersion *version, struct backup_needs *needs)
{
	struct manifest_list list = {.at = text->text, .bytes = text->bytes};
	struct manifest_file file;
	int more;

	while ((more = manifest_list_next(&list, &file)) > 0)
		add(needs, file.sha256, file.bytes, version);
	return more == 0;
}

/* One that is not there is missed by whoever looks for it. */
static bool read_list(const char *folder, const struct seal_key *key,
	const Pxe__ImageVersion *version, struct backup_needs *needs)
{
	struct backup_blob blob = {.bytes = version->list_bytes};
	struct strbuf text;
	bool is_right;

	memcpy(blob.sha256, version->digest.data, 32);
	if (blob.bytes > (uint64_t)MANIFEST_MANY_MAX * MANIFEST_LINE_MAX ||
		!backup_folder_has(folder, key, &blob))
		return true;
	text = strbuf_over(mem_alloc(blob.bytes + 1), blob.bytes + 1);
	(void)backup_blob_read(folder, key, &blob, keep_text, &text, &is_right);
	is_right = is_right && add_list(&text, version, needs);
	free(text.text);
	return is_right;
}

void backup_needs_lists(const char *folder, const struct seal_key *key,
	const struct backup_content *content, bool heal, struct backup_needs *needs)
{
	char path[PATH_MAX];

	needs->lists = needs->lists_damaged = 0;
	for (size_t i = 0; i < content->version_count; i++) {
		const Pxe__ImageVersion *version = content->version[i];
		if (version->list_files == 0 || !backup_is_held(version))
			continue;
		needs->lists++;
		if (read_list(folder, key, version, needs))
			continue;
		needs->lists_damaged++;
		if (heal)
			(void)unlink(backup_folder_file(folder, key, version->digest.data, path));
	}
	if (needs->lists > 0)
		put_in_order(needs);
}

static bool has_version(
	const char *folder, const struct seal_key *key, const Pxe__ImageVersion *version)
{
	struct backup_needs needs = {.count = 0};

	add_version(&needs, version);
	bool has_all = needs.count > 0;

	for (size_t i = 0; has_all && i < needs.count; i++)
		has_all = backup_folder_has(folder, key, &needs.at[i].blob);
	backup_needs_fini(&needs);
	return has_all;
}

const char *backup_lost_image(
	const char *folder, const struct seal_key *key, const struct backup_content *content)
{
	for (size_t i = 0; i < content->version_count; i++) {
		const Pxe__ImageVersion *version = content->version[i];

		if (version->n_holders == 0 && version->digest.len == 32 &&
			has_version(folder, key, version))
			return version->image;
	}
	return NULL;
}

void backup_needs_fini(struct backup_needs *needs)
{
	free(needs->at);
	*needs = (struct backup_needs){.count = 0};
}

/* ---- reading stored files back */

#define NAMED_MAX 5 /* damaged files that are reported one by one */

/* Needs are sorted by hash, and the record holds the first bytes of one. A whole hash would reveal a
 * file of an encrypted backup. */
#define RECORD_NAME  ".verify-next"
#define RECORD_BYTES 4

static char *record_path(const struct backup_folder *folder, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/" RECORD_NAME, folder->path);
	return path;
}

static size_t read_start(const struct backup_folder *folder, const struct backup_needs *needs)
{
	char path[PATH_MAX], *record = NULL;
	size_t bytes, start = 0;

	if (file_read(record_path(folder, path), RECORD_BYTES, &record, &bytes) != 0)
		return 0;
	while (start < needs->count && memcmp(needs->at[start].blob.sha256, record, bytes) < 0)
		start++;
	free(record);
	return start;
}

/* Without the record, every run would verify the same files. */
static int write_start(const struct backup_folder *folder, const struct backup_need *next)
{
	char path[PATH_MAX], error[PATH_MAX + 128];

	if (file_replace(record_path(folder, path), 0600, next->blob.sha256, RECORD_BYTES, error,
		    sizeof error) != 0)
		return ctl_fail(folder->ctl, CTL_REFUSED, "%s", error);
	return CTL_OK;
}

/* Returns true for an error that says nothing about the file's content. */
static bool is_local_error(int error)
{
	return error == -EACCES || error == -EPERM || error == -EMFILE || error == -ENFILE ||
	       error == -ENOMEM;
}

static int verify_one(const struct backup_folder *folder, const struct backup_need *need,
	struct backup_verified *verified)
{
	char path[PATH_MAX];
	bool is_right;
	const int error =
		backup_blob_read(folder->path, folder->key, &need->blob, NULL, NULL, &is_right);

	backup_folder_file(folder->path, folder->key, need->blob.sha256, path);
	verified->files += error != -ENOENT;
	if (is_right || error == -ENOENT) /* backup_fetch() has reported a missing file */
		return CTL_OK;
	if (is_local_error(error))
		return ctl_fail_read(folder->ctl, path, -error);
	if (unlink(path) != 0)
		return ctl_fail(folder->ctl, CTL_REFUSED,
			"%s, of image %s, is corrupt and cannot be removed: %s. Repair its disk, or "
			"use another directory",
			path, need->version->image, strerror(errno));
	if (verified->damaged++ < NAMED_MAX)
		ctl_warn(folder->ctl, NULL, CODE(backup_corrupt),
			"%s, of image %s, was corrupt and is fetched again. Check the disk that holds "
			"the backups",
			path, need->version->image);
	return CTL_OK;
}

int backup_verify(const struct backup_folder *folder, const struct backup_content *content,
	uint64_t limit_ms, struct backup_verified *ret_verified)
{
	const uint64_t begun_ms = clock_now_ms();
	struct backup_needs needs;
	struct progress progress;
	char path[PATH_MAX];
	size_t done = 0;
	int result = CTL_OK;

	*ret_verified = (struct backup_verified){.files = 0};
	backup_needs_begin(content, &needs);
	backup_needs_lists(folder->path, folder->key, content, false, &needs);
	const size_t start = read_start(folder, &needs);

	progress_start(&progress, folder->ctl, "verify", needs.bytes);
	while (result == CTL_OK && done < needs.count &&
		(done == 0 || clock_now_ms() - begun_ms < limit_ms)) {
		const struct backup_need *need = &needs.at[(start + done++) % needs.count];

		result = verify_one(folder, need, ret_verified);
		progress_add(&progress, need->blob.bytes);
	}
	if (needs.bytes > 0)
		progress_end(&progress);
	ret_verified->left = needs.count - done;
	ret_verified->is_midway = start + done < needs.count;
	if (result == CTL_OK && ret_verified->left > 0)
		result = write_start(folder, &needs.at[(start + done) % needs.count]);
	else if (result == CTL_OK)
		(void)unlink(record_path(folder, path)); /* the next run begins a new round */
	backup_needs_fini(&needs);
	return result;
}
