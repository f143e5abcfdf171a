/* ctl/lease/lease_import.h: the leases in the files of other servers. Pure; input is untrusted.
 *
 *   dnsmasq  dnsmasq.leases: EXPIRES MAC IP NAME CLIENT-ID, times in seconds since 1970, 0: endless
 *   dhcpd    dhcpd.leases: blocks, a journal; times in UTC
 *   kea      kea-leases4.csv: a journal; older parts of it are in other files (cmd_lease_import.c)
 *
 * A DHCPv6 lease names its client by DUID and IAID. It gets a MAC address only where that is certain,
 * since a DUID may contain the address of another interface. Without one, the cluster keeps the
 * address from other clients until the lease ends.
 */
#ifndef CTL_LEASE_LEASE_IMPORT_H
#define CTL_LEASE_LEASE_IMPORT_H

#include "ctl/import/common/import.h"
#include "proto/base/ip.h"

#define LEASE_IMPORT_MAX     2000000u /* entries of a file: journals say a lease many times */
#define LEASE_IMPORT_ENDLESS UINT64_MAX

struct lease_entry {
	ipaddr ip;
	uint8_t mac[16];
	size_t mac_size;          /* may be 0 in IPv6 */
	uint64_t expires_s;       /* since 1970; LEASE_IMPORT_ENDLESS */
	uint64_t granted_s;       /* or last renewed; 0: the file does not say */
	const char *hostname;     /* "" */
	const uint8_t *client_id; /* in IPv6: 255, IAID, DUID (RFC 4361) */
	size_t client_id_size;
	bool active;                     /* false: given up, declined, backup ... */
	bool superseded;                 /* a later entry of the address counts */
	const struct lease_entry *newer; /* of its machine, which counts; NULL: none */
	struct import_at at;
};

struct lease_list {
	struct lease_entry
		*entry; /* a heap array, which the caller frees; its texts are the import's */
	size_t count;
	size_t unsupported; /* temporary addresses and delegated prefixes, which are left out */
	bool is_cut;        /* the file has more: what it says last of a lease is not known */
};

/* What matters of a subnet of the cluster. */
struct lease_subnet {
	ipaddr first, last;
	bool by_client_id; /* machines are told apart by their identifiers there */
};

/* Read all entries of a file; lines that are none become remarks (IMPORT_LEFT_OUT). Of several
 * entries for one address, all but the last are marked superseded. */
void lease_import_dnsmasq(
	struct import *im, const char *path, const char *text, struct lease_list *ret_list);
void lease_import_dhcpd(
	struct import *im, const char *path, const char *text, struct lease_list *ret_list);
void lease_import_kea(
	struct import *im, const char *path, const char *text, struct lease_list *ret_list);

/* Add the entries of a newer file of the same server, and free `newer`. `list` may be zeroed. */
void lease_import_append(struct lease_list *list, const struct lease_list *newer);

/* Is it one to take over at `now_s`? */
bool lease_entry_runs(const struct lease_entry *entry, uint64_t now_s);
/* Does it say which machine had the address last? */
bool lease_entry_has_ended(const struct lease_entry *entry, uint64_t now_s);
/* The cluster gives a machine one address of a subnet; others may have given more: to its ROM and
 * to its system. Of those that run, all but the one that was granted last get `newer`. Returns how
 * many these are. */
size_t lease_import_choose(const struct lease_list *list, const struct lease_subnet *subnets,
	size_t subnet_count, uint64_t now_s);

#endif
