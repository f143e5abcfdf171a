/* proto/diag/codes/secure_boot.h: Secure Boot. */
#ifndef PROTO_DIAG_CODES_SECURE_BOOT_H
#define PROTO_DIAG_CODES_SECURE_BOOT_H

#include "proto/diag/diag.h"

DIAG_CODE(efi_unverified, "The signer of a file was not verified.", "", "");
DIAG_CODE(efi_unsigned, "An EFI program is not signed.", "", "");
DIAG_CODE(efi_untrusted, "The shim does not trust the signer of a program.", "", "");
DIAG_CODE(efi_authority_missing, "A program lacks the signature of one of Microsoft's authorities.",
	"", "");
DIAG_CODE(efi_damaged, "An EFI program is damaged.", "", "");
DIAG_CODE(sbat_revoked, "A program's SBAT data is too old or missing.", "", "");
DIAG_HARM(sbat_raised, "The shim raises a machine's SBAT level.", "", "");
DIAG_CODE(sbat_first, "The cluster's first shim may raise a machine's SBAT level.", "", "");
DIAG_CODE(shim_invalid, "The file is not a shim for this architecture.", "", "");
DIAG_CODE(shim_unused, "The profile does not load its shim.",
	". After kernel, add: iseq ${efi/SecureBoot:int8} 1 && shim {{image_url}}/%.200s ||", "");
DIAG_VARIANT(shim_unused, dropped, ". If Secure Boot needs it: pxectl profile set %s --shim %s");
DIAG_CODE(shim_without_grub, "The shim has no usable GRUB in its directory.", "", "");
DIAG_CODE(shim_grub_no_http, "The shim's GRUB has no network after UEFI HTTP Boot.",
	", or use signed iPXE and run pxectl profile set %.63s --chain ipxe", "");
DIAG_CODE(uki_overridden, "The profile replaces the arguments or initrd of a unified kernel image.",
	". To boot it as it is, use --args none --initrd none --uki yes", "");
DIAG_VARIANT(uki_overridden, option,
	": use --%s none. To pass them anyway, which may work without Secure Boot, add --uki no");
DIAG_CODE(uki_unknown, "It is not known whether the kernel is a unified kernel image.",
	". If it is a unified kernel image, add: --uki yes", "");
DIAG_CODE(uki_invalid, "The kernel is not a unified kernel image.", "", "");

#endif
