/* What is wrong in a site file is told with its place, and with what to write instead. */
#include "tests/unit/ctl/site/site_kit.h"

/* The whole report of a text. */
static void check_report(const char *text, const char *expected)
{
	struct site *site = site_open("x.yaml", text, true);
	char *report;

	site_check(site, NULL);
	report = site_kit_report(site);
	assert_string_equal(report, expected);
	free(report);
	site_close(site);
}

static void syntax_is_told_with_its_place(void **state)
{
	(void)state;
	check_report("hosts: [a\n", "x.yaml:2:1: error: flow sequence without a closing bracket\n"
				    "    hosts: [a\n"
				    "             ^\n");
	check_report("hosts: &a [*a]\n",
		"x.yaml:1:13: error: aliases (*name) are not supported: write the value out\n"
		"    hosts: &a [*a]\n"
		"                ^\n");
	check_report("x: {<<: {}}\n",
		"x.yaml:1:5: error: merge keys (<<) are not supported: write the values out\n"
		"    x: {<<: {}}\n"
		"        ^\n");
	check_report("hosts: []\nhosts: []\n",
		"x.yaml:2:1: error: 'hosts' is a duplicate of the key in line 1: keep one\n"
		"    hosts: []\n"
		"    ^\n");
	check_report("version: 1\n%name\xff: x\n",
		"x.yaml:2:6: error: this is not UTF-8: save the file as UTF-8\n"
		"    %name?: x\n"
		"         ^\n");
	check_report("a: 1\n---\nb: 1\n",
		"x.yaml:2:1: error: a second YAML document begins here: use one document per file\n"
		"    ---\n"
		"    ^\n");
}

static void unknown_keys_and_names_get_a_suggestion(void **state)
{
	(void)state;
	check_report("cluster:\n  leese: 1h\n",
		"x.yaml:2:3: error: unknown key 'leese'; did you mean 'lease'?\n"
		"      leese: 1h\n"
		"      ^~~~~\n");
	check_report("subnets: [{name: a, profile: local}]\n",
		"x.yaml:1:21: error: unknown key 'profile'; did you mean 'boot'?\n"
		"    subnets: [{name: a, profile: local}]\n"
		"                        ^~~~~~~\n");
	check_report("profiles: [{name: debian12, local: true}]\n"
		     "cluster: {boot: debian21}\n",
		"x.yaml:2:17: warning: there is no profile 'debian21' in this file; did you mean "
		"'debian12'?\n"
		"    cluster: {boot: debian21}\n"
		"                    ^~~~~~~~\n");
	check_report("hosts: [{name: a, mac: \"52:54:00:00:00:01\", groups: [x]}]\n",
		"x.yaml:1:54: warning: there is no group 'x' in this file: the cluster must provide it\n"
		"    hosts: [{name: a, mac: \"52:54:00:00:00:01\", groups: [x]}]\n"
		"                                                         ^\n");
}

static void values_are_judged(void **state)
{
	(void)state;
	check_report(
		"subnets:\n- name: a\n  cidr: 10.0.0.0/24\n  pools: [range: 10.0.0.7 - 10.0.0.9]\n",
		"");
	check_report(
		"subnets:\n- {name: a, cidr: 10.20.0.1/22}\n- {name: b, cidr: \"fd00::1/64\"}\n",
		"x.yaml:2:19: error: '10.20.0.1/22' is an address in a network; did you mean "
		"10.20.0.0/22?\n"
		"    - {name: a, cidr: 10.20.0.1/22}\n"
		"                      ^~~~~~~~~~~~\n"
		"x.yaml:3:20: error: 'fd00::1/64' is an address in a network; did you mean "
		"fd00::/64?\n"
		"    - {name: b, cidr: \"fd00::1/64\"}\n"
		"                       ^~~~~~~~~~\n");
	check_report("cluster: {service_ip: 10.0.0.1.1, lease: 5}\n",
		"x.yaml:1:23: error: '10.0.0.1.1': write an IPv4 address, such as 10.20.0.1\n"
		"    cluster: {service_ip: 10.0.0.1.1, lease: 5}\n"
		"                          ^~~~~~~~~~\n"
		"x.yaml:1:42: error: '5': write a time from 10s to 365d, such as 10m\n"
		"    cluster: {service_ip: 10.0.0.1.1, lease: 5}\n"
		"                                             ^\n");
}

