/* Leases in the files of other servers: as their servers write them, and as people leave them. */
#include "ctl/lease/lease_import.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/unit/beside.h"

/* A file of this folder; it goes with `im`. */
static const char *leases_of(struct import *im, const char *server)
{
	char *path = beside(import_text(im, "unit/ctl/lease/leases.%s", server));
	size_t size;
	const char *text = import_open(im, path, (struct import_at){0}, &size);

	assert_non_null(text);
	free(path);
	return text;
}

static void check_lease(const struct lease_entry *entry, uint32_t ip, uint64_t expires_s,
	const char *hostname, size_t client_id_size)
{
	assert_int_equal(entry->ip, ip);
	assert_int_equal(entry->expires_s, expires_s);
	assert_string_equal(entry->hostname, hostname);
	assert_int_equal(entry->client_id_size, client_id_size);
	assert_int_equal(entry->mac_size, 6);
	assert_int_equal(entry->mac[0], 0xaa);
}

static void leases_of_dnsmasq_are_read(void **state)
{
	struct import *im = import_new();
	struct lease_list list;

	(void)state;
	lease_import_dnsmasq(im, "leases", leases_of(im, "dnsmasq"), &list);
	assert_int_equal(list.count, 3);
	check_lease(&list.entry[0], 0x0a000005, 9999999999, "host1", 7);
	check_lease(&list.entry[1], 0x0a000006, 5, "", 0);
	check_lease(&list.entry[2], 0x0a000007, LEASE_IMPORT_ENDLESS, "", 0);
	assert_int_equal(import_remark_count(im), 2);
	assert_int_equal(import_remark_at(im, 0)->at.line, 4);
	assert_int_equal(import_remark_at(im, 1)->at.line, 6); /* its DUID is malformed */
	free(list.entry);
	import_free(im);
}

/* Each file: a client whose IAID confirms the MAC address in its DUID, one whose IAID does not, and
 * a temporary address or a prefix. */
static void a_dhcpv6_lease_has_a_mac_address_only_if_that_is_certain(void **state)
{
#define LLT      "00:01:00:01:32:c3:56:80:52:54:00:aa:00:02"
#define LLT_TEXT "\\000\\001\\000\\0012\\303V\\200RT\\000\\252\\000\\002"
#define ACTIVE   " { binding state active; max-life 7200; ends 1 2026/12/28 08:41:06; } }\n"
	static const struct {
		void (*read)(struct import *, const char *, const char *, struct lease_list *);
		const char *text;
	} files[] = {{lease_import_dnsmasq, "duid 00:01:00:01\n"
					    "1798447266 11141122 2001:db8::1 * " LLT "\n"
					    "1798447266 T11141122 2001:db8::9 * " LLT "\n"
					    "1798447266 7 2001:db8::2 * " LLT "\n"},
		{lease_import_dhcpd,
			"authoring-byte-order little-endian;\n"
			"ia-na \"\\002\\000\\252\\000" LLT_TEXT "\" { iaaddr 2001:db8::1" ACTIVE
			"ia-pd \"\\002\\000\\252\\000" LLT_TEXT
			"\" { iaprefix 2001:db8:f00::/56" ACTIVE "ia-na 07:00:00:00:" LLT
			" { iaaddr 2001:db8::2" ACTIVE},
		{lease_import_kea,
			"address,duid,valid_lifetime,expire,lease_type,iaid,hostname,hwaddr,state,hwaddr_source\n"
			"2001:db8::1," LLT ",7200,1798447266,0,11141122,,52:54:00:aa:00:02,0,2\n"
			"2001:db8:100::," LLT ",7200,1798447266,2,11141122,,52:54:00:aa:00:02,0,2\n"
			"2001:db8::2," LLT ",7200,1798447266,0,7,,52:54:00:aa:00:02,0,2\n"}};

	(void)state;
	for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
		struct import *im = import_new();
		struct lease_list list;

		files[i].read(im, "leases", files[i].text, &list);
		assert_int_equal(import_remark_count(im), 0);
		assert_int_equal(list.count, 2);
		assert_int_equal(list.unsupported, 1);
		for (unsigned n = 0; n < 2; n++) {
			assert_true(list.entry[n].ip == IP6(0x20010db800000000, n + 1));
			assert_true(list.entry[n].active && list.entry[n].expires_s == 1798447266);
			assert_int_equal(list.entry[n].client_id_size, 19);
		}
		assert_int_equal(list.entry[0].mac_size, 6);
		assert_memory_equal(list.entry[0].mac, "\x52\x54\0\xaa\0\2", 6);
		assert_int_equal(list.entry[1].mac_size, 0);
		assert_memory_equal(list.entry[1].client_id, "\xff\0\0\0\7\0\1\0\1", 9);
		free(list.entry);
		import_free(im);
	}
}

static void the_last_entry_of_a_journal_counts(void **state)
{
	struct import *im = import_new();
	struct lease_list list;

	(void)state;
	lease_import_dhcpd(im, "leases", leases_of(im, "dhcpd"), &list);
	assert_int_equal(list.count, 3);
	check_lease(&list.entry[0], 0x0a000005, 1826892202, "x1", 3);
	assert_true(list.entry[0].superseded && list.entry[0].active);
	check_lease(&list.entry[1], 0x0a000006, LEASE_IMPORT_ENDLESS, "", 0);
	assert_false(list.entry[1].superseded);
	assert_false(list.entry[2].superseded || list.entry[2].active);
	assert_int_equal(import_remark_count(im), 0);
	free(list.entry);
	lease_import_kea(im, "leases", leases_of(im, "kea"), &list);
	assert_int_equal(list.count, 3);
	assert_true(list.entry[0].superseded);
	check_lease(&list.entry[1], 0x0a000005, 2000, "a.b", 2);
	assert_false(list.entry[1].superseded || list.entry[2].active);
	assert_int_equal(import_remark_count(im), 1);
	free(list.entry);
	import_free(im);
}

