#include "node/outbound/dns/dns_job.h"
#include "node/outbound/dns/dns_history.h"
#include "node/outbound/dns/dns_message.h"
#include "node/outbound/dns/dns_records.h"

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

/* Go to DNS_STEP_UPDATE, or end if the job has found what it wants. */
static void dns_job_update_if_different(struct dns_job *job, uint32_t now_s)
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

static bool dns_job_is_of_unknown_client(const struct dns_job *job)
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

/* ---- probes */

/* How a job learns what DNS has when the server refuses queries. Pure.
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

#define NON_REVERSE_ZONE_S 600
#define IP6_HOST_BYTES     32 /* of an ip6.arpa name: the labels of the last 64 bits */

/* ---- the zone */

static const char *zone_of(const struct dns_job *job)
{
	return job->owner + job->probe.zone_at;
}

/* Knot answers NOTAUTH when an ACL denies a message, and REFUSED for a zone that it lacks. */
static bool is_denied_by_knot(const struct dns_job *job)
{
	return job->probe.query_rcode == DNS_NOTAUTH;
}

static struct dns_non_zone non_zone_of(const struct dns_job *job, uint32_t now_s)
{
	return (struct dns_non_zone){hash_mixed(zone_of(job), strlen(zone_of(job)), 0),
		now_s + (job->entry->is_reverse ? NON_REVERSE_ZONE_S : DNS_AGAIN_S),
		job->plan->retry_count};
}

static bool is_non_zone(const struct dns_job *job, uint32_t now_s)
{
	struct dns_non_zone key = non_zone_of(job, now_s);
	const struct dns_non_zone *slot = &job->non_zones->slot[key.hash % DNS_NON_ZONES_MAX];

	return slot->hash == key.hash && slot->retry_count == key.retry_count &&
	       now_s < slot->until_s;
}

/* No zone accepts updates either, so the refusal of the query stands. */
static void end_without_zone(struct dns_job *job)
{
	unsigned rcode = job->probe.query_rcode;

	job->outcome.zone[0] = '\0';
	dns_job_end(job, rcode == DNS_REFUSED ? DNS_FAULT_NO_ZONE : DNS_FAULT_QUERY, rcode);
}

static void try_parent_zone(struct dns_job *job, uint32_t now_s)
{
	do {
		const char *dot = strchr(zone_of(job), '.');
		if (dot == NULL || strcmp(dot, ".arpa") == 0) {
			end_without_zone(job);
			return;
		}
		job->probe.zone_at = (size_t)(dot + 1 - job->owner);
	} while (is_non_zone(job, now_s));
	snprintf(job->outcome.zone, sizeof job->outcome.zone, "%s", zone_of(job));
}

void dns_probe_begin(struct dns_job *job, unsigned rcode, uint32_t now_s)
{
	job->step = DNS_STEP_PROBE;
	job->probe = (struct dns_probe){.step = DNS_PROBE_ZONE, .query_rcode = rcode};
	job->found = (struct dns_records){.value_count = 0};
	if (job->entry->is_reverse && job->entry->is_ip6 && job->aliases == 0)
		job->probe.zone_at = IP6_HOST_BYTES - 2; /* the parent is the /64 */
	try_parent_zone(job, now_s);
}

/* ---- guesses */

/* An entry has the record marks of one of its versions, its name mark, or no mark. */
static size_t forms_of(const struct dns_entry *entry)
{
	return entry != NULL ? dns_history_count(entry) + 2 : 1;
}

static void get_form(const struct dns_job *job, const struct dns_entry *entry, size_t form,
	struct dns_records *ret_records)
{
	*ret_records = (struct dns_records){.value_count = 0};
	if (form + 2 < forms_of(entry)) {
		dns_history_get(entry, form, ret_records);
		dns_records_add_record_marks(ret_records, entry, job->cluster);
	} else if (form + 2 == forms_of(entry)) {
		dns_records_add_name_mark(ret_records, entry, job->cluster);
	}
}

/* The A and AAAA records of a name share its DHCID records, so a guess has a form for each family.
 * Returns false if no guess is left; the last combination, without any mark, is not one. */
