/* Subnets, pools, groups and hosts: what is refused of each, where, and with what words. What they
 * say alike is in rule_terms_test.c. */
#include "tests/unit/proto/rule/support/rule_case.h"

#include <stdio.h>

#define JUDGE(kind, type)                                                                          \
	static bool judge_##kind(struct rule *rule, const ProtobufCMessage *object)                \
	{                                                                                          \
		return rule_##kind(rule, (const type *)(const void *)object);                      \
	}
JUDGE(subnet, Pxe__Subnet)
JUDGE(pool, Pxe__Pool)
JUDGE(group, Pxe__Group)
JUDGE(host, Pxe__Host)

/* ---- subnets */

static const struct rule_kind subnet = {
	.type = &pxe__subnet__descriptor,
	.base = "name=lab network_ip=10.0.0.0 prefix_len=24",
	.judge = judge_subnet,
};

static void test_the_network_of_a_subnet(void **state)
{
	static const struct rule_case cases[] = {
		{"", NULL},
		{"name=", "name: subnet name is missing"},
		{"network_ip=", "network_ip: network has 0 bytes: give an IPv4 address"},
		{"prefix_len=7", "network_ip: subnet lab has the prefix length 7: use 8 to 30"},
		{"prefix_len=8", NULL},
		{"prefix_len=30", NULL},
		{"prefix_len=31", "network_ip: subnet lab has the prefix length 31: use 8 to 30"},
		{"network_ip=10.0.0.1",
			"network_ip: network 10.0.0.1/24 of subnet lab has host bits set: "
			"did you mean 10.0.0.0/24?"},
		{"gateway_ip=10.0.0.0", "gateway_ip: gateway 10.0.0.0 is not a host address of "
					"10.0.0.0/24: correct one of them"},
		{"gateway_ip=10.0.0.1", NULL},
		{"gateway_ip=10.0.0.254", NULL},
		{"gateway_ip=10.0.1.1", NULL},
		{"gateway_ip=10.0.0.1 more_gateway_ip=10.0.0.2 more_gateway_ip=10.0.1.1", NULL},
		{"more_gateway_ip=10.0.0.2",
			"more_gateway_ip: subnet lab has further gateways but no "
			"gateway: set both, or neither"},
		{"gateway_ip=10.0.0.1 more_gateway_ip=10.0.0.2 more_gateway_ip=10.0.0.1",
			"more_gateway_ip 1: gateway 10.0.0.1 is given twice: keep one"},
		{"gateway_ip=10.0.0.255", "gateway_ip: gateway 10.0.0.255 is not a host address of "
					  "10.0.0.0/24: correct one of them"},
		{"gateway_ip=127.0.0.1",
			"gateway_ip: gateway 127.0.0.1 is not a valid unicast address"},
	};

	(void)state;
	RULE_CASES(&subnet, cases);
}

static void test_what_machines_of_a_subnet_are_told(void **state)
{
	static const struct rule_case cases[] = {
		{"dns_ip*8=10.0.0.# ntp_ip*8=10.0.0.#", NULL},
		{"dns_ip*9=10.0.0.#", "dns_ip: 9 addresses as DNS server: use at most 8"},
		{"ntp_ip*9=10.0.0.#", "ntp_ip: 9 addresses as NTP server: use at most 8"},
		{"dns_ip=10.0.0.2 dns_ip=127.0.0.1",
			"dns_ip 1: DNS server 127.0.0.1 is not a valid unicast address"},
		{"domain=<63>", NULL},
		{"domain=_ad.Lab-1.example.", NULL},
		{"domain=<64>",
			"domain: the domain of subnet lab has a label of 64 characters: use at most 63"},
		{"domain=.lab.example",
			"domain: the domain of subnet lab has an empty label: remove the leading or doubled dot"},
		{"domain=lab..example",
			"domain: the domain of subnet lab has an empty label: remove the leading or doubled dot"},
		{"domain=lab.example..",
			"domain: the domain of subnet lab has an empty label: remove the leading or doubled dot"},
		{"domain=.",
			"domain: the domain of subnet lab has an empty label: remove the leading or doubled dot"},
		{"domain=lab-.example",
			"domain: the domain of subnet lab has the label 'lab-': do not begin or end it with '-'"},
		{"domain=<254>", "domain: the domain of subnet lab is not a domain name"},
		{"domain=lab,example", "domain: the domain of subnet lab is not a domain name"},
		{"mtu=575", "mtu: mtu 575 of subnet lab: use 576 to 65535"},
		{"mtu=576", NULL},
		{"mtu=65535", NULL},
		{"mtu=65536", "mtu: mtu 65536 of subnet lab: use 576 to 65535"},
		{"dhcp=3", NULL},
		{"dhcp=4", "dhcp: dhcp mode 4 of subnet lab is not known: use on, "
			   "proxy, off or default"},
		{"shared_network=-", "shared_network: shared network begins with '-': begin with a "
				     "letter or a digit"},
		{"options{ code=252 data=61 } options{ code=3 data=0a000001 }",
			"options 1: option 3 of subnet lab is set by the server itself, from the "
			"subnet's own field or the host's name: leave it out"},
		{"options{ space=1 code=3 data=0a000001 }", NULL},
	};

	(void)state;
	RULE_CASES(&subnet, cases);
}

