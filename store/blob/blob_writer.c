#include "store/blob/blob.h"

#include "proto/base/mem.h"
#include "store/blob/blob_internal.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define BLOB_RESERVE_MIN (UINT64_C(1) << 30)
#define BLOB_AHEAD_BYTES (UINT64_C(8) << 20) /* written before the disk is to begin with them */
#define BLOB_TAIL_BYTES                                                                            \
	(UINT64_C(64) << 10) /* the same at a blob's end; less is left to the sync */

/* incoming/HASH.part is locked for as long as its writer lives, so that two writers of one blob
 * never meet. Resuming reads what is there into the hash again: after a power loss it may be
 * anything, and the hash at the end is the proof. */
struct blob_writer {
	struct blob_store *store;
	uint8_t sha256[32];
	uint64_t expected_bytes, written_bytes;
	uint64_t begun_bytes; /* that the disk was told to write */
	struct sha256 *hash;
	struct blob_sums sums;
	uint8_t *gathered; /* the bytes after written_bytes, within one chunk */
	size_t gathered_bytes;
	int flush_error;
	int fd;
	bool is_unkept; /* in memory, without a name */
	bool is_named;  /* as the blob; until then it is the part file */
	bool is_gone;   /* another writer's file may have its name now */
};

uint64_t blob_reserve_bytes(uint64_t file_system_bytes)
{
	uint64_t reserve = file_system_bytes / 20, small = file_system_bytes / 10;

	reserve = reserve > BLOB_RESERVE_MIN ? reserve : BLOB_RESERVE_MIN;
	return reserve < small ? reserve : small;
}

int blob_room(const struct blob_store *store, uint64_t *ret_bytes)
{
	uint64_t free_bytes, reserve_bytes;
	struct statvfs fs;

	if (fstatvfs(store->fd, &fs) != 0)
		return -errno;
	free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
	reserve_bytes = blob_reserve_bytes((uint64_t)fs.f_blocks * fs.f_frsize);
	*ret_bytes = free_bytes > reserve_bytes ? free_bytes - reserve_bytes : 0;
	return 0;
}

bool blob_lacks_inodes(const struct blob_store *store)
{
	struct statvfs fs;

	/* Some file systems make them as they need them, and tell of none. */
	return fstatvfs(store->fd, &fs) == 0 && fs.f_files > 0 && fs.f_favail == 0;
}

static int room_check(const struct blob_store *store, uint64_t bytes)
{
	uint64_t room;
	int err = blob_room(store, &room);

	return err != 0 ? err : bytes > room ? -ENOSPC : 0;
}

/* Open and lock the part file. The file that was locked must still be the one that the name means:
 * the writer before us may have renamed or removed it in between. */
