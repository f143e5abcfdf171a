/* ctl/image/media/image_hash.h: SHA-256 of many files, several at a time: as many as this machine has
 * processors. Blocks on the disk. */
#ifndef CTL_IMAGE_MEDIA_IMAGE_HASH_H
#define CTL_IMAGE_MEDIA_IMAGE_HASH_H

#include "ctl/cli/ctl.h"

#include <sys/stat.h>
#include <time.h>

/* What a file was when it was read; another one means that it was changed since. */
struct image_stamp {
	uint64_t bytes;
	struct timespec modified, changed;
	dev_t device;
	ino_t inode;
};

struct image_hash {
	const char *source; /* in: where it is */
	uint64_t expected;  /* in: bytes, for the progress */
	uint8_t sha256[32];
	struct image_stamp stamp;
	int error; /* as image_hash_one() */
	bool is_cacheable;
};

struct image_stamp image_stamp_of(const struct stat *st);
bool image_stamp_same(const struct image_stamp *a, const struct image_stamp *b);
/* CTL_OK; CTL_USAGE or CTL_CONFLICT (a file changed while it was read) after telling the first file
 * that it is about. Unless `live_image` is NULL, the hashes are cached under that name, and a file that
 * changes or vanishes only gets its `error`. */
int image_hash_files(
	const struct ctl *ctl, const char *live_image, struct image_hash *files, size_t count);
/* Prints an error of image_hash_one(), and returns its exit code. */
int image_hash_refuse(const struct ctl *ctl, const char *source, int error);
/* One file on the calling thread, and no word of it. 0 or errno; EAGAIN: it was changed meanwhile. */
int image_hash_one(struct image_hash *file);

/* Prints that a source of an image cannot be read, for an errno. Returns CTL_USAGE. */
int image_refuse_read(const struct ctl *ctl, const char *source, int error);

/* Opens a file for reading, if possible without changing its atime, which the cache may rely on. */
int hash_cache_open_source(const char *path, int flags);

#endif
