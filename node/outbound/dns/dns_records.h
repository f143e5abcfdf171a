/* node/outbound/dns/dns_records.h: the records of one entry of the plan: those it should have, and those of
 * the cluster that the name server has. Pure.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_RECORDS_H
#define NODE_OUTBOUND_DNS_DNS_RECORDS_H

#include "node/outbound/dns/dns_plan.h"
#include "proto/base/ip.h"
#include "proto/wire/service/dns.h"

/* The DHCID records (RFC 4701) by which a cluster recognises its own records.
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
 * a name are written apart and share its DHCID records. */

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

/* What the state of the cluster says about marks. */
struct dns_cluster {
	uint8_t id[16];
	const void *ctx;
	/* A name mark does not say which addresses are the cluster's: it stands for those in its
	 * subnets. */
	bool (*has_subnet_of)(const void *ctx, ipaddr ip);
};

/* The A, AAAA or PTR records of a name, and their marks. */
struct dns_records {
	size_t value_count, mark_count;
	struct dns_value value[DNS_SET_MAX];
	struct dns_mark mark[DNS_SET_MAX];
	/* The cluster's marks for the other address family: they show that the name is the
	 * cluster's, and an update keeps them. */
	size_t kept_count;
	struct dns_mark kept[DNS_SET_MAX];
	uint32_t ttl_s;  /* of the marks; with kept ones, which may have set that, of the records */
	bool has_others; /* a record of the same type that the cluster did not write */
};

/* Does the name have a mark of the cluster, for either family? */
bool dns_records_are_marked(const struct dns_records *found);
enum dns_type dns_records_type(const struct dns_entry *entry);
void dns_records_wanted(const struct dns_entry *entry, const struct dns_cluster *cluster,
	struct dns_records *ret_wanted);
/* Give records without marks the entry's name mark, or a record mark for each value. */
void dns_records_add_name_mark(struct dns_records *records, const struct dns_entry *entry,
	const struct dns_cluster *cluster);
void dns_records_add_record_marks(struct dns_records *records, const struct dns_entry *entry,
	const struct dns_cluster *cluster);
/* Add the values of `of` that are missing, up to DNS_SET_MAX. */
void dns_records_add_values(struct dns_records *records, const struct dns_records *of);
/* Is every value of `of` among the records? */
bool dns_records_have_values(const struct dns_records *records, const struct dns_records *of);

/* Read the response to a DHCID query. false, and no marks are kept: one of them is not the
 * cluster's. */
bool dns_records_read_marks(struct dns_records *found, const struct dns_entry *entry,
	const struct dns_cluster *cluster, const struct dns_answer *answer);
/* Then read the response to the query for the values, and keep the records that the marks stand for. */
void dns_records_read_values(struct dns_records *found, const struct dns_entry *entry,
	const struct dns_cluster *cluster, const struct dns_answer *answer);

/* The same records and marks, in any order; the TTL is not compared. */
bool dns_records_equal(const struct dns_records *a, const struct dns_records *b);

#endif
