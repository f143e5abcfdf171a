#include "node/keys/cert/cert.h"

#include "node/keys/cert/cert_impl.h"
#include "proto/base/text.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509-ext.h>
#include <gnutls/x509.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define SERIAL_BYTES    16
#define YEAR_2026_S     1767225600u
#define YEAR_9999_END_S UINT64_C(253402300799) /* the last date of X.509 */

/* ---- name constraints */

#define SUBTREE_DER_BYTES 4 /* two tags and two lengths */

/* Browsers reject all certificates of an authority that has one malformed constraint. */
static bool is_dns_name(const char *name)
{
	for (;;) {
		size_t bytes = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_");
		if (bytes == 0 || name[0] == '-' || name[bytes - 1] == '-')
			return false;
		if (name[bytes] != '.')
			return name[bytes] == '\0' && strspn(name, "0123456789") < bytes;
		name += bytes + 1;
	}
}

static bool parse(const char *text, struct cert_subtree *ret_subtree)
{
	ipaddr ip = 0;
	bool is_ip = text_ip_parse(text, &ip) == 0;
	unsigned prefix = ip_bits(ip);

	*ret_subtree = (struct cert_subtree){.prefix = 0};
	if (is_ip || text_cidr_parse(text, &ip, &prefix) == 0) {
		ret_subtree->prefix = prefix;
		ret_subtree->network = ip_network(ip, prefix);
		text_cidr_format(ret_subtree->network, prefix, ret_subtree->text);
		return prefix > 0;
	}
	if (strlen(text) >= CERT_NAME_BYTES)
		return false;
	for (size_t i = 0; text[i] != '\0'; i++)
		ret_subtree->text[i] = (char)tolower((unsigned char)text[i]);
	return is_dns_name(ret_subtree->text);
}

static bool contains(const struct cert_subtree *outer, const struct cert_subtree *inner)
{
	size_t outer_bytes = strlen(outer->text), inner_bytes = strlen(inner->text);

	if (outer->prefix != 0 || inner->prefix != 0)
		return outer->prefix != 0 && inner->prefix >= outer->prefix &&
		       ip_in(inner->network, outer->network, outer->prefix);
	return inner_bytes >= outer_bytes &&
	       strcmp(inner->text + inner_bytes - outer_bytes, outer->text) == 0 &&
	       (inner_bytes == outer_bytes || inner->text[inner_bytes - outer_bytes - 1] == '.');
}

static bool has(const struct cert_scope *scope, const struct cert_subtree *subtree)
{
	for (size_t i = 0; i < scope->count; i++)
		if (contains(&scope->subtree[i], subtree))
			return true;
	return false;
}

int cert_scope_add(struct cert_scope *scope, const char *text)
{
	struct cert_subtree subtree;
	size_t bytes;

	if (!parse(text, &subtree))
		return -EINVAL;
	if (has(scope, &subtree))
		return 0;
	bytes = SUBTREE_DER_BYTES +
		(subtree.prefix != 0 ? 2 * ip_bits(subtree.network) / 8 : strlen(subtree.text));
	if (scope->count == CERT_SCOPE_MAX || scope->der_bytes + bytes > CERT_SCOPE_DER_BYTES)
		return -ENOSPC;
	scope->subtree[scope->count++] = subtree;
	scope->der_bytes += bytes;
	return 0;
}

bool cert_scope_permits(const struct cert_scope *scope, const char *name)
{
	struct cert_subtree subtree;

	return scope->count == 0 || (parse(name, &subtree) && has(scope, &subtree));
}

/* ---- pieces; each false when GnuTLS refuses */

bool cert_pair_init(struct cert_pair *pair)
{
	return gnutls_x509_crt_init(&pair->cert) == 0 && gnutls_x509_privkey_init(&pair->key) == 0;
}

void cert_pair_fini(struct cert_pair *pair)
{
	if (pair->cert != NULL)
		gnutls_x509_crt_deinit(pair->cert);
	if (pair->key != NULL)
		gnutls_x509_privkey_deinit(pair->key);
}

static bool generate(struct cert_pair *pair)
{
	return cert_pair_init(pair) &&
	       gnutls_x509_privkey_generate(pair->key, GNUTLS_PK_ECDSA,
		       GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) == 0;
}

