/* The importers: small configurations to the exact site file and remarks; the examples that the
 * servers' packages ship, of which no line may vanish. */
#include "ctl/import/dhcpd/import_dhcpd.h"
#include "ctl/import/dnsmasq/import_dnsmasq.h"
#include "ctl/import/kea/import_kea.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/beside.h"
#include <libfyaml.h>

typedef int import_run(struct import *im, const struct import_source *sources, size_t count);

static char *corpus(const char *name)
{
	char *path = NULL;

	assert_true(asprintf(&path, "unit/ctl/import/%s", name) > 0);
	char *whole = beside(path);
	free(path);
	return whole;
}

/* NULL: it is not there. */
static char *read_file(const char *path)
{
	FILE *file = fopen(path, "re");
	char *text = NULL;
	size_t size = 0, got;

	if (file == NULL)
		return NULL;
	do {
		text = realloc(text, size + 65537);
		assert_non_null(text);
		got = fread(text + size, 1, 65536, file);
		size += got;
	} while (got > 0);
	text[size] = '\0';
	fclose(file);
	return text;
}

/* What a text becomes: the site file, then the remarks. */
static char *imported(import_run *run, const char *name, const char *text, bool yaml_alone)
{
	struct import *im = import_new();
	const struct import_source source = {name, text, strlen(text)};
	char *result = NULL;
	size_t size;
	FILE *out = open_memstream(&result, &size);

	import_no_files(im);
	(void)run(im, &source, 1);
	assert_int_equal(import_write(im, "test", out), 0);
	if (!yaml_alone)
		import_report(im, out);
	fclose(out);
	import_free(im);
	return result;
}

static void check_yaml(const char *text)
{
	struct fy_document *document = fy_document_build_from_string(NULL, text, FY_NT);

	assert_non_null(document);
	assert_non_null(
		fy_node_by_path(fy_document_root(document), "/cluster", FY_NT, FYNWF_DONT_FOLLOW));
	fy_document_destroy(document);
}

static void check_sample(import_run *run, const char *name)
{
	char *path = corpus(name), *text = read_file(path), *expected_path, *expected, *got, *yaml;

	assert_non_null(text);
	assert_true(asprintf(&expected_path, "%s.expected", path) > 0);
	expected = read_file(expected_path);
	got = imported(run, name, text, false);
	if (expected == NULL || strcmp(got, expected) != 0) /* print_error() cuts */
		fprintf(stderr, "%s is not what comes out:\n%s", expected_path, got);
	assert_non_null(expected);
	assert_string_equal(got, expected);
	yaml = imported(run, name, text, true);
	check_yaml(yaml);
	free(yaml);
	free(got);
	free(expected);
	free(expected_path);
	free(text);
	free(path);
}

static void dnsmasq_becomes_this_site_file(void **state)
{
	(void)state;
	check_sample(import_dnsmasq, "lab.dnsmasq");
}

static void dhcpd_becomes_this_site_file(void **state)
{
	(void)state;
	check_sample(import_dhcpd, "lab.dhcpd");
}

static void kea_becomes_this_site_file(void **state)
{
	(void)state;
	check_sample(import_kea, "lab.kea");
}

/* NAME.expected is what the files of one site become together. */
static void check_site(import_run *run, const char *name, const char *first, const char *second)
{
	struct import *im = import_new();
	struct import_source sources[] = {{first, NULL, 0}, {second, NULL, 0}};
	char *path = corpus(import_text(im, "%s.expected", name)), *expected = read_file(path),
	     *got;
	size_t count = second != NULL ? 2 : 1, size;
	FILE *out = open_memstream(&got, &size);

	for (size_t i = 0; i < count; i++) {
		char *source = corpus(sources[i].path);
		sources[i].text = import_open(im, source, (struct import_at){0}, &sources[i].bytes);
		free(source);
	}
	assert_int_equal(run(im, sources, count), 0);
	assert_int_equal(import_write(im, strchr(name, '.') + 1, out), 0);
	import_report(im, out);
	fclose(out);
	assert_non_null(expected);
	if (strcmp(got, expected) != 0)
		fprintf(stderr, "%s is not what comes out:\n%s", path, got);
	assert_string_equal(got, expected);
	free(got);
	free(expected);
	free(path);
	import_free(im);
}

static void both_families_become_one_site_file(void **state)
{
	(void)state;
	check_site(import_dnsmasq, "dual.dnsmasq", "dual.dnsmasq", NULL);
	check_site(import_dhcpd, "dual.dhcpd", "dual6.dhcpd", "dual4.dhcpd");
	check_site(import_kea, "dual.kea", "dual4.kea", "dual6.kea");
}

/* --- examples of the packages --- */

/* Blank the line that begins at `at`; true when it was one to look at. */
static bool is_directive(const char *at, size_t length, const char *first)
{
	return length > 0 && strchr(first, at[0]) == NULL;
}

