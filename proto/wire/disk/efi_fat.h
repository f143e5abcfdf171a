/* proto/wire/disk/efi_fat.h: the architectures for which a FAT file system has a default boot program,
 * such as \EFI\BOOT\BOOTX64.EFI (UEFI 2.10 §3.5.1.1).
 *
 * Pure, and total: the input may be any bytes. It is read a bounded number of times.
 */
#ifndef PROTO_WIRE_EFI_FAT_H
#define PROTO_WIRE_EFI_FAT_H

#include "proto/base/strbuf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EFI_FAT_ANY_ARCH UINT32_MAX

struct efi_fat_input {
	/* False unless all `bytes` were read. */
	bool (*read)(void *ctx, uint64_t offset, void *ret_data, size_t bytes);
	void *ctx;
};

struct efi_fat {
	uint64_t bytes; /* the size that its boot sector states; 0: it is not FAT */
	uint32_t archs; /* bits of efi_fat_arch_bit() */
};

/* The file system that begins at `offset`. */
struct efi_fat efi_fat_read(const struct efi_fat_input *input, uint64_t offset);

/* The bit for a client architecture of DHCP; 0 if that starts no UEFI programs. */
uint32_t efi_fat_arch_bit(uint16_t arch);
/* Appends the architectures' names as items of a list: "uefi-x86, uefi-x64". */
void efi_fat_arch_names(uint32_t archs, struct strbuf *out);

#endif
