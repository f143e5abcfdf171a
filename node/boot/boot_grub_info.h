/* node/boot/boot_grub_info.h: what a GRUB program for UEFI can do, as far as the choice of a boot
 * loader depends on it. Pure. */
#ifndef NODE_BOOT_BOOT_GRUB_INFO_H
#define NODE_BOOT_BOOT_GRUB_INFO_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>
#include <stddef.h>

struct boot_grub_info {
	unsigned major, minor; /* upstream version, from its SBAT data; 0.0: it has none */
	bool has_tftp;         /* the builds on Debian's and Ubuntu's discs lack the module */
};

/* Inspects the files of images. Any thread. */
struct boot_grub_reader {
	/* 1; 0: the version has no such file; negative: this node cannot read it now. */
	int (*read)(void *ctx, const Pxe__ImageVersion *version, const char *path,
		struct boot_grub_info *ret_info);
	void *ctx;
};

/* Total: `program` may be any bytes. */
struct boot_grub_info boot_grub_info_of(const void *program, size_t bytes);

#endif
