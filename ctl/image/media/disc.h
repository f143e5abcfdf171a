/* ctl/image/media/disc.h: disc images ("ISOs") as trees of files. Blocks on the disk.
 *
 * A disc may have several directory trees for the same data; entries that begin at the same block are
 * the same file. Names come from the first of these that the disc has: Rock Ridge, UDF, Joliet, plain
 * ISO 9660. Files that this tree lacks are added from the others (with Rock Ridge, only from UDF), and
 * UDF has the true size of a file of 4 GiB or more that is not split into extents. */
#ifndef CTL_IMAGE_MEDIA_DISC_H
#define CTL_IMAGE_MEDIA_DISC_H

#include "ctl/image/media/unpack.h"

/* Whether the file has the volume descriptors of ISO 9660 or UDF. */
bool disc_is(int fd);
/* Write all entries. CTL_OK, or an exit code after printing the error. */
int disc_unpack(struct unpack *unpack);

#endif