static void what_stands_twice_names_the_other_place(void **state)
{
	(void)state;
	check_report("hosts:\n"
		     "- {name: a, mac: \"52:54:00:00:00:01\"}\n"
		     "- {name: a, mac: \"52:54:00:00:00:02\"}\n"
		     "- {name: b, mac: 52-54-00-00-00-01}\n",
		"x.yaml:3:10: error: host a is defined twice, also at x.yaml:2\n"
		"    - {name: a, mac: \"52:54:00:00:00:02\"}\n"
		"             ^\n"
		"x.yaml:4:18: error: mac 52:54:00:00:00:01 is used twice: host a also has it "
		"(x.yaml:2)\n"
		"    - {name: b, mac: 52-54-00-00-00-01}\n"
		"                     ^~~~~~~~~~~~~~~~~\n");
}

static void addresses_are_judged_by_their_subnets_and_pools(void **state)
{
	(void)state;
	check_report("subnets: [{name: s, cidr: 10.0.0.0/24, gateway: 10.0.0.1,\n"
		     "  pools: [{range: 10.0.0.10-10.0.0.20}, {range: 10.0.0.20-10.0.0.30}]}]\n"
		     "hosts:\n"
		     "- {name: a, mac: \"52:54:00:00:00:01\", ip: 10.0.1.1}\n"
		     "- {name: b, mac: \"52:54:00:00:00:02\", ip: 10.0.0.1}\n"
		     "- {name: c, mac: \"52:54:00:00:00:03\", ip: 10.0.0.255}\n"
		     "- {name: d, mac: \"52:54:00:00:00:04\", ip: 10.0.0.11}\n",
		"x.yaml:2:49: error: pool s-2 overlaps pool s (10.0.0.10-10.0.0.20) of subnet s (x.yaml:2)\n"
		"      pools: [{range: 10.0.0.10-10.0.0.20}, {range: 10.0.0.20-10.0.0.30}]}]\n"
		"                                                    ^~~~~~~~~~~~~~~~~~~\n"
		"x.yaml:4:43: warning: address 10.0.1.1 is in no subnet in this file: the cluster must provide it\n"
		"    - {name: a, mac: \"52:54:00:00:00:01\", ip: 10.0.1.1}\n"
		"                                              ^~~~~~~~\n"
		"x.yaml:5:43: warning: address 10.0.0.1 is a gateway of subnet s: reserve it only "
		"for the router itself\n"
		"    - {name: b, mac: \"52:54:00:00:00:02\", ip: 10.0.0.1}\n"
		"                                              ^~~~~~~~\n"
		"x.yaml:6:43: error: address 10.0.0.255 of host c is the broadcast address of its subnet: choose another\n"
		"    - {name: c, mac: \"52:54:00:00:00:03\", ip: 10.0.0.255}\n"
		"                                              ^~~~~~~~~~\n"
		"x.yaml:7:43: warning: address 10.0.0.11 lies in pool s: it works, but the pool "
		"loses that address\n"
		"    - {name: d, mac: \"52:54:00:00:00:04\", ip: 10.0.0.11}\n"
		"                                              ^~~~~~~~~\n");
}

static void two_addresses_in_one_shared_network_get_a_warning(void **state)
{
	(void)state;
	check_report(
		"subnets: [{name: a, cidr: 10.0.0.0/24, shared_network: n},\n"
		"  {name: b, cidr: 10.0.1.0/24, shared_network: n}, {name: c, cidr: 10.0.2.0/24}]\n"
		"hosts:\n"
		"- {name: a, mac: \"52:54:00:00:00:01\", ip: [10.0.0.5, 10.0.2.5,\n"
		"  10.0.1.5]}\n",
		"x.yaml:5:3: warning: 10.0.0.5 and 10.0.1.5 are in the shared network n, where DHCP gives a "
		"machine only one of them: configure the other one on the machine, or remove it\n"
		"      10.0.1.5]}\n"
		"      ^~~~~~~~\n");
}

