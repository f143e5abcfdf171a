/* The cluster's settings. */
#include "tests/unit/proto/rule/support/rule_case.h"

static bool judge_settings(struct rule *rule, const ProtobufCMessage *object)
{
	return rule_settings(rule, (const Pxe__Settings *)(const void *)object);
}

static const struct rule_kind settings = {
	.type = &pxe__settings__descriptor,
	.base = "cluster=lab",
	.judge = judge_settings,
};

static void test_addresses_of_the_cluster(void **state)
{
	static const struct rule_case cases[] = {
		{"", NULL},
		{"cluster=", "cluster: cluster name is missing"},
		{"server_ip=10.0.0.1", NULL},
		{"server_ip=fd00::1", "server_ip: server address fd00::1 is an IPv6 address: "
				      "give an IPv4 address"},
		{"service_ip=fd00::5 dns_ip=10.0.0.53 dns_ip=fd00::53 dns_update_ip=fd00::53",
			NULL},
		{"server_ip=0.0.0.1",
			"server_ip: server address 0.0.0.1 is not a valid unicast address"},
		{"service_ip*16=10.0.0.#", NULL},
		{"service_ip*17=10.0.0.#", "service_ip: 17 service addresses: use at most 16"},
		{"service_ip=10.0.0.1 service_ip=10.0.0.2 service_ip=10.0.0.1",
			"service_ip 2: service address 10.0.0.1 is given twice"},
		{"service_ip=10.0.0.1 service_ip=0a",
			"service_ip 1: service address has 1 bytes: give an IPv4 address"},
		{"dns_ip*8=10.0.0.#", NULL},
		{"dns_ip*9=10.0.0.#", "dns_ip: 9 addresses as DNS server: use at most 8"},
		{"domain=a/b", "domain: the domain of the cluster is not a domain name"},
	};

	(void)state;
	RULE_CASES(&settings, cases);
}

static void test_how_the_cluster_leases(void **state)
{
	static const struct rule_case cases[] = {
		{"dhcp=2", NULL},
		{"dhcp=3", "dhcp: dhcp mode 3 is not known: use on, proxy or off"},
		{"known_percent=90 reserve_percent=90", NULL},
		{"known_percent=91", "known_percent: 91 % kept for declared hosts: use at most 90"},
		{"reserve_percent=91",
			"reserve_percent: reserve is 91 % of the free addresses: use 1 to 90, "
			"or 0 for the default"},
		{"mclt_s=1 offer_s=1 decline_s=1", NULL},
		{"mclt_s=86400 offer_s=3600 decline_s=604800", NULL},
		{"mclt_s=86401", "mclt_s: mclt is 86401 s: use 1 to 86400 s"},
		{"offer_s=3601", "offer_s: offer time is 3601 s: use 1 to 3600 s"},
		{"decline_s=604801", "decline_s: decline time is 604801 s: use 1 to 604800 s"},
	};

	(void)state;
	RULE_CASES(&settings, cases);
}

static void test_what_is_on_or_off(void **state)
{
	static const struct rule_case cases[] = {
		{"syslog=2 nfs=2 service_mac=2", NULL},
		{"syslog=3", "syslog: syslog is neither yes, no nor default"},
		{"nfs=3", "nfs: nfs is neither yes, no nor default"},
		{"service_mac=3", "service_mac: service-mac is neither yes, no nor default"},
	};

	(void)state;
	RULE_CASES(&settings, cases);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_addresses_of_the_cluster),
		cmocka_unit_test(test_how_the_cluster_leases),
		cmocka_unit_test(test_what_is_on_or_off),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
