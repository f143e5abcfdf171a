/* ctl/image/media/disc_whole.h: an ISO image as one file: whether it is complete, and which firmware can boot
 * it. Blocks on the disk. */
#ifndef CTL_IMAGE_MEDIA_DISC_WHOLE_H
#define CTL_IMAGE_MEDIA_DISC_WHOLE_H

#include "ctl/cli/ctl.h"
#include "proto/wire/disk/el_torito.h"

/* `is_iso` is false for a file that cannot be read. */
struct el_torito disc_whole_catalogue(const char *path);

/* Refuses an ISO 9660 image that ends before its volume, a boot image, a partition or its backup
 * partition table does, or within a block of its padding. Any other file passes. CTL_OK, or an exit
 * code after printing the error. */
int disc_whole_check(const struct ctl *ctl, const char *path);
/* Is it a truncated ISO that was written within the last minute? */
bool disc_whole_is_growing(const char *path);

/* ---- an ISO image that is compressed with gzip, xz, zstd or bzip2 */

/* By its content: "gzip", "xz", "zstd" or "bzip2", the program that decompresses it. NULL for any
 * other file. */
const char *disc_compressed_program(const char *path);

/* Writes the ISO to `directory`, under the file's name without the compression's suffix. The caller
 * frees *ret_path in every case. CTL_OK, or an exit code after printing the error. */
int disc_compressed_unpack(
	const struct ctl *ctl, const char *path, const char *directory, char **ret_path);

#endif
