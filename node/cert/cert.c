#include "node/cert/cert.h"

#include "proto/base/text.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509-ext.h>
#include <gnutls/x509.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define DAY_S          86400u
#define AUTHORITY_DAYS 7300u /* twenty years */
#define SERIAL_BYTES   16

/* ---- pieces; each false when GnuTLS refuses */

static bool make_key(gnutls_x509_privkey_t *ret_key)
{
	*ret_key = NULL;
	return gnutls_x509_privkey_init(ret_key) == 0 &&
	       gnutls_x509_privkey_generate(*ret_key, GNUTLS_PK_ECDSA,
		       GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) == 0;
}

/* What any certificate has. Clocks of clients may be a day behind. */
static bool fill(gnutls_x509_crt_t cert, gnutls_x509_privkey_t key, const char *name,
	uint64_t now_s, unsigned days)
{
	uint8_t serial[SERIAL_BYTES], id[64];
	size_t id_bytes = sizeof id;

	if (gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial) != 0)
		return false;
	serial[0] = (uint8_t)((serial[0] & 0x7f) | 1); /* above 0 (RFC 5280 §4.1.2.2) */
	return gnutls_x509_crt_set_version(cert, 3) == 0 &&
	       gnutls_x509_crt_set_serial(cert, serial, sizeof serial) == 0 &&
	       gnutls_x509_crt_set_activation_time(cert, (time_t)(now_s - DAY_S)) == 0 &&
	       gnutls_x509_crt_set_expiration_time(
		       cert, (time_t)(now_s + (uint64_t)days * DAY_S)) == 0 &&
	       gnutls_x509_crt_set_dn_by_oid(
		       cert, GNUTLS_OID_X520_COMMON_NAME, 0, name, (unsigned)strlen(name)) == 0 &&
	       gnutls_x509_crt_set_key(cert, key) == 0 &&
	       gnutls_x509_crt_get_key_id(cert, 0, id, &id_bytes) == 0 &&
	       gnutls_x509_crt_set_subject_key_id(cert, id, id_bytes) == 0;
}

static bool add_names(gnutls_x509_crt_t cert, const struct cert_names *names)
{
	for (size_t i = 0; i < names->count; i++) {
		struct in_addr ip;
		bool is_ip = inet_pton(AF_INET, names->name[i], &ip) == 1;
		if (gnutls_x509_crt_set_subject_alt_name(cert,
			    is_ip ? GNUTLS_SAN_IPADDRESS : GNUTLS_SAN_DNSNAME,
			    is_ip ? (const void *)&ip : names->name[i],
			    is_ip ? sizeof ip : (unsigned)strlen(names->name[i]),
			    GNUTLS_FSAN_APPEND) != 0)
			return false;
	}
	return true;
}

static bool write_cert(gnutls_x509_crt_t cert, char *ret_pem, size_t pem_bytes)
{
	size_t bytes = pem_bytes - 1;

	if (gnutls_x509_crt_export(cert, GNUTLS_X509_FMT_PEM, ret_pem, &bytes) != 0)
		return false;
	ret_pem[bytes] = '\0';
	return true;
}

static bool write_key(gnutls_x509_privkey_t key, char *ret_pem, size_t pem_bytes)
{
	size_t bytes = pem_bytes - 1;

	if (gnutls_x509_privkey_export(key, GNUTLS_X509_FMT_PEM, ret_pem, &bytes) != 0)
		return false;
	ret_pem[bytes] = '\0';
	return true;
}

static bool read_cert(const char *pem, gnutls_x509_crt_t cert)
{
	const gnutls_datum_t text = {
		(unsigned char *)(uintptr_t)pem, (unsigned)strlen(pem)}; /* only read */

	return gnutls_x509_crt_import(cert, &text, GNUTLS_X509_FMT_PEM) == 0;
}

/* ---- name constraints */

