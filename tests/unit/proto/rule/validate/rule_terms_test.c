/* What subnets, pools, groups, hosts and the cluster say alike, seen at a group. */
#include "tests/unit/proto/rule/support/rule_case.h"

#include <stdio.h>

static bool judge_group(struct rule *rule, const ProtobufCMessage *object)
{
	return rule_group(rule, (const Pxe__Group *)(const void *)object);
}

static const struct rule_kind group = {
	.type = &pxe__group__descriptor,
	.base = "name=g",
	.judge = judge_group,
};

static void test_options(void **state)
{
	static const struct rule_case cases[] = {
		{"options{ code=2 data=<1024> }", NULL},
		{"options{ code=2 data=<1025> }",
			"options: option 2 of group g has 1025 bytes: give 1 to 1024"},
		{"options{ code=2 }", "options: option 2 of group g has 0 bytes: give 1 to 1024"},
		{"options{ code=0 data=61 }",
			"options: option 0 of group g is padding: leave it out"},
		{"options{ code=254 data=61 }", NULL},
		{"options{ code=255 data=61 }",
			"options: option 255 of group g is above 254: leave it out"},
		{"options{ code=1 space=1 data=<250> }", NULL},
		{"options{ code=1 space=1 data=<251> }",
			"options: option 1 of group g has 251 bytes: give 1 to 250"},
		{"options{ code=1 space=2 enterprise=9 data=<250> }", NULL},
		{"options{ code=1 space=2 data=61 }",
			"options: vendor option 1 of group g names no enterprise number"},
		{"options{ code=2 space=5 data=61 }",
			"options: option 2 of group g is in space 5, which is not known"},
		{"options{ code=65535 space=3 data=<1024> } options{ code=53 space=3 data=61 }",
			NULL},
		{"options{ code=65536 space=3 data=61 }",
			"options: DHCPv6 option 65536 of group g is out of range: use 1 to 65535"},
		{"options{ code=2 space=3 data=61 }",
			"options: option v6.2 of group g is set by the server itself or is never sent "
			"to clients: leave it out"},
		{"options{ code=2 space=4 enterprise=9 data=<1024> }", NULL},
		{"options{ code=2 space=4 data=61 }",
			"options: DHCPv6 option 2 of group g: sub-options of 17 need an enterprise "
			"number, and other options must not have one"},
		{"options{ code=82 space=3 data=0000003c }", NULL},
		{"options{ code=82 space=3 data=0000003b }",
			"options: option v6.82 of group g is out of range: use 1m to 24h"},
		{"options{ code=2 data=61 } options{ code=2 space=1 data=61 }", NULL},
		{"options*2{ code=1 space=2 enterprise=# data=61 }", NULL},
		{"options{ code=7 data=61 } options*2{ code=2 data=61 }",
			"options 2: option 2 of group g is given twice: keep one"},
		{"options*64{ code=1 space=2 enterprise=# data=61 }", NULL},
		{"options*65{ code=1 space=2 enterprise=# data=61 }",
			"options: group g has 65 options: use at most 64"},
	};

	(void)state;
	RULE_CASES(&group, cases);
}

static void test_options_that_the_server_sets(void **state)
{
	static const unsigned own[] = {
		1, 28, 50, 51, 52, 53, 54, 55, 56, 57, 58, 59, 61, 80, 82, 93, 94, 97, 118};

	(void)state;
	for (unsigned code = 1, next = 0; code <= 254; code++) {
		bool is_own = next < sizeof own / sizeof own[0] && own[next] == code;
		char change[64], flaw[96];
		const struct rule_case one = {change, is_own ? flaw : NULL};
		snprintf(change, sizeof change, "options{ code=%u data=61 }", code);
		snprintf(flaw, sizeof flaw,
			"options: option %u of group g is set by the server itself: leave it out",
			code);
		rule_case_run(&group, &one, 1);
		next += is_own;
	}
}

#define ORDER(min, usual, max)                                                                     \
	"lease_s: lease times of group g: shortest " min " s, default " usual " s, longest " max   \
	" s are not in ascending order"

static void test_lease_times(void **state)
{
	static const struct rule_case cases[] = {
		{"lease_min_s=1 lease_s=1 lease_max_s=1", NULL},
		{"lease_min_s=31536000 lease_s=31536000 lease_max_s=31536000", NULL},
		{"lease_s=31536001", "lease_s: lease time is 31536001 s: use 1 to 31536000 s"},
		{"lease_min_s=31536001",
			"lease_s: shortest lease time is 31536001 s: use 1 to 31536000 s"},
		{"lease_max_s=31536001",
			"lease_s: longest lease time is 31536001 s: use 1 to 31536000 s"},
		{"lease_min_s=5 lease_max_s=6", NULL},
		{"lease_min_s=6 lease_s=5", ORDER("6", "5", "0")},
		{"lease_s=6 lease_max_s=5", ORDER("0", "6", "5")},
		{"lease_min_s=6 lease_max_s=5", ORDER("6", "0", "5")},
	};

	(void)state;
	RULE_CASES(&group, cases);
}