/* Does the same line stand further up? Then it may add nothing. */
static bool is_repeated(const char *text, const char *at, size_t length)
{
	const char *line = text;

	while (line < at) {
		size_t size = strcspn(line, "\n");

		if (size == length && memcmp(line, at, length) == 0)
			return true;
		line += size + 1;
	}
	return false;
}

/* Without any of its directives, the outcome is another one: each is in the site file or told. */
static size_t check_no_line_vanishes(import_run *run, const char *name, char *text)
{
	char *whole = imported(run, name, text, false);
	size_t checked = 0;

	for (char *at = text; *at != '\0'; at += strcspn(at, "\n") + 1) {
		size_t length = strcspn(at, "\n");

		if (is_directive(at, length, " \t#") && !is_repeated(text, at, length)) {
			char *kept = strndup(at, length);

			memset(at, ' ', length);
			char *without = imported(run, name, text, false);
			if (strcmp(whole, without) == 0)
				print_error("%s: nothing says: %s\n", name, kept);
			assert_string_not_equal(whole, without);
			memcpy(at, kept, length);
			free(kept);
			free(without);
			checked++;
		}
		if (at[length] == '\0')
			break;
	}
	free(whole);
	return checked;
}

static char *example_of(const char *path)
{
	char *text = read_file(path);

	if (text == NULL) {
		print_message("[  SKIPPED ] %s is not installed\n", path);
		skip();
	}
	return text;
}

/* "#directive" and "#directive=value" become directives; other comments stay. */
static void enable_dnsmasq(char *text)
{
	for (char *at = text; *at != '\0'; at += strcspn(at, "\n"), at += *at == '\n' ? 1 : 0) {
		size_t name = strspn(at + (at[0] == '#'), "abcdefghijklmnopqrstuvwxyz0123456789-");

		if (at[0] == '#' && name > 2 && strchr("=\n ", at[1 + name]) != NULL &&
			(at[1 + name] != ' ' || at[2 + name] == '=')) {
			memmove(at, at + 1, strcspn(at, "\n") - 1);
			at[strcspn(at, "\n") - 1] = ' ';
		}
	}
}

static void no_line_of_the_dnsmasq_example_vanishes(void **state)
{
	char *text = example_of("/usr/share/doc/dnsmasq-base/examples/dnsmasq.conf.example"), *yaml;

	(void)state;
	enable_dnsmasq(text);
	assert_true(check_no_line_vanishes(import_dnsmasq, "example", text) > 120);
	yaml = imported(import_dnsmasq, "example", text, true);
	check_yaml(yaml);
	free(yaml);
	free(text);
}

static void no_line_of_the_dhcpd_example_vanishes(void **state)
{
	char *text = example_of("/usr/share/doc/isc-dhcp-server/examples/dhcpd.conf.example"),
	     *yaml;

	(void)state;
	/* Its lines begin with "#" directly, its prose with "# ". */
	for (char *at = text; *at != '\0'; at += strcspn(at, "\n"), at += *at == '\n' ? 1 : 0)
		if (at[0] == '#' && at[1] != '\0' && at[1] != '\n' &&
			(at[1] != ' ' || strncmp(at, "#  ", 3) == 0))
			at[0] = ' ';
	yaml = imported(import_dhcpd, "example", text, true);
	check_yaml(yaml);
	assert_non_null(strstr(yaml, "range: 10.17.224.10-10.17.224.250\n        only: [foo]"));
	assert_non_null(strstr(yaml, "range: 10.0.29.10-10.0.29.230\n        except: [foo]"));
	assert_true(check_no_line_vanishes(import_dhcpd, "example", text) >= 4);
	free(yaml);
	free(text);
}

static void the_kea_examples_are_imported(void **state)
{
	static const char *const names[] = {"advanced", "all-keys", "all-keys-netconf",
		"all-options", "backends", "classify", "classify2", "comments", "config-backend",
		"global-reservations", "ha-load-balancing-primary", "hooks", "leases-expiration",
		"multiple-options", "reservations", "several-subnets", "shared-network",
		"single-subnet", "vendor-specific", "vivso", "with-ddns"};

	(void)state;
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		char *path = NULL, *text, *yaml, *all;

		assert_true(
			asprintf(&path, "/usr/share/doc/kea/examples/kea4/%s.json", names[i]) > 0);
		text = example_of(path);
		yaml = imported(import_kea, names[i], text, true);
		check_yaml(yaml);
		all = imported(import_kea, names[i], text, false);
		assert_null(strstr(all, "invalid JSON"));
		free(all);
		free(yaml);
		free(text);
		free(path);
	}
}

/* --- what people have --- */

