#include "ctl/image/media/key_scan.h"

#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/security.h"
#include "proto/template/template.h"
#include "proto/template/template_names.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#define MATERIAL_MIN   40  /* characters of base64; a key of 256 bits has 43 */
#define HEADERS_BYTES  256 /* lines such as DEK-Info and Comment precede the material */
#define DES_HASH_BYTES 13  /* the shortest result of crypt(3) */

/* ---- by path */

static const struct {
	const char *pattern, *kind;
} places[] = {
	{"*munge.key", "MUNGE key"},
	{"*etc/munge/*.key*", "MUNGE key"},
	{"*slurm.key", "Slurm key"},
	{"*slurm.jwks", "Slurm key"},
	{"*jwt_hs256.key", "Slurm key"},
	{"*.keytab", "Kerberos keytab"},
	{"*etc/wireguard/*private*", "WireGuard key"},
	{"*etc/wireguard/*.key", "WireGuard key"},
	{"*ssh_host_*key", "SSH host key"},
	{"*dropbear_*_host_key", "SSH host key"},
	{"*.ssh/id_dropbear", "private key"},
	{"*private-keys-v1.d/*.key", "OpenPGP key"},
	{"*secring.gpg", "OpenPGP key"},
	{"*etc/ceph/*keyring", "Ceph key"},
	{"*etc/corosync/authkey", "Corosync key"},
	{"*etc/cryptsetup-keys.d/*", "disk key"},
	{"*var/lib/systemd/credential.secret", "key of systemd's credentials"},
	{"*.p12", "PKCS #12 key store"},
	{"*.pfx", "PKCS #12 key store"},
};

static const char *kind_of_path(const char *path)
{
	if (strncmp(basename(path), "public", strlen("public")) == 0)
		return NULL;
	for (size_t i = 0; i < ARRAY_COUNT(places); i++)
		if (fnmatch(places[i].pattern, path, 0) == 0)
			return places[i].kind;
	return NULL;
}

/* ---- by content */

static const struct sign {
	const char *text, *kind;
	size_t gap_bytes; /* the most that may lie between the text and the key material */
} signs[] = {
	{"PRIVATE KEY-----", "private key", HEADERS_BYTES},
	{"PRIVATE KEY ----", "private key", HEADERS_BYTES},
	{"PRIVATE KEY BLOCK-----", "OpenPGP key", HEADERS_BYTES},
	{"BEGIN OpenVPN Static key", "OpenVPN key", 16}, {"Private-Lines:", "PuTTY key", 8},
	{"AGE-SECRET-KEY-", "age key", 0}, {"client-key-data:", "Kubernetes client key", 2},
	{"\nPrivateKey", "private key", 6},   /* WireGuard, systemd-networkd and DNSSEC */
	{"\nprivate-key=", "private key", 0}, /* NetworkManager */
};

/* The material may continue on the next line. Requiring a digit rules out long identifiers. */
static bool has_material(const char *text, size_t bytes, size_t gap_bytes)
{
	size_t run = 0;
	bool has_digit = false;

	for (size_t i = 0; i < bytes && i - run <= gap_bytes + 2; i++) {
		const unsigned char c = (unsigned char)text[i];

		if (c == '\n' || c == '\r')
			continue;
		run = isalnum(c) || c == '+' || c == '/' ? run + 1 : 0;
		has_digit = run > 0 && (has_digit || isdigit(c));
		if (run >= MATERIAL_MIN && has_digit)
			return true;
	}
	return false;
}

static bool has_sign(const struct sign *sign, const char *text, size_t bytes)
{
	const char *end = text + bytes;

	while ((text = memmem(text, (size_t)(end - text), sign->text, strlen(sign->text))) !=
		NULL) {
		text += strlen(sign->text);
		if (has_material(text, (size_t)(end - text), sign->gap_bytes))
			return true;
	}
	return false;
}

/* The second field of a line, as in shadow(5). A line with an earlier space is some other text. */
static bool has_password_hash(const char *text, size_t bytes)
{
	size_t field = 0, field_bytes = 0;

	for (size_t i = 0; i < bytes; i++) {
		field = text[i] == '\n' ? 0 : text[i] == ' ' ? 2 : field + (text[i] == ':');
		field_bytes = field == 1 && text[i] != ':' ? field_bytes + 1 : 0;
		if (field_bytes == DES_HASH_BYTES)
			return true;
	}
	return false;
}