static void a_variable_that_no_level_gives_is_told_for_the_machine(void **state)
{
	static const char text[] = "profiles:\n"
				   "- {name: p, script: \"#!ipxe\\necho {{vars.disk}}\\n\"}\n"
				   "groups: [{name: g, vars: {disk: sda}}]\n"
				   "hosts:\n"
				   "- {name: a, mac: \"52:54:00:00:00:01\", boot: p, groups: [g]}\n"
				   "- {name: b, mac: \"52:54:00:00:00:02\", boot: p}\n";

	(void)state;
	check_report(text,
		"x.yaml:6:45: warning: host b cannot boot profile p: {{vars.disk}} is in its "
		"script, and no scope sets vars.disk in this file: the cluster must provide it\n"
		"    - {name: b, mac: \"52:54:00:00:00:02\", boot: p}\n"
		"                                                ^\n");
}

/* The group that comes last by its order, not in the list; and what a lower level gives. */
static void the_profile_that_a_host_really_gets_is_judged(void **state)
{
	(void)state;
	check_report("profiles:\n"
		     "- {name: p, script: \"#!ipxe\\necho {{vars.disk}}\\n\"}\n"
		     "- {name: q, script: \"#!ipxe\\necho {{vars.none}}\\n\"}\n"
		     "groups:\n"
		     "- {name: a, order: 2, boot: p}\n"
		     "- {name: b, order: 1, boot: q}\n"
		     "hosts:\n"
		     "- {name: x, mac: \"52:54:00:00:00:01\", groups: [a, b], vars: {disk: sda}}\n",
		"");
	check_report("profiles: [{name: p, script: \"#!ipxe\\necho {{vars.disk}}\\n\"}]\n"
		     "subnets: [{name: lab, cidr: 10.0.0.0/24, boot: p}]\n"
		     "hosts:\n"
		     "- {name: x, mac: \"52:54:00:00:00:01\", ip: 10.0.0.5, vars: {disk: sda}}\n"
		     "- {name: y, mac: \"52:54:00:00:00:02\", ip: 10.0.0.6}\n",
		"x.yaml:2:48: warning: unknown machines of subnet lab cannot boot profile p: {{vars.disk}} is in its script, and is set only for other machines\n"
		"    subnets: [{name: lab, cidr: 10.0.0.0/24, boot: p}]\n"
		"                                                   ^\n"
		"x.yaml:5:3: warning: host y cannot boot profile p: {{vars.disk}} is in its "
		"script, and no scope sets vars.disk in this file: the cluster must provide it\n"
		"    - {name: y, mac: \"52:54:00:00:00:02\", ip: 10.0.0.6}\n"
		"      ^\n");
}

/* Each of these hosts may boot. */
static void what_is_known_only_at_boot_is_not_held_against_a_host(void **state)
{
	static const char *const cases[][2] = {
		{"{{vars.disk}}",
			"{name: g, match: {hardware: [vendor=Dell*]}, vars: {disk: sda}}"},
		{"{{vars.disk}}", "{name: g, match: {user_class: [x]}, boot: local}"},
		{"{{#once}}{{vars.disk}}{{/once}} {{#ip6}}{{vars.gateway}}{{/ip6}}", "{name: g}"},
	};
	char text[400];

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		snprintf(text, sizeof text,
			"profiles: [{name: p, script: \"#!ipxe\\necho %s\\n\"}]\n"
			"groups: [{name: all, boot: p}, %s]\n"
			"hosts: [{name: x, mac: \"52:54:00:00:00:01\", groups: [all]}]\n",
			cases[i][0], cases[i][1]);
		check_report(text, "");
	}
}

static void arguments_of_a_level_are_judged_where_they_stand(void **state)
{
	(void)state;
	check_report("groups: [{name: g, vars: {tty: S1}}]\n"
		     "hosts:\n"
		     "- {name: a, mac: \"52:54:00:00:00:01\", args+: \"console=tty{{vars.tty}}\"}\n"
		     "- {name: b, mac: \"52:54:00:00:00:02\", args+: \"{{nmae}}\"}\n",
		"x.yaml:4:47: error: kernel arguments, line 1: there is no {{nmae}}; write your own variables as {{vars.NAME}}\n"
		"    - {name: b, mac: \"52:54:00:00:00:02\", args+: \"{{nmae}}\"}\n"
		"                                                  ^~~~~~~~\n");
}

