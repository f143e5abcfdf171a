#include "node/keys/cert/cert_machines.h"

#include "node/keys/cert/cert_impl.h"
#include "proto/base/sha256.h"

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

bool cert_machines_pack(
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

struct pair {
	gnutls_x509_crt_t cert;
	gnutls_x509_privkey_t key;
};

/* pair_fini() is due even after a failure. */
static bool pair_init(struct pair *pair)
{
	return gnutls_x509_crt_init(&pair->cert) == 0 && gnutls_x509_privkey_init(&pair->key) == 0;
}

static void pair_fini(struct pair *pair)
{
	if (pair->cert != NULL)
		gnutls_x509_crt_deinit(pair->cert);
	if (pair->key != NULL)
		gnutls_x509_privkey_deinit(pair->key);
}

static bool generate(struct pair *pair)
{
	return pair_init(pair) &&
	       gnutls_x509_privkey_generate(pair->key, GNUTLS_PK_RSA, KEY_BITS, 0) == 0;
}

static bool load_certificate(
	const struct cert_machines *authority, struct pair *pair, gnutls_datum_t ret_part[PARTS])
{
	return pair_init(pair) && unpack(authority, ret_part) &&
	       gnutls_x509_crt_import(pair->cert, &ret_part[CERTIFICATE], GNUTLS_X509_FMT_DER) == 0;
}

static bool load(const struct cert_machines *authority, struct pair *pair)
{
	gnutls_datum_t part[PARTS];

	return load_certificate(authority, pair, part) &&
	       gnutls_x509_privkey_import_rsa_raw(pair->key, &part[MODULUS], &part[PUBLIC_EXPONENT],
		       &part[PRIVATE_EXPONENT], &part[PRIME_P], &part[PRIME_Q], NULL) == 0;
}

int cert_machines_create(const char *cluster, uint64_t now_s, struct cert_machines *ret_authority)
{
	struct pair pair = {NULL, NULL};
	uint32_t number = 0;
	char name[64];
	bool good = generate(&pair) && gnutls_rnd(GNUTLS_RND_NONCE, &number, sizeof number) == 0;

	/* Clients find an issuer by its name, and firmware may still have a previous authority. */
	snprintf(name, sizeof name, "pxecluster %.32s machines %08x", cluster, (unsigned)number);
	good = good && cert_fill_authority(pair.cert, pair.key, name, now_s) &&
	       gnutls_x509_crt_set_basic_constraints(pair.cert, 1, 0) == 0 &&
	       gnutls_x509_crt_set_key_usage(
		       pair.cert, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN) == 0 &&
	       gnutls_x509_crt_sign2(pair.cert, pair.cert, pair.key, GNUTLS_DIG_SHA256, 0) == 0 &&
	       cert_machines_pack(pair.cert, pair.key, ret_authority);
	pair_fini(&pair);
	return good ? 0 : -EIO;
}

int cert_machines_get_public(
	const struct cert_machines *authority, struct cert_machines_public *ret_public)
{
	struct pair pair = {NULL, NULL};
	gnutls_datum_t part[PARTS];
	bool good = load_certificate(authority, &pair, part) &&
		    cert_write(pair.cert, ret_public->pem, sizeof ret_public->pem);

	if (good) {
		sha256_of(part[CERTIFICATE].data, part[CERTIFICATE].size, ret_public->sha256);
		ret_public->expires_s = (uint64_t)gnutls_x509_crt_get_expiration_time(pair.cert);
	}
	pair_fini(&pair);
	return good ? 0 : -EIO;
}

int cert_machines_create_key(char ret_key[CERT_PEM_BYTES])
{
	struct pair pair = {NULL, NULL};
	bool good = generate(&pair) && cert_write_key(pair.key, ret_key, CERT_PEM_BYTES);

	pair_fini(&pair);
	return good ? 0 : -EIO;
}

/* An imported authority need not have a key identifier. */
static bool sign(gnutls_x509_crt_t cert, const struct pair *issuer)
{
	uint8_t id[64];
	size_t id_bytes = sizeof id;

	return (gnutls_x509_crt_get_subject_key_id(issuer->cert, id, &id_bytes, NULL) != 0 ||
		       gnutls_x509_crt_set_authority_key_id(cert, id, id_bytes) == 0) &&
	       gnutls_x509_crt_sign2(cert, issuer->cert, issuer->key, GNUTLS_DIG_SHA256, 0) == 0;
}

int cert_machines_issue(const struct cert_machines *authority, const char *key, const char *node,
	const struct cert_names *names, char ret_chain[CERT_MACHINES_CHAIN_BYTES])
{
	/* Older firmware knows only RSA key transport, which needs key encipherment. */
	const unsigned usage = GNUTLS_KEY_DIGITAL_SIGNATURE | GNUTLS_KEY_KEY_ENCIPHERMENT;
	const gnutls_datum_t key_text = cert_datum(key, strlen(key));
	struct pair issuer = {NULL, NULL}, own = {NULL, NULL};
	bool good =
		load(authority, &issuer) && pair_init(&own) &&
		gnutls_x509_privkey_import(own.key, &key_text, GNUTLS_X509_FMT_PEM) == 0 &&
		cert_fill(own.cert, own.key, node, YEAR_2000_S,
			(uint64_t)gnutls_x509_crt_get_expiration_time(issuer.cert)) &&
		cert_add_names(own.cert, names) &&
		gnutls_x509_crt_set_basic_constraints(own.cert, 0, -1) == 0 &&
		gnutls_x509_crt_set_key_usage(own.cert, usage) == 0 &&
		gnutls_x509_crt_set_key_purpose_oid(own.cert, GNUTLS_KP_TLS_WWW_SERVER, 0) == 0 &&
		sign(own.cert, &issuer) && cert_write(own.cert, ret_chain, CERT_PEM_BYTES) &&
		cert_write(issuer.cert, ret_chain + strlen(ret_chain), CERT_PEM_BYTES);

	pair_fini(&issuer);
	pair_fini(&own);
	return good ? 0 : -EIO;
}
