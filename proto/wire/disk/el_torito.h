/* proto/wire/disk/el_torito.h: which firmware can boot an ISO image, by its boot catalogue (El Torito 1.0;
 * UEFI 2.10 §13.3.2.1).
 *
 * Pure, and total: the image may be any bytes. It is read through a callback, a bounded number of
 * times.
 */
#ifndef PROTO_WIRE_EL_TORITO_H
#define PROTO_WIRE_EL_TORITO_H

#include "proto/wire/disk/efi_fat.h"

#define EL_TORITO_TEXT_BYTES 128

enum el_torito_bios {
	EL_TORITO_BIOS_NONE,
	EL_TORITO_BIOS_NATIVE,   /* "no emulation": the boot program reads the disc itself */
	EL_TORITO_BIOS_EMULATED, /* the firmware presents the boot image as a floppy or hard disk */
};

struct el_torito {
	bool is_compressed; /* it begins like a gzip, xz, zstd, bzip2 or zip file */
	bool is_iso; /* false: the file is not ISO 9660, and the following members are zero */
	enum el_torito_bios bios;
	uint32_t uefi;      /* bits of efi_fat_arch_bit() */
	uint64_t end_bytes; /* the offset at which the catalogue and the boot images have ended */
};

struct el_torito el_torito_read(const struct efi_fat_input *image);

/* `arch` is a client architecture of DHCP. UINT16_MAX stands for any. A file that is not ISO 9660
 * may be a disk image, and counts as bootable unless it is compressed. */
bool el_torito_supports(const struct el_torito *disc, uint16_t arch);

/* "bios, uefi-x64"; "" if no firmware can boot the image. */
const char *el_torito_text(const struct el_torito *disc, char ret_text[EL_TORITO_TEXT_BYTES]);

#endif
