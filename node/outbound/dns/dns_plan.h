/* node/outbound/dns/dns_plan.h: which names are to be in DNS, which are known to be, and what is to be told
 * to the name server next. Pure, but for the heap memory it owns.
 *
 * The state of the cluster says what each address is called (dns_plan_set()). From that follows what
 * each owner name is to have in DNS: a name its addresses, an address its name. A name has an entry
 * for each address family, so that its A and AAAA records succeed and fail apart. Each entry is on
 * exactly one list:
 *
 *            changed
 *     QUIET ---------> CHANGED --> UNDER_WAY --> RIGHT     again after an hour
 *                         ^          |  ^    |-> WRONG     after a minute
 *                         `--lost----'  |    |-> FOREIGN   after ten minutes
 *                                     CHECK  `-> NO_ZONE   after an hour (addresses only)
 *
 * An entry that is UNDER_WAY has a job (dns_job.h), whose outcome decides its next list. CHECK has the
 * entries that are due before their time. The outcome of one entry never holds back another one.
 *
 * Nodes that do not lead keep the same table, and are told up to when the leader has done it all
 * (dns_plan_settle()). So whoever leads next knows what was removed, too. They send nothing but
 * removals from before the leader's time, as it cannot know of them.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_PLAN_H
#define NODE_OUTBOUND_DNS_DNS_PLAN_H

#include "proto/base/hash_table.h"
#include "proto/base/ip.h"
#include "proto/wire/dhcp/dhcp4_domain.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DNS_SET_MAX     16     /* addresses of one name and family */
#define DNS_GONE_MAX    100000 /* removed and not confirmed; of more, the newest are forgotten */
#define DNS_CHECK_S     3600   /* what is right is looked at again */
#define DNS_AGAIN_S     60     /* what was refused is tried again */
#define DNS_FOREIGN_S   600    /* a name with another writer's records is tried again */
#define DNS_FORGET_S    86400  /* a removal that is refused for so long is given up */
#define DNS_RETRIES_MAX 16     /* of WRONG entries: under way, or failed in this second */
#define DNS_DECLARED    0      /* rank of an address by a host's own name */

enum dns_list {
	DNS_QUIET, /* nothing is to be there, and nothing of ours is */
	DNS_CHANGED,
	DNS_CHECK,
	DNS_UNDER_WAY,
	DNS_RIGHT,
	DNS_WRONG,
	DNS_FOREIGN, /* somebody else has records of the name */
	DNS_NO_ZONE, /* no reverse zone: an address goes without */
	DNS_LISTS,
};

/* Why the name server does not have the records of an entry. */
enum dns_fault {
	DNS_FAULT_NONE,
	DNS_FAULT_FOREIGN,    /* the name has records of another writer */
	DNS_FAULT_WILDCARD,   /* a wildcard serves the name that an unknown client asks for */
	DNS_FAULT_NO_ZONE,    /* the server is not authoritative for the name */
	DNS_FAULT_DELEGATED,  /* it refers to other servers for the zone */
	DNS_FAULT_QUERY,      /* a query failed with the rcode */
	DNS_FAULT_UPDATE,     /* the update failed with the rcode */
	DNS_FAULT_SILENT,     /* a message got no response */
	DNS_FAULT_NOT_SERVED, /* queries do not show what the updates should have made */
};

struct dns_outcome {
	enum dns_fault fault;
	unsigned rcode;
	bool has_mark;                 /* the name has a mark of the cluster */
	bool is_probed;                /* the server refuses queries, but accepts updates */
	char zone[DHCP4_DOMAIN_BYTES]; /* "": not found */
};

/* Why an address does not get the name that it asks for, whatever the name server has. */
enum dns_denial {
	DNS_DENIED_NONE,
	DNS_DENIED_HOST,    /* an unknown client asks for the name of a declared host */
	DNS_DENIED_NODE,    /* ... or of a node */
	DNS_DENIED_MACHINE, /* ... or of another machine, whose claim is newer */
	DNS_DENIED_SERVICE, /* the name is one such as "wpad" */
	DNS_DENIED_MOVED,   /* the machine has a newer lease elsewhere */
	DNS_DENIED_UNUSED, /* the address is reserved for a host that still has another one of the subnet */
	DNS_DENIED_DOMAIN, /* the domain is malformed, or leaves no room for the label */
};

