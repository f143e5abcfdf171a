/* ctl/image/transfer/image_guard.h: keeps the result of a failed download, a web page or an empty file, from
 * replacing the content of an image. Reads the files, and queries the cluster if one is suspect.
 *
 * Such a file replaces content if the current version has content under the same path. In a version
 * without directories, as URLs and single files make it, it also does if content disappears. In a
 * large tree, a text file may become empty.
 *
 * A text, such as a JSON error or a Git LFS pointer, counts as such a file if it replaces a binary one.
 *
 * That needs a confirmation if the file is a download, or if the old one is booted (boot_files.h).
 * Any other file may have been changed on purpose, and gets a warning.
 *
 * It also keeps boot loaders and root file systems from being removed or replaced by accident. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_GUARD_H
#define CTL_IMAGE_TRANSFER_IMAGE_GUARD_H

#include "ctl/image/transfer/image_files.h"

/* Profiles that the cluster will have after the push, besides its present ones. */
struct image_planned {
	const Pxe__Profile **profiles;
	size_t count;
};

/* Before a push: asks or warns if content would be replaced, and prints a warning if the
 * new version has no content at all. CTL_OK, or an exit code after printing the reason. */
int image_guard_confirm(struct ctl *ctl, const struct image_files *files);
/* For a preview: prints the question as a warning. */
int image_guard_warn(struct ctl *ctl, const struct image_files *files, struct image_planned planned,
	bool *ret_has_warned);

/* *ret_version is NULL if the image has no current version. Returns as image_guard_confirm(). */
int image_guard_current(struct ctl *ctl, const char *name, const Pxe__ImageVersion **ret_version);

/* Before the image `name` is removed, or with `next` replaced: asks if it would lose the boot
 * loaders that the nodes look for under that name. Returns as image_guard_confirm(). */
int image_guard_loaders(struct ctl *ctl, const char *name, const Pxe__ImageVersion *next);

#endif
