#include "node/outbound/dns/dns_job.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define ALIASES_MAX 8
/* One a second. A zone that BIND signs inline serves an update a moment after accepting it. */
#define REREADS_MAX 5

static void copy_name(char to[DHCP4_DOMAIN_BYTES], const char *from)
{
	snprintf(to, DHCP4_DOMAIN_BYTES, "%s", from);
}

static void start_reading(struct dns_job *job)
{
	char name[DHCP4_DOMAIN_BYTES];

	copy_name(job->owner, dns_entry_name(job->entry, name));
	job->step = DNS_STEP_ZONE;
	job->parent_at = 0;
	job->aliases = 0;
	job->outcome.is_probed = false;
	job->fault_after_update = DNS_FAULT_NONE;
	job->found = (struct dns_records){.value_count = 0};
}

void dns_job_init(struct dns_job *job, struct dns_plan *plan, const struct dns_cluster *cluster,
	struct dns_non_zones *non_zones, struct dns_entry *entry)
{
	*job = (struct dns_job){.plan = plan,
		.cluster = cluster,
		.non_zones = non_zones,
		.entry = entry,
		.goes_alone = entry->fault != DNS_FAULT_NONE};
	start_reading(job);
}

void dns_job_end(struct dns_job *job, enum dns_fault fault, unsigned rcode)
{
	job->step = DNS_STEP_DONE;
	job->outcome.fault = fault;
	job->outcome.rcode = rcode;
	job->outcome.has_mark = job->found.mark_count > 0;
}

static void read_again(struct dns_job *job, uint32_t now_s)
{
	if (job->rereads++ == REREADS_MAX) {
		dns_job_end(job, DNS_FAULT_NOT_SERVED, DNS_NOERROR);
		return;
	}
	job->resume_s = now_s + 1;
	start_reading(job);
}

size_t dns_job_query(const struct dns_job *job, uint16_t id, uint8_t *data, size_t capacity)
{
	enum dns_type type = DNS_TYPE_SOA;
	const char *name = job->owner;
	char wildcard[DHCP4_DOMAIN_BYTES];

	assert(job->step < DNS_STEP_PROBE);
	if (job->step == DNS_STEP_PARENT) {
		name += job->parent_at;
	} else if (job->step == DNS_STEP_MARKS) {
		type = DNS_TYPE_DHCID;
	} else if (job->step == DNS_STEP_VALUES) {
		type = dns_records_type(job->entry);
	} else if (job->step == DNS_STEP_WILDCARD) {
		snprintf(wildcard, sizeof wildcard, "*%s", name + strcspn(name, "."));
		name = wildcard;
	}
	return dns_query_build(id, name, type, data, capacity);
}

/* ---- what follows from the records */

void dns_job_update_if_different(struct dns_job *job, uint32_t now_s)
{
	bool same_ttl = job->wanted.mark_count == 0 || job->found.ttl_s == job->wanted.ttl_s;

	/* A server may limit the TTL, so it is written once and not read back. */
	if (dns_records_equal(&job->found, &job->wanted) && (same_ttl || job->is_written))
		dns_job_end(job, DNS_FAULT_NONE, DNS_NOERROR);
	else if (job->is_written)
		read_again(job, now_s);
	else
		job->step = DNS_STEP_UPDATE;
}

bool dns_job_is_of_unknown_client(const struct dns_job *job)
{
	return !job->entry->is_reverse && !dns_entry_is_declared(job->entry);
}

/* All records are read. */
static void decide(struct dns_job *job, bool has_foreign_mark, uint32_t now_s)
{
	const struct dns_records *found = &job->found, *wanted = &job->wanted;
	bool is_wanted;

	dns_records_wanted(job->entry, job->cluster, &job->wanted);
	is_wanted = wanted->value_count > 0;
	if (is_wanted && (has_foreign_mark || (found->has_others && found->value_count == 0)))
		dns_job_end(job, DNS_FAULT_FOREIGN, DNS_NOERROR);
	else if (is_wanted && job->exists && dns_job_is_of_unknown_client(job))
		job->step = DNS_STEP_WILDCARD;
	else
		dns_job_update_if_different(job, now_s);
}

/* An unknown client wants a name that the server answers for already. */
static void on_wildcard(struct dns_job *job, const struct dns_answer *answer, uint32_t now_s)
{
	bool has_wildcard = answer->rcode == DNS_NOERROR || answer->answers.count > 0;

	if (job->found.mark_count == 0 && has_wildcard) {
		dns_job_end(job, DNS_FAULT_WILDCARD, DNS_NOERROR);
	} else if (!dns_records_are_marked(&job->found) && !job->is_written) {
		dns_job_end(job, DNS_FAULT_FOREIGN, DNS_NOERROR);
	} else {
		if (has_wildcard) /* the cluster's records hide the wildcard, so they are removed */
			job->wanted.value_count = job->wanted.mark_count = 0;
		dns_job_update_if_different(job, now_s);
	}
}

/* ---- the zone */