static const struct rule_case renewal[] = {
	{"renew_s=4", "renew_s: renew is 4 s: use 5 to 31536000 s"},
	{"rebind_s=31536001", "rebind_s: rebind is 31536001 s: use 5 to 31536000 s"},
	{"renew_s=100 rebind_s=100",
		"renew_s: subnet lab: clients renew after 100 s and rebind after 100 s: "
		"the first must be less"},
	{"renew_s=99 rebind_s=100 lease_s=100",
		"rebind_s: subnet lab: clients would rebind after 100 s, "
		"when their lease of 100 s has expired: use a shorter time"},
	{"renew_s=100 lease_s=100", "renew_s: subnet lab: clients would renew after 100 s, "
				    "when their lease of 100 s has expired: use a shorter time"},
	{"identify=2", "identify: identify 2 of subnet lab is not known: use mac|client-id"},
};

static void test_when_clients_of_a_subnet_renew(void **state)
{
	static const struct rule_case sound[] = {
		{"renew_s=5 rebind_s=31536000 identify=1", NULL},
		{"renew_s=99 rebind_s=100 lease_s=101", NULL},
	};

	(void)state;
	RULE_CASES(&subnet, renewal);
	RULE_CASES(&subnet, sound);
}

static void test_all_that_is_wrong_is_told(void **state)
{
	static const struct rule_case cases[] = {
		{"prefix_len=31 mtu=1 dhcp=9 owner=<64>",
			"network_ip: subnet lab has the prefix length 31: use 8 to 30\n"
			"dhcp: dhcp mode 9 of subnet lab is not known: use on, proxy, "
			"off or default\n"
			"mtu: mtu 1 of subnet lab: use 576 to 65535\n"
			"owner: owner has 64 bytes: use at most 63"},
	};

	(void)state;
	RULE_CASES(&subnet, cases);
}

/* ---- pools */

static const struct rule_kind pool = {
	.type = &pxe__pool__descriptor,
	.base = "name=p subnet=lab first_ip=10.0.0.10 last_ip=10.0.0.20",
	.judge = judge_pool,
};

#define FIRST          "exclude{ first_ip=10.0.0.10 last_ip=10.0.0.10 } "
#define OUTSIDE(range) "exclude 1: " range " is not a range inside pool p: it excludes nothing"

static void test_pools(void **state)
{
	static const struct rule_case cases[] = {
		{"", NULL},
		{"name=", "name: pool name is missing"},
		{"subnet=", "subnet: subnet of the pool is missing"},
		{"last_ip=10.0.0.10", NULL},
		{"last_ip=10.0.0.9", "first_ip: pool p begins with 10.0.0.10, "
				     "after its end 10.0.0.9: swap them"},
		{"first_ip=", "first_ip: first address has 0 bytes: give an IPv4 address"},
		{"last_ip=224.0.0.1",
			"first_ip: last address 224.0.0.1 is not a valid unicast address"},
		{"exclude{ first_ip=10.0.0.10 last_ip=10.0.0.20 }", NULL},
		{"exclude*256{ first_ip=10.0.0.15 last_ip=10.0.0.15 }", NULL},
		{"exclude*257{ first_ip=10.0.0.15 last_ip=10.0.0.15 }",
			"exclude: pool p excludes 257 ranges: use at most 256"},
		{FIRST "exclude{ first_ip=10.0.0.9 last_ip=10.0.0.12 }",
			OUTSIDE("10.0.0.9-10.0.0.12")},
		{FIRST "exclude{ first_ip=10.0.0.12 last_ip=10.0.0.21 }",
			OUTSIDE("10.0.0.12-10.0.0.21")},
		{FIRST "exclude{ first_ip=10.0.0.13 last_ip=10.0.0.12 }",
			OUTSIDE("10.0.0.13-10.0.0.12")},
		{"only*32=g# except*32=g#", NULL},
		{"only*33=g#", "only: pool p names 33 groups: use at most 32"},
		{"except=known except=", "except 1: group is missing"},
		{"lease_min_s=2 lease_s=1",
			"lease_s: lease times of pool p: shortest 2 s, default 1 s, "
			"longest 0 s are not in ascending order"},
		{"options{ code=0 data=01 }",
			"options: option 0 of pool p is padding: leave it out"},
		{"owner='\t'", "owner: owner has a tab at position 1: "
			       "use UTF-8 text without control characters"},
	};

	(void)state;
	RULE_CASES(&pool, cases);
}

