/* What dnsmasq 2.90 answers, and what its configuration says once it is read: the same. Each answer
 * here was seen from dnsmasq itself (tests/lab/migration/support/old_server.py), without what it
 * tells everybody. */
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "proto/base/text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct question {
	const char *ask, *answer;
};

/* --- asking, in the words of tests/lab/migration/support/ask.py --- */

static void send_firmware(struct old_asker *asker, bool is_uefi, bool is_ipxe)
{
	static const uint8_t features[] = {0x13, 1, 1, 0x27, 1, 1};
	const uint8_t arch[] = {0, is_uefi ? 7 : 0};
	const char *class =
		is_uefi ? "PXEClient:Arch:00007:UNDI:003016" : "PXEClient:Arch:00000:UNDI:002001";

	old_asker_send(asker, 60, class, strlen(class));
	old_asker_send(asker, 93, arch, sizeof arch);
	if (is_ipxe) {
		old_asker_send(asker, 77, "iPXE", 4);
		old_asker_send(asker, 175, features, sizeof features);
	}
}

/* "rom-bios mac=52:54:00:00:00:02 relay=10.2.0.1" */
static struct old_asker asker_of(const struct old *old, const char *ask)
{
	struct old_asker asker = {.mac_bytes = 6};
	const char *mac = strstr(ask, "mac="), *relay = strstr(ask, "relay=");
	const char *circuit = strstr(ask, "circuit="), *id = strstr(ask, "client-id=");
	uint32_t ip = 0x0a4d0001;
	uint8_t data[64] = {1};
	bool any[64];

	if (strncmp(ask, "os", 2) == 0)
		old_asker_send(&asker, 12, "machine", 7);
	else
		send_firmware(&asker, strstr(ask, "-x64") != NULL, strstr(ask, "ipxe") != NULL);
	assert_true(mac == NULL || dnsmasq_hex(strndupa(mac + 4, 17), asker.mac, any, 16) == 6);
	if (id != NULL)
		old_asker_send(&asker, 61, data,
			dnsmasq_hex(strndupa(id + 10, strcspn(id + 10, " ")), data, any, 64));
	if (circuit != NULL) {
		data[1] = (uint8_t)strcspn(circuit + 8, " ");
		memcpy(data + 2, circuit + 8, data[1]);
		old_asker_send(&asker, 82, data, 2u + data[1]);
	}
	assert_true(relay == NULL ||
		    text_ip4_parse(strndupa(relay + 6, strcspn(relay + 6, " ")), &ip) == 0);
	for (const struct old_scope *at = old->first[OLD_SUBNET]; at != NULL; at = at->next)
		if ((ip & text_ip4_mask(at->prefix)) == at->network)
			asker.subnet = at;
	return asker;
}

static int by_code(const void *a, const void *b)
{
	const struct old_value *one = *(const struct old_value *const *)a;
	const struct old_value *other = *(const struct old_value *const *)b;

	return (one->option.code > other->option.code) - (one->option.code < other->option.code);
}

/* "pxelinux.0@10.77.0.9 3=0a4d0001"; "silent" */
static char *answer_of(const struct old *old, const char *ask)
{
	const struct old_asker asker = asker_of(old, ask);
	struct old_answer answer;
	char *text = NULL, hex[2 * 255 + 1];
	size_t size;
	FILE *out = open_memstream(&text, &size);

	old_ask(old, &asker, &answer);
	if (answer.said[OLD_BOOT_FILE] != NULL)
		fprintf(out, "%s@%s ", answer.said[OLD_BOOT_FILE]->text,
			answer.said[OLD_BOOT_SERVER]->text);
	qsort(answer.option, answer.option_count, sizeof answer.option[0], by_code);
	for (size_t i = 0; i < answer.option_count; i++)
		fprintf(out, "%u=%s ", answer.option[i]->option.code,
			text_hex_format(
				answer.option[i]->data, answer.option[i]->size, hex, sizeof hex));
	fclose(out);
	if (answer.said[OLD_SILENT] != NULL && answer.said[OLD_SILENT]->number == 1) {
		free(text);
		return strdup("silent");
	}
	text[strlen(text) > 0 ? strlen(text) - 1 : 0] = '\0';
	return text;
}