static bool add_permitted(
	gnutls_x509_name_constraints_t constraints, const struct cert_subtree *subtree)
{
	uint32_t range[2] = {htonl(subtree->network), htonl(subtree->mask)};
	const gnutls_datum_t network = {(unsigned char *)range, sizeof range};
	const gnutls_datum_t name = {
		(unsigned char *)(uintptr_t)subtree->text, (unsigned)strlen(subtree->text)};

	return gnutls_x509_name_constraints_add_permitted(constraints,
		       subtree->mask != 0 ? GNUTLS_SAN_IPADDRESS : GNUTLS_SAN_DNSNAME,
		       subtree->mask != 0 ? &network : &name) == 0;
}

/* The key purpose rules out mail and code signing, whose names these constraints do not limit.
 * IPv6 is excluded explicitly, because GnuTLS does not apply IPv4 constraints to it. */
static bool constrain(gnutls_x509_crt_t cert, const struct cert_scope *scope)
{
	unsigned char zeros[32] = {0};
	const gnutls_datum_t all_ip6 = {zeros, sizeof zeros};
	gnutls_x509_name_constraints_t constraints;
	bool good = true;

	if (gnutls_x509_name_constraints_init(&constraints) != 0)
		return false;
	for (size_t i = 0; good && i < scope->count; i++)
		good = add_permitted(constraints, &scope->subtree[i]);
	good = good &&
	       gnutls_x509_name_constraints_add_excluded(
		       constraints, GNUTLS_SAN_IPADDRESS, &all_ip6) == 0 &&
	       gnutls_x509_crt_set_name_constraints(cert, constraints, 1) == 0 &&
	       gnutls_x509_crt_set_key_purpose_oid(cert, GNUTLS_KP_TLS_WWW_SERVER, 0) == 0;
	gnutls_x509_name_constraints_deinit(constraints);
	return good;
}

static bool read_permitted(gnutls_x509_name_constraints_t constraints, struct cert_scope *scope)
{
	gnutls_datum_t name;
	unsigned type;

	for (unsigned i = 0;
		gnutls_x509_name_constraints_get_permitted(constraints, i, &type, &name) == 0;
		i++) {
		char text[CERT_NAME_BYTES] = "";
		uint32_t range[2];
		if (type == GNUTLS_SAN_IPADDRESS && name.size == sizeof range) {
			memcpy(range, name.data, sizeof range);
			text_cidr4_format(
				ntohl(range[0]), (unsigned)__builtin_popcount(range[1]), text);
		} else if (type == GNUTLS_SAN_DNSNAME && name.size > 0) {
			snprintf(
				text, sizeof text, "%.*s", (int)name.size, (const char *)name.data);
		}
		if (cert_scope_add(scope, text) != 0)
			return false;
	}
	return true;
}

int cert_get_scope(const char *authority, struct cert_scope *ret_scope)
{
	gnutls_x509_name_constraints_t constraints = NULL;
	gnutls_x509_crt_t cert = NULL;
	bool good = gnutls_x509_crt_init(&cert) == 0 && read_cert(authority, cert) &&
		    gnutls_x509_name_constraints_init(&constraints) == 0;

	*ret_scope = (struct cert_scope){.count = 0};
	if (good) {
		int result = gnutls_x509_crt_get_name_constraints(cert, constraints, 0, NULL);
		good = result == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE ||
		       (result == 0 && read_permitted(constraints, ret_scope));
	}
	if (constraints != NULL)
		gnutls_x509_name_constraints_deinit(constraints);
	if (cert != NULL)
		gnutls_x509_crt_deinit(cert);
	return good ? 0 : -EIO;
}

/* ---- the authority */

