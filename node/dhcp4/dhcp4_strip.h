/* node/dhcp4/dhcp4_strip.h: which node offers which addresses. Pure.
 *
 * Pools are cut into strips of neighbours, and each strip is one full member's, by rendezvous hash:
 * nodes agree on that without a word.
 */
#ifndef NODE_DHCP4_DHCP4_STRIP_H
#define NODE_DHCP4_DHCP4_STRIP_H

#include "node/dhcp4/dhcp4_view.h"

#define DHCP4_STRIP_LOOKS_MAX 1024 /* of one search */

/* The search for free addresses of a member's strips that are not about to be a reserve's. */
struct dhcp4_strip_search {
	uint64_t member;
	bool inherits; /* its share of the strips of those that are not live counts, too */
	uint32_t ip;   /* where it goes on */
	unsigned looked, rounds; /* 0 at first */
};

/* A hash of both numbers. */
uint64_t dhcp4_strip_score(uint32_t strip, uint64_t member);
/* The member from whose strips the address is; also a dead one, whose offers may be asked for yet. */
uint64_t dhcp4_strip_owner(const struct dhcp4_view *view, uint32_t ip);
/* The next address; 0: there is none, or it was looked for long enough. */
uint32_t dhcp4_strip_find(struct dhcp4_strip_search *search, const struct dhcp4_view *view,
	const Pxe__Subnet *subnet, const struct model_given_next *given);

#endif