/* ---- groups */

static const struct rule_kind group = {
	.type = &pxe__group__descriptor,
	.base = "name=g",
	.judge = judge_group,
};

static void test_what_groups_match_by(void **state)
{
	static const struct rule_case cases[] = {
		{"", NULL},
		{"name=/", "name: group name has the character '/': use letters, digits, "
			   "'-', '_' and '.'"},
		{"match{ known=2 }", NULL},
		{"match{ known=3 }", "match.known: group g: known must be yes, no or unset"},
		{"match{ uuid*64=<16> }", NULL},
		{"match{ uuid*65=<16> }", "match.uuid: group g has 65 uuids: use at most 64"},
		{"match{ uuid=<16> uuid=<15> }",
			"match.uuid 1: group g: a uuid has 15 bytes, not 16"},
		{"match{ arch=bios arch=7 arch=uefi-* }", NULL},
		{"match{ arch=bios arch=sparc }",
			"match.arch 1: group g: architecture \"sparc\" is not known: use bios, "
			"uefi-x64, uefi-arm64, ... or its number"},
		{"match{ mac=52:54:0?:* client_id=01:AB* }", NULL},
		{"match{ mac=52-54* }",
			"match.mac: group g: \"52-54*\" cannot match any MAC address: "
			"write it as aa:bb:cc, with * and ?"},
		{"match{ client_id=01:ag }",
			"match.client_id: group g: \"01:ag\" cannot match any client identifier: "
			"write it as aa:bb:cc, with * and ?"},
	};

	(void)state;
	RULE_CASES(&group, cases);
}

