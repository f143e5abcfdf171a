/* node/failover/reset/reset.h: resets the connections on service addresses that have lost their server.
 * README.md has the design. Edge, on the event loop. */
#ifndef NODE_FAILOVER_RESET_RESET_H
#define NODE_FAILOVER_RESET_RESET_H

#include "proto/wire/packet/tcp_segment.h"
#include "store/replica/replica.h"

#include <uv.h>

#define RESET_MAX 32768u /* connections; further ones are ignored */
/* Only a connection with a window is swept. It loses the window if its address has not moved within
 * this time after it was last known to be alive. */
#define RESET_RECENT_MS 8000

struct reset;

struct reset_config {
	uv_loop_t *loop; /* borrowed until it is closed, as is the replica */
	struct replica *replica;
	void *ctx;
	/* The connections that this node serves. They are never reset. */
	size_t (*connections)(void *ctx, struct tcp_connection *ret_list, size_t max);
};

struct reset *reset_open(const struct reset_config *config);
/* The connection may have lost its server. Nothing changes if it was added recently. */
void reset_add(struct reset *reset, const struct tcp_connection *ends);
/* The same, but the search for its client begins again, with these numbers if there are any. */
void reset_restart(struct reset *reset, const struct tcp_connection *ends);

/* This node has acquired or released the address. */
void reset_set_held(struct reset *reset, ipaddr ip, bool is_held);
bool reset_is_held(const struct reset *reset, ipaddr ip);
/* True while the probes may reach the clients of another owner, which the kernel must then not reset. */
bool reset_is_muted(const struct reset *reset, ipaddr ip);
/* The connections whose clients may still wait, on the addresses that this node has or on the others.
 * Returns their number. */
size_t reset_list(
	const struct reset *reset, bool is_held, struct tcp_connection *ret_list, size_t max);
/* The memory is freed when the loop has run once more. */
void reset_close(struct reset *reset);

#endif
