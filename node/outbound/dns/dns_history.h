/* node/outbound/dns/dns_history.h: the records that the cluster may have written for an entry. Pure, but for
 * the heap memory that it owns.
 *
 * A server that refuses queries does not reveal its records, so they can be changed or removed only
 * if their values are known (probes in dns_job.c). Every node therefore keeps each version that an entry
 * was to have, from the last one that it confirmed. A version is the name of an address, or the
 * addresses of a name with commas between them. dns_entry.history has the versions, oldest first,
 * each followed by a space.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_HISTORY_H
#define NODE_OUTBOUND_DNS_DNS_HISTORY_H

#include "node/outbound/dns/dns_records.h"

#define DNS_HISTORY_MAX 16 /* versions; beyond that, the second oldest is forgotten */

/* Add the version that the entry is to have now, if it is to have records. */
void dns_history_add_wanted(struct dns_entry *entry);
/* Add that the address may have the name in DNS, to the histories of both. */
void dns_history_add_pair(struct dns_name *name, struct dns_address *address);
/* Add a version from a file; a malformed one is ignored. */
void dns_history_add_text(struct dns_entry *entry, const char *version);
void dns_history_clear(struct dns_entry *entry);

size_t dns_history_count(const struct dns_entry *entry);
/* The values of a version, without marks. `age` is below the count; 0 is the newest. */
void dns_history_get(const struct dns_entry *entry, size_t age, struct dns_records *ret_records);

#endif
