/* Conditions of ISC dhcpd and Kea hold for whom they hold there: dhcpd 4.4.3 and Kea 2.2 said so of the
 * same machine, a network card's ROM. */
#include "ctl/import/source/import_expression.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

struct expected {
	const char *text;
	bool holds;
};

static bool find(const void *names, const char *name, struct old_field *ret_field)
{
	enum import_type type;
	unsigned code = import_option_code(name, &type);

	(void)names;
	*ret_field = (struct old_field){(uint8_t)code, 0};
	if (strcmp(name, "agent.circuit-id") == 0)
		*ret_field = (struct old_field){82, 1};
	return ret_field->code != 0;
}

static void check(bool is_kea, const struct expected *expected, size_t count)
{
	static const struct old_rules rules = {.first_class_wins = true};
	static const char vendor[] = "PXEClient:Arch:00000:UNDI:002001";
	struct import *im = import_new();
	struct old *old = old_new(im, "test", &rules);
	const struct import_language language = {old, is_kea, find, NULL};
	struct old_asker asker = {.mac = {0x52, 0x54, 0, 0xd, 0, 1}, .mac_bytes = 6};

	assert_true(old_asker_send(&asker, 60, vendor, strlen(vendor)));
	assert_true(old_asker_send(&asker, 93, "\0\0", 2));
	assert_true(old_asker_send(&asker, 82, "\1\5port7", 7));
	for (size_t i = 0; i < count; i++) {
		struct old_cond *cond = import_expression(&language, expected[i].text);

		if (old_holds(old, &asker, cond) != expected[i].holds)
			fail_msg("%s: not %d", expected[i].text, expected[i].holds);
	}
	import_free(im);
}

static void dhcpd_means_these(void **state)
{
	static const struct expected expected[] = {
		{"substring(option vendor-class-identifier, 0, 9) = \"PXEClient\"", true},
		{"substring (option vendor-class-identifier,0,20) = \"PXEClient\"", false},
		{"substring(option vendor-class-identifier, 0, 3) = \"PXEClient\"", false},
		{"substring(option vendor-class-identifier, 10, 4) = \"Arch\"", true},
		{"option vendor-class-identifier = \"PXEClient\"", false},
		{"option client-system = 00:00", true},
		{"option client-system = 0", false},
		{"substring(hardware, 1, 3) = 52:54:00", true},
		{"hardware = 1:52:54:0:d:0:1", true},
		{"hardware = 52:54:0:d:0:1", false},
		{"binary-to-ascii(16, 8, \":\", substring(hardware, 1, 3)) = \"52:54:0\"", true},
		{"binary-to-ascii(16, 8, \":\", substring(hardware, 1, 3)) = \"52:54:00\"", false},
		{"option vendor-class-identifier ~= \"^PXE\"", true},
		{"option vendor-class-identifier ~= \"UNDI\"", true},
		{"option vendor-class-identifier ~= \"^UNDI\"", false},
		{"pick-first-value(option dhcp-client-identifier, hardware) = 1:52:54:0:d:0:1",
			true},
		{"pick-first-value(option client-system, hardware) = 1:52:54:0:d:0:1", false},
		{"option agent.circuit-id = \"port7\"", true},
		{"option nis-domain = \"\"", false},
		{"option nis-domain != \"a\"", true},
		{"exists client-system and not exists nis-domain and not known", true},
		/* From left to right. */
		{"exists client-system or exists client-system and exists nis-domain", false},
		{"exists client-system or (exists client-system and exists nis-domain)", true},
		/* Neither true nor false. */
		{"not (exists nis-domain and exists client-system)", false},
		{"not (exists client-system and exists nis-domain)", true},
		{"( option client-system = 00:06 ) # a comment\n or ( option client-system = 00:00 )",
			true},
	};

	(void)state;
	check(false, expected, sizeof expected / sizeof expected[0]);
}

static void kea_means_these(void **state)
{
	static const struct expected expected[] = {
		{"substring(option[60].hex,0,9) == 'PXEClient'", true},
		{"substring(option[vendor-class-identifier].text, 10, all) == 'Arch'", false},
		{"option[93].hex == 0x0000", true},
		{"option[93].hex == 0x0", false},
		{"pkt4.mac == 0x5254000d0001", true},
		{"hexstring(substring(pkt4.mac, 0, 3), ':') == '52:54:00'", true},
		{"relay4[1].hex == 'port7' and option[82].option[1].exists", true},
		{"option[40].exists or not member('KNOWN')", true},
		{"option[93].exists or option[93].exists and option[40].exists", true},
		{"not (option[40].exists and option[93].exists)", true},
		{"not option[93].hex == 0x0007", true},
		{"member('ALL')", true},
		{"'port7' == relay4[1].hex", true},
		{"option[77].hex == ''", true},
		{"option[60].hex == ''", false},
	};

	(void)state;
	check(true, expected, sizeof expected / sizeof expected[0]);
}

static void what_nobody_understands_is_kept_as_it_is_written(void **state)
{
	static const struct {
		const char *text, *strange;
	} cases[] = {{"packet(24, 1) = 1", "packet(24, 1) = 1"},
		{"(known or lcase(option user-class) = \"ipxe\")",
			"lcase(option user-class) = \"ipxe\""},
		{"option vendor-class-identifier ~= \"^(A|B)\"",
			"option vendor-class-identifier ~= \"^(A|B)\""},
		{"known and", "known and"}, {"known and ", "known and "}, {"known )", "known )"},
		{"", ""}};
	static const struct old_rules rules = {.first_class_wins = true};
	struct import *im = import_new();
	struct old *old = old_new(im, "test", &rules);
	const struct import_language language = {old, false, find, NULL};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const struct old_cond *cond = import_expression(&language, cases[i].text);

		cond = cond->test == OLD_ANY ? cond->last : cond;
		assert_int_equal(cond->test, OLD_STRANGE);
		assert_string_equal(cond->text, cases[i].strange);
	}
	import_free(im);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dhcpd_means_these),
		cmocka_unit_test(kea_means_these),
		cmocka_unit_test(what_nobody_understands_is_kept_as_it_is_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
