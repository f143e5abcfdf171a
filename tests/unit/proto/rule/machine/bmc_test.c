/* Where a management controller is: what can be written, and what is refused before it reaches a program. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/rule/field/rule.h"
#include "proto/rule/machine/bmc.h"

static void expect(const char *text, enum bmc_kind kind, const char *address, unsigned port,
	const char *system)
{
	struct bmc bmc;

	assert_null(bmc_parse(text, &bmc));
	assert_int_equal(bmc.kind, kind);
	assert_string_equal(bmc.address, address);
	assert_int_equal(bmc.port, port);
	assert_string_equal(bmc.system, system);
}

static void addresses_ports_and_systems_are_read(void **state)
{
	(void)state;
	expect("", BMC_NONE, "", 0, "");
	expect("redfish://10.0.9.7", BMC_REDFISH, "10.0.9.7", 443, "");
	expect("redfish://10.0.9.7/", BMC_REDFISH, "10.0.9.7", 443, "");
	expect("redfish://n07-bmc.example:8443/System.Embedded.1", BMC_REDFISH, "n07-bmc.example",
		8443, "System.Embedded.1");
	expect("ipmi://10.0.9.7:6230", BMC_IPMI, "10.0.9.7", 6230, "");
	expect("ipmi://[2001:DB8:0::7]", BMC_IPMI, "[2001:db8::7]", 623, "");
	expect("redfish://[2001:db8::7]:8443/1", BMC_REDFISH, "[2001:db8::7]", 8443, "1");
}

static void what_is_wrong_is_told(void **state)
{
	static const char *const cases[][2] = {{"10.0.9.7", "unknown scheme"},
		{"https://10.0.9.7", "unknown scheme"}, {"redfish://", "has no address"},
		{"ipmi://-oexec", "has no address"}, {"ipmi://a b", "has no address"},
		{"ipmi://a;b", "has no address"}, {"redfish://admin:pw@10.0.9.7", "login"},
		{"redfish://a:0", "invalid port"}, {"redfish://a:65536", "invalid port"},
		{"redfish://a:", "invalid port"}, {"ipmi://a/1", "invalid path"},
		{"ipmi://2001:db8::7", "in brackets"}, {"ipmi://[fe80::7]", "invalid IPv6"},
		{"ipmi://[10.0.9.7]", "invalid IPv6"}, {"ipmi://[2001:db8::7", "invalid IPv6"},
		{"ipmi://[2001:db8::7]x", "invalid IPv6"}, {"redfish://a/b/c", "invalid path"},
		{"redfish://a/../b", "invalid path"}};
	struct bmc bmc = {.port = 7};
	char longer[BMC_URL_BYTES + 20] = "redfish://";

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const char *flaw = bmc_parse(cases[i][0], &bmc);
		if (flaw == NULL || strstr(flaw, cases[i][1]) == NULL)
			fail_msg("%s: %s", cases[i][0], flaw != NULL ? flaw : "taken");
	}
	memset(longer + 10, 'a', sizeof longer - 11);
	assert_string_equal(bmc_parse(longer, &bmc), "is too long");
	assert_int_equal(bmc.port, 7);
}

static void on_flaw(const struct rule *rule, const char *text)
{
	assert_string_equal(rule->field, "bmc");
	assert_non_null(strstr(text, "pxectl cluster upgrade"));
}

static void a_host_may_have_a_bmc_with_an_ipv6_address(void **state)
{
	char name[] = "n07", url[] = "ipmi://[2001:db8:9::7]";
	uint8_t bytes[] = {0x52, 0x54, 0, 0, 0, 7};
	ProtobufCBinaryData mac = {sizeof bytes, bytes};
	Pxe__Host host = PXE__HOST__INIT;

	(void)state;
	host.name = name;
	host.mac = &mac;
	host.n_mac = 1;
	host.bmc = url;
	assert_true(rule_host(&(struct rule){.on_flaw = on_flaw}, &host));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(addresses_ports_and_systems_are_read),
		cmocka_unit_test(what_is_wrong_is_told),
		cmocka_unit_test(a_host_may_have_a_bmc_with_an_ipv6_address),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
