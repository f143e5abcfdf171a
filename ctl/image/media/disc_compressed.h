/* ctl/image/media/disc_compressed.h: an ISO image that is compressed with gzip, xz, zstd or bzip2. Blocks on
 * the disk. */
#ifndef CTL_IMAGE_MEDIA_DISC_COMPRESSED_H
#define CTL_IMAGE_MEDIA_DISC_COMPRESSED_H

#include "ctl/cli/ctl.h"

/* By its content: "gzip", "xz", "zstd" or "bzip2", the program that decompresses it. NULL for any
 * other file. */
const char *disc_compressed_program(const char *path);

/* Writes the ISO to `directory`, under the file's name without the compression's suffix. The caller
 * frees *ret_path in every case. CTL_OK, or an exit code after printing the error. */
int disc_compressed_unpack(
	const struct ctl *ctl, const char *path, const char *directory, char **ret_path);

#endif
