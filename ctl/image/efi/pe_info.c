/* Offsets are those of Microsoft's "PE Format" specification. */
#include "ctl/image/efi/pe_info.h"

#include "proto/base/little_endian.h"
#include "proto/base/sha256.h"

#include <gnutls/pkcs7.h>
#include <gnutls/x509.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define DOS_HEADER_BYTES   64
#define COFF_HEADER_BYTES  24 /* with the signature */
#define SECTION_BYTES      40
#define SECTION_NAME_BYTES 8
#define SYMBOL_BYTES       18
#define MAGIC_PE32         0x10b
#define MAGIC_PE32_PLUS    0x20b
#define CERTIFICATE_TABLE  4 /* its index among the data directories */
#define WIN_CERT_BYTES     8
#define WIN_CERT_PKCS7     0x0002
#define WIN_CERT_EFI_GUID  0x0ef1 /* the same, after a GUID (UEFI 2.10 §32.2.4) */

#define TRUNCATED "it is truncated"

/* A part of the file; data is NULL if the part does not exist. */
struct span {
	const uint8_t *data;
	size_t bytes;
};

struct headers {
	struct span file, optional, sections, strings;
	uint16_t machine;
};

/* ---- the names in Authenticode signatures and in shim's vendor certificates, read
 * with GnuTLS. Pure. Nothing is verified: a name is what the file claims. */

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

/* Copy bytes as a string, with '?' for all that are not printable ASCII; truncated to fit. */
static void pe_signer_text(const void *data, size_t bytes, char *ret_text, size_t text_bytes)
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

/* Read a PKCS #7 SignedData, which may be followed by padding. False if it is malformed.
 * Authenticode has one SignerInfo. Signatures nested in its attributes are not read, because UEFI
 * firmware and shim ignore them. */
static bool pe_signer_read(const uint8_t *data, size_t bytes, struct pe_signer *ret_signer)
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

/* Read the subjects of one DER certificate, or of those in EFI signature lists (UEFI 2.10 §32.4.1).
 * Returns their number, at most `max`. */
