#include "node/files/http/http_tls.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/* RSA key transport is the only key exchange of EDK II up to 2025.02. The server's order decides, so
 * that all other clients get forward secrecy. X25519 comes first, because TLS 1.3 clients
 * send that key share, and asking for another costs a round trip. */
#define PRIORITY                                                                                   \
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:"        \
	"-MAC-ALL:+AEAD:-KX-ALL:+ECDHE-RSA:+RSA:-SIGN-RSA-SHA1:"                                   \
	"-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1:%SERVER_PRECEDENCE"

#define OUT_MIN_BYTES     4096
#define OUT_MAX_BYTES     (8 * (size_t)HTTP_TLS_BATCH_BYTES) /* a batch in the smallest records fits */
#define SERVER_NAME_ALIAS 0x10000                            /* see ignore_server_name() */

struct http_tls {
	struct http_tls_context *context;
	gnutls_session_t session;
	struct cert_held *cert;
	int fd;
	enum http_tls_state state;
	const char *failure;
	bool is_dry;   /* the last read of the socket found nothing */
	bool is_ended; /* close_notify is written */
	uint8_t *out;  /* records that wait for the socket */
	size_t out_room, out_bytes, out_sent;
};

/* ---- the context */

void http_tls_context_init(struct http_tls_context *context)
{
	context->priority = NULL;
	cert_holder_init(&context->certs);
}

int http_tls_context_certify(struct http_tls_context *context, const char *chain, const char *key)
{
	gnutls_priority_t priority;

	if (context->priority == NULL) {
		if (gnutls_priority_init(&priority, PRIORITY, NULL) != 0)
			return -ENOTSUP;
		context->priority = priority;
	}
	return cert_holder_set(&context->certs, chain, key) ? 0 : -EINVAL;
}

void http_tls_context_fini(struct http_tls_context *context)
{
	if (context->priority != NULL)
		gnutls_priority_deinit(context->priority);
	cert_holder_fini(&context->certs);
}

/* ---- between GnuTLS and the socket */

static ssize_t on_pull(gnutls_transport_ptr_t ctx, void *data, size_t room)
{
	struct http_tls *tls = ctx;
	ssize_t got = recv(tls->fd, data, room, 0);

	tls->is_dry = got < 0 && errno == EAGAIN;
	return got;
}

static bool make_room(struct http_tls *tls, size_t bytes)
{
	size_t room = tls->out_bytes + bytes;
	uint8_t *out;

	if (room <= tls->out_room)
		return true;
	if (room > OUT_MAX_BYTES)
		return false;
	room += OUT_MIN_BYTES;
	out = realloc(tls->out, room);
	if (out == NULL)
		return false;
	tls->out = out;
	tls->out_room = room;
	return true;
}

static ssize_t on_push(gnutls_transport_ptr_t ctx, const void *data, size_t bytes)
{
	struct http_tls *tls = ctx;

	if (!make_room(tls, bytes)) {
		errno = ENOMEM;
		return -1;
	}
	memcpy(tls->out + tls->out_bytes, data, bytes);
	tls->out_bytes += bytes;
	return (ssize_t)bytes;
}

int http_tls_flush(struct http_tls *tls)
{
	while (tls->out_sent < tls->out_bytes) {
		ssize_t sent = send(tls->fd, tls->out + tls->out_sent,
			tls->out_bytes - tls->out_sent, MSG_NOSIGNAL);
		if (sent < 0 && errno != EINTR)
			return -errno;
		tls->out_sent += sent > 0 ? (size_t)sent : 0;
	}
	tls->out_sent = tls->out_bytes = 0;
	return 0;
}

void http_tls_trim(struct http_tls *tls)
{
	if (tls->out_bytes > 0)
		return;
	free(tls->out);
	tls->out = NULL;
	tls->out_room = 0;
}

/* ---- the session */

struct http_tls *http_tls_new(struct http_tls_context *context, int fd)
{
	struct http_tls *tls = calloc(1, sizeof *tls);

	if (tls == NULL)
		return NULL;
	tls->context = context;
	tls->fd = fd;
	return tls;
}

void http_tls_free(struct http_tls *tls)
{
	if (tls == NULL)
		return;
	if (tls->session != NULL)
		gnutls_deinit(tls->session);
	if (tls->cert != NULL)
		cert_holder_leave(&tls->context->certs, tls->cert);
	free(tls->out);
	free(tls);
}

