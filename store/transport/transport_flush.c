#include "store/transport/transport_flush.h"

#include "store/transport/transport_internal.h"

#define POLL_MS 5

static bool is_connected(const struct transport_peer *peer)
{
	struct tcp_counts counts;

	return peer != NULL && peer->fd >= 0 && tcp_counts_get(peer->fd, &counts);
}

/* libzmq has no flush, but it closes the connection of a lingering socket only after it has written the
 * socket's queue. */
void transport_flush(struct transport *t, unsigned limit_ms)
{
	unsigned waited_ms = 0;

	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		if (!is_connected(t->peer[i]))
			continue;
		(void)transport_set_int(t->peer[i]->dealer, ZMQ_LINGER, (int)limit_ms);
		zmq_close(t->peer[i]->dealer);
	}
	for (unsigned i = 0; i < TRANSPORT_PEERS_MAX; i++)
		for (; waited_ms < limit_ms && is_connected(t->peer[i]); waited_ms += POLL_MS)
			uv_sleep(POLL_MS);
}
