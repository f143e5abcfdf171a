#include "node/keys/cert/cert_machines.h"

#include "node/keys/cert/cert_impl.h"
#include "proto/base/array.h"
#include "proto/base/sha256.h"
#include "proto/base/strbuf.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>

#define KEY_BITS     3072 /* EDK II from 2025.11 to 2026.05 refuses less */
#define LENGTH_BYTES 2

/* ---- the stored form */

enum part { CERTIFICATE, MODULUS, PUBLIC_EXPONENT, PRIVATE_EXPONENT, PRIME_P, PRIME_Q, PARTS };

static bool append(struct cert_machines *authority, const gnutls_datum_t *part)
{
	uint8_t *at = authority->data + authority->bytes;

	if (LENGTH_BYTES + (size_t)part->size > sizeof authority->data - authority->bytes)
		return false;
	at[0] = (uint8_t)(part->size >> 8);
	at[1] = (uint8_t)part->size;
	memcpy(at + LENGTH_BYTES, part->data, part->size);
	authority->bytes += LENGTH_BYTES + part->size;
	return true;
}

/* The stored form of a machine authority. Also false if it is too large. */
static bool cert_machines_pack(
	gnutls_x509_crt_t cert, gnutls_x509_privkey_t key, struct cert_machines *ret_authority)
{
	gnutls_datum_t part[PARTS] = {{NULL, 0}};
	bool good = gnutls_x509_crt_export2(cert, GNUTLS_X509_FMT_DER, &part[CERTIFICATE]) == 0 &&
		    gnutls_x509_privkey_export_rsa_raw(key, &part[MODULUS], &part[PUBLIC_EXPONENT],
			    &part[PRIVATE_EXPONENT], &part[PRIME_P], &part[PRIME_Q], NULL) == 0;

	ret_authority->bytes = 0;
	for (size_t i = 0; i < PARTS; i++) {
		good = good && append(ret_authority, &part[i]);
		if (part[i].data != NULL)
			explicit_bzero(part[i].data, part[i].size);
		gnutls_free(part[i].data);
	}
	return good;
}

/* The parts are borrowed. */
static bool unpack(const struct cert_machines *authority, gnutls_datum_t ret_part[PARTS])
{
	size_t at = 0;

	for (size_t i = 0; i < PARTS; i++) {
		if (authority->bytes - at < LENGTH_BYTES)
			return false;
		size_t bytes = (size_t)authority->data[at] << 8 | authority->data[at + 1];

		at += LENGTH_BYTES;
		if (authority->bytes - at < bytes)
			return false;
		ret_part[i] = cert_datum(authority->data + at, bytes);
		at += bytes;
	}
	return true;
}

/* ---- keys and certificates */

static bool generate(struct cert_pair *pair)
{
	return cert_pair_init(pair) &&
	       gnutls_x509_privkey_generate(pair->key, GNUTLS_PK_RSA, KEY_BITS, 0) == 0;
}

static bool load_certificate(const struct cert_machines *authority, struct cert_pair *pair,
	gnutls_datum_t ret_part[PARTS])
{
	return cert_pair_init(pair) && unpack(authority, ret_part) &&
	       gnutls_x509_crt_import(pair->cert, &ret_part[CERTIFICATE], GNUTLS_X509_FMT_DER) == 0;
}

static bool load(const struct cert_machines *authority, struct cert_pair *pair)
{
	gnutls_datum_t part[PARTS];

	return load_certificate(authority, pair, part) &&
	       gnutls_x509_privkey_import_rsa_raw(pair->key, &part[MODULUS], &part[PUBLIC_EXPONENT],
		       &part[PRIVATE_EXPONENT], &part[PRIME_P], &part[PRIME_Q], NULL) == 0;
}

