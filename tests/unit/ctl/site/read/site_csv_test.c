/* Tables of hosts: as people save them, and each error with its place. */
#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/field.h"
#include "tests/unit/ctl/site/site_kit.h"

static void a_table_of_hosts_is_read_with_its_places(void **state)
{
	struct site *site = site_open("rack.csv",
		"name,mac,ip,profile,group,vars.slot,quirks\r\n"
		"n1,52:54:00:00:00:01,10.0.0.1,local,\"known unknown\",\"a, \"\"b\"\"\",\r\n"
		"# none\n"
		"n2,52:54:00:00:00:0z,,,,\n",
		true);
	const struct site_object *object = site_find(site, KIND(HOST), "n1");
	const Pxe__Host *host;
	char *report = site_kit_report(site);

	(void)state;
	assert_non_null(object);
	host = (const Pxe__Host *)(const void *)object->message;
	assert_int_equal(host->n_groups, 2);
	assert_string_equal(host->groups[1], "unknown");
	assert_string_equal(host->profile, "local");
	assert_string_equal(host->vars[0]->value, "a, \"b\"");
	assert_string_equal(report,
		"rack.csv:4:4: error: '52:54:00:00:00:0z': write a MAC address, such as "
		"52:54:00:aa:00:01\n"
		"    n2,52:54:00:00:00:0z,,,,\n"
		"       ^~~~~~~~~~~~~~~~~\n");
	free(report);
	site_close(site);
}

/* As spreadsheets of all countries write them, and people head them. */
static void tables_of_hosts_are_read_as_people_save_them(void **state)
{
	static const char *const texts[] = {
		"name;mac;ip;vars.Slot\nn1;52-54-00-AA-00-01;10.0.0.1;a\n;;;\n",
		"Name,MAC,IP,vars.Slot\r\nn1,52:54:00:aa:00:01,10.0.0.1,a\r\n",
		"NAME\tMAC\tIP\tvars.Slot\nn1\t5254.00aa.0001\t10.0.0.1\ta\n\t\t\t\n",
		"sep=;\n\"name\";mac;ip;vars.Slot\nn1;52:54:00:aa:00:01;10.0.0.1;a\n",
		"Rack 7, as of Monday,,\n,,\n name ,mac,ip,vars.Slot\nn1,52:54:00:aa:00:01,10.0.0.1,a\n",
		"name,mac,ip,vars.Slot,,\nn1,52:54:00:aa:00:01,10.0.0.1,a,,,\n"};

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		struct site *site = site_open(i % 2 == 0 ? "rack.csv" : "RACK.CSV", texts[i], true);
		const struct site_object *object = site_find(site, KIND(HOST), "n1");
		char *report = site_kit_report(site);

		assert_string_equal(report, "");
		assert_int_equal(site_count(site), 1);
		const Pxe__Host *host = (const Pxe__Host *)(const void *)object->message;
		assert_memory_equal(host->mac[0].data, "\x52\x54\0\xaa\0\1", 6);
		assert_memory_equal(host->ip.data, "\x0a\0\0\1", 4);
		assert_string_equal(host->vars[0]->name, "Slot");
		free(report);
		site_close(site);
	}
}

/* And not at each of a million, nor after all of them were read. */
static void a_table_ends_at_its_first_host_too_many(void **state)
{
	static const char *const expected[] = {
		"rack.csv:100002:1: error: there are more than 100000 hosts\n"};
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	(void)state;
	fputs("name\n", out);
	for (unsigned i = 0; i < 100010; i++)
		fprintf(out, "n%u\n", i);
	fclose(out);
	struct site *site = site_open("rack.csv", text, true);
	site_kit_check_remarks(site, expected, 1);
	assert_int_equal(site_count(site), 0);
	site_close(site);
	free(text);
}

static void a_column_of_variables_has_the_name_of_one(void **state)
{
	struct site *site = site_open("rack.csv", "vars,mac,name\nx,52:54:00:00:00:01,1\n", true);
	char *report = site_kit_report(site);

	(void)state;
	assert_non_null(
		strstr(report, "rack.csv:1:1: error: name what the column sets: vars.NAME\n"));
	free(report);
	site_close(site);
}

#define MAC1 "52:54:00:aa:00:01"
#define MAC2 "52:54:00:aa:00:02"

