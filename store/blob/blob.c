#include "store/blob/blob.h"

#include "proto/base/mem.h"
#include "store/blob/blob_internal.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define BLOB_PART_KEEP_S (24 * 3600)     /* an interrupted download may go on for a day */
#define BLOB_BAD_KEEP_S  (7 * 24 * 3600) /* a damaged blob may be looked at for a week */

int blob_sync_directory(const struct blob_store *store, const char *name)
{
	int fd = openat(store->fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int err = 0;

	if (fd < 0)
		return -errno;
	if (fsync(fd) != 0)
		err = -errno;
	close(fd);
	return err;
}

/* Files below `name` that are older than keep_s go. */
static void remove_old(const struct blob_store *store, const char *name, time_t keep_s)
{
	DIR *dir = blob_open_directory(store, name);
	time_t now = time(NULL);
	struct dirent *entry;
	struct stat st;

	if (dir == NULL)
		return;
	while ((entry = readdir(dir)) != NULL)
		if (fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
			S_ISREG(st.st_mode) && (st.st_mtime + keep_s < now || st.st_size == 0))
			unlinkat(dirfd(dir), entry->d_name, 0);
	closedir(dir);
}

static int make_directory(int at, const char *name)
{
	return mkdirat(at, name, 0750) == 0 || errno == EEXIST ? 0 : -errno;
}

int blob_store_open(
	const char *directory, struct blob_store **ret_store, char *ret_error, size_t error_bytes)
{
	struct blob_store *store;
	int err = 0, fd = -1;

	assert(directory != NULL && ret_store != NULL && ret_error != NULL);
	err = make_directory(AT_FDCWD, directory);
	if (err == 0) {
		fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		err = fd < 0 ? -errno : 0;
	}
	if (err == 0)
		err = make_directory(fd, "incoming");
	if (err == 0)
		err = make_directory(fd, "bad");
	if (err == 0) /* on a full disk the node starts without it, and keeps checksums in memory */
		(void)make_directory(fd, "sums");
	if (err != 0) {
		snprintf(ret_error, error_bytes, "cannot open the image directory %s: %s",
			directory, strerror(-err));
		if (fd >= 0)
			close(fd);
		return err;
	}
	store = mem_calloc(1, sizeof *store);
	if (pthread_mutex_init(&store->suspects_lock, NULL) != 0 ||
		pthread_mutex_init(&store->chunks_lock, NULL) != 0 ||
		pthread_mutex_init(&store->repair_lock, NULL) != 0)
		abort();
	store->fd = fd;
	atomic_init(&store->owners, 1);
	remove_old(store, "incoming", BLOB_PART_KEEP_S);
	remove_old(store, "bad", BLOB_BAD_KEEP_S);
	blob_sums_remove_orphans(store);
	*ret_store = store;
	return 0;
}

struct blob_store *blob_store_share(struct blob_store *store)
{
	assert(store != NULL);
	atomic_fetch_add(&store->owners, 1);
	return store;
}

void blob_store_close(struct blob_store *store)
{
	if (store != NULL && atomic_fetch_sub(&store->owners, 1) == 1) {
		close(store->fd);
		for (size_t i = 0; i < BLOB_CHUNKS_CACHED; i++)
			blob_chunks_close(store->chunks[i]);
		pthread_mutex_destroy(&store->chunks_lock);
		pthread_mutex_destroy(&store->repair_lock);
		pthread_mutex_destroy(&store->suspects_lock);
		free(store);
	}
}

static int set_aside(struct blob_store *store, const uint8_t sha256[32])
{
	char name[BLOB_NAME_BYTES], aside[4 + 64 + 1];

	blob_name(sha256, name);
	snprintf(aside, sizeof aside, "bad/%s", name + 3);
	if (renameat(store->fd, name, store->fd, aside) != 0)
		return -errno;
	/* Its age begins now: remove_old() keeps it for a week from today. */
	utimensat(store->fd, aside, NULL, AT_SYMLINK_NOFOLLOW);
	return 0;
}

int blob_verify(struct blob_store *store, const uint8_t sha256[32])
{
	struct blob_sums sums;
	uint64_t bytes = 0;
	int fd = blob_open(store, sha256, &bytes), err;

	if (fd < 0)
		return fd;
	blob_sums_init(&sums, sha256, bytes);
	err = blob_sums_compute(&sums, fd);
	if (err == 0)
		blob_sums_save(&sums, store);
	blob_sums_fini(&sums);
	/* A sector that cannot be read is as bad as a wrong one. */
	if (err == -EIO || err == -EBADMSG) {
		err = blob_chunks_salvage(store, sha256, fd, bytes) ? 0 : set_aside(store, sha256);
		err = err != 0 ? err : -EBADMSG;
	}
	close(fd);
	return err;
}

int blob_remove(struct blob_store *store, const uint8_t sha256[32])
{
	char name[BLOB_NAME_BYTES];

	blob_name(sha256, name);
	blob_sums_remove(store, sha256);
	return unlinkat(store->fd, name, 0) == 0 ? 0 : -errno;
}

/* One folder of the 256; false when the visitor wants no more. */
static bool each_in(struct blob_store *store, const char *folder,
	bool (*visit)(void *ctx, const uint8_t sha256[32], uint64_t bytes), void *ctx)
{
	DIR *dir = blob_open_directory(store, folder);
	struct dirent *entry;
	bool more = true;
	struct stat st;

	if (dir == NULL)
		return true;
	while (more && (entry = readdir(dir)) != NULL) {
		uint8_t sha256[32];
		if (blob_name_parse(entry->d_name, sha256) &&
			memcmp(entry->d_name, folder, 2) == 0 &&
			fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
			S_ISREG(st.st_mode))
			more = visit(ctx, sha256, (uint64_t)st.st_size);
	}
	closedir(dir);
	return more;
}

static void find_folders(const struct blob_store *store, bool ret_exists[256])
{
	DIR *dir = blob_open_directory(store, ".");
	const struct dirent *entry;

	if (dir == NULL)
		return;
	while ((entry = readdir(dir)) != NULL)
		if (strspn(entry->d_name, "0123456789abcdef") == 2 && entry->d_name[2] == '\0')
			ret_exists[strtoul(entry->d_name, NULL, 16)] = true;
	closedir(dir);
}

int blob_each(struct blob_store *store,
	bool (*visit)(void *ctx, const uint8_t sha256[32], uint64_t bytes), void *ctx)
{
	bool more = true, exists[256] = {false};

	assert(store != NULL && visit != NULL);
	find_folders(store, exists);
	for (unsigned i = 0; more && i < 256; i++) {
		char folder[9];
		if (!exists[i])
			continue;
		snprintf(folder, sizeof folder, "%02x", i);
		more = each_in(store, folder, visit, ctx);
	}
	return 0;
}

/* ---- Blobs that may be damaged, from whoever sent them to whoever reads them. */

#define SUSPECT_REST_MS 60000

/* Those that were taken a minute ago go. */
static void forget_old(struct blob_store *store, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < store->suspect_count; i++) {
		const struct blob_suspect *suspect = &store->suspect[i];
		if (suspect->taken_ms == 0 || now_ms - suspect->taken_ms < SUSPECT_REST_MS)
			store->suspect[kept++] = *suspect;
	}
	store->suspect_count = kept;
}

