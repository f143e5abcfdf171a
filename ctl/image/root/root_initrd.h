/* ctl/image/root/root_initrd.h: what an initial RAM disk can mount as the root. Blocks on the disk.
 *
 * It is one cpio archive or several, packed or not, one behind the other: of the first packed one
 * on, it is the last (initramfs, buffer-format.rst in the kernel's documentation).
 */
#ifndef CTL_IMAGE_ROOT_ROOT_INITRD_H
#define CTL_IMAGE_ROOT_ROOT_INITRD_H

#include "proto/rule/profile/root_args.h"

#include <stddef.h>

/* 0, or -EINVAL with what is wrong. */
int root_initrd_read(
	const char *path, enum root_system *ret_system, char *ret_error, size_t error_bytes);

#endif
