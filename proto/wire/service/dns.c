#include "proto/wire/service/dns.h"

#include "proto/base/array.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define OPCODE_QUERY       0u
#define OPCODE_UPDATE      5u
#define FLAG_AUTHORITATIVE 0x0400u
#define FLAG_ANSWER        0x8000u
#define NEEDS_AT           6 /* counts in the header */
#define CHANGES_AT         8
#define LABEL_MAX          63u
#define POINTER            0xc0u
#define SERVER_S_BYTES     6

const char *dns_rcode_name(unsigned rcode, char ret_text[16])
{
	static const char *const names[] = {[DNS_NOERROR] = "NOERROR",
		[DNS_FORMERR] = "FORMERR",
		[DNS_SERVFAIL] = "SERVFAIL",
		[DNS_NXDOMAIN] = "NXDOMAIN",
		[DNS_NOTIMP] = "NOTIMP",
		[DNS_REFUSED] = "REFUSED",
		[DNS_YXDOMAIN] = "YXDOMAIN",
		[DNS_YXRRSET] = "YXRRSET",
		[DNS_NXRRSET] = "NXRRSET",
		[DNS_NOTAUTH] = "NOTAUTH",
		[DNS_NOTZONE] = "NOTZONE",
		[DNS_BADSIG] = "BADSIG",
		[DNS_BADKEY] = "BADKEY",
		[DNS_BADTIME] = "BADTIME",
		[DNS_BADTRUNC] = "BADTRUNC"};

	if (rcode < ARRAY_COUNT(names) && names[rcode] != NULL)
		return names[rcode];
	snprintf(ret_text, 16, "error %u", rcode & 0xffffu);
	return ret_text;
}

/* ---- names */

static void put_name(struct cursor_writer *writer, const char *name)
{
	while (*name != '\0') {
		size_t length = strcspn(name, ".");
		assert(length > 0 && length <= LABEL_MAX);
		cursor_put_u8(writer, (uint8_t)length);
		cursor_put_bytes(writer, name, length);
		name += name[length] == '.' ? length + 1 : length;
	}
	cursor_put_u8(writer, 0);
}

struct dns_value dns_value_of_name(const char *name)
{
	struct dns_value value = {.bytes = 0};
	struct cursor_writer writer;

	cursor_writer_init(&writer, value.data, sizeof value.data);
	put_name(&writer, name);
	assert(!writer.failed);
	value.bytes = writer.size;
	return value;
}

bool dns_name_is_within(const char *name, const char *zone)
{
	size_t bytes = strlen(name), zone_bytes = strlen(zone);

	return zone_bytes > 0 && bytes >= zone_bytes &&
	       strcmp(name + bytes - zone_bytes, zone) == 0 &&
	       (bytes == zone_bytes || name[bytes - zone_bytes - 1] == '.');
}

/* ---- queries and changes */

/* The header, and the question or zone. */
static void put_head(struct cursor_writer *writer, uint16_t id, unsigned opcode, const char *name,
	enum dns_type type)
{
	cursor_put_u16(writer, id);
	cursor_put_u16(writer, (uint16_t)(opcode << 11));
	cursor_put_u16(writer, 1);
	cursor_put_fill(writer, 0, 6);
	put_name(writer, name);
	cursor_put_u16(writer, (uint16_t)type);
	cursor_put_u16(writer, DNS_CLASS_IN);
}

size_t dns_query_build(
	uint16_t id, const char *name, enum dns_type type, void *buffer, size_t capacity)
{
	struct cursor_writer writer;

	cursor_writer_init(&writer, buffer, capacity);
	put_head(&writer, id, OPCODE_QUERY, name, type);
	return writer.failed ? 0 : writer.size;
}

void dns_update_begin(
	struct dns_update *update, uint16_t id, const char *zone, void *buffer, size_t capacity)
{
	assert(capacity <= DNS_MESSAGE_MAX);
	*update = (struct dns_update){.needs = 0};
	cursor_writer_init(&update->out, buffer, capacity);
	put_head(&update->out, id, OPCODE_UPDATE, zone, DNS_TYPE_SOA);
}

static void put_record(struct dns_update *update, const char *name, enum dns_type type,
	enum dns_class class, uint32_t ttl_s, const void *data, size_t bytes)
{
	assert(bytes <= UINT16_MAX);
	put_name(&update->out, name);
	cursor_put_u16(&update->out, (uint16_t)type);
	cursor_put_u16(&update->out, (uint16_t) class);
	cursor_put_u32(&update->out, ttl_s);
	cursor_put_u16(&update->out, (uint16_t)bytes);
	cursor_put_bytes(&update->out, data, bytes);
}

void dns_need_no_records(struct dns_update *update, const char *name, enum dns_type type)
{
	assert(update->changes == 0);
	put_record(update, name, type, DNS_CLASS_NONE, 0, "", 0);
	update->needs++;
}

void dns_need_unused(struct dns_update *update, const char *name)
{
	dns_need_no_records(update, name, DNS_TYPE_ANY);
}

