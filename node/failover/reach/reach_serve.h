/* node/failover/reach/reach_serve.h: compares how this node and the others serve one interface.
 *
 *   reach_prober.h, the routes --> PeerStatus --> reach_reports.h --> reach_outcome.h
 *
 * While probes of this node fail, it also looks for the reasons why machines may succeed. Edge.
 */
#ifndef NODE_FAILOVER_REACH_REACH_SERVE_H
#define NODE_FAILOVER_REACH_REACH_SERVE_H

#include "node/failover/reach/reach_firewall.h"
#include "node/failover/reach/reach_prober.h"

/* All zero at the start. */
struct reach_routes {
	uint32_t pathless_subnet, has_path_for; /* for PeerStatus */
	Pxe__ServeFault fault;                  /* why there is no path */
	size_t next_subnet;
	unsigned waited; /* calls since another node last had a path to that subnet */
};

struct reach_serve {
	struct reach_prober prober;
	struct reach_routes routes;
	struct reach_outcome outcome;
	struct reach_firewall as_node, as_machine;
	unsigned loaded; /* ProbeKind: machines have loaded files so since the last round */
	unsigned missed; /* the same, for the families in which machines have failed */
	unsigned rounds;
	uint64_t sent_bytes; /* by the interface until the last round; 0: not known */
};

void reach_serve_init(struct reach_serve *serve);
/* The last verdict remains. It may be called again. */
void reach_serve_fini(struct reach_serve *serve);
/* One round. is_explained: another finding accounts for failed probes. Returns true if the node's
 * status has changed. */
bool reach_serve_step(struct reach_serve *serve, const struct reach_scene *scene,
	struct address_netlink *netlink, bool is_explained);
void reach_serve_fill_status(const struct reach_serve *serve, Pxe__PeerStatus *status);

#endif
