/* Signatures of RFC 8945: what we sign is as others make it; of answers only those are believed that
 * follow from our request. The bytes were made by Python's hmac, as RFC 8945 §4.3 has them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/outbound/dns/dns_tsig.h"

#define NOW_S 1700000000

static const struct dns_key key = {"Key.Example", "hmac-sha256", "0123456789abcdef", 16};
static const uint8_t request_mac[] = {64, 100, 130, 81, 138, 137, 182, 143, 155, 100, 113, 198, 16,
	181, 69, 228, 190, 11, 107, 177, 59, 124, 224, 92, 127, 246, 176, 233, 22, 9, 72, 176};
static const uint8_t done[] = {0, 7, 168, 0, 0, 0, 0, 0, 0, 0, 0, 1, 3, 75, 101, 121, 7, 69, 120,
	97, 109, 112, 108, 101, 0, 0, 250, 0, 255, 0, 0, 0, 0, 0, 61, 11, 104, 109, 97, 99, 45, 115,
	104, 97, 50, 53, 54, 0, 0, 0, 101, 83, 241, 0, 1, 44, 0, 32, 137, 13, 229, 216, 206, 145,
	222, 184, 199, 4, 67, 215, 130, 75, 37, 46, 103, 242, 241, 36, 235, 10, 134, 183, 145, 208,
	119, 186, 66, 49, 241, 104, 0, 7, 0, 0, 0, 0};
/* NOTAUTH, BADTIME, and a clock that is 1000 s ahead. */
static const uint8_t late[] = {0, 7, 168, 9, 0, 0, 0, 0, 0, 0, 0, 1, 3, 75, 101, 121, 7, 69, 120,
	97, 109, 112, 108, 101, 0, 0, 250, 0, 255, 0, 0, 0, 0, 0, 67, 11, 104, 109, 97, 99, 45, 115,
	104, 97, 50, 53, 54, 0, 0, 0, 101, 83, 241, 0, 1, 44, 0, 32, 235, 98, 3, 0, 88, 101, 143,
	28, 158, 249, 94, 135, 110, 154, 111, 30, 192, 166, 155, 35, 169, 74, 34, 131, 140, 238, 28,
	247, 94, 188, 77, 55, 0, 7, 0, 18, 0, 6, 0, 0, 101, 83, 244, 232};

static size_t make_request(uint8_t data[1024], struct dns_signature *signature)
{
	struct dns_update update;

	dns_update_begin(&update, 7, "lab.example", data, 512);
	dns_remove(&update, "n1.lab.example", DNS_TYPE_A);
	return dns_tsig_sign(&key, NOW_S, data, dns_update_end(&update), 1024, signature);
}

static void a_request_has_the_mac_that_others_compute(void **state)
{
	struct dns_signature signature;
	uint8_t data[1024];
	(void)state;

	assert_true(make_request(data, &signature) > 0);
	assert_int_equal(signature.bytes, sizeof request_mac);
	assert_memory_equal(signature.mac, request_mac, sizeof request_mac);
	assert_int_equal(data[11], 1); /* one more record */
}

static enum dns_rcode check(const uint8_t *data, size_t size, uint64_t now_s)
{
	struct dns_signature signature;
	struct dns_answer answer;
	uint8_t request[1024];

	assert_true(make_request(request, &signature) > 0);
	assert_true(dns_answer_parse(data, size, &answer));
	return dns_tsig_check(&key, now_s, data, size, &answer, &signature);
}

static void the_answer_of_who_knows_the_key_is_believed(void **state)
{
	(void)state;
	assert_int_equal(check(done, sizeof done, NOW_S), DNS_NOERROR);
	assert_int_equal(check(done, sizeof done, NOW_S + DNS_FUDGE_S + 1), DNS_BADTIME);
}

static void any_other_answer_is_not(void **state)
{
	uint8_t data[sizeof done];
	struct dns_signature signature;
	struct dns_answer answer;
	(void)state;

	/* A changed rcode, and each changed byte of the MAC. */
	memcpy(data, done, sizeof data);
	data[3] ^= 5;
	assert_int_equal(check(data, sizeof data, NOW_S), DNS_BADSIG);
	assert_true(dns_answer_parse(done, sizeof done, &answer));
	for (size_t i = 0; i < answer.tsig.mac_bytes; i++) {
		memcpy(data, done, sizeof data);
		data[(size_t)(answer.tsig.mac - done) + i] ^= 1;
		assert_int_equal(check(data, sizeof data, NOW_S), DNS_BADSIG);
	}
	/* Right, but to another request; and one without a signature. */
	memset(&signature, 1, sizeof signature);
	signature.bytes = 32;
	assert_int_equal(
		dns_tsig_check(&key, NOW_S, done, sizeof done, &answer, &signature), DNS_BADSIG);
	memcpy(data, done, DNS_HEADER_BYTES);
	data[11] = 0;
	assert_int_equal(check(data, DNS_HEADER_BYTES, NOW_S), DNS_BADSIG);
}

static void a_clock_that_is_off_is_told(void **state)
{
	struct dns_answer answer;
	(void)state;

	assert_int_equal(check(late, sizeof late, NOW_S), DNS_BADTIME);
	assert_true(dns_answer_parse(late, sizeof late, &answer));
	assert_int_equal(answer.tsig.server_s, NOW_S + 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_has_the_mac_that_others_compute),
		cmocka_unit_test(the_answer_of_who_knows_the_key_is_believed),
		cmocka_unit_test(any_other_answer_is_not),
		cmocka_unit_test(a_clock_that_is_off_is_told),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
