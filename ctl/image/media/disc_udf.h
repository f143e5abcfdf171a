/* ctl/image/media/disc_udf.h: the UDF file system of a disc image, read by libudfread. Blocks on the disk.
 *
 * libudfread reads what mastering programs write. It cannot read what only a writable file system has:
 * blocks other than 2048 bytes, virtual or sparable partitions, fragmented directories, deleted
 * entries. Such an image is refused. */
#ifndef CTL_IMAGE_MEDIA_DISC_UDF_H
#define CTL_IMAGE_MEDIA_DISC_UDF_H

#include "ctl/image/media/disc_list.h"

struct disc_udf;

/* `unpack` must outlive the reader. */
struct disc_udf *disc_udf_new(struct unpack *unpack);
void disc_udf_free(struct disc_udf *udf);

/* The functions below return CTL_OK, or an exit code after printing the error. */
int disc_udf_list(struct disc_udf *udf, struct disc_list *list);
/* After the listing: write the file entry->udf_path as entry->path. */
int disc_udf_copy(struct disc_udf *udf, const struct disc_entry *entry);

#endif