/* Each is the host n1 with two hardware addresses, 10.0.0.1, and vars.slot "a". */
static void spellings_of_headers_and_cells_give_the_same_host(void **state)
{
	static const char *const texts[] = {"Hostname,MAC Address,IP Address,vars.slot\nn1,\"" MAC1
					    ", " MAC2 "\",10.0.0.1,a\n",
		"HOST NAME;MAC-ADDRESS;IPV4;VARS.SLOT\nn1;\"" MAC1 "\n" MAC2 "\";10.0.0.1;a",
		"Server|\"MAC\naddresses\"|ip_address|Vars.Slot\nn1|" MAC1 " / " MAC2
		"|10.0.0.1|a\n",
		"Hosts\n# columns,name,mac,ip\n\nname, mac, ip, vars.slot\n#####\nn1, \"" MAC1
		"," MAC2 "\" , 10.0.0.1\xc2\xa0, a\n",
		"#,Node,MAC,IP,vars.slot,#notes\n1,\" n1 \"," MAC1 ";" MAC2
		",10.0.0.1,a,\"x\ny\"\n2,,,,,\n",
		"\"sep=:\"\nname:mac:ip:vars.slot\nn1:525400aa0001 525400AA0002:10.0.0.1:a\n"};

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		struct site *site = site_open(i % 2 == 0 ? "rack.csv" : "rack.tsv", texts[i], true);

		site_kit_check_remarks(site, NULL, 0);
		assert_int_equal(site_count(site), 1);
		const Pxe__Host *host = (const void *)site_at(site, 0)->message;
		assert_string_equal(host->name, "n1");
		assert_string_equal(host->hostname, "");
		assert_int_equal(host->n_mac, 2);
		assert_memory_equal(host->mac[1].data, "\x52\x54\0\xaa\0\2", 6);
		assert_memory_equal(host->ip.data, "\x0a\0\0\1", 4);
		assert_string_equal(host->vars[0]->name, "slot");
		assert_string_equal(host->vars[0]->value, "a");
		site_close(site);
	}
}

static void hostname_beside_name_is_the_setting_and_booleans_have_any_case(void **state)
{
	struct site *site = site_kit_open("rack.csv",
		"Hostname,Name,MAC,Ignore,IP,Quirks.Broadcast\nwww,n1," MAC1 ",TRUE,Auto,Yes\n");
	const struct site_object *object = site_find(site, KIND(HOST), "n1");
	const Pxe__Host *host = (const void *)object->message;

	(void)state;
	assert_string_equal(host->hostname, "www");
	assert_true(host->ignore && object->ip_auto);
	assert_int_equal(host->quirks->broadcast, PXE__TOGGLE__TOGGLE_YES);
	site_close(site);
}

/* The text gives exactly this one error or warning. */
static void expect(const char *text, const char *remark)
{
	struct site *site = site_open("t.csv", text, true);

	site_check(site, NULL);
	site_kit_check_remarks(site, &remark, 1);
	site_close(site);
}

static void expect_of(const char *before, const char *middle, const char *after, const char *remark)
{
	char text[256];

	snprintf(text, sizeof text, "%s%s%s", before, middle, after);
	expect(text, remark);
}

static void other_columns_are_left_out_but_near_misses_are_errors(void **state)
{
	static const char *const others[] = {"Notes", "Rack", "ID", "Serial No.", "Room", "Owner",
		"Date", "Model", "Port", "Cost"};
	static const char *const near[] = {"profil", "Gruops", "uid", "IP Adress", "Address",
		"Management IP", "MAC 2", "vras.slot", "vars slot", "variables.slot", "uuid.x"};

	(void)state;
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		expect_of("name,mac,", others[i], "\nn1," MAC1 ",x\nn2," MAC2 ",y\n",
			"t.csv:1:10: warning: column '");
	for (size_t i = 0; i < sizeof near / sizeof near[0]; i++)
		expect_of("name,mac,", near[i], "\nn1," MAC1 ",x\n",
			"t.csv:1:10: error: unknown column");
	expect("name,mac,BMC MAC,bmc\nn1," MAC1 "," MAC2 ",\n",
		"t.csv:1:10: warning: column 'BMC MAC'");
	expect("name,mac,profil\n",
		"t.csv:1:10: error: unknown column 'profil'; did you mean 'profile'?");
	expect("name,mac1\n",
		"t.csv:1:6: error: unknown column 'mac1'; did you mean 'mac'? Several values");
	expect("name,mac,MAC Address\n", "t.csv:1:10: error: column MAC Address appears twice");
	expect("name,mac,\nn1," MAC1 ",x\n", "t.csv:2:22: error: this column has no name");
}

