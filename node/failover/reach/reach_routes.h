/* node/failover/reach/reach_routes.h: can this host exchange packets with each subnet that it serves?
 *
 * No probe from the nodes' segment shows that, so the kernel is asked. A node publishes one subnet
 * without a path, and the others answer whether they have one. Edge.
 */
#ifndef NODE_FAILOVER_REACH_REACH_ROUTES_H
#define NODE_FAILOVER_REACH_REACH_ROUTES_H

#include "node/failover/reach/reach_prober.h"

/* All zero at the start. */
struct reach_routes {
	uint32_t pathless_subnet, has_path_for; /* for PeerStatus */
	Pxe__ServeFault fault;                  /* why there is no path */
	size_t next_subnet;
	unsigned waited; /* calls since another node last had a path to that subnet */
};

/* Call it once a second. */
void reach_routes_step(struct reach_routes *routes, const struct reach_scene *scene,
	struct address_netlink *netlink, bool other_has_path);

#endif
