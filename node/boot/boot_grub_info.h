/* node/boot/boot_grub_info.h: what a GRUB program for UEFI can do, as far as the choice of a boot
 * loader depends on it. Pure. */
#ifndef NODE_BOOT_BOOT_GRUB_INFO_H
#define NODE_BOOT_BOOT_GRUB_INFO_H

#include <stdbool.h>
#include <stddef.h>

struct boot_grub_info {
	unsigned major, minor; /* upstream version, from its SBAT data; 0.0: it has none */
	bool has_tftp;         /* the builds on Debian's and Ubuntu's discs lack the module */
};

/* Total: `program` may be any bytes. */
struct boot_grub_info boot_grub_info_of(const void *program, size_t bytes);

#endif