int cert_machines_create(const char *cluster, uint64_t now_s, struct cert_machines *ret_authority)
{
	struct cert_pair pair = {NULL, NULL};
	uint32_t number = 0;
	char name[64];
	bool good = generate(&pair) && gnutls_rnd(GNUTLS_RND_NONCE, &number, sizeof number) == 0;

	/* Clients find an issuer by its name, and firmware may still have a previous authority. */
	snprintf(name, sizeof name, "pxecluster %.32s machines %08x", cluster, (unsigned)number);
	good = good && cert_sign_authority(&pair, name, NULL, now_s) &&
	       cert_machines_pack(pair.cert, pair.key, ret_authority);
	cert_pair_fini(&pair);
	return good ? 0 : -EIO;
}

int cert_machines_get_public(
	const struct cert_machines *authority, struct cert_machines_public *ret_public)
{
	struct cert_pair pair = {NULL, NULL};
	gnutls_datum_t part[PARTS];
	bool good = load_certificate(authority, &pair, part) &&
		    cert_write(pair.cert, ret_public->pem, sizeof ret_public->pem);

	if (good) {
		sha256_of(part[CERTIFICATE].data, part[CERTIFICATE].size, ret_public->sha256);
		ret_public->expires_s = (uint64_t)gnutls_x509_crt_get_expiration_time(pair.cert);
	}
	cert_pair_fini(&pair);
	return good ? 0 : -EIO;
}

int cert_machines_create_key(char ret_key[CERT_PEM_BYTES])
{
	struct cert_pair pair = {NULL, NULL};
	bool good = generate(&pair) && cert_write_key(pair.key, ret_key, CERT_PEM_BYTES);

	cert_pair_fini(&pair);
	return good ? 0 : -EIO;
}

int cert_machines_issue(const struct cert_machines *authority, const char *key, const char *node,
	const struct cert_names *names, char ret_chain[CERT_MACHINES_CHAIN_BYTES])
{
	/* Older firmware knows only RSA key transport, which needs key encipherment. */
	const unsigned usage = GNUTLS_KEY_DIGITAL_SIGNATURE | GNUTLS_KEY_KEY_ENCIPHERMENT;
	const gnutls_datum_t key_text = cert_datum(key, strlen(key));
	struct cert_pair issuer = {NULL, NULL}, own = {NULL, NULL};
	bool good = load(authority, &issuer) && cert_pair_init(&own) &&
		    gnutls_x509_privkey_import(own.key, &key_text, GNUTLS_X509_FMT_PEM) == 0 &&
		    cert_fill(own.cert, own.key, node, YEAR_2000_S,
			    (uint64_t)gnutls_x509_crt_get_expiration_time(issuer.cert)) &&
		    cert_sign_server(own.cert, names, usage, &issuer) &&
		    cert_write(own.cert, ret_chain, CERT_PEM_BYTES) &&
		    cert_write(issuer.cert, ret_chain + strlen(ret_chain), CERT_PEM_BYTES);

	cert_pair_fini(&issuer);
	cert_pair_fini(&own);
	return good ? 0 : -EIO;
}

/* ---- an imported authority
 * A site's own machine authority. One that firmware or iPXE cannot use is refused here, because a
 * booting machine reports little more than "permission denied". */

#define BITS_MIN  2048
#define BITS_MAX  4096
#define OID_BYTES 128
#define ID_BYTES  64

#define OID_NAME_CONSTRAINTS "2.5.29.30"

