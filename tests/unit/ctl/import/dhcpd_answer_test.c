/* Small configurations of ISC dhcpd and what they tell machines: each answer is that of dhcpd 4.4.3. */
#include "ctl/import/dhcpd/import_dhcpd.h"
#include "tests/unit/ctl/import/asker.h"

#define SUBNET "subnet 10.77.0.0 netmask 255.255.255.0 { range 10.77.0.100 10.77.0.120; "

/* The file, the value of option 40, and "silent". */
static void check(const char *text, enum kind kind, uint8_t last, const char *expected)
{
	struct import *im = import_new();
	const struct import_source source = {"dhcpd.conf", text, strlen(text)};
	struct old_answer answer;

	import_no_files(im);
	assert_int_equal(import_dhcpd(im, &source, 1), 0);
	const struct old *old = old_of(im);
	const struct old_asker asker = asker_of(old, kind, last);
	old_ask(old, &asker, &answer);
	const struct old_value *file = answer.said[OLD_BOOT_FILE],
			       *silent = answer.said[OLD_SILENT];
	const char *got = file == NULL ? "" : file->text;
	for (size_t i = 0; i < answer.option_count; i++)
		if (answer.option[i]->option.code == 40)
			got = import_text(im, "%s %.*s", got, (int)answer.option[i]->size,
				(const char *)answer.option[i]->data);
	if (silent != NULL && silent->number != 0)
		got = "silent";
	assert_string_equal(got, expected);
	import_free(im);
}

static void what_runs_later_overrides(void **state)
{
	static const char text[] =
		"option nis-domain \"all\"; filename \"all\";\n"
		"class \"a\" { match if exists vendor-class-identifier; filename \"a\"; }\n"
		"class \"b\" { match if exists vendor-class-identifier; filename \"b\";"
		" option nis-domain \"b\"; }\n"
		"group { option nis-domain \"around\"; filename \"around\"; " SUBNET
		"option nis-domain \"subnet\"; } }\n"
		"group { filename \"group\"; option nis-domain \"group\";"
		" host x { hardware ethernet 52:54:0:d:0:2; option nis-domain \"host\"; } }\n";

	(void)state;
	check(text, OS, 1, "around subnet");
	check(text, ROM, 1, "a b");
	check(text, ROM, 2, "group host");
}

static void a_subclass_overrides_its_class(void **state)
{
	static const char text[] =
		"class \"p\" { match hardware; filename \"p\"; option nis-domain \"p\"; }\n"
		"subclass \"p\" 1:52:54:0:d:0:1 { option nis-domain \"own\"; }\n"
		"subclass \"p\" 1:52:54:0:d:0:2;\n"
		"class \"q\" { match pick-first-value(option dhcp-client-identifier, hardware);"
		" filename \"q\"; }\n"
		"subclass \"q\" 1:52:54:0:d:0:1; subclass \"q\" 1:52:54:0:d:0:3;\n" SUBNET "}\n";

	(void)state;
	check(text, OS, 1, "p own");
	check(text, OS, 2, "p p");
	check(text, OS, 3, "q");
	check(text, OS, 4, "");
}

static void the_parts_of_an_if_exclude_each_other(void **state)
{
	static const char text[] =
		"option arch code 93 = unsigned integer 16;\n" SUBNET
		"if exists user-class and option user-class = \"iPXE\" { filename \"menu.ipxe\"; }\n"
		"elsif option arch = 00:07 { filename \"ipxe.efi\"; }\n"
		"else if option arch = 00:00 { filename \"undionly.kpxe\"; if known { option "
		"nis-domain \"x\"; } }\n"
		"else { filename \"none\"; } }\n"
		"host x { hardware ethernet 52:54:0:d:0:2; }";

	(void)state;
	check(text, IPXE, 1, "menu.ipxe");
	check(text, ROM, 1, "undionly.kpxe");
	check(text, ROM, 2, "undionly.kpxe x");
	check(text, OS, 2, "none");
}

static void who_is_denied_hears_nothing(void **state)
{
	static const char text[] = "deny unknown-clients; filename = \"x\";\n" SUBNET "}\n"
				   "host a { hardware ethernet 52:54:0:d:0:2; }\n"
				   "host b { hardware ethernet 52:54:0:d:0:3; deny booting; }\n";

	(void)state;
	check(text, OS, 1, "silent");
	check(text, OS, 2, "x");
	check(text, OS, 3, "silent");
}

static void a_host_outside_of_all_subnets_is_known_and_no_more(void **state)
{
	static const char text[] =
		"if known { option nis-domain \"known\"; }\n" SUBNET "}\n"
		"host a { hardware ethernet 52:54:0:d:0:2; fixed-address 10.99.0.1; filename \"a\"; }\n";

	(void)state;
	check(text, OS, 2, " known");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_runs_later_overrides),
		cmocka_unit_test(a_subclass_overrides_its_class),
		cmocka_unit_test(the_parts_of_an_if_exclude_each_other),
		cmocka_unit_test(who_is_denied_hears_nothing),
		cmocka_unit_test(a_host_outside_of_all_subnets_is_known_and_no_more),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