int cert_make_authority(const char *cluster, const struct cert_scope *scope, uint64_t now_s,
	char ret_pem[CERT_PEM_BYTES])
{
	gnutls_x509_privkey_t key;
	gnutls_x509_crt_t cert = NULL;
	char name[128];
	size_t used = 0;
	bool good = make_key(&key) && gnutls_x509_crt_init(&cert) == 0;

	assert(now_s > DAY_S);
	snprintf(name, sizeof name, "pxecluster %.60s", cluster);
	good = good && fill(cert, key, name, now_s, AUTHORITY_DAYS) &&
	       gnutls_x509_crt_set_basic_constraints(cert, 1, 0) == 0 &&
	       gnutls_x509_crt_set_key_usage(
		       cert, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN) == 0 &&
	       (scope == NULL || constrain(cert, scope)) &&
	       gnutls_x509_crt_sign2(cert, cert, key, GNUTLS_DIG_SHA256, 0) == 0 &&
	       write_key(key, ret_pem, CERT_PEM_BYTES);
	used = good ? strlen(ret_pem) : 0;
	good = good && write_cert(cert, ret_pem + used, CERT_PEM_BYTES - used);
	if (cert != NULL)
		gnutls_x509_crt_deinit(cert);
	if (key != NULL)
		gnutls_x509_privkey_deinit(key);
	return good ? 0 : -EIO;
}

const char *cert_public(const char *authority)
{
	return strstr(authority, "-----BEGIN CERTIFICATE-----");
}

/* ---- certificates by it */

static bool sign(gnutls_x509_crt_t cert, const char *authority)
{
	const gnutls_datum_t text = {
		(unsigned char *)(uintptr_t)authority, (unsigned)strlen(authority)}; /* only read */
	gnutls_x509_privkey_t key = NULL;
	gnutls_x509_crt_t issuer = NULL;
	uint8_t id[64];
	size_t id_bytes = sizeof id;
	bool good = gnutls_x509_privkey_init(&key) == 0 && gnutls_x509_crt_init(&issuer) == 0 &&
		    gnutls_x509_privkey_import(key, &text, GNUTLS_X509_FMT_PEM) == 0 &&
		    read_cert(authority, issuer) &&
		    gnutls_x509_crt_get_subject_key_id(issuer, id, &id_bytes, NULL) == 0 &&
		    gnutls_x509_crt_set_authority_key_id(cert, id, id_bytes) == 0 &&
		    gnutls_x509_crt_sign2(cert, issuer, key, GNUTLS_DIG_SHA256, 0) == 0;

	if (issuer != NULL)
		gnutls_x509_crt_deinit(issuer);
	if (key != NULL)
		gnutls_x509_privkey_deinit(key);
	return good;
}

static bool select_names(
	const char *authority, const struct cert_names *names, struct cert_names *ret_permitted)
{
	struct cert_scope scope;

	ret_permitted->count = 0;
	if (cert_get_scope(authority, &scope) != 0)
		return false;
	for (size_t i = 0; i < names->count; i++)
		if (cert_scope_permits(&scope, names->name[i]))
			memcpy(ret_permitted->name[ret_permitted->count++], names->name[i],
				CERT_NAME_BYTES);
	return ret_permitted->count > 0;
}

int cert_issue(const char *authority, const struct cert_names *names, uint64_t now_s,
	char ret_cert[CERT_PEM_BYTES], char ret_key[CERT_PEM_BYTES])
{
	gnutls_x509_privkey_t key;
	gnutls_x509_crt_t cert = NULL;
	struct cert_names permitted;
	bool good = make_key(&key) && gnutls_x509_crt_init(&cert) == 0;

	assert(names->count > 0 && names->count <= CERT_NAMES_MAX && now_s > DAY_S);
	good = good && select_names(authority, names, &permitted) &&
	       fill(cert, key, permitted.name[0], now_s, CERT_DAYS) &&
	       add_names(cert, &permitted) &&
	       gnutls_x509_crt_set_basic_constraints(cert, 0, -1) == 0 &&
	       gnutls_x509_crt_set_key_usage(cert, GNUTLS_KEY_DIGITAL_SIGNATURE) == 0 &&
	       gnutls_x509_crt_set_key_purpose_oid(cert, GNUTLS_KP_TLS_WWW_SERVER, 0) == 0 &&
	       sign(cert, authority) && write_cert(cert, ret_cert, CERT_PEM_BYTES) &&
	       write_key(key, ret_key, CERT_PEM_BYTES);
	if (cert != NULL)
		gnutls_x509_crt_deinit(cert);
	if (key != NULL)
		gnutls_x509_privkey_deinit(key);
	return good ? 0 : -EIO;
}
