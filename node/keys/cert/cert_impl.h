/* node/keys/cert/cert_impl.h: the steps of making a certificate, which both authorities use. Each returns
 * false if GnuTLS refuses. */
#ifndef NODE_KEYS_CERT_CERT_IMPL_H
#define NODE_KEYS_CERT_CERT_IMPL_H

#include "node/keys/cert/cert.h"

#include <gnutls/x509.h>
#include <stdbool.h>

#define CERT_DAY_S          86400u
#define CERT_AUTHORITY_DAYS 7300u      /* twenty years */
#define YEAR_2000_S         946684800u /* since 1970 */

struct cert_pair {
	gnutls_x509_crt_t cert;
	gnutls_x509_privkey_t key;
};

/* The pair must be zeroed. cert_pair_fini() is due even after a failure. */
bool cert_pair_init(struct cert_pair *pair);
void cert_pair_fini(struct cert_pair *pair);
/* Sets the version, a random serial number, the validity, the common name and the public key. */
bool cert_fill(gnutls_x509_crt_t cert, gnutls_x509_privkey_t key, const char *name, uint64_t from_s,
	uint64_t until_s);
/* The same for an authority, which then signs itself. It is valid today even if the clock that gave now_s
 * is wrong. `scope` may be NULL. */
bool cert_sign_authority(const struct cert_pair *pair, const char *name,
	const struct cert_scope *scope, uint64_t now_s);
/* Makes it the certificate of a TLS server with these names and this key usage. */
bool cert_sign_server(gnutls_x509_crt_t cert, const struct cert_names *names, unsigned usage,
	const struct cert_pair *issuer);
/* Both write a NUL-terminated PEM text. */
bool cert_write(gnutls_x509_crt_t cert, char *ret_pem, size_t pem_bytes);
bool cert_write_key(gnutls_x509_privkey_t key, char *ret_pem, size_t pem_bytes);

/* For GnuTLS functions that only read it. */
static inline gnutls_datum_t cert_datum(const void *data, size_t bytes)
{
	return (gnutls_datum_t){(unsigned char *)(uintptr_t)data, (unsigned)bytes};
}

#endif
