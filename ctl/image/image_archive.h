/* ctl/image/image_archive.h: an ISO image, tar or zip archive as a tree of files, by libarchive. Blocks
 * on the disk.
 *
 * Archives come from outside: what is odd is refused whole, with the entry named: absolute paths,
 * "..", backslashes and control bytes, names of more than 255 bytes, links that leave the tree, a
 * name twice, an archive that is cut or damaged, more than the disk holds. Devices and the like are
 * left out with a note.
 */
#ifndef CTL_IMAGE_IMAGE_ARCHIVE_H
#define CTL_IMAGE_IMAGE_ARCHIVE_H

#include "ctl/talk/ctl.h"

#define IMAGE_ARCHIVE_ENTRIES_MAX 65536

/* By its name, in any case:
 * .iso .tar .tar.gz .tgz .tar.xz .txz .tar.zst .tzst .tar.bz2 .tbz2 .zip */
bool image_archive_is(const char *name);
enum image_archive_kind { IMAGE_ARCHIVE_NONE, IMAGE_ARCHIVE_DISC };
/* By the content of the regular file `path`. */
enum image_archive_kind image_archive_kind(const char *path);
/* Unpack into `directory`, which is empty and nobody else's; at most room_bytes. Links to files and
 * directories of the archive become symbolic links there, which stay inside. CTL_OK; CTL_USAGE (the
 * archive) or CTL_REFUSED (this machine) after telling; then the directory holds a part. */
int image_archive_unpack(
	const struct ctl *ctl, const char *path, const char *directory, uint64_t room_bytes);

#endif