/* Each list of patterns has the same limits. */
static void test_patterns_of_groups(void **state)
{
	static const struct {
		const char *field, *what;
	} lists[] = {
		{"mac", "MAC address"},
		{"arch", "architecture"},
		{"client_id", "client identifier"},
		{"vendor_class", "vendor class"},
		{"user_class", "user class"},
		{"subnet", "subnet"},
		{"circuit_id", "circuit"},
		{"remote_id", "remote id"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		const char *field = lists[i].field, *what = lists[i].what;
		char change[4][64], flaw[3][160];
		snprintf(change[0], sizeof change[0], "match{ %s*64=* }", field);
		snprintf(change[1], sizeof change[1], "match{ %s*65=* }", field);
		snprintf(change[2], sizeof change[2], "match{ %s=* %s= }", field, field);
		snprintf(change[3], sizeof change[3], "match{ %s=<256> }", field);
		snprintf(flaw[0], sizeof flaw[0],
			"match.%s: group g has 65 patterns for the %s: use at most 64", field,
			what);
		snprintf(flaw[1], sizeof flaw[1],
			"match.%s 1: group g has an empty pattern for the %s: \"*\" matches anything",
			field, what);
		snprintf(flaw[2], sizeof flaw[2], "match.%s: %s has 256 bytes: use at most 255",
			field, what);
		const struct rule_case cases[] = {{change[0], NULL}, {change[1], flaw[0]},
			{change[2], flaw[1]}, {change[3], flaw[2]}};
		RULE_CASES(&group, cases);
	}
}

/* ---- hosts */

static const struct rule_kind host = {
	.type = &pxe__host__descriptor,
	.base = "name=n1",
	.judge = judge_host,
};

static void test_what_tells_a_host(void **state)
{
	static const struct rule_case cases[] = {
		{"", "-: host n1 has no mac, uuid, client id or circuit: set one, so that its machine can be identified"},
		{"mac*16=52:54:00:00:00:##", NULL},
		{"mac*17=52:54:00:00:00:##", "mac: host n1 has 17 macs: use at most 16"},
		{"mac=<16>", NULL},
		{"mac=52:54:00:00:00:01 mac=<17>",
			"mac 1: a mac of host n1 has 17 bytes: give 1 to 16"},
		{"mac=", "mac: a mac of host n1 has 0 bytes: give 1 to 16"},
		{"mac=00:00:00:00:00:00",
			"mac: mac 00:00:00:00:00:00 of host n1 cannot identify a machine: it is zero"},
		{"mac=01:00:5e:00:00:01",
			"mac: mac 01:00:5e:00:00:01 of host n1 cannot identify a machine: "
			"it is a group address"},
		{"mac*2=52:54:00:00:00:01",
			"mac 1: mac 52:54:00:00:00:01 is given twice for host n1: keep one"},
		{"uuid=<16>", NULL},
		{"uuid=<15>",
			"uuid: the uuid of host n1 cannot identify a machine: use 16 bytes that are not all 00 or ff"},
		{"uuid=00000000000000000000000000000000",
			"uuid: the uuid of host n1 cannot identify a machine: use 16 bytes that are not all 00 or ff"},
		{"uuid=ffffffffffffffffffffffffffffffff",
			"uuid: the uuid of host n1 cannot identify a machine: use 16 bytes that are not all 00 or ff"},
		{"client_id=<128> circuit_id=<128>", NULL},
		{"client_id=<129>",
			"client_id: a client id of host n1 has 129 bytes: give 1 to 128"},
		{"client_id*16=01##", NULL},
		{"client_id*17=01##",
			"client_id: host n1 has 17 values for client id: use at most 16"},
		{"circuit_id=", "circuit_id: a circuit of host n1 has 0 bytes: give 1 to 128"},
		{"circuit_id*2=0102",
			"circuit_id 1: a circuit is given twice for host n1: keep one"},
	};

	(void)state;
	RULE_CASES(&host, cases);
}

static void test_what_a_host_is_given(void **state)
{
	static const struct rule_kind known = {
		&pxe__host__descriptor, "name=n1 mac=52:54:00:00:00:01", judge_host, 0};
	static const struct rule_case cases[] = {
		{"", NULL},
		{"name=", "name: host name is missing"},
		{"ip=10.0.0.1 more_ip*15=10.0.#.1", NULL},
		{"more_ip*16=10.0.#.1", "more_ip: host n1 reserves 17 addresses: use at most 16"},
		{"ip=127.0.0.1", "ip: reserved address 127.0.0.1 is not a valid unicast address"},
		{"more_ip=10.0.1.1 more_ip=127.0.0.1",
			"more_ip 1: reserved address 127.0.0.1 is not a valid unicast address"},
		{"hostname=n1.lab", NULL},
		{"hostname=n1,lab",
			"hostname: hostname has the character ',': use letters, digits, "
			"'-', '_' and '.'"},
		{"groups*32=g#", NULL},
		{"groups*33=g#", "groups: host n1 names 33 groups: use at most 32"},
	};

	(void)state;
	RULE_CASES(&known, cases);
}

/* ---- IPv6 */

static const struct rule_kind subnet6 = {
	.type = &pxe__subnet__descriptor,
	.base = "name=lab network_ip=2001:db8:: prefix_len=64",
	.judge = judge_subnet,
};

#define PREFIX6(length)                                                                            \
	"network_ip: subnet lab has the prefix length " length                                     \
	": use the /64 of one link, or a longer prefix up to /126 with a pool"

static void test_ipv6_subnets(void **state)
{
	static const struct rule_case cases[] = {
		{"dns_ip=2001:db8::53 ntp_ip=fd00::7b mtu=1280 dhcpv6=1 adverts=2", NULL},
		{"prefix_len=126", NULL},
		{"prefix_len=63", PREFIX6("63")},
		{"prefix_len=127", PREFIX6("127")},
		{"network_ip=2001:db8::1",
			"network_ip: network 2001:db8::1/64 of subnet lab has host bits set: "
			"did you mean 2001:db8::/64?"},
		{"network_ip=fe80::",
			"network_ip: network fe80:: is link-local: use a global or unique local address"},
		{"gateway_ip=2001:db8::1",
			"gateway_ip: IPv6 subnet lab cannot have a gateway: "
			"machines learn their routers from router advertisements"},
		{"dns_ip=2001:db8::53 dns_ip=10.0.0.53",
			"dns_ip 1: DNS server 10.0.0.53 cannot be sent to the clients of "
			"IPv6 subnet lab: give an IPv6 address"},
		{"dhcp=2", "dhcp: IPv6 subnet lab cannot use proxy mode: turn dhcpv6 off, "
			   "and let the other server send the boot file URL (option 59)"},
		{"dhcpv6=1 prefix_len=80",
			"dhcpv6: subnet lab cannot be stateless, because SLAAC needs a /64: use stateful"},
		{"dhcpv6=3",
			"dhcpv6: dhcpv6 3 of subnet lab is not known: use stateful|stateless|off"},
		{"mtu=1279", "mtu: mtu 1279 of IPv6 subnet lab: use at least 1280"},
		{"quirks{ broadcast=1 }",
			"quirks: the quirks overload, broadcast and echo-client-id apply only to "
			"DHCPv4, and subnet lab is IPv6: leave them out"},
		{"options{ space=3 code=65535 data=<1024> } options{ space=4 enterprise=9 code=1 data=01 }",
			NULL},
		{"options{ code=66 data=01 }",
			"options: option 66 of subnet lab is a DHCPv4 option, "
			"and its addresses are IPv6: leave it out"},
		{"options{ space=3 code=23 data=<16> }",
			"options: option 23 of subnet lab is set by the server itself, from the "
			"subnet's own field or the host's name: leave it out"},
	};

	(void)state;
	RULE_CASES(&subnet6, cases);
}

static void test_an_ipv4_subnet_refuses_ipv6_settings(void **state)
{
	static const struct rule_case cases[] = {
		{"dhcpv6=2", "dhcpv6: dhcpv6 applies only to IPv6 subnets, and subnet lab is IPv4: "
			     "leave it out"},
		{"adverts=1",
			"adverts: adverts applies only to IPv6 subnets, and subnet lab is IPv4: "
			"leave it out"},
		{"ntp_ip=fd00::1", "ntp_ip: NTP server fd00::1 cannot be sent to the clients of "
				   "IPv4 subnet lab: give an IPv4 address"},
		{"gateway_ip=fd00::1",
			"gateway_ip: gateway fd00::1 is an IPv6 address: give an IPv4 address"},
		{"options{ space=3 code=59 data=01 }",
			"options: option 59 of subnet lab is a DHCPv6 option, "
			"and its addresses are IPv4: leave it out"},
	};

	(void)state;
	RULE_CASES(&subnet, cases);
}

static void test_ipv6_pools_and_reservations(void **state)
{
	const struct rule_kind pool6 = {&pxe__pool__descriptor,
		"name=p subnet=lab first_ip=fd00::10 last_ip=fd00::20", judge_pool, 0};
	const struct rule_kind host6 = {
		&pxe__host__descriptor, "name=n1 mac=020000000001", judge_host, 0};
	static const struct rule_case pools[] = {
		{"exclude{ first_ip=fd00::11 last_ip=fd00::12 }", NULL},
		{"exclude{ first_ip=fd01::11 last_ip=fd01::12 }",
			"exclude: fd01::11-fd01::12 is not a range inside pool p: "
			"it excludes nothing"},
		{"first_ip=10.0.0.1",
			"first_ip: pool p begins with 10.0.0.1 and ends with fd00::20: "
			"use one address family"},
		{"options{ code=66 data=01 }", "options: option 66 of pool p is a DHCPv4 option, "
					       "and its addresses are IPv6: leave it out"},
	};
	static const struct rule_case hosts[] = {
		{"ip=fd00::1 options{ code=66 data=01 } options{ space=3 code=66 data=01 }", NULL},
		{"ip=10.0.0.1 more_ip=fd00::1", NULL},
		{"ip=fd00::1 more_ip=10.0.0.1",
			"more_ip: host n1 lists 10.0.0.1 after an IPv6 address: "
			"list IPv4 addresses first"},
	};

	(void)state;
	RULE_CASES(&pool6, pools);
	RULE_CASES(&host6, hosts);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_network_of_a_subnet),
		cmocka_unit_test(test_what_machines_of_a_subnet_are_told),
		cmocka_unit_test(test_when_clients_of_a_subnet_renew),
		cmocka_unit_test(test_all_that_is_wrong_is_told),
		cmocka_unit_test(test_pools),
		cmocka_unit_test(test_what_groups_match_by),
		cmocka_unit_test(test_patterns_of_groups),
		cmocka_unit_test(test_what_tells_a_host),
		cmocka_unit_test(test_what_a_host_is_given),
		cmocka_unit_test(test_ipv6_subnets),
		cmocka_unit_test(test_an_ipv4_subnet_refuses_ipv6_settings),
		cmocka_unit_test(test_ipv6_pools_and_reservations),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