static int part_open(
	const struct blob_store *store, const char *name, int *ret_fd, uint64_t *ret_bytes)
{
	struct stat held, named;

	for (unsigned tries = 0; tries < 8; tries++) {
		int fd = openat(store->fd, name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
		if (fd < 0)
			return -errno;
		if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
			int err = errno == EWOULDBLOCK ? -EBUSY : -errno;
			close(fd);
			return err;
		}
		if (fstat(fd, &held) == 0 &&
			fstatat(store->fd, name, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
			held.st_ino == named.st_ino) {
			*ret_fd = fd;
			*ret_bytes = (uint64_t)held.st_size;
			return 0;
		}
		close(fd);
	}
	return -EBUSY;
}

/* Take what is there into the hash, or begin anew. */
static int part_resume(struct blob_writer *writer, uint64_t part_bytes, bool resume)
{
	if (part_bytes == 0)
		return 0;
	if (!resume || part_bytes > writer->expected_bytes)
		return ftruncate(writer->fd, 0) == 0 ? 0 : -errno;
	return blob_hash_file(writer->fd, writer->hash, &writer->sums, &writer->written_bytes);
}

/* Remove the file, under whichever name it has. After a sync that failed this is the only way: the
 * kernel has forgotten which pages it could not write, shows them from memory as if they were on
 * the disk, and the next sync succeeds. */
static void file_drop(struct blob_writer *writer)
{
	char part[BLOB_PART_BYTES], name[BLOB_NAME_BYTES];

	if (!writer->is_unkept && !writer->is_gone) {
		blob_part_name(writer->sha256, part);
		blob_name(writer->sha256, name);
		unlinkat(writer->store->fd, writer->is_named ? name : part, 0);
		writer->is_gone = true;
	}
}

static void writer_free(struct blob_writer *writer)
{
	sha256_finish(writer->hash, NULL);
	blob_sums_fini(&writer->sums);
	free(writer->gathered);
	if (writer->fd >= 0)
		close(writer->fd); /* and with it the lock */
	free(writer);
}

static struct blob_writer *writer_new(
	struct blob_store *store, const uint8_t sha256[32], uint64_t expected_bytes)
{
	struct blob_writer *writer = mem_calloc(1, sizeof *writer);

	writer->store = store;
	memcpy(writer->sha256, sha256, 32);
	writer->expected_bytes = expected_bytes;
	writer->hash = sha256_new();
	writer->fd = -1;
	return writer;
}

int blob_writer_open(struct blob_store *store, const uint8_t sha256[32], uint64_t expected_bytes,
	bool resume, struct blob_writer **ret_writer, uint64_t *ret_have)
{
	char name[BLOB_PART_BYTES];
	struct blob_writer *writer;
	uint64_t part_bytes = 0;
	int err;

	assert(store != NULL && ret_writer != NULL);
	writer = writer_new(store, sha256, expected_bytes);
	blob_part_name(sha256, name);
	err = part_open(store, name, &writer->fd, &part_bytes);
	/* Before what is there is read, which takes its time. */
	if (err == 0 && part_bytes < expected_bytes)
		err = room_check(store, expected_bytes - part_bytes);
	if (err == 0) { /* only now is the size known to be reasonable */
		blob_sums_init(&writer->sums, sha256, expected_bytes);
		err = part_resume(writer, part_bytes, resume);
	}
	if (err != 0) {
		writer_free(writer);
		return err;
	}
	*ret_writer = writer;
	if (ret_have != NULL)
		*ret_have = writer->written_bytes;
	return 0;
}

int blob_writer_open_unkept(struct blob_store *store, const uint8_t sha256[32],
	uint64_t expected_bytes, struct blob_writer **ret_writer)
{
	struct blob_writer *writer;

	assert(store != NULL && ret_writer != NULL);
	writer = writer_new(store, sha256, expected_bytes);
	writer->is_unkept = true;
	writer->fd = memfd_create("blob", MFD_CLOEXEC);
	if (writer->fd < 0) {
		int err = -errno;
		writer_free(writer);
		return err;
	}
	*ret_writer = writer;
	return 0;
}

int blob_writer_reader(const struct blob_writer *writer)
{
	char name[BLOB_PART_BYTES];
	int fd;

	assert(writer != NULL);
	if (writer->is_unkept) {
		fd = fcntl(writer->fd, F_DUPFD_CLOEXEC, 0);
		return fd >= 0 ? fd : -errno;
	}
	/* Not a copy of the writer's own descriptor: the lock would live as long. */
	blob_part_name(writer->sha256, name);
	fd = openat(writer->store->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	return fd >= 0 ? fd : -errno;
}

/* The disk begins while more comes: else all of a large file, or all files of a batch, would wait in
 * memory for the sync. */
static void write_behind(struct blob_writer *writer)
{
	uint64_t bytes = writer->written_bytes - writer->begun_bytes;
	bool is_complete = writer->written_bytes == writer->expected_bytes;

	if (writer->is_unkept || bytes < (is_complete ? BLOB_TAIL_BYTES : BLOB_AHEAD_BYTES))
		return;
	(void)sync_file_range(
		writer->fd, (off_t)writer->begun_bytes, (off_t)bytes, SYNC_FILE_RANGE_WRITE);
	writer->begun_bytes = writer->written_bytes;
}

int blob_writer_append(struct blob_writer *writer, const void *data, size_t bytes)
{
	const uint8_t *at = data;
	size_t left = bytes;

	assert(writer != NULL && (data != NULL || bytes == 0));
	if (bytes > writer->expected_bytes - writer->written_bytes)
		return -EBADMSG;
	while (left > 0) {
		ssize_t put = pwrite(writer->fd, at, left, (off_t)writer->written_bytes);
		if (put < 0 && errno == EINTR)
			continue;
		if (put <= 0)
			return put < 0 ? -errno : -EIO;
		sha256_update(writer->hash, at, (size_t)put);
		blob_sums_update(&writer->sums, at, (size_t)put);
		at += put;
		left -= (size_t)put;
		writer->written_bytes += (uint64_t)put;
	}
	write_behind(writer);
	return 0;
}

int blob_writer_flush(struct blob_writer *writer)
{
	if (writer->gathered_bytes > 0) {
		writer->flush_error =
			blob_writer_append(writer, writer->gathered, writer->gathered_bytes);
		writer->gathered_bytes = 0;
	}
	if (writer->written_bytes ==
		writer->expected_bytes) { /* it may wait long for a shared sync */
		free(writer->gathered);
		writer->gathered = NULL;
	}
	return writer->flush_error;
}

int blob_writer_gather(struct blob_writer *writer, const void *data, size_t bytes)
{
	const uint8_t *at = data;

	assert(writer != NULL && (data != NULL || bytes == 0));
	if (bytes > writer->expected_bytes - writer->written_bytes - writer->gathered_bytes)
		return -EBADMSG;
	while (bytes > 0 && writer->flush_error == 0) {
		uint64_t have = writer->written_bytes + writer->gathered_bytes;
		size_t room = BLOB_CHUNK_BYTES - (size_t)(have % BLOB_CHUNK_BYTES);
		size_t take = bytes < room ? bytes : room;
		if (writer->gathered == NULL)
			writer->gathered = mem_alloc(BLOB_CHUNK_BYTES);
		memcpy(writer->gathered + writer->gathered_bytes, at, take);
		writer->gathered_bytes += take;
		at += take;
		bytes -= take;
		if (take == room || have + take == writer->expected_bytes)
			(void)blob_writer_flush(writer);
	}
	return writer->flush_error;
}

/* The two halves of a commit, without any sync. Hash and size are right: 0, or -EBADMSG (what was
 * written is gone). */
static int blob_writer_prove(struct blob_writer *writer)
{
	uint8_t actual[32];

	assert(writer != NULL && writer->hash != NULL);
	sha256_finish(writer->hash, actual);
	writer->hash = NULL;
	if (writer->written_bytes == writer->expected_bytes &&
		memcmp(actual, writer->sha256, 32) == 0)
		return 0;
	file_drop(writer); /* not a byte of it can be trusted */
	return -EBADMSG;
}

/* Give the blob its name; *ret_made: the folder that holds it is new. Until that is synced,
 * blob_writer_abort(writer, false) takes the blob away again. */
static int blob_writer_name(struct blob_writer *writer, bool *ret_made)
{
	char name[BLOB_NAME_BYTES], part[BLOB_PART_BYTES], folder[3];

	blob_part_name(writer->sha256, part);
	blob_name(writer->sha256, name);
	memcpy(folder, name, 2);
	folder[2] = '\0';
	*ret_made = mkdirat(writer->store->fd, folder, 0750) == 0;
	if (!*ret_made && errno != EEXIST)
		return -errno;
	blob_sums_save(&writer->sums, writer->store);
	if (fchmod(writer->fd, 0440) != 0 ||
		renameat(writer->store->fd, part, writer->store->fd, name) != 0)
		return -errno;
	writer->is_named = true;
	return 0;
}

/* The folders that hold the name; made: the inner one is new. */
static int name_sync(const struct blob_writer *writer, bool made)
{
	char name[BLOB_NAME_BYTES];
	int err = made ? blob_sync_directory(writer->store, ".") : 0;

	blob_name(writer->sha256, name);
	name[2] = '\0';
	return err != 0 ? err : blob_sync_directory(writer->store, name);
}

/* Durable before visible: the bytes, then the name, then the folders that hold the name. */
int blob_writer_commit(struct blob_writer *writer)
{
	bool made = false;
	int err;

	assert(writer != NULL);
	err = blob_writer_prove(writer);
	if (writer->is_unkept) {
		writer_free(writer);
		return err;
	}
	if (err == 0 && fdatasync(writer->fd) != 0) {
		err = -errno;
		file_drop(writer);
	}
	if (err == 0)
		err = blob_writer_name(writer, &made);
	if (err == 0) {
		err = name_sync(writer, made);
		if (err != 0)
			file_drop(writer);
	}
	writer_free(writer);
	return err;
}

void blob_writer_abort(struct blob_writer *writer, bool keep)
{
	if (writer == NULL)
		return;
	if (!keep)
		file_drop(writer);
	writer_free(writer);
}

/* ---- Several blobs that become durable together. One sync of the file system does it for the bytes of
 * all, a second one for their names: two commits of its journal, where each file alone would cost two
 * or three. */

/* What no writer has failed at so far. syncfs() fails if any write to the file system has failed since
 * the writer was opened: Linux reports an error once for each open file, so a descriptor that threads
 * share would hide it. */
static void sync_all(const struct blob_writer *oldest, size_t count, int *errors)
{
	int err = syncfs(oldest->fd) == 0 ? 0 : -errno;

	for (size_t i = 0; i < count; i++)
		errors[i] = errors[i] == 0 ? err : errors[i];
}

void blob_writer_commit_many(struct blob_writer **writers, size_t count, int *ret_errors)
{
	bool made;

	assert((writers != NULL && ret_errors != NULL) || count == 0);
	for (size_t i = 0; i < count; i++)
		ret_errors[i] = blob_writer_prove(writers[i]);
	if (count > 0)
		sync_all(writers[0], count, ret_errors);
	for (size_t i = 0; i < count; i++)
		if (ret_errors[i] == 0)
			ret_errors[i] = blob_writer_name(writers[i], &made);
	if (count > 0)
		sync_all(writers[0], count, ret_errors);
	/* Of a file that is sound only memory and lock; any other goes, whatever its name. */
	for (size_t i = 0; i < count; i++)
		blob_writer_abort(writers[i], ret_errors[i] == 0);
}

/* Here already, or written: then *ret_writer holds it. */
static int write_one(
	struct blob_store *store, const struct blob_small *file, struct blob_writer **ret_writer)
{
	uint64_t bytes;
	int err;

	*ret_writer = NULL;
	if (blob_exists(store, file->sha256, &bytes) && bytes == file->bytes)
		return 0;
	err = blob_writer_open(store, file->sha256, file->bytes, false, ret_writer, NULL);
	if (err == 0)
		err = blob_writer_append(*ret_writer, file->data, file->bytes);
	if (err != 0 && *ret_writer != NULL) {
		blob_writer_abort(*ret_writer, false);
		*ret_writer = NULL;
	}
	return err;
}

void blob_write_many(struct blob_store *store, struct blob_small *files, size_t count)
{
	struct blob_writer *writers[BLOB_MANY_MAX];
	int errors[BLOB_MANY_MAX];
	size_t from[BLOB_MANY_MAX], open = 0;

	assert(store != NULL && (files != NULL || count == 0) && count <= BLOB_MANY_MAX);
	for (size_t i = 0; i < count; i++) {
		files[i].error = write_one(store, &files[i], &writers[open]);
		from[open] = i;
		open += writers[open] != NULL;
	}
	blob_writer_commit_many(writers, open, errors);
	for (size_t i = 0; i < open; i++)
		files[from[i]].error = errors[i];
}
