/* node/outbound/dns/dns_called.h: what an address is called in DNS, by the state of the cluster. Pure.
 *
 * By the host that is declared for the machine that has it, or that it is reserved for; else by what
 * the machine calls itself. The domain is the subnet's, else the cluster's.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_CALLED_H
#define NODE_OUTBOUND_DNS_DNS_CALLED_H

#include "node/outbound/dns/dns_plan.h"
#include "proto/wire/service/dns.h"
#include "store/model/model.h"

#define DNS_TTL_MIN_S 60
#define DNS_TTL_MAX_S 3600

struct dns_called {
	char name[DHCP4_DOMAIN_BYTES]; /* in lower case; "": it has none */
	char label[DNS_LABEL_MAX + 1]; /* that it asks for, also if it is denied */
	char spelling[MODEL_NAME_MAX +
		      1]; /* what it asks for, if that had to be changed; else "" */
	enum dns_denial denial;
	uint64_t rank;  /* as in dns_plan_set() */
	uint32_t ttl_s; /* a third of the lease: nobody remembers it for longer */
};

/* false: the state says nothing of the address. may_be_bare: as dns_plan.has_bare_names. */
bool dns_called(const struct model *model, ipaddr ip, uint64_t now_ms, bool may_be_bare,
	struct dns_called *ret);

/* What it is called goes into the plan, unless there is an enum dns_denial for it. Of a lease that ended
 * before the plan knew its name nothing is removed: a plan is filled with the state as of its own time first,
 * model_stamp_ms(). */
void dns_look(struct dns_plan *plan, const struct model *model, ipaddr ip, uint64_t now_ms);
/* The same for a lease that this node has granted without a quorum. Returns false, and changes nothing,
 * if the lease gives the address no name. */
bool dns_look_isolated(struct dns_plan *plan, const struct model *model, ipaddr ip,
	const Pxe__ClientInfo *who, uint64_t now_ms);

#endif
