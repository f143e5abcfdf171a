/* node/outbound/dns/dns_explain.h: why a name is missing from DNS, and what the operator can do. Pure. */
#ifndef NODE_OUTBOUND_DNS_DNS_EXPLAIN_H
#define NODE_OUTBOUND_DNS_DNS_EXPLAIN_H

#include "node/outbound/dns/dns_plan.h"

#define DNS_EXPLAIN_BYTES 480

/* What it means if dns_plan.probed is not 0. */
#define DNS_EXPLAIN_PROBED                                                                         \
	"the DNS server refuses the nodes' queries, so records are checked only by the "           \
	"prerequisites of updates. The nodes cannot check that the server serves them, or remove " \
	"records whose values they no longer know; to check everything, allow the queries"

/* The entry has a fault. `key`: the name of the key that signs the messages; "": none. Returns
 * ret_text. */
const char *dns_explain_fault(
	const struct dns_entry *entry, const char *key, char ret_text[DNS_EXPLAIN_BYTES]);
const char *dns_explain_denial(enum dns_denial denial);

#endif
