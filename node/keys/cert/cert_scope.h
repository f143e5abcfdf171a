/* node/keys/cert/cert_scope.h: what an authority may certify: its name constraints (RFC 5280 §4.2.1.10).
 *
 * Pure. A DNS name also permits every name below it. Names are kept in lower case, because GnuTLS
 * compares constraints byte by byte.
 */
#ifndef NODE_KEYS_CERT_CERT_SCOPE_H
#define NODE_KEYS_CERT_CERT_SCOPE_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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

#endif