static void check(const char *conf, const struct question *questions, size_t count)
{
	struct import *im = import_new();
	const struct import_source source = {"dnsmasq.conf", conf, strlen(conf)};
	int result;
	const struct old *old = dnsmasq_old(im, &source, 1, &result);

	assert_int_equal(result, 0);
	for (size_t i = 0; i < count; i++) {
		char *answer = answer_of(old, questions[i].ask);

		if (strcmp(answer, questions[i].answer) != 0)
			print_error("%s\n", questions[i].ask);
		assert_string_equal(answer, questions[i].answer);
		free(answer);
	}
	import_free(im);
}
#define CHECK(conf, questions) check(conf, questions, sizeof(questions) / sizeof(questions)[0])

/* --- what is said to whom --- */

static void of_options_those_for_tags_count_and_of_these_the_last_one(void **state)
{
	static const char conf[] = "port=0\n"
				   "dhcp-range=set:lan,10.77.0.100,10.77.0.150,255.255.255.0\n"
				   "dhcp-option=3,10.77.0.2\n"
				   "dhcp-option=tag:rom,42,10.77.0.4\n"
				   "dhcp-option=tag:lan,42,10.77.0.5\n"
				   "dhcp-option=tag:lan,tag:rom,7,10.77.0.6\n"
				   "dhcp-option=7,10.77.0.7\n"
				   "dhcp-option=9,10.77.0.8\n"
				   "dhcp-option=9,10.77.0.9\n"
				   "dhcp-option=tag:!rom,74,10.77.0.13\n"
				   "dhcp-option=tag:!far,74,10.77.0.14\n"
				   "dhcp-option=tag:!rom,72,10.77.0.10\n"
				   "dhcp-option=tag:x64,72,10.77.0.11\n"
				   "dhcp-option=tag:rom,72,10.77.0.12\n"
				   "dhcp-vendorclass=set:rom,PXEClient\n"
				   "dhcp-match=set:x64,option:client-arch,7\n";
	static const struct question questions[] = {
		{"os", "3=0a4d0002 7=0a4d0007 9=0a4d0009 42=0a4d0005 72=0a4d000a 74=0a4d000e"},
		{"rom-bios",
			"3=0a4d0002 7=0a4d0006 9=0a4d0009 42=0a4d0004 72=0a4d000c 74=0a4d000e"},
		{"rom-x64",
			"3=0a4d0002 7=0a4d0006 9=0a4d0009 42=0a4d0004 72=0a4d000c 74=0a4d000e"}};

	(void)state;
	CHECK(conf, questions);
}

static void of_boot_lines_the_last_one_for_tags_counts(void **state)
{
	static const char conf[] = "port=0\n"
				   "dhcp-range=set:lan,10.77.0.100,10.77.0.150,255.255.255.0\n"
				   "dhcp-range=set:far,10.78.0.100,10.78.0.150,255.255.255.0\n"
				   "dhcp-option=3\n"
				   "dhcp-match=set:x64,option:client-arch,7\n"
				   "dhcp-match=set:http,175,19\n"
				   "dhcp-match=set:menu,175,39\n"
				   "dhcp-match=set:nothing,175,99\n"
				   "tag-if=set:ipxe,tag:http,tag:menu\n"
				   "dhcp-boot=tag:!ipxe,tag:x64,grubx64.efi,boothost,10.77.0.9\n"
				   "dhcp-boot=tag:ipxe,http://10.77.0.9/menu.ipxe\n"
				   "dhcp-boot=tag:nothing,never\n"
				   "dhcp-boot=tag:far,tag:x64,far.efi\n"
				   "dhcp-boot=pxelinux.0,boothost\n";
	static const struct question questions[] = {{"rom-bios", "pxelinux.0@"},
		{"rom-x64", "grubx64.efi@10.77.0.9"}, {"ipxe-bios", "http://10.77.0.9/menu.ipxe@"},
		{"ipxe-x64", "http://10.77.0.9/menu.ipxe@"},
		{"rom-x64 relay=10.78.0.1", "far.efi@"}};

	(void)state;
	CHECK(conf, questions);
}

