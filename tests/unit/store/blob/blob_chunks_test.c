/* Chunks of a blob are verified and repaired one by one [P7]. */
#include "proto/base/sha256.h"
#include "store/blob/blob_chunks.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#define CHUNK ((size_t)BLOB_CHUNK_BYTES)
#define BYTES (3 * CHUNK + 1001)

struct fixture {
	char dir[64], blob[160], sums[160];
	struct blob_store *store;
	struct blob_chunks *chunks;
	int fd;
	uint8_t sha256[32], data[BYTES];
};

static uint64_t clock_ms = 1000000;

/* The store's clock stands still unless a test advances it. */
int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	(void)clock_id;
	*tp = (struct timespec){
		.tv_sec = (time_t)(clock_ms / 1000), .tv_nsec = (long)(clock_ms % 1000) * 1000000};
	return 0;
}

static void close_all(struct fixture *f)
{
	blob_chunks_close(f->chunks);
	f->chunks = NULL;
	if (f->fd >= 0)
		close(f->fd);
	f->fd = -1;
	blob_store_close(f->store);
}

static void restart(struct fixture *f)
{
	char error[256];
	close_all(f);
	assert_int_equal(blob_store_open(f->dir, &f->store, error, sizeof error), 0);
}

static int open_chunks(struct fixture *f)
{
	f->fd = blob_open(f->store, f->sha256, NULL);
	return blob_chunks_open(f->store, f->sha256, f->fd, BYTES, &f->chunks);
}

/* In pieces that do not line up with chunks, and with a resumed download in the middle. */
static void put(struct fixture *f)
{
	const size_t ends[] = {7, CHUNK + 5, CHUNK + 9, 3 * CHUNK + 1, BYTES};
	for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
		struct blob_writer *writer;
		uint64_t have;
		assert_int_equal(
			blob_writer_open(f->store, f->sha256, BYTES, true, &writer, &have), 0);
		assert_int_equal(blob_writer_append(writer, f->data + have, ends[i] - have), 0);
		if (ends[i] < BYTES)
			blob_writer_abort(writer, true);
		else
			assert_int_equal(blob_writer_commit(writer), 0);
	}
}

static int setup(void **state)
{
	struct fixture *f = calloc(1, sizeof *f);
	struct sha256 *hash = sha256_new();
	char digits[65];
	assert_non_null(f);
	for (size_t i = 0; i < BYTES; i++)
		f->data[i] = (uint8_t)(i * i >> 7);
	sha256_update(hash, f->data, BYTES);
	sha256_finish(hash, f->sha256);
	for (size_t i = 0; i < 32; i++)
		snprintf(digits + 2 * i, 3, "%02x", f->sha256[i]);
	snprintf(f->dir, sizeof f->dir, "/tmp/blob_chunks_test.XXXXXX");
	assert_non_null(mkdtemp(f->dir));
	snprintf(f->blob, sizeof f->blob, "%s/%.2s/%s", f->dir, digits, digits);
	snprintf(f->sums, sizeof f->sums, "%s/sums/%s.sums", f->dir, digits);
	f->fd = -1;
	restart(f);
	put(f);
	*state = f;
	return 0;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	(void)st;
	(void)type;
	(void)ftw;
	return remove(path);
}

static int teardown(void **state)
{
	struct fixture *f = *state;
	close_all(f);
	nftw(f->dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
	free(f);
	return 0;
}

static void flip(const char *path, size_t offset)
{
	uint8_t byte;
	assert_int_equal(chmod(path, 0640), 0);
	int fd = open(path, O_RDWR | O_CLOEXEC);
	assert_int_equal(pread(fd, &byte, 1, (off_t)offset), 1);
	byte ^= 1;
	assert_int_equal(pwrite(fd, &byte, 1, (off_t)offset), 1);
	close(fd);
}

static uint64_t verify(struct fixture *f, uint64_t offset, uint64_t bytes)
{
	return blob_chunks_verify(f->chunks, f->fd, offset, bytes);
}

static void only_the_damaged_chunk_is_withheld(void **state)
{
	struct fixture *f = *state;
	const size_t places[] = {0, CHUNK - 1, CHUNK, 2 * CHUNK + 77, 3 * CHUNK, BYTES - 1};
	for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
		flip(f->blob, places[i]);
		restart(f);
		assert_int_equal(open_chunks(f), 0);
		for (size_t at = 0; at < BYTES; at += CHUNK)
			assert_int_equal(
				verify(f, at + 3, 10), at / CHUNK == places[i] / CHUNK ? 0 : 10);
		flip(f->blob, places[i]);
	}
}

