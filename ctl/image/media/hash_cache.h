/* ctl/image/media/hash_cache.h: the hashes of an image's large files, kept between runs in
 * $XDG_CACHE_HOME/pxectl/hashes. Blocks on the disk. A missing or damaged cache only costs time.
 *
 * An entry applies while the file's device, inode, size, mtime and ctime are the same. Programs cannot
 * set the ctime, so it reveals every change to a file that hash_cache_admits() has accepted. */
#ifndef CTL_IMAGE_MEDIA_HASH_CACHE_H
#define CTL_IMAGE_MEDIA_HASH_CACHE_H

#include "ctl/image/media/image_hash.h"

struct hash_cache {
	char *path; /* NULL: the user has no cache directory */
	struct hash_cache_entry *entries;
	size_t count;
};

void hash_cache_open(const char *image, struct hash_cache *ret_cache);
/* Looks up file->stamp, and sets file->sha256 if it returns true. Any thread may call it. */
bool hash_cache_find(const struct hash_cache *cache, int fd, struct image_hash *file);
/* Will every later change of the open file alter `stamp`? Call it before reading the file. */
bool hash_cache_admits(int fd, const struct image_stamp *stamp);
/* Replaces the stored entries with those of the cacheable files. */
void hash_cache_close(struct hash_cache *cache, const struct image_hash *files, size_t count);
/* Opens a file for reading, if possible without changing its atime, which the cache may rely on. */
int hash_cache_open_source(const char *path, int flags);

#endif
