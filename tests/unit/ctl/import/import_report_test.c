/* What an importer does not carry over is reported; what is harmless is not. */
#include "ctl/import/dhcpd/import_dhcpd.h"
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "ctl/import/kea/import_kea.h"
#include "ctl/import/source/old_load.h"
#include "proto/rule/field/rule.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define DNSMASQ                                                                                    \
	"port=0\ndhcp-range=10.0.0.10,10.0.0.99,255.255.255.0\ndhcp-option=3,10.0.0.1\n"           \
	"enable-tftp\ntftp-root=/srv/tftp\n"
#define SUBNET "subnet 10.0.0.0 netmask 255.255.255.0 { range 10.0.0.10 10.0.0.99; "
#define DHCPD  SUBNET "}\n"
#define ACME   "class \"acme\" { match if option vendor-class-identifier = \"Acme\"; "
#define HOST   "host a { hardware ethernet 2:0:0:0:0:1; "
#define KEA(global, subnet)                                                                        \
	"{\"Dhcp4\": {" global "\"subnet4\": [{" subnet "\"id\": 1, \"subnet\": \"10.0.0.0/24\", " \
	"\"pools\": [{\"pool\": \"10.0.0.10-10.0.0.99\"}]}]}}"
#define KEA_MAC  "\"hw-address\": \"02:00:00:00:00:01\""
#define KEA_NAME "\"option-data\": [{\"name\": \"host-name\", \"data\": \"b\"}]"

typedef int import_run(struct import *im, const struct import_source *sources, size_t count);

struct example {
	import_run *run;
	const char *text;
	const char *report; /* a part of a TODO or "left out"; NULL: there is none */
	const char *site;   /* a part of the site file; NULL: any */
	const char *tftp_server;
	const char *absent;  /* not a part of the site file; NULL: any */
	bool has_order_note; /* about the order in which hosts are looked up */
};

static bool has_remark(const struct import *im, bool is_note, const char *part)
{
	for (size_t i = 0; i < import_remark_count(im); i++) {
		const struct import_remark *remark = import_remark_at(im, i);

		if ((remark->kind == IMPORT_NOTE) == is_note && strstr(remark->text, part) != NULL)
			return true;
	}
	return false;
}

static bool holds(const struct example *example)
{
	struct import *im = import_new();
	const struct import_source source = {"x", example->text, strlen(example->text)};
	char *site = NULL;
	size_t size;
	FILE *out = open_memstream(&site, &size);

	import_no_files(im);
	if (example->tftp_server != NULL)
		old_load_set_server(im, example->tftp_server);
	assert_int_equal(example->run(im, &source, 1), 0);
	assert_int_equal(import_write(im, "test", out), 0);
	assert_int_equal(fclose(out), 0);
	bool is_right = (example->report != NULL ? has_remark(im, false, example->report)
						 : !has_remark(im, false, "")) &&
			has_remark(im, true, "matches one host") == example->has_order_note &&
			(example->site == NULL || strstr(site, example->site) != NULL) &&
			(example->absent == NULL || strstr(site, example->absent) == NULL);
	if (!is_right) {
		(void)fprintf(stderr, "%s\nbecame\n%s", example->text, site);
		import_report(im, stderr);
	}
	free(site);
	import_free(im);
	return is_right;
}

static void check(const struct example *examples, size_t count)
{
	size_t wrong = 0;

	for (size_t i = 0; i < count; i++)
		wrong += !holds(&examples[i]);
	assert_int_equal(wrong, 0);
}

