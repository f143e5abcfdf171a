/* What `pxectl serve` prints of other commands' messages, and of the node's events. */
#include "ctl/serve/serve_events.h"
#include "ctl/serve/serve_message.h"
#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define K(name) PXE__EVENT_KIND__EVENT_##name
#define S(name) PXE__BOOT_STAGE__STAGE_##name
#define MAC     "52:54:00:00:00:01  "

static void test_advice_for_other_commands_is_left_out(void **state)
{
	static const char *const cases[][2] = {
		{"note: the machine needs 1G of memory", "note: the machine needs 1G of memory"},
		{"note: pass your own with --args. They were: x",
			"note: pass your own with --args. They were: x"},
		{"warning: it ERASES A DISK. For an interactive installer, use --ask",
			"warning: it ERASES A DISK"},
		{"warning: a is required. Set it for the host: pxectl profile set p --var a=VALUE",
			"warning: a is required. Add --var a=VALUE"},
		{"pxectl: no file x; push it: pxectl image push x DIR",
			"pxectl: no file x; push it"},
		{"pxectl: --lease is too short", "pxectl: --lease is too short"},
		{"note: use --in-memory", ""},
		{"no room. Free some space (pxectl image gc)", "no room. Free some space"},
		{"its window (--long) is too large", "its window (--long) is too large"},
		{"note: It needs wimboot: pxectl image add-loaders. It accepts the terms. With --ask, it stops",
			"note: It needs wimboot. It accepts the terms"},
		{"a.iso contains BSD\n  It needs links. Use mfsBSD: push it with --keep-iso",
			"a.iso contains BSD\n  It needs links. Use mfsBSD"},
		{"  To list them: pxectl profile list", ""},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		char text[200];
		struct strbuf out = strbuf_over(text, sizeof text);

		serve_message_adapt(cases[i][0], &out);
		assert_string_equal(text, cases[i][1]);
	}
}

struct row {
	Pxe__EventKind kind;
	Pxe__BootStage stage;
	const char *profile, *text;
	const char *line; /* "": none */
};

static void expect_lines(const struct row *rows, size_t count)
{
	const Pxe__ObjectList profiles = PXE__OBJECT_LIST__INIT;
	struct serve_events *events = calloc(1, sizeof *events);
	uint8_t mac[] = {0x52, 0x54, 0, 0, 0, 1}, ip[] = {10, 0, 0, 7};

	assert_non_null(events);
	events->profiles = &profiles;
	for (size_t i = 0; i < count; i++) {
		Pxe__Event event = PXE__EVENT__INIT;
		char text[200];
		struct strbuf out = strbuf_over(text, sizeof text);

		event.kind = rows[i].kind;
		event.stage = rows[i].stage;
		event.profile = (char *)(uintptr_t)rows[i].profile;
		event.text = (char *)(uintptr_t)rows[i].text;
		event.mac = (ProtobufCBinaryData){sizeof mac, mac};
		event.ip = (ProtobufCBinaryData){sizeof ip, ip};
		event.arch = 1;
		event.bytes = 5;
		serve_events_step(events, &event, &out);
		assert_string_equal(text, rows[i].line);
	}
	free(events);
}

static void test_each_step_of_a_boot_is_one_line(void **state)
{
	static const struct row rows[] = {
		{K(DHCP_DISCOVER), S(NONE), "", "", MAC "starts from the network (bios)"},
		{K(DHCP_OFFER), S(NONE), "menu", "", ""},
		{K(DHCP_ACK), S(NONE), "menu", "", MAC "has the address 10.0.0.7"},
		{K(DHCP_DISCOVER), S(NONE), "", "iPXE", ""},
		{K(DHCP_ACK), S(NONE), "menu", "", ""},
		{K(SCRIPT), S(SCRIPT), "menu", "", MAC "shows the menu"},
		{K(SCRIPT), S(SCRIPT), "tool", "", MAC "boots tool"},
		{K(HTTP_DONE), S(KERNEL), "tool", "/tool/image.iso", MAC "reads the disc"},
		{K(HTTP_DONE), S(KERNEL), "tool", "/tool/image.iso", ""},
		{K(HTTP_DONE), S(FILE), "tool", "/tool/a", MAC "loaded the file a (5 B)"},
		{K(HTTP_DONE), S(FILE), "tool", "/tool/b", MAC "loaded the file b (5 B)"},
		{K(HTTP_DONE), S(FILE), "tool", "/tool/c", MAC "loads further files"},
		{K(HTTP_DONE), S(FILE), "tool", "/tool/d", ""},
		{K(TEMPLATE_FAILED), S(TEMPLATE), "tool", "no vars.x",
			MAC "template failed: no vars.x"},
		{K(DHCP_DISCOVER), S(NONE), "", "", MAC "starts from the network (bios)"},
		{K(SCRIPT), S(SCRIPT), "menu", "", MAC "shows the menu"},
	};

	(void)state;
	expect_lines(rows, ARRAY_COUNT(rows));
}

static void test_other_devices_and_the_node_are_shown_only_for_a_fault(void **state)
{
	static const struct row rows[] = {
		{K(DHCP_DISCOVER), S(SYSTEM), "", "", ""},
		{K(DHCP_ACK), S(SYSTEM), "menu", "", ""},
		{K(SYSTEM_UP), S(SYSTEM), "menu", "", ""},
		{K(NODE_LEADER), S(NONE), "", "", ""},
		{K(DHCP_REFUSED), S(SYSTEM), "", "the pool is full: see pxectl pool list",
			MAC "DHCP refused: the pool is full"},
	};

	(void)state;
	expect_lines(rows, ARRAY_COUNT(rows));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_advice_for_other_commands_is_left_out),
		cmocka_unit_test(test_each_step_of_a_boot_is_one_line),
		cmocka_unit_test(test_other_devices_and_the_node_are_shown_only_for_a_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