/* An owner name in DNS: the first member of both kinds below. */
struct dns_entry {
	struct dns_entry *next, *previous;
	struct dns_entry *next_gone, *previous_gone; /* while is_gone */
	uint32_t gone_s;                             /* when it became so */
	uint32_t refused_s;                          /* first, since its last change; 0: never */
	uint32_t since_s;                            /* on this list */
	uint32_t asked_s;                            /* when what is to be there changed last */
	uint8_t list;                                /* enum dns_list */
	uint8_t fault, rcode;   /* the last outcome since it changed; they stay during a retry */
	uint32_t term;          /* of the plan, when that outcome came; 0: there is none */
	const char *zone;       /* of that outcome; belongs to the plan */
	char *history;          /* dns_history.h; heap, or NULL */
	uint32_t history_ttl_s; /* of its oldest version; 0: unknown */
	bool is_probed;         /* of the last outcome; counted in dns_plan.probed */
	bool is_reverse;        /* a dns_address, else a dns_name */
	bool is_ip6;            /* of an IPv6 address, or of AAAA records */
	bool had_mark;          /* this process saw a mark of the cluster there */
	bool is_retry;          /* under way, and taken from WRONG */
	bool maybe;             /* something of ours may be there */
	bool changed;           /* again, while it is under way */
	bool is_gone;           /* nothing is to be there any more, and that is not confirmed */
};

struct dns_name;
struct dns_address {
	struct dns_entry entry; /* of its PTR record */
	ipaddr ip;
	uint32_t ttl_s;
	bool known;                          /* by the state */
	uint8_t denial;                      /* enum dns_denial */
	bool stands_in;                      /* it makes a reservation DNS_DENIED_UNUSED */
	uint64_t rank;                       /* the lowest has the name */
	char *spelling;                      /* dns_called.spelling; heap, or NULL */
	struct dns_name *name;               /* that it would have; NULL: none */
	struct dns_address *next, *previous; /* with this name; the declared ones are first */
};

struct dns_name {
	struct dns_entry entry; /* of its A or its AAAA records */
	struct dns_address *first, *last_declared, *holder;
	bool is_foreign; /* when it was last tried: no address is told to have it */
	char text[];
};

struct dns_queue {
	struct dns_entry *first, *last;
	size_t count;
};

struct dns_plan {
	struct hash_table addresses, names, zones;
	struct dns_queue list[DNS_LISTS];
	bool filled;              /* the state was read once */
	bool has_bare_names;      /* a machine in a subnet without a domain is named by its label */
	bool follows;             /* we do not lead */
	bool scan_due;            /* a change may affect the denials of other addresses */
	size_t to_check;          /* of those that are RIGHT, the first so many are due now */
	uint32_t term;            /* counts the changes of this node's role, from 1 */
	uint32_t check_s;         /* when dns_plan_check() last began */
	size_t faults;            /* entries with a fault, other than a missing reverse zone */
	size_t probed;            /* entries whose zone refuses queries, but accepts updates */
	uint32_t retry_count;     /* calls of dns_plan_retry() */
	uint64_t isolated_claims; /* names that leases of the node's journal have claimed */
	size_t bad_domains;       /* addresses with DNS_DENIED_DOMAIN */
	unsigned retries, failed_retries; /* under way; failed in the second `retry_s` */
	uint32_t retry_s;
	size_t gone;                              /* entries that are */
	struct dns_entry *first_gone, *last_gone; /* the oldest first */
	uint64_t dropped;                         /* of those, forgotten as they were too many */
};

void dns_plan_init(struct dns_plan *plan);
void dns_plan_fini(struct dns_plan *plan);

/* The address is called so, by the state of now; name NULL or "": it has none. Of several with one
 * name those of rank DNS_DECLARED have it, else the one with the lowest rank (then address). */
void dns_plan_set(struct dns_plan *plan, ipaddr ip, const char *name, uint64_t rank, uint32_t ttl_s,
	uint32_t now_s);