static void dhcpd_loses_nothing_silently(void **state)
{
	static const struct example examples[] = {
		{import_dhcpd, DHCPD "ddns-update-style none; log-facility local7; allow bootp;",
			.report = NULL},
		{import_dhcpd, DHCPD "ddns-update-style interim;", .report = "DNS updates"},
		{import_dhcpd, DHCPD "omapi-port 7911;", .report = "lease file"},
		{import_dhcpd,
			"host a { dynamic; hardware ethernet 2:0:0:0:0:1; } host a { dynamic; deleted; }",
			.absent = "02:00"},
		{import_dhcpd,
			"group g { dynamic; } host a { dynamic; hardware ethernet 2:0:0:0:0:1; group \"g\"; }"
			"group g { dynamic; deleted; }",
			.report = "group g was deleted later"},
		{import_dhcpd,
			"host a { dynamic; hardware ethernet 2:0:0:0:0:1; supersede server.filename = gethostname(); }",
			.report = "computed values"},
		{import_dhcpd, DHCPD "local-port 6767;", .report = "local-port"},
		{import_dhcpd, DHCPD "allow leasequery;", .report = "leasequery"},
		{import_dhcpd, SUBNET "pool { allow dynamic bootp clients; range 10.0.0.200; } }",
			.report = "dynamic bootp"},
		{import_dhcpd, SUBNET "option subnet-mask 255.255.255.0; }", .report = NULL},
		{import_dhcpd, DHCPD "option subnet-mask 255.255.0.0;", .report = "netmask"},
		{import_dhcpd, DHCPD "option dhcp-parameter-request-list 1, 3;",
			.report = "option 55"},
		{import_dhcpd, DHCPD "option dhcp-renewal-time 60;", .site = "renew: 1m\n"},
		{import_dhcpd, DHCPD ACME "option dhcp-renewal-time 60; }",
			.report = "timer of 60 s"},
		{import_dhcpd, SUBNET "max-lease-time 600; }", .site = "    lease: 10m\n"},
		{import_dhcpd, DHCPD ACME "max-lease-time 600; }", .report = "lease time limited"},
		{import_dhcpd, DHCPD ACME "min-lease-time 50000; }",
			.report = "50000 s because of min-lease-time"},
		{import_dhcpd, DHCPD ACME "default-lease-time 60; }",
			.report = "300 s because of min-lease-time"},
		{import_dhcpd, SUBNET "deny unknown-clients; }" HOST "fixed-address 10.0.0.5; }",
			.report = NULL},
		{import_dhcpd,
			SUBNET "deny unknown-clients; }" HOST "fixed-address 10.0.1.5; }"
			       "subnet 10.0.1.0 netmask 255.255.255.0 { }",
			.report = "fixed address in another subnet, such as a"},
		{import_dhcpd,
			SUBNET "option routers 10.0.0.1;" HOST "fixed-address 10.0.1.5; } }"
			       "subnet 10.0.1.0 netmask 255.255.255.0 { }",
			.report = "10.0.1.5 is not in the subnet that encloses"},
		{import_dhcpd, DHCPD HOST "allow booting; } deny booting;",
			.report = "got a reply despite this"},
		{import_dhcpd,
			"deny unknown-clients;" SUBNET "allow unknown-clients; }"
			"subnet 10.0.1.0 netmask 255.255.255.0 { range 10.0.1.10; }",
			.site = "known: false\n      subnet: [net-10.0.1.0]\n    ignore: true"},
		{import_dhcpd, DHCPD "if packet(24, 1) = 1 { filename \"http://a/b\"; }",
			.report = "packet(24, 1)"},
		{import_dhcpd, DHCPD "filename \"http://a/b\"; option bootfile-name \"c\";",
			.report = "option 67"},
		{import_dhcpd, DHCPD "option space s; option s.a code 1 = text; option s.a \"a\";",
			.report = "did not send"},
		{import_dhcpd,
			DHCPD "option space s; option s.a code 209 = text; option s.a \"a\";"
			      "site-option-space \"s\";",
			.site = "pxelinux-config-file: a\n"},
		{import_dhcpd,
			DHCPD "option space s; option all code 175 = encapsulate s;"
			      "option s.a code 1 = text; option s.b code 2 = text;"
			      "option s.a \"a\";" HOST "option s.b \"b\"; }",
			.report = "sub-options of option 175"},
		{import_dhcpd,
			DHCPD "host a { host-identifier option uuid-guid "
			      "0:0:1:2:3:4:5:6:7:8:9:a:b:c:d:e:f; }",
			.site = "03020100-0504-0706-0809-0a0b0c0d0e0f"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

static void dnsmasq_loses_nothing_silently(void **state)
{
	static const struct example examples[] = {
		{import_dnsmasq, DNSMASQ "log-dhcp\nbind-interfaces\nno-resolv\n", .report = NULL},
		{import_dnsmasq, DNSMASQ "port=53\ndhcp-option=6\naddress=/a/10.0.0.2\n",
			.report = "not a DNS server"},
		{import_dnsmasq, DNSMASQ "bridge-interface=br0,tap0\n",
			.report = "bridge-interface"},
		{import_dnsmasq, DNSMASQ "dhcp-option=226,-2s\n", .site = "hex:ff:fe"},
		{import_dnsmasq, DNSMASQ "dhcp-host=02:00:00:00:00:01,N01\n",
			.site = "hostname: n01\n"},
		{import_dnsmasq, DNSMASQ "dhcp-generate-names\n", .report = "dhcp-generate-names"},
		{import_dnsmasq, DNSMASQ "dhcp-vendorclass=set:a,A\ndhcp-option=tag:a,3\n",
			.report = "did not get this"},
		{import_dnsmasq, DNSMASQ "domain=a.example,10.0.0.10,10.0.0.20\n",
			.report = "some addresses"},
		{import_dnsmasq, DNSMASQ "dhcp-range=tag:a,10.1.0.0,proxy,255.255.255.0\n",
			.report = "tag 'a'"},
		{import_dnsmasq, DNSMASQ "pxe-service=0,\"Raspberry Pi Boot\"\n",
			.site = "rpi: bootcode.bin\n"},
		{import_dnsmasq, DNSMASQ "pxe-service=x86PC,a,a\npxe-service=x86PC,b,b\n",
			.site = "timeout: 255\n"},
		{import_dnsmasq, DNSMASQ "dhcp-boot=a.efi\npxe-service=x86-64_EFI,b,b.efi\n",
			.report = "which of the two"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

static void kea_loses_nothing_silently(void **state)
{
	static const struct example examples[] = {
		{import_kea,
			KEA("\"lease-database\": {\"type\": \"memfile\"}, \"match-client-id\": false, "
			    "\"dhcp-ddns\": {\"enable-updates\": false},",
				"\"user-context\": {\"a\": 1},"),
			.report = NULL},
		{import_kea,
			"{\"Dhcp4\": {}, \"Dhcp6\": {\"valid-lifetime\": 1, \"interface-id\": \"x\"}}",
			.report = "interface-id"},
		{import_kea, KEA("", "\"loggers\": [1],"), .report = "loggers"},
		{import_kea, KEA("\"compatibility\": {\"exclude-first-last-24\": true},", ""),
			.report = "exclude-first-last-24"},
		{import_kea, KEA("\"lease-database\": {\"type\": \"mysql\"},", ""),
			.report = "lease-dump"},
		{import_kea, KEA("\"hosts-database\": {\"type\": \"mysql\"},", ""),
			.report = "hosts-database"},
		{import_kea, KEA("\"dhcp-ddns\": {\"enable-updates\": true},", ""),
			.report = "DNS updates"},
		{import_kea,
			KEA("\"hooks-libraries\": [{\"library\": \"libdhcp_run_script.so\"}],", ""),
			.report = "run_script"},
		{import_kea,
			"{\"Dhcp4\": {\"subnet4\": [{\"subnet\": \"10.0.0.0/24\", \"pools\": "
			"[{\"pool\": \"10.0.0.0/25\", \"option-data\": [{\"code\": 3, \"data\": \"10.0.0.200\"}]}], "
			"\"reservations\": [{\"hw-address\": \"02:00:00:00:00:01\", \"ip-address\": \"10.0.0.9\"}]}]}}",
			.report = "10.0.0.9 is in a pool"},
		{import_kea,
			"{\"Dhcp4\": {\"subnet4\": [{\"subnet\": \"10.0.0.0/24\", \"pools\": "
			"[{\"pool\": \"10.0.0.10-10.0.0.99\", \"client-class\": \"KNOWN\"}]}, {\"subnet\": \"10.0.1.0/24\", "
			"\"reservations\": [{\"hw-address\": \"02:00:00:00:00:01\"}]}]}}",
			.report = "was unknown in 10.0.0.0/24"},
		{import_kea, KEA("", "\"match-client-id\": true,"),
			.report = "identify: client-id"},
		{import_kea,
			KEA("\"match-client-id\": false,",
				"\"reservations\": [{\"client-id\": \"01:02\"}],"),
			.report = "did not use this reservation"},
		{import_kea,
			KEA("\"calculate-tee-times\": true, \"t1-percent\": 0.1, \"client-classes\": "
			    "[{\"name\": \"a\", \"test\": \"option[60].hex == 'A'\", "
			    "\"valid-lifetime\": 1000}],",
				""),
			.report = "timer of 100 s", .site = "renew: 12m\n"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

static void a_client_identifier_that_won_over_a_mac_is_reported(void **state)
{
	static const struct example examples[] = {
		{import_dhcpd,
			DHCPD HOST "} host b { option dhcp-client-identifier 1:2:0:0:0:0:1; }",
			.report = "MAC address of host a"},
		{import_dhcpd, DHCPD HOST "} host b { option dhcp-client-identifier \"b\"; }",
			.has_order_note = true},
		{import_dhcpd, DHCPD HOST "option dhcp-client-identifier 1:2:0:0:0:0:1; }",
			.report = NULL},
		{import_dnsmasq,
			DNSMASQ
			"dhcp-host=02:00:00:00:00:01,a\ndhcp-host=id:01:02:00:00:00:00:01,b\n",
			.report = "MAC address of host a"},
		{import_dnsmasq, DNSMASQ "dhcp-host=02:00:00:00:00:01,a\ndhcp-host=id:b,b\n",
			.has_order_note = true},
		{import_dnsmasq, DNSMASQ "dhcp-host=id:a,a\ndhcp-host=id:b,b\n", .report = NULL},
		{import_kea,
			KEA("", "\"reservations\": [{" KEA_MAC
				"}, {\"client-id\": \"01:02:00:00:00:00:01\"}],"),
			.report = NULL},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

static void another_host_name_than_before_is_reported(void **state)
{
	static const struct example examples[] = {
		{import_dnsmasq,
			DNSMASQ "dhcp-host=02:00:00:00:00:01,set:t,A\ndhcp-option=tag:t,12,b\n",
			.report = "hostname: overrides it"},
		{import_dnsmasq,
			DNSMASQ
			"dhcp-host=02:00:00:00:00:01,A\ndhcp-host=02:00:00:00:00:02,set:t\ndhcp-option=tag:t,12,b\n",
			.report = NULL},
		/* Without hostname:, the option overrides the name in the cluster, too. */
		{import_dnsmasq, DNSMASQ "dhcp-host=02:00:00:00:00:01,a\ndhcp-option=12,b\n",
			.report = NULL},
		{import_dnsmasq, DNSMASQ "dhcp-host=02:00:00:00:00:01,a\ndhcp-option=12\n",
			.report = "withheld the names"},
		{import_dnsmasq, DNSMASQ "dhcp-option=12\n", .report = NULL},
		{import_kea, KEA("", "\"reservations\": [{" KEA_MAC "," KEA_NAME "}],"),
			.report = "its own name", .site = "hostname: b\n"},
		{import_kea, KEA("", KEA_NAME ","), .report = "its own name"},
		{import_kea,
			KEA("", "\"reservations\": [{" KEA_MAC
				", \"hostname\": \"a.example\"," KEA_NAME "}],"),
			.site = "hostname: a.example\n"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

#define DNSMASQ6 "port=0\ndhcp-range=2001:db8::100,2001:db8::1ff\n"
#define SUBNET6  "subnet6 2001:db8::/64 { "
#define RANGE6   "range6 2001:db8::100 2001:db8::1ff; "
#define KEA6(global, subnet)                                                                       \
	"\"Dhcp6\": {" global "\"subnet6\": [{" subnet "\"subnet\": \"2001:db8::/64\"}]}}"
#define KEA4_WITH(host)                                                                            \
	"{\"Dhcp4\": {\"subnet4\": [{\"subnet\": \"10.0.0.0/24\", \"reservations\": [{" KEA_MAC    \
		host "}]}]},"
#define KEA6_WITH(host) KEA6("", "\"reservations\": [{" KEA_MAC host "}],")
#define MODE            "set dhcpv6:"
#define WITHHELD        "    quirks:\n      tell_name: false\n"

static void ipv6_hosts_get_no_invented_name_and_lose_none_silently(void **state)
{
	static const struct example examples[] = {
		{import_kea, "{" KEA6_WITH(""), MODE, .site = WITHHELD},
		{import_dnsmasq, DNSMASQ6 "dhcp-host=02:00:00:00:00:01,[2001:db8::5]\n", MODE,
			.site = WITHHELD},
		{import_dhcpd, SUBNET6 RANGE6 "}" HOST "fixed-address6 2001:db8::5; }", MODE,
			.site = WITHHELD},
		{import_kea, "{" KEA6_WITH(", \"hostname\": \"a\""), MODE, .site = "hostname: a\n",
			.absent = "name from"},
		{import_kea, KEA4_WITH(", \"hostname\": \"a\"") KEA6_WITH(", \"hostname\": \"a\""),
			MODE, .absent = "name from"},
		{import_kea, KEA4_WITH(", \"hostname\": \"a\"") KEA6_WITH(", \"hostname\": \"b\""),
			.report = "host name b is not imported"},
		{import_kea, KEA4_WITH("") KEA6_WITH(", \"hostname\": \"b\""),
			.report = "this one has none"},
		{import_kea, KEA4_WITH(", \"hostname\": \"a\"") KEA6_WITH(""),
			.report = "only by DHCPv4"},
		{import_dnsmasq, DNSMASQ DNSMASQ6 "dhcp-host=02:00:00:00:00:01,[2001:db8::5],a\n",
			.report = "only by DHCPv6"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

/* Each was compared with the replies of the real server. */
static void ipv6_loses_nothing_silently(void **state)
{
	static const struct example examples[] = {
		{import_dhcpd, SUBNET6 RANGE6 "deny unknown-clients; }" HOST "deny booting; }",
			MODE, .absent = "ignore: true"},
		{import_dhcpd,
			SUBNET6 "pool6 { " RANGE6 "default-lease-time 900; } }" HOST
				"default-lease-time 43200; }",
			.report = "had another lease"},
		{import_dhcpd,
			SUBNET6 "option dhcp6.name-servers ::1; pool6 { " RANGE6
				"option dhcp6.name-servers ::2; } }" HOST
				"option dhcp6.name-servers ::1; }",
			.report = "had another DHCPv6 option 23"},
		{import_dhcpd,
			SUBNET6 "pool6 { " RANGE6 "option dhcp6.name-servers ::2; } }" HOST
				"option dhcp6.name-servers ::1; }",
			MODE, .absent = "had another"},
		{import_dhcpd, SUBNET6 RANGE6 "option dhcp6.sntp-servers ::1; }",
			.report = "both options 31 and 56"},
		{import_dhcpd, SUBNET6 RANGE6 "}" HOST "option dhcp6.rapid-commit; }",
			.report = "only for whole IPv6 subnets"},
		{import_dnsmasq, DNSMASQ6 "domain=lab.example\n", .report = "option 39"},
		{import_dnsmasq, DNSMASQ DNSMASQ6 "dhcp-reply-delay=2\n",
			.report = "also applies to DHCPv6"},
		{import_dnsmasq, DNSMASQ DNSMASQ6 "dhcp-host=02:00:00:00:00:01,[2001:db8::5],2h\n",
			.report = "applies to all of its addresses"},
		{import_dnsmasq, DNSMASQ6 "dhcp-host=02:00:00:00:00:01,[2001:db8::4/126]\n",
			.report = "only the first is reserved"},
		{import_dnsmasq,
			DNSMASQ6 "dhcp-option=tag:dhcpv6,option6:dns-server,[2001:db8::53]\n", MODE,
			.site = "2001:db8::53"},
		{import_dnsmasq, DNSMASQ6 "dhcp-option=option6:82,600\n",
			.report = "its standard format"},
		{import_kea, "{" KEA6("\"t1-percent\": 0.25,", ""), .report = "preferred lifetime",
			.site = "renew: 30m\n"},
		{import_kea,
			"{" KEA6(
				"\"option-data\": [{\"space\": \"vendor-9\", \"code\": 1, \"data\": \"ab\"}],",
				""),
			.report = "request option 17"},
		{import_kea, "{" KEA6("\"mac-sources\": [\"remote-id\"],", ""),
			.report = "mac-sources"},
		{import_kea, "{" KEA6("", "\"client-class\": \"VENDOR_CLASS_a\","),
			.report = "Here it serves all"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

#define OWN  DNSMASQ "listen-address=10.0.0.5\n"
#define IPXE "dhcp-match=set:ipxe,175\ndhcp-boot=ipxe.efi\ndhcp-boot=tag:ipxe,"

static void nothing_about_booting_changes_silently(void **state)
{
	static const struct example examples[] = {
		{import_dnsmasq, DNSMASQ, .site = "/srv/tftp"},
		{import_dnsmasq, "enable-tftp\n", .report = "copy the old TFTP"},
		{import_dnsmasq, "tftp-root=/srv/tftp\n", .absent = "/srv/tftp"},
		{import_dnsmasq, DNSMASQ "tftp-root=/b,eth1\n", .report = "single interface"},
		{import_dnsmasq, DNSMASQ "tftp-unique-root=mac\n", .report = "tftp-unique-root"},
		{import_dnsmasq, DNSMASQ "tftp-lowercase\n", .report = NULL},
		{import_dnsmasq, DNSMASQ "dhcp-boot=/srv/tftp/a.0\n", .site = "any: a.0"},
		{import_dnsmasq, DNSMASQ "dhcp-boot=/srv/tftp2/a.0\n", .site = "srv/tftp2/a.0"},
		{import_dnsmasq, DNSMASQ IPXE "https://a.example/b\n", .site = "any: ipxe.efi"},
		{import_dnsmasq, OWN IPXE "http://10.0.0.5/b\n", .report = "${next-server}"},
		{import_dnsmasq, OWN IPXE "http://${next-server}/b,,10.0.0.5\n",
			.report = "${next-server}", .site = "ipxe: \"http://10.0.0.5/b"},
		{import_dnsmasq, OWN IPXE "tftp://10.0.0.5/b\n", .report = "still leads"},
		{import_dnsmasq, OWN IPXE "tftp://${next-server}/b\n", .report = NULL},
		{import_dnsmasq, OWN "dhcp-option=66,\"10.0.0.5\"\n", .report = "still leads"},
		{import_dnsmasq, OWN "dhcp-option=150,10.0.0.5,10.0.0.6\n",
			.report = "still leads"},
		{import_dnsmasq, OWN "dhcp-option=150,10.0.0.6\n", .report = NULL},
		{import_dnsmasq, DNSMASQ "dhcp-option=150,10.0.0.6\n", .report = "still leads"},
		{import_dnsmasq, OWN "dhcp-option=210,tftp://10.0.0.5/\n", .report = "still leads"},
		{import_dnsmasq, DNSMASQ "dhcp-option=210,/srv/tftp/\n", .report = "relative"},
		{import_dhcpd, DHCPD "next-server 10.0.0.5;", .report = "copy the old TFTP",
			.tftp_server = "10.0.0.5"},
		{import_kea, KEA("", "\"next-server\": \"10.0.0.5\", "),
			.report = "copy the old TFTP", .tftp_server = "10.0.0.5"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

#define ROOTLESS "port=0\ndhcp-range=10.0.0.10,10.0.0.99,255.255.255.0\ndhcp-option=3,10.0.0.1\n"
#define STAGES(first, second)                                                                      \
	DHCPD "if option user-class = \"iPXE\" { filename \"" second                               \
	      "\"; } else { filename \"" first "\"; }"
#define MENU   "http://10.0.0.5/menu"
#define CHAINS "chain " MENU

static void two_stages_of_ipxe_need_no_tftp_root(void **state)
{
	static const struct example examples[] = {
		{import_dhcpd, STAGES("undionly.kpxe", MENU), .site = CHAINS, .absent = "from:"},
		{import_dhcpd, STAGES("undionly.kpxe", MENU) "next-server 10.0.0.5;",
			.site = "set next-server 10.0.0.5", .absent = "from:"},
		{import_dhcpd, STAGES("undionly.kpxe", MENU) "next-server 10.0.0.5;",
			.site = CHAINS, .tftp_server = "10.0.0.5", .absent = "from:"},
		{import_dnsmasq,
			ROOTLESS
			"enable-tftp\ndhcp-match=set:i,175\ndhcp-boot=undionly.kpxe\ndhcp-boot=tag:i," MENU,
			.site = CHAINS, .absent = "from:"},
		{import_kea,
			KEA("\"next-server\": \"10.0.0.5\", \"client-classes\": [{\"name\": \"i\", \"test\": "
			    "\"option[77].hex == 'iPXE'\", \"boot-file-name\": \"" MENU
			    "\"}, {\"name\": \"r\", "
			    "\"test\": \"option[93].hex == 0x0000\", \"boot-file-name\": \"undionly.kpxe\"}], ",
				""),
			.site = CHAINS, .absent = "from:"},
		/* Any other file needs the root, which then has the site's iPXE too. */
		{import_dhcpd, STAGES("undionly.kpxe", "menu.ipxe"), .report = "copy the old TFTP",
			.site = "any: undionly.kpxe"},
		{import_dhcpd, STAGES("undionly.kpxe", "tftp://${next-server}/menu"),
			.report = "copy the old TFTP", .site = "any: undionly.kpxe"},
		{import_dhcpd, STAGES("undionly.kpxe", MENU) HOST "filename \"pxelinux.0\"; }",
			.report = "copy the old TFTP", .site = "any: undionly.kpxe"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

static void one_tftp_server_is_replaced_and_others_are_kept(void **state)
{
	static const char boot[] = DNSMASQ "dhcp-boot=a.0,,10.0.0.5\n";
	static const char kept[] = "next_server: 10.0.0.5\n    nbp:\n      any: a.0\n";
	static const char moved[] = "image: tftp\n    nbp:\n      any: a.0\n";
	static const struct example examples[] = {
		{import_dnsmasq, boot, .report = "10.0.0.5 is replaced", .site = moved},
		{import_dnsmasq, boot, .site = moved, .tftp_server = "10.0.0.5"},
		{import_dnsmasq, boot, .report = "no next-server 10.0.0.4", .site = moved,
			.tftp_server = "10.0.0.4,10.0.0.5"},
		{import_dnsmasq, boot, .site = kept, .tftp_server = "none"},
		{import_dnsmasq, DNSMASQ "dhcp-boot=a.0,,10.0.0.5\nlisten-address=10.0.0.1\n",
			.site = kept},
		{import_dhcpd, DHCPD "next-server tftp.example; filename \"a.0\";",
			.report = "tftp.example is a name", .tftp_server = "none"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

#define TWO6     "subnet6 2001:db8::/64 { } subnet6 fd00::/64 { } "
#define BOTH6    HOST "fixed-address6 2001:db8::5, fd00::5; }"
#define RANGES6  "port=0\ndhcp-range=2001:db8::10,2001:db8::99\ndhcp-range=fd00::10,fd00::99\n"
#define HOST_MAC "dhcp-host=02:00:00:00:00:01,"
#define KEA6_HOST(more)                                                                            \
	"{\"Dhcp6\": {\"reservations-global\": true, \"shared-networks\": [{\"name\": \"n\", "     \
	"\"subnet6\": [{\"id\": 1, \"subnet\": \"2001:db8::/64\"}, "                               \
	"{\"id\": 2, \"subnet\": \"fd00::/64\"}]}], \"reservations\": [{" KEA_MAC ", " more "}]}}"

static void a_second_address_of_a_host_is_not_lost_silently(void **state)
{
	static const struct example examples[] = {
		{import_dnsmasq, RANGES6 HOST_MAC "[2001:db8::5],[fd00::5]\n",
			.report = "leased both"},
		{import_dnsmasq, RANGES6 HOST_MAC "[2001:db8::5]\n" HOST_MAC "[fd00::5]\n",
			.report = "leased both"},
		{import_dnsmasq, RANGES6 HOST_MAC "[::5]\n", .report = "leased both"},
		{import_dnsmasq, RANGES6 HOST_MAC "[fd00::5],[fd00::6]\n",
			.report = "fd00::6: a host has one"},
		{import_dnsmasq, RANGES6 HOST_MAC "[fd00::4/126]\n", .report = "only the first"},
		{import_dnsmasq, DNSMASQ HOST_MAC "10.0.0.5,10.0.0.6\n",
			.report = "10.0.0.5: dnsmasq used only"},
		{import_dhcpd, "shared-network n { " TWO6 "}" BOTH6,
			.report = "one shared network"},
		{import_dhcpd, TWO6 BOTH6, MODE, .absent = "only one"},
		{import_dhcpd, TWO6 HOST "fixed-address6 fd00::5, fd00::6; }",
			.report = "fd00::6: a host has one"},
		{import_dhcpd, TWO6 HOST "fixed-prefix6 fd01::/56; }", .report = "delegate"},
		{import_dhcpd, DHCPD HOST "fixed-address 10.0.0.5, 10.0.0.6; }",
			.report = "10.0.0.6: a host has one", .absent = "10.0.0.6"},
		{import_dhcpd,
			"shared-network n { " DHCPD
			"subnet 10.0.1.0 netmask 255.255.255.0 { } }" HOST
			"fixed-address 10.0.1.5, 10.0.0.5; }",
			.report = "one shared network"},
		{import_kea, KEA6_HOST("\"ip-addresses\": [\"2001:db8::5\", \"fd00::5\"]"),
			.report = "one shared network"},
		{import_kea, KEA6_HOST("\"prefixes\": [\"fd01::/56\"]"), .report = "delegate"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

static void exactly_one_lease_file_satisfies_omapi_port(void **state)
{
	static const char conf[] = DHCPD "omapi-port 7911;";
	static const char leases[] =
		"# The format of this file is documented in the dhcpd.leases(5) manual page.\n"
		"server-duid \"x\";\n";
	const struct import_source sources[] = {{"dhcpd.conf", conf, sizeof conf - 1},
		{"dhcpd.leases", leases, sizeof leases - 1},
		{"dhcpd.leases~", leases, sizeof leases - 1}};

	(void)state;
	for (size_t count = 1; count <= 3; count++) {
		struct import *im = import_new();

		import_no_files(im);
		assert_int_equal(import_dhcpd(im, sources, count), 0);
		assert_int_equal(has_remark(im, false, "lease file"), count != 2);
		import_free(im);
	}
}

#define SECOND(tag) "dhcp-range=" tag "10.0.1.10,10.0.1.99,255.255.255.0\n"
#define PLAIN       "port=0\ndhcp-option=3,10.0.0.1\n"
#define FIRST(tag)  "dhcp-range=" tag "10.0.0.10,10.0.0.99,255.255.255.0\n"
#define TWO         PLAIN "interface=eth0,eth1\n"
#define RESERVED    "dhcp-host=02:00:00:00:00:01,10.0.0.5\n"

static void a_tag_that_the_server_sets_itself_is_converted_or_reported(void **state)
{
	static const struct example examples[] = {
		{import_dnsmasq, TWO FIRST("tag:eth0,") SECOND("tag:eth1,"), .absent = "only:"},
		{import_dnsmasq, TWO FIRST("eth0,") SECOND("set:eth1,") "dhcp-option=eth1,40,b",
			.site = "10.0.1.99\n    options:\n      nis-domain: b"},
		{import_dnsmasq, TWO FIRST("tag:eth0,") SECOND("") "dhcp-option=tag:eth0,40,a",
			.report = "'eth0' is the name of an interface"},
		{import_dnsmasq, TWO FIRST("") SECOND("") "dhcp-boot=tag:!eth0,a",
			.report = "'eth0' is the name of an interface"},
		{import_dnsmasq,
			PLAIN "interface=eth0\nlisten-address=10.0.1.1\n" FIRST("")
				SECOND("") "dhcp-option=tag:eth0,40,a",
			.report = "'eth0' is the name of an interface"},
		{import_dnsmasq,
			TWO "no-dhcp-interface=eth1\n" FIRST("tag:eth0,") SECOND("tag:eth1,"),
			.report = "a range is for that interface"},
		{import_dnsmasq, TWO "except-interface=eth1\n" FIRST("") SECOND("tag:eth1,"),
			.report = "a range is for that interface"},
		{import_dnsmasq, TWO "no-dhcp-interface=eth1\n" FIRST("tag:eth0,"), .report = NULL},
		{import_dnsmasq, TWO FIRST("tag:!eth0,"), .site = "10.0.0.99", .absent = "only:"},
		{import_dnsmasq,
			TWO FIRST("tag:!eth1,") SECOND("tag:eth1,") "dhcp-option=tag:eth0,40,a",
			.site = "10.0.0.99\n    options:\n      nis-domain: a", .absent = "match:"},
		{import_dnsmasq,
			TWO "interface=eth2\n" FIRST("tag:!eth1,")
				SECOND("tag:eth1,") "dhcp-option=tag:!eth1,40,a",
			.site = "10.0.0.99\n    options:\n      nis-domain: a", .absent = "match:"},
		{import_dnsmasq, TWO FIRST("") SECOND("tag:eth1,") "dhcp-option=tag:!eth1,40,a",
			.report = "'eth1' is the name of an interface", .site = "match:"},
		{import_dnsmasq, PLAIN "interface=eth0\n" FIRST("tag:!eth0,"),
			.report = "excludes the interface eth0", .absent = "10.0.0.99"},
		{import_dnsmasq,
			TWO "interface=eth2\n" FIRST(
				"tag:!eth1,") "dhcp-range=tag:eth1,10.0.0.200,10.0.0.209",
			.report = "interfaces !eth1 and eth1"},
		{import_dnsmasq, TWO "no-dhcpv4-interface=eth0\n" FIRST("tag:eth0,"),
			.report = "a range is for that interface"},
		{import_dnsmasq, TWO "no-dhcpv6-interface=eth0\n" FIRST("tag:eth0,"),
			.report = NULL},
		{import_dnsmasq,
			TWO
			"no-dhcpv6-interface=eth0\ndhcp-range=tag:eth0,2001:db8::10,2001:db8::99",
			.report = "a range is for that interface"},
		{import_dnsmasq, TWO FIRST("tag:eth0,") "dhcp-range=tag:eth1,10.0.0.200,10.0.0.209",
			.report = "interfaces eth0 and eth1"},
		{import_dnsmasq, TWO FIRST("tag:eth0,") "dhcp-mac=set:eth1,02:*:*:*:*:*",
			.report = "only as the name of an interface"},
		{import_dnsmasq,
			TWO FIRST("tag:eth0,") "dhcp-range=tag:eth1,2001:db8::10,2001:db8::99",
			.report = "dhcpv6", .absent = "only:"},
		{import_dnsmasq,
			TWO FIRST(
				"tag:eth0,") "dhcp-range=2001:db8::10,2001:db8::99\ndhcp-option=tag:eth1,option6:24,a",
			.report = "'eth1' is the name of an interface"},
		{import_dnsmasq, PLAIN FIRST("tag:eth0,"),
			.report = "may be the name of an interface"},
		{import_dnsmasq, PLAIN "interface=eth*\n" FIRST("tag:eth0,"),
			.report = "may be the name of an interface"},
		{import_dnsmasq, PLAIN FIRST("") "dhcp-ignore=tag:known-othernet",
			.report = "in another subnet"},
		{import_dnsmasq, PLAIN FIRST("") "dhcp-option=tag:cpewan-id,40,a",
			.report = "TR-069"},
		{import_dnsmasq, PLAIN FIRST("") "tag-if=set:ppp,tag:ppp*", .report = "patterns"},
		{import_dnsmasq, PLAIN FIRST("") "dhcp-ignore=tag:bootp",
			.report = "matching: bootp"},
		{import_dnsmasq, PLAIN FIRST("") SECOND("") RESERVED "dhcp-ignore=tag:!known",
			.report = "was unknown in 10.0.1.0/24"},
		{import_dnsmasq, PLAIN FIRST("tag:known,") SECOND("") RESERVED,
			.site = "only: [known"},
		{import_dnsmasq,
			PLAIN FIRST("") "dhcp-range=10.0.1.0,static,255.255.255.0\n" RESERVED
					"dhcp-ignore=tag:!known",
			.site = "ignore: true"},
		{import_kea,
			"{\"Dhcp4\": {\"client-classes\": [{\"name\": \"UNKNOWN\", \"valid-lifetime\": 600}], "
			"\"subnet4\": [{\"subnet\": \"10.0.0.0/24\", \"pools\": [{\"pool\": \"10.0.0.0/25\"}]}, "
			"{\"subnet\": \"10.0.1.0/24\", \"reservations\": [{" KEA_MAC "}]}]}}",
			.report = "was unknown in 10.0.0.0/24"},
		{import_kea, KEA("", "\"client-class\": \"BOOTP\","), .report = "matching: BOOTP"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

#define HA(mode, role)                                                                                             \
	"\"hooks-libraries\": [{\"library\": \"/usr/lib/libdhcp_ha.so\", \"parameters\": {\"high-availability\": " \
	"[{\"mode\": \"" mode "\", \"peers\": [{\"name\": \"a\", \"role\": \"primary\"}, "                         \
	"{\"name\": \"b\", \"role\": \"" role "\"}]}]}}],"
#define BALANCED     HA("load-balancing", "secondary")
#define ONLY(name)   "\"client-class\": \"" name "\","
#define HA_B(fields) "\"client-classes\": [{" fields "\"name\": \"HA_b\"}],"

static void only_the_ha_hook_opens_the_pools_of_its_classes(void **state)
{
	static const struct example examples[] = {
		{import_kea, KEA("", ONLY("HA_b")), .report = "matching: HA_b", .site = "only:"},
		{import_kea, KEA(HA_B(""), ONLY("HA_b")), .report = "matching: HA_b",
			.site = "only:"},
		{import_kea, KEA(BALANCED, ONLY("HA_c")), .report = "matching: HA_c",
			.site = "only:"},
		{import_kea, KEA(HA("hot-standby", "standby"), ONLY("HA_b")),
			.report = "matching: HA_b", .site = "only:"},
		{import_kea, KEA(HA("hot-standby", "standby"), ONLY("HA_a")), .site = "10.0.0.99",
			.absent = "only:"},
		{import_kea, KEA(BALANCED HA_B(""), ONLY("HA_b")), .site = "10.0.0.99",
			.absent = "only:"},
		{import_kea, KEA(BALANCED HA_B("\"valid-lifetime\": 600,"), ""),
			.report = "only half of the clients"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

/* DNS updates and the hosts file read only this setting. */
static void a_global_domain_is_the_domain_of_each_subnet(void **state)
{
	static const struct example examples[] = {
		{import_dnsmasq, PLAIN FIRST("") "domain=a.example\ndhcp-option=15,b.example",
			.site = "    domain: b.example\n", .absent = "domain-name"},
		{import_dhcpd, "option domain-name \"a.example\";" DHCPD,
			.site = "    domain: a.example\n", .absent = "domain-name"},
		{import_dhcpd,
			"option domain-name \"a.example\";" SUBNET
			"option domain-name \"b.example\"; }",
			.site = "    domain: b.example\n", .absent = "a.example"},
		{import_kea, KEA("\"option-data\": [{\"code\": 15, \"data\": \"a.example\"}],", ""),
			.site = "    domain: a.example\n", .absent = "domain-name"},
	};

	(void)state;
	check(examples, sizeof examples / sizeof examples[0]);
}

static void too_many_hosts_end_the_import_with_the_limit(void **state)
{
	static const struct {
		import_run *run;
		const char *head, *before, *after, *tail;
	} servers[] = {{import_dnsmasq, "", "dhcp-host=", "\n", ""},
		{import_dhcpd, "", "host a { hardware ethernet ", "; }\n", ""},
		{import_kea,
			"{\"Dhcp4\": {\"subnet4\": [{\"subnet\": \"10.0.0.0/8\", \"reservations\": [",
			"{\"hw-address\": \"", "\"},\n", "]}]}}"}};

	(void)state;
	for (size_t i = 0; i < sizeof servers / sizeof servers[0]; i++) {
		struct import *im = import_new();
		char *text = NULL;
		size_t size;
		FILE *out = open_memstream(&text, &size);

		(void)fputs(servers[i].head, out);
		for (unsigned host = 0; host < RULE_HOSTS_MAX + 2; host++)
			(void)fprintf(out, "%s02:00:00:%02x:%02x:%02x%s", servers[i].before,
				host >> 16, (host >> 8) & 255, host & 255, servers[i].after);
		(void)fputs(servers[i].tail, out);
		assert_int_equal(fclose(out), 0);
		assert_int_equal(
			servers[i].run(im, &(struct import_source){"x", text, size}, 1), -E2BIG);
		assert_true(has_remark(im, false, "at most 100000 hosts"));
		assert_int_equal(import_count(im, IMPORT_LEFT_OUT), 1);
		free(text);
		import_free(im);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dhcpd_loses_nothing_silently),
		cmocka_unit_test(dnsmasq_loses_nothing_silently),
		cmocka_unit_test(kea_loses_nothing_silently),
		cmocka_unit_test(a_tag_that_the_server_sets_itself_is_converted_or_reported),
		cmocka_unit_test(only_the_ha_hook_opens_the_pools_of_its_classes),
		cmocka_unit_test(a_global_domain_is_the_domain_of_each_subnet),
		cmocka_unit_test(too_many_hosts_end_the_import_with_the_limit),
		cmocka_unit_test(a_client_identifier_that_won_over_a_mac_is_reported),
		cmocka_unit_test(another_host_name_than_before_is_reported),
		cmocka_unit_test(ipv6_hosts_get_no_invented_name_and_lose_none_silently),
		cmocka_unit_test(ipv6_loses_nothing_silently),
		cmocka_unit_test(a_second_address_of_a_host_is_not_lost_silently),
		cmocka_unit_test(exactly_one_lease_file_satisfies_omapi_port),
		cmocka_unit_test(nothing_about_booting_changes_silently),
		cmocka_unit_test(two_stages_of_ipxe_need_no_tftp_root),
		cmocka_unit_test(one_tftp_server_is_replaced_and_others_are_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
