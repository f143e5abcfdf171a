/* Only the nodes can state the address for which a task runs. */
#include "proto/cred/task_origin.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_an_origin_holds_for_one_secret_key_and_address(void **state)
{
	const uint8_t secret[32] = {1}, key[32] = {2}, other[32] = {3};
	char origin[TASK_ORIGIN_BYTES], address[TEXT_IP_BYTES] = "unchanged";

	(void)state;
	task_origin_sign(secret, key, "2001:db8::7", origin);
	assert_false(task_origin_verify(other, key, origin, address));
	assert_false(task_origin_verify(secret, other, origin, address));
	assert_false(task_origin_verify(secret, key, "2001:db8::7", address));
	assert_string_equal(address, "unchanged");
	assert_true(task_origin_verify(secret, key, origin, address));
	assert_string_equal(address, "2001:db8::7");
	origin[0] = '3';
	assert_false(task_origin_verify(secret, key, origin, address));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_an_origin_holds_for_one_secret_key_and_address)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
