/* ctl/image/loaders_from.h: boot loaders that no Debian package has, from files that the operator
 * downloaded: iPXE's signed release, and wimboot. Blocks on the disk.
 *
 * Both functions append to a list of files, and return CTL_OK or an exit code after printing the
 * error. They refuse files that would fail on any machine; Secure Boot is efi_report.h's subject. */
#ifndef CTL_IMAGE_LOADERS_FROM_H
#define CTL_IMAGE_LOADERS_FROM_H

#include "ctl/cli/command.h"
#include "ctl/image/transfer/image_files.h"

/* `top` is the unpacked ipxeboot.tar.gz, or its directory ipxeboot. Reads --from and --shim. The list
 * may hold the files of the package ipxe: its BIOS programs stay, and its UEFI programs are replaced. */
int loaders_from_ipxe(const struct ctl *ctl, const struct invocation *in, const char *top,
	struct image_file_at **files, size_t *count);
int loaders_from_wimboot(
	const struct ctl *ctl, const char *source, struct image_file_at **files, size_t *count);

#endif
