/* A name server in memory, for tests: it answers queries from its records, and applies a whole
 * update as RFC 2136 says, or nothing. Aliases, wildcards and delegations are left to the lab. */
#ifndef TESTS_UNIT_NODE_OUTBOUND_DNS_FAKE_ZONE_H
#define TESTS_UNIT_NODE_OUTBOUND_DNS_FAKE_ZONE_H

#include "proto/wire/service/dns.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define FAKE_RECORDS_MAX 4096

struct fake_record {
	char name[DHCP4_DOMAIN_BYTES];
	unsigned type;
	uint32_t ttl_s;
	size_t bytes;
	uint8_t data[300];
};

struct fake_zone {
	const char *zones[4]; /* that it has, none below another; NULL: unused */
	size_t count;
	struct fake_record record[FAKE_RECORDS_MAX];
	unsigned messages, updates;
	const char *denied;   /* updates of this name, and of those below it, are refused */
	unsigned denied_type; /* updates with records of this type are refused */
	bool refuses_queries;
	bool drops_updates; /* it accepts them, and changes nothing */
};

/* type DNS_TYPE_ANY: all. data NULL: any. */
static inline size_t fake_find(const struct fake_zone *zone, size_t from, const char *name,
	unsigned type, const uint8_t *data, size_t bytes)
{
	for (; from < zone->count; from++) {
		const struct fake_record *record = &zone->record[from];
		if (strcmp(record->name, name) == 0 &&
			(type == DNS_TYPE_ANY || type == record->type) &&
			(data == NULL ||
				(bytes == record->bytes && memcmp(data, record->data, bytes) == 0)))
			break;
	}
	return from;
}

static inline bool fake_has(const struct fake_zone *zone, const char *name, unsigned type)
{
	return fake_find(zone, 0, name, type, NULL, 0) < zone->count;
}

static inline void fake_put(
	struct fake_zone *zone, const char *name, unsigned type, const uint8_t *data, size_t bytes)
{
	struct fake_record record = {.type = type, .bytes = bytes};

	if (fake_find(zone, 0, name, type, data, bytes) < zone->count)
		return;
	assert(zone->count < FAKE_RECORDS_MAX && bytes <= sizeof record.data);
	snprintf(record.name, sizeof record.name, "%s", name);
	memcpy(record.data, data, bytes);
	zone->record[zone->count++] = record;
}

static inline void fake_remove(struct fake_zone *zone, const char *name, unsigned type)
{
	size_t at;

	while ((at = fake_find(zone, 0, name, type, NULL, 0)) < zone->count)
		zone->record[at] = zone->record[--zone->count];
}

static inline size_t fake_count(const struct fake_zone *zone, const char *name, unsigned type)
{
	size_t count = 0;

	for (size_t at = 0; (at = fake_find(zone, at, name, type, NULL, 0)) < zone->count; at++)
		count++;
	return count;
}

/* ---- updates */

static inline bool fake_is_label_byte(char c)
{
	return c != '.';
}

struct fake_change {
	struct fake_record record;
	unsigned class;
};

static inline struct fake_change fake_take_change(struct cursor_reader *reader)
{
	struct fake_change change = {.class = 0};
	bool is_name = dhcp4_domain_take_of(
		reader->data, reader->size, &reader->at, fake_is_label_byte, change.record.name);

	change.record.type = cursor_u16(reader);
	change.class = cursor_u16(reader);
	change.record.ttl_s = cursor_u32(reader);
	change.record.bytes = cursor_u16(reader);
	assert(is_name && change.record.bytes <= sizeof change.record.data);
	cursor_copy(reader, change.record.data, change.record.bytes);
	return change;
}

static inline size_t fake_find_record(
	const struct fake_zone *zone, const struct fake_record *record)
{
	return fake_find(zone, 0, record->name, record->type, record->data, record->bytes);
}

static inline void fake_apply(struct fake_zone *zone, const struct fake_change *change)
{
	const struct fake_record *record = &change->record;
	size_t at = fake_find_record(zone, record);

	if (change->class == DNS_CLASS_ANY) {
		fake_remove(zone, record->name, record->type);
	} else if (change->class == DNS_CLASS_IN) {
		fake_put(zone, record->name, record->type, record->data, record->bytes);
		zone->record[at].ttl_s = record->ttl_s;
	} else if (at < zone->count) {
		zone->record[at] = zone->record[--zone->count];
	}
}

