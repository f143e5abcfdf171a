/* ctl/image/transfer/image_diff.h: how two versions of an image differ, file by file. Pure. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_DIFF_H
#define CTL_IMAGE_TRANSFER_IMAGE_DIFF_H

#include "ctl/cli/ctl.h"

struct image_diff_line {
	const Pxe__ImageFile *before, *after; /* NULL: the file was added, or removed */
};

/* The differences from `before` to `after` in byte order of the paths, for which the lists are
 * sorted. Heap (free()); *ret_count 0: they hold the same. */
struct image_diff_line *image_diff(
	Pxe__ImageVersion *before, Pxe__ImageVersion *after, size_t *ret_count);

#endif