static void a_machine_has_the_tags_of_its_last_line(void **state)
{
	static const char conf[] = "port=0\n"
				   "dhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\n"
				   "dhcp-range=10.78.0.100,10.78.0.150,255.255.255.0\n"
				   "dhcp-option=3\n"
				   "dhcp-host=52:54:00:00:00:02,set:one,10.77.0.20\n"
				   "dhcp-host=52:54:00:00:00:02,set:two,10.77.0.21\n"
				   "dhcp-host=52:54:00:00:00:03,52:54:00:00:00:04,set:one\n"
				   "dhcp-host=52:54:00:00:00:04,set:two\n"
				   "dhcp-host=52:54:00:00:00:05,set:one,10.99.0.20\n"
				   "dhcp-host=id:marjorie,set:two\n"
				   "dhcp-host=id:01:02:03,set:two\n"
				   "dhcp-host=52:54:00:*:*:07,set:many\n"
				   "dhcp-host=52:54:00:00:01:07,set:one\n"
				   "dhcp-host=52:54:00:00:00:08,ignore\n"
				   "dhcp-mac=set:banned,52:54:00:00:00:09\n"
				   "dhcp-circuitid=set:rack,switch7\n"
				   "dhcp-ignore=tag:banned\n"
				   "dhcp-option=tag:one,100,one\n"
				   "dhcp-option=tag:two,100,two\n"
				   "dhcp-option=tag:many,100,many\n"
				   "dhcp-option=tag:known,101,known\n"
				   "dhcp-option=tag:rack,102,rack\n";
	static const struct question questions[] = {
		{"os mac=52:54:00:00:00:02", "100=74776f 101=6b6e6f776e"},
		{"os mac=52:54:00:00:00:03", "100=6f6e65 101=6b6e6f776e"},
		{"os mac=52:54:00:00:00:04", "100=74776f 101=6b6e6f776e"},
		{"os mac=52:54:00:00:00:05", ""},
		{"os client-id=00:6d:61:72:6a:6f:72:69:65", "100=74776f 101=6b6e6f776e"},
		{"os client-id=01:02:03", "100=74776f 101=6b6e6f776e"},
		{"os mac=52:54:00:00:00:07", "100=6d616e79 101=6b6e6f776e"},
		{"os mac=52:54:00:00:01:07", "100=6f6e65 101=6b6e6f776e"},
		{"os mac=52:54:00:00:00:08", "silent"}, {"os mac=52:54:00:00:00:09", "silent"},
		{"os mac=52:54:00:00:00:0a circuit=switch7 relay=10.78.0.1", "102=7261636b"}};

	(void)state;
	CHECK(conf, questions);
}

static void values_become_bytes_by_their_looks(void **state)
{
	static const char conf[] = "port=0\n"
				   "dhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\n"
				   "dhcp-option=3\n"
				   "dhcp-option=2,-3600\n"
				   "dhcp-option=21,10.0.0.0,255.0.0.0\n"
				   "dhcp-option=26,9000\n"
				   "dhcp-option=46,8\n"
				   "dhcp-option=120,10.0.0.1\n"
				   "dhcp-option=66,\"10.0.0.5\"\n"
				   "dhcp-option=121,10.99.0.0/16,10.77.0.3\n"
				   "dhcp-option=161,\"10.0.0.5\"\n"
				   "dhcp-option=162,10.0.0.5\n"
				   "dhcp-option=163,\"a,b \\\"c\\\"\\\\d\" # e\n"
				   "dhcp-option=164,a,b\n"
				   "dhcp-option=165,\"5\"\n"
				   "dhcp-option=166,5\n"
				   "dhcp-option=167,300\n"
				   "dhcp-option=168,5i\n"
				   "dhcp-option=169,01:02:3\n"
				   "dhcp-option=170,text\n"
				   "dhcp-option=249,10.99.0.0/16,10.77.0.3\n";
	static const struct question questions[] = {{"os",
		"2=fffff1f0 21=0a000000ff000000 26=2328 46=08 66=31302e302e302e35 120=010a000001 121=100a630a4d0003 161=31302e302e302e35 162=0a000005 163=612c62202263225c64 164=612c62 165=35 166=05 167=012c 168=00000005 169=010203 170=74657874 249=100a630a4d0003"}};

	(void)state;
	CHECK(conf, questions);
}

/* --- what becomes of it --- */

static char *site_of(const char *conf)
{
	struct import *im = import_new();
	const struct import_source source = {"dnsmasq.conf", conf, strlen(conf)};
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	assert_int_equal(import_dnsmasq(im, &source, 1), 0);
	assert_int_equal(import_write(im, "dnsmasq", out), 0);
	import_report(im, out);
	fclose(out);
	import_free(im);
	return text;
}

