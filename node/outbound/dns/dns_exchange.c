#include "node/outbound/dns/dns_exchange.h"

#include "node/outbound/dns/dns_message.h"

#include <assert.h>
#include <string.h>

#define CAPACITY (DNS_MESSAGE_MAX - DNS_TSIG_BYTES)

void dns_exchange_init(struct dns_exchange *exchange, struct dns_plan *plan, uint16_t first_id)
{
	memset(exchange, 0, sizeof *exchange);
	exchange->plan = plan;
	exchange->next_id = first_id;
}

static void release(struct dns_exchange *exchange, struct dns_job *job, uint32_t now_s)
{
	struct dns_entry *entry = job->entry;

	job->entry = NULL;
	dns_plan_finish(exchange->plan, entry, &job->outcome, now_s);
}

/* Drop the jobs whose entries changed, and give every unused job an entry. */
static void refill(struct dns_exchange *exchange, uint32_t now_s)
{
	bool has_more = true;

	for (size_t i = 0; i < DNS_JOBS_MAX; i++) {
		struct dns_job *job = &exchange->job[i];
		if (job->entry != NULL && job->entry->changed && exchange->awaits[i] == NULL)
			release(exchange, job, now_s);
	}
	for (size_t i = 0; i < DNS_JOBS_MAX && has_more; i++) {
		struct dns_entry *entry;
		if (exchange->job[i].entry != NULL)
			continue;
		entry = dns_plan_next(exchange->plan, now_s);
		has_more = entry != NULL;
		if (has_more)
			dns_job_init(&exchange->job[i], exchange->plan, &exchange->cluster,
				&exchange->non_zones, entry);
	}
}

/* ---- sending */

/* Each of the two jobs of a name would invalidate the marks that the other has read. */
static bool awaits_other_family(const struct dns_exchange *exchange, const struct dns_job *job)
{
	if (job->has_begun || job->entry->is_reverse)
		return false;
	const struct dns_name *other =
		dns_plan_name(exchange->plan, job->owner, !job->entry->is_ip6);

	for (size_t i = 0; other != NULL && i < DNS_JOBS_MAX; i++)
		if (exchange->job[i].entry == &other->entry)
			return exchange->job[i].has_begun;
	return false;
}

static bool can_send(const struct dns_exchange *exchange, size_t index, uint32_t now_s)
{
	const struct dns_job *job = &exchange->job[index];

	return job->entry != NULL && exchange->awaits[index] == NULL && job->resume_s <= now_s &&
	       !(job->step == DNS_STEP_UPDATE && dns_entry_awaits_name(job->entry)) &&
	       !awaits_other_family(exchange, job);
}

static bool shares_updates_of(const struct dns_job *job, const char *zone)
{
	return job->step == DNS_STEP_UPDATE && !job->goes_alone &&
	       strcmp(job->outcome.zone, zone) == 0;
}

static bool is_zone_busy(const struct dns_exchange *exchange, const char *zone)
{
	for (size_t i = 0; i < DNS_JOBS_MAX; i++)
		if (exchange->request[i].is_open && shares_updates_of(&exchange->job[i], zone))
			return true;
	return false;
}

static struct dns_request *open_request(struct dns_exchange *exchange, size_t index)
{
	struct dns_request *request = &exchange->request[index];

	while (dns_exchange_find(exchange, exchange->next_id) != NULL)
		exchange->next_id++;
	*request = (struct dns_request){.is_open = true, .id = exchange->next_id++, .job_count = 1};
	request->is_update = exchange->job[index].step >= DNS_STEP_PROBE;
	request->is_unsigned = !request->is_update && exchange->job[index].asks_unsigned;
	exchange->job[index].has_begun = true;
	exchange->awaits[index] = request;
	exchange->open_count++;
	return request;
}

/* Two addresses may be aliases of one name; only one of them can have it. */
static bool has_owner(const struct dns_job *const *jobs, size_t count, const char *owner)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(jobs[i]->owner, owner) == 0)
			return true;
	return false;
}

static size_t build_update(
	struct dns_exchange *exchange, size_t first, uint32_t now_s, uint8_t *data)
{
	const struct dns_job *jobs[DNS_JOBS_MAX] = {&exchange->job[first]};
	struct dns_request *request = &exchange->request[first];
	size_t bytes = dns_message_job_bytes(jobs[0]);