static bool guess_marks(struct dns_job *job)
{
	const struct dns_entry *entry = job->entry;
	const struct dns_name *name =
		entry->is_reverse ? NULL : dns_plan_name(job->plan, job->owner, !entry->is_ip6);
	const struct dns_entry *other = name != NULL ? &name->entry : NULL;
	size_t forms = forms_of(entry), guess = job->probe.guess++;
	struct dns_records kept;

	if (guess + 1 >= forms * forms_of(other))
		return false;
	get_form(job, entry, guess % forms, &job->found);
	get_form(job, other, guess / forms, &kept);
	job->found.kept_count = kept.mark_count;
	memcpy(job->found.kept, kept.mark, sizeof kept.mark);
	job->found.ttl_s = entry->history_ttl_s;
	job->probe.has_name_mark = job->found.mark_count > 0 && job->found.value_count == 0;
	return true;
}

/* Record marks say which version was written, and a name mark may stand for any. */
static bool guess_values(struct dns_job *job)
{
	size_t guess = job->probe.guess++;
	struct dns_records version;

	if (!job->probe.has_name_mark)
		return guess == 0 && job->found.value_count > 0;
	if (guess >= dns_history_count(job->entry))
		return false;
	dns_history_get(job->entry, guess, &version);
	job->found.value_count = version.value_count;
	memcpy(job->found.value, version.value, sizeof version.value);
	return true;
}

/* ---- what follows from the probes */

/* The job removes what the cluster wrote, and then ends with the fault. */
static void withdraw(struct dns_job *job, enum dns_fault fault)
{
	job->wanted = (struct dns_records){.value_count = 0};
	job->fault_after_update = fault;
	if (job->found.mark_count > 0)
		job->step = DNS_STEP_UPDATE;
	else
		dns_job_end(job, fault, DNS_NOERROR);
}

/* The name has the cluster's marks, but its records match no guess: a person has added one, or
 * replaced the cluster's. Probes cannot tell which, so nothing is added. The cluster's own records
 * are deleted by value once they are outdated. */
static void on_other_values(struct dns_job *job)
{
	struct dns_records *found = &job->found, version;
	bool is_current = job->probe.has_name_mark || dns_records_equal(found, &job->wanted);

	if (job->probe.has_name_mark) {
		found->value_count = 0;
		for (size_t age = 0; age < dns_history_count(job->entry); age++) {
			dns_history_get(job->entry, age, &version);
			dns_records_add_values(found, &version);
		}
		is_current = dns_records_have_values(&job->wanted, found);
	}
	if (job->wanted.value_count == 0 && (found->value_count > 0 || found->mark_count == 0))
		withdraw(job, DNS_FAULT_NONE);
	else if (is_current)
		dns_job_end(job, DNS_FAULT_FOREIGN, DNS_NOERROR);
	else
		withdraw(job, DNS_FAULT_FOREIGN);
}

/* A removal that an older release saved has no history, so it fails visibly if the name is in use. */
static void decide_by_probes(struct dns_job *job, uint32_t now_s)
{
	bool has_history = dns_history_count(job->entry) > 0, is_wanted;

	dns_records_wanted(job->entry, job->cluster, &job->wanted);
	is_wanted = job->wanted.value_count > 0;
	if (job->exists && !dns_records_are_marked(&job->found))
		dns_job_end(job, is_wanted || !has_history ? DNS_FAULT_FOREIGN : DNS_FAULT_NONE,
			DNS_NOERROR);
	else if (job->found.has_others)
		on_other_values(job);
	else if (is_wanted && dns_job_is_of_unknown_client(job))
		job->probe.step = DNS_PROBE_WILDCARD;
	else
		dns_job_update_if_different(job, now_s);
}

static void try_marks(struct dns_job *job, uint32_t now_s)
{
	job->probe.step = DNS_PROBE_MARKS;
	if (guess_marks(job))
		return;
	job->found = (struct dns_records){.value_count = 0};
	decide_by_probes(job, now_s);
}

static void try_values(struct dns_job *job)
{
	job->probe.step = guess_values(job) ? DNS_PROBE_VALUES : DNS_PROBE_NO_VALUES;
}

/* ---- messages */