bool cert_fill(gnutls_x509_crt_t cert, gnutls_x509_privkey_t key, const char *name, uint64_t from_s,
	uint64_t until_s)
{
	uint8_t serial[SERIAL_BYTES], id[64];
	size_t id_bytes = sizeof id;

	if (gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial) != 0)
		return false;
	until_s = until_s < YEAR_9999_END_S ? until_s : YEAR_9999_END_S;
	from_s = from_s < until_s ? from_s : until_s;
	serial[0] = (uint8_t)((serial[0] & 0x7f) | 1); /* above 0 (RFC 5280 §4.1.2.2) */
	return gnutls_x509_crt_set_version(cert, 3) == 0 &&
	       gnutls_x509_crt_set_serial(cert, serial, sizeof serial) == 0 &&
	       gnutls_x509_crt_set_activation_time(cert, (time_t)from_s) == 0 &&
	       gnutls_x509_crt_set_expiration_time(cert, (time_t)until_s) == 0 &&
	       gnutls_x509_crt_set_dn_by_oid(
		       cert, GNUTLS_OID_X520_COMMON_NAME, 0, name, (unsigned)strlen(name)) == 0 &&
	       gnutls_x509_crt_set_key(cert, key) == 0 &&
	       gnutls_x509_crt_get_key_id(cert, 0, id, &id_bytes) == 0 &&
	       gnutls_x509_crt_set_subject_key_id(cert, id, id_bytes) == 0;
}

static bool add_names(gnutls_x509_crt_t cert, const struct cert_names *names)
{
	for (size_t i = 0; i < names->count; i++) {
		uint8_t bytes[IP_BYTES_MAX];
		ipaddr ip;
		bool is_ip = text_ip_parse(names->name[i], &ip) == 0;
		size_t size = is_ip ? ip_write(ip, bytes) : strlen(names->name[i]);
		if (gnutls_x509_crt_set_subject_alt_name(cert,
			    is_ip ? GNUTLS_SAN_IPADDRESS : GNUTLS_SAN_DNSNAME,
			    is_ip ? (const void *)bytes : names->name[i], (unsigned)size,
			    GNUTLS_FSAN_APPEND) != 0)
			return false;
	}
	return true;
}

bool cert_write(gnutls_x509_crt_t cert, char *ret_pem, size_t pem_bytes)
{
	size_t bytes = pem_bytes - 1;

	if (gnutls_x509_crt_export(cert, GNUTLS_X509_FMT_PEM, ret_pem, &bytes) != 0)
		return false;
	ret_pem[bytes] = '\0';
	return true;
}

bool cert_write_key(gnutls_x509_privkey_t key, char *ret_pem, size_t pem_bytes)
{
	size_t bytes = pem_bytes - 1;

	if (gnutls_x509_privkey_export(key, GNUTLS_X509_FMT_PEM, ret_pem, &bytes) != 0)
		return false;
	ret_pem[bytes] = '\0';
	return true;
}

static bool read_cert(const char *pem, gnutls_x509_crt_t cert)
{
	const gnutls_datum_t text = cert_datum(pem, strlen(pem));

	return gnutls_x509_crt_import(cert, &text, GNUTLS_X509_FMT_PEM) == 0;
}

/* ---- name constraints */

/* The address, then its mask (RFC 5280 §4.2.1.10). Returns the size. */
static unsigned write_range(const struct cert_subtree *subtree, uint8_t ret_range[2 * IP_BYTES_MAX])
{
	size_t bytes = ip_write(subtree->network, ret_range);

	memset(ret_range + bytes, 0, bytes);
	for (unsigned bit = 0; bit < subtree->prefix; bit++)
		ret_range[bytes + bit / 8] |= (uint8_t)(0x80 >> bit % 8);
	return (unsigned)(2 * bytes);
}

static void format_range(const gnutls_datum_t *range, char ret_text[TEXT_CIDR_BYTES])
{
	size_t bytes = range->size / 2;
	ipaddr network = ip_read(range->data, bytes);
	unsigned prefix = 0;

	for (size_t i = bytes; i < range->size; i++)
		prefix += (unsigned)__builtin_popcount(range->data[i]);
	text_cidr_format(network == 0 && bytes > 4 ? IP6_ANY : network, prefix, ret_text);
}

static bool add_permitted(
	gnutls_x509_name_constraints_t constraints, const struct cert_subtree *subtree)
{
	uint8_t range[2 * IP_BYTES_MAX];
	const gnutls_datum_t network = {range, write_range(subtree, range)};
	const gnutls_datum_t name = {
		(unsigned char *)(uintptr_t)subtree->text, (unsigned)strlen(subtree->text)};

	return gnutls_x509_name_constraints_add_permitted(constraints,
		       subtree->prefix != 0 ? GNUTLS_SAN_IPADDRESS : GNUTLS_SAN_DNSNAME,
		       subtree->prefix != 0 ? &network : &name) == 0;
}

/* GnuTLS does not apply the constraints of one address family to the other, so a family without
 * a permitted network is excluded explicitly. */
static bool exclude_if_absent(
	gnutls_x509_name_constraints_t constraints, const struct cert_scope *scope, bool is6)
{
	unsigned char zeros[2 * IP_BYTES_MAX] = {0};
	const gnutls_datum_t all = {zeros, is6 ? 2 * IP_BYTES_MAX : 8};

	for (size_t i = 0; i < scope->count; i++)
		if (scope->subtree[i].prefix != 0 && ip_is6(scope->subtree[i].network) == is6)
			return true;
	return gnutls_x509_name_constraints_add_excluded(constraints, GNUTLS_SAN_IPADDRESS, &all) ==
	       0;
}

