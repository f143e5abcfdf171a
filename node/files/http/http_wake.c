/* Connections that continue without a socket event. */
#include "node/files/http/http_impl.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/eventfd.h>

void http_conn_call_again(struct http_conn *conn)
{
	if (conn->is_due)
		return;
	conn->is_due = true;
	LIST_INSERT_HEAD(&conn->worker->due, conn, due);
}

void http_conn_wake(void *ctx)
{
	struct http_conn *conn = ctx;
	struct http_worker *worker = conn->worker;

	pthread_mutex_lock(&worker->lock);
	if (SLIST_EMPTY(&worker->woken)) /* otherwise the worker has been signalled already */
		(void)eventfd_write(worker->bell, 1);
	SLIST_INSERT_HEAD(&worker->woken, conn, woken);
	pthread_mutex_unlock(&worker->lock);
}

/* ---- claims
 * A connection sleeps while its claim is decided. The outcome or the end of the server wakes it,
 * whichever comes first. */

struct http_claim {
	struct http_conn *conn;
	struct content_pending *pending;
	LIST_ENTRY(http_claim) link; /* in the server's list, under its lock */
};

struct http_claim *http_claim_begin(struct http_conn *conn, const struct content_claim *what)
{
	struct http_server *server = conn->server;
	struct http_claim *claim = NULL;

	assert(server->claim != NULL);
	pthread_mutex_lock(&server->claims_lock);
	if (!server->closing) {
		claim = mem_calloc(1, sizeof *claim);
		claim->conn = conn;
		conn->sleeps = true; /* before anything can wake it */
		claim->pending = content_pending_begin(
			what, server->claim, server->claim_ctx, http_conn_wake, conn);
		LIST_INSERT_HEAD(&server->claims, claim, link);
	}
	pthread_mutex_unlock(&server->claims_lock);
	return claim;
}

const struct content_outcome *http_claim_outcome(struct http_claim *claim)
{
	return claim != NULL ? content_pending_outcome(claim->pending) : NULL;
}

void http_claim_end(struct http_server *server, struct http_claim *claim)
{
	pthread_mutex_lock(&server->claims_lock);
	LIST_REMOVE(claim, link);
	pthread_mutex_unlock(&server->claims_lock);
	content_pending_end(claim->pending);
	free(claim);
}

void http_claim_close(struct http_server *server)
{
	pthread_mutex_lock(&server->claims_lock);
	server->closing = true;
	for (struct http_claim *claim = LIST_FIRST(&server->claims); claim != NULL;
		claim = LIST_NEXT(claim, link))
		if (content_pending_silence(claim->pending))
			http_conn_wake(claim->conn);
	pthread_mutex_unlock(&server->claims_lock);
}

/* ---- relays
 * A connection that waits for bytes which are still on their way from another node: its answer needs
 * them, or its request cannot be answered before all of a blob is here. The relay wakes it. */

struct http_relay {
	struct relay *relay;
	struct relay_waiter waiter;
};

struct http_relay *http_relay_await(struct http_conn *conn, struct relay *relay, uint64_t at)
{
	struct http_relay *reader = mem_calloc(1, sizeof *reader);

	reader->relay = relay_share(relay);
	reader->waiter =
		(struct relay_waiter){.offset = at, .on_ready = http_conn_wake, .ctx = conn};
	conn->sleeps = true;
	if (!relay_wait(relay, &reader->waiter))
		http_conn_wake(conn);
	return reader;
}

void http_relay_end(struct http_relay *reader)
{
	relay_withdraw(reader->relay, &reader->waiter);
	relay_close(reader->relay);
	free(reader);
}
