/* ctl/image/root/root_path.h: what the paths of a root file system mean for its image. Pure.
 *
 * Paths are relative to the tree's top, without '/' or "./" in front.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_PATH_H
#define CTL_IMAGE_ROOT_ROOT_PATH_H

#include <stdbool.h>
#include <stddef.h>

#define ROOT_VERSION_BYTES 128

enum root_fate {
	ROOT_KEPT,
	ROOT_LEFT_OUT, /* made anew at each boot, or of use to nobody there */
	ROOT_SECRET,   /* every machine needs its own: keys of the SSH server */
};
/* Folders whose content is left out stay, empty. */
enum root_fate root_path_fate(const char *path, bool is_folder);
/* A folder that need not be read: nothing in it is kept or looked for. */
bool root_path_is_void(const char *folder);

enum root_part { ROOT_KERNEL, ROOT_INITRD, ROOT_CONFIG };
/* A kernel, its initial RAM disk or its configuration, by the names that distributions give them;
 * the kernel's version is in ret_version. */
bool root_path_part(
	const char *path, enum root_part *ret_part, char ret_version[ROOT_VERSION_BYTES]);

/* The name without '/' and "./" in front and '/' behind; "" for the top. False: it holds "..", or
 * does not fit. */
bool root_path_plain(const char *name, char *ret_path, size_t path_bytes);

#endif
