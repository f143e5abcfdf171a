/* node/outbound/dns/dns_tsig.h: messages to and from a name server, signed with a key that both know (RFC
 * 8945). Pure: time is an argument.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_TSIG_H
#define NODE_OUTBOUND_DNS_DNS_TSIG_H

#include "proto/wire/service/dns.h"

#define DNS_SECRET_MAX 128
#define DNS_TSIG_BYTES 640 /* that a signature adds, at most */
#define DNS_FUDGE_S    300
#define DNS_ALGORITHMS "hmac-sha256, hmac-sha512, hmac-sha384, hmac-sha224 or hmac-sha1"

struct dns_key {
	char name[DHCP4_DOMAIN_BYTES]; /* as the server's configuration has it */
	char algorithm[16];            /* "hmac-sha256" */
	uint8_t secret[DNS_SECRET_MAX];
	size_t secret_bytes;
};

/* What an answer's signature covers, too. */
struct dns_signature {
	uint8_t mac[DNS_MAC_MAX];
	size_t bytes;
};

bool dns_tsig_knows(const char *algorithm);
/* Sign the message of `size` bytes, in place. Its new size; 0: no room, or an unknown algorithm. */
size_t dns_tsig_sign(const struct dns_key *key, uint64_t now_s, uint8_t *data, size_t size,
	size_t capacity, struct dns_signature *ret_signature);

/* Is the answer from who knows the key, to this request? DNS_NOERROR, or why it cannot be believed:
 * DNS_BADKEY, DNS_BADSIG, DNS_BADTIME. What the server says so is told by it unsigned (RFC 8945
 * §5.3.2), and given back as well. */
enum dns_rcode dns_tsig_check(const struct dns_key *key, uint64_t now_s, const uint8_t *data,
	size_t size, const struct dns_answer *answer, const struct dns_signature *request);

#endif
