#include "node/outbound/dns/dns_mark.h"

#include "proto/base/sha256.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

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
