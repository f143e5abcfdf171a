/* node/lease/dhcp/tables/dhcp_stripe.h: which free addresses a node suggests for new clients. Pure.
 *
 * Pools are cut into stripes of neighbouring addresses, and each stripe belongs to one full member
 * by rendezvous hash. So nodes rarely probe or suggest the same address, and consecutive leases
 * share a page on disk. This is only an optimisation: the state machine chooses every address.
 */
#ifndef NODE_LEASE_DHCP_DHCP_STRIPE_H
#define NODE_LEASE_DHCP_DHCP_STRIPE_H

#include "node/lease/dhcp/protocol/dhcp_view.h"
#include "store/model/lookup/lookup_ended.h"

#define DHCP_STRIPE_CURSORS 2048 /* twice the subnets that a cluster may have; a power of two */

#define DHCP_STRIPE_OLDEST_MAX 4096

/* Remembered addresses of the subnet that last needed them, those that have been free the longest first. */
struct dhcp_stripe_oldest {
	ipaddr network_ip;
	uint64_t used_ms; /* CLOCK_BOOTTIME */
	struct model_age after;
	size_t at, count;
	ipaddr ip[DHCP_STRIPE_OLDEST_MAX];
};

/* Zero-initialise it. */
struct dhcp_stripes {
	uint32_t cursor
		[DHCP_STRIPE_CURSORS]; /* where the search continues, by a hash of the subnet's name */
	struct dhcp_stripe_oldest oldest;
};

/* The next unused address of this node's stripes, cyclically. If a large subnet has none at all, it is one
 * of the remembered addresses that have been free the longest. 0: a bounded search found none. */
uint32_t dhcp_stripe_next(
	struct dhcp_stripes *stripes, const struct dhcp_view *view, const Pxe__Subnet *subnet);

#endif
