#include "node/outbound/dns/dns_tsig.h"

#include "proto/base/array.h"

#include <assert.h>
#include <ctype.h>
#include <gnutls/crypto.h>
#include <string.h>

#define COUNT_AT 10 /* of additional records, in the header */

static const struct {
	const char *name;
	gnutls_mac_algorithm_t mac;
} algorithms[] = {{"hmac-sha256", GNUTLS_MAC_SHA256}, {"hmac-sha512", GNUTLS_MAC_SHA512},
	{"hmac-sha384", GNUTLS_MAC_SHA384}, {"hmac-sha224", GNUTLS_MAC_SHA224},
	{"hmac-sha1", GNUTLS_MAC_SHA1}};

static gnutls_mac_algorithm_t find_mac(const char *algorithm)
{
	for (size_t i = 0; i < ARRAY_COUNT(algorithms); i++)
		if (strcasecmp(algorithms[i].name, algorithm) == 0)
			return algorithms[i].mac;
	return GNUTLS_MAC_UNKNOWN;
}

bool dns_tsig_knows(const char *algorithm)
{
	return find_mac(algorithm) != GNUTLS_MAC_UNKNOWN;
}

/* Names are signed in lower case. */
static void put_lower(struct cursor_writer *writer, const char *name)
{
	char lower[DHCP4_DOMAIN_BYTES];
	size_t i = 0;

	for (; name[i] != '\0' && i + 1 < sizeof lower; i++)
		lower[i] = (char)tolower((unsigned char)name[i]);
	lower[i] = '\0';
	dhcp4_domain_put(writer, lower);
}

static void put_u48(struct cursor_writer *writer, uint64_t value)
{
	cursor_put_u16(writer, (uint16_t)(value >> 32));
	cursor_put_u32(writer, (uint32_t)value);
}

struct variables {
	uint64_t signed_s;
	uint16_t fudge_s, error;
	const uint8_t *other;
	size_t other_bytes;
};

/* RFC 8945 §4.3.3 */
static void put_variables(
	struct cursor_writer *writer, const struct dns_key *key, const struct variables *is)
{
	put_lower(writer, key->name);
	cursor_put_u16(writer, DNS_CLASS_ANY);
	cursor_put_u32(writer, 0);
	put_lower(writer, key->algorithm);
	put_u48(writer, is->signed_s);
	cursor_put_u16(writer, is->fudge_s);
	cursor_put_u16(writer, is->error);
	cursor_put_u16(writer, (uint16_t)is->other_bytes);
	cursor_put_bytes(writer, is->other, is->other_bytes);
}

/* The MAC over a request's (NULL: it is one itself), the message without its signature, and the
 * variables. Its length; 0: it cannot be made. */
static size_t make_mac(const struct dns_key *key, const struct dns_signature *request,
	const uint8_t header[DNS_HEADER_BYTES], const uint8_t *body, size_t body_bytes,
	const struct variables *is, uint8_t ret_mac[DNS_MAC_MAX])
{
	gnutls_mac_algorithm_t algorithm = find_mac(key->algorithm);
	uint8_t tail[2 * DHCP4_DOMAIN_BYTES + 64 + UINT8_MAX], length[2];
	struct cursor_writer writer;
	gnutls_hmac_hd_t hmac;
	size_t bytes = 0;

	cursor_writer_init(&writer, tail, sizeof tail);
	put_variables(&writer, key, is);
	if (writer.failed || algorithm == GNUTLS_MAC_UNKNOWN ||
		gnutls_hmac_init(&hmac, algorithm, key->secret, key->secret_bytes) != 0)
		return 0;
	if (request != NULL) {
		length[0] = 0;
		length[1] = (uint8_t)request->bytes;
		(void)gnutls_hmac(hmac, length, sizeof length);
		(void)gnutls_hmac(hmac, request->mac, request->bytes);
	}
	(void)gnutls_hmac(hmac, header, DNS_HEADER_BYTES);
	(void)gnutls_hmac(hmac, body, body_bytes);
	if (gnutls_hmac(hmac, tail, writer.size) == 0)
		bytes = gnutls_hmac_get_len(algorithm);
	assert(bytes <= DNS_MAC_MAX);
	gnutls_hmac_deinit(hmac, ret_mac);
	return bytes;
}

