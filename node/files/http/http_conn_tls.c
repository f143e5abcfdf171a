/* The TLS handshake of a connection. It sleeps while a handshake thread computes each step. */
#include "node/files/http/http_impl.h"

#include "node/log/log.h"
#include "proto/base/text.h"

#include <errno.h>
#include <sys/socket.h>

#define LOG_EVERY_MS 10000

static void on_drop(void *ctx)
{
	struct http_conn *conn = ctx;

	atomic_fetch_add(&conn->server->counters.handshakes_dropped, 1);
	http_tls_abandon(conn->tls);
	http_conn_wake(conn);
}

static void on_run(void *ctx)
{
	struct http_conn *conn = ctx;

	/* Later in the handshake, a client may have sent its request and shut its side down. */
	if (http_connections_is_leaving(conn->listed) ||
		(!conn->handshake.is_begun && http_connections_has_hung_up(conn->fd)))
		http_tls_abandon(conn->tls);
	else
		http_tls_handshake(conn->tls);
	http_conn_wake(conn);
}

static void report_failure(struct http_conn *conn, uint64_t now_ms)
{
	struct http_server *server = conn->server;
	const char *why = http_tls_failure(conn->tls);
	uint64_t next_ms = atomic_load(&server->tls_log_ms);

	if (why == NULL)
		return;
	atomic_fetch_add(&server->counters.handshakes_failed, 1);
	if (now_ms >= next_ms && atomic_compare_exchange_strong(
					 &server->tls_log_ms, &next_ms, now_ms + LOG_EVERY_MS))
		log_warn("HTTPS: the handshake with %s failed: %s",
			TEXT_IP(conn->listed->entry.ends.client_ip), why);
}

/* False: the client has gone. */
static bool continue_if_readable(struct http_conn *conn)
{
	char byte;
	ssize_t got = recv(conn->fd, &byte, 1, MSG_PEEK);

	if (got <= 0)
		return got < 0 && errno == EAGAIN;
	conn->handshake = (struct http_handshake){.client_ip = conn->listed->entry.ends.client_ip,
		.is_begun = http_tls_state(conn->tls) == HTTP_TLS_BEGUN,
		.ctx = conn,
		.run = on_run,
		.drop = on_drop};
	conn->sleeps = true;
	http_handshakes_add(conn->server->handshakes, &conn->handshake);
	return true;
}

int http_conn_handshake(struct http_conn *conn, uint64_t now_ms)
{
	enum http_tls_state state = http_tls_state(conn->tls);
	int err = http_tls_flush(conn->tls);

	if (state == HTTP_TLS_FAILED) {
		report_failure(conn, now_ms);
		return -EPROTO;
	}
	if (err != 0)
		return err;
	if (state != HTTP_TLS_READY)
		return continue_if_readable(conn) ? -EAGAIN : -ECONNRESET;
	atomic_fetch_add(&conn->server->counters.handshakes, 1);
	/* The wait in the queue does not count against the request. */
	http_connections_enter(conn->listed, HTTP_NEW, now_ms);
	return 0;
}