void dns_need_record(struct dns_update *update, const char *name, enum dns_type type,
	const void *data, size_t bytes)
{
	assert(update->changes == 0);
	put_record(update, name, type, DNS_CLASS_IN, 0, data, bytes);
	update->needs++;
}

void dns_add(struct dns_update *update, const char *name, enum dns_type type, uint32_t ttl_s,
	const void *data, size_t bytes)
{
	put_record(update, name, type, DNS_CLASS_IN, ttl_s, data, bytes);
	update->changes++;
}

void dns_remove_record(struct dns_update *update, const char *name, enum dns_type type,
	const struct dns_value *value)
{
	put_record(update, name, type, DNS_CLASS_NONE, 0, value->data, value->bytes);
	update->changes++;
}

void dns_remove(struct dns_update *update, const char *name, enum dns_type type)
{
	put_record(update, name, type, DNS_CLASS_ANY, 0, "", 0);
	update->changes++;
}

size_t dns_update_end(struct dns_update *update)
{
	if (update->out.failed || update->needs > UINT16_MAX || update->changes > UINT16_MAX)
		return 0;
	update->out.data[NEEDS_AT] = (uint8_t)(update->needs >> 8);
	update->out.data[NEEDS_AT + 1] = (uint8_t)update->needs;
	update->out.data[CHANGES_AT] = (uint8_t)(update->changes >> 8);
	update->out.data[CHANGES_AT + 1] = (uint8_t)update->changes;
	return update->out.size;
}

/* ---- answers */

/* Whatever is in it: only where it ends counts. */
static void skip_name(struct cursor_reader *reader)
{
	for (;;) {
		uint8_t length = cursor_u8(reader);
		if ((length & POINTER) == POINTER) {
			(void)cursor_u8(reader);
			return;
		}
		if (length > LABEL_MAX)
			reader->failed = true;
		if (length == 0 || reader->failed)
			return;
		(void)cursor_bytes(reader, length);
	}
}

static bool take_name(struct cursor_reader *reader, char ret_name[DHCP4_DOMAIN_BYTES])
{
	if (reader->failed || !dhcp4_domain_take(reader->data, reader->size, &reader->at, ret_name))
		reader->failed = true;
	return !reader->failed;
}

static uint64_t take_u48(struct cursor_reader *reader)
{
	uint64_t high = cursor_u16(reader);

	return high << 32 | cursor_u32(reader);
}

/* The reader stands behind the record's length. */
static void take_tsig(struct cursor_reader *reader, struct dns_tsig *tsig)
{
	struct cursor_reader other;

	if (!take_name(reader, tsig->algorithm))
		return;
	tsig->signed_s = take_u48(reader);
	tsig->fudge_s = cursor_u16(reader);
	tsig->mac_bytes = cursor_u16(reader);
	tsig->mac = cursor_bytes(reader, tsig->mac_bytes);
	tsig->original_id = cursor_u16(reader);
	tsig->error = cursor_u16(reader);
	tsig->other_bytes = cursor_u16(reader);
	tsig->other = cursor_bytes(reader, tsig->other_bytes);
	if (reader->failed || tsig->mac_bytes > DNS_MAC_MAX) {
		reader->failed = true;
		return;
	}
	cursor_reader_init(&other, tsig->other, tsig->other_bytes);
	if (tsig->other_bytes == SERVER_S_BYTES)
		tsig->server_s = take_u48(&other);
}

/* One record; only a signature is looked into, and nothing may follow it. */
static void take_record(struct cursor_reader *reader, struct dns_answer *answer)
{
	size_t start = reader->at, end;
	unsigned type, bytes;

	skip_name(reader);
	type = cursor_u16(reader);
	(void)cursor_u16(reader);
	(void)cursor_u32(reader);
	bytes = cursor_u16(reader);
	if (reader->failed || answer->has_tsig || bytes > cursor_left(reader)) {
		reader->failed = true;
		return;
	}
	end = reader->at + bytes;
	if (type == DNS_TYPE_TSIG) {
		struct cursor_reader owner = *reader;
		owner.at = start;
		answer->has_tsig = true;
		answer->tsig.at = start;
		if (!take_name(&owner, answer->tsig.key))
			reader->failed = true;
		else
			take_tsig(reader, &answer->tsig);
		reader->failed = reader->failed || reader->at != end;
	}
	reader->at = end;
}

static struct dns_section take_section(
	struct cursor_reader *reader, unsigned count, struct dns_answer *answer)
{
	struct dns_section section = {*reader, count};

	for (; count > 0 && !reader->failed; count--)
		take_record(reader, answer);
	return section;
}