static void what_nodes_would_refuse_is_told_with_its_place(void **state)
{
	static const char *const expected[] = {
		"x.yaml:2:58: error: variable 1 of subnet lab has an invalid name: use",
		"x.yaml:5:31: error: kernel '../vmlinuz' is not relative to the image",
		"x.yaml:5:58: error: initrd '/abs/initrd' is not relative to the image",
		"x.yaml:6:21: error: image i@...: give 12 to 64 hexadecimal digits",
		"x.yaml:6:37: error: kernel has a backslash",
		"x.yaml:6:60: error: template 1 of profile q has an invalid name",
		"x.yaml:7:28: error: item 1 of the menu of profile m has no text",
		"x.yaml:8:46: error: group g: \"xx\" cannot match any MAC address",
		"x.yaml:10:19: error: mac 00:00:00:00:00:00 of host a cannot identify a machine",
		"x.yaml:11:41: error: mac 01:54:00:00:00:01 of host b cannot identify a machine",
		"x.yaml:11:73: error: hostname has a space at position 4",
		"x.yaml:12:38: error: reserved address 127.0.0.1 is not a valid unicast",
		"x.yaml:12:56: error: lease times of host d: shortest 0 s, default 3600 s",
		"x.yaml:13:3: error: host e has no mac, uuid, client id or circuit"};
	struct site *site = site_open("x.yaml",
		"images: [{name: i, from: x}]\n"
		"subnets: [{name: lab, cidr: 10.20.0.0/22, vars: {\"a b\": \"1\"}}]\n"
		"cluster: {lease: 1h}\n"
		"profiles:\n"
		"- {name: p, image: i, kernel: ../vmlinuz, initrd: [good, /abs/initrd]}\n"
		"- {name: q, image: \"i@12\", kernel: 'a\\b', templates: {a b: {text: x}}}\n"
		"- {name: m, menu: {items: [{profile: local}]}}\n"
		"groups: [{name: g, match: {mac: [\"52:54:*\", \"xx\"]}}]\n"
		"hosts:\n"
		"- {name: a, mac: \"00:00:00:00:00:00\"}\n"
		"- {name: b, mac: [\"52:54:00:00:00:01\", \"01:54:00:00:00:01\"], hostname: \"bad "
		"name!\"}\n"
		"- {name: d, client_id: \"text:x\", ip: 127.0.0.1, lease: 1h, lease_max: 10m}\n"
		"- {name: e}\n",
		true);

	(void)state;
	site_check(site, NULL);
	site_kit_check_remarks(site, expected, sizeof expected / sizeof expected[0]);
	site_close(site);
}

static void addresses_of_the_cluster_are_no_hosts(void **state)
{
	static const char *const expected[] = {
		"x.yaml:1:37: error: '10.0.0.6/22' does not match subnet s, which is 10.0.0.0/24",
		"x.yaml:1:50: warning: no subnet contains 10.9.0.1/24 in this file: the cluster must provide it",
		"x.yaml:1:63: error: service address 10.0.0.255 is the network, broadcast or gateway address",
		"x.yaml:1:75: error: service address 10.0.0.1 is the network, broadcast or gateway address of subnet s",
		"x.yaml:4:43: error: address 10.0.0.5 of host a is a service address",
		"x.yaml:5:43: error: address 10.0.0.7 of host b is the cluster's server address"};
	struct site *site = site_open("x.yaml",
		"cluster: {service_ip: [10.0.0.5/24, 10.0.0.6/22, 10.9.0.1/24, 10.0.0.255, "
		"10.0.0.1], server_id: 10.0.0.7}\n"
		"subnets: [{name: s, cidr: 10.0.0.0/24, gateway: 10.0.0.1}]\n"
		"hosts:\n"
		"- {name: a, mac: \"52:54:00:00:00:01\", ip: 10.0.0.5}\n"
		"- {name: b, mac: \"52:54:00:00:00:02\", ip: 10.0.0.7}\n",
		true);

	(void)state;
	site_check(site, NULL);
	site_kit_check_remarks(site, expected, sizeof expected / sizeof expected[0]);
	site_close(site);
}