	for (size_t i = first + 1; i < DNS_JOBS_MAX && !jobs[0]->goes_alone; i++) {
		const struct dns_job *job = &exchange->job[i];
		if (!can_send(exchange, i, now_s) ||
			!shares_updates_of(job, jobs[0]->outcome.zone) ||
			job->entry->is_ip6 != jobs[0]->entry->is_ip6 ||
			has_owner(jobs, request->job_count, job->owner))
			continue;
		bytes += dns_message_job_bytes(job);
		if (bytes > DNS_JOBS_BYTES_MAX)
			break;
		jobs[request->job_count++] = job;
		exchange->awaits[i] = request;
	}
	return dns_message_build(jobs, request->job_count, request->id, data, CAPACITY);
}

struct dns_request *dns_exchange_next(
	struct dns_exchange *exchange, uint32_t now_s, uint8_t *data, size_t *ret_size)
{
	const char *busy_zone = "";

	refill(exchange, now_s);
	for (size_t i = 0; i < DNS_JOBS_MAX; i++) {
		const struct dns_job *job = &exchange->job[i];
		struct dns_request *request;
		if (!can_send(exchange, i, now_s) || shares_updates_of(job, busy_zone))
			continue;
		if (shares_updates_of(job, job->outcome.zone) &&
			is_zone_busy(exchange, job->outcome.zone)) {
			busy_zone = job->outcome.zone;
			continue;
		}
		request = open_request(exchange, i);
		if (job->step == DNS_STEP_UPDATE)
			*ret_size = build_update(exchange, i, now_s, data);
		else if (job->step == DNS_STEP_PROBE)
			*ret_size = dns_probe_build(job, request->id, data, CAPACITY);
		else
			*ret_size = dns_job_query(job, request->id, data, CAPACITY);
		assert(*ret_size > 0);
		return request;
	}
	return NULL;
}

/* ---- receiving */

struct dns_request *dns_exchange_find(struct dns_exchange *exchange, uint16_t id)
{
	for (size_t i = 0; i < DNS_JOBS_MAX; i++)
		if (exchange->request[i].is_open && exchange->request[i].id == id)
			return &exchange->request[i];
	return NULL;
}

static void advance(
	struct dns_job *job, bool is_shared, const struct dns_answer *answer, uint32_t now_s)
{
	if (is_shared && (answer == NULL || answer->rcode != DNS_NOERROR))
		job->goes_alone = true;
	else if (answer == NULL)
		dns_job_end(job, DNS_FAULT_SILENT, DNS_NOERROR);
	else if (job->step == DNS_STEP_UPDATE)
		dns_job_on_update(job, answer->rcode, now_s);
	else if (job->step == DNS_STEP_PROBE)
		dns_probe_on_response(job, answer->rcode, now_s);
	else if (answer->rcode == DNS_REFUSED || answer->rcode == DNS_NOTAUTH)
		dns_probe_begin(job, answer->rcode, now_s);
	else
		dns_job_on_query(job, answer, now_s);
}

void dns_exchange_answer(struct dns_exchange *exchange, struct dns_request *request,
	const struct dns_answer *answer, uint32_t now_s)
{
	assert(request->is_open);
	request->is_open = false;
	exchange->open_count--;
	for (size_t i = 0; i < DNS_JOBS_MAX; i++) {
		struct dns_job *job = &exchange->job[i];
		if (exchange->awaits[i] != request)
			continue;
		exchange->awaits[i] = NULL;
		if (!job->entry->changed)
			advance(job, request->job_count > 1, answer, now_s);
		if (job->step == DNS_STEP_DONE)
			release(exchange, job, now_s);
	}
}

void dns_exchange_abort(struct dns_exchange *exchange)
{
	for (size_t i = DNS_JOBS_MAX; i-- > 0;) { /* so that the entries keep their order */
		if (exchange->job[i].entry != NULL)
			dns_plan_lost(exchange->plan, exchange->job[i].entry);
		exchange->job[i].entry = NULL;
		exchange->awaits[i] = NULL;
		exchange->request[i].is_open = false;
	}
	exchange->open_count = 0;
}
