/* ctl/image/transfer/image_source.h: a path given for an image, unpacked if it is an archive. Blocks on the disk. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_SOURCE_H
#define CTL_IMAGE_TRANSFER_IMAGE_SOURCE_H

#include "ctl/image/media/temp_tree.h"

/* Which files are unpacked. */
enum image_unpack {
	IMAGE_UNPACK_BY_NAME,    /* those whose name ends like an archive's */
	IMAGE_UNPACK_BY_CONTENT, /* those, and files whose content is an ISO, tar or zip archive */
	IMAGE_UNPACK_NEVER,
};

/* What `path` names, as a directory or file that image_files_read() takes: an archive is unpacked
 * into a tree that image_source_close() removes. */
struct image_source {
	char path[4096];
	char iso[4096]; /* the ISO image that was unpacked; "": the source is something else */
	struct temp_tree tree; /* not open unless an archive was unpacked */
};
int image_source_open(const struct ctl *ctl, const char *path, enum image_unpack unpack,
	struct image_source *ret_source);
void image_source_close(struct image_source *source);

#endif
