#include "ctl/image/media/hash_cache.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/sha256.h"
#include "proto/codec/manifest.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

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

void hash_cache_open(const char *image, struct hash_cache *ret_cache)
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

bool hash_cache_find(const struct hash_cache *cache, int fd, struct image_hash *file)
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

bool hash_cache_admits(int fd, const struct image_stamp *stamp)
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

void hash_cache_close(struct hash_cache *cache, const struct image_hash *files, size_t count)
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
