/* node/keys/cert/cert_machines.h: the machine authority, which certifies the nodes' HTTPS for booting
 * machines.
 *
 * It is separate from the API's authority (cert.h), because firmware and iPXE need RSA and reject
 * name constraints, and because replacing the API's must not cut off enrolled firmware. Certificates
 * are valid from the year 2000, for machines whose clock has lost its battery.
 *
 * The key and the certificate are one secret of the vault, so that they change together. Any thread.
 * Generating a key takes up to seconds, and a signature milliseconds: neither belongs on the loop.
 */
#ifndef NODE_KEYS_CERT_CERT_MACHINES_H
#define NODE_KEYS_CERT_CERT_MACHINES_H

#include "node/keys/cert/cert.h"

#include <stdbool.h>

#define CERT_MACHINES_SECRET      "tls/machines"
#define CERT_MACHINES_BYTES       4096
#define CERT_MACHINES_DER_MAX     2500 /* of its certificate; the rest holds a key of 4096 bits */
#define CERT_MACHINES_CHAIN_BYTES (2 * CERT_PEM_BYTES)

/* As stored: the certificate in DER, then the key's modulus, exponents and primes, each after a
 * 16-bit length. In PEM, a key of 4096 bits would leave no room for a certificate. Wipe it. */
struct cert_machines {
	size_t bytes;
	uint8_t data[CERT_MACHINES_BYTES];
};

struct cert_machines_public {
	char pem[CERT_PEM_BYTES];
	uint8_t sha256[32]; /* of the DER form */
	uint64_t expires_s; /* since 1970, as all times here */
};

/* Generates an authority. 0 or -EIO. */
int cert_machines_create(const char *cluster, uint64_t now_s, struct cert_machines *ret_authority);
/* A site's own authority, root or intermediate. Each PEM text may also hold other items; the
 * certificate is the first that matches the key. 0, or -EINVAL and the reason and remedy. */
int cert_machines_import(const char *certificates, const char *key, uint64_t now_s,
	struct cert_machines *ret_authority, char *ret_error, size_t error_bytes);
/* Cheap. 0, or -EIO: it is malformed. */
int cert_machines_get_public(
	const struct cert_machines *authority, struct cert_machines_public *ret_public);

/* Generates a node's key, in PEM. 0 or -EIO. */
int cert_machines_create_key(char ret_key[CERT_PEM_BYTES]);
/* A certificate for the key, followed by the authority's: iPXE may know only its fingerprint. It
 * expires with the authority. 0 or -EIO. */
int cert_machines_issue(const struct cert_machines *authority, const char *key, const char *node,
	const struct cert_names *names, char ret_chain[CERT_MACHINES_CHAIN_BYTES]);

#endif