/* PKCS #1, PKCS #8 and SEC 1 are each one SEQUENCE that begins with the INTEGER 0 or 1. */
static bool is_der_key(const uint8_t *data, size_t bytes)
{
	if (bytes < MATERIAL_MIN || data[0] != 0x30 || data[1] > 0x82)
		return false;
	const size_t head = data[1] > 0x80 ? 2u + (data[1] & 3u) : 2u;
	const size_t length = data[head - 1] + (head == 4 ? (size_t)data[2] << 8 : 0);

	return head + length == bytes && data[head] == 2 && data[head + 1] == 1 &&
	       data[head + 2] <= 1;
}

static const char *kind_of_content(const char *path, const char *data, size_t bytes)
{
	if (is_der_key((const uint8_t *)data, bytes))
		return "private key";
	if (bytes == 0 || memchr(data, '\0', bytes) != NULL)
		return NULL;
	for (size_t i = 0; i < ARRAY_COUNT(signs); i++)
		if (has_sign(&signs[i], data, bytes))
			return signs[i].kind;
	if (fnmatch("@(?(g)shadow|passwd|?(.)htpasswd)?(-|.bak)", basename(path), FNM_EXTMATCH) ==
			0 &&
		data[0] != '#' && has_password_hash(data, bytes))
		return "password hashes";
	return NULL;
}

/* ---- the list */

/* Packages bring keys for their tests and examples, which are public. */
static bool is_of_package(const char *path)
{
	return (strncmp(path, "usr/", 4) == 0 && strncmp(path, "usr/local/", 10) != 0 &&
		       strncmp(path, "usr/home/", 9) != 0) ||
	       strstr(path, "-packages/") != NULL || strstr(path, "/node_modules/") != NULL;
}

static bool find_secret(
	void *is_found, const char *name, struct template_place place, bool is_section)
{
	(void)place;
	*(bool *)is_found |= !is_section && template_name_secret(name) != NULL;
	return true;
}

/* The template of a diskless machine's key file is public if it fills in a secret and has no key material. */
static bool takes_key_from_secret(const char *data, size_t bytes)
{
	char *text = mem_printf("%.*s", (int)bytes, bytes > 0 ? data : "");
	bool names_secret = false;
	const bool is_template =
		strlen(text) == bytes &&
		template_check_syntax(text, &(struct template_place){0}, (char[8]){0}, 8) == 0;

	if (is_template)
		template_each_name(text, find_secret, &names_secret);
	free(text);
	return names_secret && !has_material(data, bytes, bytes);
}

void key_scan_add(struct key_scan *scan, const char *path, const char *data, size_t bytes)
{
	const size_t suffix_bytes = fnmatch("*.tmpl", path, 0) == 0 ? strlen(".tmpl") : 0;
	char *installed = mem_printf("%.*s", (int)(strlen(path) - suffix_bytes), path);
	const char *kind = kind_of_path(installed);
	unsigned line, column;

	free(installed);
	if ((kind == NULL || (suffix_bytes > 0 && takes_key_from_secret(data, bytes))) &&
		(kind = kind_of_content(path, data, bytes)) == NULL)
		return;
	if (is_of_package(path) && scan->package_count++ > 0)
		return;
	struct key_found *found =
		is_of_package(path) ? &scan->of_package : ARRAY_APPEND(scan->found, scan->count);

	found->kind = kind;
	snprintf(found->path, sizeof found->path, "%s", path);
	for (char *c = found->path; *c != '\0'; c++)
		*c = text_is_control(c) ? '?' : *c;
	if (!text_is_utf8(found->path, &line, &column))
		for (char *c = found->path; *c != '\0'; c++)
			*c = isascii(*c) ? *c : '?';
}

void key_scan_add_file(struct key_scan *scan, const char *path, const char *source, uint64_t bytes)
{
	char *data = NULL;
	size_t read_bytes = 0;

	if (bytes == 0)
		return;
	if (bytes <= KEY_SCAN_FILE_BYTES &&
		file_read(source, KEY_SCAN_FILE_BYTES, &data, &read_bytes) != 0)
		scan->is_incomplete = true;
	key_scan_add(scan, path, data, data != NULL ? read_bytes : 0);
	free(data);
}

void key_scan_warn(const struct ctl *ctl, const struct key_scan *scan)
{
	if (scan->is_incomplete)
		ctl_warn(ctl, NULL, CODE(not_checked),
			"some files could not be checked for private keys; anyone on the network can read the whole image");
	if (scan->package_count > 0)
		ctl_warn(ctl, NULL, CODE(keys_of_packages),
			"files of packages contain keys, such as %s (%zu in all). They are probably test data; anyone on the network can read them",
			scan->of_package.path, scan->package_count);
}

void key_scan_fini(struct key_scan *scan)
{
	free(scan->found);
}
