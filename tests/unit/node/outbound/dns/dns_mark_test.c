/* Marks stay in users' zones, so their bytes must never change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/outbound/dns/dns_records.h"

static const uint8_t cluster_id[16] = "cluster number 1";

static bool is_ours(struct dns_mark mark)
{
	struct dns_mark name_mark = dns_mark_of_name(cluster_id, "n1.lab.example");
	struct dns_value dhcid = {.bytes = DNS_MARK_BYTES};

	memcpy(dhcid.data, mark.data, DNS_MARK_BYTES);
	return dns_mark_is_ours(&name_mark, &dhcid);
}

/* The digests are from Python's hashlib. */
static void both_forms_have_fixed_bytes(void **state)
{
	static const uint8_t expected[] = {0, 1, 1, 0xef, 0x70, 0x0c, 0x31, 0xdb, 0x4e, 0x8f, 0x60,
		0x50, 0x93, 0xfd, 0x00, 0x3a, 0x40, 0xb6, 0xc0, 0x8f, 0x92, 0x56, 0x4b, 0x64, 0x7c,
		0x35, 0x3c, 0x08, 0x12, 0x58, 0x3f, 0xa9, 0xe9, 0x90, 0x73};
	static const uint8_t tag[] = {0x47, 0xb7, 0x74, 0xc9};
	struct dns_mark name_mark = dns_mark_of_name(cluster_id, "N1.lab.example");
	struct dns_mark mark =
		dns_mark_of_record(&name_mark, &(struct dns_value){4, {10, 0, 0, 1}});
	(void)state;

	assert_memory_equal(name_mark.data, expected, DNS_MARK_BYTES);
	assert_memory_equal(mark.data + DNS_MARK_BYTES - sizeof tag, tag, sizeof tag);
	assert_true(is_ours(name_mark) && is_ours(mark));
}

static void marks_tell_clusters_and_names_apart(void **state)
{
	(void)state;
	assert_false(
		is_ours(dns_mark_of_name((const uint8_t *)"cluster number 2", "n1.lab.example")));
	assert_false(is_ours(dns_mark_of_name(cluster_id, "n2.lab.example")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_forms_have_fixed_bytes),
		cmocka_unit_test(marks_tell_clusters_and_names_apart),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