static void put_prerequisites(struct dns_update *update, const struct dns_job *job)
{
	enum dns_type type = dns_records_type(job->entry);
	const struct dns_records *found = &job->found;
	char name[DHCP4_DOMAIN_BYTES];

	switch (job->probe.step) {
	case DNS_PROBE_ZONE:
		for (const char *at = strchr(job->owner, '.') + 1; at < zone_of(job);
			at = strchr(at, '.') + 1)
			dns_need_no_records(update, at, DNS_TYPE_NS);
		dns_need_unused(update, job->owner);
		break;
	case DNS_PROBE_MARKS: dns_message_put_prerequisites(update, job); break;
	case DNS_PROBE_VALUES:
		for (size_t i = 0; i < found->value_count; i++)
			dns_need_record(update, job->owner, type, found->value[i].data,
				found->value[i].bytes);
		break;
	case DNS_PROBE_NO_VALUES: dns_need_no_records(update, job->owner, type); break;
	case DNS_PROBE_WILDCARD:
		snprintf(name, sizeof name, "*%s", strchr(job->owner, '.'));
		dns_need_unused(update, name);
		break;
	}
}

size_t dns_probe_build(const struct dns_job *job, uint16_t id, uint8_t *data, size_t capacity)
{
	static const struct dns_value absent = {DNS_MARK_BYTES, {0, 1, 1}};
	struct dns_update update;

	assert(job->step == DNS_STEP_PROBE);
	dns_update_begin(&update, id, zone_of(job), data, capacity);
	put_prerequisites(&update, job);
	/* Every rule of a Knot ACL matches an update without changes, even one that denies another
	 * name. So the probe deletes a DHCID record that cannot exist: its digest is zero. */
	if (is_denied_by_knot(job))
		dns_remove_record(&update, job->owner, DNS_TYPE_DHCID, &absent);
	return dns_update_end(&update);
}

static void on_error(struct dns_job *job, unsigned rcode, uint32_t now_s)
{
	bool seeks_zone = job->probe.step == DNS_PROBE_ZONE;

	if (seeks_zone && (rcode == DNS_NOTAUTH || rcode == DNS_NOTZONE)) {
		struct dns_non_zone key = non_zone_of(job, now_s);
		if (!is_denied_by_knot(job)) /* else the ACL may deny only this name */
			job->non_zones->slot[key.hash % DNS_NON_ZONES_MAX] = key;
		try_parent_zone(job, now_s);
	} else if (seeks_zone && job->probe.query_rcode == DNS_REFUSED &&
		   (rcode == DNS_REFUSED || job->entry->is_reverse)) {
		end_without_zone(job);
	} else {
		dns_job_end(job, DNS_FAULT_UPDATE, rcode);
	}
}

static void on_zone_probe(struct dns_job *job, unsigned rcode, uint32_t now_s)
{
	job->outcome.is_probed = true;
	job->exists = rcode != DNS_NOERROR;
	if (rcode == DNS_YXRRSET) {
		snprintf(job->outcome.zone, sizeof job->outcome.zone, "%s",
			strchr(job->owner, '.') + 1);
		dns_job_end(job, DNS_FAULT_DELEGATED, DNS_NOERROR);
	} else if (job->exists) {
		try_marks(job, now_s);
	} else {
		decide_by_probes(job, now_s);
	}
}

void dns_probe_on_response(struct dns_job *job, unsigned rcode, uint32_t now_s)
{
	enum dns_probe_step step = job->probe.step;
	bool holds = rcode == DNS_NOERROR;

	assert(job->step == DNS_STEP_PROBE && !job->entry->changed);
	if (!holds && rcode != DNS_YXDOMAIN && rcode != DNS_YXRRSET && rcode != DNS_NXRRSET &&
		rcode != DNS_NXDOMAIN) {
		on_error(job, rcode, now_s);
	} else if (step == DNS_PROBE_ZONE) {
		on_zone_probe(job, rcode, now_s);
	} else if (step == DNS_PROBE_MARKS && !holds) {
		try_marks(job, now_s);
	} else if (step == DNS_PROBE_MARKS) {
		job->probe.guess = 0;
		try_values(job);
	} else if (step == DNS_PROBE_VALUES && !holds) {
		try_values(job);
	} else if (step == DNS_PROBE_VALUES) {
		decide_by_probes(job, now_s);
	} else if (step == DNS_PROBE_NO_VALUES) {
		job->found.has_others = !holds;
		if (holds)
			job->found.value_count = 0;
		decide_by_probes(job, now_s);
	} else if (holds) {
		dns_job_update_if_different(job, now_s);
	} else {
		withdraw(job, DNS_FAULT_WILDCARD);
	}
}