/* Users have columns of any name. This list is that of 0.4.0, and must never grow. */
static void a_new_setting_claims_no_title(void **state)
{
	static const char claimed[] =
		" name mac uuid client_id circuit_id ip hostname groups bmc boot once lease lease_min "
		"lease_max options quirks vars args+ https_boot locked ignore ";
	static const char *const endings[] = {"0", "s", " 2", " mode", ".mode"};
	const struct field *field = NULL;
	size_t count = 0;

	(void)state;
	while ((field = field_next(OF(HOST), field)) != NULL) {
		char text[128];

		if (field->key == NULL)
			continue;
		snprintf(text, sizeof text, " %s ", field->key);
		if (strstr(claimed, text) != NULL)
			continue;
		count++;
		for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
			snprintf(text, sizeof text, "%s%s", field->key, endings[i]);
			expect_of("name,mac,", text, "\nn1," MAC1 ",x\n",
				"t.csv:1:10: warning: column '");
		}
		if (strcmp(field->key, "bond") != 0 && strcmp(field->key, "remote_id") != 0)
			expect_of("name,mac,", field->key, "\nn1," MAC1 ",\n",
				"t.csv:1:10: warning: column '");
	}
	assert_true(count >= 2);
}

static void a_bond_is_read_as_people_write_it(void **state)
{
	static const struct {
		const char *cell;
		Pxe__Bond bond;
	} cases[] = {{"LACP", PXE__BOND__BOND_LACP}, {"802.3ad", PXE__BOND__BOND_LACP},
		{"IEEE 802.3AD", PXE__BOND__BOND_LACP}, {"mode=4", PXE__BOND__BOND_LACP},
		{"Mode 1", PXE__BOND__BOND_ACTIVE_BACKUP},
		{"active_backup", PXE__BOND__BOND_ACTIVE_BACKUP}, {"No", PXE__BOND__BOND_OFF},
		{"none", PXE__BOND__BOND_OFF}, {"FALSE", PXE__BOND__BOND_OFF}};
	static const char *const ambiguous[] = {"yes", "0", "1", "mode=0", "balance-rr", "-"};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char text[128];

		snprintf(text, sizeof text, "name,mac,bond\nn1," MAC1 ",%s\n", cases[i].cell);
		struct site *site = site_kit_open("rack.csv", text);
		const Pxe__Host *host = (const void *)site_find(site, KIND(HOST), "n1")->message;

		assert_int_equal(host->bond, cases[i].bond);
		site_close(site);
	}
	for (size_t i = 0; i < sizeof ambiguous / sizeof ambiguous[0]; i++) {
		expect_of("name,mac,host.bond\nn1," MAC1 ",", ambiguous[i], "\n",
			"t.csv:2:22: error: '");
		expect_of("name,mac,bond\nn1," MAC1 ",", ambiguous[i], "\n",
			"t.csv:1:10: warning: column 'bond' is left out, because its cell in line 2");
	}
}

static void error_values_are_errors_in_every_cell(void **state)
{
	static const char *const values[] = {"#N/A", "#REF!", "#VALUE!", "#DIV/0!", "#NAME?", "#NV",
		"#BEZUG!", "Err:502", "########"};

	(void)state;
	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		expect_of("name,mac\n", values[i], "," MAC1 "\n", "t.csv:2:1: error: ");
		expect_of("name,mac,vars.a\nn1," MAC1 ",", values[i], "\n", "t.csv:2:22: error: ");
		expect_of("name,mac,#b\nn1," MAC1 ",\"", values[i], "\"\n", "t.csv:2:23: error: ");
	}
	expect("name,mac\n#N/A\n", "t.csv:2:1: error: #N/A is a spreadsheet's error value");
	expect("#REF!,\nname,mac\n", "t.csv:1:1: error: #REF! is a spreadsheet's error value");
}

static void no_row_is_lost_without_a_message(void **state)
{
	(void)state;
	expect("a1," MAC1 "\nname,mac\n", "t.csv:1:4: error: this row looks like a host");
	expect("vars.tag,name,mac\n#17,n1," MAC1 "\n",
		"t.csv:2:1: warning: this row begins with #");
	expect("name,mac,#a\nn1," MAC1 ",\"x\nn2," MAC2 ",\n",
		"t.csv:2:22: error: this quote is never");
	expect("name,mac,#a\nn1," MAC1 ",\"x\nn2," MAC2 ",19\"\n",
		"t.csv:2:23: warning: this quoted cell has several lines");
	expect("name,mac\n," MAC1 "\n", "t.csv:2:1: error: the host has no name");
}

static void places_count_line_breaks_in_cells_and_characters(void **state)
{
	(void)state;
	expect("name,#a,mac\nn1,\"x\ny\"," MAC1 "\nn2,\xc3\xbc\xe2\x82\xac,zz\n",
		"t.csv:4:7: error: 'zz'");
	expect("name,mac\nn1,\"" MAC1 "\n zz\"\n", "t.csv:3:2: error: 'zz'");
	expect("name,mac,vars.a\nn1," MAC1 ",J\xfcrgen\n",
		"t.csv:2:23: error: this character is not UTF-8: save the table as CSV UTF-8");
	expect("name,mac,vars.a\nn1," MAC1 ",\xc3\xbc\xfc\n",
		"t.csv:2:23: error: this character is not UTF-8");
}

