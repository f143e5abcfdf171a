#include "ctl/image/efi/pe_signer.h"

#include "proto/base/little_endian.h"

#include <gnutls/pkcs7.h>
#include <gnutls/x509.h>
#include <string.h>

#define SIGNER_DER_MAX          (256u * 1024) /* real signatures have about 10 KiB */
#define SIGNER_CERTIFICATES_MAX 16
#define SIGNER_SERIAL_BYTES     64
#define LIST_HEADER_BYTES       28 /* EFI_SIGNATURE_LIST */
#define GUID_BYTES              16

/* EFI_CERT_X509_GUID */
static const uint8_t x509_guid[GUID_BYTES] = {0xa1, 0x59, 0xc0, 0xa5, 0xe4, 0x94, 0xa7, 0x4a, 0x87,
	0xb5, 0xab, 0x15, 0x5c, 0x2b, 0xf0, 0x72};

struct certificate {
	struct pe_name subject, issuer;
	uint8_t serial[SIGNER_SERIAL_BYTES];
	size_t serial_bytes;
};

void pe_signer_text(const void *data, size_t bytes, char *ret_text, size_t text_bytes)
{
	const char *from = data;
	size_t i;

	for (i = 0; i < bytes && i + 1 < text_bytes; i++) {
		ret_text[i] = from[i];
		if (from[i] < ' ' || from[i] > '~')
			ret_text[i] = '?';
	}
	ret_text[i] = '\0';
}

static bool is_same(const struct pe_name *a, const struct pe_name *b)
{
	return memcmp(a->sha256, b->sha256, sizeof a->sha256) == 0;
}

/* The DER SEQUENCE at the start of `data`, because GnuTLS rejects padding. Size 0: there is none.
 * Certificates and signatures are longer than 127 bytes, so they have the long form of length. */
static gnutls_datum_t sequence_at(const uint8_t *data, size_t bytes)
{
	gnutls_datum_t der = {.data = (uint8_t *)(uintptr_t)data}; /* only read */
	size_t header, length = 0;

	if (bytes < 5 || data[0] != 0x30 || data[1] < 0x81 || data[1] > 0x83)
		return der;
	header = 2 + (data[1] & 0x7fu);
	for (size_t i = 2; i < header; i++)
		length = length << 8 | data[i];
	if (length <= bytes - header && length <= SIGNER_DER_MAX)
		der.size = (unsigned)(header + length);
	return der;
}

static void read_name(const gnutls_datum_t *der, struct pe_name *ret_name)
{
	char text[512];
	size_t bytes = sizeof text;

	sha256_of(der->data, der->size, ret_name->sha256);
	if (gnutls_x509_rdn_get_by_oid(der, GNUTLS_OID_X520_COMMON_NAME, 0, 0, text, &bytes) == 0 &&
		bytes > 0 && bytes < sizeof text)
		pe_signer_text(text, bytes, ret_name->text, sizeof ret_name->text);
	else
		strcpy(ret_name->text, "an unnamed key");
}

static bool read_certificate(const uint8_t *data, size_t bytes, struct certificate *ret_certificate)
{
	gnutls_datum_t der = sequence_at(data, bytes), subject = {0}, issuer = {0};
	gnutls_x509_crt_t crt;
	bool is_read;

	if (der.size == 0 || gnutls_x509_crt_init(&crt) != 0)
		return false;
	ret_certificate->serial_bytes = sizeof ret_certificate->serial;
	is_read = gnutls_x509_crt_import(crt, &der, GNUTLS_X509_FMT_DER) == 0 &&
		  gnutls_x509_crt_get_raw_dn(crt, &subject) == 0 &&
		  gnutls_x509_crt_get_raw_issuer_dn(crt, &issuer) == 0 &&
		  gnutls_x509_crt_get_serial(
			  crt, ret_certificate->serial, &ret_certificate->serial_bytes) == 0;
	if (is_read) {
		read_name(&subject, &ret_certificate->subject);
		read_name(&issuer, &ret_certificate->issuer);
	}
	gnutls_free(subject.data);
	gnutls_free(issuer.data);
	gnutls_x509_crt_deinit(crt);
	return is_read;
}

/* ---- signatures */

static size_t read_certificates(gnutls_pkcs7_t pkcs7, struct certificate *ret_certificates)
{
	gnutls_datum_t der;
	size_t count = 0;

	for (unsigned i = 0;
		i < SIGNER_CERTIFICATES_MAX && gnutls_pkcs7_get_crt_raw2(pkcs7, i, &der) == 0;
		i++) {
		count += read_certificate(der.data, der.size, &ret_certificates[count]);
		gnutls_free(der.data);
	}
	return count;
}