static int on_server_name(gnutls_session_t session, const unsigned char *data, size_t bytes)
{
	(void)session;
	(void)data;
	(void)bytes;
	return 0;
}

/* iPXE sends the URL's host as the server name even if it is "[fd00::1]", and GnuTLS aborts the
 * handshake at the brackets. The name is of no use here: there is one certificate and no resumption.
 * The hello cannot be edited, because both sides hash it, and GnuTLS has no option for this. But a
 * session's own extensions take precedence over the built-in ones. Registering number 0 (server_name)
 * is refused, so this registers a number that becomes 0 in the 16 bits that GnuTLS stores. If a later
 * GnuTLS refuses that too, only such names fail again, and http_tls_test.c reports it. */
static void ignore_server_name(gnutls_session_t session)
{
	(void)gnutls_session_ext_register(session, "ignored server name", SERVER_NAME_ALIAS,
		GNUTLS_EXT_MANDATORY, on_server_name, NULL, NULL, NULL, NULL,
		GNUTLS_EXT_FLAG_CLIENT_HELLO | GNUTLS_EXT_FLAG_TLS);
}

static int begin_session(struct http_tls *tls)
{
	gnutls_session_t session;
	int result = gnutls_init(&session, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS);

	if (result != 0)
		return result;
	tls->session = session;
	tls->cert = cert_holder_use(&tls->context->certs, session);
	ignore_server_name(session);
	gnutls_transport_set_ptr(session, tls);
	gnutls_transport_set_pull_function(session, on_pull);
	gnutls_transport_set_push_function(session, on_push);
	gnutls_handshake_set_timeout(session, 0); /* http_connections.h has the time limit */
	return gnutls_priority_set(session, tls->context->priority);
}

static void fail(struct http_tls *tls, int result)
{
	tls->state = HTTP_TLS_FAILED;
	if (result == GNUTLS_E_FATAL_ALERT_RECEIVED) {
		tls->failure = gnutls_alert_get_name(gnutls_alert_get(tls->session));
	} else if (result != GNUTLS_E_PREMATURE_TERMINATION && result != GNUTLS_E_PULL_ERROR) {
		tls->failure = gnutls_strerror(result);
		if (tls->session != NULL)
			(void)gnutls_alert_send_appropriate(tls->session, result);
	}
}

void http_tls_handshake(struct http_tls *tls)
{
	int result = tls->state == HTTP_TLS_NEW ? begin_session(tls) : 0;

	if (result == 0)
		result = gnutls_handshake(tls->session);
	if (result == 0)
		tls->state = HTTP_TLS_READY;
	else if (!gnutls_error_is_fatal(result))
		tls->state = HTTP_TLS_BEGUN;
	else
		fail(tls, result);
}

void http_tls_abandon(struct http_tls *tls)
{
	tls->state = HTTP_TLS_FAILED;
}

enum http_tls_state http_tls_state(const struct http_tls *tls)
{
	return tls->state;
}

const char *http_tls_failure(const struct http_tls *tls)
{
	return tls->failure;
}

/* ---- application data */

ssize_t http_tls_recv(struct http_tls *tls, void *ret_data, size_t room)
{
	ssize_t got;

	tls->is_dry = false;
	got = gnutls_record_recv(tls->session, ret_data, room);
	if (got >= 0)
		return got;
	if (got == GNUTLS_E_PREMATURE_TERMINATION)
		return 0; /* firmware sends no close_notify, and requests have a length */
	/* A renegotiation would be a handshake on a thread that serves downloads. */
	if (got == GNUTLS_E_REHANDSHAKE || gnutls_error_is_fatal((int)got))
		errno = EPROTO;
	else
		errno = tls->is_dry ? EAGAIN : EINTR;
	return -1;
}

bool http_tls_write(struct http_tls *tls, const void *data, size_t bytes)
{
	/* GnuTLS 3.7 exceeds the record size that iPXE has negotiated if it is given more. */
	size_t record_bytes = gnutls_record_get_max_size(tls->session);

	if (!make_room(tls, bytes))
		return false;
	for (size_t at = 0; at < bytes;) {
		ssize_t taken = gnutls_record_send(tls->session, (const uint8_t *)data + at,
			bytes - at < record_bytes ? bytes - at : record_bytes);
		if (taken <= 0)
			return false;
		at += (size_t)taken;
	}
	return true;
}

void http_tls_write_end(struct http_tls *tls)
{
	if (!tls->is_ended)
		(void)gnutls_bye(tls->session, GNUTLS_SHUT_WR);
	tls->is_ended = true;
}
