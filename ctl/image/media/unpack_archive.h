/* ctl/image/media/unpack_archive.h: tar and zip archives, read by libarchive, with the checks for completeness
 * that it lacks. Blocks on the disk. */
#ifndef CTL_IMAGE_MEDIA_UNPACK_ARCHIVE_H
#define CTL_IMAGE_MEDIA_UNPACK_ARCHIVE_H

#include "ctl/image/media/unpack.h"

/* Whether the file begins like such an archive. A compressed file that is truncated before its content
 * shows counts as tar, so that it is refused. */
bool unpack_archive_is_tar(int fd);
bool unpack_archive_is_zip(int fd);
/* Whether the file ends like a zip archive, as a self-extracting one does. */
bool unpack_archive_ends_as_zip(int fd, uint64_t bytes);

/* Write all entries. CTL_OK, or an exit code after printing the error. */
int unpack_archive_tar(struct unpack *unpack);
int unpack_archive_zip(struct unpack *unpack);
/* The size that a tar or zip archive states for its first regular file; 0 for other files. */
uint64_t unpack_archive_first_bytes(int fd);
/* Prints why a file of no known kind cannot be unpacked, and returns the exit code. */
int unpack_archive_refuse(struct unpack *unpack);

#endif