/* The commands take it with a note, so the file that `export` writes of it is in order, too. */
static void what_hardly_anybody_means_is_a_warning(void **state)
{
	static const char *const expected[] = {
		"x.yaml:1:23: warning: service address 10.9.0.5 is in no subnet",
		"x.yaml:2:47: warning: a lease of 1s expires before many machines try to renew it; write 10s or more",
		"x.yaml:3:34: warning: 'd4:be' cannot match any MAC address: write a complete one, such as 52:54:00:aa:00:01, or d4:be:* to match",
		"x.yaml:4:42: warning: '525400aa0001' cannot match any MAC address: write a complete one, such as 52:54:00:aa:00:01\n"};
	struct site *site = site_open("x.yaml",
		"cluster: {service_ip: 10.9.0.5}\n"
		"subnets: [{name: s, cidr: 10.0.0.0/24, lease: 1s}]\n"
		"groups: [{name: a, match: {mac: \"d4:be\"}},\n"
		"  {name: b, match: {mac: [\"52:54:00:*\", \"525400aa0001\", "
		"\"52:54:00:aa:00:0?\"]}}]\n",
		true);

	(void)state;
	site_check(site, NULL);
	site_kit_check_remarks(site, expected, sizeof expected / sizeof expected[0]);
	assert_int_equal(site_errors(site), 0);
	site_close(site);
}

static void at_most_twenty_errors_are_told_and_the_rest_is_counted(void **state)
{
	char text[2000] = "cluster:\n", *report;
	struct site *site;

	(void)state;
	for (int i = 0; i < 30; i++) {
		size_t used = strlen(text);
		snprintf(text + used, sizeof text - used, "  key%d: 1\n", i);
	}
	site = site_open("x.yaml", text, true);
	assert_int_equal(site_errors(site), 30);
	report = site_kit_report(site);
	assert_non_null(strstr(report, "x.yaml:21:3: error: unknown key 'key19'"));
	assert_null(strstr(report, "key20"));
	assert_non_null(strstr(report, "and 10 more errors\n"));
	free(report);
	site_close(site);
}

static void an_option_that_is_refused_is_pointed_at(void **state)
{
	static const char *const expected[] = {
		"f:5:19: error: option 58 of the cluster is set by the server itself: leave it out\n"};
	struct site *site = site_open("f",
		"version: 1\ncluster:\n  options:\n    ntp-servers: [10.0.0.1]\n"
		"    renewal-time: 1m\n",
		true);

	(void)state;
	site_check(site, NULL);
	site_kit_check_remarks(site, expected, 1);
	site_close(site);
}

static void what_the_cluster_must_provide_hides_no_duplicate(void **state)
{
	static const char *const expected[] = {"f:2:62: warning: there is no group 'g'",
		"f:3:40: error: mac 52:54:00:00:00:01 is used twice: host z also has it (f:2)",
		"f:3:64: error: address 10.0.0.9 is used twice: host z also has it (f:2)"};
	struct site *site = site_open("f",
		"hosts:\n"
		"- {name: z, mac: '52:54:00:00:00:01', ip: 10.0.0.9, groups: [g]}\n"
		"- {name: a, mac: ['52:54:00:00:00:02','52:54:00:00:00:01'],ip: 10.0.0.9}\n",
		true);

	(void)state;
	site_check(site, NULL);
	site_kit_check_remarks(site, expected, sizeof expected / sizeof expected[0]);
	site_close(site);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(syntax_is_told_with_its_place),
		cmocka_unit_test(unknown_keys_and_names_get_a_suggestion),
		cmocka_unit_test(values_are_judged),
		cmocka_unit_test(what_the_cluster_must_provide_hides_no_duplicate),
		cmocka_unit_test(what_stands_twice_names_the_other_place),
		cmocka_unit_test(addresses_are_judged_by_their_subnets_and_pools),
		cmocka_unit_test(two_addresses_in_one_shared_network_get_a_warning),
		cmocka_unit_test(a_variable_that_no_level_gives_is_told_for_the_machine),
		cmocka_unit_test(the_profile_that_a_host_really_gets_is_judged),
		cmocka_unit_test(what_is_known_only_at_boot_is_not_held_against_a_host),
		cmocka_unit_test(arguments_of_a_level_are_judged_where_they_stand),
		cmocka_unit_test(what_nodes_would_refuse_is_told_with_its_place),
		cmocka_unit_test(addresses_of_the_cluster_are_no_hosts),
		cmocka_unit_test(what_hardly_anybody_means_is_a_warning),
		cmocka_unit_test(at_most_twenty_errors_are_told_and_the_rest_is_counted),
		cmocka_unit_test(an_option_that_is_refused_is_pointed_at),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
