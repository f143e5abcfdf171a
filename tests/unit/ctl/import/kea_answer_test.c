/* Small configurations of Kea and what they tell machines: each answer is that of kea-dhcp4 2.2. */
#include "ctl/import/kea/import_kea.h"

#include "tests/unit/ctl/import/asker.h"

#define SUBNET                                                                                     \
	"\"id\": 1, \"subnet\": \"10.77.0.0/24\", \"pools\": [{\"pool\": \"10.77.0.100-10.77.0.120\"}]"

static const char *text_of(const struct old_value *value)
{
	return value == NULL ? "-" : value->text[0] == '\0' ? "0.0.0.0" : value->text;
}

/* Boot file, next server, lease time, and the options above 200 as texts; "silent". */
static void check(const char *text, enum kind kind, uint8_t last, const char *expected)
{
	struct import *im = import_new();
	const struct import_source source = {"kea.json", text, strlen(text)};
	struct old_answer answer;
	int error;

	import_no_files(im);
	struct old *old = kea_read(im, &source, 1, &error);
	assert_int_equal(error, 0);
	const struct old_asker asker = asker_of(old, kind, last);
	old_ask(old, &asker, &answer);
	const char *got = import_text(im, "%s %s %u", text_of(answer.said[OLD_BOOT_FILE]),
		text_of(answer.said[OLD_BOOT_SERVER]), answer.said[OLD_LEASE]->number);
	for (unsigned code = 200; code < 255; code++)
		for (size_t i = 0; i < answer.option_count; i++)
			if (answer.option[i]->option.code == code)
				got = import_text(im, "%s %u=%.*s", got, code,
					(int)answer.option[i]->size,
					(const char *)answer.option[i]->data);
	if (answer.said[OLD_SILENT] != NULL)
		got = "silent";
	assert_string_equal(got, expected);
	import_free(im);
}

#define SAY(word)                                                                                  \
	"\"option-data\": [{\"code\": 230, \"csv-format\": false, \"data\": \"'" word "'\"}]"

static void subnets_override_the_options_of_classes_but_not_their_files(void **state)
{
	static const char text[] = "{\"Dhcp4\": {\"boot-file-name\": \"all\", \"next-server\": \"10.0.0.1\", " SAY(
		"all") ","
		       "\"client-classes\": ["
		       "{\"name\": \"a\", \"test\": \"option[93].exists\", \"boot-file-name\": \"a\", "
		       "\"valid-lifetime\": 1000, " SAY(
			       "a") "},"
				    "{\"name\": \"b\", \"test\": \"option[93].exists\", \"boot-file-name\": \"b\", "
				    "\"next-server\": \"10.0.0.2\", \"option-data\": [{\"code\": 231, \"data\": \"62\"}]}],"
				    "\"subnet4\": [{" SUBNET
				    ", \"boot-file-name\": \"subnet\", \"valid-lifetime\": 3000, " SAY(
					    "subnet") ", \"reservations\": [{\"hw-address\": \"52:54:00:0d:00:02\", "
						      "\"boot-file-name\": \"host\", " SAY(
							      "host") "}]}]}}";

	(void)state;
	check(text, OS, 1, "subnet 10.0.0.1 3000 230=subnet");
	check(text, ROM, 1, "a 10.0.0.2 1000 230=subnet 231=b");
	check(text, ROM, 2, "host 10.0.0.2 1000 230=host 231=b");
}

static void classes_count_in_the_order_in_which_members_are_found(void **state)
{
	static const char text[] =
		"{\"Dhcp4\": {\"client-classes\": ["
		"{\"name\": \"known\", \"test\": \"member('KNOWN')\", \"boot-file-name\": \"known\"},"
		"{\"name\": \"given\", \"boot-file-name\": \"given\"},"
		"{\"name\": \"asked\", \"test\": \"option[93].exists\", \"only-if-required\": true, "
		"\"boot-file-name\": \"asked\", " SAY(
			"asked") "},"
				 "{\"name\": \"idle\", \"test\": \"option[93].exists\", \"only-if-required\": true, "
				 "\"boot-file-name\": \"idle\"},"
				 "{\"name\": \"of\", \"test\": \"member('given')\", \"option-data\": "
				 "[{\"code\": 231, \"data\": \"6f66\"}]}],"
				 "\"subnet4\": [{" SUBNET
				 ", \"require-client-classes\": [\"asked\"], \"reservations\": ["
				 "{\"hw-address\": \"52:54:00:0d:00:02\", \"client-classes\": [\"given\"]},"
				 "{\"hw-address\": \"52:54:00:0d:00:03\", \"hostname\": \"x\"}]}]}}";

	(void)state;
	check(text, OS, 1, "- - 7200");
	check(text, ROM, 1, "asked - 7200 230=asked");
	check(text, ROM, 2, "given - 7200 230=asked 231=of");
	check(text, ROM, 3, "known - 7200 230=asked");
}