static void no_lease_of_dhcpd_vanishes_however_it_is_written(void **state)
{
	static const char text[] =
		"lease 10.0.0.1 { ends never; hardware ethernet aa:bb:cc:00:00:01; }\n"
		"host dyn { dynamic; fixed-address 10.0.0.9; }\n"
		"lease 10.0.0.2 {\n  hardware ethernet aa:bb:cc:00:00:01; # one\n"
		"  on expiry or release {\n    set x = \"};\";\n  }\n"
		"  ends\n    epoch 77; # }\n  client-hostname \"a\\\"{\";\n}\n"
		"ia-na \"x\" { iaaddr 2001:db8::1 { ends never; } }\n"
		"lease 10.0.0.300 { ends never; }\n"
		"lease 10.0.0.3 {\n  hardware ethernet aa:bb:cc:00:00:01;\n";
	static const unsigned lines[] = {2, 12, 13, 14};
	struct import *im = import_new();
	struct lease_list list;

	(void)state;
	lease_import_dhcpd(im, "dhcpd.leases", text, &list);
	assert_int_equal(list.count, 2);
	check_lease(&list.entry[0], 0x0a000001, LEASE_IMPORT_ENDLESS, "", 0);
	check_lease(&list.entry[1], 0x0a000002, 77, "", 0);
	assert_int_equal(list.entry[1].at.line, 3);
	assert_int_equal(import_remark_count(im), sizeof lines / sizeof lines[0]);
	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++)
		assert_int_equal(import_remark_at(im, i)->at.line, lines[i]);
	free(list.entry);
	import_free(im);
}

/* The ROM and the system of a machine call themselves differently: dhcpd gave each an address. */
static void of_the_leases_of_a_machine_the_newest_counts(void **state)
{
	static const char text[] =
		"lease 10.0.0.1 { starts epoch 100; ends epoch 9000; hardware ethernet aa:00:00:00:00:01; }\n"
		"lease 10.0.0.2 { starts epoch 300; ends epoch 800; hardware ethernet aa:00:00:00:00:01; }\n"
		"lease 10.0.0.3 { starts epoch 200; ends epoch 9000; hardware ethernet aa:00:00:00:00:01; }\n"
		"lease 10.0.0.4 { starts epoch 400; ends epoch 500; hardware ethernet aa:00:00:00:00:01; }\n"
		"lease 10.0.1.1 { starts epoch 100; ends epoch 900; hardware ethernet aa:00:00:00:00:01; }\n"
		"lease 10.0.2.1 { ends epoch 900; uid 01:01; hardware ethernet aa:00:00:00:00:01; }\n"
		"lease 10.0.2.2 { ends epoch 900; uid 01:02; hardware ethernet aa:00:00:00:00:01; }\n"
		"lease 10.0.2.3 { ends epoch 901; uid 01:01; hardware ethernet aa:00:00:00:00:02; }\n";
	static const struct lease_subnet subnets[] = {{0x0a000000, 0x0a0000ff, false},
		{0x0a000100, 0x0a0001ff, false}, {0x0a000200, 0x0a0002ff, true}};
	static const int newer[] = {1, -1, 1, -1, -1, 7, -1, -1};
	struct import *im = import_new();
	struct lease_list list;

	(void)state;
	lease_import_dhcpd(im, "dhcpd.leases", text, &list);
	assert_int_equal(list.count, 8);
	assert_int_equal(lease_import_choose(&list, subnets, 3, 600), 3);
	for (size_t i = 0; i < list.count; i++)
		assert_ptr_equal(list.entry[i].newer, newer[i] < 0 ? NULL : &list.entry[newer[i]]);
	free(list.entry);
	import_free(im);
}

static void a_lease_of_kea_for_ever_has_no_end(void **state)
{
	static const char text[] =
		"address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,"
		"hostname,state,user_context\n"
		"10.0.0.1,aa:bb:cc:00:00:01,,4294967295,6090000000,1,0,0,,0,\n"
		"10.0.0.2,aa:bb:cc:00:00:01,,3600,2000,1,0,0,,0,\n";
	struct import *im = import_new();
	struct lease_list list;

	(void)state;
	lease_import_kea(im, "kea-leases4.csv", text, &list);
	assert_int_equal(list.count, 2);
	check_lease(&list.entry[0], 0x0a000001, LEASE_IMPORT_ENDLESS, "", 0);
	check_lease(&list.entry[1], 0x0a000002, 2000, "", 0);
	free(list.entry);
	import_free(im);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(leases_of_dnsmasq_are_read),
		cmocka_unit_test(the_last_entry_of_a_journal_counts),
		cmocka_unit_test(a_dhcpv6_lease_has_a_mac_address_only_if_that_is_certain),
		cmocka_unit_test(no_lease_of_dhcpd_vanishes_however_it_is_written),
		cmocka_unit_test(of_the_leases_of_a_machine_the_newest_counts),
		cmocka_unit_test(a_lease_of_kea_for_ever_has_no_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
