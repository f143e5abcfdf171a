/* node/outbound/dns/dns_probe.h: how a job learns what DNS has when the server refuses queries. Pure.
 *
 * A probe is an update that changes nothing; its response code says whether its prerequisites hold
 * (RFC 2136 §2.4). Probes confirm or refute a guess, and the guesses come from dns_history.h:
 *
 *     ZONE       Is this the zone, without a delegation above the name? Is the name unused?
 *     MARKS      Are the DHCID records exactly these marks? Once for each guess.
 *     VALUES     Are the A, AAAA or PTR records exactly these? Once for each guess.
 *     NO_VALUES  Are there no such records?
 *     WILDCARD   Does the domain have no wildcard? Only for an unknown client.
 *
 * The job then sends its usual update, with the prerequisites of RFC 4703, and does not read it
 * back. Records that match no guess are never changed.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_PROBE_H
#define NODE_OUTBOUND_DNS_DNS_PROBE_H

#include "node/outbound/dns/dns_records.h"

#define DNS_NON_ZONES_MAX 256

enum dns_probe_step {
	DNS_PROBE_ZONE,
	DNS_PROBE_MARKS,
	DNS_PROBE_VALUES,
	DNS_PROBE_NO_VALUES,
	DNS_PROBE_WILDCARD,
};

struct dns_probe {
	enum dns_probe_step step;
	unsigned query_rcode; /* with which the query was refused */
	size_t zone_at;       /* offset of the zone in the owner name */
	size_t guess;         /* counts the guesses of MARKS, then of VALUES */
	bool has_name_mark;
};

/* Names that the server recently denied as zones, so that a missing zone does not cost several
 * probes for each address. A name may displace another one. */
struct dns_non_zones {
	struct dns_non_zone {
		uint64_t hash;
		uint32_t until_s, retry_count;
	} slot[DNS_NON_ZONES_MAX];
};

struct dns_job;

/* The server refused the job's query with `rcode`. The job goes to DNS_STEP_PROBE, or ends. */
void dns_probe_begin(struct dns_job *job, unsigned rcode, uint32_t now_s);
/* Write the next probe of a job at DNS_STEP_PROBE; returns its size. */
size_t dns_probe_build(const struct dns_job *job, uint16_t id, uint8_t *data, size_t capacity);
/* The response to that probe. The entry must not have changed since the job began. */
void dns_probe_on_response(struct dns_job *job, unsigned rcode, uint32_t now_s);

#endif