static void some_machines_are_dropped(void **state)
{
	static const char text[] =
		"{\"Dhcp4\": {\"client-classes\": [{\"name\": \"DROP\", \"test\": "
		"\"not member('KNOWN') and substring(pkt4.mac, 5, 1) == 0x01\"}],"
		"\"subnet4\": [{" SUBNET
		", \"next-server\": \"0.0.0.0\"}], \"next-server\": \"10.0.0.1\"}}";

	(void)state;
	check(text, OS, 1, "silent");
	check(text, OS, 2, "- 0.0.0.0 7200");
}

static void values_are_encoded_as_their_definition_says(void **state)
{
	static const char text[] =
		"{\"Dhcp4\": {\"option-def\": ["
		"{\"name\": \"number\", \"code\": 1, \"space\": \"inner\", \"type\": \"uint16\"},"
		"{\"name\": \"holder\", \"code\": 230, \"type\": \"empty\", \"encapsulate\": \"inner\"},"
		"{\"name\": \"mixed\", \"code\": 231, \"type\": \"record\", \"record-types\": \"uint8, string\"},"
		"{\"name\": \"plain\", \"code\": 232, \"type\": \"string\"}],"
		"\"option-data\": [{\"name\": \"number\", \"space\": \"inner\", \"data\": \"16705\"},"
		"{\"name\": \"holder\"}, {\"name\": \"mixed\", \"data\": \"65, b c\"},"
		"{\"name\": \"plain\", \"data\": \"one\\\\,1, two\"}, {\"code\": 233, \"csv-format\": false, \"data\": \"4142\"}],"
		"\"subnet4\": [{" SUBNET "}]}}";

	(void)state;
	check(text, OS, 1, "- - 7200 230=\1\2AA 231=Ab c 232=one,1 233=AB");
}

static void what_a_missing_file_says_is_missing_alone(void **state)
{
	static const char text[] =
		"{\"Dhcp4\": {\"client-classes\": [<?include \"a.json\"?>, {\"name\": \"b\"}],"
		"<?include \"c.json\"?>, \"subnet4\": [{" SUBNET ", \"boot-file-name\": \"x\", "
		"\"reservations\": <?include \"d.json\"?>}]}}";

	(void)state;
	check(text, OS, 1, "x - 7200");
}

/* As one does whose partner is down. */
static void servers_that_share_machines_answer_all(void **state)
{
	static const char text[] =
		"{\"Dhcp4\": {\"hooks-libraries\": [{\"library\": \"libdhcp_ha.so\", \"parameters\": "
		"{\"high-availability\": [{\"peers\": [{\"name\": \"one\", \"role\": \"primary\"}]}]}}],"
		"\"client-classes\": [{\"name\": \"mine\", \"test\": "
		"\"member('HA_one') and '' == option[77].hex\", \"boot-file-name\": \"x\"}],"
		"\"subnet4\": [{" SUBNET "}]}}";

	(void)state;
	check(text, ROM, 1, "x - 7200");
	check(text, IPXE, 1, "- - 7200");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(subnets_override_the_options_of_classes_but_not_their_files),
		cmocka_unit_test(classes_count_in_the_order_in_which_members_are_found),
		cmocka_unit_test(some_machines_are_dropped),
		cmocka_unit_test(values_are_encoded_as_their_definition_says),
		cmocka_unit_test(what_a_missing_file_says_is_missing_alone),
		cmocka_unit_test(servers_that_share_machines_answer_all),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
