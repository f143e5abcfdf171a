/* A connection that waits for bytes which are still on their way from another node: its answer needs
 * them, or its request cannot be answered before all of a blob is here. The relay wakes it. */
#include "node/files/http/http_impl.h"

#include "proto/base/mem.h"

#include <stdlib.h>

struct http_relay {
	struct relay *relay;
	struct relay_waiter waiter;
};

static void on_ready(void *ctx)
{
	http_conn_wake(ctx);
}

struct http_relay *http_relay_await(struct http_conn *conn, struct relay *relay, uint64_t at)
{
	struct http_relay *reader = mem_calloc(1, sizeof *reader);

	reader->relay = relay_share(relay);
	reader->waiter = (struct relay_waiter){.offset = at, .on_ready = on_ready, .ctx = conn};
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
