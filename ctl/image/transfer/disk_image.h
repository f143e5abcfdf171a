/* ctl/image/transfer/disk_image.h: pushing a disk image. It is converted once, here, so the agent reads a single
 * format (proto/wire/disk/disk_map.h), and a damaged download is refused before any machine is erased. */
#ifndef CTL_IMAGE_TRANSFER_DISK_IMAGE_H
#define CTL_IMAGE_TRANSFER_DISK_IMAGE_H

#include "ctl/cli/ctl.h"

/* Returns true if the file, which may be compressed, begins like a qcow2 image or a partitioned disk.
 * A hybrid ISO or a kernel is none. Prints nothing. */
bool disk_image_is(const char *path);
/* `path` is raw or qcow2: plain, compressed, or the only file of an archive. Returns an exit code, and
 * prints the result or the error. */
int disk_image_push(
	struct ctl *ctl, const char *image, const char *path, const Pxe__ImageOrigin *origin);

#endif
