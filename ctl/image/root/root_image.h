/* ctl/image/root/root_image.h: a root file system as the files of an image that diskless machines boot:
 *
 *   vmlinuz, initrd.img        the tree's newest kernel, or the one that is named
 *   live/filesystem.squashfs   the whole tree
 *   root.yaml                  what its initrd is, for whoever makes a profile of it (root_facts.h)
 *   root.SYSTEM                the same, under the name of the initrd's system (root_args.h)
 *   others                     what some clients load before the kernel (root_firmware.h)
 *
 * Blocks on the disk and on the programs of squashfs-tools. A source is read twice: before anything
 * is packed, it is known whether machines can boot it.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_IMAGE_H
#define CTL_IMAGE_ROOT_ROOT_IMAGE_H

#include "ctl/image/media/temp_tree.h"
#include "ctl/image/root/root_survey.h"
#include "ctl/image/transfer/image_files.h"
#include "proto/rule/profile/root_args.h"

struct root_image {
	struct temp_tree tree;
	struct image_file_at *files; /* as image_files_find() gives them */
	size_t file_count;
};

/* `source`: a directory, a tar, "-" for a tar on standard input, or a finished squashfs file.
 * CTL_OK, or an exit code after telling; root_image_fini() in both cases. */
int root_image_make(const struct ctl *ctl, const char *source, const struct root_wanted *wanted,
	struct root_image *ret_image);
void root_image_fini(struct root_image *image);

#endif
