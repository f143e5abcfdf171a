/* node/files/content/cache/content_cache.h: the indexes of the file lists that are too large for their
 * version's record. A list never changes; its name is its digest.
 *
 * Any thread. Whether a version may be seen is asked of the state each time; only its list is kept
 * here.
 */
#ifndef NODE_FILES_CONTENT_CONTENT_CACHE_H
#define NODE_FILES_CONTENT_CONTENT_CACHE_H

#include "node/files/images/relay/relay.h"
#include "proto/msg/records.pb-c.h"
#include "store/blob/blob.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct content_cache;

struct content_cache *content_cache_new(void);
void content_cache_free(struct content_cache *cache);
/* Look `path` up in the list of this digest; if it is not there, the one path that differs in case
 * only. 1: found, hash and size are filled in; 0: the list is here and has no such file; -1: the
 * list is not here; 2: as 1, but manifest_path_is_miscased() is true of the file. */
int content_cache_find(struct content_cache *cache, const uint8_t digest[32], const char *path,
	uint8_t ret_sha256[32], uint64_t *ret_bytes);
/* Reads the list of a version, on one thread for all; the longest unused list makes room. 0, or as
 * version_list_read_sound(). */
int content_cache_add_list(
	struct content_cache *cache, struct blob_store *blobs, const Pxe__ImageVersion *version);
/* The list of this digest is on its way by `relay`, a share of which is kept: when it is whole,
 * content_cache_add_list() has it, also on a disk without room. */
void content_cache_await_list(
	struct content_cache *cache, const uint8_t digest[32], struct relay *relay);
/* From a list that is here into version->files. 0; -ENOENT: it is not; -EIO. */
int content_cache_fill(struct content_cache *cache, Pxe__ImageVersion *version);

#endif
