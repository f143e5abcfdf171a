/* node/files/content/content_version.h: versions of images as a whole, for who shows all of their files.
 *
 * Any thread, as content.h. What can be seen here is what can be found by content_find_file().
 */
#ifndef NODE_FILES_CONTENT_CONTENT_VERSION_H
#define NODE_FILES_CONTENT_CONTENT_VERSION_H

#include "node/files/content/content.h"
#include "proto/codec/content_ref.h"
#include "proto/msg/records.pb-c.h"

struct content_version {
	char image[64];
	uint8_t digest[32];
};

/* What "IMAGE" or "IMAGE@DIGITS" means now; folders below it go to ret_folder. Returns 0,
 * -EINVAL, -ENOENT or -EIO. */
int content_version_find(struct content_source *source, const char *path,
	struct content_version *ret_version, char ret_folder[CONTENT_PATH_MAX]);
/* The published version whose digest begins so; 0 or -ENOENT. */
int content_version_of_digest(struct content_source *source, const uint8_t *digest,
	size_t digest_bytes, struct content_version *ret_version);
/* Calls `visit` with the name of each image that has a current version, until it returns false. */
void content_version_each_image(
	struct content_source *source, bool (*visit)(void *ctx, const char *name), void *ctx);
/* Its record with all of its files, to be freed by pxe__image_version__free_unpacked(); NULL: it is
 * gone, or the list of its files is not here yet, and comes now. */
Pxe__ImageVersion *content_version_load(
	struct content_source *source, const struct content_version *version);
/* Is one that was found still there? Cheap. */
bool content_version_exists(struct content_source *source, const struct content_version *version);
/* A file of a version by its hash, as content_open_blob(). */
int content_version_open(struct content_source *source, const uint8_t sha256[32], uint64_t bytes,
	struct content_file *ret_file);

#endif
