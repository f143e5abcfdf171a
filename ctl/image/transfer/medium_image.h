/* ctl/image/transfer/medium_image.h: a medium made of an image in the cluster, or of files that are about
 * to be pushed. Reading a file blocks on the network or the disk. */
#ifndef CTL_IMAGE_TRANSFER_MEDIUM_IMAGE_H
#define CTL_IMAGE_TRANSFER_MEDIUM_IMAGE_H

#include "ctl/image/transfer/image_files.h"
#include "ctl/object/image_ref.h"
#include "ctl/system/medium.h"

struct medium_image {
	struct medium medium;
	const struct ctl *ctl;
	const struct image_lists *lists;
	const Pxe__ImageVersion *version;
};

/* `lists` and `version` are borrowed, and *ret_image must not move. An exit code; the error is
 * printed. The medium is released with medium_fini(). */
int medium_image_open(const struct ctl *ctl, struct image_lists *lists,
	const Pxe__ImageVersion *version, struct medium_image *ret_image);

/* Borrows the paths of the list; the list itself may be reordered afterwards. */
void medium_image_local(const struct image_file_at *list, size_t count, struct medium *ret_medium);

#endif
