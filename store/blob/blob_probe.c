#include "store/blob/blob_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdalign.h>
#include <string.h>
#include <unistd.h>

#define PROBE_BYTES  4096
#define PROBE_OTHERS 8u /* blobs that are tried after a failure */

/* The blobs that follow `last` in the order of their hashes, which continues with the lowest. */
struct successors {
	const uint8_t *last;
	uint8_t sha256[PROBE_OTHERS + 1][32];
	size_t count;
};

static bool precedes(const uint8_t last[32], const uint8_t one[32], const uint8_t other[32])
{
	bool is_above = memcmp(one, last, 32) > 0;

	return is_above != (memcmp(other, last, 32) > 0) ? is_above : memcmp(one, other, 32) < 0;
}

static bool add_successor(void *ctx, const uint8_t sha256[32], uint64_t bytes)
{
	struct successors *next = ctx;
	size_t at = next->count;

	if (bytes == 0 || memcmp(next->last, sha256, 32) == 0)
		return true;
	for (; at > 0 && precedes(next->last, sha256, next->sha256[at - 1]); at--)
		memcpy(next->sha256[at], next->sha256[at - 1], 32);
	memcpy(next->sha256[at], sha256, 32);
	next->count += next->count < PROBE_OTHERS;
	return true;
}

static int read_block(struct blob_store *store, const uint8_t sha256[32])
{
	alignas(PROBE_BYTES) uint8_t block[PROBE_BYTES];
	int fd = blob_open(store, sha256, NULL);

	if (fd < 0)
		return fd;
	/* Where the file system refuses this, the page cache may answer. */
	(void)fcntl(fd, F_SETFL, O_DIRECT);
	int err = blob_pread(fd, block, sizeof block, 0) < 0 ? -errno : 0;

	close(fd);
	return err == -EINVAL ? 0 : err; /* direct reads need another alignment there */
}

int blob_watch_probe(struct blob_store *store, uint8_t sha256[32])
{
	struct successors next = {.last = sha256};
	int err = read_block(store, sha256);

	if (err != 0)
		(void)blob_each(store, add_successor, &next);
	for (size_t i = 0; i < next.count && err != 0; i++) {
		memcpy(sha256, next.sha256[i], 32);
		err = read_block(store, sha256);
	}
	/* These say nothing about the disk. */
	return err == -ENOENT || err == -EMFILE || err == -ENFILE || err == -ENOMEM ? 0 : err;
}
