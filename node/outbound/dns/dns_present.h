/* node/outbound/dns/dns_present.h: at which of its addresses a machine is now, by the state of the cluster. Pure. */
#ifndef NODE_OUTBOUND_DNS_DNS_PRESENT_H
#define NODE_OUTBOUND_DNS_DNS_PRESENT_H

#include "node/outbound/dns/dns_plan.h"
#include "store/model/model.h"

/* Is the address its client's now? Also when the lease ran out and was promised for longer, and
 * while it is offered to the same client again. */
bool dns_present_is_held(const struct model *model, const struct lease *lease, uint64_t now_ms);
/* The domain of the subnet, which may be NULL, or else that of the cluster. */
const char *dns_present_domain(const struct model *model, const Pxe__Subnet *subnet);
/* Returns true if the lease is the present address of a host, whose reservation in that subnet is unused. An
 * IPv6 interface can have both. */
bool dns_present_stands_in(
	const struct model *model, ipaddr ip, uint64_t now_ms, ipaddr *ret_reserved);
/* A name leads only to addresses at which its machine may be. */
enum dns_denial dns_present_denial(const struct model *model, ipaddr ip, uint64_t now_ms);

#endif