/* RFC 2136 §2.4.2: the prerequisites must list the whole set of the record's name and type. */
static inline bool fake_needs_whole_set(const struct fake_zone *zone, struct cursor_reader reader,
	unsigned needs, const struct fake_record *record)
{
	size_t count = 0;

	for (unsigned i = 0; i < needs; i++) {
		struct fake_change need = fake_take_change(&reader);
		count += need.record.type == record->type &&
			 strcmp(need.record.name, record->name) == 0;
	}
	return count == fake_count(zone, record->name, record->type);
}

static inline enum dns_rcode fake_update(
	struct fake_zone *zone, struct cursor_reader *reader, unsigned needs, unsigned changes)
{
	struct cursor_reader check = *reader;

	zone->updates++;
	for (unsigned i = 0; i < needs + changes; i++) {
		struct fake_change change = fake_take_change(&check);
		const char *name = change.record.name;
		if ((i >= needs && change.record.type == zone->denied_type) ||
			(i >= needs && zone->denied != NULL &&
				dns_name_is_within(name, zone->denied)))
			return DNS_REFUSED;
		if (i < needs && change.class == DNS_CLASS_NONE &&
			fake_has(zone, name, change.record.type))
			return change.record.type == DNS_TYPE_ANY ? DNS_YXDOMAIN : DNS_YXRRSET;
		if (i < needs && change.class == DNS_CLASS_IN &&
			(fake_find_record(zone, &change.record) == zone->count ||
				!fake_needs_whole_set(zone, *reader, needs, &change.record)))
			return DNS_NXRRSET;
	}
	assert(!check.failed && cursor_left(&check) == 0);
	for (unsigned i = 0; i < needs + changes && !zone->drops_updates; i++) {
		struct fake_change change = fake_take_change(reader);
		if (i >= needs)
			fake_apply(zone, &change);
	}
	return DNS_NOERROR;
}

/* ---- queries */

static inline void fake_write(struct cursor_writer *out, const struct fake_record *record)
{
	dhcp4_domain_put(out, record->name);
	cursor_put_u16(out, (uint16_t)record->type);
	cursor_put_u16(out, DNS_CLASS_IN);
	cursor_put_u32(out, record->ttl_s);
	cursor_put_u16(out, (uint16_t)record->bytes);
	cursor_put_bytes(out, record->data, record->bytes);
}

static inline enum dns_rcode fake_query(const struct fake_zone *zone, const char *apex,
	const char *name, unsigned type, struct cursor_writer *out)
{
	struct fake_record soa = {.type = DNS_TYPE_SOA, .bytes = 27, .data = "\2ns\0\1h"};

	for (size_t at = 0; (at = fake_find(zone, at, name, type, NULL, 0)) < zone->count; at++) {
		fake_write(out, &zone->record[at]);
		out->data[7]++;
	}
	if (out->data[7] == 0) {
		snprintf(soa.name, sizeof soa.name, "%s", apex);
		fake_write(out, &soa);
		out->data[9] = 1;
	}
	out->data[2] |= 4; /* authoritative */
	return fake_has(zone, name, DNS_TYPE_ANY) ? DNS_NOERROR : DNS_NXDOMAIN;
}

/* The answer borrows a buffer that the next call overwrites. */
static inline struct dns_answer fake_answer(
	struct fake_zone *zone, const uint8_t *data, size_t size)
{
	static uint8_t response[DNS_MESSAGE_MAX];
	struct cursor_reader reader = {.data = data, .size = size, .at = DNS_HEADER_BYTES};
	struct cursor_writer out = {.data = response, .capacity = sizeof response};
	char name[DHCP4_DOMAIN_BYTES];
	bool is_valid = dhcp4_domain_take_of(data, size, &reader.at, fake_is_label_byte, name);
	unsigned type = cursor_u32(&reader) >> 16;
	bool is_query = data[2] == 0;
	enum dns_rcode rcode = is_query ? DNS_REFUSED : DNS_NOTAUTH;
	struct dns_answer answer;

	zone->messages++;
	cursor_put_bytes(&out, data, reader.at);
	response[2] |= 0x80;
	memset(response + 6, 0, 6);
	for (size_t i = 0; is_valid && i < 4; i++) {
		if (zone->zones[i] == NULL || !dns_name_is_within(name, zone->zones[i]) ||
			(is_query ? zone->refuses_queries : strcmp(name, zone->zones[i]) != 0))
			continue;
		rcode = is_query ? fake_query(zone, zone->zones[i], name, type, &out)
				 : fake_update(zone, &reader, (unsigned)data[6] << 8 | data[7],
					   (unsigned)data[8] << 8 | data[9]);
	}
	response[3] = (uint8_t)rcode;
	is_valid = is_valid && dns_answer_parse(response, out.size, &answer);
	assert(is_valid);
	return answer;
}

#endif
