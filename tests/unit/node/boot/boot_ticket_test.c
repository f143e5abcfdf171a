/* Tickets are valid for one key, host and boot, and can be removed from texts. */
#include "node/boot/boot_ticket.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const uint8_t key[BOOT_TICKET_KEY_BYTES] = {1};
static const struct boot_ticket ticket = {0x1a0000000ff, "0000beef"};

/* Nodes of different versions verify each other's tickets. The hash is from Python's hashlib. */
static void test_the_encoding_is_fixed(void **state)
{
	char text[BOOT_TICKET_BYTES];

	(void)state;
	boot_ticket_encode(key, "n07", &ticket, text);
	assert_string_equal(text, "tkt.1a0000000ff.0000beef.4f51fdbb86b610ade94a7b8132b17f3b");
}

static void test_a_ticket_names_its_boot(void **state)
{
	static const struct boot_ticket boots[] = {
		{1, ""}, {UINT64_MAX, "0123456789abcdef0123456"}};
	char text[BOOT_TICKET_BYTES];
	struct boot_ticket read;

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		boot_ticket_encode(key, "n07", &boots[i], text);
		assert_true(boot_ticket_decode(key, "n07", text, &read));
		assert_int_equal(read.armed_ms, boots[i].armed_ms);
		assert_string_equal(read.boot, boots[i].boot);
	}
}

static void test_any_difference_invalidates_it(void **state)
{
	static const uint8_t other_key[BOOT_TICKET_KEY_BYTES] = {2};
	char text[BOOT_TICKET_BYTES], changed[BOOT_TICKET_BYTES + 1];
	struct boot_ticket read = {0};

	(void)state;
	boot_ticket_encode(key, "n07", &ticket, text);
	assert_false(boot_ticket_decode(other_key, "n07", text, &read));
	assert_false(boot_ticket_decode(key, "n08", text, &read));
	for (size_t i = 0; i <= strlen(text); i++) {
		memset(changed, 0, sizeof changed);
		memcpy(changed, text, strlen(text) + 1);
		changed[i] = text[i] == '1' ? '2' : '1';
		assert_false(boot_ticket_decode(key, "n07", changed, &read));
		changed[i] = '\0';
		assert_true(text[i] == '\0' || !boot_ticket_decode(key, "n07", changed, &read));
	}
	assert_int_equal(read.armed_ms, 0);
}

static void test_tickets_are_removed_from_texts(void **state)
{
	char text[BOOT_TICKET_BYTES], line[256];

	(void)state;
	boot_ticket_encode(key, "n07", &ticket, text);
	snprintf(line, sizeof line, "/tkt.cfg /%s?status=ok /%s/ks.cfg %.40s", text, text, text);
	boot_ticket_redact(line);
	assert_string_equal(line, "/tkt.cfg /tkt.?status=ok /tkt./ks.cfg tkt.");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_encoding_is_fixed),
		cmocka_unit_test(test_a_ticket_names_its_boot),
		cmocka_unit_test(test_any_difference_invalidates_it),
		cmocka_unit_test(test_tickets_are_removed_from_texts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
