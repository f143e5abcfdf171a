/* node/failover/reach/reach_prober.h: which addresses this node probes, when, and with which results.
 *
 * Each node probes the next one in the order of their ids, so its work does not grow with the
 * cluster. All nodes probe one about which there is a doubt. Edge.
 */
#ifndef NODE_FAILOVER_REACH_REACH_PROBER_H
#define NODE_FAILOVER_REACH_REACH_PROBER_H

#include "node/failover/reach/reach_plan.h"
#include "node/failover/reach/reach_reports.h"
#include "proto/host/address_netlink.h"

#include <uv.h>

/* What one round knows; all is borrowed. */
struct reach_scene {
	uv_loop_t *loop;
	const struct model *model;
	const char *additional;
	const struct address_link *link;
	const struct reach_plan *plan; /* only the ports that machines need are probed */
	struct reach_reports reports;
};

struct reach_probe {
	uint64_t member;
	ipaddr ip; /* 0: nothing is probed */
	struct reach_fetch *fetch;
	unsigned rounds; /* since the last one began */
	struct reach_result result;
};

/* All zero at the start. */
struct reach_prober {
	struct reach_probe service[MODEL_SERVICE_MAX];
	struct reach_probe own[MODEL_MEMBERS_MAX][2]; /* IPv4, IPv6 */
	struct reach_prober_results {
		uint64_t service_passed, service_failed, own_passed,
			own_failed; /* for PeerStatus */
	} results;
};

/* Call it in each round in which this node takes part. */
void reach_prober_step(struct reach_prober *prober, const struct reach_scene *scene);
/* Ends all probes, and forgets their results. */
void reach_prober_reset(struct reach_prober *prober);

#endif
