/* ctl/image/efi/pe_signer.h: the names in Authenticode signatures and in shim's vendor certificates, read
 * with GnuTLS. Pure. Nothing is verified: a name is what the file claims.
 *
 * The input may be hostile. Texts in the results are printable ASCII. */
#ifndef CTL_IMAGE_EFI_PE_SIGNER_H
#define CTL_IMAGE_EFI_PE_SIGNER_H

#include "proto/base/sha256.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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

/* Read a PKCS #7 SignedData, which may be followed by padding. False if it is malformed. */
bool pe_signer_read(const uint8_t *data, size_t bytes, struct pe_signer *ret_signer);
/* Read the subjects of one DER certificate, or of those in EFI signature lists (UEFI 2.10 §32.4.1).
 * Returns their number, at most `max`. */
size_t pe_signer_read_subjects(
	const uint8_t *data, size_t bytes, struct pe_name *ret_names, size_t max);
/* Is `name` the signer or one of its issuers? */
bool pe_signer_has(const struct pe_signer *signer, const struct pe_name *name);
/* Copy bytes as a string, with '?' for all that are not printable ASCII; truncated to fit. */
void pe_signer_text(const void *data, size_t bytes, char *ret_text, size_t text_bytes);

#endif
