#include "ctl/image/media/image_hash.h"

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
};

struct image_stamp image_stamp_of(const struct stat *st)
{
	return (struct image_stamp){.bytes = (uint64_t)st->st_size,
		.modified = st->st_mtim,
		.changed = st->st_ctim,
		.inode = st->st_ino};
}

static bool same_time(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec == b->tv_sec && a->tv_nsec == b->tv_nsec;
}

bool image_stamp_same(const struct image_stamp *a, const struct image_stamp *b)
{
	return a->bytes == b->bytes && a->inode == b->inode &&
	       same_time(&a->modified, &b->modified) && same_time(&a->changed, &b->changed);
}

/* *done grows with what was read. */
static int hash_open(
	struct image_hash *file, int fd, struct sha256 *hash, atomic_uint_fast64_t *done)
{
	uint8_t *buffer = mem_alloc(HASH_READ_BYTES);
	struct stat before, after;
	struct image_stamp stamp;
	uint64_t bytes = 0;
	ssize_t got = 0;
	int error = fstat(fd, &before) == 0 ? 0 : errno;

	while (error == 0 && (got = read(fd, buffer, HASH_READ_BYTES)) > 0) {
		sha256_update(hash, buffer, (size_t)got);
		bytes += (uint64_t)got;
		atomic_fetch_add(done, (uint64_t)got);
	}
	error = error == 0 && (got < 0 || fstat(fd, &after) != 0) ? errno : error;
	free(buffer);
	if (error != 0)
		return error;
	file->stamp = image_stamp_of(&before);
	stamp = image_stamp_of(&after);
	return bytes == file->stamp.bytes && image_stamp_same(&file->stamp, &stamp) ? 0 : EAGAIN;
}

static int hash_one(struct image_hash *file, atomic_uint_fast64_t *done)
{
	int fd = open(file->source, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno;
	struct sha256 *hash = sha256_new();
	int error = hash_open(file, fd, hash, done);
	sha256_finish(hash, file->sha256);
	close(fd);
	return error;
}

int image_hash_one(struct image_hash *file)
{
	atomic_uint_fast64_t unused = 0;

	return hash_one(file, &unused);
}

static int work(void *ctx, unsigned worker, size_t item)
{
	struct hashing *hashing = ctx;

	(void)worker;
	return hash_one(&hashing->files[item], &hashing->crew.bytes);
}

int image_refuse_read(const struct ctl *ctl, const char *source, int error)
{
	return ctl_fail(ctl, CTL_USAGE, "cannot read %s: %s", source, strerror(error));
}

static int refuse(const struct ctl *ctl, const char *source, int error)
{
	if (error == EAGAIN) {
		return ctl_fail(ctl, CTL_CONFLICT,
			"%s changed while it was being read; push it again when it is no longer "
			"being written",
			source);
	}
	return image_refuse_read(ctl, source, error);
}

int image_hash_files(const struct ctl *ctl, struct image_hash *files, size_t count)
{
	struct hashing hashing = {.files = files,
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
	error = image_crew_run(&hashing.crew, &progress, &failed);
	if (error != 0)
		return refuse(ctl, files[failed].source, error);
	progress_end(&progress);
	return CTL_OK;
}
