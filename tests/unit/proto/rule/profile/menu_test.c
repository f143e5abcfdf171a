/* A profile's menu as it goes on the wire. */
#include "proto/rule/profile/menu.h"
#include "tests/unit/proto/rule/support/record_text.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static Pxe__PxeMenu *read_menu(const char *text)
{
	return (Pxe__PxeMenu *)(void *)record_text_new(&pxe__pxe_menu__descriptor, text, "");
}

static void free_menu(Pxe__PxeMenu *menu)
{
	protobuf_c_message_free_unpacked(&menu->base, NULL);
}

static void test_types_of_items(void **state)
{
	Pxe__PxeMenu *menu =
		read_menu("items{ text=A profile=a } items{ text=B profile=b type=15 } "
			  "items{ text=L profile=local } items{ text=C profile=c }");
	static const uint16_t types[] = {0x8001, 15, 0, 0x8004};

	(void)state;
	for (size_t i = 0; i < menu->n_items; i++) {
		assert_int_equal(menu_item_type(menu, i), types[i]);
		assert_ptr_equal(menu_item_of_type(menu, types[i]), menu->items[i]);
	}
	assert_null(menu_item_of_type(menu, 0x8002));
	free_menu(menu);
}

/* Without the prompt's sub-option a ROM shows the menu at once, and waits for ever. */
static void test_prompt_and_time(void **state)
{
	static const struct {
		const char *menu, *prompt; /* NULL: no sub-option */
		uint8_t timeout_s;
	} cases[] = {
		{"", "PXE", 0},
		{"timeout_s=1", "PXE", 1},
		{"timeout_s=254", "PXE", 254},
		{"timeout_s=255", NULL, 255},
		{"timeout_s=256", NULL, 255},
		{"timeout_s=255 prompt=F8", "F8", 255},
		{"timeout_s=9 prompt=F8", "F8", 9},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		Pxe__PxeMenu *menu = read_menu(cases[i].menu);
		struct dhcp4_menu wire;
		menu_fill(menu, 0, NULL, 0, &wire);
		assert_int_equal(wire.has_prompt, cases[i].prompt != NULL);
		assert_int_equal(wire.timeout_s, cases[i].timeout_s);
		if (wire.has_prompt)
			assert_string_equal(wire.prompt, cases[i].prompt);
		free_menu(menu);
	}
}

static void test_items_have_their_servers_or_ours(void **state)
{
	Pxe__PxeMenu *menu = read_menu("broadcast_discovery=1 multicast_ip=224.0.1.2 "
				       "items{ text=A profile=a } "
				       "items{ text=WDS type=15 server_ip=10.0.0.9 }");
	const uint32_t own_ip[DHCP4_MENU_SERVERS_MAX + 1] = {1, 2, 3, 4, 5};
	struct dhcp4_menu wire;

	(void)state;
	menu_fill(menu, 0, own_ip, 5, &wire);
	assert_true(wire.broadcast);
	assert_int_equal(wire.multicast_ip, 0xe0000102);
	assert_int_equal(wire.item_count, 2);
	assert_int_equal(wire.item[0].server_count, DHCP4_MENU_SERVERS_MAX);
	assert_memory_equal(wire.item[0].server_ip, own_ip, sizeof wire.item[0].server_ip);
	assert_string_equal(wire.item[1].text, "WDS");
	assert_int_equal(wire.item[1].type, 15);
	assert_int_equal(wire.item[1].server_count, 1);
	assert_int_equal(wire.item[1].server_ip[0], 0x0a000009);
	free_menu(menu);
}

static void test_what_is_too_much_is_left_out_or_does_not_fit(void **state)
{
	static const struct {
		const char *menu;
		size_t items;
		bool fits;
	} cases[] = {
		{"", 0, false},
		{"items{ text=A }", 1, true},
		/* 20 * (7 + 4) bytes, and 14 of heads, control, prompt and end. */
		{"items*20{ text=A }", 20, true},
		{"items*24{ text=A }", 24, false},
		{"items*25{ text=A }", 24, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		Pxe__PxeMenu *menu = read_menu(cases[i].menu);
		struct dhcp4_menu wire;
		menu_fill(menu, 0, NULL, 0, &wire);
		assert_int_equal(wire.item_count, cases[i].items);
		assert_int_equal(menu_fits(menu), cases[i].fits);
		free_menu(menu);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_types_of_items),
		cmocka_unit_test(test_prompt_and_time),
		cmocka_unit_test(test_items_have_their_servers_or_ours),
		cmocka_unit_test(test_what_is_too_much_is_left_out_or_does_not_fit),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
