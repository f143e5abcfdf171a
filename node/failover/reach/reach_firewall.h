/* node/failover/reach/reach_firewall.h: does the host's firewall admit the requests of machines?
 *
 * It repeats the probes of proto/host/firewall_loop.h, whose table corrects the addresses that their
 * path forces.
 *
 * Edge. A probe that cannot be sent, as without CAP_NET_RAW, counts as admitted.
 */
#ifndef NODE_FAILOVER_REACH_REACH_FIREWALL_H
#define NODE_FAILOVER_REACH_REACH_FIREWALL_H

#include "node/failover/reach/reach_plan.h"
#include "proto/host/firewall_loop.h"

/* In a row, because a firewall that is being reloaded drops packets briefly. */
#define REACH_MISSED_CLOSED 3u

struct reach_firewall {
	struct reach_plan plan;
	struct firewall_rewrite rewrite;
	int fd[FIREWALL_SERVICES]; /* of a probe that has not come back yet; else -1 */
	unsigned missed[FIREWALL_SERVICES];
	bool tries_alternative[FIREWALL_SERVICES];
};

void reach_firewall_init(struct reach_firewall *firewall);
void reach_firewall_fini(struct reach_firewall *firewall);
/* Counts the probes of the last call that did not come back, and sends new ones. */
void reach_firewall_probe(
	struct reach_firewall *firewall, const struct reach_plan *plan, int interface_index);
/* Do these probes make the table of firewall_loop.h? Several tests share it, so none removes it. */
bool reach_firewall_needs_table(const struct reach_plan *plan);
/* Has a probe not come back yet? Then the next call should follow soon. */
bool reach_firewall_is_waiting(const struct reach_firewall *firewall);
/* PeerStatus.firewall_ports, or .firewall_ports6. */
uint64_t reach_firewall_closed(const struct reach_firewall *firewall, bool is6);

#endif
