/* ctl/image/efi/pe_info.h: what an EFI program (a PE/COFF file) says about itself: its signers, its SBAT
 * generations, and whether it is a shim or a unified kernel image. Pure.
 *
 * This only reports. It verifies no signature and no digest, so a file that was modified after signing
 * still shows its signer, and the result must never grant anything.
 *
 * The input may be hostile. Texts in the results are printable ASCII, and entries beyond the limits
 * below are ignored. */
#ifndef CTL_IMAGE_EFI_PE_INFO_H
#define CTL_IMAGE_EFI_PE_INFO_H

#include "proto/base/sha256.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PE_SIGNERS_MAX 4
#define PE_VENDORS_MAX 16
#define PE_SBAT_MAX    24
#define PE_HEAD_BYTES  16384 /* enough for the section table */

#define PE_MACHINE_X86   0x014c
#define PE_MACHINE_X64   0x8664
#define PE_MACHINE_ARM64 0xaa64

#define PE_NAME_BYTES 80
#define PE_CHAIN_MAX  6

/* An X.509 distinguished name. */
struct pe_name {
	char text[PE_NAME_BYTES];     /* its common name, truncated to fit */
	uint8_t sha256[SHA256_BYTES]; /* of its DER encoding, for comparisons */
};

enum pe_authority { PE_AUTHORITY_OTHER, PE_AUTHORITY_MICROSOFT_2011, PE_AUTHORITY_MICROSOFT_2023 };

struct pe_signer {
	enum pe_authority authority;
	/* The signer, then each issuer as far as the signature names it. At least one. */
	struct pe_name chain[PE_CHAIN_MAX];
	size_t chain_count;
};

enum pe_kind {
	PE_NONE,    /* not a PE file */
	PE_DAMAGED, /* see pe_info.damage */
	PE_PROGRAM,
	PE_SHIM, /* it has a .vendor_cert section */
	PE_UKI,  /* it has a .linux section */
};

/* Components and their generations (SBAT.md in shim's sources), without the "sbat" line. */
struct pe_sbat {
	struct {
		char name[48];
		uint32_t generation;
	} entries[PE_SBAT_MAX];
	size_t count;
	uint32_t date; /* of a level, YYYYMMDDNN; otherwise 0 */
};

struct pe_info {
	enum pe_kind kind;
	const char *damage; /* PE_DAMAGED: "it is truncated"; static. All else is then zero. */
	uint16_t machine;
	struct pe_signer signers[PE_SIGNERS_MAX];
	size_t signer_count; /* 0: unsigned */
	struct pe_sbat sbat;
	bool has_tftp; /* for a GRUB: it has the TFTP module, by the test that the nodes use */

	/* Only for a shim. */
	struct pe_sbat level; /* the minimum generations that it stores in a machine by default */
	struct pe_name vendors[PE_VENDORS_MAX]; /* the certificates that it trusts */
	size_t vendor_count;
	bool is_ipxe_shim;     /* as NAME-shim.efi, it loads NAME.efi */
	char second_stage[24]; /* the file that it loads otherwise; "": not known */
};

void pe_info_read(const uint8_t *data, size_t bytes, struct pe_info *ret_info);
/* Needs only the first PE_HEAD_BYTES of the file. */
bool pe_info_is_uki(const uint8_t *data, size_t bytes);
/* "uefi-x64"; "another architecture" for those without a name here. Static. */
const char *pe_info_arch(uint16_t machine);
/* Is `name` the signer or one of its issuers? */
bool pe_signer_has(const struct pe_signer *signer, const struct pe_name *name);

#endif
