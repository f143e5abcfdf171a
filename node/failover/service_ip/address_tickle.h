/* node/failover/service_ip/address_tickle.h: connections of HTTP and NFS end at once when their address moves.
 *
 * A client that downloads sends nothing of its own: if its server is gone without a word, it waits
 * for ever, or as long as it cares to. So each node tells the others which connections it has on
 * service addresses (node/failover/service_ip/address_told.h), and saves all that it knows. Those
 * that may have lost their server are passed to node/failover/reset, so that the
 * client tries again. A machine that has its root file system by NFS waits as well: its server has
 * acknowledged the call, so its TCP has nothing to repeat.
 *
 * Edge file, on the loop. Best effort: a connection younger than ADDRESS_TICKLE_MS may be unknown.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_TICKLE_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_TICKLE_H

#include "proto/base/ip.h"
#include "proto/wire/packet/tcp_segment.h"
#include "store/replica/replica.h"
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define ADDRESS_TICKLE_MS 10u
/* While there are more than ADDRESS_TICKLE_FEW, they are told less often. */
#define ADDRESS_TICKLE_MANY_MS 50u
#define ADDRESS_TICKLE_FEW     256u

struct address_tickle;

struct address_tickle_config {
	uv_loop_t *loop; /* borrowed until closed, as replica */
	struct replica *replica;
	const char *data_dir;
	uint64_t self;
	void *ctx; /* of the servers whose connections are told */
	uint64_t (*changes)(void *ctx);
	/* Where there are too many on service addresses, the first are told. */
	size_t (*connections)(void *ctx, struct tcp_connection *ret_list, size_t max);
};

/* Without the right to raw sockets it tells its own connections, and resets none.
 */
struct address_tickle *address_tickle_new(const struct address_tickle_config *config);
/* Without connections it polls rarely. Call this when one has opened or an address was placed. NULL is
 * allowed. */
void address_tickle_wake(struct address_tickle *tickle);
/* replica_config.on_connections */
void address_tickle_on_connections(
	struct address_tickle *tickle, uint64_t from, const Pxe__Connections *connections);
/* The address is ours now; host order. */
void address_tickle_on_held(struct address_tickle *tickle, ipaddr ip);
/* The address has left this node. Call it before its connections are closed. This function and the
 * next return true if there are any. */
bool address_tickle_on_left(struct address_tickle *tickle, ipaddr ip);
/* This node is about to close its connections at the address. */
bool address_tickle_on_closing(struct address_tickle *tickle, ipaddr ip);
/* No node will continue this connection. NULL is allowed. */
void address_tickle_on_lost(struct address_tickle *tickle, const struct tcp_connection *ends);
/* See reset_is_muted(). NULL is allowed. */
bool address_tickle_is_muted(const struct address_tickle *tickle, ipaddr ip);
/* Memory goes when the loop has run once more. NULL is allowed. */
void address_tickle_close(struct address_tickle *tickle);

#endif
