#include "ctl/image/media/image_hash.h"

#include "ctl/image/media/hash_cache.h"
#include "ctl/image/media/image_crew.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define HASH_READ_BYTES (256 * 1024)

struct hashing {
	struct image_crew crew;
	struct image_hash *files;
	struct hash_cache cache;
	bool is_live;
};

struct image_stamp image_stamp_of(const struct stat *st)
{
	return (struct image_stamp){.bytes = (uint64_t)st->st_size,
		.modified = st->st_mtim,
		.changed = st->st_ctim,
		.device = st->st_dev,
		.inode = st->st_ino};
}

static bool same_time(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec == b->tv_sec && a->tv_nsec == b->tv_nsec;
}

bool image_stamp_same(const struct image_stamp *a, const struct image_stamp *b)
{
	return a->bytes == b->bytes && a->device == b->device && a->inode == b->inode &&
	       same_time(&a->modified, &b->modified) && same_time(&a->changed, &b->changed);
}

/* *done grows with what was read. It stops behind the stamp's size, since the file may keep growing. */
static int hash_open(struct image_hash *file, int fd, atomic_uint_fast64_t *done)
{
	uint8_t *buffer = mem_alloc(HASH_READ_BYTES);
	struct sha256 *hash = sha256_new();
	struct stat after;
	uint64_t bytes = 0;
	ssize_t got = 0;

	while (bytes <= file->stamp.bytes && (got = read(fd, buffer, HASH_READ_BYTES)) > 0) {
		sha256_update(hash, buffer, (size_t)got);
		bytes += (uint64_t)got;
		atomic_fetch_add(done, (uint64_t)got);
	}
	const int error = got < 0 ? errno : 0;

	sha256_finish(hash, file->sha256);
	free(buffer);
	if (error != 0 || fstat(fd, &after) != 0)
		return error != 0 ? error : errno;
	const struct image_stamp stamp = image_stamp_of(&after);

	return bytes == file->stamp.bytes && image_stamp_same(&file->stamp, &stamp) ? 0 : EAGAIN;
}

static int hash_or_recall(struct image_hash *file, int fd, struct hashing *hashing)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return errno;
	file->stamp = image_stamp_of(&st);
	if (hash_cache_find(&hashing->cache, fd, file)) {
		file->is_cacheable = true;
		atomic_fetch_add(&hashing->crew.bytes, file->stamp.bytes);
		return 0;
	}
	file->is_cacheable = hashing->is_live && hash_cache_admits(fd, &file->stamp);
	return hash_open(file, fd, &hashing->crew.bytes);
}

static int hash_one(struct image_hash *file, struct hashing *hashing)
{
	int fd = hash_cache_open_source(file->source, 0);

	file->error = fd < 0 ? errno : hash_or_recall(file, fd, hashing);
	if (fd >= 0)
		close(fd);
	return file->error;
}

int image_hash_one(struct image_hash *file)
{
	return hash_one(file, &(struct hashing){.is_live = false});
}

static int work(void *ctx, unsigned worker, size_t item)
{
	struct hashing *hashing = ctx;
	const int error = hash_one(&hashing->files[item], hashing);

	(void)worker;
	return hashing->is_live && (error == EAGAIN || error == ENOENT) ? 0 : error;
}

int image_refuse_read(const struct ctl *ctl, const char *source, int error)
{
	return ctl_fail(ctl, CTL_USAGE, "cannot read %s: %s", source, strerror(error));
}

int image_hash_refuse(const struct ctl *ctl, const char *source, int error)
{
	if (error == EAGAIN) {
		return ctl_fail(ctl, CTL_CONFLICT,
			"%s changed while it was being read; push it again when it is no longer "
			"being written",
			source);
	}
	return image_refuse_read(ctl, source, error);
}

int image_hash_files(
	const struct ctl *ctl, const char *live_image, struct image_hash *files, size_t count)
{
	struct hashing hashing = {.files = files,
		.is_live = live_image != NULL,
		.crew = {.count = count, .workers = image_crew_size(1), .work = work}};
	struct progress progress;
	uint64_t total = 0;
	size_t failed;
	int error;

	assert(files != NULL);
	hashing.crew.ctx = &hashing;
	for (size_t i = 0; i < count; i++)
		total += files[i].expected;
	progress_start(&progress, ctl, "hash", total);
	if (hashing.is_live)
		hash_cache_open(live_image, &hashing.cache);
	error = image_crew_run(&hashing.crew, &progress, &failed);
	if (hashing.is_live)
		hash_cache_close(&hashing.cache, files, count);
	if (error != 0)
		return image_hash_refuse(ctl, files[failed].source, error);
	progress_end(&progress);
	return CTL_OK;
}
