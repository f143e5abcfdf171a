/* `import ... --compare`: which machines it asks about, and how it tells of them. */
#include "ctl/import/compare/import_compare.h"
#include "ctl/import/compare/import_offer.h"
#include "ctl/import/compare/import_show.h"
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp4_build.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define HOSTS 812

static char *shown(
	const struct import_told *told, size_t count, unsigned width, size_t *ret_unnamed)
{
	struct import *im = import_new();
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	*ret_unnamed = import_show_equal(im, told, count, out, width);
	fclose(out);
	import_free(im);
	return text;
}

static void test_equal_differences_of_many_machines_are_told_once(void **state)
{
	(void)state;
	struct import_told *told = calloc(3 * HOSTS + 1, sizeof *told);
	static char names[HOSTS][8], ips[HOSTS][16];
	size_t unnamed;

	for (size_t i = 0; i < HOSTS; i++) {
		snprintf(names[i], sizeof names[i], "n%03zu", i + 1);
		snprintf(ips[i], sizeof ips[i], "10.1.%zu.%zu", i / 200, i % 200 + 1);
		told[3 * i] = (struct import_told){i, names[i], "lease", "12h", "1h", false, false};
		told[3 * i + 1] =
			(struct import_told){i, names[i], "address", ips[i], NULL, true, false};
		told[3 * i + 2] = (struct import_told){
			i, names[i], "routers", "10.1.0.1", "10.1.0.1", false, false};
	}
	told[3 * HOSTS] = (struct import_told){
		HOSTS - 1, names[HOSTS - 1], "mtu", NULL, "9000", false, false};
	char *text = shown(told, 3 * HOSTS + 1, 0, &unnamed);
	assert_string_equal(text, "for 812 machines: n001, n002, n003 and 809 more\n"
				  "  lease             old: 12h\n"
				  "                    new: 1h\n"
				  "  address           old: varies by machine, such as 10.1.0.1\n"
				  "                    new: not sent\n"
				  "\n"
				  "for n812\n"
				  "  mtu               old: not sent\n"
				  "                    new: 9000\n");
	assert_int_equal(unnamed, 809);
	free(text);
	free(told);
}

/* Without white space. */
static char *squeezed(const char *text)
{
	char *result = calloc(1, strlen(text) + 1), *end = result;

	for (; *text != '\0'; text++)
		if (*text != ' ' && *text != '\n')
			*end++ = *text;
	return result;
}

static void test_nothing_is_wider_than_the_terminal_and_nothing_is_lost(void **state)
{
	(void)state;
	static const char old[] = "iPXE, then http://10.77.0.250/a/rather/long/way/to/the/menus/of/"
				  "all/machines/menu.ipxe",
			  new[] = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
				  "0123456789abcdef0123456789abcdef";
	const struct import_told told = {
		0, "n001", "classless-static-routes", old, new, false, false};
	size_t unnamed;
	char *text = shown(&told, 1, 80, &unnamed), *wanted = NULL;

	for (const char *line = text; *line != '\0'; line += strcspn(line, "\n") + 1)
		assert_true(strcspn(line, "\n") <= 80);
	assert_true(asprintf(&wanted, "forn001classless-static-routesold:%snew:%s", old, new) > 0);
	char *all = squeezed(text), *wanted_all = squeezed(wanted);
	assert_string_equal(all, wanted_all);
	free(wanted_all);
	free(wanted);
	free(all);
	free(text);
}