bool dns_answer_parse(const uint8_t *data, size_t size, struct dns_answer *ret_answer)
{
	struct dns_answer answer = {.has_tsig = false};
	struct cursor_reader reader;
	unsigned flags, opcode, questions, counts[3];

	cursor_reader_init(&reader, data, size);
	answer.id = cursor_u16(&reader);
	flags = cursor_u16(&reader);
	opcode = flags >> 11 & 0xfu;
	answer.rcode = flags & 0xfu;
	answer.is_authoritative = (flags & FLAG_AUTHORITATIVE) != 0;
	questions = cursor_u16(&reader);
	for (int i = 0; i < 3; i++)
		counts[i] = cursor_u16(&reader);
	if ((flags & FLAG_ANSWER) == 0 || (opcode != OPCODE_QUERY && opcode != OPCODE_UPDATE))
		return false;
	for (; questions > 0 && !reader.failed; questions--) {
		skip_name(&reader);
		(void)cursor_u32(&reader);
	}
	answer.answers = take_section(&reader, counts[0], &answer);
	answer.authority = take_section(&reader, counts[1], &answer);
	(void)take_section(&reader, counts[2], &answer);
	if (reader.failed || cursor_left(&reader) > 0)
		return false;
	*ret_answer = answer;
	return true;
}

/* ---- records of an answer */

static bool is_label_byte(char c)
{
	return c > ' ' && c < 0x7f && c != '.';
}

/* The local part of a mail address is one label, which may have dots (RFC 1035 §8). */
static bool is_mailbox_byte(char c)
{
	return c != '\0';
}

static void take_name_of(
	struct cursor_reader *reader, bool (*is_allowed)(char c), char ret_name[DHCP4_DOMAIN_BYTES])
{
	size_t at = reader->at;

	skip_name(reader);
	if (reader->failed ||
		!dhcp4_domain_take_of(reader->data, reader->size, &at, is_allowed, ret_name))
		ret_name[0] = '\0';
	for (char *c = ret_name; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
}

/* The reader has the message up to the end of the record, and stands at the record's data. */
static void take_value(struct cursor_reader *reader, struct dns_record *record)
{
	record->target[0] = record->mailbox[0] = '\0';
	record->value.bytes = 0;
	if (record->type == DNS_TYPE_SOA) {
		take_name_of(reader, is_label_byte, record->target);
		take_name_of(reader, is_mailbox_byte, record->mailbox);
	} else if (record->type == DNS_TYPE_CNAME || record->type == DNS_TYPE_PTR) {
		take_name_of(reader, is_label_byte, record->target);
		if (record->target[0] != '\0')
			record->value = dns_value_of_name(record->target);
	} else if (cursor_left(reader) <= DNS_VALUE_MAX) {
		record->value.bytes = cursor_left(reader);
		cursor_copy(reader, record->value.data, record->value.bytes);
	}
}

bool dns_section_next(
	struct dns_section *section, enum dns_type type, struct dns_record *ret_record)
{
	struct cursor_reader *reader = &section->reader;

	while (section->count > 0) {
		struct cursor_reader owner = *reader, value;
		section->count--;
		skip_name(reader);
		bool is_match = cursor_u16(reader) == type;
		(void)cursor_u16(reader);
		uint32_t ttl_s = cursor_u32(reader);
		size_t bytes = cursor_u16(reader);
		value = *reader;
		(void)cursor_bytes(reader, bytes);
		assert(!reader->failed); /* dns_answer_parse() has checked the lengths */
		if (!is_match)
			continue;
		value.size = reader->at;
		ret_record->type = type;
		ret_record->ttl_s = ttl_s;
		take_name_of(&owner, is_label_byte, ret_record->owner);
		take_value(&value, ret_record);
		return true;
	}
	return false;
}

/* ---- Names of machines and domains */

/* Who has one of these is trusted by other machines. */
static const char *const services[] = {"localhost", "wpad", "isatap"};

bool dns_label_is_below(const char *name, const char *domain)
{
	const size_t bytes = strlen(name), domain_bytes = strlen(domain);

	return bytes > domain_bytes + 1 && name[bytes - domain_bytes - 1] == '.' &&
	       strcmp(name + bytes - domain_bytes, domain) == 0;
}

void dns_label(const char *text, bool joins, char ret_label[DNS_LABEL_MAX + 1])
{
	size_t bytes = joins ? strlen(text) : strcspn(text, "."), used = 0;

	for (size_t i = 0; i < bytes && used < DNS_LABEL_MAX; i++) {
		unsigned char c = (unsigned char)text[i];
		if (isalnum(c) && c < 0x80)
			ret_label[used++] = (char)tolower(c);
		else if (used > 0 && (c == '-' || ret_label[used - 1] != '-'))
			ret_label[used++] = '-';
	}
	while (used > 0 && ret_label[used - 1] == '-')
		used--;
	ret_label[used] = '\0';
	for (size_t i = 0; i < ARRAY_COUNT(services); i++)
		if (strcmp(ret_label, services[i]) == 0)
			ret_label[0] = '\0';
}

bool dns_label_domain(const char *stored, char ret_domain[DHCP4_DOMAIN_BYTES])
{
	size_t used = 0;

	for (; *stored != '\0' && used + 1 < DHCP4_DOMAIN_BYTES; stored++)
		if (*stored != '.' || (used > 0 && ret_domain[used - 1] != '.'))
			ret_domain[used++] = (char)tolower((unsigned char)*stored);
	if (used > 0 && ret_domain[used - 1] == '.')
		used--;
	ret_domain[used] = '\0';
	return dhcp4_domain_is_valid(ret_domain);
}
