/* node/keys/cert/cert_holder.h: the certificate that a TLS server presents, changed while its port is open.
 *
 * Connections that begin get the newest one; those that there are keep theirs to their end.
 * Any thread.
 */
#ifndef NODE_KEYS_CERT_CERT_HOLDER_H
#define NODE_KEYS_CERT_CERT_HOLDER_H

#include "node/keys/cert/cert.h"

#include <gnutls/gnutls.h>
#include <pthread.h>
#include <stdbool.h>

struct cert_held;

struct cert_holder {
	pthread_mutex_t lock;     /* of all */
	struct cert_held *newest; /* NULL: there is none yet */
};

void cert_holder_init(struct cert_holder *holder);
/* No connection has one any more. */
void cert_holder_fini(struct cert_holder *holder);
/* A new one and its key, in PEM; false: GnuTLS rejects them, and nothing changes. */
bool cert_holder_set(struct cert_holder *holder, const char *chain, const char *key);
/* A new one, for these names, by this authority (node/keys/cert/cert.h); now_s: since 1970. False: the
 * authority is malformed, and nothing changes. Takes about a millisecond. */
bool cert_holder_renew(struct cert_holder *holder, const char *authority,
	const struct cert_names *names, uint64_t now_s);

/* Before its handshake: the session shows the newest. It is returned, for cert_holder_leave() when the
 * session is no more. There must be one. */
struct cert_held *cert_holder_use(struct cert_holder *holder, gnutls_session_t session);
void cert_holder_leave(struct cert_holder *holder, struct cert_held *cert);

#endif
