/* node/failover/clone/clone_watch.h: runs clone.h on the boot interface, and acts on its decision.
 *
 * The replica of a fenced copy falls silent. Its kernel would still answer for the node's addresses and
 * draw the traffic of peers and machines, so nftables drops what it sends from them while the other
 * copy runs. The serving copy announces its address, which repairs the neighbours' caches.
 *
 * Two files in the data directory each hold a MAC address. `card` is the recorded card; a new one is
 * recorded after ten minutes with a link. `clone` exists on a fenced copy, and names the other one.
 *
 * Edge; loop thread. Without Ethernet or CAP_NET_RAW, no copy is found.
 */
#ifndef NODE_FAILOVER_CLONE_CLONE_WATCH_H
#define NODE_FAILOVER_CLONE_CLONE_WATCH_H

#include "proto/cred/node_conf.h"
#include "store/replica/replica.h"

struct clone_watch;

/* Blocks while it waits for a copy's reply: 50 ms, or a second if the card is new. Call it before
 * replica_connect(). The first three arguments are borrowed until clone_watch_close(). Returns 0 or a
 * negative errno. */
__attribute__((warn_unused_result)) int clone_watch_open(uv_loop_t *loop, struct replica *replica,
	const struct node_conf *conf, const uint8_t secret_key[32], struct clone_watch **ret_watch);
/* The memory is freed when the loop has run once more. NULL is allowed. */
void clone_watch_close(struct clone_watch *watch);

#endif