static void dnsmasq_tells_its_own_address_unless_a_line_says_otherwise(void **state)
{
	static const char range[] = "dhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\n";
	static const struct {
		const char *lines, *expected; /* NULL: nothing about it */
	} cases[] = {{"", "as gateway and DNS server; set gateway: and dns:"},
		{"port=0\n", "as gateway; set gateway:"},
		{"dhcp-option=3\n", "as DNS server; set dns:"},
		{"listen-address=127.0.0.1,10.77.0.2\n",
			"gateway: 10.77.0.2\n    dns: [10.77.0.2]\n"},
		{"port=0\ndhcp-option=3,10.77.0.3\n", NULL},
		{"dhcp-option=3\ndhcp-option=option:dns-server\n", NULL}};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char *conf = NULL, *site;

		assert_true(asprintf(&conf, "%s%s", cases[i].lines, range) > 0);
		site = site_of(conf);
		if (cases[i].expected != NULL)
			assert_non_null(strstr(site, cases[i].expected));
		else
			assert_null(strstr(site, "own address"));
		free(site);
		free(conf);
	}
}

static void addresses_of_names_in_other_files_are_asked_for_once(void **state)
{
	static const char hosts[] = "dhcp-host=52:54:00:00:00:02,one\n"
				    "dhcp-host=52:54:00:00:00:03,two\n";
	char *site = site_of(hosts), *conf = NULL;
	const char *asked =
		strstr(site, "dnsmasq.conf:1: dnsmasq looked up hosts without an address");

	(void)state;
	assert_non_null(asked);
	assert_null(strstr(site, "dnsmasq.conf:2:"));
	free(site);
	/* Without its DNS, dnsmasq does not look there. */
	assert_true(asprintf(&conf, "port=0\n%s", hosts) > 0);
	site = site_of(conf);
	assert_null(strstr(site, "without an address"));
	free(site);
	free(conf);
}

static void a_tag_may_lead_to_another_in_several_ways(void **state)
{
	char *site = site_of("dhcp-host=52:54:00:00:00:02,set:a\n"
			     "dhcp-host=52:54:00:00:00:03,set:b\n"
			     "tag-if=set:c,tag:a\n"
			     "tag-if=set:c,tag:a\n"
			     "tag-if=set:c,tag:b\n"
			     "tag-if=set:a,tag:c\n"
			     "dhcp-option=tag:c,42,10.0.0.1\n");
	const char *one = strstr(site, "groups: [c]");

	(void)state;
	assert_non_null(one);
	assert_non_null(strstr(one + 1, "groups: [c]"));
	assert_non_null(strstr(site, "sets 'a', which an earlier tag-if already tests"));
	free(site);
}

static void services_of_pxe_for_tags_are_programs_and_others_a_menu(void **state)
{
	static const char tagged[] = "dhcp-range=10.77.0.0,proxy,255.255.255.0\n"
				     "dhcp-match=set:ipxe,175\n"
				     "pxe-prompt=nothing\n"
				     "pxe-service=tag:!ipxe,x86PC,a,undionly\n"
				     "pxe-service=tag:ipxe,x86PC,b,http://10.77.0.9/menu.ipxe\n";
	static const char both[] = "dhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\n"
				   "dhcp-boot=others.0\n"
				   "pxe-service=x86PC,Install,pxelinux\n"
				   "pxe-service=x86PC,Disk,0\n";
	char *site = site_of(tagged);

	(void)state;
	assert_non_null(strstr(site, "http://10.77.0.9/menu.ipxe"));
	assert_null(strstr(site, "menu:"));
	free(site);
	site = site_of(both);
	assert_non_null(strstr(site, "default: boot-others.0\n    bios: pxe-menu\n"));
	assert_non_null(strstr(site, "bios: pxelinux.0"));
	assert_non_null(strstr(site, "any: others.0"));
	free(site);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(of_options_those_for_tags_count_and_of_these_the_last_one),
		cmocka_unit_test(of_boot_lines_the_last_one_for_tags_counts),
		cmocka_unit_test(a_machine_has_the_tags_of_its_last_line),
		cmocka_unit_test(values_become_bytes_by_their_looks),
		cmocka_unit_test(dnsmasq_tells_its_own_address_unless_a_line_says_otherwise),
		cmocka_unit_test(addresses_of_names_in_other_files_are_asked_for_once),
		cmocka_unit_test(a_tag_may_lead_to_another_in_several_ways),
		cmocka_unit_test(services_of_pxe_for_tags_are_programs_and_others_a_menu),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