static size_t pe_signer_read_subjects(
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

/* ---- parts of the file */

static struct span span_part(struct span whole, uint64_t offset, uint64_t bytes)
{
	if (whole.data == NULL || offset > whole.bytes || bytes > whole.bytes - offset)
		return (struct span){NULL, 0};
	return (struct span){whole.data + offset, (size_t)bytes};
}

static struct span span_from(struct span whole, uint64_t offset)
{
	return span_part(whole, offset, offset <= whole.bytes ? whole.bytes - offset : 0);
}

/* Returns what precedes the first `end`, or everything, and moves *rest past it. */
static struct span span_take(struct span *rest, char end)
{
	const uint8_t *found = rest->bytes > 0 ? memchr(rest->data, end, rest->bytes) : NULL;
	struct span taken = {
		rest->data, found != NULL ? (size_t)(found - rest->data) : rest->bytes};

	*rest = span_from(*rest, taken.bytes + 1);
	return taken;
}

static bool span_is(struct span span, const char *text, size_t bytes)
{
	return span.data != NULL && span.bytes == bytes && memcmp(span.data, text, bytes) == 0;
}

/* The leading decimal digits, as shim's atoi() reads them; saturates. */
static uint32_t span_number(struct span span)
{
	uint64_t number = 0;

	for (size_t i = 0; i < span.bytes && span.data[i] >= '0' && span.data[i] <= '9'; i++) {
		number = number * 10 + (uint64_t)(span.data[i] - '0');
		if (number > UINT32_MAX)
			return UINT32_MAX;
	}
	return (uint32_t)number;
}

/* ---- headers and sections */

/* Returns PE_NONE, PE_DAMAGED if the headers are truncated, or PE_PROGRAM. */
static enum pe_kind read_headers(struct span file, struct headers *ret_headers)
{
	struct span coff;
	uint64_t at, symbols;

	if (file.bytes < DOS_HEADER_BYTES || memcmp(file.data, "MZ", 2) != 0)
		return PE_NONE;
	at = little_endian_32(file.data + 0x3c);
	if (!span_is(span_part(file, at, 4), "PE\0", 4))
		return PE_NONE;
	coff = span_part(file, at, COFF_HEADER_BYTES);
	if (coff.data == NULL)
		return PE_DAMAGED;
	*ret_headers = (struct headers){.file = file, .machine = little_endian_16(coff.data + 4)};
	at += COFF_HEADER_BYTES;
	ret_headers->optional = span_part(file, at, little_endian_16(coff.data + 20));
	ret_headers->sections = span_part(file, at + little_endian_16(coff.data + 20),
		(uint64_t)little_endian_16(coff.data + 6) * SECTION_BYTES);
	symbols = little_endian_32(coff.data + 12);
	if (symbols != 0) {
		ret_headers->strings = span_from(
			file, symbols + (uint64_t)little_endian_32(coff.data + 16) * SYMBOL_BYTES);
	}
	return ret_headers->sections.data != NULL ? PE_PROGRAM : PE_DAMAGED;
}

/* A name of more than eight bytes is either truncated, or "/OFFSET" in the string table. */
static bool has_name(const struct headers *headers, const uint8_t *section, const char *name)
{
	struct span field = {section, SECTION_NAME_BYTES};
	size_t bytes = strlen(name) + 1;

	if (section[0] != '/')
		return strncmp((const char *)section, name, SECTION_NAME_BYTES) == 0;
	return span_is(
		span_part(headers->strings, span_number(span_from(field, 1)), bytes), name, bytes);
}

/* Its entry in the section table, or NULL. */
static const uint8_t *find_section(const struct headers *headers, const char *name)
{
	for (size_t at = 0; at < headers->sections.bytes; at += SECTION_BYTES)
		if (has_name(headers, headers->sections.data + at, name))
			return headers->sections.data + at;
	return NULL;
}

static struct span raw_data(const struct headers *headers, const uint8_t *section)
{
	uint32_t bytes = little_endian_32(section + 16);

	return span_part(headers->file, bytes > 0 ? little_endian_32(section + 20) : 0, bytes);
}

static struct span section_data(const struct headers *headers, const char *name)
{
	const uint8_t *section = find_section(headers, name);

	return section != NULL ? raw_data(headers, section) : (struct span){NULL, 0};
}

static bool has_all_sections(const struct headers *headers)
{
	for (size_t at = 0; at < headers->sections.bytes; at += SECTION_BYTES)
		if (raw_data(headers, headers->sections.data + at).data == NULL)
			return false;
	return true;
}

/* ---- signatures. These functions return the damage, or NULL. */

static const char *find_certificate_table(const struct headers *headers, struct span *ret_table)
{
	struct span optional = headers->optional, count, entry;
	uint16_t magic = optional.bytes >= 2 ? little_endian_16(optional.data) : 0;
	size_t directories = magic == MAGIC_PE32 ? 96 : 112;

	*ret_table = (struct span){NULL, 0};
	count = span_part(optional, directories - 4, 4);
	if ((magic != MAGIC_PE32 && magic != MAGIC_PE32_PLUS) || count.data == NULL)
		return "its optional header is malformed";
	entry = span_part(optional, directories + (size_t)CERTIFICATE_TABLE * 8, 8);
	if (little_endian_32(count.data) <= CERTIFICATE_TABLE || entry.data == NULL ||
		little_endian_32(entry.data + 4) == 0)
		return NULL;
	*ret_table = span_part(
		headers->file, little_endian_32(entry.data), little_endian_32(entry.data + 4));
	return ret_table->data != NULL ? NULL : TRUNCATED;
}

/* Each WIN_CERTIFICATE in the table is aligned to eight bytes. One readable signature suffices, as it
 * does for firmware. */
static const char *read_signers(const struct headers *headers, struct pe_info *info)
{
	struct span table;
	const char *damage = find_certificate_table(headers, &table);

	if (table.data == NULL)
		return damage;
	for (size_t i = 0; i < PE_SIGNERS_MAX && table.bytes >= WIN_CERT_BYTES; i++) {
		uint64_t bytes = little_endian_32(table.data);
		uint16_t type = little_endian_16(table.data + 6);
		struct span signature = span_from(span_part(table, 0, bytes),
			WIN_CERT_BYTES + (type == WIN_CERT_EFI_GUID ? 16u : 0u));
		if (signature.data == NULL)
			break;
		if (type == WIN_CERT_PKCS7 || type == WIN_CERT_EFI_GUID) {
			info->signer_count += pe_signer_read(signature.data, signature.bytes,
				&info->signers[info->signer_count]);
		}
		table = span_from(table, (bytes + 7) / 8 * 8);
	}
	return info->signer_count > 0 ? NULL : "its signature is malformed";
}

/* ---- SBAT and shim */

/* Lines of "NAME,GENERATION,..." up to the first NUL. In a level, the first is "sbat,1,DATE". */
static void read_sbat(struct span data, struct pe_sbat *sbat)
{
	struct span text = span_take(&data, '\0');

	if (span_is(span_part(text, 0, 3), "\xef\xbb\xbf", 3))
		text = span_from(text, 3);
	while (text.bytes > 0 && sbat->count < PE_SBAT_MAX) {
		struct span line = span_take(&text, '\n');
		struct span name = span_take(&line, ',');
		struct span generation = span_take(&line, ',');
		if (span_is(name, "sbat", 4)) {
			sbat->date = span_number(line);
		} else if (name.bytes > 0 && generation.bytes > 0) {
			pe_signer_text(name.data, name.bytes, sbat->entries[sbat->count].name,
				sizeof sbat->entries[0].name);
			sbat->entries[sbat->count++].generation = span_number(generation);
		}
	}
}

/* .sbatlevel has a format version, then the offsets of the automatic and the latest level, counted
 * from after the version. shim applies the latest only if the machine's owner asks for it. */
static void read_level(struct span section, struct pe_sbat *level)
{
	if (section.bytes >= 12 && little_endian_32(section.data) == 0)
		read_sbat(span_from(section, 4 + (uint64_t)little_endian_32(section.data + 4)),
			level);
}

/* .vendor_cert has the sizes of the trusted and the revoked certificates, then their offsets. */
static void read_vendors(struct span section, struct pe_info *info)
{
	struct span trusted;

	if (section.bytes < 16)
		return;
	trusted = span_part(
		section, little_endian_32(section.data + 8), little_endian_32(section.data));
	info->vendor_count =
		pe_signer_read_subjects(trusted.data, trusted.bytes, info->vendors, PE_VENDORS_MAX);
}

/* The name is compiled in as UTF-16: "\grubx64.efi" in most distributions, "\grub.efi" in SUSE. */
static void read_second_stage(struct span file, struct pe_info *info)
{
	static const char prefix[] = "\\\0g\0r\0u\0b";
	const uint8_t *found = memmem(file.data, file.bytes, prefix, sizeof prefix);
	char name[sizeof info->second_stage] = "";
	struct span rest;
	size_t bytes = 0;

	if (found == NULL)
		return;
	rest = span_from(file, (size_t)(found - file.data) + 2);
	for (; bytes + 1 < sizeof name && rest.bytes >= 2; rest = span_from(rest, 2))
		name[bytes++] = (char)rest.data[0];
	bytes = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789");
	if (strcmp(name + bytes, ".efi") == 0)
		strcpy(info->second_stage, name);
}

static void read_shim(const struct headers *headers, struct pe_info *info)
{
	info->kind = PE_SHIM;
	read_level(section_data(headers, ".sbatlevel"), &info->level);
	read_vendors(section_data(headers, ".vendor_cert"), info);
	for (size_t i = 0; i < info->sbat.count; i++)
		if (strcasecmp(info->sbat.entries[i].name, "shim.ipxe") == 0)
			info->is_ipxe_shim = true;
	if (info->is_ipxe_shim)
		strcpy(info->second_stage, "ipxe.efi");
	else
		read_second_stage(headers->file, info);
}

void pe_info_read(const uint8_t *data, size_t bytes, struct pe_info *ret_info)
{
	struct headers headers;
	enum pe_kind kind = read_headers((struct span){data, bytes}, &headers);
	const char *damage = TRUNCATED;

	*ret_info = (struct pe_info){.kind = kind};
	if (kind == PE_NONE)
		return;
	if (kind == PE_PROGRAM && has_all_sections(&headers))
		damage = read_signers(&headers, ret_info);
	if (damage != NULL) {
		*ret_info = (struct pe_info){.kind = PE_DAMAGED, .damage = damage};
		return;
	}
	ret_info->machine = headers.machine;
	read_sbat(section_data(&headers, ".sbat"), &ret_info->sbat);
	ret_info->sbat.date = 0;
	ret_info->has_tftp = memmem(data, bytes, "blksize", strlen("blksize")) != NULL;
	if (find_section(&headers, ".linux") != NULL)
		ret_info->kind = PE_UKI;
	else if (find_section(&headers, ".vendor_cert") != NULL)
		read_shim(&headers, ret_info);
}

bool pe_info_is_uki(const uint8_t *data, size_t bytes)
{
	struct headers headers;

	return read_headers((struct span){data, bytes}, &headers) == PE_PROGRAM &&
	       find_section(&headers, ".linux") != NULL;
}

const char *pe_info_arch(uint16_t machine)
{
	switch (machine) {
	case PE_MACHINE_X86: return "uefi-x86";
	case PE_MACHINE_X64: return "uefi-x64";
	case PE_MACHINE_ARM64: return "uefi-arm64";
	default: return "another architecture";
	}
}
