/* Profiles: their files, scripts and templates, and whether they boot anything. */
#include "tests/unit/proto/rule/support/record_text.h"
#include "tests/unit/proto/rule/support/rule_case.h"

static bool judge_profile(struct rule *rule, const ProtobufCMessage *object)
{
	return rule_profile(rule, (const Pxe__Profile *)(const void *)object);
}

static bool judge_args(struct rule *rule, const ProtobufCMessage *object)
{
	return rule_profile_args(rule, (const Pxe__Profile *)(const void *)object);
}

static const struct rule_kind profile = {
	.type = &pxe__profile__descriptor,
	.base = "name=deb image=img kernel=vmlinuz",
	.judge = judge_profile,
};

static void test_files(void **state)
{
	static const struct rule_case cases[] = {
		{"initrd=a args=quiet", NULL},
		{"name=", "name: profile name is missing"},
		{"name=local", "name: profile local is built in: choose another name"},
		{"image=img@prev", NULL},
		{"image=img@1", "image: image img@...: give 12 to 64 hexadecimal "
				"digits after '@', or prev"},
		{"kernel=/vmlinuz",
			"kernel: kernel '/vmlinuz' is not relative to the image: no leading, "
			"double or trailing '/', no '.' or '..'"},
		{"initrd*16=a/#", NULL},
		{"initrd*17=a/#", "initrd: 17 initrds: use at most 16"},
		{"initrd=a initrd=a\\b", "initrd 1: initrd has a backslash: use '/'"},
		{"chain=5", NULL},
		{"chain=6", "chain: chain 6 of profile deb is not known: use ipxe, grub, shim, "
			    "pxelinux or default"},
		{"vars*2{ name=a }", "vars 1: variable a of profile deb is given twice: keep one"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_loaders(void **state)
{
	static const struct rule_case cases[] = {
		{"loaders{ arch=bios path=a/b.0 } loaders{ arch=uefi-x64 path=b.efi }", NULL},
		{"loaders{ path=a }", "loaders: architecture of a loader is missing"},
		{"loaders{ arch=bios }", "loaders: loader is missing"},
		{"loaders*2{ arch=bios path=a }",
			"loaders 1: architecture bios has two loaders: keep one"},
		{"loaders*16{ arch=# path=a }", NULL},
		{"loaders*17{ arch=# path=a }", "loaders: 17 loaders: use at most 16"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_other_servers(void **state)
{
	static const struct rule_kind bare = {
		&pxe__profile__descriptor, "name=p", judge_profile, 0};
	static const struct rule_case cases[] = {
		{"next_server_ip=10.0.0.9", NULL},
		{"next_server_ip=fd00::9",
			"next_server_ip: next server fd00::9 is an IPv6 address: "
			"give an IPv4 address"},
		{"next_server_ip=10.0.0.9 loaders{ arch=any path=/a\\b }", NULL},
		{"next_server_ip=224.0.0.1",
			"next_server_ip: next server 224.0.0.1 is not a valid unicast address"},
		{"server_name=a234567890123456789012345678901234567890123456789012345678901234",
			"server_name: server name has 64 bytes: use at most 63"},
		{"loaders{ arch=ipxe path=http://a/b }", NULL},
		{"loaders{ arch=ipxe path='http://a/b c' }",
			"loaders: the URL of a loader has a space: write %20"},
		{"loaders{ arch=ipxe path=http://a/b } loaders{ arch=bios path=a }",
			"-: profile p names files but no image that holds them: add the image"},
	};

	(void)state;
	RULE_CASES(&bare, cases);
}

static void test_a_profile_boots_one_thing(void **state)
{
	static const struct rule_kind bare = {
		&pxe__profile__descriptor, "name=p", judge_profile, 0};
	static const struct rule_case cases[] = {
		{"", "-: profile p boots nothing: give it a kernel, a script, loaders, "
		     "a menu, or local"},
		{"local=1", NULL},
		{"script='#!ipxe'", NULL},
		{"grub_script=reboot initrd=a", NULL},
		{"pxelinux_script='DEFAULT a'", NULL},
		{"menu{ items{ text=A profile=a } }", NULL},
		{"image=i loaders{ arch=bios path=a }", NULL},
		{"image=i kernel=a script='#!ipxe'", "-: profile p has a kernel and a script: "
						     "the script replaces the kernel, keep one"},
		{"image=i initrd=a", "-: profile p has an initrd but no kernel: add the kernel"},
		{"kernel=a",
			"-: profile p names files but no image that holds them: add the image"},
		{"loaders{ arch=bios path=a }",
			"-: profile p names files but no image that holds them: add the image"},
	};

	(void)state;
	RULE_CASES(&bare, cases);
}

#define LONG_NAME "a234567890123456789012345678901234567890123456789012345678901234"

static void test_templates(void **state)
{
	static const struct rule_case cases[] = {
		{"templates{ name=preseed.cfg text='{{#domain}}\n{{vars.disk}}{{/domain}}' }",
			NULL},
		{"templates{ text=a }",
			"templates: template 1 of profile deb has an invalid name: use letters, "
			"digits, '-', '_' and '.'"},
		{"templates{ name=a } templates{ name=a/b }",
			"templates 1: template 2 of profile deb has an invalid name: use letters, "
			"digits, '-', '_' and '.'"},
		{"templates*2{ name=a }",
			"templates 1: template a of profile deb is given twice: keep one"},
		{"templates*64{ name=t# }", NULL},
		{"templates*65{ name=t# }",
			"templates: profile deb has 65 templates: use at most 64"},
		{"templates{ name=a text='1\n2 {{disk}}' }",
			"templates: template a, line 2: there is no {{disk}}; "
			"write your own variables as {{vars.NAME}}"},
		{"templates{ name=a text='{{a\x01}}' }",
			"templates: template a has a control character at position 4: "
			"use UTF-8 text without control characters"},
		{"templates{ name=a text='{{" LONG_NAME "}}' }",
			"templates: template a, line 1: there is no {{...}}; "
			"write your own variables as {{vars.NAME}}"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_sizes_of_texts(void **state)
{
	static const struct rule_case cases[] = {
		{"args=<4096>", NULL},
		{"args=<4097>", "args: kernel arguments has 4097 bytes: use at most 4096"},
		{"grub_script=<65536> pxelinux_script=<65536>", NULL},
		{"grub_script=<65537>",
			"grub_script: grub script has 65537 bytes: use at most 65536"},
		{"pxelinux_script=<65537>",
			"pxelinux_script: pxelinux script has 65537 bytes: use at most 65536"},
		{"templates{ name=a text=<65537> }",
			"templates: template a has 65537 bytes: use at most 65536"},
		{"templates*4{ name=t# text=<65536> }", NULL},
		{"templates*4{ name=t# text=<65536> } args=a",
			"-: scripts and templates of profile deb have 262145 bytes together: "
			"use at most 262144"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_filters_and_long_variables_are_accepted(void **state)
{
	static const char *const texts[] = {"args='{{name|url}}'", "vars{ name=a value=<1025> }"};

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		ProtobufCMessage *object = record_text_new(profile.type, profile.base, texts[i]);
		struct told told;
		told_init(&told);
		assert_true(profile.judge(&told.rule, object));
		protobuf_c_message_free_unpacked(object, NULL);
	}
}

/* What is filled in for a machine is not looked at here. */
static void test_arguments_that_a_program_would_change(void **state)
{
	static const struct rule_kind args = {
		&pxe__profile__descriptor, "name=deb kernel=vmlinuz", judge_args, 0};
	static const struct rule_case cases[] = {
		{"args='a\\b # c'",
			"args: profile deb: kernel arguments contain '#', which iPXE cannot pass on"},
		{"args='a\\b #c' chain=2",
			"args: profile deb: kernel arguments contain a backslash, "
			"which GRUB cannot pass on"},
		{"args='a\\b #c' chain=4", NULL},
		{"args='{{#mac}} {{mac}}{{/mac}}'", NULL},
		{"args='{{vars.a}}# {{vars.b}}'", NULL},
		{"args='; a' kernel=", NULL},
		{"args='{{=<% %>=}} ;'", NULL},
	};

	(void)state;
	RULE_CASES(&args, cases);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_files),
		cmocka_unit_test(test_loaders),
		cmocka_unit_test(test_other_servers),
		cmocka_unit_test(test_a_profile_boots_one_thing),
		cmocka_unit_test(test_templates),
		cmocka_unit_test(test_sizes_of_texts),
		cmocka_unit_test(test_filters_and_long_variables_are_accepted),
		cmocka_unit_test(test_arguments_that_a_program_would_change),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
