/* The result of a task, as the cluster stores it for retries. */
#include "node/manage/task/task_claim.h"
#include "store/model/apply/task_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* Takes over `result`. */
static json_t *stored(const char *text, json_t *result)
{
	json_t *task = json_pack("{s:i, s:s, s:s, s:o}", "code", 6, "output", text, "messages",
		text, "result", result);
	char *ending = task_ending_of(task);
	json_t *json = task_ending_parse(ending);

	assert_true(strlen(ending) <= TASK_RECORD_RESULT_MAX);
	assert_int_equal(json_integer_value(json_object_get(json, "code")), 6);
	json_decref(task);
	free(ending);
	return json;
}

static void a_long_result_keeps_its_errors_and_the_end_of_its_texts(void **state)
{
	static char text[100000];

	(void)state;
	memset(text, 'x', sizeof text - 6);
	memcpy(text + sizeof text - 6, "\nlast", 6);
	json_t *json = stored(text, json_pack("{s:[s], s:[s]}", "errors", "why", "results", text));
	const json_t *result = json_object_get(json, "result");

	assert_string_equal(json_string_value(json_object_get(json, "messages")),
		"(the beginning is omitted)\nlast");
	assert_int_equal(json_array_size(json_object_get(result, "errors")), 1);
	assert_true(json_is_true(json_object_get(result, "truncated")));
	json_decref(json);
}

static void texts_that_grow_when_they_are_escaped_still_fit(void **state)
{
	static char text[100000];

	(void)state;
	memset(text, 1, sizeof text - 1);
	json_decref(stored(text, json_pack("{s:[s]}", "errors", text)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_long_result_keeps_its_errors_and_the_end_of_its_texts),
		cmocka_unit_test(texts_that_grow_when_they_are_escaped_still_fit),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
