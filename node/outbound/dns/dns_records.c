#include "node/outbound/dns/dns_records.h"
#include "proto/base/sha256.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

/* ---- DHCID records */

#define HEAD_BYTES   3
#define TAG_BYTES    4
#define PREFIX_BYTES (DNS_MARK_BYTES - TAG_BYTES)

_Static_assert(DNS_MARK_BYTES == HEAD_BYTES + SHA256_BYTES, "RFC 4701 §3.3");

struct dns_mark dns_mark_of_name(const uint8_t cluster_id[16], const char *name)
{
	struct dns_mark mark = {{0, 1, 1}}; /* a client identifier, hashed with SHA-256 */
	uint8_t data[16 + DNS_VALUE_MAX];
	struct cursor_writer writer;

	cursor_writer_init(&writer, data, sizeof data);
	cursor_put_bytes(&writer, cluster_id, 16);
	dhcp4_domain_put(&writer, name);
	assert(!writer.failed);
	for (size_t i = 16; i < writer.size; i++) /* no label length is a capital letter */
		data[i] = (uint8_t)tolower(data[i]);
	sha256_of(data, writer.size, mark.data + HEAD_BYTES);
	return mark;
}

struct dns_mark dns_mark_for_ip6(struct dns_mark mark)
{
	mark.data[1] = 2; /* a DUID */
	return mark;
}

struct dns_mark dns_mark_of_record(const struct dns_mark *name_mark, const struct dns_value *value)
{
	uint8_t digest[SHA256_BYTES];
	struct dns_mark mark = *name_mark;

	sha256_of(value->data, value->bytes, digest);
	memcpy(mark.data + PREFIX_BYTES, digest, TAG_BYTES);
	return mark;
}

bool dns_mark_is_ours(const struct dns_mark *name_mark, const struct dns_value *dhcid)
{
	return dhcid->bytes == DNS_MARK_BYTES &&
	       memcmp(dhcid->data, name_mark->data, PREFIX_BYTES) == 0;
}

/* ---- records */

bool dns_records_are_marked(const struct dns_records *found)
{
	return found->mark_count + found->kept_count > 0;
}

enum dns_type dns_records_type(const struct dns_entry *entry)
{
	return entry->is_reverse ? DNS_TYPE_PTR : entry->is_ip6 ? DNS_TYPE_AAAA : DNS_TYPE_A;
}

static struct dns_mark name_mark_of(
	const struct dns_entry *entry, const struct dns_cluster *cluster, bool is_ip6)
{
	char name[DHCP4_DOMAIN_BYTES];
	struct dns_mark mark = dns_mark_of_name(cluster->id, dns_entry_name(entry, name));

	return is_ip6 ? dns_mark_for_ip6(mark) : mark;
}

static bool has_mark(const struct dns_records *records, const struct dns_mark *mark)
{
	for (size_t i = 0; i < records->mark_count; i++)
		if (memcmp(records->mark[i].data, mark->data, DNS_MARK_BYTES) == 0)
			return true;
	return false;
}

static bool has_value(const struct dns_records *records, const struct dns_value *value)
{
	for (size_t i = 0; i < records->value_count; i++)
		if (records->value[i].bytes == value->bytes &&
			memcmp(records->value[i].data, value->data, value->bytes) == 0)
			return true;
	return false;
}

bool dns_records_have_values(const struct dns_records *records, const struct dns_records *of)
{
	for (size_t i = 0; i < of->value_count; i++)
		if (!has_value(records, &of->value[i]))
			return false;
	return true;
}

void dns_records_add_values(struct dns_records *records, const struct dns_records *of)
{
	for (size_t i = 0; i < of->value_count && records->value_count < DNS_SET_MAX; i++)
		if (!has_value(records, &of->value[i]))
			records->value[records->value_count++] = of->value[i];
}

bool dns_records_equal(const struct dns_records *a, const struct dns_records *b)
{
	bool equal = a->value_count == b->value_count && a->mark_count == b->mark_count &&
		     dns_records_have_values(b, a);

	for (size_t i = 0; equal && i < a->mark_count; i++)
		equal = has_mark(b, &a->mark[i]);
	return equal;
}

/* ---- what an entry should have */

