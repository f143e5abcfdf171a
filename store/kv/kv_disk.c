/* store/kv/kv_disk.c: the data directory: made, locked against a second process, and with room kept
 * in it.
 *
 * Part of the disk is allocated ahead of the data, so that a disk that others fill does not stop
 * this node at its next write: the host sees kv_is_short() and refuses work while there is still
 * room to finish. A node that ends in this state can start in it.
 */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "store/kv/kv_internal.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define LOCK_NAME    "pxed.lock"
#define SECTOR_BYTES 512
#define LOCK_BYTES   8192

static int say_in_use(struct kv *kv, int fd, char *ret_error, size_t error_bytes)
{
	char pid[32] = "";
	ssize_t got = pread(fd, pid, sizeof pid - 1, 0);

	if (got > 0 && strchr(pid, '\n') != NULL && strtol(pid, NULL, 10) > 0)
		snprintf(ret_error, error_bytes, "%s is in use by pid %ld", kv->directory,
			strtol(pid, NULL, 10));
	else
		snprintf(ret_error, error_bytes, "%s is in use by another process", kv->directory);
	return -EBUSY;
}

/* For people. False: the disk is too full for it, which kv_disk_check_room() reports; then no line is
 * there, or none that ends. */
static bool write_pid(int fd)
{
	char pid[32];
	int bytes = snprintf(pid, sizeof pid, "%ld\n", (long)getpid());

	return ftruncate(fd, 0) == 0 && pwrite(fd, pid, (size_t)bytes, 0) == bytes;
}

static bool is_on_btrfs(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) == 0 && (uint32_t)fs.f_type == BTRFS_SUPER_MAGIC;
}

/* The empty write waits for a frozen file system, and fails in one that has turned read-only. The read
 * waits for the device. Returns false after an error. */
static bool probe_without_change(int fd)
{
	char byte = 0;

	(void)fcntl(fd, F_SETFL, O_NOATIME);
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	return pwrite(fd, &byte, 0, 0) == 0 && pread(fd, &byte, 1, 0) == 1;
}

/* A commit writes at least four pages. This rewrites one sector of the lock file, or one page where
 * direct I/O of that size is refused. */
void kv_disk_probe(struct kv *kv, bool must_sync)
{
	_Alignas(SECTOR_BYTES) char sector[SECTOR_BYTES] = "";

	/* Any change makes btrfs copy its trees, which takes hundreds of kilobytes. */
	if (!must_sync && is_on_btrfs(kv->lock_fd) && probe_without_change(kv->lock_fd))
		return;
	snprintf(sector, sizeof sector, "%ld\n", (long)getpid());
	(void)fcntl(kv->lock_fd, F_SETFL, O_DIRECT);
	ssize_t written = pwrite(kv->lock_fd, sector, sizeof sector, 0);

	if (written < 0 && errno == EINVAL && fcntl(kv->lock_fd, F_SETFL, 0) == 0)
		written = pwrite(kv->lock_fd, sector, sizeof sector, 0);
	/* On a full disk, the database continues in the space that it has reserved. */
	if ((written < 0 || fdatasync(kv->lock_fd) != 0) && errno != ENOSPC && errno != EDQUOT)
		kv_fatal(kv, "cannot write", errno);
}

static int lock_directory(struct kv *kv, char *ret_error, size_t error_bytes)
{
	char path[4096];
	int fd;

	if ((size_t)snprintf(path, sizeof path, "%s/" LOCK_NAME, kv->directory) >= sizeof path)
		return error_set(-ENAMETOOLONG, ret_error, error_bytes, "%s: the name is too long",
			kv->directory);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
	if (fd < 0)
		return error_set(-errno, ret_error, error_bytes, "cannot write in %s: %s",
			kv->directory, strerror(errno));
	if (flock(fd, LOCK_EX | LOCK_NB)) {
		int error =
			errno == EWOULDBLOCK ? say_in_use(kv, fd, ret_error, error_bytes) : -errno;

		if (error != -EBUSY)
			snprintf(ret_error, error_bytes, "cannot lock %s: %s", path,
				strerror(-error));
		close(fd);
		return error;
	}
	/* A direct write that ends at the end of a file is padded to a whole block, and btrfs would keep
	 * a smaller file in its metadata. */
	if (write_pid(fd))
		(void)!ftruncate(fd, LOCK_BYTES);
	kv->lock_fd = fd;
	return 0;
}

int kv_disk_prepare(struct kv *kv, char *ret_error, size_t error_bytes)
{
	int error = file_make_directories(kv->directory, 0750, 0750);

	if (error)
		return error_set(error, ret_error, error_bytes,
			"cannot create the directory %s: %s", kv->directory, strerror(-error));
	return lock_directory(kv, ret_error, error_bytes);
}

void kv_disk_release(struct kv *kv)
{
	if (kv->lock_fd >= 0)
		close(kv->lock_fd);
	kv->lock_fd = -1;
}

int kv_disk_sync_directory(const struct kv *kv, char *ret_error, size_t error_bytes)
{
	int error = file_sync_directory(kv->directory);

	if (error)
		snprintf(ret_error, error_bytes, "cannot sync %s: %s", kv->directory,
			strerror(-error));
	return error;
}

