/* Seeds, secrets, shims and unified kernel images in profiles; the HTTPS port. */
#include "tests/unit/proto/rule/support/record_text.h"
#include "tests/unit/proto/rule/support/rule_case.h"

#include "proto/rule/kind.h"

#define SECRET "templates{ name=ks text={{secret.pw}} } "
#define ONLY_IN_SEED                                                                               \
	", line 1: {{secret.pw}} is allowed only in a template that the profile lists in its "     \
	"seed (--seed), because anyone can fetch other texts"
#define NO_SEED                                                                                    \
	", so it cannot load a seed: use a kernel with the generated script, or remove the seed"
#define IS_UKI                                                                                     \
	": profile deb boots a unified kernel image, which contains its own arguments and "        \
	"initrd: remove "

static bool judge(struct rule *rule, const ProtobufCMessage *object)
{
	return kind_check(rule, object);
}

static const struct rule_kind profile = {
	.type = &pxe__profile__descriptor,
	.base = "name=deb image=img kernel=vmlinuz",
	.judge = judge,
};

static void test_secrets_are_only_in_the_seed(void **state)
{
	static const struct rule_case cases[] = {
		{SECRET "seed=ks", NULL},
		{SECRET, "templates: template ks" ONLY_IN_SEED},
		{SECRET "templates{ name=b } seed=b", "templates: template ks" ONLY_IN_SEED},
		{"templates{ name=ks text={{#secret.pw}}{{/secret.pw}} }",
			"templates: template ks" ONLY_IN_SEED},
		{"args={{secret.pw}}", "args: kernel arguments" ONLY_IN_SEED},
		{"kernel= script={{secret.pw}}", "script: script" ONLY_IN_SEED},
		{SECRET "seed=ks initrd=a initrd=ks=etc/ks",
			"initrd 1: template ks uses secrets, so only the seed may deliver it: remove it "
			"from the initrds"},
		{"templates{ name=ks } seed=ks initrd=ks=etc/ks", NULL},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_the_seed_lists_templates_of_a_kernel(void **state)
{
	static const struct rule_case cases[] = {
		{"seed=ks", "seed: the seed of profile deb lists ks, which is not one of its "
			    "templates: add the template, or remove it from the seed"},
		{SECRET "seed*2=ks", "seed 1: the seed of profile deb lists ks twice: keep one"},
		{"templates*16{ name=t# } seed*16=t#", NULL},
		{"templates*17{ name=t# } seed*17=t#",
			"seed: the seed of profile deb has 17 files: use at most 16"},
		{SECRET "seed=ks grub_script=x",
			"seed: profile deb has a script of its own" NO_SEED},
		{SECRET "seed=ks kernel= iso=a.iso", "seed: profile deb has no kernel" NO_SEED},
		{"secrets_by=2",
			"secrets_by: secrets-by 2 of the profile is not known: use any|https"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_shims_and_unified_kernel_images(void **state)
{
	static const struct rule_case cases[] = {
		{"shim=efi/shimx64.efi uki=1", NULL},
		{"shim=a\\b", "shim: shim has a backslash: use '/'"},
		{"uki=1 args=quiet", "args" IS_UKI "'args'"},
		{"uki=1 initrd=a", "initrd" IS_UKI "'initrd'"},
		{SECRET "uki=1 seed=ks", "seed" IS_UKI "'seed'"},
		{"uki=1 kernel= script=x", "uki: profile deb has uki set but no kernel: add the "
					   "unified kernel image as its kernel"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_only_secrets_in_the_seed_count_as_used(void **state)
{
	static const struct {
		const char *change;
		bool uses_secrets;
	} cases[] = {
		{SECRET "seed=ks", true},
		{"templates{ name=ks text={{^secret.pw}}{{/secret.pw}} } seed=ks", true},
		{"templates{ name=ks text='{{vars.pw}} {{!secret.pw}} secret.pw' } seed=ks", false},
		{SECRET, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		ProtobufCMessage *made =
			record_text_new(profile.type, profile.base, cases[i].change);
		assert_int_equal(
			rule_profile_uses_secrets((const void *)made), cases[i].uses_secrets);
		protobuf_c_message_free_unpacked(made, NULL);
	}
}

static void test_the_https_port_is_free(void **state)
{
	static const struct rule_kind settings = {
		.type = &pxe__settings__descriptor, .base = "cluster=lab", .judge = judge};
	static const struct rule_case cases[] = {
		{"https_port=8443", NULL},
		{"https_port=80", "https_port: https-port 80 is used by HTTP: choose another port"},
		{"https_port=2049",
			"https_port: https-port 2049 is used by NFS: choose another port"},
		{"https_port=7441", "https_port: https-port 7441 is used by the nodes and pxectl "
				    "(7440 to 7443): choose another port"},
		{"api_port=443", NULL},
		{"api_port=443 https=2",
			"https_port: https-port 443 is used by the HTTP API: choose another port"},
	};

	(void)state;
	RULE_CASES(&settings, cases);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_secrets_are_only_in_the_seed),
		cmocka_unit_test(test_the_seed_lists_templates_of_a_kernel),
		cmocka_unit_test(test_shims_and_unified_kernel_images),
		cmocka_unit_test(test_only_secrets_in_the_seed_count_as_used),
		cmocka_unit_test(test_the_https_port_is_free),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