/* The key purpose rules out mail and code signing, whose names these constraints do not limit. */
static bool constrain(gnutls_x509_crt_t cert, const struct cert_scope *scope)
{
	gnutls_x509_name_constraints_t constraints;
	bool good = true;

	if (gnutls_x509_name_constraints_init(&constraints) != 0)
		return false;
	for (size_t i = 0; good && i < scope->count; i++)
		good = add_permitted(constraints, &scope->subtree[i]);
	good = good && exclude_if_absent(constraints, scope, false) &&
	       exclude_if_absent(constraints, scope, true) &&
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
		if (type == GNUTLS_SAN_IPADDRESS &&
			(name.size == 8 || name.size == 2 * IP_BYTES_MAX)) {
			format_range(&name, text);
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

bool cert_sign_authority(const struct cert_pair *pair, const char *name,
	const struct cert_scope *scope, uint64_t now_s)
{
	const uint64_t until_s = (now_s > YEAR_2026_S ? now_s : YEAR_2026_S) +
				 (uint64_t)CERT_AUTHORITY_DAYS * CERT_DAY_S;

	return cert_fill(pair->cert, pair->key, name, YEAR_2000_S, until_s) &&
	       gnutls_x509_crt_set_basic_constraints(pair->cert, 1, 0) == 0 &&
	       gnutls_x509_crt_set_key_usage(
		       pair->cert, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN) == 0 &&
	       (scope == NULL || constrain(pair->cert, scope)) &&
	       gnutls_x509_crt_sign2(pair->cert, pair->cert, pair->key, GNUTLS_DIG_SHA256, 0) == 0;
}

int cert_make_authority(const char *cluster, const struct cert_scope *scope, uint64_t now_s,
	char ret_pem[CERT_PEM_BYTES])
{
	struct cert_pair pair = {NULL, NULL};
	char name[128];

	snprintf(name, sizeof name, "pxecluster %.60s", cluster);
	const bool good =
		generate(&pair) && cert_sign_authority(&pair, name, scope, now_s) &&
		cert_write_key(pair.key, ret_pem, CERT_PEM_BYTES) &&
		cert_write(pair.cert, ret_pem + strlen(ret_pem), CERT_PEM_BYTES - strlen(ret_pem));

	cert_pair_fini(&pair);
	return good ? 0 : -EIO;
}

const char *cert_public(const char *authority)
{
	return strstr(authority, "-----BEGIN CERTIFICATE-----");
}

/* ---- certificates by it */

/* An imported authority need not have a key identifier. */
bool cert_sign_server(gnutls_x509_crt_t cert, const struct cert_names *names, unsigned usage,
	const struct cert_pair *issuer)
{
	uint8_t id[64];
	size_t id_bytes = sizeof id;

	return add_names(cert, names) && gnutls_x509_crt_set_basic_constraints(cert, 0, -1) == 0 &&
	       gnutls_x509_crt_set_key_usage(cert, usage) == 0 &&
	       gnutls_x509_crt_set_key_purpose_oid(cert, GNUTLS_KP_TLS_WWW_SERVER, 0) == 0 &&
	       (gnutls_x509_crt_get_subject_key_id(issuer->cert, id, &id_bytes, NULL) != 0 ||
		       gnutls_x509_crt_set_authority_key_id(cert, id, id_bytes) == 0) &&
	       gnutls_x509_crt_sign2(cert, issuer->cert, issuer->key, GNUTLS_DIG_SHA256, 0) == 0;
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
	/* Clocks of clients may be a day behind. */
	const uint64_t from_s = now_s > CERT_DAY_S ? now_s - CERT_DAY_S : 1;
	const gnutls_datum_t text = cert_datum(authority, strlen(authority));
	struct cert_pair issuer = {NULL, NULL}, own = {NULL, NULL};
	struct cert_names permitted;

	assert(names->count > 0 && names->count <= CERT_NAMES_MAX);
	const bool good =
		generate(&own) && select_names(authority, names, &permitted) &&
		cert_fill(own.cert, own.key, permitted.name[0], from_s,
			now_s + (uint64_t)CERT_DAYS * CERT_DAY_S) &&
		cert_pair_init(&issuer) && read_cert(authority, issuer.cert) &&
		gnutls_x509_privkey_import(issuer.key, &text, GNUTLS_X509_FMT_PEM) == 0 &&
		cert_sign_server(own.cert, &permitted, GNUTLS_KEY_DIGITAL_SIGNATURE, &issuer) &&
		cert_write(own.cert, ret_cert, CERT_PEM_BYTES) &&
		cert_write_key(own.key, ret_key, CERT_PEM_BYTES);

	cert_pair_fini(&issuer);
	cert_pair_fini(&own);
	return good ? 0 : -EIO;
}
