#include "proto/rule/machine/hardware.h"

#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_a_placeholder_yields_to_the_board_and_then_to_the_chassis(void **state)
{
	static const char *const placeholders[] = {"", "   ", "To Be Filled By O.E.M.",
		"Default string", "System Serial Number", "Type2 - Board Serial Number",
		"Type1ProductConfigId", "SerialNumber", "Not Specified", "Not Applicable", "None",
		"N/A", "OEM", "empty", "INVALID", "0", "0000000000", "..........", "XXXXXXX",
		"0123456789", "123456", "1234567890", "SYS-1234567890", "SSN12345678901234567"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(placeholders); i++) {
		const char *text = placeholders[i];

		assert_string_equal(serial_number_choose(text, "ZM19AS0", "C8150LH"), "ZM19AS0");
		assert_string_equal(serial_number_choose(text, text, "C8150LH"), "C8150LH");
		assert_string_equal(serial_number_choose(text, "None", ""), text);
	}
}

static void test_a_real_serial_number_is_kept(void **state)
{
	static const char *const serials[] = {"7XK2M93", "BXKQWRT", "5OEM2NA", "CZ12345678",
		"VMware-56 4d 1a 2b", "web-server", "serial-0042", "0000-0004-1234"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(serials); i++)
		assert_string_equal(serial_number_choose(serials[i], "ZM19AS0", ""), serials[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_placeholder_yields_to_the_board_and_then_to_the_chassis),
		cmocka_unit_test(test_a_real_serial_number_is_kept),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
