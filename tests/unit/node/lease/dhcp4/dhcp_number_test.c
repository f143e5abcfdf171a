/* The numbers that a node gives to boots. */
#include "node/lease/dhcp/tables/dhcp_number.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static uint64_t number_for(struct dhcp_numbers *numbers, const struct dhcp_view *view,
	enum dhcp_stage stage, uint32_t xid)
{
	const struct dhcp_request request = {
		.stage = stage, .xid = xid, .client = {1, 2}, .client_bytes = 2, .is_pxe = true};

	return strtoull(dhcp_number_of(numbers, view, &request, NULL), NULL, 16);
}

static void identical_starts_differ_and_retransmissions_do_not(void **state)
{
	static struct dhcp_numbers numbers, other_node;
	struct dhcp_view view = {.self = 1, .now_ms = 5000, .boot_ms = 1000};
	uint64_t first = number_for(&numbers, &view, DHCP_STAGE_DISCOVER, 7), second;

	(void)state;
	assert_int_equal(number_for(&numbers, &view, DHCP_STAGE_SELECTING, 7), first);
	assert_int_equal(number_for(&numbers, &view, DHCP_STAGE_SELECTING, 7), first);
	assert_int_not_equal(number_for(&numbers, &view, DHCP_STAGE_SELECTING, 8), first);
	second = number_for(&numbers, &view, DHCP_STAGE_DISCOVER, 7);
	assert_int_not_equal(second, first);
	view.self = 2;
	assert_int_not_equal(number_for(&other_node, &view, DHCP_STAGE_DISCOVER, 7), first);
	view.boot_ms += DHCP_NUMBER_KEEP_MS;
	assert_int_not_equal(number_for(&numbers, &view, DHCP_STAGE_SELECTING, 7), second);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(identical_starts_differ_and_retransmissions_do_not),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
