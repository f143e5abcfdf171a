/* ctl/image/transfer/image_set.h: the files of a new image version, collected from one or more sources:
 * directories, files and archives. Blocks on the disk.
 *
 * Start with a zeroed set, add sources, push `files` with image_push_list(), and call
 * image_set_fini() in every case. Functions return CTL_OK, or an exit code after printing the error. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_SET_H
#define CTL_IMAGE_TRANSFER_IMAGE_SET_H

#include "ctl/image/transfer/image_archive.h"
#include "ctl/image/transfer/image_push.h"

/* The path under which an image holds the ISO that it was unpacked from. */
#define IMAGE_SET_ISO "image.iso"

struct image_set {
	struct image_file_at *files;
	size_t file_count;
	struct image_source *sources; /* they keep the unpacked files on the disk */
	size_t source_count;
	bool has_downloads; /* the sources were downloaded or uploaded; set it before adding them */
};

/* Add the files of `path`. With patterns, only the files that match one (image_files_find()). */
int image_set_add(const struct ctl *ctl, struct image_set *set, const char *path,
	enum image_unpack unpack, const char *const *patterns, size_t pattern_count);
/* The path of the ISO that was unpacked; NULL unless exactly one source is an ISO. */
const char *image_set_iso(const struct image_set *set);
/* Add that ISO as IMAGE_SET_ISO; it is read in place, not copied. A second call has no effect.
 * `files` may move. */
int image_set_keep_iso(const struct ctl *ctl, struct image_set *set);
void image_set_fini(struct image_set *set);
/* All of the above for one directory. `origin` may be NULL. */
int image_set_push_directory(
	struct ctl *ctl, const char *image, const char *path, const Pxe__ImageOrigin *origin);

#endif
