#include "ctl/cluster/signature_list.h"

#include <endian.h>
#include <gnutls/gnutls.h>
#include <stdint.h>
#include <string.h>

/* EFI_CERT_X509_GUID, a5c059a1-94e4-4aa7-87b5-ab155c2bf072. */
static const uint8_t type[16] = {0xa1, 0x59, 0xc0, 0xa5, 0xe4, 0x94, 0xa7, 0x4a, 0x87, 0xb5, 0xab,
	0x15, 0x5c, 0x2b, 0xf0, 0x72};
/* The entry's SignatureOwner, which the firmware setup displays: an arbitrary GUID. */
static const uint8_t owner[16] = {0x3e, 0x8d, 0x51, 0x6c, 0x27, 0xb9, 0x0a, 0x4f, 0x9d, 0x64, 0x70,
	0x78, 0x65, 0x63, 0x6c, 0x75};

bool signature_list_write(FILE *out, const char *pem)
{
	const gnutls_datum_t text = {(unsigned char *)(uintptr_t)pem, (unsigned)strlen(pem)};
	uint32_t sizes[3]; /* of the list, of its header, and of each entry */
	gnutls_datum_t der;

	if (gnutls_pem_base64_decode2("CERTIFICATE", &text, &der) != 0)
		return false;
	sizes[0] = htole32((uint32_t)(sizeof type + sizeof sizes + sizeof owner) + der.size);
	sizes[1] = 0;
	sizes[2] = htole32((uint32_t)sizeof owner + der.size);
	fwrite(type, 1, sizeof type, out);
	fwrite(sizes, 1, sizeof sizes, out);
	fwrite(owner, 1, sizeof owner, out);
	fwrite(der.data, 1, der.size, out);
	gnutls_free(der.data);
	return true;
}
