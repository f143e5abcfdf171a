#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/object.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void test_a_wrapped_diagnostic_keeps_its_parts_in_a_message(void **state)
{
	struct diag inner, received;

	(void)state;
	diag_set(&inner, diag_field("mac", ABOUT("host", "a", CODE(mac_in_use, "a"))),
		"it is taken");
	Pxe__Diagnostic *message =
		diagnostic_new(ADVICE_OF(&inner), "line 2: %.*s", DIAG_FACT(&inner));

	assert_string_equal(message->fact, "line 2: it is taken");
	assert_string_equal(message->remedy, "pxectl host show a");
	diag_set(&received, DIAGNOSTIC_AS(message));
	assert_string_equal(received.text, "line 2: it is taken: pxectl host show a");
	assert_string_equal(received.code, "mac_in_use");
	assert_string_equal(received.field, "mac");
	assert_string_equal(received.name, "a");
	pxe__diagnostic__free_unpacked(message, NULL);
}

static void test_no_byte_of_an_argument_moves_the_remedy(void **state)
{
	struct diag diag;

	(void)state;
	for (int byte = 1; byte < 256; byte++) {
		diag_set(&diag, CODE(object_not_found__host), "%c%cs", byte, byte);
		assert_int_equal(diag.fact_bytes, 3);
		assert_string_equal(diag_remedy(ADVICE_OF(&diag).tail), "see pxectl host list");
		assert_string_equal(diag.code, "object_not_found");
	}
}

static void test_a_long_text_loses_its_end(void **state)
{
	struct diag diag;

	(void)state;
	for (int bytes = DIAG_TEXT_BYTES - 8; bytes < DIAG_TEXT_BYTES + 8; bytes++) {
		diag_set(&diag, CODE(mac_in_use, "a"), "%0*d", bytes, 0);
		assert_int_equal(strlen(diag.text), DIAG_TEXT_BYTES - 1);
		assert_int_equal(
			diag.fact_bytes, bytes < DIAG_TEXT_BYTES ? bytes : DIAG_TEXT_BYTES - 1);
	}
}

static void test_the_fact_is_the_start_of_the_text_or_all_of_it(void **state)
{
	const char *text = "full; add one";

	(void)state;
	assert_int_equal(diagnostic_read("later", text, "full").fact_bytes, 4);
	assert_int_equal(diagnostic_read("", text, "").fact_bytes, strlen(text));
	assert_int_equal(diagnostic_read("later", "full", text).fact_bytes, 4);
	assert_string_equal(diagnostic_read("", text, "").code, "other");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_wrapped_diagnostic_keeps_its_parts_in_a_message),
		cmocka_unit_test(test_no_byte_of_an_argument_moves_the_remedy),
		cmocka_unit_test(test_a_long_text_loses_its_end),
		cmocka_unit_test(test_the_fact_is_the_start_of_the_text_or_all_of_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
