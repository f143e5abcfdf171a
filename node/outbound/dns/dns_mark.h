/* node/outbound/dns/dns_mark.h: the DHCID records (RFC 4701) by which a cluster recognises its own records.
 * Pure.
 *
 * A mark's digest covers the cluster's id and the name, so no other DHCP server makes the same one.
 * It has two forms:
 *
 *   name mark     the whole digest; one for a name. Only releases up to 0.2.0 wrote this form.
 *   record mark   the last four bytes of the digest are replaced by a hash of one record;
 *                 one for each record that the cluster wrote.
 *
 * With record marks, any node can tell the cluster's records from those that a person added to the
 * same name, without remembering what was written.
 *
 * The identifier type of a mark says which address family it is for, since the A and AAAA records of
 * a name are written apart and share its DHCID records.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_MARK_H
#define NODE_OUTBOUND_DNS_DNS_MARK_H

#include "proto/wire/service/dns.h"

#define DNS_MARK_BYTES 35

struct dns_mark {
	uint8_t data[DNS_MARK_BYTES];
};

/* `name` must be valid (dhcp4_domain.h); its case does not matter. */
struct dns_mark dns_mark_of_name(const uint8_t cluster_id[16], const char *name);
/* The same mark for the records of IPv6. */
struct dns_mark dns_mark_for_ip6(struct dns_mark mark);
struct dns_mark dns_mark_of_record(const struct dns_mark *name_mark, const struct dns_value *value);
/* Is the DHCID record a mark of this cluster, name and family, in either form? */
bool dns_mark_is_ours(const struct dns_mark *name_mark, const struct dns_value *dhcid);

#endif
