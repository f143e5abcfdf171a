/* Answers of name servers: whatever comes, what is read of them lies within their bytes, and none is
 * believed without the key. */
#include "node/outbound/dns/dns_tsig.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_records(const struct dns_section *from)
{
	static const enum dns_type types[] = {DNS_TYPE_A, DNS_TYPE_NS, DNS_TYPE_CNAME, DNS_TYPE_SOA,
		DNS_TYPE_PTR, DNS_TYPE_DHCID};
	struct dns_record record;

	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
		for (struct dns_section section = *from;
			dns_section_next(&section, types[i], &record);)
			if (record.value.bytes > DNS_VALUE_MAX)
				abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct dns_key key = {"k", "hmac-sha256", "0123456789abcdef", 16};
	static const struct dns_signature request = {.bytes = 32};
	struct dns_answer answer;

	if (!dns_answer_parse(data, size, &answer))
		return 0;
	read_records(&answer.answers);
	read_records(&answer.authority);
	if (answer.has_tsig && (answer.tsig.at >= size || answer.tsig.mac < data ||
				       answer.tsig.mac + answer.tsig.mac_bytes > data + size))
		abort();
	if (dns_tsig_check(&key, 1, data, size, &answer, &request) == DNS_NOERROR)
		abort();
	return 0;
}