bool pe_signer_has(const struct pe_signer *signer, const struct pe_name *name)
{
	for (size_t i = 0; i < signer->chain_count; i++)
		if (is_same(&signer->chain[i], name))
			return true;
	return false;
}

/* False at a self-signed certificate, in a loop, and when the chain is full. */
static bool extend_chain(struct pe_signer *signer, const struct pe_name *name)
{
	if (signer->chain_count == PE_CHAIN_MAX || pe_signer_has(signer, name))
		return false;
	signer->chain[signer->chain_count++] = *name;
	return true;
}

/* A SignerInfo names its certificate by issuer and serial number (RFC 2315 §9.2). */
static void read_chain(
	gnutls_pkcs7_t pkcs7, const gnutls_pkcs7_signature_info_st *info, struct pe_signer *signer)
{
	struct certificate all[SIGNER_CERTIFICATES_MAX];
	size_t count = read_certificates(pkcs7, all);
	struct pe_name issuer;

	read_name(&info->issuer_dn, &issuer);
	for (size_t i = 0; i < count && signer->chain_count == 0; i++)
		if (is_same(&all[i].issuer, &issuer) &&
			all[i].serial_bytes == info->signer_serial.size &&
			memcmp(all[i].serial, info->signer_serial.data, all[i].serial_bytes) == 0)
			extend_chain(signer, &all[i].subject);
	while (extend_chain(signer, &issuer)) {
		for (size_t i = 0; i < count; i++) {
			if (is_same(&all[i].subject, &issuer)) {
				issuer = all[i].issuer;
				break;
			}
		}
	}
}

static enum pe_authority authority_of(const struct pe_signer *signer)
{
	for (size_t i = 0; i < signer->chain_count; i++) {
		if (strcmp(signer->chain[i].text, "Microsoft Corporation UEFI CA 2011") == 0)
			return PE_AUTHORITY_MICROSOFT_2011;
		if (strcmp(signer->chain[i].text, "Microsoft UEFI CA 2023") == 0)
			return PE_AUTHORITY_MICROSOFT_2023;
	}
	return PE_AUTHORITY_OTHER;
}

/* Authenticode has one SignerInfo. Signatures nested in its attributes are not read, because UEFI
 * firmware and shim ignore them. */
bool pe_signer_read(const uint8_t *data, size_t bytes, struct pe_signer *ret_signer)
{
	gnutls_datum_t der = sequence_at(data, bytes);
	gnutls_pkcs7_signature_info_st info;
	gnutls_pkcs7_t pkcs7;

	memset(ret_signer, 0, sizeof *ret_signer);
	if (der.size == 0 || gnutls_pkcs7_init(&pkcs7) != 0)
		return false;
	if (gnutls_pkcs7_import(pkcs7, &der, GNUTLS_X509_FMT_DER) == 0 &&
		gnutls_pkcs7_get_signature_info(pkcs7, 0, &info) == 0) {
		if (info.issuer_dn.size > 0 && info.signer_serial.size > 0)
			read_chain(pkcs7, &info, ret_signer);
		gnutls_pkcs7_signature_info_deinit(&info);
	}
	gnutls_pkcs7_deinit(pkcs7);
	ret_signer->authority = authority_of(ret_signer);
	return ret_signer->chain_count > 0;
}

/* ---- vendor certificates */

/* Each entry is the owner's GUID and a certificate. */
static size_t read_list(const uint8_t *list, size_t bytes, struct pe_name *ret_names, size_t max)
{
	uint64_t at = LIST_HEADER_BYTES + (uint64_t)little_endian_32(list + 20);
	uint32_t entry_bytes = little_endian_32(list + 24);
	struct certificate certificate;
	size_t count = 0;

	if (memcmp(list, x509_guid, GUID_BYTES) != 0 || entry_bytes <= GUID_BYTES)
		return 0;
	for (; count < max && at + entry_bytes <= bytes; at += entry_bytes) {
		if (!read_certificate(
			    list + at + GUID_BYTES, entry_bytes - GUID_BYTES, &certificate))
			break;
		ret_names[count++] = certificate.subject;
	}
	return count;
}

size_t pe_signer_read_subjects(
	const uint8_t *data, size_t bytes, struct pe_name *ret_names, size_t max)
{
	struct certificate certificate;
	size_t count = 0;

	if (max == 0 || bytes > SIGNER_DER_MAX)
		return 0;
	if (read_certificate(data, bytes, &certificate)) {
		ret_names[0] = certificate.subject;
		return 1;
	}
	while (count < max && bytes >= LIST_HEADER_BYTES) {
		uint32_t list_bytes = little_endian_32(data + GUID_BYTES);
		if (list_bytes < LIST_HEADER_BYTES || list_bytes > bytes)
			break;
		count += read_list(data, list_bytes, ret_names + count, max - count);
		data += list_bytes;
		bytes -= list_bytes;
	}
	return count;
}