static void names_that_differ_only_in_letter_case_are_reported(void **state)
{
	(void)state;
	expect("name,mac\nweb1," MAC1 "\nWEB1," MAC2 "\n",
		"t.csv:3:1: error: the hosts WEB1 and web1 differ only in letter case");
	expect("name,mac,vars.slot,VARS.SLOT\nn1," MAC1 ",1,2\n",
		"t.csv:1:20: error: the variables SLOT and slot differ only in letter case");
	expect("name,mac,vars.slot,VARS.SLOT\nn1," MAC1 ",1,\nn2," MAC2 ",,2\n",
		"t.csv:3:23: warning: vars.SLOT differs only in letter case from vars.slot");
}

static void ipv6_addresses_may_have_a_column_of_their_own(void **state)
{
	static const char *const texts[] = {"name,ip\nn1,2001:db8::1 10.0.0.1\n",
		"name,IPv6 Address,IPv4 Address\nn1,2001:DB8:0::0001,10.0.0.1\n",
		"name;ip;ip6\nn1;10.0.0.1;2001:db8::1\n"};
	static const char *const swapped[] = {
		"rack.csv:2:4: error: '2001:db8::1' is not an IPv4 address",
		"rack.csv:2:16: error: '10.0.0.1' is not an IPv6 address"};
	static const char *const twice[] = {"rack.csv:1:11: error: column ip6 appears twice"};
	struct site *site;

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		site = site_open("rack.csv", texts[i], true);
		site_kit_check_remarks(site, NULL, 0);
		const Pxe__Host *host = (const void *)site_at(site, 0)->message;
		assert_string_equal(TEXT_IP(msg_ip_get(host->ip)), "10.0.0.1");
		assert_int_equal(host->n_more_ip, 1);
		assert_string_equal(TEXT_IP(msg_ip_get(host->more_ip[0])), "2001:db8::1");
		site_close(site);
	}
	site = site_open("rack.csv", "name,ipv4,ipv6\nn1,2001:db8::1,10.0.0.1\n", true);
	site_kit_check_remarks(site, swapped, 2);
	site_close(site);
	site = site_open("rack.csv", "name,ipv6,ip6\n", true);
	site_kit_check_remarks(site, twice, 1);
	site_close(site);
}

static void check_long_cell(
	const char *head, const char *after_name, const char *tail, const char *error)
{
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	fprintf(out, "name,host.more_settings\nn1,\"{%s", head);
	for (unsigned i = 0; i < 1000; i++)
		fprintf(out, "\"\"vars.v%u\"\"%s,", i, after_name);
	fprintf(out, "%s}\"\n", tail);
	fclose(out);
	struct site *site = site_open("rack.csv", text, true);
	site_kit_check_remarks(site, &error, 1);
	site_close(site);
	free(text);
}

/* The last value of each cell would cause another error. */
static void a_cell_is_not_read_beyond_its_limit(void **state)
{
	(void)state;
	check_long_cell("", ":\"\"x\"\"", "\"\"vars.last\"\":0",
		"rack.csv:2:5: error: this cell has 1001 settings");
	check_long_cell(
		"\"\"circuit_id\"\":[", "", "0]", "rack.csv:2:1: error: circuit_id: at most 16");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cell_is_not_read_beyond_its_limit),
		cmocka_unit_test(ipv6_addresses_may_have_a_column_of_their_own),
		cmocka_unit_test(spellings_of_headers_and_cells_give_the_same_host),
		cmocka_unit_test(hostname_beside_name_is_the_setting_and_booleans_have_any_case),
		cmocka_unit_test(other_columns_are_left_out_but_near_misses_are_errors),
		cmocka_unit_test(a_new_setting_claims_no_title),
		cmocka_unit_test(a_bond_is_read_as_people_write_it),
		cmocka_unit_test(error_values_are_errors_in_every_cell),
		cmocka_unit_test(no_row_is_lost_without_a_message),
		cmocka_unit_test(places_count_line_breaks_in_cells_and_characters),
		cmocka_unit_test(names_that_differ_only_in_letter_case_are_reported),
		cmocka_unit_test(a_column_of_variables_has_the_name_of_one),
		cmocka_unit_test(a_table_of_hosts_is_read_with_its_places),
		cmocka_unit_test(tables_of_hosts_are_read_as_people_save_them),
		cmocka_unit_test(a_table_ends_at_its_first_host_too_many),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
