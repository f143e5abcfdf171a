/* What `pxectl serve` prints of other commands' messages, and of the node's events. */
#include "ctl/serve/serve_events.h"
#include "proto/base/array.h"
#include "proto/codec/diagnostic.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define K(name) PXE__EVENT_KIND__EVENT_##name
#define S(name) PXE__BOOT_STAGE__STAGE_##name
#define MAC     "52:54:00:00:00:01  "

static void test_a_marked_remedy_is_printed_unless_it_is_omitted(void **state)
{
	(void)state;
	for (int omits = 0; omits < 2; omits++) {
		struct ctl ctl = {.omits_remedies = omits};
		char *text = NULL;
		size_t bytes;

		ctl.err = open_memstream(&text, &bytes);
		ctl_fail_as(&ctl, CTL_USAGE, (struct diag_advice){.tail = ". Use --only"},
			"%s is too large", "pxectl --x.iso");
		fclose(ctl.err);
		assert_string_equal(
			text, omits ? "pxectl: pxectl --x.iso is too large\n"
				    : "pxectl: pxectl --x.iso is too large. Use --only\n");
		free(text);
	}
}

static void test_the_warning_of_a_node_loses_its_remedy_too(void **state)
{
	Pxe__Diagnostic *warnings[] = {
		diagnostic_new((struct diag_advice){.tail = "; pxectl pool add"}, "no pool"),
		diagnostic_new(NO_CODE, "there is no key at all")};

	(void)state;
	for (int omits = 0; omits < 2; omits++) {
		struct ctl ctl = {.out = stdout, .omits_remedies = omits};
		char *text = NULL;
		size_t bytes;

		ctl.err = open_memstream(&text, &bytes);
		for (size_t i = 0; i < ARRAY_COUNT(warnings); i++)
			ctl_warn_of_node(&ctl, "", DIAGNOSTIC_AS(warnings[i]));
		fclose(ctl.err);
		assert_string_equal(text,
			omits ? "warning: no pool\nwarning: there is no key at all\n"
			      : "warning: no pool; pxectl pool add\nwarning: there is no key at all\n");
		free(text);
	}
	for (size_t i = 0; i < ARRAY_COUNT(warnings); i++)
		pxe__diagnostic__free_unpacked(warnings[i], NULL);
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
		Pxe__EventFacts facts = PXE__EVENT_FACTS__INIT;
		char text[200];
		struct strbuf out = strbuf_over(text, sizeof text);

		event.kind = rows[i].kind;
		event.stage = rows[i].stage;
		event.profile = (char *)(uintptr_t)rows[i].profile;
		event.text = facts.file = (char *)(uintptr_t)rows[i].text;
		event.facts = &facts;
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
		{K(DHCP_REFUSED), S(SYSTEM), "", "the pool is full",
			MAC "DHCP refused: the pool is full"},
	};

	(void)state;
	expect_lines(rows, ARRAY_COUNT(rows));
}

static void test_only_the_remedy_of_an_event_is_left_out(void **state)
{
	static char text[] = "no file 'a --b. pxectl c'; push it", none[] = "",
		    fact[] = "no file 'a --b. pxectl c'",
		    too_long[] = "a fact that is much longer than the whole text";
	const struct {
		char *fact;
		const char *shown;
	} cases[] = {{none, text}, {fact, fact}, {too_long, text}};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct serve_events *events = calloc(1, sizeof *events);
		Pxe__Event event = PXE__EVENT__INIT;
		char line[200];
		struct strbuf out = strbuf_over(line, sizeof line);

		event.kind = K(ALARM);
		event.text = text;
		event.fact = cases[i].fact;
		serve_events_step(events, &event, &out);
		assert_string_equal(strstr(line, "no file"), cases[i].shown);
		free(events);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_marked_remedy_is_printed_unless_it_is_omitted),
		cmocka_unit_test(test_the_warning_of_a_node_loses_its_remedy_too),
		cmocka_unit_test(test_only_the_remedy_of_an_event_is_left_out),
		cmocka_unit_test(test_each_step_of_a_boot_is_one_line),
		cmocka_unit_test(test_other_devices_and_the_node_are_shown_only_for_a_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
