#include "store/blob/blob_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdalign.h>
#include <string.h>
#include <unistd.h>

#define PROBE_BYTES 4096

static bool take_another(void *last_sha256, const uint8_t sha256[32], uint64_t bytes)
{
	if (bytes == 0 || memcmp(last_sha256, sha256, 32) == 0)
		return true;
	memcpy(last_sha256, sha256, 32);
	return false;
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
	int err = read_block(store, sha256);

	if (err != 0)
		(void)blob_each(store, take_another, sha256); /* for the next call */
	/* These say nothing about the disk. */
	return err == -ENOENT || err == -EMFILE || err == -ENFILE || err == -ENOMEM ? 0 : err;
}
