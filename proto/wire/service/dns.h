/* proto/wire/service/dns.h: queries, messages that change a zone (RFC 2136), and the answers to both.
 *
 * Pure. A change is written in its order: what must be so (`dns_need_`), then what is to be done;
 * the server does all of it, or nothing. Names are text without a final dot, in labels of 1 to 63
 * printable characters (asserted): RFC 2317 uses '/'. They are written without compression.
 * Answers come from outside: each malformed one is refused.
 */
#ifndef PROTO_WIRE_DNS_H
#define PROTO_WIRE_DNS_H

#include "proto/wire/cursor.h"
#include "proto/wire/dhcp/dhcp4_domain.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DNS_HEADER_BYTES 12
#define DNS_MESSAGE_MAX  65535 /* by TCP */
#define DNS_MAC_MAX      64
#define DNS_VALUE_MAX    255

enum dns_type {
	DNS_TYPE_A = 1,
	DNS_TYPE_NS = 2,
	DNS_TYPE_CNAME = 5,
	DNS_TYPE_SOA = 6,
	DNS_TYPE_PTR = 12,
	DNS_TYPE_AAAA = 28,
	DNS_TYPE_DNAME = 39,
	DNS_TYPE_DHCID = 49,
	DNS_TYPE_TSIG = 250,
	DNS_TYPE_ANY = 255,
};

enum dns_class { DNS_CLASS_IN = 1, DNS_CLASS_NONE = 254, DNS_CLASS_ANY = 255 };

/* Of a message, and from 16 on of a TSIG record. */
enum dns_rcode {
	DNS_NOERROR = 0,
	DNS_FORMERR = 1,
	DNS_SERVFAIL = 2,
	DNS_NXDOMAIN = 3,
	DNS_NOTIMP = 4,
	DNS_REFUSED = 5,
	DNS_YXDOMAIN = 6,
	DNS_YXRRSET = 7,
	DNS_NXRRSET = 8,
	DNS_NOTAUTH = 9,
	DNS_NOTZONE = 10,
	DNS_BADSIG = 16,
	DNS_BADKEY = 17,
	DNS_BADTIME = 18,
	DNS_BADTRUNC = 22,
};

/* "REFUSED"; "error 77" for one without a name, in ret_text. */
const char *dns_rcode_name(unsigned rcode, char ret_text[16]);

/* The data of a record, without compression. */
struct dns_value {
	size_t bytes;
	uint8_t data[DNS_VALUE_MAX];
};

struct dns_value dns_value_of_name(const char *name);
/* Is the name the zone, or below it? Both are in lower case. false for the zone "". */
bool dns_name_is_within(const char *name, const char *zone);

/* A query that asks for no recursion. Returns its size; 0: there was no room. */
size_t dns_query_build(
	uint16_t id, const char *name, enum dns_type type, void *buffer, size_t capacity);

struct dns_update {
	struct cursor_writer out;
	unsigned needs, changes;
};

/* Into `buffer` of DNS_MESSAGE_MAX bytes at most; no room is told by dns_update_end(). */
void dns_update_begin(
	struct dns_update *update, uint16_t id, const char *zone, void *buffer, size_t capacity);
/* Nobody has records of this name. */
void dns_need_unused(struct dns_update *update, const char *name);
/* The name has no records of this type. */
void dns_need_no_records(struct dns_update *update, const char *name, enum dns_type type);
/* The name's records of this type are this one. */
void dns_need_record(struct dns_update *update, const char *name, enum dns_type type,
	const void *data, size_t bytes);
void dns_add(struct dns_update *update, const char *name, enum dns_type type, uint32_t ttl_s,
	const void *data, size_t bytes);
void dns_remove_record(struct dns_update *update, const char *name, enum dns_type type,
	const struct dns_value *value);
/* All of the name's records of this type. */
void dns_remove(struct dns_update *update, const char *name, enum dns_type type);
/* Bytes of the message; 0: there was no room. */
size_t dns_update_end(struct dns_update *update);

/* The signature at the end of a message (RFC 8945 §4.2); bytes are borrowed from the message. */
struct dns_tsig {
	size_t at; /* where its record begins */
	char key[DHCP4_DOMAIN_BYTES], algorithm[DHCP4_DOMAIN_BYTES];
	uint64_t signed_s;
	uint16_t fudge_s, original_id, error;
	const uint8_t *mac;
	size_t mac_bytes;
	uint64_t server_s; /* with DNS_BADTIME: the server's clock; 0: not told */
	const uint8_t *other;
	size_t other_bytes;
};

/* The records of a section that are still to be read; borrows the message. */
struct dns_section {
	struct cursor_reader reader;
	unsigned count;
};

/* Names are in lower case; "" is the root, or a name that is not printable. */
struct dns_record {
	char owner[DHCP4_DOMAIN_BYTES];
	enum dns_type type;
	uint32_t ttl_s;
	struct dns_value value;           /* empty if it is too long, or a PTR without a target */
	char target[DHCP4_DOMAIN_BYTES];  /* of a CNAME or PTR; the primary server of an SOA */
	char mailbox[DHCP4_DOMAIN_BYTES]; /* of an SOA */
};

/* The next record of this type; false: there is none. */
bool dns_section_next(
	struct dns_section *section, enum dns_type type, struct dns_record *ret_record);

struct dns_answer {
	uint16_t id;
	unsigned rcode;
	bool is_authoritative;
	struct dns_section answers, authority;
	bool has_tsig;
	struct dns_tsig tsig;
};

/* false: it is no answer to a query or an update, or malformed. */
bool dns_answer_parse(const uint8_t *data, size_t size, struct dns_answer *ret_answer);

/* ---- Names of machines and domains, as DNS can have them. */

#define DNS_LABEL_MAX 63

/* One label of what a machine or a host is called: "Ann's PC" is "ann-s-pc". "r2.n7" is "r2", or "r2-n7" if it
 * `joins` the labels. "": nothing is left, or it is a name by which other machines look for services. */
void dns_label(const char *text, bool joins, char ret_label[DNS_LABEL_MAX + 1]);

/* Does the name consist of one or more labels and the domain? Both are in lower case. */
bool dns_label_is_below(const char *name, const char *domain);

/* A stored domain in lower case and without empty labels, which earlier releases accepted:
 * ".Lab.example." is "lab.example". false: the result is not a domain name. */
bool dns_label_domain(const char *stored, char ret_domain[DHCP4_DOMAIN_BYTES]);

#endif