size_t dns_tsig_sign(const struct dns_key *key, uint64_t now_s, uint8_t *data, size_t size,
	size_t capacity, struct dns_signature *ret_signature)
{
	struct variables is = {.signed_s = now_s, .fudge_s = DNS_FUDGE_S};
	struct cursor_writer writer;
	size_t algorithm_bytes = strlen(key->algorithm) + 2;

	assert(size >= DNS_HEADER_BYTES && size <= capacity);
	ret_signature->bytes = make_mac(key, NULL, data, data + DNS_HEADER_BYTES,
		size - DNS_HEADER_BYTES, &is, ret_signature->mac);
	if (ret_signature->bytes == 0)
		return 0;
	cursor_writer_init(&writer, data + size, capacity - size);
	dhcp4_domain_put(&writer, key->name);
	cursor_put_u16(&writer, DNS_TYPE_TSIG);
	cursor_put_u16(&writer, DNS_CLASS_ANY);
	cursor_put_u32(&writer, 0);
	cursor_put_u16(&writer, (uint16_t)(algorithm_bytes + 16 + ret_signature->bytes));
	put_lower(&writer, key->algorithm);
	put_u48(&writer, now_s);
	cursor_put_u16(&writer, DNS_FUDGE_S);
	cursor_put_u16(&writer, (uint16_t)ret_signature->bytes);
	cursor_put_bytes(&writer, ret_signature->mac, ret_signature->bytes);
	cursor_put_bytes(&writer, data, 2);
	cursor_put_u32(&writer, 0); /* no error, nothing else */
	if (writer.failed)
		return 0;
	data[COUNT_AT + 1]++;
	return size + writer.size;
}

enum dns_rcode dns_tsig_check(const struct dns_key *key, uint64_t now_s, const uint8_t *data,
	size_t size, const struct dns_answer *answer, const struct dns_signature *request)
{
	const struct dns_tsig *tsig = &answer->tsig;
	struct variables is = {
		tsig->signed_s, tsig->fudge_s, tsig->error, tsig->other, tsig->other_bytes};
	uint8_t header[DNS_HEADER_BYTES], mac[DNS_MAC_MAX];
	uint64_t apart;

	if (!answer->has_tsig)
		return DNS_BADSIG;
	if (tsig->mac_bytes == 0)
		return tsig->error == DNS_BADKEY ? DNS_BADKEY : DNS_BADSIG;
	if (strcasecmp(tsig->key, key->name) != 0 ||
		strcasecmp(tsig->algorithm, key->algorithm) != 0 || tsig->other_bytes > UINT8_MAX)
		return DNS_BADKEY;
	assert(size > tsig->at && tsig->at >= DNS_HEADER_BYTES);
	memcpy(header, data, sizeof header);
	header[0] = (uint8_t)(tsig->original_id >> 8);
	header[1] = (uint8_t)tsig->original_id;
	header[COUNT_AT] = (uint8_t)(header[COUNT_AT] - (header[COUNT_AT + 1] == 0));
	header[COUNT_AT + 1]--;
	if (make_mac(key, request, header, data + DNS_HEADER_BYTES, tsig->at - DNS_HEADER_BYTES,
		    &is, mac) != tsig->mac_bytes ||
		gnutls_memcmp(mac, tsig->mac, tsig->mac_bytes) != 0)
		return DNS_BADSIG;
	if (tsig->error == DNS_BADTIME)
		return DNS_BADTIME;
	apart = tsig->signed_s > now_s ? tsig->signed_s - now_s : now_s - tsig->signed_s;
	return apart > tsig->fudge_s ? DNS_BADTIME : DNS_NOERROR;
}
