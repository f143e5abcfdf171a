/* node/failover/segment/segment_ip6.h: what a node needs on its host to serve IPv6.
 *
 * The boot interface may have only a link-local address, and the segment may have no router. So the
 * node keeps an on-link route for each IPv6 subnet of its segment (segment_subnet.h). The routes
 * expire if the daemon dies. It also finds what the operator must fix:
 * IPv6 that is disabled, and subnets without a route.
 *
 * Edge. It does nothing in a cluster without IPv6.
 */
#ifndef NODE_FAILOVER_SEGMENT_SEGMENT_IP6_H
#define NODE_FAILOVER_SEGMENT_SEGMENT_IP6_H

#include "node/failover/segment/segment_subnet.h"
#include "proto/host/address_netlink.h"
#include "store/replica/replica.h"

/* The caller sets the first four fields, which are borrowed, and zeroes the rest. */
struct segment_ip6 {
	struct replica *replica;
	struct address_netlink *netlink;
	const char *interface, *additional; /* as in segment_watch_config */

	bool is_disabled;         /* PeerStatus.ip6_disabled */
	uint32_t unrouted_subnet; /* PeerStatus.unrouted_subnet */

	uint64_t due_ms, revision; /* the next pass is due then, or when one of these has changed */
	int up_index;              /* of the interface; 0: it has no link */
	struct segment_prefixes routes;
	bool is_route_refused; /* that was logged */
	size_t next_subnet;    /* whose route is checked next */
};

/* Call often, but not from a callback of the replica. True: is_disabled or unrouted_subnet has
 * changed. */
bool segment_ip6_step(struct segment_ip6 *ip6, const struct address_link *link, uint64_t now_ms);
/* Removes the routes. */
void segment_ip6_fini(struct segment_ip6 *ip6);

#endif