static void check_parts(import_run *run, const char *text, const char *const *parts)
{
	char *all = imported(run, "x", text, false);

	for (; *parts != NULL; parts++) {
		if (strstr(all, *parts) == NULL)
			fprintf(stderr, "%s\nis not in\n%s", *parts, all);
		assert_non_null(strstr(all, *parts));
	}
	free(all);
}

/* As pfSense writes them for "only known clients of this interface". */
static void a_class_of_known_machines_is_one_of_identifiers_and_addresses(void **state)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	(void)state;
	fputs("class \"s_lan\" { match pick-first-value (option dhcp-client-identifier, hardware); }\n"
	      "class \"001122334455\" { match if substring (hardware, 1, 6) = 00:11:22:33:44:55; }\n"
	      "subnet 10.0.0.0 netmask 255.255.255.0 { pool { deny members of \"001122334455\";\n"
	      "  allow members of \"s_lan\"; deny unknown-clients; range 10.0.0.10 10.0.0.99; } }\n"
	      "subclass \"s_lan\" \"lp\";\n",
		out);
	for (unsigned i = 0; i < 200; i++)
		fprintf(out, "subclass \"s_lan\" 1:02:00:00:00:00:%02x;\n", i);
	fclose(out);
	check_parts(import_dhcpd, text,
		(const char *const[]){
			"except: [\"001122334455\", unknown]\n        only: [s_lan, s_lan-2]\n",
			"  - name: \"001122334455\"\n    match:\n      mac: [\"00:11:22:33:44:55\"]\n",
			"client_id: [\"6c:70\", \"01:02:00:00:00:00:00\", ",
			"\"01:02:00:00:00:00:c7\"]",
			"mac: [\"02:00:00:00:00:00\", \"02:00:00:00:00:01\"",
			"\"02:00:00:00:00:c7\"]", " 0 left out, 0 to review", NULL});
	free(text);
}

static void who_declares_a_machine_twice_is_told_what_will_differ(void **state)
{
	(void)state;
	check_parts(import_dhcpd,
		"subnet 10.0.1.0 netmask 255.255.255.0 { }\nsubnet 10.0.2.0 netmask 255.255.255.0 { }\n"
		"host a { hardware ethernet 2:0:0:0:0:1; fixed-address 10.0.1.2; option log-servers 10.0.0.1;\n"
		"  max-lease-time 600; }\n"
		"host b { hardware ethernet 2:0:0:0:0:1; fixed-address 10.0.2.2; filename \"x\";\n"
		"  max-lease-time 600; }\n",
		(const char *const[]){"ip: [10.0.1.2, 10.0.2.2]\n",
			"x:5: x:3 declares the same machine with other settings (boot, option 7)",
			"1 host", NULL});
	check_parts(import_dnsmasq,
		"dhcp-range=10.0.1.10,10.0.1.20,255.255.255.0\n"
		"dhcp-range=10.0.2.10,10.0.2.20,255.255.255.0\n"
		"dhcp-host=2:0:0:0:0:1,10.0.1.2,a,45m\ndhcp-host=2:0:0:0:0:1,10.0.2.2,a,set:b\n"
		"dhcp-host=2:0:0:0:0:2,10.0.1.3,c,45m\ndhcp-host=2:0:0:0:0:2,10.0.2.3,c,45m\n",
		(const char *const[]){"ip: [10.0.1.2, 10.0.2.2]\n",
			"x:4: x:3 declares the same machine with other settings (lease, groups)",
			"2 hosts, 0 profiles, 0 left out, 3 to review", NULL});
}

static void relays_at_a_loopback_have_to_move(void **state)
{
	static const char *const parts[] = {"10.0.1.0/24", "x:2: ",
		"127.0.0.1: the cluster cannot reply to a loopback address. Configure the relay",
		"1 subnet,", NULL};

	(void)state;
	check_parts(import_dhcpd,
		"shared-network a { subnet 10.0.1.0 netmask 255.255.255.0 { range 10.0.1.2 10.0.1.9; }\n"
		"subnet 127.0.0.1 netmask 255.255.255.255 { } }",
		parts);
	check_parts(import_kea,
		"{ \"Dhcp4\": { \"subnet4\": [ { \"subnet\": \"10.0.1.0/24\",\n"
		"\"relay\": { \"ip-addresses\": [ \"127.0.0.1\" ] } } ] } }",
		parts);
}

static void a_netmask_with_gaps_is_none(void **state)
{
	(void)state;
	check_parts(import_dhcpd, "subnet 10.0.0.0 netmask 255.0.255.0 { }",
		(const char *const[]){
			"x:1: subnet: expected NETWORK netmask MASK", "0 subnets", NULL});
}

/* --- hostile texts --- */