void kv_disk_mend_length(struct kv *kv)
{
	MDB_envinfo info;
	struct stat file;
	MDB_stat stat;
	uint64_t used;
	int fd;

	if (mdb_env_info(kv->env, &info) || mdb_env_stat(kv->env, &stat) ||
		mdb_env_get_fd(kv->env, &fd) || fstat(fd, &file))
		return;
	used = ((uint64_t)info.me_last_pgno + 1) * stat.ms_psize;
	if ((uint64_t)file.st_size < used)
		(void)!ftruncate(fd, (off_t)used);
}

/* Pages inside the file that a write may use again. */
static uint64_t free_pages(struct kv *kv)
{
	uint64_t pages = 0;
	MDB_cursor *cursor;
	MDB_val key, value;
	MDB_txn *txn;

	if (mdb_txn_begin(kv->env, NULL, MDB_RDONLY, &txn))
		return 0;
	if (mdb_cursor_open(txn, 0, &cursor) == 0) {
		while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
			size_t count = 0; /* the first word of a record of LMDB's free list */

			if (value.mv_size >= sizeof count)
				memcpy(&count, value.mv_data, sizeof count);
			pages += count;
		}
		mdb_cursor_close(cursor);
	}
	mdb_txn_abort(txn);
	return pages;
}

/* Between a quarter and half of the reserve it stays as it was, so that it does not flutter. */
static void note_room(struct kv *kv, uint64_t room_bytes)
{
	atomic_store(&kv->room_bytes, room_bytes);
	if (room_bytes < kv->reserve_bytes / 4)
		atomic_store(&kv->is_short, true);
	else if (room_bytes >= kv->reserve_bytes / 2)
		atomic_store(&kv->is_short, false);
}

void kv_disk_reserve(struct kv *kv)
{
	uint64_t used, allocated, map_room, disk_room, inside;
	struct statvfs fs;
	MDB_envinfo info;
	struct stat file;
	MDB_stat stat;
	int fd;

	if (mdb_env_info(kv->env, &info) || mdb_env_stat(kv->env, &stat) ||
		mdb_env_get_fd(kv->env, &fd) || fstat(fd, &file) || statvfs(kv->directory, &fs))
		return;
	used = ((uint64_t)info.me_last_pgno + 1) * stat.ms_psize;
	allocated = (uint64_t)file.st_blocks * 512;
	/* KEEP_SIZE: the file's length stays LMDB's business. Not supported: the measure below
	 * tells. Nor the last of the disk: a call that fails may have taken all there was. */
	if (allocated < used + kv->reserve_bytes / 2 &&
		(uint64_t)fs.f_bavail * fs.f_frsize >= kv->reserve_bytes &&
		fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)used, (off_t)kv->reserve_bytes) == 0 &&
		(fstat(fd, &file) || statvfs(kv->directory, &fs)))
		return;
	allocated = (uint64_t)file.st_blocks * 512;
	inside = free_pages(kv) * stat.ms_psize;
	map_room = info.me_mapsize > used ? info.me_mapsize - used : 0;
	disk_room = (uint64_t)fs.f_bavail * fs.f_frsize + (allocated > used ? allocated - used : 0);
	note_room(kv, inside + (map_room < disk_room ? map_room : disk_room));
}

int kv_disk_check_room(const struct kv *kv, char *ret_error, size_t error_bytes)
{
	uint64_t room = atomic_load(&kv->room_bytes), least = kv->reserve_bytes / 8;

	if (room >= least)
		return 0;
	return error_set(-ENOSPC, ret_error, error_bytes,
		"%s has only %.1f MiB free, but at least %.1f MiB are needed: "
		"free some space on its disk",
		kv->directory, (double)room / 1048576, (double)least / 1048576);
}

/* ---- Opens the LMDB environment with its table of readers in memory.
 *
 * LMDB maps that table from lock.mdb, beside data.mdb, and each read transaction writes to it. If the
 * file system is frozen or its disk stalls, that write waits, and with it every thread that serves a
 * machine [P11]. So LMDB is shown a temporary directory in memory, with a link to the data file.
 * No other process needs the table: the lock on the data directory keeps them out.
 */

#define TABLE_BYTES (64 * (KV_READERS_MAX + 2)) /* a cache line for each, and a header */

/* The table is allocated now, because a write to a hole in a full file system raises SIGBUS. */
static bool fill_directory(const struct kv *kv, const char *directory)
{
	char *real = realpath(kv->directory, NULL);

	if (real == NULL)
		return false;
	char *target = mem_printf("%s/data.mdb", real);
	char *link = mem_printf("%s/data.mdb", directory);
	char *table = mem_printf("%s/lock.mdb", directory);
	int fd = open(table, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	bool is_filled =
		fd >= 0 && posix_fallocate(fd, 0, TABLE_BYTES) == 0 && symlink(target, link) == 0;

	if (fd >= 0)
		close(fd);
	free(table);
	free(link);
	free(target);
	free(real);
	return is_filled;
}

int kv_map_open(struct kv *kv)
{
	if (kv->config.run_directory == NULL)
		return mdb_env_open(kv->env, kv->directory, MDB_NOTLS, 0640);
	char *directory = mem_printf("%s/readers.XXXXXX", kv->config.run_directory);
	bool is_made = mkdtemp(directory) != NULL;
	int error = mdb_env_open(kv->env,
		is_made && fill_directory(kv, directory) ? directory : kv->directory, MDB_NOTLS,
		0640);

	if (is_made)
		file_remove_tree(directory); /* LMDB keeps both files open */
	free(directory);
	return error;
}
