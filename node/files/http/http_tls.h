/* node/files/http/http_tls.h: the TLS session of one connection, on a socket that does not block.
 *
 * Records are collected in a buffer, and leave only by http_tls_flush(): many in one system call, and
 * GnuTLS never has to resume a write. One thread at a time.
 */
#ifndef NODE_FILES_HTTP_HTTP_TLS_H
#define NODE_FILES_HTTP_HTTP_TLS_H

#include "node/keys/cert/cert_holder.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define HTTP_TLS_BATCH_BYTES (128u << 10) /* how much to write between two flushes */

struct http_tls;

/* What the sessions of a server share. */
struct http_tls_context {
	struct cert_holder certs;
	gnutls_priority_t priority; /* NULL: there is no certificate yet */
};

void http_tls_context_init(struct http_tls_context *context);
/* Sessions that begin from now on use this chain and key, in PEM. From one thread. 0, -EINVAL:
 * GnuTLS rejects them, or -ENOTSUP: it lacks the ciphers. */
int http_tls_context_certify(struct http_tls_context *context, const char *chain, const char *key);
/* After all sessions are freed. */
void http_tls_context_fini(struct http_tls_context *context);

/* The context must have a certificate. The socket stays the caller's. NULL: no memory. */
struct http_tls *http_tls_new(struct http_tls_context *context, int fd);
void http_tls_free(struct http_tls *tls); /* NULL is allowed */

enum http_tls_state {
	HTTP_TLS_NEW,
	HTTP_TLS_BEGUN, /* the client has to send more of the handshake */
	HTTP_TLS_READY,
	HTTP_TLS_FAILED,
};

/* Continues the handshake with what has arrived. It may take milliseconds. */
void http_tls_handshake(struct http_tls *tls);
/* Gives up the handshake without a word. */
void http_tls_abandon(struct http_tls *tls);
enum http_tls_state http_tls_state(const struct http_tls *tls);
/* Why the handshake failed, as a static text; NULL if it was abandoned or the client just left. */
const char *http_tls_failure(const struct http_tls *tls);

/* As recv(). -1 with EINTR: a record without data was processed, and more may have arrived. */
ssize_t http_tls_recv(struct http_tls *tls, void *ret_data, size_t room);
/* Encrypts all of the data into the buffer. False: the session is broken. */
bool http_tls_write(struct http_tls *tls, const void *data, size_t bytes);
/* Appends close_notify, unless that was done before. */
void http_tls_write_end(struct http_tls *tls);
/* 0: the buffer is empty now; -EAGAIN, or another error of the socket. */
int http_tls_flush(struct http_tls *tls);
/* Frees the buffer if it is empty, for a connection that may now be idle. */
void http_tls_trim(struct http_tls *tls);

#endif
