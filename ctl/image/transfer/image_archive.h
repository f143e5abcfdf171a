/* ctl/image/transfer/image_archive.h: an ISO image, tar or zip archive as a tree of files. Blocks on the disk.
 *
 * Archives come from outside. One that cannot be read completely is refused, and so is one with an
 * absolute path, "..", a backslash or control character in a name, a path of more than 255 bytes, a
 * name twice, or more data than the disk holds. Devices and the like are left out with a note.
 */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_ARCHIVE_H
#define CTL_IMAGE_TRANSFER_IMAGE_ARCHIVE_H

#include "ctl/cli/ctl.h"
#include "ctl/image/media/temp_tree.h"

enum image_archive_kind {
	IMAGE_ARCHIVE_NONE,
	IMAGE_ARCHIVE_DISC, /* ISO 9660 or UDF */
	IMAGE_ARCHIVE_TAR,  /* also compressed */
	IMAGE_ARCHIVE_ZIP,
};

/* By its name, in any case:
 * .iso .tar .tar.gz .tgz .tar.xz .txz .tar.zst .tzst .tar.bz2 .tbz2 .zip */
bool image_archive_is(const char *name);
/* By the content of the regular file `path`. Kernels, cpio archives and disk images are none. */
enum image_archive_kind image_archive_kind(const char *path);
/* Unpack into `directory`, which is empty and private; at most room_bytes. Links to files and
 * directories of the archive become symbolic links there, which stay inside. A link that leads outside
 * is left out of a disc image, and is an error in other archives. CTL_OK; CTL_USAGE (the archive) or
 * CTL_REFUSED (this machine) after printing the error; then the directory holds a part. */
int image_archive_unpack(
	const struct ctl *ctl, const char *path, const char *directory, uint64_t room_bytes);

/* ---- a path given for an image, unpacked if it is an archive. Blocks on the disk. */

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