static int read_key(const char *pem, gnutls_x509_privkey_t key, struct strbuf *why)
{
	const gnutls_datum_t text = cert_datum(pem, strlen(pem));
	unsigned bits = 0;
	int algorithm;

	if (strstr(pem, "BEGIN ENCRYPTED PRIVATE KEY") != NULL ||
		strstr(pem, "Proc-Type: 4,ENCRYPTED") != NULL) {
		strbuf_printf(why,
			"the private key is encrypted; decrypt it with: openssl pkey -in FILE");
		return -EINVAL;
	}
	if (strstr(pem, "PRIVATE KEY-----") == NULL) {
		strbuf_printf(why,
			"there is no private key in PEM format; give its file with --import-key");
		return -EINVAL;
	}
	if (gnutls_x509_privkey_import2(key, &text, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN) !=
		0) {
		strbuf_printf(why,
			"the private key is malformed; check it with: openssl pkey -check -in FILE");
		return -EINVAL;
	}
	algorithm = gnutls_x509_privkey_get_pk_algorithm2(key, &bits);
	if (algorithm != GNUTLS_PK_RSA) {
		const char *name = gnutls_pk_algorithm_get_name((gnutls_pk_algorithm_t)algorithm);

		strbuf_printf(why,
			"the key type is %s, which iPXE and older firmware cannot verify; use an RSA authority",
			name != NULL ? name : "unknown");
	} else if (bits < BITS_MIN || bits > BITS_MAX) {
		strbuf_printf(why, "the key has %u bits; use an RSA key of %d to %d bits", bits,
			BITS_MIN, BITS_MAX);
	} else if (gnutls_x509_privkey_verify_params(key) != 0) {
		strbuf_printf(why,
			"the private key is inconsistent; check it with: openssl pkey -check -in FILE");
	} else {
		return 0;
	}
	return -EINVAL;
}

static bool is_for_key(gnutls_x509_crt_t cert, gnutls_x509_privkey_t key)
{
	uint8_t of_cert[ID_BYTES], of_key[ID_BYTES];
	size_t cert_bytes = sizeof of_cert, key_bytes = sizeof of_key;

	return gnutls_x509_crt_get_key_id(cert, GNUTLS_KEYID_USE_SHA256, of_cert, &cert_bytes) ==
		       0 &&
	       gnutls_x509_privkey_get_key_id(key, GNUTLS_KEYID_USE_SHA256, of_key, &key_bytes) ==
		       0 &&
	       cert_bytes == key_bytes && memcmp(of_cert, of_key, key_bytes) == 0;
}

static bool may_sign(gnutls_x509_crt_t cert)
{
	unsigned usage;

	return gnutls_x509_crt_get_ca_status(cert, NULL) > 0 &&
	       (gnutls_x509_crt_get_key_usage(cert, &usage, NULL) != 0 ||
		       (usage & GNUTLS_KEY_KEY_CERT_SIGN) != 0);
}

/* iPXE rejects a certificate whose signature algorithm it does not know, even a trusted one. */
static bool has_rsa_signature(gnutls_x509_crt_t cert)
{
	int algorithm = gnutls_x509_crt_get_signature_algorithm(cert);

	return algorithm == GNUTLS_SIGN_RSA_SHA256 || algorithm == GNUTLS_SIGN_RSA_SHA384 ||
	       algorithm == GNUTLS_SIGN_RSA_SHA512;
}

/* iPXE rejects all critical extensions but these. Name constraints, critical or not, could exclude
 * an address that the cluster gets later. */
static bool find_unusable_extension(gnutls_x509_crt_t cert, char ret_oid[OID_BYTES])
{
	/* Basic constraints, key usage, extended key usage, authority information access. */
	static const char *const known[] = {
		"2.5.29.19", "2.5.29.15", "2.5.29.37", "1.3.6.1.5.5.7.1.1"};

	for (unsigned index = 0;; index++) {
		size_t oid_bytes = OID_BYTES;
		unsigned critical = 0;

		if (gnutls_x509_crt_get_extension_info(
			    cert, index, ret_oid, &oid_bytes, &critical) < 0)
			return false;
		if ((critical != 0 && !ARRAY_HAS_TEXT(known, ARRAY_COUNT(known), ret_oid)) ||
			strcmp(ret_oid, OID_NAME_CONSTRAINTS) == 0)
			return true;
	}
}

static size_t der_bytes(gnutls_x509_crt_t cert)
{
	size_t bytes = 0;

	(void)gnutls_x509_crt_export(cert, GNUTLS_X509_FMT_DER, NULL, &bytes);
	return bytes;
}

