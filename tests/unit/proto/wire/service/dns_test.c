/* Changes of zones as they are sent, and answers that are read; malformed ones are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "proto/wire/service/dns.h"

static void a_change_is_written_as_rfc_2136_has_it(void **state)
{
	static const uint8_t expected[] = {0x12, 0x34, 0x28, 0, 0, 1, 0, 1, 0, 2, 0, 0,
		/* zone x, SOA, IN */
		1, 'x', 0, 0, 6, 0, 1,
		/* nobody has a.x: ANY, NONE */
		1, 'a', 1, 'x', 0, 0, 255, 0, 254, 0, 0, 0, 0, 0, 0,
		/* a.x 60 A 10.0.0.1 */
		1, 'a', 1, 'x', 0, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 10, 0, 0, 1,
		/* no PTR of b.x */
		1, 'b', 1, 'x', 0, 0, 12, 0, 255, 0, 0, 0, 0, 0, 0};
	static const uint8_t ip[] = {10, 0, 0, 1};
	uint8_t data[512];
	struct dns_update update;
	(void)state;

	dns_update_begin(&update, 0x1234, "x", data, sizeof data);
	dns_need_unused(&update, "a.x");
	dns_add(&update, "a.x", DNS_TYPE_A, 60, ip, sizeof ip);
	dns_remove(&update, "b.x", DNS_TYPE_PTR);
	assert_int_equal(dns_update_end(&update), sizeof expected);
	assert_memory_equal(data, expected, sizeof expected);
}

static void a_change_without_room_is_told(void **state)
{
	uint8_t data[30];
	struct dns_update update;
	(void)state;

	dns_update_begin(&update, 1, "x", data, sizeof data);
	dns_remove(&update, "b.x", DNS_TYPE_PTR);
	assert_int_equal(dns_update_end(&update), 0);
}

/* NOTAUTH, its zone, and a signature that says BADTIME and the server's clock. */
static const uint8_t signed_answer[] = {0x12, 0x34, 0xa8, 9, 0, 1, 0, 0, 0, 0, 0, 1, 1, 'x', 0, 0,
	6, 0, 1, 1, 'k', 0, 0, 250, 0, 255, 0, 0, 0, 0, 0, 29, 1, 'h', 0, 0, 0, 0, 0, 1, 2, 1, 44,
	0, 4, 1, 2, 3, 4, 0x12, 0x34, 0, 18, 0, 6, 0, 0, 0, 0, 7, 8};

static void an_answer_and_its_signature_are_read(void **state)
{
	struct dns_answer answer;
	(void)state;

	assert_true(dns_answer_parse(signed_answer, sizeof signed_answer, &answer));
	assert_int_equal(answer.id, 0x1234);
	assert_int_equal(answer.rcode, DNS_NOTAUTH);
	assert_true(answer.has_tsig);
	assert_int_equal(answer.tsig.at, 19);
	assert_string_equal(answer.tsig.key, "k");
	assert_string_equal(answer.tsig.algorithm, "h");
	assert_int_equal(answer.tsig.signed_s, 0x102);
	assert_int_equal(answer.tsig.fudge_s, 300);
	assert_int_equal(answer.tsig.mac_bytes, 4);
	assert_int_equal(answer.tsig.error, DNS_BADTIME);
	assert_int_equal(answer.tsig.server_s, 0x708);
}

static void what_is_cut_or_is_no_answer_is_refused(void **state)
{
	uint8_t data[sizeof signed_answer + 1] = {0};
	struct dns_answer answer;
	(void)state;

	memcpy(data, signed_answer, sizeof signed_answer);
	for (size_t size = 0; size < sizeof signed_answer; size++)
		assert_false(dns_answer_parse(data, size, &answer));
	assert_false(dns_answer_parse(data, sizeof data, &answer)); /* a byte too many */
	data[2] &= 0x7f;                                            /* a request */
	assert_false(dns_answer_parse(data, sizeof signed_answer, &answer));
}

static void no_bytes_break_the_reader(void **state)
{
	uint8_t data[sizeof signed_answer];
	struct dns_answer answer;
	unsigned read = 0;
	(void)state;

	srand(7);
	for (int i = 0; i < 200000; i++) {
		memcpy(data, signed_answer, sizeof data);
		for (int j = rand() % 4; j >= 0; j--)
			data[(size_t)rand() % sizeof data] = (uint8_t)rand();
		if (dns_answer_parse(data, sizeof data, &answer)) {
			read++;
			assert_true(!answer.has_tsig ||
				    answer.tsig.mac + answer.tsig.mac_bytes <= data + sizeof data);
		}
	}
	assert_true(read > 1000);
}

/* "5.X CNAME 5.0/25.X", compressed; the data of the SOA record is cut short. */
static void records_of_a_query_are_read(void **state)
{
	static const uint8_t data[] = {0, 1, 0x84, 3, 0, 1, 0, 1, 0, 1, 0, 0, 1, '5', 1, 'X', 0, 0,
		6, 0, 1, 0xc0, 12, 0, 5, 0, 1, 0, 0, 0, 60, 0, 9, 1, '5', 4, '0', '/', '2', '5',
		0xc0, 14, 0xc0, 14, 0, 6, 0, 1, 0, 0, 0, 60, 0, 4, 0xc0, 14, 9, 'h'};
	struct dns_answer answer;
	struct dns_record record;
	(void)state;

	assert_true(dns_answer_parse(data, sizeof data, &answer) && answer.is_authoritative);
	assert_true(dns_section_next(&answer.answers, DNS_TYPE_CNAME, &record));
	assert_string_equal(record.owner, "5.x");
	assert_string_equal(record.target, "5.0/25.x");
	assert_false(dns_section_next(&answer.answers, DNS_TYPE_SOA, &record));
	assert_true(dns_section_next(&answer.authority, DNS_TYPE_SOA, &record));
	assert_string_equal(record.target, "x");
	assert_string_equal(record.mailbox, "");
}

static void errors_have_the_names_that_servers_log(void **state)
{
	char text[16];
	(void)state;

	assert_string_equal(dns_rcode_name(DNS_REFUSED, text), "REFUSED");
	assert_string_equal(dns_rcode_name(DNS_BADKEY, text), "BADKEY");
	assert_string_equal(dns_rcode_name(14, text), "error 14");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_change_is_written_as_rfc_2136_has_it),
		cmocka_unit_test(a_change_without_room_is_told),
		cmocka_unit_test(an_answer_and_its_signature_are_read),
		cmocka_unit_test(what_is_cut_or_is_no_answer_is_refused),
		cmocka_unit_test(no_bytes_break_the_reader),
		cmocka_unit_test(records_of_a_query_are_read),
		cmocka_unit_test(errors_have_the_names_that_servers_log),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