#define TOGGLE "quirks: a quirk of group g is neither yes, no nor default"

static void test_quirks(void **state)
{
	static const struct rule_case cases[] = {
		{"quirks{ overload=2 broadcast=1 echo_client_id=2 rapid_commit=1 }", NULL},
		{"quirks{ overload=3 }", TOGGLE},
		{"quirks{ broadcast=3 }", TOGGLE},
		{"quirks{ echo_client_id=3 }", TOGGLE},
		{"quirks{ rapid_commit=3 }", TOGGLE},
		{"quirks{ reply_delay_ms=10000 }", NULL},
		{"quirks{ reply_delay_ms=10001 }",
			"quirks: the reply delay of group g is 10001 ms: use at most 10000"},
	};

	(void)state;
	RULE_CASES(&group, cases);
}

#define X63 "a23456789012345678901234567890123456789012345678901234567890123"

static void test_profiles_by_architecture(void **state)
{
	static const struct rule_case cases[] = {
		{"profile=deb profiles{ arch=bios profile=a } profiles{ arch=7 profile=b }", NULL},
		{"profile=/",
			"profile: profile of group g has the character '/': use letters, digits, "
			"'-', '_' and '.'"},
		{"name=" X63 " profile=/",
			"profile: profile of group " X63 " has the character '/': "
			"use letters, digits, '-', '_' and '.'"},
		{"profiles*32{ arch=10# profile=a }", NULL},
		{"profiles*33{ arch=10# profile=a }",
			"profiles: group g names profiles for 33 architectures: use at most 32"},
		{"profiles{ profile=a }", "profiles: architecture of a profile is missing"},
		{"profiles{ arch=sparc profile=a }",
			"profiles: group g: architecture sparc is not known: use bios, uefi-x64, "
			"uefi-arm64, ... or its number"},
		{"profiles{ arch=bios }", "profiles: group g names no profile for bios"},
		{"profiles{ arch=bios profile=- }",
			"profiles: profile by architecture begins with '-': "
			"begin with a letter or a digit"},
		/* 7 and 9 are both uefi-x64. */
		{"profiles{ arch=9 profile=a } profiles{ arch=7 profile=b }",
			"profiles 1: group g names two profiles for architecture 7: keep one"},
	};

	(void)state;
	RULE_CASES(&group, cases);
}

static void test_variables(void **state)
{
	static const struct rule_case cases[] = {
		{"vars{ name=root_Disk1 value='/dev/sda b' }", NULL},
		{"vars{ name=<63> value=<1024> }", NULL},
		{"vars{ name=<64> }",
			"vars: variable 1 of group g has an invalid name: use letters, digits and '_'"},
		{"vars{ name=a } vars{ name=a-b }",
			"vars 1: variable 2 of group g has an invalid name: use letters, digits and '_'"},
		{"vars{ value=x }",
			"vars: variable 1 of group g has an invalid name: use letters, digits and '_'"},
		{"vars{ name=a value=<16384> }", NULL},
		{"vars{ name=a value=<16385> }",
			"vars: value of a variable has 16385 bytes: use at most 16384"},
		{"vars*2{ name=a }", "vars 1: variable a of group g is given twice: keep one"},
		{"vars*64{ name=v# }", NULL},
		{"vars*65{ name=v# }", "vars: group g has 65 variables: use at most 64"},
	};

	(void)state;
	RULE_CASES(&group, cases);
}

static void test_arguments_and_owner(void **state)
{
	static const struct rule_case cases[] = {
		{"more_args='quiet ip={{ip}}' owner='site 1.yaml'", NULL},
		{"more_args=<4096>", NULL},
		{"more_args=<4097>",
			"more_args: kernel arguments has 4097 bytes: use at most 4096"},
		{"more_args={{disk}}", "more_args: kernel arguments, line 1: there is no {{disk}}; "
				       "write your own variables as {{vars.NAME}}"},
		{"owner=<63>", NULL},
		{"owner=<64>", "owner: owner has 64 bytes: use at most 63"},
	};

	(void)state;
	RULE_CASES(&group, cases);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_options),
		cmocka_unit_test(test_options_that_the_server_sets),
		cmocka_unit_test(test_lease_times),
		cmocka_unit_test(test_quirks),
		cmocka_unit_test(test_profiles_by_architecture),
		cmocka_unit_test(test_variables),
		cmocka_unit_test(test_arguments_and_owner),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