static void test_hosts_are_found_by_what_they_are_known_by(void **state)
{
	static const char text[] = "dhcp-range=10.1.0.10,10.1.0.99,255.255.255.0\n"
				   "dhcp-host=id:marjorie,marge,10.1.0.7\n"
				   "dhcp-host=id:ff:00:01,10.1.0.8\n"
				   "dhcp-host=52:54:00:00:00:01,n001,10.1.0.9\n";
	static const struct {
		const char *word, *name;
		size_t client_id_bytes;
	} cases[] = {{"marjorie", "marge", 8}, {"id:marjorie", "marge", 8},
		{"text:marjorie", "marge", 8}, {"marge", "marge", 8}, {"ff:00:01", "hex:ff0001", 3},
		{"52:54:00:00:00:01", "n001", 0}, {"n001", "n001", 0}};
	const struct import_source source = {"dnsmasq.conf", text, strlen(text)};
	struct import *im = import_new();
	struct import_question question;
	struct dhcp4_message discover;

	(void)state;
	assert_int_equal(import_dnsmasq(im, &source, 1), 0);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const struct old_scope *host = import_compare_host(old_of(im), cases[i].word);
		const struct old_client client = {
			.host = host, .subnet = old_of(im)->first[OLD_SUBNET]};
		size_t client_id_bytes = 0;

		assert_non_null(host);
		assert_string_equal(old_client_name(old_of(im), &client), cases[i].name);
		assert_true(
			import_offer_question(old_of(im), &client, OLD_NO_ARCH, false, &question));
		assert_int_equal(dhcp4_decode(question.packet, question.size, &discover), DHCP4_OK);
		dhcp4_option(&discover, DHCP4_CLIENT_ID, NULL, &client_id_bytes);
		assert_int_equal(client_id_bytes, cases[i].client_id_bytes);
		assert_int_equal(discover.header.hlen, 6);
		assert_int_equal(
			discover.header.chaddr[0], cases[i].client_id_bytes > 0 ? 0x0e : 0x52);
	}
	assert_null(import_compare_host(old_of(im), "52:54:00:00:00:02"));
	assert_null(import_compare_host(old_of(im), "nobody"));
	import_free(im);
}

static void test_boot_file_and_overriding_name_are_compared_as_text(void **state)
{
	static const char text[] =
		"dhcp-range=10.1.0.10,10.1.0.99,255.255.255.0\n"
		"dhcp-host=52:54:00:00:00:01,a\ndhcp-option=12,b\ndhcp-option=67,a.cfg\n";
	const struct import_source source = {"dnsmasq.conf", text, strlen(text)};
	const struct dhcp4_header header = {.op = DHCP4_BOOTREPLY, .htype = 1, .hlen = 6};
	struct import *im = import_new();
	struct import_question question;
	struct old_answer answer;
	struct dhcp4_builder builder;
	struct dhcp4_message offer;
	uint8_t packet[IMPORT_OFFER_BYTES];
	size_t found = 0;

	(void)state;
	assert_int_equal(import_dnsmasq(im, &source, 1), 0);
	struct import_rows rows = {.old = old_of(im), .keeps_all = true};
	const struct old_client client = {
		.host = rows.old->first[OLD_HOST], .subnet = rows.old->first[OLD_SUBNET]};
	assert_true(import_offer_question(rows.old, &client, OLD_NO_ARCH, false, &question));
	old_ask(rows.old, &question.asker, &answer);
	dhcp4_build_init(&builder, packet, sizeof packet, sizeof packet);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, DHCP4_OFFER);
	dhcp4_build_option(&builder, DHCP4_HOST_NAME, (const uint8_t *)"b", 1);
	dhcp4_build_option(&builder, DHCP4_BOOT_FILE, (const uint8_t *)"a.cfg", sizeof "a.cfg");
	assert_int_equal(dhcp4_decode(packet, dhcp4_build_finish(&builder), &offer), DHCP4_OK);
	import_offer_options(&(struct import_pair){
		.rows = &rows, .question = &question, .answer = &answer, .offer = &offer});
	for (size_t i = 0; i < rows.count; i++) {
		bool is_file = strcmp(rows.told[i].value, "boot-file") == 0;

		if (!is_file && strcmp(rows.told[i].value, "host-name") != 0)
			continue;
		assert_string_equal(rows.told[i].old, is_file ? "a.cfg" : "b");
		assert_string_equal(rows.told[i].new, is_file ? "a.cfg" : "b");
		found++;
	}
	assert_int_equal(found, 2);
	free(rows.told);
	import_free(im);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_equal_differences_of_many_machines_are_told_once),
		cmocka_unit_test(test_nothing_is_wider_than_the_terminal_and_nothing_is_lost),
		cmocka_unit_test(test_hosts_are_found_by_what_they_are_known_by),
		cmocka_unit_test(test_boot_file_and_overriding_name_are_compared_as_text),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
