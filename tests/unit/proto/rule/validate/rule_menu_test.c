/* Which boot menus a profile may have. */
#include "tests/unit/proto/rule/support/rule_case.h"

static bool judge_menu(struct rule *rule, const ProtobufCMessage *object)
{
	return rule_menu(rule, (const Pxe__Profile *)(const void *)object);
}

static const struct rule_kind profile = {
	.type = &pxe__profile__descriptor,
	.base = "name=choose",
	.judge = judge_menu,
};

#define ITEM "items{ text=A profile=a } "

static void test_items(void **state)
{
	static const struct rule_case cases[] = {
		{"", NULL},
		{"menu{ }", "-: the menu of profile choose has 0 items: use 1 to 24"},
		{"menu{ items*25{ text=A profile=a } }",
			"-: the menu of profile choose has 25 items: use 1 to 24"},
		{"menu{ " ITEM "items{ profile=a } }",
			"menu.items 1: item 2 of the menu of profile choose has no text"},
		{"menu{ items{ text=<64> profile=a } }", NULL},
		{"menu{ items{ text=<65> profile=a } }",
			"menu.items: text of a menu item has 65 bytes: use at most 64"},
		{"menu{ items{ text=A profile=/ } }",
			"menu.items: profile of a menu item has the character '/': use letters, "
			"digits, '-', '_' and '.'"},
		{"menu{ items{ text=A profile=a type=65535 server_ip*4=10.0.0.# } }", NULL},
		{"menu{ items{ text=A profile=a type=65536 } }",
			"menu.items: menu item 'A' has type 65536: use at most 65535"},
		{"menu{ items{ text=A profile=a server_ip*5=10.0.0.# } }",
			"menu.items: 5 addresses as boot server of a menu item: use at most 4"},
		{"menu{ items{ text=WDS type=15 server_ip=10.0.0.1 } }", NULL},
		{"menu{ items{ text=WDS type=15 server_ip=fd00::1 } }",
			"menu.items: boot server of a menu item fd00::1 is an IPv6 address: "
			"give an IPv4 address"},
		{"menu{ items{ text=WDS type=15 } }",
			"menu.items: menu item 'WDS' boots nothing: give it a profile, "
			"or the type and the addresses of another boot server"},
		{"menu{ items{ text=WDS server_ip=10.0.0.1 } }",
			"menu.items: menu item 'WDS' boots nothing: give it a profile, "
			"or the type and the addresses of another boot server"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

static void test_each_item_has_a_type_of_its_own(void **state)
{
	static const struct rule_case cases[] = {
		{"menu{ items*2{ text=A profile=a } items{ text=L profile=local } }", NULL},
		{"menu{ items{ text=A profile=a type=7 } items{ text=B profile=b type=7 } }",
			"menu: two items of the menu have type 7: give 'B' a different type"},
		{"menu{ items*2{ text=L# profile=local } }",
			"menu: two items of the menu have type 0: give 'L2' a different type"},
		/* The first item gets 0x8001 from us. */
		{"menu{ " ITEM "items{ text=B profile=b type=32769 } }",
			"menu: two items of the menu have type 32769: give 'B' a different type"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

#define MULTICAST                                                                                  \
	"menu: the multicast address of a menu must be in the range 224.0.0.0 to 239.255.255.255"

static void test_how_it_is_shown(void **state)
{
	static const struct rule_case cases[] = {
		{"menu{ " ITEM "prompt=<80> timeout_s=255 }", NULL},
		{"menu{ " ITEM "prompt=<81> }",
			"menu: prompt of the menu has 81 bytes: use at most 80"},
		{"menu{ " ITEM "timeout_s=256 }",
			"menu: timeout of the menu is 256 s: use 1 to 255 s"},
		{"menu{ " ITEM "multicast_ip=224.0.0.0 }", NULL},
		{"menu{ " ITEM "multicast_ip=239.255.255.255 }", NULL},
		{"menu{ " ITEM "multicast_ip=223.255.255.255 }", MULTICAST},
		{"menu{ " ITEM "multicast_ip=240.0.0.0 }", MULTICAST},
		{"menu{ " ITEM "multicast_ip=e00000 }", MULTICAST},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

/* A ROM reads 255 bytes: 3 of discovery control, 2 + 7 for each item's server, 2 + 3 and the text
 * for each item, 3 and the text of the prompt, and the end. */
static void test_it_fits_into_one_option(void **state)
{
	static const struct rule_case cases[] = {
		{"menu{ items*3{ text=<64> profile=a } prompt=<22> }", NULL},
		{"menu{ items*3{ text=<64> profile=a } prompt=<23> }",
			"menu: the menu of profile choose does not fit into the 255 bytes that a "
			"ROM reads: use fewer items or shorter texts"},
	};

	(void)state;
	RULE_CASES(&profile, cases);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_items),
		cmocka_unit_test(test_each_item_has_a_type_of_its_own),
		cmocka_unit_test(test_how_it_is_shown),
		cmocka_unit_test(test_it_fits_into_one_option),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
