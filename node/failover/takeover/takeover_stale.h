/* node/failover/takeover/takeover_stale.h: removes what the kernel remembers of a connection that returns
 * to this node. Edge: netlink requests, which the kernel answers at once. */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_STALE_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_STALE_H

#include "proto/wire/packet/tcp_segment.h"

/* All zero at first; the sockets are opened when they are needed. */
struct takeover_stale {
	struct mnl_socket *diag, *conntrack;
	bool can_destroy;
};

/* Finds out how this kernel removes an orphaned socket, with a connection on the loopback interface.
 * Returns the bits of KernelLack for the ways that have failed. Blocks for up to 0.3 s. */
uint32_t takeover_stale_test(struct takeover_stale *stale);

enum takeover_orphan {
	TAKEOVER_ORPHAN_REMOVED,
	TAKEOVER_ORPHAN_FINISHES, /* it ends the connection by itself */
	TAKEOVER_ORPHAN_STAYS,    /* a process still has the socket, or the kernel refuses */
};

/* Removes the socket that a dead process has left. is_current: no other node has served the connection
 * since then, so a socket without the mark can still deliver its last bytes and its FIN. Older kernels
 * require the client's next sequence number; if that is NULL, the socket stays until it times out. */
enum takeover_orphan takeover_stale_remove_orphan(struct takeover_stale *stale,
	const struct tcp_connection *ends, bool is_current, const uint32_t *client_sequence);
/* The connections of the sockets that a dead process has left. Returns their number. */
size_t takeover_stale_list_orphans(struct tcp_connection *ret_list, size_t max);
/* Connection tracking would consider the segments invalid, because it has missed those in between. */
void takeover_stale_remove_tracking(
	struct takeover_stale *stale, const struct tcp_connection *ends);
void takeover_stale_fini(struct takeover_stale *stale);

#endif
