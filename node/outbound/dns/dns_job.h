/* node/outbound/dns/dns_job.h: the queries and the update that bring one entry of the plan in order. Pure.
 *
 *     .--> ZONE --> MARKS --> VALUES --> WILDCARD --> UPDATE --.
 *     |    SOA      DHCID     A/AAAA/PTR *.domain              |        any step --> DONE
 *     `------------------------ read back ---------------------'
 *
 * Steps that cannot change the result are skipped. The zone is found as nsupdate finds it: by the SOA
 * record in the response for the name itself, or for its parent (PARENT) if the name is an alias. An
 * address follows its CNAME instead (RFC 2317). Queries ask for no recursion, and only authoritative
 * responses count. An entry is right only when a query has shown its records.
 *
 * If the server refuses a query, the job goes on with PROBE --> UPDATE --> DONE.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_JOB_H
#define NODE_OUTBOUND_DNS_DNS_JOB_H

#include "node/outbound/dns/dns_records.h"

enum dns_step {
	DNS_STEP_ZONE,
	DNS_STEP_PARENT,
	DNS_STEP_MARKS,
	DNS_STEP_VALUES,
	DNS_STEP_WILDCARD,
	DNS_STEP_PROBE, /* this step and the next send updates */
	DNS_STEP_UPDATE,
	DNS_STEP_DONE, /* see `outcome` */
};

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

struct dns_job {
	struct dns_plan *plan;
	const struct dns_cluster *cluster;
	struct dns_non_zones *non_zones;
	struct dns_entry *entry; /* UNDER_WAY */
	enum dns_step step;
	char owner[DHCP4_DOMAIN_BYTES]; /* the entry's name, or the target of its CNAME */
	size_t parent_at;               /* PARENT: offset in `owner` of the name to query */
	unsigned aliases, rereads;
	uint32_t resume_s;  /* no message is sent before */
	bool has_begun;     /* a message was sent */
	bool exists;        /* the server answers for the name, perhaps from a wildcard */
	bool is_written;    /* an update was accepted */
	bool asks_unsigned; /* the server denied a signed query */
	bool goes_alone;    /* its update shares no message with others */
	struct dns_probe probe;
	enum dns_fault fault_after_update; /* of a job that probes */
	struct dns_records found, wanted;
	struct dns_outcome outcome;
};

/* The plan, the cluster and `non_zones` are borrowed until the job is DONE. */
void dns_job_init(struct dns_job *job, struct dns_plan *plan, const struct dns_cluster *cluster,
	struct dns_non_zones *non_zones, struct dns_entry *entry);
/* Write the query of a step before PROBE; returns its size. */
size_t dns_job_query(const struct dns_job *job, uint16_t id, uint8_t *data, size_t capacity);
/* The response to that query, unless it is a refusal, which dns_probe_begin() handles. The entry
 * must not have changed since the job began. */
void dns_job_on_query(struct dns_job *job, const struct dns_answer *answer, uint32_t now_s);
/* The response to an update: NOERROR, or an error if the message had no other job. */
void dns_job_on_update(struct dns_job *job, unsigned rcode, uint32_t now_s);
void dns_job_end(struct dns_job *job, enum dns_fault fault, unsigned rcode);

/* The server refused the job's query with `rcode`. The job goes to DNS_STEP_PROBE, or ends. */
void dns_probe_begin(struct dns_job *job, unsigned rcode, uint32_t now_s);
/* Write the next probe of a job at DNS_STEP_PROBE; returns its size. */
size_t dns_probe_build(const struct dns_job *job, uint16_t id, uint8_t *data, size_t capacity);
/* The response to that probe. The entry must not have changed since the job began. */
void dns_probe_on_response(struct dns_job *job, unsigned rcode, uint32_t now_s);

#endif
