#include "store/blob/blob_writable.h"

#include "proto/base/file.h"
#include "store/blob/blob_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define TEST_FILE      "incoming/.test"
#define TEST_CREATE_MS 600000
#define TEST_WRITE_MS  8000
#define TEST_SYNC_MS   30000 /* it may wait behind a large image on a slow disk */

bool blob_writable_is_fault(int result)
{
	switch (-result) {
	case 0:
	case ENOSPC:
	case EMFILE: /* the daemon reports these two itself */
	case ENFILE:
	case EBUSY:
	case EBADMSG:
	case ECANCELED:
	case EHOSTUNREACH: return false;
	default: return true;
	}
}

/* Changes nothing on the disk. The removal of a missing file still waits for a frozen file system. */
static int check_access(const struct blob_store *store)
{
	if (faccessat(store->fd, ".", W_OK, 0) !=
			0 || /* a new blob may need a new directory there */
		faccessat(store->fd, "incoming", W_OK, 0) != 0)
		return -errno;
	return unlinkat(store->fd, TEST_FILE, 0) == 0 || errno == ENOENT ? 0 : -errno;
}

static int write_file(struct blob_store *store, bool syncs)
{
	int fd = openat(store->fd, TEST_FILE, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);

	if (fd < 0)
		return -errno;
	int result = unlinkat(store->fd, TEST_FILE, 0) == 0 ? file_write_all(fd, "\n", 1) : -errno;

	if (result == 0 && syncs) {
		atomic_store(&store->test_due_ms, clock_now_ms() + TEST_SYNC_MS);
		result = fdatasync(fd) == 0 ? 0 : -errno;
	}
	close(fd);
	return result;
}

void blob_writable_test(struct blob_store *store, bool syncs)
{
	atomic_store(&store->test_due_ms, clock_now_ms() + TEST_WRITE_MS);
	int result = check_access(store);

	if (result == 0 && (syncs || clock_now_ms() >= store->test_create_ms)) {
		store->test_create_ms = clock_now_ms() + TEST_CREATE_MS;
		result = write_file(store, syncs);
	}
	atomic_store(&store->test_errno, blob_writable_is_fault(result) ? -result : 0);
	atomic_store(&store->test_due_ms, 0);
}

int blob_writable_errno(const struct blob_store *store)
{
	const uint64_t due_ms = atomic_load(&store->test_due_ms);

	return due_ms != 0 && clock_now_ms() > due_ms ? ETIMEDOUT : atomic_load(&store->test_errno);
}

const char *blob_writable_text(int error)
{
	return error == ETIMEDOUT ? "writes hang" : strerror(error);
}