void dns_plan_deny(struct dns_plan *plan, struct dns_address *address, enum dns_denial denial);
/* Notes how the address's machine spells its name, after dns_plan_set(). */
void dns_plan_spell(
	struct dns_plan *plan, struct dns_address *address, const char *spelling, uint32_t now_s);
/* All addresses of the state were set once. */
void dns_plan_filled(struct dns_plan *plan);
/* The state does not know the address any more: as without a name, then forgotten. */
void dns_plan_drop(struct dns_plan *plan, ipaddr ip, uint32_t now_s);
/* A name in the family of `ip`, or (NULL) the address itself, that was there before this process:
 * removed, unless it is wanted. */
void dns_plan_recall(struct dns_plan *plan, const char *name, ipaddr ip, uint32_t now_s);
/* The same for a name and an address that may point to each other. */
void dns_plan_recall_pair(struct dns_plan *plan, const char *name, ipaddr ip, uint32_t now_s);

/* Something changed that may have been why the server refused: all that it did is tried again. */
void dns_plan_retry(struct dns_plan *plan, uint32_t now_s);
/* Compare all entries with the name server again, in their lists' order. */
void dns_plan_check(struct dns_plan *plan, uint32_t now_s);
/* The number of entries that are under way, or due because of dns_plan_check(). */
size_t dns_plan_checking(const struct dns_plan *plan);
/* We lead now: all is looked at again, what changed lately first. */
void dns_plan_lead(struct dns_plan *plan, uint32_t now_s);
/* We do not lead any more; nothing is under way. */
void dns_plan_follow(struct dns_plan *plan, uint32_t now_s);
/* We do not lead: the leader has done all that changed from `from_s` on, and before `until_s`. What
 * was removed before `from_s` is ours to send. */
void dns_plan_settle(struct dns_plan *plan, uint32_t from_s, uint32_t until_s, uint32_t now_s);
/* All that was removed before is done. */
uint32_t dns_plan_done_s(const struct dns_plan *plan, uint32_t now_s);

/* For a plan that no name server follows: marks up to `max` changed entries as done. Returns how many. */
size_t dns_plan_accept(struct dns_plan *plan, size_t max, uint32_t now_s);

/* The next entry that is due; NULL: none. It is UNDER_WAY until one of the next two calls. */
struct dns_entry *dns_plan_next(struct dns_plan *plan, uint32_t now_s);
/* The outcome is ignored if the entry has changed meanwhile. The entry may be freed. */
void dns_plan_finish(struct dns_plan *plan, struct dns_entry *entry,
	const struct dns_outcome *outcome, uint32_t now_s);
/* The connection was lost: the entry is due again. */
void dns_plan_lost(struct dns_plan *plan, struct dns_entry *entry);

/* Has this node, in its present role, seen that DNS has what the entry should have? */
bool dns_entry_is_confirmed(const struct dns_plan *plan, const struct dns_entry *entry);
/* Is it an address for which the server has no reverse zone? That is not an error. */
bool dns_entry_lacks_reverse_zone(const struct dns_entry *entry);
/* Is it the name of a declared host? */
bool dns_entry_is_declared(const struct dns_entry *entry);
/* Is it an address whose name is under way? The name may yet turn out to be another writer's. */
bool dns_entry_awaits_name(const struct dns_entry *entry);
/* The owner name of an entry. */
const char *dns_entry_name(const struct dns_entry *entry, char ret_text[DHCP4_DOMAIN_BYTES]);
/* The addresses that a name is to have: at most DNS_SET_MAX. */
size_t dns_entry_ips(
	const struct dns_entry *entry, ipaddr ret_ips[DNS_SET_MAX], uint32_t *ret_ttl_s);
/* The name that an address is to have; NULL: none. */
const char *dns_entry_value(const struct dns_entry *entry, uint32_t *ret_ttl_s);
/* Has the address the name that it asks for? */
bool dns_address_holds(const struct dns_address *address);
struct dns_address *dns_plan_address(const struct dns_plan *plan, ipaddr ip);
/* NULL: the plan has no such entry. */
struct dns_name *dns_plan_name(const struct dns_plan *plan, const char *text, bool is_ip6);

#endif