static void add_wanted_values(struct dns_records *wanted, const struct dns_entry *entry)
{
	ipaddr ips[DNS_SET_MAX];

	if (entry->is_reverse) {
		const char *target = dns_entry_value(entry, &wanted->ttl_s);
		if (target != NULL)
			wanted->value[wanted->value_count++] = dns_value_of_name(target);
		return;
	}
	wanted->value_count = dns_entry_ips(entry, ips, &wanted->ttl_s);
	for (size_t i = 0; i < wanted->value_count; i++)
		wanted->value[i].bytes = ip_write(ips[i], wanted->value[i].data);
}

void dns_records_add_name_mark(struct dns_records *records, const struct dns_entry *entry,
	const struct dns_cluster *cluster)
{
	records->mark[records->mark_count++] = name_mark_of(entry, cluster, entry->is_ip6);
}

void dns_records_add_record_marks(struct dns_records *records, const struct dns_entry *entry,
	const struct dns_cluster *cluster)
{
	struct dns_mark name_mark = name_mark_of(entry, cluster, entry->is_ip6);

	for (size_t i = 0; i < records->value_count; i++) {
		struct dns_mark mark = dns_mark_of_record(&name_mark, &records->value[i]);
		if (!has_mark(records, &mark))
			records->mark[records->mark_count++] = mark;
	}
}

void dns_records_wanted(const struct dns_entry *entry, const struct dns_cluster *cluster,
	struct dns_records *ret_wanted)
{
	*ret_wanted = (struct dns_records){.value_count = 0};
	add_wanted_values(ret_wanted, entry);
	dns_records_add_record_marks(ret_wanted, entry, cluster);
}

/* ---- what the name server has */

bool dns_records_read_marks(struct dns_records *found, const struct dns_entry *entry,
	const struct dns_cluster *cluster, const struct dns_answer *answer)
{
	struct dns_mark name_mark = name_mark_of(entry, cluster, entry->is_ip6);
	struct dns_mark other_mark = name_mark_of(entry, cluster, !entry->is_ip6);
	struct dns_section section = answer->answers;
	struct dns_record record;

	while (dns_section_next(&section, DNS_TYPE_DHCID, &record)) {
		bool is_kept = dns_mark_is_ours(&other_mark, &record.value);
		struct dns_mark *marks = is_kept ? found->kept : found->mark;
		size_t *count = is_kept ? &found->kept_count : &found->mark_count;

		if (!(is_kept || dns_mark_is_ours(&name_mark, &record.value)) ||
			*count == DNS_SET_MAX) {
			found->mark_count = found->kept_count = 0;
			return false;
		}
		memcpy(marks[(*count)++].data, record.value.data, DNS_MARK_BYTES);
		found->ttl_s = record.ttl_s;
	}
	return true;
}

static bool has_any(
	const struct dns_answer *answer, enum dns_type type, const struct dns_records *records)
{
	struct dns_section section = answer->answers;
	struct dns_record record;

	while (dns_section_next(&section, type, &record))
		if (has_value(records, &record.value))
			return true;
	return false;
}

static bool could_be_ours(const struct dns_cluster *cluster, struct dns_record *record)
{
	if (record->type == DNS_TYPE_PTR)
		return record->value.bytes > 0;
	return cluster->has_subnet_of(
		cluster->ctx, ip_read(record->value.data, record->value.bytes));
}

void dns_records_read_values(struct dns_records *found, const struct dns_entry *entry,
	const struct dns_cluster *cluster, const struct dns_answer *answer)
{
	struct dns_mark name_mark = name_mark_of(entry, cluster, entry->is_ip6);
	struct dns_section section = answer->answers;
	enum dns_type type = dns_records_type(entry);
	struct dns_records wanted = {.value_count = 0};
	struct dns_record record;
	bool must_guess;

	add_wanted_values(&wanted, entry);
	/* Only a declared host has several records. If the single record of another entry is there,
	 * the rest is not the cluster's. */
	must_guess = has_mark(found, &name_mark) &&
		     (dns_entry_is_declared(entry) || !has_any(answer, type, &wanted));
	while (dns_section_next(&section, type, &record)) {
		struct dns_mark mark = dns_mark_of_record(&name_mark, &record.value);
		bool is_ours = has_mark(found, &mark) ||
			       (found->mark_count > 0 && has_value(&wanted, &record.value)) ||
			       (must_guess && could_be_ours(cluster, &record));
		if (found->kept_count > 0)
			found->ttl_s = record.ttl_s;
		if (!is_ours)
			found->has_others = true;
		else if (found->value_count < DNS_SET_MAX)
			found->value[found->value_count++] = record.value;
	}
}
