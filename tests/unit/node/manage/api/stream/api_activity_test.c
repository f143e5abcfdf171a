#include "node/manage/api/stream/api_activity.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MINUTE_MS UINT64_C(60000)

static void expect(
	const struct api_activity *activity, uint64_t minute, size_t count, json_int_t acks)
{
	json_t *json = api_activity_json(activity, minute * MINUTE_MS);
	const json_t *minutes = json_object_get(json, "minutes");
	json_int_t sum = 0;

	for (size_t i = 0; i < json_array_size(minutes); i++)
		sum += json_integer_value(json_object_get(json_array_get(minutes, i), "acks"));
	assert_int_equal(json_array_size(minutes), count);
	assert_int_equal(sum, acks);
	json_decref(json);
}

static void test_an_event_counts_for_one_hour(void **state)
{
	struct api_activity activity = {.began_ms = 0};
	Pxe__Event event = PXE__EVENT__INIT;

	(void)state;
	event.kind = PXE__EVENT_KIND__EVENT_DHCP_ACK;
	api_activity_count(&activity, &event, MINUTE_MS);
	expect(&activity, 1, 2, 1);
	expect(&activity, 60, 60, 1);
	expect(&activity, 61, 60, 0);
	api_activity_count(&activity, &event, 61 * MINUTE_MS);
	expect(&activity, 61, 60, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_an_event_counts_for_one_hour)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