static void names_and_texts_are_quoted(void **state)
{
	char *yaml = imported(import_dnsmasq, "x",
		"dhcp-host=52:54:00:00:00:01,on\n"
		"dhcp-host=52:54:00:00:00:02,1e5\n"
		"dhcp-option=15,\"a\\\": [\\n#\\\\ \xff \xc3\xa9\"\n",
		true);

	(void)state;
	assert_non_null(strstr(yaml, "name: \"on\"\n"));
	assert_non_null(strstr(yaml, "name: \"1e5\"\n"));
	check_yaml(yaml);
	free(yaml);
}

static void what_is_no_json_is_told_with_its_line(void **state)
{
	static const char *const texts[] = {"{\n\"Dhcp4\": {\n\"a\": 1 \"b\": 2 } }",
		"{\n\"Dhcp4\": {\n\"a\" 1 } }", "{\n\"Dhcp4\": {\n\"a\": tru3", "{\n\n/* \n",
		"{\"Dhcp4\":\n{\n\"a", "{ \"Dhcp4\": {} }\n\nx"};

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		struct import *im = import_new();
		const struct import_source source = {"f", texts[i], strlen(texts[i])};

		assert_true(import_kea(im, &source, 1) < 0);
		assert_int_equal(import_remark_count(im), 1);
		assert_int_equal(import_remark_at(im, 0)->at.line, 3);
		assert_non_null(strstr(import_remark_at(im, 0)->text, "invalid JSON"));
		import_free(im);
	}
}

static void a_file_that_is_not_there_is_an_error(void **state)
{
	static import_run *const runs[] = {import_dnsmasq, import_dhcpd, import_kea};

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct import *im = import_new();
		const struct import_source source = {"/nowhere/at.all", NULL, 0};

		assert_true(runs[i](im, &source, 1) < 0);
		assert_int_equal(import_count(im, IMPORT_LEFT_OUT), 1);
		import_free(im);
	}
}

static void texts_that_are_not_english_stay(void **state)
{
	char *all = imported(import_dnsmasq, "x",
		"gr\xc3\xb6\xc3\x9f"
		"e\ngr\xf6\xdf"
		"e\n\x1b[1m\xc2\x9b\n",
		false);

	(void)state;
	assert_non_null(strstr(all, "x:1: gr\xc3\xb6\xc3\x9f"
				    "e has no equivalent"));
	assert_non_null(strstr(all, "x:2: gr??e has no equivalent"));
	assert_non_null(strstr(all, "x:3: ?[1m?? has no equivalent"));
	free(all);
}

static void whose_file_it_is_is_told_once(void **state)
{
	static const struct {
		import_run *run;
		const char *text, *command;
	} cases[] = {
		{import_dhcpd, "// ours\n{ \"Dhcp4\": {} }", "pxectl import kea x"},
		{import_dnsmasq, "/* ours */ { \"Dhcp4\": {} }", "pxectl import kea x"},
		{import_dnsmasq,
			"# ours\nsubnet 10.0.0.0 netmask 255.0.0.0 {\n  option routers 10.0.0.1; # it\n}",
			"pxectl import dhcpd x"},
		{import_kea, "authoritative;\n", "pxectl import dhcpd x"},
		{import_kea, "no-ping\ndhcp-range = 10.0.0.1,10.0.0.9\n",
			"pxectl import dnsmasq x"},
		{import_dhcpd, "#dhcp-range=10.0.0.1,10.0.0.9\ndhcp-boot=pxelinux.0\n",
			"pxectl import dnsmasq x"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct import *im = import_new();
		const struct import_source source = {"x", cases[i].text, strlen(cases[i].text)};

		assert_true(cases[i].run(im, &source, 1) < 0);
		assert_int_equal(import_remark_count(im), 1);
		assert_non_null(strstr(import_remark_at(im, 0)->text, cases[i].command));
		import_free(im);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dnsmasq_becomes_this_site_file),
		cmocka_unit_test(dhcpd_becomes_this_site_file),
		cmocka_unit_test(kea_becomes_this_site_file),
		cmocka_unit_test(both_families_become_one_site_file),
		cmocka_unit_test(no_line_of_the_dnsmasq_example_vanishes),
		cmocka_unit_test(no_line_of_the_dhcpd_example_vanishes),
		cmocka_unit_test(the_kea_examples_are_imported),
		cmocka_unit_test(a_class_of_known_machines_is_one_of_identifiers_and_addresses),
		cmocka_unit_test(who_declares_a_machine_twice_is_told_what_will_differ),
		cmocka_unit_test(relays_at_a_loopback_have_to_move),
		cmocka_unit_test(a_netmask_with_gaps_is_none),
		cmocka_unit_test(names_and_texts_are_quoted),
		cmocka_unit_test(what_is_no_json_is_told_with_its_line),
		cmocka_unit_test(a_file_that_is_not_there_is_an_error),
		cmocka_unit_test(texts_that_are_not_english_stay),
		cmocka_unit_test(whose_file_it_is_is_told_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
