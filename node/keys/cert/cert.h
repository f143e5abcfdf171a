/* node/keys/cert/cert.h: certificates by the cluster's own authority, for who speaks TLS with its nodes.
 *
 * The authority is a key and its certificate, in one PEM text; the nodes share it as a secret
 * (CERT_SECRET, node/keys/vault/vault.h). Each makes its own certificate by it, whose key never leaves
 * the process. It certifies only the HTTP API; nodes and pxectl authenticate each other with CURVE
 * keys. ECDSA over P-256. Pure but for chance (GnuTLS); each takes about a millisecond.
 */
#ifndef NODE_KEYS_CERT_CERT_H
#define NODE_KEYS_CERT_CERT_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What an authority may certify: its name constraints (RFC 5280 §4.2.1.10).
 *
 * Pure. A DNS name also permits every name below it. Names are kept in lower case, because GnuTLS
 * compares constraints byte by byte. */

#define CERT_NAME_BYTES      64 /* longest name with NUL fits */
#define CERT_SCOPE_MAX       128
#define CERT_SCOPE_DER_BYTES 2000 /* with these, an authority still fits into CERT_PEM_BYTES */

/* A DNS name, or a network. */
struct cert_subtree {
	char text[CERT_NAME_BYTES]; /* "lab.example", "10.20.0.0/22" */
	ipaddr network;
	unsigned prefix; /* 0: a DNS name */
};

/* Without subtrees it permits everything, as the authorities of 0.2.0 do. */
struct cert_scope {
	size_t count, der_bytes;
	struct cert_subtree subtree[CERT_SCOPE_MAX];
};

/* Adds a DNS name, an address or "ADDRESS/PREFIX", unless the scope has it already. 0, -EINVAL:
 * it is none of these, or -ENOSPC. */
int cert_scope_add(struct cert_scope *scope, const char *text);
/* name: a DNS name in lower case, or an address. */
bool cert_scope_permits(const struct cert_scope *scope, const char *name);

#define CERT_SECRET     "tls/ca"
#define CERT_PEM_BYTES  4096 /* longest text with NUL fits; so it is in the vault */
#define CERT_NAMES_MAX  50
#define CERT_DAYS       90 /* of a node's certificate; it is made anew after CERT_RENEW_DAYS */
#define CERT_RENEW_DAYS 60

/* Names that a certificate is for: addresses as they are written, or names. */
struct cert_names {
	size_t count;
	char name[CERT_NAMES_MAX][CERT_NAME_BYTES];
};

/* A new authority for a cluster of this name, limited to TLS servers within the scope (NULL: any).
 * now_s: since 1970. 0 or -EIO. */
int cert_make_authority(const char *cluster, const struct cert_scope *scope, uint64_t now_s,
	char ret_pem[CERT_PEM_BYTES]);
/* Of an authority: the part that everybody may know. Borrowed; NULL: there is none. */
const char *cert_public(const char *authority);
/* The name constraints of an authority, or of its public part. 0, or -EIO: it is malformed. */
int cert_get_scope(const char *authority, struct cert_scope *ret_scope);
/* A certificate and its key. Names outside the authority's scope are left out, because clients
 * would reject the whole certificate. 0, or -EIO: the authority is malformed, or permits no name. */
int cert_issue(const char *authority, const struct cert_names *names, uint64_t now_s,
	char ret_cert[CERT_PEM_BYTES], char ret_key[CERT_PEM_BYTES]);

#endif