static void a_range_ends_before_the_first_unverified_chunk(void **state)
{
	struct fixture *f = *state;
	assert_int_equal(open_chunks(f), 0);
	assert_int_equal(verify(f, 5, BYTES - 5), CHUNK - 5);
	assert_int_equal(verify(f, 2 * CHUNK, 1), 1);
	assert_int_equal(verify(f, CHUNK, BYTES - CHUNK), 2 * CHUNK);
	assert_int_equal(verify(f, 3 * CHUNK, 1001), 1001);
	assert_int_equal(verify(f, 0, BYTES), BYTES);
}

static void a_result_is_trusted_for_a_bounded_time(void **state)
{
	struct fixture *f = *state;
	assert_int_equal(open_chunks(f), 0);
	assert_int_equal(verify(f, 0, 10), 10);
	flip(f->blob, 5);
	clock_ms += BLOB_VERIFIED_MS - 1;
	assert_int_equal(verify(f, 0, 10), 10);
	clock_ms++;
	assert_int_equal(verify(f, 0, 10), 0);
}

static void a_repair_takes_only_the_right_bytes(void **state)
{
	struct fixture *f = *state;
	struct stat status;
	flip(f->blob, BYTES - 1);
	assert_int_equal(open_chunks(f), 0);
	assert_int_equal(blob_chunks_bytes_at(f->chunks, 3 * CHUNK), 1001);
	assert_int_equal(blob_chunks_repair(f->chunks, f->fd, 3 * CHUNK, f->data + 1), -EBADMSG);
	assert_int_equal(verify(f, BYTES - 1, 1), 0);
	assert_int_equal(blob_chunks_repair(f->chunks, f->fd, 3 * CHUNK, f->data + 3 * CHUNK), 0);
	assert_int_equal(verify(f, BYTES - 1, 1), 1);
	assert_int_equal(blob_verify(f->store, f->sha256), 0);
	assert_int_equal(stat(f->blob, &status), 0);
	assert_int_equal(status.st_mode & 0777, 0440);
}

static void a_new_copy_does_not_vouch_for_the_old_one(void **state)
{
	struct fixture *f = *state;
	struct blob_chunks *chunks;
	flip(f->blob, 5);
	assert_int_equal(open_chunks(f), 0);
	assert_int_equal(blob_verify(f->store, f->sha256), -EBADMSG);
	put(f);
	int fd = blob_open(f->store, f->sha256, NULL);
	assert_int_equal(blob_chunks_open(f->store, f->sha256, fd, BYTES, &chunks), 0);
	assert_int_equal(blob_chunks_verify(chunks, fd, 0, 10), 10);
	assert_int_equal(verify(f, 0, 10), 0);
	blob_chunks_close(chunks);
	close(fd);
}

static void missing_or_damaged_checksums_are_rebuilt(void **state)
{
	struct fixture *f = *state;
	assert_int_equal(unlink(f->sums), 0);
	assert_int_equal(open_chunks(f), 0);
	flip(f->sums, 0);
	restart(f);
	assert_int_equal(open_chunks(f), 0);
	assert_int_equal(verify(f, 0, 10), 10);
	assert_int_equal(unlink(f->sums), 0);
	assert_int_equal(blob_verify(f->store, f->sha256), 0);
	assert_int_equal(access(f->sums, F_OK), 0);
}

static void checksums_are_never_made_of_a_damaged_blob(void **state)
{
	struct fixture *f = *state;
	assert_int_equal(unlink(f->sums), 0);
	flip(f->blob, CHUNK);
	assert_int_equal(open_chunks(f), -EBADMSG);
	assert_int_equal(blob_verify(f->store, f->sha256), -EBADMSG);
	assert_int_equal(access(f->sums, F_OK), -1);
}

static void checksums_go_with_their_blob(void **state)
{
	struct fixture *f = *state;
	assert_int_equal(blob_remove(f->store, f->sha256), 0);
	assert_int_equal(access(f->sums, F_OK), -1);
	put(f);
	restart(f);
	assert_int_equal(access(f->sums, F_OK), 0);
	assert_int_equal(unlink(f->blob), 0); /* as an older version removes it */
	restart(f);
	assert_int_equal(access(f->sums, F_OK), -1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_the_damaged_chunk_is_withheld),
		TEST(a_range_ends_before_the_first_unverified_chunk),
		TEST(a_result_is_trusted_for_a_bounded_time),
		TEST(a_repair_takes_only_the_right_bytes),
		TEST(a_new_copy_does_not_vouch_for_the_old_one),
		TEST(missing_or_damaged_checksums_are_rebuilt),
		TEST(checksums_are_never_made_of_a_damaged_blob),
		TEST(checksums_go_with_their_blob),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
