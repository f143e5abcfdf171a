/* node/lease/dhcp/protocol/dhcp_terms.h: on which terms a client is served: what the levels of the configuration
 * (cluster, subnet, pool, groups, host) say together about how it is answered.
 *
 * Pure. Of several levels that say something the last one counts (model_levels).
 */
#ifndef NODE_LEASE_DHCP_DHCP_TERMS_H
#define NODE_LEASE_DHCP_DHCP_TERMS_H

#include "store/model/state/levels.h"

struct dhcp_terms {
	bool overload;           /* option 52 may be used (FIELD 7) */
	bool broadcast;          /* answers go to everybody (FIELD 21) */
	bool echo_client_id;     /* RFC 6842 (FIELD 12) */
	bool rapid_commit;       /* RFC 4039 */
	bool tell_name;          /* a host without a `hostname` is told its own name */
	uint32_t reply_delay_ms; /* before a DISCOVER is answered (FIELD 26); 0: none */
};

/* A machine's terms. No level says anything: the defaults of Pxe__Quirks. */
void dhcp_terms_of(const struct model_levels *levels, struct dhcp_terms *ret_terms);

/* T1 and T2 of a lease (RFC 2131 §4.4.5); never 0, and T1 < T2 < lease_s if that is at least 3. What
 * the subnet says counts as far as it is less than this lease, which may be shorter than usual.
 * Otherwise T1 is half of it, and T2 is `usual_rebind_s`. `subnet` may be NULL. */
void dhcp_terms_times(const Pxe__Subnet *subnet, uint32_t lease_s, uint32_t usual_rebind_s,
	uint32_t *ret_renew_s, uint32_t *ret_rebind_s);

#endif