static int check_certificate(gnutls_x509_crt_t cert, uint64_t now_s, struct strbuf *why)
{
	char oid[OID_BYTES];

	if (!may_sign(cert)) {
		strbuf_printf(why,
			"the certificate is not a CA's; it needs CA:TRUE and the key usage keyCertSign");
	} else if (!gnutls_x509_crt_check_key_purpose(
			   cert, GNUTLS_KP_TLS_WWW_SERVER, GNUTLS_KP_FLAG_DISALLOW_ANY)) {
		strbuf_printf(why,
			"the certificate's extended key usage lacks serverAuth; have it issued with that, or with none");
	} else if (gnutls_x509_crt_get_expiration_time(cert) <= (time_t)now_s) {
		strbuf_printf(why, "the certificate has expired; have it renewed");
	} else if (gnutls_x509_crt_get_activation_time(cert) > (time_t)now_s + 60) {
		strbuf_printf(why,
			"the certificate is not valid yet; check its dates and the nodes' clocks");
	} else if (!has_rsa_signature(cert)) {
		strbuf_printf(why,
			"the certificate's signature is not RSA (PKCS #1 v1.5) with SHA-256, SHA-384 or SHA-512, "
			"which iPXE and older firmware need; have it signed that way");
	} else if (find_unusable_extension(cert, oid)) {
		strbuf_printf(why,
			"the certificate has %s (%s), which iPXE does not support; have it issued without",
			strcmp(oid, OID_NAME_CONSTRAINTS) == 0 ? "name constraints"
							       : "a critical extension",
			oid);
	} else if (der_bytes(cert) > CERT_MACHINES_DER_MAX) {
		strbuf_printf(why,
			"the certificate is too large: %zu bytes in DER, and the limit is %d; have it issued with fewer extensions",
			der_bytes(cert), CERT_MACHINES_DER_MAX);
	} else {
		return 0;
	}
	return -EINVAL;
}

static int read_certificate(const char *pem, gnutls_x509_privkey_t key, uint64_t now_s,
	struct cert_machines *ret_authority, struct strbuf *why)
{
	const gnutls_datum_t text = cert_datum(pem, strlen(pem));
	gnutls_x509_crt_t *certs = NULL;
	unsigned count = 0, index = 0;
	int err = -EINVAL;

	if (gnutls_x509_crt_list_import2(&certs, &count, &text, GNUTLS_X509_FMT_PEM, 0) < 0) {
		strbuf_printf(why,
			"there is no valid certificate in PEM format; check it with: openssl x509 -in FILE");
		return -EINVAL;
	}
	while (index < count && !is_for_key(certs[index], key))
		index++;
	if (index == count)
		strbuf_printf(why,
			"the private key does not match the certificate; give the authority's own key");
	else
		err = check_certificate(certs[index], now_s, why);
	if (err == 0 && !cert_machines_pack(certs[index], key, ret_authority)) {
		strbuf_printf(
			why, "the key and the certificate are too large; use a key of 3072 bits");
		err = -EINVAL;
	}
	for (unsigned i = 0; i < count; i++)
		gnutls_x509_crt_deinit(certs[i]);
	gnutls_free(certs);
	return err;
}

int cert_machines_import(const char *certificates, const char *key, uint64_t now_s,
	struct cert_machines *ret_authority, char *ret_error, size_t error_bytes)
{
	struct strbuf why = strbuf_over(ret_error, error_bytes);
	gnutls_x509_privkey_t parsed;
	int err;

	if (gnutls_x509_privkey_init(&parsed) != 0)
		return error_set(-EINVAL, ret_error, error_bytes, "out of memory");
	err = read_key(key, parsed, &why);
	if (err == 0)
		err = read_certificate(certificates, parsed, now_s, ret_authority, &why);
	gnutls_x509_privkey_deinit(parsed);
	return err;
}
