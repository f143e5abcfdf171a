/* A connection that cannot be made at once says why. */
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/outbound/dns/dns_link.h"

static void without_a_route_the_error_is_told(void **state)
{
	struct dns_link_config config = {.ip = 0x0a140002, .port = 53};
	struct dns_link *link = NULL;
	uv_loop_t loop;
	(void)state;

	if (unshare(CLONE_NEWNET) != 0)
		skip(); /* needs root: a network without interfaces */
	assert_int_equal(uv_loop_init(&loop), 0);
	config.loop = &loop;
	assert_int_equal(dns_link_open(&config, &link), UV_ENETUNREACH);
	assert_null(link);
	assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
	assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_a_route_the_error_is_told),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