void blob_suspect(struct blob_store *store, const uint8_t sha256[32])
{
	bool known = false;

	assert(store != NULL);
	pthread_mutex_lock(&store->suspects_lock);
	forget_old(store, clock_now_ms());
	for (size_t i = 0; i < store->suspect_count; i++)
		known = known || memcmp(store->suspect[i].sha256, sha256, 32) == 0;
	if (!known && store->suspect_count < BLOB_SUSPECTS_MAX) {
		struct blob_suspect *suspect = &store->suspect[store->suspect_count++];
		memcpy(suspect->sha256, sha256, 32);
		suspect->taken_ms = 0;
	}
	pthread_mutex_unlock(&store->suspects_lock);
}

size_t blob_take_suspects(struct blob_store *store, uint8_t ret_sha256[BLOB_SUSPECTS_MAX][32])
{
	uint64_t now_ms = clock_now_ms();
	size_t count = 0;

	assert(store != NULL && ret_sha256 != NULL);
	pthread_mutex_lock(&store->suspects_lock);
	for (size_t i = 0; i < store->suspect_count; i++) {
		if (store->suspect[i].taken_ms == 0) {
			memcpy(ret_sha256[count++], store->suspect[i].sha256, 32);
			store->suspect[i].taken_ms = now_ms;
		}
	}
	pthread_mutex_unlock(&store->suspects_lock);
	return count;
}
