/* ctl/image/root/root_firmware.h: the files of a root file system that some clients load before the kernel.
 * The image holds them beside the squashfs file:
 *
 *   efi/shimx64.efi, efi/grubx64.efi         for Secure Boot; on ARM64 with aa64 in their names
 *   dtb/                                     the kernel's device trees, where U-Boot requests them
 *   config.txt, start4.elf, overlays/, ...   the boot partition of a Raspberry Pi
 */
#ifndef CTL_IMAGE_ROOT_ROOT_FIRMWARE_H
#define CTL_IMAGE_ROOT_ROOT_FIRMWARE_H

#include "ctl/image/root/root_image.h"
#include "ctl/image/root/root_survey.h"

/* Patterns for unsquashfs that cover all of these files outside boot/. */
#define ROOT_FIRMWARE_FOLDERS                                                                      \
	"usr/lib/shim", "usr/lib/grub/*-efi-signed", "usr/lib/raspi-firmware",                     \
		"usr/lib/linux-firmware-raspi", "usr/lib/linux-image-*", "usr/lib/modules/*/dtb",  \
		"usr/lib/firmware/*/device-tree"

/* Returns true if root_firmware_add() may need this file of the tree. Pure. */
bool root_firmware_is_wanted(const char *path);
/* Adds the files for the kernel `version` to the image, and prints what is missing. Blocks on the
 * disk. Returns CTL_OK, or an exit code after printing the error. */
int root_firmware_add(const struct ctl *ctl, const struct root_survey *survey, const char *version,
	enum root_cpu cpu, struct root_image *image);

#endif
