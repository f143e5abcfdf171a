/* node/outbound/dns/dns_hosts_text.h: the names of a plan in the format of hosts(5). Pure, but for the heap.
 *
 * The names are first copied, in pieces, so that a worker can sort and format them while the plan changes.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_HOSTS_TEXT_H
#define NODE_OUTBOUND_DNS_DNS_HOSTS_TEXT_H

#include "node/outbound/dns/dns_plan.h"
#include "store/model/model.h"

/* All zero is an empty copy. */
struct dns_hosts_copy {
	struct dns_hosts_line **lines;
	size_t count;
	size_t next; /* place in the plan's table of addresses */
};

/* Copies the names of up to `max` further addresses. Returns true when the copy is complete. */
bool dns_hosts_copy_more(struct dns_hosts_copy *copy, const struct dns_plan *plan, size_t max);
/* The text of the file, which the caller frees. Equal names give an equal text. The copy is empty
 * afterwards. Any thread. */
char *dns_hosts_text(struct dns_hosts_copy *copy);
void dns_hosts_copy_fini(struct dns_hosts_copy *copy);

/* The lines for the reservations of a model that has no leases. The caller frees them. */
char *dns_hosts_text_of_reservations(const struct model *model);

#endif
