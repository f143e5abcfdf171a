/* node/dns/dns_claims.h: the DNS labels that belong to declared hosts, whether or not these have an
 * address now. Pure, but for the heap memory it owns.
 *
 * A cache of the state: it is rebuilt by the first lookup after the configuration changed.
 */
#ifndef NODE_DNS_DNS_CLAIMS_H
#define NODE_DNS_DNS_CLAIMS_H

#include "store/model/model.h"

/* All zero is an empty cache. */
struct dns_claims {
	uint64_t *hashes; /* open addressing; 0: a free slot */
	size_t capacity;  /* a power of two */
	uint64_t revision;
};

void dns_claims_fini(struct dns_claims *claims);
/* Does the name or the hostname of a host have the same label as `text`? Labels are compared as
 * dns_label() makes them for a declared host without a domain. */
bool dns_claims_have(struct dns_claims *claims, const struct model *model, const char *text);

#endif
