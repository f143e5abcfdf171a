#include "node/outbound/dns/dns_message.h"

#include <string.h>

#define RECORD_HEAD_BYTES 12 /* besides the characters of the owner name */

static size_t records_bytes(const struct dns_records *records, size_t head_bytes)
{
	size_t bytes =
		(records->mark_count + 2 * records->kept_count) * (head_bytes + DNS_MARK_BYTES);

	for (size_t i = 0; i < records->value_count; i++)
		bytes += head_bytes + records->value[i].bytes;
	return bytes;
}

size_t dns_message_job_bytes(const struct dns_job *job)
{
	size_t head_bytes = strlen(job->owner) + RECORD_HEAD_BYTES;

	return head_bytes + records_bytes(&job->found, head_bytes) +
	       records_bytes(&job->wanted, head_bytes);
}

void dns_message_put_prerequisites(struct dns_update *update, const struct dns_job *job)
{
	if (!dns_records_are_marked(&job->found))
		dns_need_unused(update, job->owner);
	for (size_t i = 0; i < job->found.mark_count; i++)
		dns_need_record(update, job->owner, DNS_TYPE_DHCID, job->found.mark[i].data,
			DNS_MARK_BYTES);
	for (size_t i = 0; i < job->found.kept_count; i++)
		dns_need_record(update, job->owner, DNS_TYPE_DHCID, job->found.kept[i].data,
			DNS_MARK_BYTES);
}

static void put_changes(struct dns_update *update, const struct dns_job *job)
{
	const struct dns_records *found = &job->found, *wanted = &job->wanted;
	enum dns_type type = dns_records_type(job->entry);

	for (size_t i = 0; i < found->value_count; i++)
		dns_remove_record(update, job->owner, type, &found->value[i]);
	if (dns_records_are_marked(found))
		dns_remove(update, job->owner, DNS_TYPE_DHCID);
	for (size_t i = 0; i < found->kept_count; i++)
		dns_add(update, job->owner, DNS_TYPE_DHCID,
			wanted->mark_count > 0 ? wanted->ttl_s : found->ttl_s, found->kept[i].data,
			DNS_MARK_BYTES);
	for (size_t i = 0; i < wanted->value_count; i++)
		dns_add(update, job->owner, type, wanted->ttl_s, wanted->value[i].data,
			wanted->value[i].bytes);
	for (size_t i = 0; i < wanted->mark_count; i++)
		dns_add(update, job->owner, DNS_TYPE_DHCID, wanted->ttl_s, wanted->mark[i].data,
			DNS_MARK_BYTES);
}

size_t dns_message_build(const struct dns_job *const *jobs, size_t count, uint16_t id,
	uint8_t *data, size_t capacity)
{
	struct dns_update update;

	dns_update_begin(&update, id, jobs[0]->outcome.zone, data, capacity);
	for (size_t i = 0; i < count; i++)
		dns_message_put_prerequisites(&update, jobs[i]);
	for (size_t i = 0; i < count; i++)
		put_changes(&update, jobs[i]);
	return dns_update_end(&update);
}