/* A resolver answers for private address ranges from built-in empty zones (RFC 6303 §3). */
static bool is_empty_zone(const struct dns_record *soa)
{
	return strcmp(soa->target, soa->owner) == 0 &&
	       (soa->mailbox[0] == '\0' || strcmp(soa->mailbox, "nobody.invalid") == 0);
}

static bool find(struct dns_section section, enum dns_type type, struct dns_record *ret_record)
{
	return dns_section_next(&section, type, ret_record);
}

static void on_alias(struct dns_job *job, const struct dns_answer *answer,
	const struct dns_record *cname, uint32_t now_s)
{
	const char *dot = strchr(job->owner + job->parent_at, '.');
	struct dns_record dname;

	if (job->entry->is_reverse) {
		if (cname->target[0] == '\0' || job->aliases++ == ALIASES_MAX)
			dns_job_end(job, DNS_FAULT_NO_ZONE, DNS_NOERROR);
		else
			copy_name(job->owner, cname->target);
		return;
	}
	job->exists = true;
	if (dot == NULL || find(answer->answers, DNS_TYPE_DNAME, &dname)) {
		decide(job, true, now_s);
	} else { /* a wildcard's alias does not keep a declared host from its name */
		job->parent_at = (size_t)(dot + 1 - job->owner);
		job->step = DNS_STEP_PARENT;
	}
}

static void on_zone(struct dns_job *job, const struct dns_answer *answer, uint32_t now_s)
{
	struct dns_record record;

	if (find(answer->answers, DNS_TYPE_CNAME, &record)) {
		on_alias(job, answer, &record, now_s);
		return;
	}
	if (!(find(answer->answers, DNS_TYPE_SOA, &record) ||
		    find(answer->authority, DNS_TYPE_SOA, &record)) ||
		!dns_name_is_within(job->owner, record.owner) ||
		(job->entry->is_reverse && is_empty_zone(&record))) {
		dns_job_end(job, DNS_FAULT_NO_ZONE, DNS_NOERROR);
		return;
	}
	copy_name(job->outcome.zone, record.owner);
	if (job->step == DNS_STEP_ZONE)
		job->exists = answer->rcode == DNS_NOERROR;
	if (job->step == DNS_STEP_ZONE && job->exists)
		job->step = DNS_STEP_MARKS;
	else
		decide(job, false, now_s);
}

/* The response is an error or a referral. */
static void on_no_authority(struct dns_job *job, const struct dns_answer *answer)
{
	struct dns_record ns;

	if (answer->rcode != DNS_NOERROR && answer->rcode != DNS_NXDOMAIN) {
		dns_job_end(job, DNS_FAULT_QUERY, answer->rcode);
	} else if (find(answer->authority, DNS_TYPE_NS, &ns) &&
		   dns_name_is_within(job->owner, ns.owner)) {
		copy_name(job->outcome.zone, ns.owner);
		dns_job_end(job, DNS_FAULT_DELEGATED, DNS_NOERROR);
	} else {
		dns_job_end(job, DNS_FAULT_NO_ZONE, DNS_NOERROR);
	}
}

/* ---- responses */

void dns_job_on_query(struct dns_job *job, const struct dns_answer *answer, uint32_t now_s)
{
	assert(job->step < DNS_STEP_PROBE && !job->entry->changed);
	if (answer->rcode == DNS_BADKEY && !job->asks_unsigned) {
		/* As nsupdate does. A deny rule of Knot for one name denies all signed queries. */
		job->asks_unsigned = true;
	} else if (!answer->is_authoritative ||
		   (answer->rcode != DNS_NOERROR && answer->rcode != DNS_NXDOMAIN)) {
		on_no_authority(job, answer);
	} else if (job->step == DNS_STEP_MARKS) {
		bool are_ours =
			dns_records_read_marks(&job->found, job->entry, job->cluster, answer);
		if (dns_records_are_marked(&job->found))
			job->step = DNS_STEP_VALUES;
		else
			decide(job, !are_ours, now_s);
	} else if (job->step == DNS_STEP_VALUES) {
		dns_records_read_values(&job->found, job->entry, job->cluster, answer);
		decide(job, false, now_s);
	} else if (job->step == DNS_STEP_WILDCARD) {
		on_wildcard(job, answer, now_s);
	} else {
		on_zone(job, answer, now_s);
	}
}

void dns_job_on_update(struct dns_job *job, unsigned rcode, uint32_t now_s)
{
	assert(job->step == DNS_STEP_UPDATE);
	if (rcode == DNS_NOERROR && job->outcome.is_probed) {
		job->found = job->wanted;
		dns_job_end(job, job->fault_after_update, DNS_NOERROR);
	} else if (rcode == DNS_NOERROR) {
		job->is_written = true;
		start_reading(job);
	} else if (rcode == DNS_YXDOMAIN && job->exists) {
		dns_job_end(job, DNS_FAULT_FOREIGN, DNS_NOERROR);
	} else if (rcode == DNS_YXDOMAIN || rcode == DNS_NXRRSET || rcode == DNS_NXDOMAIN) {
		read_again(job, now_s); /* the records changed after they were read */
	} else {
		dns_job_end(job, DNS_FAULT_UPDATE, rcode);
	}
}
