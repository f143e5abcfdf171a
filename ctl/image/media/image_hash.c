#include "ctl/image/media/image_hash.h"

#include "ctl/image/media/image_crew.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/codec/manifest.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#define HASH_READ_BYTES (256 * 1024)

/* ---- the hashes of an image's large files, kept between runs in
 * $XDG_CACHE_HOME/pxectl/hashes. Blocks on the disk. A missing or damaged cache only costs time.
 *
 * An entry applies while the file's device, inode, size, mtime and ctime are the same. Programs cannot
 * set the ctime, so it reveals every change to a file that hash_cache_admits() has accepted. */

struct hash_cache {
	char *path; /* NULL: the user has no cache directory */
	struct hash_cache_entry *entries;
	size_t count;
};

#define CACHED_BYTES_MIN (16u << 10) /* smaller files, such as configurations, are always read */
#define SETTLED_S        2           /* exceeds the coarsest timestamps of these file systems */
#define ZFS_MAGIC        0x2fc12fc1

/* The file has sorted entries, followed by their SHA-256. */
struct hash_cache_entry {
	uint64_t key[7];
	uint8_t sha256[32];
};

static struct hash_cache_entry entry_of(const struct image_hash *file)
{
	const struct image_stamp *stamp = &file->stamp;
	struct hash_cache_entry entry = {
		.key = {stamp->device, stamp->inode, stamp->bytes, (uint64_t)stamp->modified.tv_sec,
			(uint64_t)stamp->modified.tv_nsec, (uint64_t)stamp->changed.tv_sec,
			(uint64_t)stamp->changed.tv_nsec}};

	memcpy(entry.sha256, file->sha256, sizeof entry.sha256);
	return entry;
}

static int compare_keys(const void *a, const void *b)
{
	const struct hash_cache_entry *first = a, *second = b;

	return memcmp(first->key, second->key, sizeof first->key);
}

/* Hooks and systemd units often run without $HOME. */
static char *find_cache_path(const char *image)
{
	const char *cache = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
	const struct passwd *user;

	if (cache != NULL && cache[0] == '/')
		return mem_printf("%s/pxectl/hashes/%s", cache, image);
	if (home == NULL && (user = getpwuid(geteuid())) != NULL)
		home = user->pw_dir;
	return home != NULL && home[0] == '/'
		       ? mem_printf("%s/.cache/pxectl/hashes/%s", home, image)
		       : NULL;
}

static void hash_cache_open(const char *image, struct hash_cache *ret_cache)
{
	const size_t each = sizeof(struct hash_cache_entry);
	uint8_t sum[32];
	struct stat st;
	size_t bytes;
	char *data;

	*ret_cache = (struct hash_cache){.path = find_cache_path(image)};
	if (ret_cache->path == NULL || lstat(ret_cache->path, &st) != 0 || st.st_uid != geteuid() ||
		file_read(ret_cache->path, (MANIFEST_MANY_MAX + 1) * each, &data, &bytes) != 0)
		return;
	ret_cache->entries = (void *)data;
	if (bytes % each != sizeof sum)
		return;
	sha256_of(data, bytes - sizeof sum, sum);
	if (memcmp(sum, data + bytes - sizeof sum, sizeof sum) == 0)
		ret_cache->count = bytes / each;
}

static bool is_unread_since_change(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_atime <= st.st_ctime;
}

/* Network file systems use another host's clock, and FAT has no ctime. On tmpfs, which may also lie
 * below an overlay, the only trace of a write through a mapping may be the atime that mmap() sets. */
static bool has_reliable_times(int fd)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) != 0)
		return false;
	const uint32_t type = (uint32_t)fs.f_type;

	if (type == TMPFS_MAGIC || type == OVERLAYFS_SUPER_MAGIC)
		return (fs.f_flags & ST_NOATIME) == 0 && is_unread_since_change(fd);
	return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC ||
	       type == ZFS_MAGIC;
}

/* Looks up file->stamp, and sets file->sha256 if it returns true. Any thread may call it. */
static bool hash_cache_find(const struct hash_cache *cache, int fd, struct image_hash *file)
{
	if (cache->count == 0)
		return false;
	const struct hash_cache_entry key = entry_of(file);
	const struct hash_cache_entry *found =
		bsearch(&key, cache->entries, cache->count, sizeof key, compare_keys);

	if (found == NULL || !has_reliable_times(fd))
		return false;
	memcpy(file->sha256, found->sha256, sizeof file->sha256);
	return true;
}

/* A program can write to a dirty mapped page without changing the file's times. The kernel refuses a
 * read lease while the file is open for writing. A user who may not take one cleans the pages instead. */
static bool excludes_hidden_writes(int fd)
{
	/* A broken lease sends a signal, and this one is ignored. */
	if (fcntl(fd, F_SETSIG, SIGURG) != 0)
		return false;
	if (fcntl(fd, F_SETLEASE, F_RDLCK) == 0)
		return fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
	return errno != EAGAIN && fdatasync(fd) == 0;
}

/* Will every later change of the open file alter `stamp`? Call it before reading the file. */
static bool hash_cache_admits(int fd, const struct image_stamp *stamp)
{
	return stamp->bytes >= CACHED_BYTES_MIN &&
	       stamp->changed.tv_sec <= time(NULL) - SETTLED_S && has_reliable_times(fd) &&
	       excludes_hidden_writes(fd);
}

static void store_entries(const char *path, struct hash_cache_entry *entries, size_t count)
{
	char *directory = mem_printf("%.*s", (int)(basename(path) - path - 1), path), error[256];
	const size_t bytes = count * sizeof *entries;

	sha256_of(entries, bytes, (uint8_t *)entries + bytes);
	if (file_make_directories(directory, 0700, 0700) == 0)
		(void)file_replace(path, 0600, entries, bytes + 32, error, sizeof error);
	free(directory);
}

/* Replaces the stored entries with those of the cacheable files. */
static void hash_cache_close(struct hash_cache *cache, const struct image_hash *files, size_t count)
{
	struct hash_cache_entry *entries = mem_calloc(count + 1, sizeof *entries);
	size_t kept = 0;

	for (size_t i = 0; i < count; i++)
		if (files[i].is_cacheable && files[i].error == 0)
			entries[kept++] = entry_of(&files[i]);
	qsort(entries, kept, sizeof *entries, compare_keys);
	if (cache->path != NULL && kept > 0 &&
		(kept != cache->count ||
			memcmp(entries, cache->entries, kept * sizeof *entries) != 0))
		store_entries(cache->path, entries, kept);
	free(entries);
	free(cache->entries);
	free(cache->path);
}

int hash_cache_open_source(const char *path, int flags)
{
	const int fd = open(path, flags | O_RDONLY | O_CLOEXEC | O_NOATIME);

	return fd < 0 && errno == EPERM ? open(path, flags | O_RDONLY | O_CLOEXEC) : fd;
}

/* ---- hashing */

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
