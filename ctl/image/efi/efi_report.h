/* ctl/image/efi/efi_report.h: an EFI program's signers, and which Secure Boot machines will refuse it,
 * as findings. Pure but for efi_report_print().
 *
 * The findings compare names and SBAT generations (pe_info.h). They assume that firmware trusts
 * Microsoft's UEFI authorities and no other key, and they do not know its revocation list (dbx). */
#ifndef CTL_IMAGE_EFI_EFI_REPORT_H
#define CTL_IMAGE_EFI_EFI_REPORT_H

#include "ctl/image/efi/efi_set.h"
#include "proto/finding/finding.h"

#define EFI_REPORT_WHAT   "secure boot"
#define EFI_REPORT_CAVEAT "signatures are read, not verified"

/* Append one FINDING_OK that describes the program, and then its warnings. `shim` is the one that
 * verifies it, or NULL if the firmware does. The SBAT levels of all shims in `set` count, because a
 * machine keeps the newest that it has seen. */
void efi_report_program(const struct efi_set *set, const struct efi_program *program,
	const struct efi_program *shim, struct findings *list);
/* The same for each boot loader in the set; kernels and files that are not programs are skipped. */
void efi_report_loaders(const struct efi_set *set, struct findings *list);
/* Warn if a shim in `set` has a newer SBAT level than all those of its architecture in `before`. */
void efi_report_rise(
	const struct efi_set *before, const struct efi_set *set, struct findings *list);
/* The boot loaders as a JSON array, which the caller frees; NULL if there are none. */
char *efi_report_json(const struct efi_set *set);
/* Print findings on stderr: warnings always, the rest unless -q is given. */
void efi_report_print(const struct ctl *ctl, const struct findings *list);

#endif
